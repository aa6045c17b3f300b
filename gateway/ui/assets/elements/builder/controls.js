// The controls of the builder's forms. Each shows a value of the flow, and writes only when the user changes it.

import { UNIT_SECONDS, readDuration, readParts, writeDuration, writeParts } from "./expressions.js";
import { FlowText } from "./flow-text.js";
import { icon, iconButton, make, word } from "./page.js";
import { isEqual } from "./values.js";
import { inline } from "./yaml-writer.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./scope.js").Choice} Choice */
/** @typedef {import("./page.js").Child} Child */
/**
 * @typedef {object} Binding
 * @property {string} id
 * @property {string} label
 * @property {Value} value
 * @property {(value: Value, isTyping?: boolean) => boolean} write `undefined` removes the value. While the user types, the form is not redrawn.
 */

/**
 * A value that keeps its place in the text while it is empty.
 * @param {Binding} binding
 * @returns {Binding}
 */
export function required(binding) {
  return { ...binding, value: binding.value === "" ? undefined : binding.value, write: (value = "", isTyping = false) => binding.write(value, isTyping) };
}

/**
 * A control with its label.
 * @param {{ id: string, label: string }} binding
 * @param {Child[]} children
 */
export function labelled({ id, label }, ...children) {
  return make("div", { class: "field" }, make("label", { for: id, id: `${id}-label` }, label), ...children);
}

/**
 * Several controls with one label.
 * @param {string} label
 * @param {Child[]} children
 */
export function grouped(label, ...children) {
  return make("fieldset", { class: "field" }, make("legend", {}, label), ...children);
}

/**
 * A list to choose from. A value that it does not offer stays in it.
 * @param {Binding} binding
 * @param {Choice[]} choices
 * @param {{ empty?: string | null, current?: string | null }} [titles] `empty: null` offers no empty choice.
 */
export function select({ id, label, value, write }, choices, { empty = word("choose"), current } = {}) {
  const isEmpty = value === undefined || value === "";
  const all = [...(empty === null ? [] : [{ value: undefined, title: empty }]), ...choices];
  const isChosen = (/** @type {Choice} */ choice) => (isEmpty ? choice.value === undefined : meansTheSame(choice.value, value));
  if (!all.some(isChosen)) all.push({ value, title: isEmpty ? word("choose") : (current ?? inline(value, false)) });
  const chosen = all.find(isChosen);
  const hasTwin = (/** @type {Choice} */ choice) => all.some((other) => other !== choice && other.title === choice.title && other.group === choice.group);
  const titleOf = (/** @type {Choice} */ choice) => (typeof choice.value === "string" && hasTwin(choice) ? `${choice.title} (${choice.value})` : choice.title);
  const options = all.map((choice) => make("option", { selected: choice === chosen }, titleOf(choice)));
  const control = make("select", { id, "aria-label": label, onchange: () => write(all[options.findIndex((option) => option.selected)].value) });
  for (const group of new Set(all.map((choice) => choice.group))) {
    const members = options.filter((_, index) => all[index].group === group);
    control.append(...(group ? [make("optgroup", { label: group }, ...members)] : members));
  }
  return control;
}

/**
 * @param {Value} one
 * @param {Value} other
 */
function meansTheSame(one, other) {
  const spell = (/** @type {Value} */ value) => readParts(value)?.map((part) => (typeof part === "string" ? part : [part.reference]));
  return isEqual(one, other) || (typeof one === "string" && typeof other === "string" && isEqual(spell(one) ?? one, spell(other) ?? other));
}

/**
 * Values from a list, in the order in which they were added.
 * @param {Binding} binding
 * @param {Choice[]} choices
 * @param {(value: Value) => string} describe
 */
export function severalOf(binding, choices, describe) {
  /** @type {Value[]} */
  const values = binding.value ?? [];
  const remove = (/** @type {number} */ index) => {
    document.getElementById(binding.id)?.focus();
    binding.write(values.length > 1 ? values.toSpliced(index, 1) : undefined);
  };
  const chosen = values.map((value, index) =>
    make("li", {}, describe(value), iconButton("x", word("remove-one", { name: describe(value) }), { onclick: () => remove(index) })),
  );
  const rest = choices.filter((choice) => !values.some((value) => meansTheSame(choice.value, value)));
  const adding = select({ ...binding, value: undefined, write: (value) => binding.write([...values, value]) }, rest, { empty: word("add") });
  return labelled(binding, chosen.length > 0 && make("ul", { class: "chosen" }, ...chosen), adding);
}

/**
 * A row of a list, with the button that removes it.
 * @param {HTMLElement} control
 * @param {string} name
 * @param {() => unknown} remove
 */
export function removable(control, name, remove) {
  return make("div", { class: "removable" }, control, iconButton("x", word("remove-one", { name }), { onclick: remove }));
}

/**
 * Asks for the name of a new row.
 * @param {string} id
 * @param {string} label
 * @param {(name: string) => unknown} add
 */
