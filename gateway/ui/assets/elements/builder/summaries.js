// What a card says about its step: a symbol, a title, one line, and what is wrong with it.

import { eventTitle, filtersOf, selectionFacts, selectionTitle } from "./events.js";
import { readParts } from "./expressions.js";
import { IGNORED_ANSWER, findingInWords, sentenceOf } from "./findings.js";
import { conditionInWords, keysIn, namesIn, valueInWords } from "./formula-words.js";
import { CARDS, MAIN_ARGUMENTS, SYMBOLS, cardOf, pickerOf } from "./functions.js";
import { icon, knownWord, logo, make, word } from "./page.js";
import { choicesOf, noCondition, readCases } from "./refusals.js";
import { lostResults } from "./results.js";
import { startSummary, startTitle } from "./start.js";
import { freeName, isInList, stepsIn } from "./steps.js";
import { isObject, pointer, sentenceCase, shortened } from "./values.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./steps.js").Step} Step */
/** @typedef {import("./scope.js").Scope} Scope */
/** @typedef {import("./findings.js").Finding} Finding */
/** @typedef {{ severity: string, text: string, argument?: string, original?: string }} Problem `original` is the sentence of the gateway. */

/** @type {Record<string, string>} */
const KIND_SYMBOLS = {
  start: "play", do: "list-checks", try: "life-buoy", fork: "git-fork", for: "repeat", listen: "radio", emit: "megaphone", raise: "ban", set: "pencil", run: "workflow",
};
/** @type {Record<string, string>} The names of new steps whose title is otherwise their name. */
export const NEW_NAMES = { switch: "decide", fork: "together", for: "repeat", emit: "announceEvent", raise: "stop" };
const TARGET_LENGTH_MAX = 40;
// These are in the title of their card, or say nothing to a reader.
const UNSUMMARISED = ["title", "question", "template", "command", "target", "device", "when", "value", "match", "queue", "credential", "show", "escalate", "otherwise", "above", "continueIfNotOk"];

/**
 * @param {Step} step
 * @param {Scope} scope
 */
export function symbolOf({ kind, call, action }, scope) {
  const card = action === undefined ? undefined : cardOf(action);
  const other = scope.isOwnFunction(call) ? "boxes" : SYMBOLS[call.split(".")[0]];
  const ofKind = action === "refuse" ? undefined : KIND_SYMBOLS[kind];
  const name = ofKind ?? ((card === "system" && other) || (card ? CARDS[card].symbol : "code"));
  const tone = card === "system" && other ? "other" : (card ?? "other");
  return logo(scope.connection(call)?.connector ?? "") ?? make("span", { class: `avatar system step-${tone}` }, icon(name));
}

/**
 * @param {string} call
 * @param {Scope} scope
 * @returns {string}
 */
export function functionTitle(call, scope) {
  // What follows a comma in the title of an operation is an explanation.
  const declared = scope.installation.functions.get(call)?.title ?? scope.operation(call)?.title?.split(", ")[0];
  return knownWord(`call-${call}`) ?? declared ?? call.split(".").map(sentenceCase).join(": ");
}

/**
 * @param {string} call
 * @param {string} name
 * @param {Value} [schema]
 * @returns {string}
 */
export function argumentTitle(call, name, schema) {
  return knownWord(`argument-${call}-${name}`) ?? knownWord(`argument-${name}`) ?? (schema?.title?.length < 40 ? schema.title : sentenceCase(name));
}

/**
 * @param {Step} step
 * @param {Scope} scope
 * @returns {string}
 */
export function titleOf(step, scope) {
  const plain = plainTitle(step, scope);
  return plain && !goesByName(step, scope) ? plain : sentenceCase(step.name) || word("kind-unknown");
}

/**
 * The title that follows from what a step does. Empty if only its name says that.
 * @param {Step} step
 * @param {Scope} scope
 * @returns {string}
 */
