// Follows results from step to step. `.choice` is that of the step before, so a step that is added, moved or removed can take it away.

import { readCondition, readParts } from "./expressions.js";
import { RESULTS } from "./functions.js";
import { mayRefuse, readCases } from "./refusals.js";
import { allSteps, isInList, stepsIn } from "./steps.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./steps.js").Step} Step */
/** @typedef {import("./scope.js").Scope} Scope */

// Only people give these.
const ANSWERS = [".choice", ".ok", '.notOk | join(", ")'];
// Their results have more parts than `RESULTS` lists.
const RETURN_MORE = /^(visit|entry|notify)\./;
// The steps that forms add, and whose output never has the results of an earlier one.
const OTHER_KINDS = ["listen", "emit", "run", "for", "fork"];

/**
 * The step whose output a step gets as its input: `null` for the input of the flow, and `undefined` if that depends on a jump or a formula.
 * @param {Step} step
 * @param {Scope} scope
 * @returns {Step | null | undefined}
 */
export function originOf(step, scope) {
  if (!isInList(step.at) || step.task.input || step.main.input) return undefined;
  const outer = scope.outerOf(step);
  let next = step;
  for (const earlier of outer?.role === "branches" ? [] : earlierSteps(step, scope).toReversed()) {
    if (!leadsTo(earlier, next)) return undefined;
    if (!passesInputOn(earlier)) return earlier;
    next = earlier;
  }
  if (!outer) return null;
  if (outer.role === "no") return outer.step;
  return outer.role === "catch" || ["for", "listen"].includes(outer.step.kind) ? undefined : originOf(outer.step, scope);
}

/**
 * The results that a step reads and does not get. They would be null, so a rejection would count as an approval.
 * @param {Step} step
 * @param {Scope} scope
 * @returns {string[]} References.
 */
export function lostResults(step, scope) {
  const read = readResults(step);
  const origin = read.length > 0 ? originOf(step, scope) : undefined;
  if (origin === null) return scope.flow.input ? [] : read.filter((reference) => ANSWERS.includes(reference));
  if (!origin) return [];
  const hasKnownResults = (/** @type {Step} */ one) => scope.installation.functions.has(one.call) || Boolean(scope.operation(one.call));
  const isKnown = hasKnownResults(origin);
  const inside = origin.lists.filter(({ role }) => role !== "no").flatMap(({ path }) => allSteps(scope.flow, path));
  const isOpaque = (/** @type {Step} */ one) => one.task.output || one.main.output || !(hasKnownResults(one) || OTHER_KINDS.includes(one.kind));
  if ([origin, ...inside].some(isOpaque)) return [];
  const returned = (/** @type {Step} */ one) => [...scope.results(one).map(({ reference }) => reference), ...(RESULTS[one.call] ?? []).map((name) => `.${name}`)];
  const given = [origin, ...inside].flatMap(returned);
  const ofOthers = [...earlierSteps(step, scope).flatMap(returned), ...(origin.kind === "run" ? [] : ANSWERS)];
  // The step that returned it may have been removed.
  const ofAny = isKnown && !RETURN_MORE.test(origin.call) ? allResults(scope) : [];
  return read.filter((reference) => !given.includes(reference) && [...ofOthers, ...ofAny].includes(reference));
}

/**
 * The results in the conditions and texts that forms can show.
 * @param {Step} step
 */
function readResults(step) {
  const clauses = [step.task.if, ...readCases(step.main).map(({ when }) => when)].flatMap((condition) => readCondition(condition) ?? []);
  /** @type {(value: Value) => Value[]} */
  const leaves = (value) => (typeof value === "object" && value !== null ? Object.values(value).flatMap(leaves) : [value]);
  const texts = step.kind === "start" ? [] : leaves([step.main.with, step.main.set, step.main.emit, step.main.run]);
  const parts = texts.flatMap((value) => readParts(value) ?? []).filter((part) => typeof part !== "string");
  return [...new Set([...clauses, ...parts].map(({ reference }) => reference))].filter((reference) => reference.startsWith("."));
}

/** @param {Scope} scope */
function allResults(scope) {
  const operations = scope.installation.connections.flatMap((connection) => Object.values(connection.operations));
  return [...Object.values(RESULTS).flat(), ...operations.flatMap((operation) => Object.keys(operation.example?.output ?? {}))].map((name) => `.${name}`);
}

/**
 * @param {Step} step
 * @param {Scope} scope
 */
function earlierSteps(step, scope) {
  return stepsIn(scope.flow, step.at.slice(0, -1)).slice(0, Number(step.at.at(-1)));
}

/**
 * @param {Step} step
 * @param {Step} next The one below it.
 */
function leadsTo(step, next) {
  const cases = readCases(step.task);
  const targets = [...cases.map(({ then }) => then), ...(cases.some(({ when }) => when === undefined) ? [] : [step.task.then ?? "continue"])];
  if (step.handler?.then !== undefined) targets.push(step.handler.then);
  return step.task.if !== undefined || targets.includes("continue") || targets.includes(next.name);
}

/**
 * To the step below it. One that leaves the list gets there only by being skipped.
 * @param {Step} step
 */
function passesInputOn({ kind, task }) {
  const leaves = task.if !== undefined && (kind === "raise" || (task.then ?? "continue") !== "continue");
  return leaves || task.output?.as === "$input" || (kind === "switch" && mayRefuse(task)) || (kind === "wait" && !task.output);
}
