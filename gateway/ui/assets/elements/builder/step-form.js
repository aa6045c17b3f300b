// The form of a step: what it does, its stage, its condition, where its result goes, and what happens if it is slow or fails.

import { TIME_TYPES, argumentControls } from "./arguments.js";
import { OPERATORS_OF_DECISION, conditionControl } from "./conditions.js";
import { duration, grouped, labelled, line, select, sourceText } from "./controls.js";
import { readParts, writeParts } from "./expressions.js";
import { CARDS, cardOf, newTask } from "./functions.js";
import { httpControls } from "./http-controls.js";
import { icon, make, word } from "./page.js";
import { BRANCH_MODES, mayRefuse, noCondition, readCases, withCases } from "./refusals.js";
import { startControls } from "./start.js";
import { KINDS, allSteps, freeName, functionsOf, isInList, rewrap, stageOf, stepsIn } from "./steps.js";
import { functionTitle, noMode, noTitle, targetTitle, titleOf } from "./summaries.js";
import { taskControls } from "./task-controls.js";
import { isEqual, isObject, sentenceCase, valueAt, withValue } from "./values.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./values.js").Path} Path */
/** @typedef {import("./steps.js").Step} Step */
/** @typedef {import("./controls.js").Binding} Binding */
/** @typedef {import("./flow-text.js").FlowText} FlowText */
/**
 * @typedef {object} Edit How an edit was made, by the id of its control.
 * @property {string} [typedIn] The form is not redrawn.
 * @property {string} [triedIn] The edit takes the place of the one before it in this control. Arrow keys choose each value of a list on
 *   their way, and what one of them has removed must come back with the next.
 */
/** @typedef {(edit: (text: FlowText, step: Step) => FlowText, how?: Edit) => boolean} Change */

export const SOURCE_ID = "step-source";
const REFUSE = { then: "end", refuses: true };
const RETRY = { delay: "PT1M", limit: { attempt: { count: 3 } } };
// What is made of the result of one action means nothing for another.
const OF_THE_ACTION = [...KINDS, "with", "output", "export"];

export class Form {
  /**
   * @param {object} parts
   * @param {Step} parts.step As it was when the form was drawn. An edit gets the current one.
   * @param {import("./scope.js").Scope} parts.scope
   * @param {FlowText} parts.text
   * @param {Change} parts.change
   * @param {string[]} parts.openedWith The arguments that had a value when the card was opened. They are not folded away.
   * @param {string} parts.settingsAddress Empty for a flow that is not deployed.
   */
  constructor({ step, scope, text, change, openedWith, settingsAddress }) {
    this.step = step;
    this.scope = scope;
    this.text = text;
    this.change = change;
    this.openedWith = openedWith;
    this.settingsAddress = settingsAddress;
  }