export function plainTitle(step, scope) {
  const { kind, call, name, main } = step;
  const given = main.with ?? {};
  const device = scope.describe(given.device ?? given.target, "device");
  const time = kind === "wait" && scope.describe(main.wait, "duration");
  const event = kind === "listen" && selectionTitle(main.listen?.to, scope);
  if (kind === "start") return startTitle(scope);
  if (time) return word("title-wait", { time });
  if (kind === "listen") return event ? word("title-listen", { event }) : word("call-listen");
  if (kind === "run") return main.run?.workflow?.name ? word("title-run", { flow: scope.flowTitle(main.run.workflow) }) : word("call-run");
  if (NEW_NAMES[kind] === name.replace(/\d+$/, "")) return word(kind === "switch" ? "card-decide" : `call-${kind}`);
  if (step.action === "refuse") return word("call-refuse");
  if (kind !== "call") return "";
  if (call === "") return word("card-system");
  if (call.startsWith("human.")) return questionTitle(given.title ?? given.question, scope);
  if (call === "device.command" && device && given.command) return `${device}: ${scope.describe(given.command, "choice") ?? word("formula")}`;
  if (call.startsWith("entry.wait-for") && device) return word("title-wait-for", { device });
  return functionTitle(call, scope);
}

/**
 * Empty for a formula, or a text that an earlier step has made.
 * @param {Value} question
 * @param {Scope} scope
 */
function questionTitle(question, scope) {
  if (question === undefined || question === "") return word("card-ask");
  const isPassedIn = readParts(question)?.every((part) => typeof part !== "string" && !/^\$(entry|settings)\./.test(part.reference));
  return isPassedIn ? "" : (scope.describe(question) ?? "");
}

/**
 * Where several steps call one function, the names that an author has given them say more than its title.
 * @param {Step} step
 * @param {Scope} scope
 */
function goesByName(step, scope) {
  if (step.kind === "start") return false;
  if (!isInList(step.at)) return true;
  // Until a system is chosen, its operations have no titles.
  if (scope.settings[step.call.split(".")[0]]?.format === "connection" && !scope.operation(step.call)) return true;
  const title = step.call && functionTitle(step.call, scope);
  return title !== "" && title === plainTitle(step, scope) && scope.countCalls(step.call) > 1 && !step.name.startsWith(freeName(title, []));
}

/**
 * @param {Step} step
 * @param {Scope} scope
 * @returns {string}
 */
export function summaryOf(step, scope) {
  const { kind, main } = step;
  const inner = step.lists.slice(0, 1).flatMap(({ path }) => stepsIn(scope.flow, path)).map((one) => titleOf(one, scope)).join(", ");
  const sentence = (/** @type {string} */ start, rest = inner) => (rest && start !== titleOf(step, scope) ? `${start}: ${rest}` : rest || start);
  if (step.action === "refuse") return "";
  switch (kind) {
    case "start":
      return startSummary(scope);
    case "call":
      return callSummary(step, scope);
    case "switch":
      return "";
    case "wait":
      return plainTitle(step, scope) ? "" : sentence(word("kind-wait"), namesIn(main.wait, scope));
    case "listen":
      return selectionFacts(main.listen?.to, scope);
    case "for":
      return main.for?.in ? sentence(word("for-each-of", { list: namesIn(main.for.in, scope) || word("formula") })) : inner;
    case "fork":
      return sentence(word(main.fork?.compete ? "kind-race" : "kind-fork"));
    case "set":
      return sentence(word("kind-set"), (isObject(main.set) ? Object.keys(main.set) : keysIn(String(main.set))).map(sentenceCase).join(", "));
    case "emit":
      return sentence(word("kind-emit"), readParts(main.emit?.event?.with?.type) ? eventTitle(main.emit?.event?.with?.type, scope) : "");
    case "run":
      return main.run?.await === false ? word("not-awaited") : "";
    case "raise":
      return sentence(word("kind-raise"), scope.describe(main.raise?.error?.title ?? main.raise?.error) ?? "");
    default:
      return sentence(word(`kind-${kind}`));
  }
}

/**
 * When a step is skipped, and where the flow goes after it: one line each.
 * @param {Step} step
 * @param {Scope} scope
 */
