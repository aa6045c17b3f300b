// A text with values of the flow in it, which are shown as chips.

import { labelled, line, yaml } from "./controls.js";
import { readParts, writeParts } from "./expressions.js";
import { icon, make, word } from "./page.js";

/** @typedef {import("./expressions.js").Part} Part */

export const WITHOUT_TEXT = ["photo", "signature", "file", "rows", "period"];

/**
 * @param {import("./controls.js").Binding} binding
 * @param {import("./step-form.js").Form} form
 * @param {boolean} [isNumber] Digits are then written as a number.
 */
export function textWithFields(binding, { scope, step }, isNumber = false) {
  const parts = readParts(binding.value);
  if (!parts) return typeof binding.value === "string" ? labelled(binding, line(binding, { isCode: true })) : yaml(binding);
  const { id } = binding;
  const chip = (/** @type {Exclude<Part, string>} */ { reference, isOptional }) =>
    make("span", { class: "field-chip", contenteditable: "false", "data-reference": reference, "data-optional": isOptional }, scope.referenceTitle(reference));
  const attributes = { id, class: "text-with-fields", contenteditable: "plaintext-only", role: "textbox", tabindex: 0, "aria-labelledby": `${id}-label` };
  const box = make("div", attributes, ...parts.map((part) => (typeof part === "string" ? part : chip(part))));
  /** Where the caret was when the box lost the focus. @type {Range | undefined} */
  let caret;

  const write = () => {
    const typed = partsOf(box);
    const text = typed.every((part) => typeof part === "string") ? typed.join("").trim() : null;
    // "1,000" could mean one or a thousand. It stays text, and the check of the flow reports it.
    if (isNumber && text && /^-?\d+(\.\d+|,\d\d?)?$/.test(text)) binding.write(Number(text.replace(",", ".")), true);
    else binding.write(text === "" ? undefined : writeParts(typed), true);
  };
  const insert = (/** @type {import("./scope.js").Reference} */ reference) => {
    const added = chip(reference);
    if (caret && box.contains(caret.startContainer)) caret.insertNode(added);
    else box.append(added);
    toggle();
    box.focus();
    getSelection()?.collapse(added.parentNode, [...(added.parentNode?.childNodes ?? [])].indexOf(added) + 1);
    write();
  };
  box.addEventListener("input", write);
  box.addEventListener("blur", () => (caret = getSelection()?.rangeCount ? getSelection()?.getRangeAt(0).cloneRange() : undefined));

  const offered = scope.references(step).filter(({ type }) => (isNumber ? type === "number" : !WITHOUT_TEXT.includes(type)));
  const buttons = offered.map((one) => make("button", { type: "button", class: "field-chip", onclick: () => insert(one) }, one.title));
  const menu = make("div", { class: "field-menu", hidden: true }, ...buttons);
  const toggle = () => {
    menu.hidden = !menu.hidden;
    opener.ariaExpanded = String(!menu.hidden);
  };
  const name = word("insert-into", { name: binding.label });
  const opener = make("button", { type: "button", class: "plain small field-opener", "aria-label": name, "aria-expanded": "false", onclick: toggle }, icon("plus"), word("insert"));
  const label = make("span", { id: `${id}-label`, class: "label", onclick: () => box.focus() }, binding.label);
  return make("div", { class: "field" }, label, box, offered.length > 0 && opener, menu);
}

/**
 * @param {HTMLElement} box
 * @returns {Part[]}
 */
function partsOf(box) {
  const parts = [...box.childNodes].map((node) => {
    if (node instanceof HTMLElement && node.dataset.reference) return { reference: node.dataset.reference, isOptional: "optional" in node.dataset };
    return node.nodeName === "BR" ? "\n" : (node.textContent ?? "").replaceAll("\u00a0", " ");
  });
  // Browsers keep a line break at the end, and a blank beside a number would turn it into a text.
  const isBlank = (/** @type {Part | undefined} */ part) => typeof part === "string" && part.trim() === "";
  while (isBlank(parts.at(-1))) parts.pop();
  while (isBlank(parts[0])) parts.shift();
  const last = parts.at(-1);
  return typeof last === "string" ? parts.with(-1, last.trimEnd()) : parts;
}
