// Draws the steps of a flow as a column of cards under the titles of their stages.

import { icon, iconButton, make, word } from "./page.js";
import { START, functionsOf, stageOf, stagesInside, stepAt, stepsIn } from "./steps.js";
import { noTitle, notesOf, problemLine, problemsOf, summaryOf, symbolOf, titleOf } from "./summaries.js";
import { isEqual, pointer, shortened } from "./values.js";

/** @typedef {import("./values.js").Path} Path */
/** @typedef {import("./steps.js").Step} Step */
/**
 * @typedef {object} View
 * @property {import("./scope.js").Scope} scope
 * @property {import("./findings.js").Finding[]} findings
 * @property {Path | undefined} selected
 * @property {Set<string>} unfolded See `foldKey`.
 * @property {(at: Path) => void} open
 * @property {(step: Step) => void} toggle
 * @property {(step: Step) => void} reveal Unfolds it, and opens its form.
 * @property {((at: Path) => void) | undefined} add Not for those who may only read.
 */

// A group with more stages than this would hide the course of its flow.
const FOLDED_STAGES_MAX = 2;
// About two lines. The form has the rest.
const SUMMARY_LENGTH_MAX = 110;

/** @param {Path} at */
export function cardId(at) {
  return `card${at.map((key) => `-${encodeURIComponent(key)}`).join("")}`;
}

/**
 * Stays the same when steps are added or moved.
 * @param {Step} step
 */
export function foldKey(step) {
  return pointer(step.path.filter((key) => typeof key === "string"));
}

/**
 * The steps to unfold when a flow is opened.
 * @param {import("./values.js").Value} flow
 * @param {Path} path
 * @returns {string[]}
 */
export function unfoldedAtFirst(flow, path = ["do"]) {
  const groups = stepsIn(flow, path).filter((step) => stagesInside(flow, step).length > FOLDED_STAGES_MAX);
  return groups.flatMap((step) => [foldKey(step), ...step.lists.flatMap((list) => unfoldedAtFirst(flow, list.path))]);
}

/**
 * What starts the flow, its steps, and its own functions.
 * @param {View} view
 */
export function drawColumn(view) {
  const { flow } = view.scope;
  const functions = functionsOf(flow).map((step) => make("li", {}, ...drawStep(view, step)));
  return [
    make("div", { class: "stage-title" }, icon("play"), make("h3", {}, word("start"))),
    ...drawStep(view, stepAt(flow, START)),
    drawList(view, ["do"]),
    functions.length > 0 && make("section", { class: "own-functions" }, make("h3", {}, word("own-functions")), make("ul", {}, ...functions)),
  ];
}

/**
 * @param {Step} step
 * @param {import("./scope.js").Scope} scope
 */
export function drawStageTitle(step, scope) {
  const stage = stageOf(step);
  const target = scope.describe(stage.target, /^P[T\d]/.test(stage.target) ? "duration" : "field");
  return make("div", { class: "stage-title" }, icon("flag"), make("h3", {}, scope.translate(stage.title)), target && make("span", {}, word("target-of", { target })));
}

/**
 * @param {View} view
 * @param {Path} path Of a list of steps.
 * @param {string} [joint] Stands between steps that run at the same time.
 * @returns {HTMLElement}
 */
function drawList(view, path, joint) {
  const steps = stepsIn(view.scope.flow, path);
  const list = make("ol", { class: "step-list" });
  let stageTitle = "";
  for (const [index, step] of steps.entries()) {
    const { title } = stageOf(step);
    const heading = title !== "" && title !== stageTitle && drawStageTitle(step, view.scope);
    const before = word("add-before", { step: titleOf(step, view.scope) });
    const add = view.add && iconButton("plus", before, { id: `${cardId(step.at)}-before`, class: "add-between", onclick: () => view.add?.([...path, index]) });
    list.append(make("li", {}, add, joint && index > 0 && make("span", { class: "joint small muted" }, joint), heading, ...drawStep(view, step)));
    stageTitle = title || stageTitle;
  }
  const isTop = path.length === 1;
  const attributes = { type: "button", id: `${cardId(path)}-add`, class: isTop ? "add-last" : "add-last small", onclick: () => view.add?.([...path, steps.length]) };
  if (view.add) list.append(make("li", {}, make("button", attributes, icon("plus"), word(isTop ? "add-step" : "add-inside"))));
  return list;
}

/**
 * @param {View} view
 * @param {Step} step
 */
function drawStep(view, step) {
  const { scope } = view;
  const [id, title] = [cardId(step.at), titleOf(step, scope)];
  const isUnfolded = view.unfolded.has(foldKey(step));
  const problems = problemsOf(step, view.findings, scope, isUnfolded);
  const summary = summaryOf(step, scope);
  const text = make(
    "span",
    { class: "step-text" },
    make("strong", {}, title),
    summary && make("span", { class: "muted small" }, shortened(summary, SUMMARY_LENGTH_MAX)),
    ...notesOf(step, scope).map((note) => make("span", { class: "step-note small" }, note)),
  );
  const isSelected = isEqual(view.selected, step.at);
  const opener = make("button", { type: "button", id, class: "step-open", "aria-current": isSelected && "true", onclick: () => view.open(step.at) }, symbolOf(step, scope), text);
  opener.dataset.at = JSON.stringify(step.at);
  const fold = step.lists.length > 0 && iconButton("chevron-down", word("steps-of", { step: title }), { id: `${id}-fold`, "aria-expanded": String(isUnfolded), onclick: () => view.toggle(step) });
  const called = scope.isOwnFunction(step.call) && stepAt(scope.flow, ["use", "functions", step.call]);
  const jump = called && iconButton("arrow-right", word("go-to", { step: titleOf(called, scope) }), { onclick: () => view.reveal(called) });
  const card = make("div", { class: "step-card" }, opener, make("span", { class: "step-buttons" }, jump, fold), ...problems.map(problemLine));
  const inner = (isUnfolded ? step.lists : []).map(({ role, path }) => {
    const joint = role === "branches" ? word(step.main.fork.compete ? "or" : "and-meanwhile") : undefined;
    const heading = role === "no" ? word("on-no", { answer: noTitle(step, scope) }) : role === "catch" && word("if-it-fails");
    return make("div", { class: "step-inside" }, heading && make("p", { class: "small muted" }, heading), drawList(view, path, joint));
  });
  return [card, ...inner];
}