export function notesOf(step, scope) {
  const jumps = readCases(step.main).filter(({ when, then }) => when !== "" && then !== "").map(({ when, then, refuses }) => {
    return `${when === undefined ? word("otherwise") : conditionInWords(when, scope)} → ${refuses ? word("call-refuse") : targetTitle(then, step, scope)}`;
  });
  const mode = step.call === "human.approval" || step.main.with?.checks !== undefined ? noMode(step) : undefined;
  const steps = step.onNo ? stepsIn(scope.flow, [...step.onNo.path, "do"]).map((one) => titleOf(one, scope)).join(", ") : "";
  const outcome = mode && mode !== "own" && (steps ? word(`no-${mode}-note`, { steps: shortened(steps, 2 * TARGET_LENGTH_MAX) }) : word(`no-${mode}`));
  return [
    ...(step.task.if === undefined ? [] : [word("only-if-note", { condition: conditionInWords(step.task.if, scope) })]),
    ...jumps,
    ...(outcome ? [`${noTitle(step, scope)} → ${outcome}`] : []),
    ...(step.handler?.then === undefined ? [] : [`${word("if-it-fails")} → ${targetTitle(step.handler.then, step, scope)}`]),
    ...(step.task.then === undefined || step.action === "refuse" ? [] : [`→ ${targetTitle(step.task.then, step, scope)}`]),
  ];
}

/**
 * @param {Step} step
 * @param {Scope} scope
 */
function callSummary(step, scope) {
  const { call, main } = step;
  const isCatalogue = scope.installation.functions.has(call);
  const given = isObject(main.with) ? main.with : {};
  if (call === "http") return `${String(given.method ?? "").toUpperCase()} ${valueInWords(given.endpoint?.uri ?? given.endpoint, scope)}`;
  const names = new Set([...(MAIN_ARGUMENTS[call] ?? []), ...Object.keys(given)].filter((name) => name in given));
  const facts = [...names].filter((name) => !isCatalogue || !UNSUMMARISED.includes(name)).map((name) => {
    const picker = isCatalogue ? pickerOf(call, name) : "";
    if (picker === "pairs" && isObject(given[name])) return Object.keys(given[name]).map((field) => scope.fieldTitle(field, given.register)).join(", ");
    const schema = scope.installation.functions.get(call)?.properties?.[name];
    const isEnum = schema?.enum ?? schema?.items?.enum;
    const text = scope.describe(name === "data" ? given.data?.text : given[name], isEnum ? "choice" : picker);
    const needsLabel = ["duration", "field", "fields", "time-field"].includes(picker) || typeof given[name] === "boolean";
    return text && needsLabel ? `${argumentTitle(call, name)}: ${text}` : text;
  });
  const saved = Object.keys(step.saves).map((field) => scope.fieldTitle(field)).join(", ");
  const system = isCatalogue ? "" : (scope.connection(call)?.title ?? scope.settings[call.split(".")[0]]?.title);
  const action = call !== "" && goesByName(step, scope) && functionTitle(call, scope);
  return [action, system, ...facts, saved && `${word("argument-save")}: ${saved}`].filter(Boolean).join(" · ");
}

/**
 * What happens when a decision is declined, or a check is not OK. Besides the modes of a branch: `stop` and `fails` for a check that raises
 * an error, and `own` if it is left to other steps.
 * @param {Step} step
 */
export function noMode(step) {
  if (step.call === "human.approval") return step.onNo?.mode ?? "own";
  const goesOn = step.main.with?.continueIfNotOk ?? false;
  if (goesOn === false) return step.handler ? "fails" : "stop";
  return goesOn === true && noCondition(step.main) ? (step.onNo?.mode ?? "go-on") : "own";
}

/**
 * The answers that are a "no".
 * @param {Step} step
 * @param {Scope} scope
 */
export function noTitle(step, scope) {
  if (step.call === "human.task") return word("not-ok");
  return choicesOf(step.main).slice(1).map((choice) => scope.choiceTitle(".choice", choice)).join(", ") || word("other-answer");
}

/**
 * Where a `then` leads.
 * @param {Value} then
 * @param {Step} step
 * @param {Scope} scope
 */
export function targetTitle(then, step, scope) {
  const target = stepsIn(scope.flow, step.at.slice(0, -1)).find(({ name }) => name === then);
  const title = target ? titleOf(target, scope) : String(then);
  return knownWord(`then-${then}`) ?? word("go-to", { step: shortened(title, TARGET_LENGTH_MAX) });
}

/**
 * The required arguments that a call lacks.
 * @param {Step} step
 * @param {Scope} scope
 * @returns {string[]}
 */
