// What happened in a tried flow: its cards in the order in which they ran, each with its values by their titles.

import { dateAndTime } from "../times.js";
import { pickerOf } from "./functions.js";
import { icon, knownWord, make, word } from "./page.js";
import { START, allCards, stepAt } from "./steps.js";
import { argumentTitle, titleOf } from "./summaries.js";
import { isObject, pointer, sentenceCase } from "./values.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./steps.js").Step} Step */
/** @typedef {import("./scope.js").Scope} Scope */
/** @typedef {{ reference: string, event: string, data: Value }} PlayedStep */
/** @typedef {[title: string, text: string]} Fact */

/** @type {Record<string, string>} */
const SYMBOLS = { started: "play", called: "hourglass", completed: "check", faulted: "circle-alert", incident: "circle-alert" };
// The card has them, or they mean nothing to a reader.
const UNSHOWN = ["template", "show", "ask", "checks", "checklist", "choices", "form", "continueIfNotOk", "queue", "ack"];

/**
 * @param {PlayedStep[]} played
 * @param {Scope} scope
 */
export function drawPlayedSteps(played, scope) {
  const cards = allCards(scope.flow).filter(({ kind }) => ["call", "wait", "listen", "emit", "raise", "run"].includes(kind));
  const byTask = new Map(cards.map((step) => [pointer(step.mainPath), step])).set("", stepAt(scope.flow, START));
  /** @type {{ step: Step, event: string, facts: Fact[] }[]} */
  const rows = [];
  for (const { reference, event, data } of played) {
    const step = byTask.get(reference);
    if (!step || event === "skipped") continue;
    const last = rows.findLast((row) => row.step === step);
    const goesOn = last && (last.event === "called" || event === "incident") && event !== "called";
    if (goesOn && last.event === "faulted") continue;
    const facts = factsOf(step, event, data, scope);
    if (goesOn) Object.assign(last, { event, facts: [...last.facts, ...facts] });
    else rows.push({ step, event, facts });
  }
  const items = rows.map(({ step, event, facts }) => {
    const state = ["started", "completed"].includes(event) ? "" : ` – ${word(event === "called" ? "played-waiting" : "played-failed")}`;
    const list = make("dl", { class: "facts small" }, ...facts.flatMap(([title, text]) => [make("dt", {}, title), make("dd", {}, text)]));
    return make("li", {}, icon(SYMBOLS[event]), make("div", {}, make("strong", {}, titleOf(step, scope)), state, facts.length > 0 && list));
  });
  return make("ol", { class: "played-steps" }, ...items);
}

/**
 * @param {Step} step
 * @param {string} event
 * @param {Value} data
 * @param {Scope} scope
 * @returns {Fact[]}
 */
function factsOf(step, event, data, scope) {
  const input = scope.flow.input?.schema?.document?.properties;
  /** @type {(values: Value) => Fact[]} */
  const ofFields = (values) => entriesOf(values).map(([name, value]) => [scope.translate(input?.[name]?.title ?? scope.fieldTitle(name)), inWords(value, scope)]);
  if (event === "started") return ofFields(Array.isArray(data) ? data[0]?.data : data);
  if (event === "faulted" || event === "incident") return [[word("played-reason"), String(data?.detail ?? data?.title ?? "")]];
  if (event === "completed") {
    const results = step.main.output ? [] : scope.results(step).filter(({ reference }) => (data?.[reference.slice(1)] ?? "") !== "");
    const text = (/** @type {string} */ name) => scope.describe(data[name], { by: "recipient", choice: "choice" }[name]) ?? "";
    return [...results.map(({ reference, title }) => /** @type {Fact} */ ([title, text(reference.slice(1))])), ...ofFields(data?.answers)];
  }
  if (step.call === "http") return [[word("argument-endpoint"), String(data?.uri ?? "")]];
  const { properties } = scope.argumentsOf(step);
  const isCatalogue = scope.installation.functions.has(step.call);
  const given = entriesOf(data?.with).filter(([name, value]) => !(isCatalogue && UNSHOWN.includes(name)) && value !== titleOf(step, scope));
  return given.flatMap(([name, value]) => {
    const picker = isCatalogue ? pickerOf(step.call, name) : "";
    return picker === "pairs" ? ofFields(value) : [[argumentTitle(step.call, name, properties[name]), inWords(value, scope, picker)]];
  });
}

/**
 * Those with a value.
 * @param {Value} values
 */
function entriesOf(values) {
  return Object.entries(isObject(values) ? values : {}).filter(([, value]) => value !== null && value !== "");
}

/**
 * @param {Value} value
 * @param {Scope} scope
 * @returns {string}
 */
function inWords(value, scope, picker = "") {
  if (Array.isArray(value)) return value.map((item) => inWords(item, scope, picker)).join("; ");
  if (isObject(value)) {
    const title = (/** @type {string} */ name) => knownWord(`argument-${name}`) ?? sentenceCase(name);
    return value.file ? String(value.name ?? word("yes")) : entriesOf(value).map(([name, inner]) => `${title(name)}: ${inWords(inner, scope)}`).join(", ");
  }
  const isTime = /^\d{4}-\d\d-\d\dT[\d:.]+Z$/.test(value);
  if (isTime) return dateAndTime(value, document.querySelector("live-page")?.getAttribute("data-zone") ?? undefined);
  return picker || typeof value === "boolean" ? (scope.describe(value, picker) ?? String(value)) : String(value);
}
