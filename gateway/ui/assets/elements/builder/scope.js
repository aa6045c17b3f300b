// What the steps of one flow can refer to, and the names that people know these things by.

import { readCondition, readDuration, readParts, takesValue } from "./expressions.js";
import { MESSAGE, PASS, RESULTS } from "./functions.js";
import { knownWord, word } from "./page.js";
import { allSteps, stepAt } from "./steps.js";
import { isObject, sentenceCase } from "./values.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./steps.js").Step} Step */
/** @typedef {{ reference: string, title: string, type: string, group: string, choices?: Value[], isOptional?: boolean }} Reference */
/** @typedef {{ value: Value, title: string, group?: string }} Choice */

/** @type {Record<string, string>} */
const RESULT_TYPES = { ok: "yes-no", found: "yes-no", active: "yes-no", delivered: "yes-no", choice: "choice", value: "number", row: "number" };
/** @type {Record<string, string>} */
const TYPES_OF_SCHEMAS = { boolean: "yes-no", integer: "number", number: "number" };

export class Scope {
  /** By reference. @type {Map<string, string> | undefined} */
  #titles;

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
      title: setting?.title ?? sentenceCase(name),
      type: setting?.format ?? TYPES_OF_SCHEMAS[setting?.type] ?? "text",
      choices: setting?.enum,
      group: word("group-settings"),
    }));
    const index = Number(step?.at.at(-1) ?? 0);
    const previous = step && index > 0 && step.at.at(-2) !== "branches" ? stepAt(this.flow, step.at.with(-1, index - 1)) : undefined;
    const passesResult = previous && !previous.main.output && !previous.task.output;
    const others = [{ reference: "$workflow.id", title: word("run-number"), type: "text", group: word("group-others") }];
    if (step && allSteps(this.flow).some(({ call, main }) => call === "credential.issue" && /\bpass: \./.test(main.export?.as))) {
      others.push({ reference: `${PASS}.credentialId`, title: word("pass"), type: "pass", group: word("group-others") });
      others.push({ reference: `${PASS}.link`, title: word("pass-link"), type: "text", group: word("group-others") });
    }
    return [...fields, ...(passesResult ? this.results(previous) : []), ...settings, ...others];
  }

  /** @param {string} reference */
  referenceTitle(reference) {
    this.#titles ??= new Map(this.references().map((one) => [one.reference, one.title]));
    if (reference.startsWith(`${PASS}.`)) return word(reference.endsWith(".link") ? "pass-link" : "pass");
    const name = reference.replace(/ \|.*/, "").replace(/^\$\w+\.|^[$.]/, "");
    return this.#titles.get(reference) ?? knownWord(`result-${name}`) ?? sentenceCase(name);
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
    return this.things(picker).find((thing) => thing.value === text)?.title ?? text;
  }

  /**
   * @param {string} reference
   * @param {boolean} isInSentence
   */
  #inserted(reference, isInSentence) {
    return isInSentence ? `[${this.referenceTitle(reference)}]` : this.referenceTitle(reference);
  }

  /**
   * @param {Value} condition
   * @returns {string}
   */
  describeCondition(condition) {
    const sentences = readCondition(condition)?.map(({ reference, operator, value }) => {
      const shown = typeof value === "string" ? (knownWord(`value-${value}`) ?? `“${value}”`) : this.describe(value);
      return [this.referenceTitle(reference), word(`operator-${operator}`), takesValue(operator) ? shown : ""].join(" ").trim();
    });
    return sentences?.join(` ${word("and")} `) ?? word("formula-holds");
  }
}