export function missingArguments(step, scope) {
  const given = step.main.with ?? {};
  // Without arguments, a function of the flow gets the input of the step.
  const takesInput = step.main.with === undefined && scope.isOwnFunction(step.call);
  if (step.kind !== "call" || !isObject(given) || takesInput) return [];
  const schema = scope.argumentsOf(step);
  const isMissing = (/** @type {string} */ name) => given[name] === undefined || given[name] === "";
  /** @type {string[][]} */
  const alternatives = (schema.oneOf ?? schema.anyOf ?? []).map((/** @type {Value} */ one) => one.required ?? []);
  const isOpen = alternatives.every((names) => names.some(isMissing));
  return [...(schema.required ?? []), ...(isOpen ? (alternatives[0] ?? []) : [])].filter(isMissing);
}

/**
 * What is wrong with a step, in the words of its form.
 * @param {Step} step
 * @param {Finding[]} findings Of the whole flow.
 * @param {Scope} scope
 * @param {boolean} isUnfolded The steps inside it then show their own.
 * @returns {Problem[]}
 */
export function problemsOf(step, findings, scope, isUnfolded) {
  const { properties } = scope.argumentsOf(step);
  const missing = missingArguments(step, scope).map((name) => argumentTitle(step.call, name, properties[name]));
  if (step.kind === "call" && step.call === "") missing.push(word("action"));
  if (readCases(step.main).some(({ when }) => when === "")) missing.push(word("condition"));
  if (readCases(step.main).some(({ then }) => then === "")) missing.push(word("then"));
  if (step.onNo?.mode.startsWith("steps") && step.onNo.steps.length === 0) missing.push(word("no-steps-for", { answer: noTitle(step, scope) }));
  const filters = filtersOf(step.kind === "start" ? step.main.schedule?.on : step.main.listen?.to);
  const types = [...filters.map(({ filter }) => filter.with?.type), step.main.emit?.event?.with?.type];
  const others = { event: types.includes(""), "how-long": step.main.wait === "", list: step.main.for?.in === "", flow: step.main.run?.workflow?.name === "" };
  const endpoint = step.call === "http" ? step.main.with?.endpoint : undefined;
  const isUnmatched = filters.some(({ filter }) => Object.values(filter.correlate ?? {}).some((one) => one?.expect === ""));
  Object.assign(others, { "argument-endpoint": (endpoint?.uri ?? endpoint) === "", "raise-title": step.main.raise?.error?.title === "", "compared-with": isUnmatched });
  missing.push(...Object.entries(others).filter(([, isMissing]) => isMissing).map(([name]) => word(name)));
  const own = findings.filter((finding) => isWithin(finding, step.at) && !(isUnfolded && step.lists.some((list) => finding.pointer.startsWith(`${pointer(list.path)}/`))));
  const start = `${pointer(step.mainPath)}/with/`;
  /** @type {Problem[]} */
  const problems = own.flatMap((finding) => {
    const argument = finding.pointer.startsWith(start) ? finding.pointer.slice(start.length).split("/")[0] : undefined;
    // Such a finding repeats that something is missing, in the words of the language.
    if (missing.length > 0 && (!argument || step.main.with?.[argument] === "")) return [];
    if (finding.code === IGNORED_ANSWER) return [{ severity: "error", text: word("ignored-answer", { answer: noTitle(step, scope) }) }];
    const text = argument ? `${argumentTitle(step.call, argument, properties[argument])}: ${findingInWords(finding)}` : findingInWords(finding);
    return [{ severity: finding.severity, argument, text, original: sentenceOf(finding) }];
  });
  problems.push(...mistakesOf(step, scope));
  return missing.length > 0 ? [{ severity: "missing", text: word("missing", { names: missing.join(", ") }) }, ...problems] : problems;
}

/**
 * What the gateway accepts, and what would let the flow pass over a result.
 * @param {Step} step
 * @param {Scope} scope
 * @returns {Problem[]}
 */
export function mistakesOf(step, scope) {
  const texts = lostResults(step, scope).map((reference) => word("lost-result", { name: scope.referenceTitle(reference) }));
  if (step.onNo && step.call === "human.task" && step.main.with?.checks === undefined) texts.push(word("no-without-checks"));
  return texts.map((text) => ({ severity: "error", text }));
}

/**
 * @param {Finding} finding
 * @param {import("./values.js").Path} path
 */
export function isWithin(finding, path) {
  return `${finding.pointer}/`.startsWith(`${pointer(path)}/`);
}

/** @param {Problem} problem */
export function problemLine({ severity, text, original }) {
  return make("p", { class: `step-problem ${severity}`, title: original }, icon(severity === "error" ? "circle-alert" : "triangle-alert"), make("span", {}, text));
}