  /** @returns {import("./page.js").Child[]} */
  draw() {
    const { step, scope } = this;
    const { kind, call } = step;
    const { main, more } = call ? (call === "http" ? httpControls : argumentControls)(this) : { main: [], more: [] };
    // Another action would take the place of the steps inside.
    const mayChangeAction = step.action !== undefined && step.lists.every(({ role, path }) => role === "catch" || stepsIn(scope.flow, path).length === 0);
    const isListed = isInList(step.at);
    const condition = this.#bind("if", word("only-if"), (one) => [...one.path, "if"]);
    const operators = call === "human.approval" ? OPERATORS_OF_DECISION : undefined;
    if (kind === "unknown") return [this.#source()];
    if (kind === "start") return [...startControls(this), this.#settings(), step.task.schedule !== undefined && folded("source", word("source"), this.#source())];
    return [
      this.text.isShared(step.at) && make("p", { class: "banner small" }, icon("link"), make("span", {}, word("shared"))),
      call.startsWith("entry.wait") && !scope.register && make("p", { class: "banner warn small" }, icon("info"), make("span", {}, word("needs-register"))),
      mayChangeAction && this.#action(),
      ...(kind === "switch" ? this.#cases() : [...main, ...taskControls(this)]),
      more.length > 0 && folded("more", word("more"), ...more),
      kind === "call" && this.#results(),
      this.#settings(),
      make("hr", {}),
      isListed && this.#stage(),
      isListed && (kind !== "switch" || step.task.if !== undefined) && conditionControl(condition, scope, scope.references(step), word("always"), operators),
      !["switch", "wait", "set", "raise", "emit"].includes(kind) && this.#timeLimit(),
      kind === "call" && this.#failure(),
      step.handler?.then !== undefined && this.#then(this.#bind("catch-then", word("if-it-fails"), (one) => [...one.path, "catch", "then"])),
      step.action !== "refuse" && step.task.then !== undefined && this.#then(this.#bind("then", word("then"), (one) => [...one.path, "then"])),
      folded("source", word("source"), this.#source()),
    ];
  }

  /**
   * @param {Path} path Below the call.
   * @param {string} label
   */
  bindMain(path, label) {
    return this.#bind(path.join("-"), label, (step) => [...step.mainPath, ...path]);
  }

  /** What happens when a decision is declined, or a check is not OK. */
  noControl() {
    const { step, scope } = this;
    const isTask = step.call === "human.task";
    const id = "step-on-no";
    const write = (/** @type {string} */ mode) => this.change((text, one) => {
      if (mode === noMode(one) || mode === "own") return text;
      const stops = ["stop", "fails"].includes(mode);
      const main = isTask ? withValue(one.main, ["with", "continueIfNotOk"], stops ? undefined : true) : one.main;
      const onNo = stops || (isTask && mode === "go-on") ? undefined : { mode, steps: one.onNo?.steps ?? [] };
      return text.set(one.path, rewrap(one, { main, onNo }));
    }, { triedIn: id });
    const modes = [...(isTask ? [step.handler ? "fails" : "stop"] : []), ...(noCondition(step.main) ? BRANCH_MODES : ["go-on"])];
    const binding = { id, label: word("on-no", { answer: noTitle(step, scope) }), value: noMode(step), write };
    const choices = modes.map((mode) => ({ value: mode, title: word(`no-${mode}`) }));
    return labelled(binding, select({ ...binding, write: (mode) => mode !== undefined && write(mode) }, choices, { empty: null, current: word("no-own") }));
  }

  /**
   * @param {string} name
   * @param {string} label
   * @param {(step: Step) => Path} pathOf A new step changes its name, and so its path, while its title is typed.
   * @returns {Binding}
   */
  #bind(name, label, pathOf) {
    const id = `step-${name.replace(/\s/g, "_")}`;
    const write = (/** @type {Value} */ value, isTyping = false) => this.change((text, step) => text.set(pathOf(step), value), isTyping ? { typedIn: id } : {});
    return { id, label, value: valueAt(this.scope.flow, pathOf(this.step)), write };
  }

  /** Which function of its card the step calls. */
  #action() {
    const { step, scope } = this;
    const current = step.action ?? "";
    const card = cardOf(current);
    const choice = (/** @type {string} */ call, /** @type {string | undefined} */ group = undefined) => ({ value: call, title: functionTitle(call, scope), group });
    const ofSetting = scope.settings[current.split(".")[0]];
    const systems = ofSetting ? [{ ...scope.connection(current), name: current.split(".")[0], title: ofSetting.title }] : scope.installation.connections;
    const operations = systems.flatMap(({ name, title, operations = {} }) => Object.keys(operations).map((operation) => choice(`${name}.${operation}`, title)));
    const own = functionsOf(scope.flow).map(({ name }) => choice(name, word("own-functions")));
    // The other functions, such as those for lockdowns and visits, are offered only in place of one of their family.
    const isRelated = (/** @type {string} */ call) => cardOf(call) === "system" && call.split(".")[0] === current.split(".")[0];
    const related = CARDS.system.calls.includes(current) ? [] : [...scope.installation.functions.keys()].filter(isRelated);
    const others = [...new Set([...CARDS.system.calls, ...related])].map((call) => choice(call, "Spalla"));
    const choices = card === "system" ? [...operations, ...own, ...others] : CARDS[card].calls.map((call) => choice(call));
    const id = "step-action";
    const write = (/** @type {string} */ call) => this.change((text, one) => (call === one.action ? text : this.#withAction(text, one, call)), { triedIn: id });
    const binding = { id, label: word("action"), value: current, write };
    const lacksSystems = current === "" && operations.length === 0;
    return labelled(binding, select(binding, choices, { empty: null, current: functionTitle(current, scope) }), lacksSystems && make("p", { class: "hint" }, word("no-systems")));
  }

  /**
   * Keeps the arguments that the other function has too.
   * @param {FlowText} text
   * @param {Step} step
   * @param {string} call
   */
  #withAction(text, step, call) {
    const task = newTask(call);
    const { properties } = this.scope.argumentsOf({ ...step, call, main: task });
    const given = isObject(step.main.with) ? step.main.with : {};
    const renamed = step.call.startsWith("human.") ? { title: given.question, question: given.title, ...given } : given;
    const kept = Object.entries(renamed).filter(([name, value]) => name in properties && value !== undefined);
    if (kept.length > 0) task.with = { ...task.with, ...Object.fromEntries(kept) };
    const rest = Object.entries(step.main).filter(([key]) => !OF_THE_ACTION.includes(key) && !(key === "then" && step.action === "refuse"));
    const main = { ...Object.fromEntries(rest), ...task };
    const onNo = call === "human.approval" ? { mode: "refuse", steps: [] } : undefined;
    if (step.main === step.task && !onNo) return text.set(step.path, main);
    return text.set(step.path, rewrap(step, { main, saves: {}, handler: "call" in task ? step.handler : undefined, onNo }));
  }

  #cases() {
    const cases = readCases(this.step.task);
    /** @type {(edit: (current: typeof cases) => typeof cases, how?: Edit) => boolean} */
    const setCases = (edit, how) => this.change((text, step) => text.set(step.path, withCases(step.task, edit(readCases(step.task)))), how);
    const ends = mayRefuse(this.step.task) ? [{ value: REFUSE, title: word("call-refuse") }] : [];
    const rows = cases.map(({ name, when, then: target, refuses }, index) => {
      const setCase = (/** @type {Value} */ changes, /** @type {Edit} */ how = {}) => setCases((all) => all.with(index, { ...all[index], ...changes }), how);
      const { id, label } = this.bindMain(["switch", index, name, "then"], word(when === undefined ? "otherwise" : "then"));
      const write = (/** @type {Value} */ chosen) => setCase(chosen === REFUSE ? REFUSE : { then: chosen ?? "", refuses: false });
      const then = this.#then({ id, label, value: refuses ? REFUSE : target, write }, ends);
      if (when === undefined) return then;
      const bound = this.bindMain(["switch", index, name, "when"], word("if"));
      const writeWhen = (/** @type {Value} */ value, isTyping = false) => setCase({ when: value ?? "" }, isTyping ? { typedIn: bound.id } : {});
      const condition = conditionControl({ ...bound, write: writeWhen }, this.scope, this.scope.references(this.step), word("choose"));
      const remove = make("button", { type: "button", class: "plain small", onclick: () => setCases((items) => items.toSpliced(index, 1)) }, icon("trash-2"), word("remove-case"));
      return make("div", { class: "stack nested" }, condition, then, cases.filter((one) => one.when !== undefined).length > 1 && remove);
    });
    const added = { name: freeName("case", cases.map(({ name }) => name)), when: "", then: "" };
    const place = cases.findLastIndex(({ when }) => when !== undefined) + 1;
    const add = make("button", { type: "button", class: "small", id: "step-add-case", onclick: () => setCases((items) => items.toSpliced(place, 0, added)) }, icon("plus"), word("add-case"));
    return rows.toSpliced(place, 0, make("div", {}, add));
  }

  /**
   * @param {Binding} binding
   * @param {import("./scope.js").Choice[]} [ends] Further ones.
   */
  #then(binding, ends = []) {
    const { step, scope } = this;
    const siblings = stepsIn(scope.flow, step.at.slice(0, -1)).map(({ name }) => name).filter((name) => name !== step.name);
    const targets = ["continue", "end", ...(step.at.length > 2 ? ["exit"] : []), ...siblings];
    const choices = targets.map((value) => ({ value, title: targetTitle(value, step, scope) }));
    return labelled(binding, select(binding, [choices[0], ...ends, ...choices.slice(1)], { empty: null }));
  }

  #results() {
    const { step, scope } = this;
    const results = step.main.output ? [] : scope.results(step);
    const fields = scope.fields().filter(({ formula }) => !formula).map(({ name }) => ({ value: name, title: scope.fieldTitle(name) }));
    if (results.length === 0 || fields.length === 0) return undefined;
    const rows = results.map(({ reference, title }, index) => {
      const isThis = (/** @type {Value} */ value) => readParts(value)?.some((part) => typeof part === "object" && part.reference === reference);
      const value = Object.keys(step.saves).find((name) => isThis(step.saves[name]));
      const write = (/** @type {string | undefined} */ field) => this.change((text, one) => {
        const saves = Object.fromEntries(Object.entries(one.saves).filter(([name]) => name !== value));
        if (field) saves[field] = writeParts([{ reference }]);
        return text.set(one.path, rewrap(one, { saves }));
      });
      const binding = { id: `step-result-${index}`, label: word("save-in", { name: title }), value, write };
      return labelled({ ...binding, label: title }, select(binding, fields, { empty: word("not-saved") }));
    });
    const section = folded("results", word("save-result"), make("div", { class: "results-to-fields" }, ...rows));
    section.open = Object.keys(step.saves).length > 0;
    return section;
  }

