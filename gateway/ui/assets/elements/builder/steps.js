// The tasks of a flow as the steps that cards show.
//
// A call is one step together with what its form adds around it: a task that saves its result, and a `catch`.
//
//     name: { if, metadata, try or do: [ the call, the task that saves ], catch }

import { readParts } from "./expressions.js";
import { asciiWords, isEqual, isObject, valueAt } from "./values.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./values.js").Path} Path */
/**
 * @typedef {object} Step
 * @property {Path} at Of the item in its list; or of a function of the flow, or `START`.
 * @property {Path} path Of the task.
 * @property {string} name
 * @property {string} kind The type of the task, `unknown`, or `start`.
 * @property {Value} task
 * @property {Value} main The call; for other kinds, the task.
 * @property {Path} mainPath
 * @property {string} call The function without its version. Empty for other kinds.
 * @property {string | undefined} action What the form offers to change: the function, the kind of the task, or `refuse` for an end as refused.
 * @property {Record<string, string>} saves Expressions over the result, by field.
 * @property {{ role: string, path: Path }[]} lists The lists of steps inside it.
 */

// `for` has a `do` too.
export const KINDS = ["call", "for", "try", "fork", "switch", "do", "wait", "listen", "emit", "set", "raise", "run"];
/** The place of the first card, which shows what starts the flow. */
export const START = ["schedule"];
const ACTION_KINDS = ["wait", "switch", "listen", "for", "fork", "emit", "run"];
const MILESTONE = ["metadata", "spalla/milestone"];
// These stay with the step when its call moves inside.
const OUTER_KEYS = ["if", "metadata", "then"];
const SMALL_WORDS = ["a", "an", "the", "der", "die", "das", "den", "ein", "eine"];
const NAME_WORDS_MAX = 3;

/**
 * @param {Value} flow
 * @param {Path} path Of a list.
 */
export function stepsIn(flow, path) {
  const items = valueAt(flow, path);
  return Array.isArray(items) ? items.map((_, index) => stepAt(flow, [...path, index])) : [];
}

/**
 * @param {Value} flow
 * @param {Path} at
 * @returns {Step}
 */
export function stepAt(flow, at) {
  if (isEqual(at, START)) {
    return { at, path: at, name: "", kind: "start", action: undefined, task: { schedule: flow.schedule }, main: flow, mainPath: [], call: "", saves: {}, lists: [] };
  }
  const item = isInList(at) ? valueAt(flow, at) : { [String(at.at(-1))]: valueAt(flow, at) };
  const [name = "", ...others] = isObject(item) ? Object.keys(item) : [];
  const task = others.length === 0 && isObject(item?.[name]) ? item[name] : {};
  const path = isInList(at) ? [...at, name] : at;
  const inner = wrappedCall(task);
  const main = inner ? valueAt(task, inner.path) : task;
  const kind = KINDS.find((key) => key in main) ?? "unknown";
  const lists = [
    { role: "do", path: [...path, "do"] },
    { role: "do", path: [...path, "try"] },
    { role: "branches", path: [...path, "fork", "branches"] },
    { role: "do", path: [...path, "foreach", "do"] },
    { role: "catch", path: [...path, "catch", "do"] },
  ].filter((list) => Array.isArray(valueAt(flow, list.path)) && (!inner || list.role === "catch"));
  const call = kind === "call" ? String(main.call ?? "").replace(/[:@].*/, "") : "";
  const refuses = isEqual(task.set, { outcome: "refused" }) && task.then === "end";
  const ofKind = ACTION_KINDS.includes(kind) ? kind : undefined;
  const action = refuses ? "refuse" : kind === "call" ? call : ofKind;
  return { at, path, name, kind, action, task, main, mainPath: [...path, ...(inner?.path ?? [])], call, saves: inner?.saves ?? {}, lists };
}

/**
 * Only such a step can be moved, removed or skipped.
 * @param {Path} at
 */
export function isInList(at) {
  return typeof at.at(-1) === "number";
}

/**
 * The flow's own functions.
 * @param {Value} flow
 */
export function functionsOf(flow) {
  const functions = flow.use?.functions;
  return Object.keys(isObject(functions) ? functions : {}).map((name) => stepAt(flow, ["use", "functions", name]));
}

/**
 * The steps of all cards.
 * @param {Value} flow
 */
export function allCards(flow) {
  const ofFunctions = functionsOf(flow).flatMap((step) => [step, ...step.lists.flatMap((list) => allSteps(flow, list.path))]);
  return [stepAt(flow, START), ...allSteps(flow), ...ofFunctions];
}

