// The tasks of a flow as the steps that cards show.
//
// A call is one step together with what its form adds around it: a task that saves its result, a `catch`, and the branch for a "no".
// The branch stands outside the `try`, so that a failure in it cannot make the flow go on.
//
//     name: { if, metadata, try or do: [ the call, the task that saves ], catch }
//     name: { if, metadata, do: [ the call, the task that saves, the branch ] }
//     name: { if, metadata, do: [ { try: [ the call, the task that saves ], catch }, the branch ] }

import { readParts } from "./expressions.js";
import { REFUSAL, branchTask, noCondition, readBranch } from "./refusals.js";
import { asciiWords, isEqual, isObject, valueAt, withValue } from "./values.js";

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
 * @property {Value} handler The `catch` of a call.
 * @property {(import("./refusals.js").Branch & { path: Path }) | undefined} onNo
 * @property {{ role: string, path: Path }[]} lists The lists of steps inside it.
 */
/**
 * @typedef {object} Wrapping Its paths begin at the task of the step.
 * @property {Path} path Of the call.
 * @property {Record<string, string>} saves
 * @property {Path} tryPath Of the task that may have a `catch`.
 * @property {Step["onNo"]} onNo
 * @property {Record<string, string | undefined>} names Of the inner tasks, by the ends of the names that forms give them.
 */

// `for` has a `do` too.
export const KINDS = ["call", "for", "try", "fork", "switch", "do", "wait", "listen", "emit", "set", "raise", "run"];
/** The place of the first card, which shows what starts the flow. */
export const START = ["schedule"];
const ACTION_KINDS = ["wait", "switch", "listen", "for", "fork", "emit", "run", "raise"];
const MILESTONE = ["metadata", "spalla/milestone"];
// These stay with the step when its call moves inside.
const OUTER_KEYS = ["if", "metadata", "then"];
export const OPENS = "spalla/opens";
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
    const unwrapped = { saves: {}, handler: undefined, onNo: undefined, lists: [] };
    return { at, path: at, name: "", kind: "start", action: undefined, task: { schedule: flow.schedule }, main: flow, mainPath: [], call: "", ...unwrapped };
  }
  const item = isInList(at) ? valueAt(flow, at) : { [String(at.at(-1))]: valueAt(flow, at) };
  const [name = "", ...others] = isObject(item) ? Object.keys(item) : [];
  const task = others.length === 0 && isObject(item?.[name]) ? item[name] : {};
  const path = isInList(at) ? [...at, name] : at;
  const inner = unwrap(task);
  const main = inner ? valueAt(task, inner.path) : task;
  const kind = KINDS.find((key) => key in main) ?? "unknown";
  const catchPath = [...path, ...(inner?.tryPath ?? []), "catch"];
  const onNo = inner?.onNo && { ...inner.onNo, path: [...path, ...inner.onNo.path] };
  const lists = [
    { role: "do", path: [...path, "do"] },
    { role: "do", path: [...path, "try"] },
    { role: "branches", path: [...path, "fork", "branches"] },
    { role: "do", path: [...path, "foreach", "do"] },
    ...(onNo ? [{ role: "no", path: [...onNo.path, "do"] }] : []),
    { role: "catch", path: [...catchPath, "do"] },
  ].filter((list) => Array.isArray(valueAt(flow, list.path)) && (!inner || ["catch", "no"].includes(list.role)));
  const call = kind === "call" ? String(main.call ?? "").replace(/[:@].*/, "") : "";
  const refuses = isEqual(task.set, REFUSAL) && task.then === "end";
  const ofKind = ACTION_KINDS.includes(kind) ? kind : undefined;
  const action = refuses ? "refuse" : kind === "call" ? call : ofKind;
  const mainPath = [...path, ...(inner?.path ?? [])];
  return { at, path, name, kind, action, task, main, mainPath, call, saves: inner?.saves ?? {}, handler: valueAt(flow, catchPath), onNo, lists };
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

/**
 * `null` unless the task has one of the forms above.
 * @param {Value} task
 * @returns {Wrapping | null}
 */