export function newName(id, label, add) {
  const naming = make("input", { id, "aria-label": label, placeholder: label, autocomplete: "off" });
  const submit = () => naming.value.trim() && add(naming.value.trim());
  naming.addEventListener("keydown", ({ key }) => key === "Enter" && submit());
  return make("div", { class: "removable" }, naming, iconButton("plus", word("add-value"), { onclick: submit }));
}

/**
 * One line of text that is written as it is.
 * @param {Binding} binding
 * @param {{ suggestions?: string[], isCode?: boolean }} [options]
 */
export function line({ id, label, value, write }, { suggestions = [], isCode = false } = {}) {
  const list = suggestions.length > 0 && `${id}-suggestions`;
  const control = make("input", { id, "aria-label": label, value: String(value ?? ""), list, class: isCode && "code", autocomplete: "off" });
  control.addEventListener("input", () => write(control.value || undefined, true));
  return make("div", {}, control, list && make("datalist", { id: list }, ...suggestions.map((one) => make("option", { value: one }))));
}

/**
 * For a value that is false unless it is set.
 * @param {Binding} binding
 */
export function checkbox({ id, label, value, write }) {
  const control = make("input", { id, type: "checkbox", checked: value === true });
  control.addEventListener("change", () => write(control.checked || undefined));
  return make("label", { class: "row" }, control, label);
}

/** @param {Binding} binding */
export function number({ id, label, value, write }) {
  const control = make("input", { id, "aria-label": label, type: "number", step: "any", value: String(value ?? "") });
  control.addEventListener("input", () => write(Number.isFinite(control.valueAsNumber) ? control.valueAsNumber : undefined, true));
  return control;
}

/**
 * A list of texts, one in each line. A check keeps what else it has, such as its photo.
 * @param {Binding} binding
 */
export function lines(binding) {
  /** @type {Value[]} */
  const items = binding.value ?? [];
  const texts = items.map((item) => plainText(item?.text ?? item));
  if (texts.some((text) => text === null || text.includes("\n"))) return yaml(binding);
  const control = make("textarea", { id: binding.id, rows: 2, placeholder: word("one-per-line") }, texts.join("\n"));
  control.addEventListener("input", () => {
    const typed = control.value.split("\n").map((text) => text.trim()).filter(Boolean);
    const reworded = items.filter((_, index) => !typed.includes(texts[index] ?? ""));
    const written = typed.map((text) => {
      if (texts.includes(text)) return items[texts.indexOf(text)];
      const former = reworded.shift();
      return former?.text === undefined ? writeParts([text]) : { ...former, text: writeParts([text]) };
    });
    binding.write(written.length > 0 ? written : undefined, true);
  });
  return labelled(binding, control);
}

/**
 * `null` unless the value is a text without fields.
 * @param {Value} value
 */
export function plainText(value) {
  const parts = typeof value === "string" ? readParts(value) : null;
  return parts?.every((part) => typeof part === "string") ? parts.join("") : null;
}

/**
 * A number with a unit. `others` are further choices beside the units, such as a field with a time.
 * @param {Binding} binding
 * @param {Choice[]} others
 * @param {string | null} [current] The title of a value that is not a duration.
 */
export function duration(binding, others = [], current = null) {
  const known = readDuration(binding.value);
  const isOther = !known && binding.value !== undefined;
  let { amount, unit } = known ?? { amount: 0, unit: "minutes" };
  const writeAmount = (/** @type {number | undefined} */ typed) => {
    amount = typed ?? 0;
    return binding.write(writeDuration({ amount, unit }), true);
  };
  const writeUnit = (/** @type {Value} */ chosen) => {
    if (!chosen?.unit) return binding.write(chosen);
    unit = chosen.unit;
    return isOther ? binding.write(writeDuration({ amount: 1, unit })) : writeAmount(amount);
  };
  const units = Object.keys(UNIT_SECONDS).map((name) => ({ value: { unit: name }, title: word(`unit-${name}`) }));
  const unitBinding = { id: isOther ? binding.id : `${binding.id}-unit`, label: word("unit-of", { name: binding.label }), value: isOther ? binding.value : { unit }, write: writeUnit };
  const amountControl = !isOther && number({ ...binding, value: known?.amount, write: writeAmount });
  return labelled(binding, make("div", { class: "side-by-side" }, amountControl, select(unitBinding, [...units, ...others], { empty: null, current })));
}

/**
 * For values that have no other control.
 * @param {Binding} binding
 */
export function yaml(binding) {
  const source = binding.value === undefined ? "" : inline(binding.value, false);
  return sourceText(binding, source, (typed) => {
    const { value } = new FlowText(typed);
    return value !== undefined && binding.write(value ?? undefined, true);
  });
}

/**
 * @param {{ id: string, label: string }} binding
 * @param {string} source
 * @param {(typed: string) => boolean} apply Whether the text could be used.
 */
export function sourceText(binding, source, apply) {
  const control = make("textarea", { id: binding.id, class: "code", spellcheck: "false", rows: 2 }, source);
  const problem = make("p", { class: "step-problem error", role: "alert", hidden: true }, icon("circle-alert"), word("not-yaml"));
  control.addEventListener("input", () => (problem.hidden = apply(control.value)));
  return labelled(binding, control, problem);
}
