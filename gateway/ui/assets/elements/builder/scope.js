// What the steps of one flow can refer to, and the names that people know these things by.

import { readDuration, readParts, sourceOf } from "./expressions.js";
import { MESSAGE, PASS, RESULTS } from "./functions.js";
import { knownWord, word } from "./page.js";
import { originOf } from "./results.js";
import { allCards, allSteps, stepAt } from "./steps.js";
import { isObject, pointer, sentenceCase, valueAt } from "./values.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./steps.js").Step} Step */
/** @typedef {{ reference: string, title: string, type: string, group: string, choices?: Value[], isOptional?: boolean }} Reference */
/** @typedef {{ value: Value, title: string, group?: string }} Choice */

/** @type {Record<string, string>} */
const RESULT_TYPES = { ok: "yes-no", found: "yes-no", active: "yes-no", delivered: "yes-no", choice: "choice", value: "number", row: "number" };
/** @type {Record<string, string>} */
const TYPES_OF_SCHEMAS = { array: "rows", boolean: "yes-no", integer: "number", number: "number" };

export class Scope {
  /** By reference. @type {Map<string, string> | undefined} */
  #titles;
  /** The function of each step. @type {string[] | undefined} */
  #calls;
  /** By the pointer of a list. @type {Map<string, { step: Step, role: string }> | undefined} */
  #outer;

  /**
   * @param {Value} flow
   * @param {import("./installation.js").Installation} installation
   */
  constructor(flow, installation) {
    this.flow = flow;
    this.installation = installation;
    /** @type {string | undefined} */
    this.register = flow?.document?.metadata?.["spalla/register"];
    /** @type {Record<string, Value>} */
    this.settings = flow?.document?.metadata?.["spalla/settings"]?.properties ?? {};
  }

  /** @returns {Value[]} */
  fields(register = this.register) {
    return this.installation.lists.registers.find(({ name }) => name === register)?.fields ?? [];
  }

  /** @param {string} name */
  fieldTitle(name, register = this.register) {
    return String(this.fields(register).find((field) => field.name === name)?.title || sentenceCase(name));
  }

  /**
   * A text of a ready flow in the language of the page. Others stay as they are.
   * @param {Value} text
   */
  translate(text) {
    return this.installation.translations.get(text) ?? String(text);
  }

  /** @param {Value} flow Its `namespace` and `name`. */
  flowTitle({ namespace, name }) {
    const known = this.installation.lists.flows.find((flow) => flow.current && flow.namespace === namespace && flow.name === name);
    return known?.title ? this.translate(known.title) : sentenceCase(name ?? "");
  }

  /**
   * The id of the device that a value names, directly or through a setting.
   * @param {Value} value
   * @returns {string | undefined}
   */
  device(value) {
    const setting = /^\$\{\s*\$settings\.(\w+)\s*\}$/.exec(value)?.[1];
    if (setting) return this.installation.settings[setting] ?? undefined;
    return typeof value === "string" && !value.includes("${") ? value : undefined;
  }

  /** @param {string} call */
  countCalls(call) {
    this.#calls ??= allCards(this.flow).map((step) => step.call);
    return this.#calls.filter((one) => one === call).length;
  }

  /**
   * The step that has this one in one of its lists, with the role of that list.
   * @param {Step} step
   */
  outerOf(step) {
    this.#outer ??= new Map(allCards(this.flow).flatMap((one) => one.lists.map(({ role, path }) => [pointer(path), { step: one, role }])));
    return this.#outer.get(pointer(step.at.slice(0, -1)));
  }

  /** @param {string} call */
  isOwnFunction(call) {
    return Object.hasOwn(this.flow.use?.functions ?? {}, call);
  }

  /**
   * The names of the settings that a step reads, with the steps inside it and the functions that it calls.
   * @param {Step} step
   */
  settingsOf(step) {
    const inside = (/** @type {Step} */ one) => [one, ...one.lists.flatMap(({ path }) => allSteps(this.flow, path))];
    const functions = inside(step).filter(({ call }) => this.isOwnFunction(call)).map(({ call }) => stepAt(this.flow, ["use", "functions", call]));
    const named = [...JSON.stringify([step, ...functions].map(({ task }) => task)).matchAll(/\$settings\.(\w+)/g)].map(([, name]) => name);
    const systems = [step, ...functions].flatMap(inside).map(({ call }) => call.split(".")[0]).filter((name) => this.settings[name]?.format === "connection");
    return [...new Set([...systems, ...named])].filter((name) => Object.hasOwn(this.settings, name));
  }