function unwrap(task) {
  const key = "try" in task ? "try" : "do";
  const items = namedTasks(task[key]);
  // A form could move the `catch` into another list, where its `then` has another meaning.
  const jumps = [task, ...items.map(([, item]) => item)].some((one) => one.catch?.then !== undefined);
  if ("for" in task || items.length === 0 || jumps) return null;
  const plain = readCall(items, [key]);
  if (plain) return key === "try" || items.length > 1 ? { ...plain, tryPath: [], onNo: undefined } : null;
  const [[firstName, first], [lastName, last]] = [items[0], items[items.length - 1]];
  const isTried = items.length === 2 && isEqual(Object.keys(first).sort(), ["catch", "try"]);
  const tryPath = isTried ? ["do", 0, firstName] : [];
  const inner = isTried ? readCall(namedTasks(first.try), [...tryPath, "try"]) : readCall(items.slice(0, -1), ["do"]);
  const branch = inner && key === "do" && readBranch(last, valueAt(task, inner.path));
  if (!branch) return null;
  const names = { ...inner.names, Attempt: isTried ? firstName : undefined, Declined: lastName };
  return { ...inner, tryPath, names, onNo: { ...branch, path: ["do", items.length - 1, lastName] } };
}

/**
 * Empty unless each item is a task with a name.
 * @param {Value} list
 * @returns {[string, Value][]}
 */
function namedTasks(list) {
  const isNamed = (/** @type {Value} */ item) => isObject(item) && Object.keys(item).length === 1 && isObject(Object.values(item)[0]);
  return Array.isArray(list) && list.every(isNamed) ? list.flatMap(Object.entries) : [];
}

/**
 * A call, alone or with the task that saves its result.
 * @param {[string, Value][]} items
 * @param {Path} path Of their list.
 */
function readCall(items, path) {
  const [[name, main] = ["", {}], [savingName, saving] = [], ...others] = items;
  if (!("call" in main) || "if" in main || "then" in main || others.length > 0) return null;
  const saves = saving ? saving.with?.values : {};
  const onlySaves = !saving || (isObject(saves) && isEqual(saving, savingTask(saves)) && Object.values(saves).every(isResult));
  return onlySaves ? { path: [...path, 0, name], saves, names: { Call: name, Result: savingName } } : null;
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
 * The task of a call in which these parts are different.
 * @param {Step} step
 * @param {{ main?: Value, saves?: Record<string, string>, handler?: Value, onNo?: import("./refusals.js").Branch }} changes `main` is the
 *   whole task if the call is not wrapped yet.
 */
export function rewrap(step, changes) {
  const { saves, handler, onNo, main: whole } = { ...step, ...changes };
  const isWrapped = step.main !== step.task;
  const isOuter = (/** @type {string} */ key) => (isWrapped ? !["try", "do", "catch"].includes(key) : OUTER_KEYS.includes(key));
  const outer = Object.fromEntries(Object.entries(isWrapped ? step.task : whole).filter(([key]) => isOuter(key)));
  const main = isWrapped ? whole : Object.fromEntries(Object.entries(whole).filter(([key]) => !isOuter(key)));
  // On a group it has no effect, and the call that opens a door could then be repeated.
  if (outer.metadata?.[OPENS] !== undefined && !isWrapped) {
    main.metadata = { [OPENS]: outer.metadata[OPENS] };
    outer.metadata = withValue(outer.metadata, [OPENS], undefined);
    if (outer.metadata === undefined) delete outer.metadata;
  }
  const names = unwrap(step.task)?.names ?? {};
  const named = (/** @type {string} */ part, /** @type {Value} */ task) => ({ [names[part] ?? `${step.name}${part}`]: task });
  const body = [named("Call", main), ...(Object.keys(saves).length > 0 ? [named("Result", savingTask(saves))] : [])];
  const condition = noCondition(main);
  if (onNo && condition) {
    const asking = handler ? [named("Attempt", { try: body, catch: handler })] : body;
    return { ...outer, do: [...asking, named("Declined", branchTask(onNo, condition))] };
  }
  if (handler) return { ...outer, try: body, catch: handler };
  // If both have a key such as `export`, one task cannot hold them.
  const isOneTask = body.length === 1 && !Object.keys(main).some((key) => key in outer);
  return isOneTask ? { ...outer, ...main } : { ...outer, do: body };
}

/**
 * The paths of the items that forms have put inside a call, and named after it. The innermost come first.
 * @param {Step} step
 * @returns {{ at: Path, part: string }[]}
 */
export function innerItems(step) {
  const inner = unwrap(step.task);
  if (!inner) return [];
  const call = inner.path.slice(0, -1);
  const places = { Call: call, Result: call.with(-1, 1), Attempt: inner.tryPath.slice(0, -1), Declined: inner.onNo?.path.slice(0, -1) ?? [] };
  return Object.entries(places).filter(([part]) => inner.names[part] === `${step.name}${part}`).map(([part, at]) => ({ at: [...step.path, ...at], part }));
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
