// The controls for the arguments of a call: a picker where the table in functions.js names one, and otherwise what the schema asks for.

import { duration, grouped, labelled, line, lines, plainText, removable, required, select, severalOf, yaml } from "./controls.js";
import { isExpression, writeParts } from "./expressions.js";
import { MAIN_ARGUMENTS, pickerOf } from "./functions.js";
import { knownWord, make, word } from "./page.js";
import { noCondition } from "./refusals.js";
import { argumentTitle } from "./summaries.js";
import { textWithFields } from "./text-control.js";
import { isObject, sentenceCase, valueAt } from "./values.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./scope.js").Choice} Choice */
/** @typedef {import("./controls.js").Binding} Binding */
/** @typedef {import("./step-form.js").Form} Form */

export const TIME_TYPES = ["day", "time", "period"];
/** @type {Record<string, string[]>} The types of fields and settings that can stand for what a picker offers. */
const REFERENCE_TYPES = { device: ["device", "door"], doors: ["door"], area: ["area", "place", "choice"], pool: ["pool"], person: ["person"], period: ["period"] };

/**
 * @param {Form} form
 * @returns {{ main: HTMLElement[], more: HTMLElement[] }}
 */
export function argumentControls(form) {
  const { step, scope } = form;
  const given = step.main.with ?? {};
  if (!isObject(given)) return { main: [yaml(form.bindMain(["with"], word("arguments")))], more: [] };
  const schema = scope.argumentsOf(step);
  const needed = schema.required ?? [];
  const first = [...(MAIN_ARGUMENTS[step.call] ?? []), ...needed, ...((schema.oneOf ?? schema.anyOf)?.[0].required ?? [])];
  const names = [...new Set([...first, ...Object.keys(schema.properties)])].filter((name) => name in schema.properties);
  const isMain = (/** @type {string} */ name) => {
    if (name === "template") return false;
    return first.includes(name) || form.openedWith.includes(name) || (!MAIN_ARGUMENTS[step.call] && !["array", "object"].includes(schema.properties[name].type));
  };
  const control = (/** @type {string} */ name) => {
    const made = argumentControl(form, [name], schema.properties[name], needed.includes(name));
    made.dataset.argument = name;
    return made;
  };
  const main = names.filter(isMain).flatMap((name) => [control(name), ...(name === "to" && step.call === "human.approval" && noCondition(step.main) ? [form.noControl()] : [])]);
  return { main, more: names.filter((name) => !isMain(name)).map(control) };
}

/**
 * @param {Form} form
 * @param {string[]} path Below `with`.
 * @param {Value} schema
 * @param {boolean} isRequired
 * @returns {HTMLElement}
 */
function argumentControl(form, path, schema, isRequired) {
  const { step, scope } = form;
  const name = path[path.length - 1];
  const bound = form.bindMain(["with", ...path], argumentTitle(step.call, name, schema));
  const binding = isRequired ? required(bound) : bound;
  if (binding.value === "") binding.value = undefined;
  const isCatalogue = scope.installation.functions.has(step.call);
  const picker = isCatalogue ? pickerOf(step.call, name) : "";
  const control = pickerControl(picker, binding, form, isRequired) ?? schemaControl(binding, form, path, schema, isRequired);
  const hint = isCatalogue ? knownWord(`hint-${step.call}-${name}`) : schema.description;
  if (hint) control.append(make("p", { class: "hint" }, hint));
  return control;
}

/**
 * @param {Binding} binding
 * @param {Form} form
 * @param {string[]} path
 * @param {Value} schema
 * @param {boolean} isRequired
 */
function schemaControl(binding, form, path, schema, isRequired) {
  const { value } = binding;
  const types = [schema.type ?? []].flat();
  const current = form.scope.describe(value);
  if (path[0] === "continueIfNotOk" && form.step.call === "human.task" && typeof (value ?? false) === "boolean") return form.noControl();
  if (schema.enum || types[0] === "boolean") {
    const choices = (schema.enum ?? [true, false]).map((/** @type {Value} */ one) => ({ value: one, title: form.scope.describe(one, "choice") }));
    return labelled(binding, select(binding, choices, { empty: word(isRequired ? "choose" : "not-set"), current }));
  }
  if (isExpression(value) && ["array", "object"].includes(types[0])) return textWithFields(binding, form);
  if (types[0] === "array") return schema.items?.type === "string" && (value === undefined || Array.isArray(value)) ? lines(binding) : yaml(binding);
  if (schema.properties && (value === undefined || isObject(value))) {
    const controls = Object.entries(schema.properties).map(([name, inner]) => argumentControl(form, [...path, name], inner, false));
    return path[0] === "data" ? make("div", { class: "stack" }, ...controls) : grouped(binding.label, make("div", { class: "stack nested" }, ...controls));
  }
  if (types[0] === "object" || typeof value === "boolean") return yaml(binding);
  return textWithFields(binding, form, ["number", "integer"].includes(types[0]) || typeof value === "number");
}

/**
 * `undefined` if there is no picker, or the value does not suit it.
 * @param {string} picker
 * @param {Binding} binding
 * @param {Form} form
 * @param {boolean} isRequired
 */