/** @param {Value} task */
function wrappedCall(task) {
  const key = "try" in task ? "try" : "do";
  const body = task[key];
  if ("for" in task || !Array.isArray(body) || !body.every((item) => isObject(item) && Object.keys(item).length === 1)) return null;
  const [main, saving] = body.map((item) => Object.values(item)[0]);
  if (!isObject(main) || !("call" in main) || "if" in main || "then" in main) return null;
  const path = [key, 0, Object.keys(body[0])[0]];
  if (body.length === 1) return key === "try" ? { path, saves: {} } : null;
  const saves = saving?.with?.values;
  const onlySaves = isObject(saves) && isEqual(saving, savingTask(saves));
  return body.length === 2 && onlySaves && Object.values(saves).every(isResult) ? { path, saves } : null;
}

/**
 * It passes the result on, so that the next step can read it too.
 * @param {Record<string, string>} saves
 */
function savingTask(saves) {
  return { call: "entry.save-values", with: { values: saves }, output: { as: "$input" } };
}

/** @param {Value} value */
function isResult(value) {
  const [part, ...others] = readParts(value) ?? [];
  return others.length === 0 && typeof part === "object" && part.reference.startsWith(".");
}

/**
 * All steps of a list and of the lists inside them.
 * @param {Value} flow
 * @param {Path} path
 * @returns {Step[]}
 */
export function allSteps(flow, path = ["do"]) {
  return stepsIn(flow, path).flatMap((step) => [step, ...step.lists.flatMap((list) => allSteps(flow, list.path))]);
}

/**
 * The task of a call with other saved results, or another `catch`.
 * @param {Step} step
 * @param {Record<string, string>} saves
 * @param {Value} handler
 */
export function rewrap(step, saves, handler) {
  const isWrapped = step.main !== step.task;
  const entries = Object.entries(step.task);
  const isOuter = (/** @type {string} */ key) => (isWrapped ? !["try", "do", "catch"].includes(key) : OUTER_KEYS.includes(key));
  const outer = Object.fromEntries(entries.filter(([key]) => isOuter(key)));
  const main = isWrapped ? step.main : Object.fromEntries(entries.filter(([key]) => !isOuter(key)));
  const [mainName = `${step.name}Call`, savingName = `${step.name}Result`] = (step.task.try ?? step.task.do ?? []).flatMap(Object.keys);
  const body = [{ [mainName]: main }];
  if (Object.keys(saves).length > 0) body.push({ [savingName]: savingTask(saves) });
  if (handler) return { ...outer, try: body, catch: handler };
  // If both have a key such as `export`, one task cannot hold them.
  const isOneTask = body.length === 1 && !Object.keys(main).some((key) => key in outer);
  return isOneTask ? { ...outer, ...main } : { ...outer, do: body };
}

/**
 * The stage that begins with a step. `title` is empty if there is none.
 * @param {Step} step
 * @returns {{ path: Path, milestone: Value, title: string, target: Value }}
 */
export function stageOf(step) {
  const isInside = valueAt(step.task, MILESTONE) === undefined && valueAt(step.main, MILESTONE) !== undefined;
  const milestone = valueAt(isInside ? step.main : step.task, MILESTONE);
  const title = isObject(milestone) ? (milestone.title ?? step.name) : (milestone ?? "");
  return { path: [...(isInside ? step.mainPath : step.path), ...MILESTONE], milestone, title: String(title), target: milestone?.target };
}

/**
 * The titles of the stages that begin inside a step.
 * @param {Value} flow
 * @param {Step} step
 */
export function stagesInside(flow, step) {
  const titles = step.lists.flatMap((list) => allSteps(flow, list.path)).map((inner) => stageOf(inner).title);
  return [...new Set(titles)].filter(Boolean);
}

/**
 * A name for a step that no other step has.
 * @param {string} title
 * @param {string[]} taken
 */
export function freeName(title, taken) {
  const words = asciiWords(title).filter((word) => !SMALL_WORDS.includes(word)).slice(0, NAME_WORDS_MAX);
  const joined = words.map((word, index) => (index === 0 ? word : word[0].toUpperCase() + word.slice(1))).join("").slice(0, 40);
  // `then` gives these three words another meaning.
  const stem = /^[a-z]/.test(joined) && !["end", "exit", "continue"].includes(joined) ? joined : `step${joined}`;
  let name = stem;
  for (let number = 2; taken.includes(name); number++) name = `${stem}${number}`;
  return name;
}
