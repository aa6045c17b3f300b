// The two dialogs that add steps: the choice of a card, and a pasted procedure.

import { labelled, select } from "./controls.js";
import { writeParts } from "./expressions.js";
import { CARDS } from "./functions.js";
import { icon, iconButton, make, redraw, word } from "./page.js";
import { isApproval, readProcedure } from "./procedure.js";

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
 * @param {(tasks: Value[], title: string) => void} add `title` is empty if the flow has one.
 */
export function pasteProcedure(scope, add) {
  const text = make("textarea", { id: "procedure", rows: 6, autofocus: true, placeholder: word("paste-example") });
  const preview = make("section", { class: "paste-preview", "aria-label": word("paste-preview"), tabindex: 0, hidden: true });
  /** @type {string | undefined} */
  let role;
  const chooseRole = (/** @type {string} */ chosen) => Boolean((role = chosen));
  const who = { id: "procedure-role", label: word("paste-who"), value: undefined, write: chooseRole };
  const confirm = make("button", { type: "button", class: "primary", disabled: true }, word("paste-add"));
  const read = () => {
    const procedure = readProcedure(text.value);
    const [first] = procedure.instructions;
    if (!scope.flow.document?.title || !procedure.title || !first) return procedure;
    first.stage = [procedure.title, first.stage].filter(Boolean).join(": ");
    return { ...procedure, title: "" };
  };
  text.addEventListener("input", () => {
    const procedure = read();
    confirm.disabled = preview.hidden = procedure.instructions.length === 0;
    redraw(preview, drawProcedure(procedure));
  });
  confirm.addEventListener("click", () => {
    const { title, notes, instructions } = read();
    dialog.close();
    add(instructions.map((instruction) => taskOf(instruction, notes, isApproval(instruction.title) ? roleIn(instruction.title, scope) : role)), title);
  });
  const fields = [labelled({ id: text.id, label: word("paste-text") }, text), preview, labelled(who, select(who, scope.things("role")))];
  const dialog = show(word("paste"), ...fields, make("div", { class: "actions" }, confirm));
}

/** @param {import("./procedure.js").Procedure} procedure */
function drawProcedure({ title, notes, instructions }) {
  const row = (/** @type {string} */ symbol, /** @type {import("./page.js").Child} */ text) => make("p", { class: "small" }, icon(symbol), make("span", {}, text));
  const steps = instructions.map((step) => {
    const details = [...step.checks.map((check) => row("list-checks", check)), ...step.notes.map((note) => row("info", note))];
    const decision = isApproval(step.title) && make("span", { class: "muted" }, ` – ${word("call-human-approval")}`);
    const title = row(decision ? "split" : "user-check", make("span", {}, make("strong", {}, step.title), decision));
    return make("li", {}, step.stage && row("flag", `${word("stage")}: ${step.stage}`), title, make("div", {}, ...details));
  });
  return [title && make("h3", {}, `${word("flow-title")}: ${title}`), make("ol", {}, ...steps), ...notes.map((note) => row("info", word("paste-for-all", { note })))];
}

/**
 * The only role that a point names. Whoever does the steps does not approve them, so a decision gets no other.
 * @param {string} point
 * @param {import("./scope.js").Scope} scope
 */
function roleIn(point, scope) {
  const words = (/** @type {string} */ text) => ` ${text.toLowerCase().split(/[^\p{L}\d]+/u).join(" ")} `;
  const named = scope.things("role").filter(({ title }) => [title, scope.translate(title)].some((one) => words(point).includes(words(one))));
  return named.length === 1 ? named[0].value : undefined;
}

/**
 * @param {import("./procedure.js").Instruction} instruction
 * @param {string[]} general The notes for every step.
 * @param {string | undefined} role
 */
function taskOf({ title, stage, checks, notes }, general, role) {
  const decides = isApproval(title);
  // A decision has no checks, so it shows its sub-points.
  const show = [...(decides ? checks : []), ...notes, ...general].map((note, index) => {
    const [, label = word("paste-note"), text = note] = /^(\p{L}+)\s*:\s+(.+)/u.exec(note) ?? [];
    return { name: `note${index + 1}`, title: label, value: writeParts([text]) };
  });
  const lists = Object.entries({ checks: decides ? [] : checks.map((check) => writeParts([check])), show }).filter(([, items]) => items.length > 0);
  const given = { ...(role && { to: `role:${role}` }), [decides ? "question" : "title"]: writeParts([title]), ...Object.fromEntries(lists) };
  return { ...(stage && { metadata: { "spalla/milestone": stage } }), call: decides ? "human.approval" : "human.task", with: given };
}