function pickerControl(picker, binding, form, isRequired) {
  const { scope } = form;
  const { value } = binding;
  const isList = value === undefined || Array.isArray(value);
  const describe = (/** @type {Value} */ one) => plainText(one?.value) || (scope.describe(one?.title ?? one?.name ?? one, picker) ?? String(one));
  switch (picker) {
    case "":
      return undefined;
    case "lines":
      return isList ? lines(binding) : undefined;
    case "pairs":
      return value === undefined || isObject(value) ? pairs(binding, form) : undefined;
    case "duration":
      return duration(binding, ["due", "until"].some((name) => binding.id.endsWith(`-${name}`)) ? referenceChoices(form, ["time"]) : [], scope.describe(value));
    case "fields":
      if (value === undefined && !scope.register) return make("div", { hidden: true });
      return isList ? severalOf(binding, choicesOf(picker, form, binding), describe) : undefined;
    case "recipients":
    case "doors":
      return isList ? severalOf(binding, choicesOf(picker, form, binding), describe) : undefined;
    case "reading":
      return labelled(binding, line(binding, { suggestions: Object.keys(abilities(form, "state")) }));
  }
  const choices = choicesOf(picker, form, binding);
  if (choices.length === 0 && ["command", "event"].includes(picker) && deviceOf(form) !== undefined) return labelled(binding, line(binding));
  if (choices.length === 0 && ["time", "pass"].includes(picker)) return undefined;
  return labelled(binding, select(binding, choices, { empty: word(isRequired ? "choose" : "not-set"), current: scope.describe(value, picker) }));
}

/**
 * @param {string} picker
 * @param {Form} form
 * @param {Binding} binding
 * @returns {Choice[]}
 */
function choicesOf(picker, form, binding) {
  const { scope } = form;
  const fields = (/** @type {(field: Value) => boolean} */ suits) => scope.fields().filter(suits).map(({ name }) => ({ value: name, title: scope.fieldTitle(name) }));
  const named = (/** @type {Record<string, Value>} */ all) => Object.entries(all).map(([name, one]) => ({ value: name, title: one?.title ?? scope.describe(name, "choice") }));
  switch (picker) {
    case "recipient":
    case "recipients":
      return recipients(form, picker === "recipient");
    case "field":
      return fields((field) => !field.formula);
    case "fields":
      return fields((field) => !field.formula || binding.id.endsWith("-show"));
    case "time-field":
      return fields((field) => TIME_TYPES.includes(field.type));
    case "command":
      return named(abilities(form, "commands"));
    case "event":
      return named({ ...abilities(form, "events"), ...(form.step.call === "entry.wait-for-measurement" && abilities(form, "state")) });
    default:
      return [...scope.things(picker), ...referenceChoices(form, REFERENCE_TYPES[picker] ?? [picker])];
  }
}

/**
 * @param {Form} form
 * @param {boolean} mayBeOutside Whether a phone number or an address will do.
 * @returns {Choice[]}
 */
function recipients(form, mayBeOutside) {
  const { scope, step } = form;
  const named = (/** @type {string} */ kind, /** @type {string} */ picker) => [
    ...scope.things(picker).map(({ value }) => `${kind}:${value}`),
    ...referenceChoices(form, [picker], `${kind}:`).map(({ value }) => value),
  ];
  const prefix = { "human.task": "link:", "notify.send": "" }[step.call];
  const outside = mayBeOutside && prefix !== undefined ? referenceChoices(form, ["phone", "email"], prefix).map(({ value }) => value) : [];
  const groups = { roles: named("role", "role"), outside, duty: named("duty", "role"), people: named("user", "person") };
  return Object.entries(groups).flatMap(([group, values]) => values.map((value) => ({ value, title: scope.describe(value, "recipient") ?? value, group: word(`group-${group}`) })));
}

/**
 * @param {Form} form
 * @param {string[]} types
 * @returns {Choice[]}
 */
function referenceChoices({ scope, step }, types, prefix = "") {
  const suitable = scope.references(step).filter(({ type }) => types.includes(type));
  return suitable.map(({ reference, title, group }) => ({ value: writeParts(prefix ? [prefix, { reference }] : [{ reference }]), title, group }));
}

/** @param {Form} form */
function deviceOf({ step }) {
  return (step.main.with?.device ?? step.main.with?.target ?? step.main.with?.targets?.[0]) || undefined;
}

/**
 * @param {Form} form
 * @param {"commands" | "events" | "state"} part
 */
function abilities(form, part) {
  const device = form.scope.device(deviceOf(form));
  return device === undefined ? {} : form.scope.installation.abilities(device, part);
}

/**
 * Fields of a register, each with a value.
 * @param {Binding} binding
 * @param {Form} form
 */
function pairs(binding, form) {
  const { scope, step } = form;
  const register = valueAt(step.main, ["with", "register"]) ?? scope.register;
  const argument = step.call === "entry.save-values" ? "values" : "where";
  const bind = (/** @type {string} */ name) => form.bindMain(["with", argument, name], scope.fieldTitle(name, register) || sentenceCase(name));
  const rows = Object.keys(binding.value ?? {}).map((name) => {
    const one = bind(name);
    const isNumber = scope.fields(register).some((field) => field.name === name && field.type === "number");
    const control = textWithFields({ ...one, write: (value, isTyping) => one.write(value ?? null, isTyping) }, form, isNumber);
    return removable(control, one.label, () => one.write(undefined));
  });
  const rest = scope.fields(register).filter(({ name, formula }) => !formula && !(name in (binding.value ?? {})));
  const choices = rest.map(({ name }) => ({ value: name, title: scope.fieldTitle(name, register) }));
  const adding = select({ ...binding, value: undefined, write: (name) => bind(name).write(null) }, choices, { empty: word("add") });
  return grouped(binding.label, make("div", { class: "stack nested" }, ...rows, adding));
}