  /**
   * The connection that a call goes to, directly or through a setting.
   * @param {string} call
   */
  connection(call) {
    const [prefix] = call.split(".");
    const name = this.settings[prefix]?.format === "connection" ? this.installation.settings[prefix] : prefix;
    return this.installation.functions.has(call) ? undefined : this.installation.connections.find((connection) => connection.name === name);
  }

  /**
   * @param {string} call
   * @returns {Value}
   */
  operation(call) {
    return this.connection(call)?.operations[call.split(".")[1]];
  }

  /**
   * The schema of the arguments of a call. For a function that is not known, it has those that the step passes.
   * @param {Step} step
   * @returns {Value}
   */
  argumentsOf({ call, main }) {
    const known = this.installation.functions.get(call) ?? this.operation(call)?.with ?? this.flow.use?.functions?.[call]?.input?.schema?.document;
    const passed = Object.keys(isObject(main.with) ? main.with : {}).map((name) => [name, {}]);
    return { ...known, properties: { ...Object.fromEntries(passed), ...known?.properties, ...(call.startsWith("notify.") && { data: MESSAGE }) } };
  }

  /**
   * @param {Step} step
   * @returns {Reference[]}
   */
  results(step) {
    const operation = this.operation(step.call);
    const example = isObject(operation?.example?.output) ? operation.example.output : {};
    // Otherwise the flow only gets there if all checks are OK.
    const reportsChecks = step.main.with?.continueIfNotOk === true;
    const own = (RESULTS[step.call] ?? []).filter((name) => reportsChecks || !["ok", "notOk"].includes(name));
    const all = [...Object.entries(example).map(([name, value]) => [name, typeof (value ?? "")]), ...own.map((name) => [name, RESULT_TYPES[name]])];
    return all.filter(([name, type]) => /^[a-z]\w*$/i.test(name) && type !== "object").map(([name, type]) => ({
      reference: name === "notOk" ? '.notOk | join(", ")' : `.${name}`,
      title: knownWord(`result-${name}`) ?? sentenceCase(name),
      type: TYPES_OF_SCHEMAS[type] ?? type ?? "text",
      group: word("group-result"),
      choices: name === "choice" && !operation ? [step.main.with?.choices ?? ["approve", "reject"]].flat() : undefined,
      isOptional: true,
    }));
  }

  /**
   * The values that a step can read.
   * @param {Step} [step]
   * @returns {Reference[]}
   */
  references(step) {
    const fields = this.fields().flatMap(({ name, title, type = "text", choices }) => {
      const whole = { reference: `$entry.${name}`, title: title || sentenceCase(name), type, choices, group: word("group-fields"), isOptional: type !== "yes-no" };
      const ends = ["from", "until"].map((end) => ({ ...whole, reference: `${whole.reference}.${end}`, title: word(`period-${end}`, { field: whole.title }), type: "time" }));
      return type === "period" ? [whole, ...ends] : [whole];
    });
    const settings = Object.entries(this.settings).map(([name, setting]) => ({
      reference: `$settings.${name}`,
      title: this.translate(setting?.title ?? sentenceCase(name)),
      type: setting?.format ?? TYPES_OF_SCHEMAS[setting?.type] ?? "text",
      choices: setting?.enum,
      group: word("group-settings"),
    }));
    const asked = this.register || this.flow.schedule ? {} : (this.flow.input?.schema?.document?.properties ?? {});
    const input = Object.entries(asked).filter(([name, one]) => /^[a-z]\w*$/i.test(name) && one?.type !== "object").map(([name, one]) => ({
      reference: `$workflow.input.${name}`,
      title: this.translate(one?.title ?? sentenceCase(name)),
      type: (one?.format === "date" ? "day" : one?.format) ?? TYPES_OF_SCHEMAS[one?.type] ?? "text",
      choices: one?.enum,
      group: word("group-fields"),
      isOptional: one?.type !== "boolean",
    }));
    const previous = step && originOf(step, this);
    const passesResult = previous && !previous.main.output && !previous.task.output;
    const others = [{ reference: "$workflow.id", title: word("run-number"), type: "text", group: word("group-others") }];
    if (step && allSteps(this.flow).some(({ call, main }) => call === "credential.issue" && /\bpass: \./.test(main.export?.as))) {
      others.push({ reference: `${PASS}.credentialId`, title: word("pass"), type: "pass", group: word("group-others") });
      others.push({ reference: `${PASS}.link`, title: word("pass-link"), type: "text", group: word("group-others") });
    }
    return [...fields, ...input, ...this.#loopItems(step), ...(passesResult ? this.results(previous) : []), ...settings, ...others];
  }

  /**
   * The items of the loops around a step.
   * @param {Step} [step]
   * @returns {Reference[]}
   */
  #loopItems(step) {
    const loops = (step?.at ?? []).flatMap((key, depth, path) => (key === "do" && valueAt(this.flow, [...path.slice(0, depth), "for"])) || []);
    return loops.flatMap((loop) => {
      const [item, group] = [`$${loop.each ?? "item"}`, word("group-item")];
      const [, origin, name] = /^\$(entry|settings)\.(\w+)/.exec(sourceOf(String(loop.in))) ?? [];
      /** @type {Value[] | undefined} */
      const columns = origin === "entry" ? this.fields().find((field) => field.name === name)?.columns : undefined;
      const ofColumns = columns?.map((column) => ({ ...column, reference: `${item}.${column.name}`, title: column.title ?? sentenceCase(column.name), type: column.type ?? "text", group }));
      return ofColumns ?? [{ reference: item, title: sentenceCase(loop.each ?? "item"), type: this.settings[name]?.items?.format ?? "text", group }];
    });
  }

