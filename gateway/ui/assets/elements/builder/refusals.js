// What follows a "no": the branch inside the step that asks, and the cases of "Decide" that end as refused.
//
// A branch runs unless the answer is the agreeing one, so a step that has failed or was skipped by an operator never counts as agreed.

import { readParts, sourceOf } from "./expressions.js";
import { isEqual, isObject } from "./values.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {{ mode: string, steps: Value[] }} Branch `mode` is one of `BRANCH_MODES`. */
/** @typedef {{ name: string, when: Value, then: Value, refuses?: boolean }} Case */

export const BRANCH_MODES = ["refuse", "steps-refuse", "steps-go-on", "go-on"];
/** Pages show a run that ends with this output as refused. */
export const REFUSAL = { outcome: "refused" };
const REFUSAL_SOURCE = '{ outcome: "refused" }';

/**
 * The answers to a decision, the agreeing one first. Empty if an expression gives them.
 * @param {Value} main
 * @returns {string[]}
 */
export function choicesOf(main) {
  const choices = main?.with?.choices ?? ["approve", "reject"];
  const isText = (/** @type {Value} */ choice) => typeof choice === "string" && readParts(choice)?.[0] === choice;
  return Array.isArray(choices) && choices.every(isText) ? choices : [];
}

/**
 * Holds for the result of a call that is a "no". `undefined` if that cannot be known.
 * @param {Value} main
 */
export function noCondition(main) {
  const call = main?.output ? "" : String(main?.call).replace(/[:@].*/, "");
  const [agreeing] = call === "human.approval" ? choicesOf(main) : [];
  if (call === "human.task") return ".ok != true";
  return agreeing === undefined ? undefined : `.choice != ${JSON.stringify(agreeing)}`;
}

/**
 * Where the flow goes on, the task passes the answer to the next step.
 * @param {Branch} branch
 * @param {string} condition
 * @returns {Value}
 */
export function branchTask({ mode, steps }, condition) {
  if (mode === "refuse") return { if: condition, set: REFUSAL, then: "end" };
  if (mode === "steps-refuse") return { if: condition, do: steps, output: { as: REFUSAL }, then: "end" };
  if (mode === "steps-go-on") return { if: condition, do: steps, output: { as: "$input" } };
  return { switch: [{ declined: { when: condition, then: "continue" } }] };
}

/**
 * @param {Value} task
 * @param {Value} main The call before it.
 * @returns {Branch | undefined}
 */
export function readBranch(task, main) {
  const [condition, steps] = [noCondition(main), Array.isArray(task?.do) ? task.do : []];
  return BRANCH_MODES.map((mode) => ({ mode, steps })).find((branch) => condition && isEqual(task, branchTask(branch, condition)));
}

/**
 * A case can only name the next task, so the output of the switch repeats the conditions to say which of them refuse.
 * @param {Value} task
 * @returns {Case[]}
 */
export function readCases(task) {
  const items = Array.isArray(task.switch) ? task.switch : [];
  /** @type {Case[]} */
  const cases = items.map((/** @type {Value} */ item) => {
    const [name = "", one] = Object.entries(isObject(item) ? item : {})[0] ?? [];
    return { name, when: one?.when, then: one?.then };
  });
  const written = String(task.output?.as);
  const marked = cases.map((one) => ({ ...one, refuses: one.then === "end" && written.includes(outputPart({ ...one, refuses: true })) }));
  return isEqual(task.output, refusingOutput(marked)) ? marked : cases;
}

/**
 * Whether a switch has no other output than that of its cases.
 * @param {Value} task
 */
export function mayRefuse(task) {
  return task.output === undefined || readCases(task).some(({ refuses }) => refuses);
}

/**
 * @param {Value} task A switch.
 * @param {Case[]} cases
 * @returns {Value}
 */
export function withCases(task, cases) {
  const items = cases.map(({ name, when, then }) => ({ [name]: { ...(when !== undefined && { when }), ...(then !== undefined && { then }) } }));
  const changed = { ...task, switch: items, output: mayRefuse(task) ? refusingOutput(cases) : task.output };
  if (changed.output === undefined) delete changed.output;
  return changed;
}

/** @param {Case[]} cases */
function refusingOutput(cases) {
  if (!cases.some(({ refuses }) => refuses)) return undefined;
  const conditional = cases.filter(({ when }) => when !== undefined).map(outputPart).join(" el") || "if false then .";
  const otherwise = cases.find(({ when }) => when === undefined) ?? { name: "", when: undefined, then: "continue" };
  return { as: `${conditional} ${outputPart(otherwise)} end` };
}

/** @param {Case} one */
function outputPart({ name, when, refuses }) {
  const output = refuses ? REFUSAL_SOURCE : ".";
  // The name tells cases apart that have no condition yet.
  return when === undefined ? `else ${output}` : `if ${sourceOf(String(when)) || `${JSON.stringify(name)} == null`} then ${output}`;
}
