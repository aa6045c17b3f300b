// The controls of the steps that are not calls: wait, listen, for, fork, set, emit, raise and run.

import { checkbox, duration, grouped, labelled, line, newName, removable, required, select, yaml } from "./controls.js";
import { selectionControls } from "./events.js";
import { sourceOf } from "./expressions.js";
import { valueInWords } from "./formula-words.js";
import { make, word } from "./page.js";
import { textWithFields } from "./text-control.js";
import { isObject, sentenceCase } from "./values.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./values.js").Path} Path */
/** @typedef {import("./step-form.js").Form} Form */

/**
 * @param {Form} form
 * @returns {import("./page.js").Child[]}
 */
export function taskControls(form) {
  const { step, scope } = form;
  const event = ["emit", "event", "with"];
  switch (step.kind) {
    case "wait":
      return [duration(required(form.bindMain(["wait"], word("how-long"))), [], valueInWords(step.main.wait, scope))];
    case "listen":
      return selectionControls(form, ["listen", "to"]);
    case "for":
      return [listControl(form)];
    case "fork":
      return [checkbox(form.bindMain(["fork", "compete"], word("compete")))];
    case "set":
      return step.action === "refuse" ? [] : [namedValues(form, ["set"], word("argument-values"))];
    case "emit":
      return [
        textWithFields(required(form.bindMain([...event, "type"], word("event"))), form),
        textWithFields(form.bindMain([...event, "subject"], word("event-subject")), form),
        namedValues(form, [...event, "data"], word("argument-values")),
      ];
    case "raise":
      return errorControls(form);
    case "run":
      return [flowControl(form), waitingControl(form), namedValues(form, ["run", "workflow", "input"], word("argument-values"))];
    default:
      return [];
  }
}

/** @param {Form} form */
function errorControls(form) {
  const named = form.bindMain(["raise", "error"], word("raise-title"));
  if (typeof named.value === "string") {
    const declared = Object.entries(form.scope.flow.use?.errors ?? {}).map(([value, error]) => ({ value, title: form.scope.describe(error?.title) || sentenceCase(value) }));
    return [labelled(named, select(named, declared, { empty: null }))];
  }
  const title = textWithFields(required(form.bindMain(["raise", "error", "title"], named.label)), form);
  title.append(make("p", { class: "hint" }, word("raise-hint")));
  return [title, textWithFields(form.bindMain(["raise", "error", "detail"], word("raise-detail")), form)];
}

/** @param {Form} form */
function listControl(form) {
  const { step, scope } = form;
  const binding = required(form.bindMain(["for", "in"], word("list")));
  const lists = scope.references(step).filter(({ type }) => type === "rows");
  const choices = lists.map(({ reference, title, group }) => ({ value: `\${ ${reference} }`, title, group }));
  const value = binding.value && `\${ ${sourceOf(String(binding.value))} }`;
  return labelled(binding, select({ ...binding, value }, choices, { current: valueInWords(value, scope) }));
}

/** @param {Form} form */
function flowControl(form) {
  const { step, scope } = form;
  const { namespace, name } = step.main.run?.workflow ?? {};
  const write = (/** @type {Value} */ chosen) =>
    form.change((text, one) => text.set([...one.mainPath, "run", "workflow"], { version: "latest", ...one.main.run?.workflow, ...chosen }));
  const flows = scope.installation.lists.flows.filter((flow) => flow.current);
  const choices = flows.map((flow) => ({ value: { namespace: flow.namespace, name: flow.name }, title: scope.flowTitle(flow) }));
  const binding = { id: "step-flow", label: word("flow"), value: name ? { namespace, name } : undefined, write };
  return labelled(binding, select(binding, choices, { empty: null, current: scope.flowTitle({ namespace, name }) }));
}

/** @param {Form} form */
function waitingControl(form) {
  const binding = form.bindMain(["run", "await"], word("await"));
  return checkbox({ ...binding, value: binding.value !== false, write: (waits) => binding.write(waits ? undefined : false) });
}

/**
 * Values with names that the author chooses.
 * @param {Form} form
 * @param {Path} path
 * @param {string} label
 */
export function namedValues(form, path, label) {
  const all = form.bindMain(path, label);
  const given = all.value ?? {};
  if (!isObject(given)) return typeof given === "string" ? labelled(all, line(required(all), { isCode: true })) : yaml(all);
  const rows = Object.keys(given).map((name) => {
    const one = form.bindMain([...path, name], sentenceCase(name));
    const kept = { ...one, write: (/** @type {Value} */ value = null, isTyping = false) => one.write(value, isTyping) };
    const control = typeof one.value === "boolean" ? yaml(kept) : textWithFields(kept, form, typeof one.value === "number");
    return removable(control, one.label, () => (Object.keys(given).length > 1 ? one.write(undefined) : all.write({})));
  });
  const add = (/** @type {string} */ name) => !Object.hasOwn(given, name) && form.bindMain([...path, name], name).write(null);
  return grouped(label, make("div", { class: "stack nested" }, ...rows, newName(`${all.id}-new`, word("new-value"), add)));
}