  #settings() {
    const { step, scope } = this;
    const rows = scope.settingsOf(step).map((name) => {
      const title = scope.referenceTitle(`$settings.${name}`);
      const value = scope.describe(scope.installation.settings[name], scope.settings[name]?.format ?? scope.settings[name]?.items?.format);
      const link = this.settingsAddress ? make("a", { href: `${this.settingsAddress}#${name}-value` }, title) : title;
      return make("li", {}, icon("settings-2"), make("span", {}, link), value && make("span", { class: "muted clip" }, value));
    });
    return rows.length > 0 && grouped(word("group-settings"), make("ul", { class: "step-settings" }, ...rows));
  }

  #stage() {
    const { step, scope } = this;
    const stage = stageOf(step);
    const bind = (/** @type {"title" | "target"} */ key, /** @type {string} */ label) => {
      const id = `step-stage-${key}`;
      const write = (/** @type {Value} */ value, isTyping = false) => this.change((text, one) => {
        const { path, milestone } = stageOf(one);
        const changed = withValue(typeof milestone === "string" ? { title: milestone } : milestone, [key], value);
        const isOnlyTitle = changed && Object.keys(changed).join() === "title" && !isObject(milestone);
        return text.set(path, isOnlyTitle ? changed.title : changed);
      }, isTyping ? { typedIn: id } : {});
      return { id, label, value: stage[key], write };
    };
    const title = bind("title", word("stage"));
    const suggestions = [...new Set(allSteps(scope.flow).map((one) => stageOf(one).title))].filter((one) => one && one !== stage.title);
    const times = scope.fields().filter(({ type }) => TIME_TYPES.includes(type)).map(({ name }) => ({ value: name, title: scope.fieldTitle(name) }));
    const target = Boolean(scope.register) && duration(bind("target", word("target")), times, sentenceCase(stage.target ?? ""));
    return make("div", { class: "two-fields" }, labelled(title, line(title, { suggestions })), target);
  }

  #timeLimit() {
    // A named timeout is declared under `use`.
    if (typeof this.step.main.timeout === "string") return undefined;
    const control = duration(this.bindMain(["timeout", "after"], word("too-long")), [], word("formula"));
    control.append(make("p", { class: "hint" }, word("too-long-hint")));
    return control;
  }

  #failure() {
    const { step, scope } = this;
    const value = failureMode(step.handler);
    const write = (/** @type {string} */ mode) => this.change((text, one) => {
      const note = { call: "audit.note", with: { subject: "${ $workflow.id }", text: writeParts([word("failed-note", { step: titleOf(one, scope) })]) } };
      const chosen = { retry: { retry: RETRY }, "go-on": { do: [{ [`${one.name}Failed`]: note }] } }[mode];
      return mode === failureMode(one.handler) ? text : text.set(one.path, rewrap(one, { handler: chosen }));
    }, { triedIn: "step-failure" });
    // Repeating a question or an opening is for a person to decide.
    const mayRetry = Boolean(scope.operation(step.call)) && !scope.operation(step.call).opens;
    const titleOfMode = (/** @type {string} */ mode) => (mode === "go-on" && step.onNo ? word("failure-as-no", { answer: noTitle(step, scope) }) : word(`failure-${mode}`));
    const choices = ["stop", ...(mayRetry ? ["retry"] : []), "go-on"].map((mode) => ({ value: mode, title: titleOfMode(mode) }));
    const binding = { id: "step-failure", label: word("if-it-fails"), value, write };
    return labelled(binding, select(binding, choices, { empty: null, current: word(`failure-${value}`) }));
  }

  #source() {
    const apply = (/** @type {string} */ typed) => this.change((text, step) => text.withSource(step.at, typed), { typedIn: SOURCE_ID, triedIn: SOURCE_ID });
    return sourceText({ id: SOURCE_ID, label: word("source-label") }, this.text.source(this.step.at), apply);
  }
}

/** @param {Value} handler The `catch` of a step. */
function failureMode(handler) {
  if (handler === undefined) return "stop";
  if (isEqual(handler, { retry: RETRY })) return "retry";
  return isEqual(Object.keys(handler ?? {}), ["do"]) ? "go-on" : "own";
}

/**
 * @param {string} name
 * @param {string} title
 * @param {HTMLElement[]} children
 */
function folded(name, title, ...children) {
  return make("details", { id: `step-${name}-section` }, make("summary", {}, title), make("div", { class: "stack" }, ...children));
}
