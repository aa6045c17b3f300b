// The two dialogs that add steps: the choice of a card, and a pasted procedure.

import { labelled, select } from "./controls.js";
import { writeParts } from "./expressions.js";
import { CARDS } from "./functions.js";
import { icon, iconButton, make, word } from "./page.js";
import { readProcedure } from "./procedure.js";

/** @typedef {import("./values.js").Value} Value */

/**
 * @param {string} title
 * @param {import("./page.js").Child[]} children
 */
function show(title, ...children) {
  const head = make("header", { class: "card-head" }, make("h2", {}, title), iconButton("x", word("close"), { onclick: () => dialog.close() }));
  /** @type {HTMLDialogElement} */
  const dialog = make("dialog", { class: "builder-dialog", "aria-label": title, onclose: () => dialog.remove() }, make("div", { class: "stack" }, head, ...children));
  document.body.append(dialog);
  dialog.showModal();
  return dialog;
}

/**
 * @param {(card: string) => void} add
 * @param {() => void} paste
 */
export function chooseCard(add, paste) {
  const closeAnd = (/** @type {() => void} */ act) => () => {
    dialog.close();
    act();
  };
  const tiles = Object.entries(CARDS).map(([card, { symbol }], index) => {
    const text = make("span", { class: "step-text" }, make("strong", {}, word(`card-${card}`)), make("span", { class: "muted small" }, word(`card-${card}-help`)));
    return make("button", { type: "button", autofocus: index === 0, onclick: closeAnd(() => add(card)) }, make("span", { class: `avatar system step-${card}` }, icon(symbol)), text);
  });
  const pasting = make("button", { type: "button", class: "plain small", onclick: closeAnd(paste) }, icon("clipboard-paste"), word("paste"));
  const dialog = show(word("add-step"), make("div", { class: "card-choices" }, ...tiles), make("div", {}, pasting));
}

/**
 * @param {import("./scope.js").Scope} scope
 * @param {(tasks: Value[], title: string) => void} add
 */
export function pasteProcedure(scope, add) {
  const text = make("textarea", { id: "procedure", rows: 10, autofocus: true, placeholder: word("paste-example") });
  const count = make("p", { class: "muted small", "aria-live": "polite" });
  /** @type {string | undefined} */
  let role;
  const chooseRole = (/** @type {string} */ chosen) => Boolean((role = chosen));
  const who = { id: "procedure-role", label: word("paste-who"), value: undefined, write: chooseRole };
  const confirm = make("button", { type: "button", class: "primary", disabled: true }, word("paste-add"));
  text.addEventListener("input", () => {
    const { instructions } = readProcedure(text.value);
    confirm.disabled = instructions.length === 0;
    count.textContent = word("paste-count", { steps: instructions.length, checks: instructions.flatMap(({ checks }) => checks).length });
  });
  confirm.addEventListener("click", () => {
    const { title, instructions } = readProcedure(text.value);
    const tasks = instructions.map(({ title: instruction, checks }) => ({
      call: "human.task",
      with: { ...(role && { to: `role:${role}` }), title: writeParts([instruction]), ...(checks.length > 0 && { checks: checks.map((check) => writeParts([check])) }) },
    }));
    dialog.close();
    add(tasks, title);
  });
  const fields = [labelled({ id: text.id, label: word("paste-text") }, text, count), labelled(who, select(who, scope.things("role")))];
  const dialog = show(word("paste"), ...fields, make("div", { class: "actions" }, confirm));
}
