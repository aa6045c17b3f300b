// The values with which a flow begins: those that its starter is asked for, or those that its entry takes from the starting event.

import { checkbox, grouped, labelled, line, newName, removable, select } from "./controls.js";
import { accessOf } from "./events.js";
import { readConstant, sourceOf } from "./expressions.js";
import { make, word } from "./page.js";
import { freeName } from "./steps.js";
import { isObject, sentenceCase, valueAt, withValue } from "./values.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./step-form.js").Form} Form */

const SCHEMA = ["input", "schema", "document"];
/** @type {Record<string, { type: string, format?: string }>} By the type of a field. */
const INPUT_TYPES = {
  text: { type: "string" },
  number: { type: "number" },
  "yes-no": { type: "boolean" },
  day: { type: "string", format: "date" },
  plate: { type: "string", format: "plate" },
  phone: { type: "string", format: "phone" },
  person: { type: "string", format: "person" },
};
const FROM_EVENT = /^\.\[0\]\.data(?:\.(\w+)|\[(".*")\])$/;
const FROM_DATA = /^\.\[0\](?:\.(\w+)|\[(".*")\])$/;

/** @param {Form} form */
export function inputControl(form) {
  const { flow, register } = form.scope;
  if (flow.schedule) return Boolean(flow.schedule.on && register) && eventValues(form);
  // The form of a register asks for its fields.
  return (!register || flow.input?.schema !== undefined) && askedValues(form);
}

/** @param {Form} form */
function askedValues(form) {
  const schema = valueAt(form.scope.flow, SCHEMA) ?? {};
  /** @type {(edit: (current: Value) => Value) => boolean} */
  const change = (edit) => form.change((text) => {
    const changed = edit(valueAt(text.value, SCHEMA) ?? { type: "object" });
    return text.set(SCHEMA, changed.properties ? changed : undefined);
  });
  /** @type {(current: Value, name: string, isRequired: boolean) => Value} */
  const withRequired = (current, name, isRequired) => {
    const names = [...(current.required ?? []).filter((/** @type {string} */ other) => other !== name), ...(isRequired ? [name] : [])];
    return withValue(current, ["required"], names.length > 0 ? names : undefined);
  };
  const types = Object.keys(INPUT_TYPES).map((value) => ({ value, title: word(`type-${value}`) }));
  const rows = Object.entries(isObject(schema.properties) ? schema.properties : {}).map(([name, property]) => {
    const shown = property?.title ?? sentenceCase(name);
    const title = { ...form.bindMain([...SCHEMA, "properties", name, "title"], word("input-title", { name: shown })), value: shown };
    const own = Object.keys(INPUT_TYPES).find((one) => INPUT_TYPES[one].type === property?.type && INPUT_TYPES[one].format === property?.format);
    // The limits and examples of one type do not suit another.
    const setType = (/** @type {string} */ chosen) =>
      chosen in INPUT_TYPES && change((current) => withValue(current, ["properties", name], { title: current.properties[name]?.title ?? shown, ...INPUT_TYPES[chosen] }));
    const type = { id: `${title.id}-type`, label: word("input-type", { name: shown }), value: own ?? "own", write: setType };
    const setRequired = (/** @type {Value} */ isRequired) => change((current) => withRequired(current, name, Boolean(isRequired)));
    const needed = checkbox({ id: `${title.id}-required`, label: word("input-required"), value: schema.required?.includes(name), write: setRequired });
    const controls = make("div", { class: "side-by-side" }, line(title), select(type, types, { empty: null, current: word("type-own") }));
    return removable(make("div", { class: "stack" }, controls, needed), shown, () => change((current) => withValue(withRequired(current, name, false), ["properties", name], undefined)));
  });
  const add = (/** @type {string} */ title) => change((current) => {
    const name = freeName(title, Object.keys(current.properties ?? {}));
    return withRequired(withValue(current, ["properties", name], { title, ...INPUT_TYPES.text }), name, true);
  });
  return grouped(word("argument-ask"), make("div", { class: "stack nested" }, ...rows, newName("step-input-new", word("input-new"), add)));
}

/** @param {Form} form */
function eventValues(form) {
  const { scope } = form;
  const all = form.bindMain(["input", "from"], word("input-from-event"));
  if (all.value !== undefined && !isObject(all.value)) return labelled(all, line(all, { isCode: true }));
  const readsData = ["data", "raw"].includes(scope.flow.schedule.read);
  const [pattern, data] = readsData ? [FROM_DATA, ".[0]"] : [FROM_EVENT, ".[0].data"];
  const rows = scope.fields().filter(({ formula }) => !formula).map(({ name }) => {
    const one = form.bindMain(["input", "from", name], scope.fieldTitle(name));
    const found = pattern.exec(sourceOf(String(one.value)));
    if (one.value !== undefined && !found) return labelled(one, line(one, { isCode: true }));
    const write = (/** @type {string | undefined} */ typed) => one.write(typed && `\${ ${data}${accessOf(typed)} }`, true);
    return labelled(one, line({ ...one, value: found?.[1] ?? (found && readConstant(found[2])), write }));
  });
  return grouped(all.label, make("p", { class: "hint" }, word("input-from-event-hint")), make("div", { class: "results-to-fields" }, ...rows));
}