  /** @param {string} reference */
  referenceTitle(reference) {
    this.#titles ??= new Map(this.references().map((one) => [one.reference, one.title]));
    if (reference.startsWith(`${PASS}.`)) return word(reference.endsWith(".link") ? "pass-link" : "pass");
    const name = reference.replace(/ \|.*/, "").replace(/^\$\w+\.|^[$.]/, "");
    return this.#titles.get(reference) ?? knownWord(`result-${name}`) ?? sentenceCase(name);
  }

  /**
   * @param {string} reference
   * @param {string} value One that it can have.
   */
  choiceTitle(reference, value) {
    const label = this.settings[reference.replace("$settings.", "")]?.labels?.[value];
    return (reference === ".choice" && knownWord(`value-${value}`)) || this.translate(label ?? value);
  }

  /**
   * The things of the installation that a picker offers.
   * @param {string} picker
   * @returns {Choice[]}
   */
  things(picker) {
    const { devices, people, pools, areas, registers, roles } = this.installation.lists;
    const rows = { device: devices, doors: devices.filter((device) => device.is_door), pool: pools, area: areas, register: registers, role: roles }[picker];
    if (picker === "person") return people.filter((person) => !person.has_left).map(({ id, name }) => ({ value: id, title: name || id }));
    return (rows ?? []).map(({ id, name, title }) => ({ value: id ?? name, title: title || (id ?? sentenceCase(name)) }));
  }

  /**
   * A value in words. `null` for an expression that has none.
   * @param {Value} value
   * @param {string} picker
   * @returns {string | null}
   */
  describe(value, picker = "") {
    if (Array.isArray(value)) return value.map((item) => this.describe(item?.text ?? item?.title ?? item, picker) ?? word("formula")).join(", ");
    if (typeof value === "boolean") return word(value ? "yes" : "no");
    const duration = picker === "duration" ? readDuration(value) : null;
    if (duration) return new Intl.NumberFormat(document.documentElement.lang, { style: "unit", unit: duration.unit.slice(0, -1), unitDisplay: "long" }).format(duration.amount);
    const parts = readParts(value);
    if (!parts) return null;
    const text = parts.map((part) => (typeof part === "string" ? part : this.#inserted(part.reference, parts.length > 1 && !picker))).join("");
    const [, kind, name] = /^(role|duty|user|link):(.*)/.exec(text) ?? [];
    if (picker.startsWith("recipient") && kind) {
      const who = this.things(kind === "user" ? "person" : "role").find((thing) => thing.value === name)?.title ?? name;
      return kind === "duty" || kind === "link" ? word(`to-${kind}`, { who }) : who;
    }
    if (parts.some((part) => typeof part !== "string")) return text;
    if (picker.includes("field")) return this.fieldTitle(text);
    if (picker === "choice") return knownWord(`value-${text}`) ?? sentenceCase(text);
    return this.things(picker).find((thing) => thing.value === text)?.title ?? (picker ? text : this.translate(text));
  }

  /**
   * @param {string} reference
   * @param {boolean} isInSentence
   */
  #inserted(reference, isInSentence) {
    return isInSentence ? `[${this.referenceTitle(reference)}]` : this.referenceTitle(reference);
  }
}
