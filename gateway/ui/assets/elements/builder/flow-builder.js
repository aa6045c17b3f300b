// Shows the text in the editor as a column of cards, and changes that text through their forms. It keeps no flow of its own.
//
//     editor → FlowText → column and form → an edit of the FlowText → editor → /flows/preview → findings at the cards

import { cardId, drawColumn, foldKey, unfoldedAtFirst } from "./column.js";
import { chooseCard, pasteProcedure } from "./dialogs.js";
import { IGNORED_ANSWER, findingInWords, sentenceOf } from "./findings.js";
import { EditRefused, FlowText } from "./flow-text.js";
import { newTasks } from "./functions.js";
import { drawHead, withTitle } from "./head.js";
import { Installation } from "./installation.js";
import { icon, iconButton, make, redraw, replaceSiblings, word } from "./page.js";
import { Phone, hasWorkItem } from "./phone.js";
import { drawPlayedSteps } from "./played-steps.js";
import { branchTask, noCondition } from "./refusals.js";
import { Scope } from "./scope.js";
import { Form, SOURCE_ID } from "./step-form.js";
import { START, allCards, allSteps, freeName, innerItems, isInList, rewrap, stepAt } from "./steps.js";
import { NEW_NAMES, isWithin, mistakesOf, plainTitle, problemLine, problemsOf, symbolOf, titleOf } from "./summaries.js";
import { isEqual, isObject, pointer, sentenceCase, valueAt } from "./values.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./values.js").Path} Path */
/** @typedef {import("./steps.js").Step} Step */
/** @typedef {import("./findings.js").Finding} Finding */

const UNDO_MAX = 200;
// One change of the installation is reported several times.
const RELOAD_PAUSE_MS = 300;
const AT_A_CARD = /^\/(do\/|use\/functions\/|schedule\b)/;

export class FlowBuilder extends HTMLElement {
  #head = this.#part(".builder-head");
  #column = this.#part(".builder-steps");
  #panel = this.#part(".builder-panel");
  #form = this.#part(".builder-form");
  #phone = new Phone();
  #status = this.#part(".builder-status");
  #installation = new Installation();
  /** @type {import("../yaml-editor.js").Editor} */
  #editor = null;
  #text = new FlowText("");
  /** @type {Finding[]} */
  #findings = [];
  /** The step whose form is open. @type {Path | undefined} */
  #selected;
  /** @type {string[]} */
  #openedWith = [];
  /** @type {Set<string>} */
  #unfolded = new Set();
  /** Steps that were added on this page. Their names follow their titles; running entries depend on the names of all others. @type {Set<string>} */
  #added = new Set();
  /** @type {{ text: string, selected: Path | undefined }[]} */
  #earlier = [];
  /** The control of the last edit, if it was typed. One undo takes back all that was typed there. @type {string | undefined} */
  #typedIn;
  /** The control of the last edit, if each of its values replaces the one before: see `Edit`. @type {string | undefined} */
  #triedIn;
  #reloadTimer = 0;

  /** @param {import("../yaml-editor.js").Editor} editor */
  async start(editor) {
    this.#editor = editor;
    this.#text = new FlowText(editor.getValue());
    this.#unfolded = new Set(unfoldedAtFirst(this.#text.value));
    this.#panel.append(this.#phone.element);
    this.querySelector("[data-undo]")?.addEventListener("click", () => this.#undo());
    this.addEventListener("keydown", (event) => this.#handleKey(event));
    await this.#installation.load(this.dataset.name ?? "", this.dataset.site ?? "");
    editor.on("changes", () => this.hidden || this.refresh());
    this.closest("live-page")?.addEventListener("topics-changed", (event) => {
      const topics = /** @type {CustomEvent<string[] | null>} */ (event).detail;
      if (topics && !topics.includes("resources")) return;
      clearTimeout(this.#reloadTimer);
      this.#reloadTimer = setTimeout(() => this.#reloadInstallation(), RELOAD_PAUSE_MS);
    });
    this.removeAttribute("aria-busy");
    this.refresh();
    this.#draw();
  }

  /** Takes over what was changed elsewhere, such as in the code. */
  refresh() {
    if (!this.#editor || this.#editor.getValue() === this.#text.text) return;
    this.#remember();
    this.#text = new FlowText(this.#editor.getValue());
    this.#selected = undefined;
    this.#findings = [];
    this.#draw();
  }

  /** @param {Finding[]} findings Of the current text. */
  showFindings(findings) {
    this.refresh();
    if (JSON.stringify(findings) === JSON.stringify(this.#findings)) return;
    this.#findings = findings;
    this.#drawColumn();
  }

  /** The first step that would pass over an answer or a result. */
  findMistake() {
    this.refresh();
    const scope = this.#scope;
    const steps = isObject(scope.flow) ? allCards(scope.flow) : [];
    const ignored = this.#findings.filter(({ code }) => code === IGNORED_ANSWER).map((finding) => steps.findLast((step) => isWithin(finding, step.path)));
    return steps.find((step) => ignored.includes(step) || mistakesOf(step, scope).length > 0);
  }

  /** Opens the first step that has a mistake or lacks a value, and returns whether there is one. */
  openUnfinished() {
    const mistake = this.findMistake();
    const scope = this.#scope;
    const steps = isObject(scope.flow) ? allCards(scope.flow) : [];
    const lacking = steps.find((step) => problemsOf(step, [], scope, true).some(({ severity }) => severity === "missing"));
    // The gateway decides which values are needed. But it accepts an event without a type or with an empty comparison, which never comes.
    const isRefused = /"(type|expect)":""/.test(JSON.stringify(lacking?.task ?? {})) || this.#findings.some(({ severity }) => severity === "error");
    const unfinished = mistake ?? (isRefused ? lacking : undefined);
    if (!unfinished) return false;
    const around = steps.filter(({ path }) => pointer(unfinished.at).startsWith(`${pointer(path)}/`));
    for (const step of around) this.#unfolded.add(foldKey(step));
    this.#drawColumn();
    this.#open(unfinished.at);
    this.#status.replaceChildren(problemLine({ severity: "error", text: word(mistake ? "mistaken" : "unfinished") }));
    return true;
  }

  /**
   * The title of the card that has a task.
   * @param {string} reference A JSON pointer.
   */
  titleAt(reference) {
    this.refresh();
    const scope = this.#scope;
    const step = isObject(scope.flow) ? allCards(scope.flow).findLast(({ path }) => `${reference}/`.startsWith(`${pointer(path)}/`)) : undefined;
    const isOfStep = step && [step.path, step.mainPath].some((path) => pointer(path) === reference);
    return isOfStep ? titleOf(step, scope) : undefined;
  }

  /** @param {import("./played-steps.js").PlayedStep[]} played */
  drawPlayed(played) {
    this.refresh();
    return drawPlayedSteps(played, this.#scope);
  }

  get #scope() {
    return new Scope(this.#text.value, this.#installation);
  }

  get #mayEdit() {
    return !this.#editor.getOption("readOnly");
  }

  /** @param {string} selector */
  #part(selector) {
    return /** @type {HTMLElement} */ (this.querySelector(selector));
  }

  /** Registers, connections and the like are added in another tab, or by a colleague. */
  async #reloadInstallation() {
    const installation = new Installation();
    const timer = this.#reloadTimer;
    await installation.load(this.dataset.name ?? "", this.dataset.site ?? "");
    // Without an answer of the gateway, all its lists are empty.
    if (timer !== this.#reloadTimer || installation.functions.size === 0 || installation.fingerprint() === this.#installation.fingerprint()) return;
    this.#installation = installation;
    this.#triedIn = undefined;
    // The control in which the user types would lose its caret.
    if (document.hasFocus() && this.querySelector(":is(input, textarea, [role=textbox]):focus")) {
      this.addEventListener("focusout", () => setTimeout(() => this.#draw(), RELOAD_PAUSE_MS), { once: true });
    } else this.#draw();
  }

  /**
   * @param {(text: FlowText) => FlowText} edit
   * @param {import("./step-form.js").Edit} [how]
   * @param {Path | undefined | null} [selected] After the edit; `null` for none.
   */
  #change(edit, { typedIn, triedIn } = {}, selected = this.#selected) {
    if (!this.#mayEdit) return false;
    const base = triedIn !== undefined && triedIn === this.#triedIn ? this.#earlier.at(-1) : undefined;
    let changed;
    try {
      changed = edit(base ? new FlowText(base.text) : this.#text);
    } catch (error) {
      if (!(error instanceof EditRefused)) throw error;
      // A text area says itself that its YAML is unfinished.
      if (typedIn !== SOURCE_ID) redraw(this.#status, [problemLine({ severity: "error", text: word("refused") })]);
      if (!typedIn) this.#draw();
      return false;
    }
    const isContinued = triedIn ? Boolean(base) : typedIn !== undefined && typedIn === this.#typedIn;
    if (!isContinued) this.#remember();
    this.#typedIn = typedIn;
    this.#triedIn = triedIn;
    this.#selected = selected ?? undefined;
    this.#write(changed, Boolean(typedIn));
    return true;
  }

  /**
   * @param {FlowText} changed
   * @param {boolean} isTyping
   */
  #write(changed, isTyping) {
    const [before, after] = [this.#text.text, changed.text];
    let [start, end] = [0, 0];
    const shorter = Math.min(before.length, after.length);
    while (start < shorter && before[start] === after[start]) start += 1;
    while (end < shorter - start && before.at(-1 - end) === after.at(-1 - end)) end += 1;
    this.#text = changed;
    this.#editor.replaceRange(after.slice(start, after.length - end), this.#editor.posFromIndex(start), this.#editor.posFromIndex(before.length - end));
    this.#status.replaceChildren();
    // The other controls show the same values as the code of the step.
    if (this.#typedIn === SOURCE_ID) this.#drawForm();
    if (isTyping) return this.#drawColumn();
    // Their pointers may lead to other steps now.
    if (before !== after) this.#findings = [];
    this.#draw();
  }

  #remember() {
    this.#earlier = [...this.#earlier.slice(1 - UNDO_MAX), { text: this.#text.text, selected: this.#selected }];
    this.#endEdit();
  }

  #endEdit() {
    this.#typedIn = undefined;
    this.#triedIn = undefined;
  }

  #undo() {
    const last = this.#earlier.pop();
    if (!last) return;
    this.#selected = last.selected;
    this.#endEdit();
    this.#write(new FlowText(last.text), false);
    if (!this.contains(document.activeElement) || this.#earlier.length === 0) this.#focusCard(this.#selected);
  }

  /** @type {import("./step-form.js").Change} */
  #changeStep = (edit, how = {}) => {
    const at = /** @type {Path} */ (this.#selected);
    return this.#change((text) => {
      const step = stepAt(text.value, at);
      const changed = how.typedIn === SOURCE_ID ? edit(text, step) : withCurrentBranch(edit(text, step), step);
      // A mapping goes with its last key, and the form would then write into the next step.
      if (how.typedIn !== SOURCE_ID && stepAt(changed.value, at).name !== step.name) throw new EditRefused();
      const named = how.typedIn === SOURCE_ID ? changed : this.#named(changed, at);
      // The steps for a failure, or of a group, are shown when the form has added them.
      const now = stepAt(named.value, at);
      if (now.lists.length > step.lists.length || this.#unfolded.has(foldKey(step))) this.#unfolded.add(foldKey(now));
      return named;
    }, how);
  };

  /**
   * Names a new step after its title.
   * @param {FlowText} text
   * @param {Path} at
   */
  #named(text, at) {
    const step = stepAt(text.value, at);
    const isTarget = JSON.stringify(text.value).includes(`"then":${JSON.stringify(step.name)}`);
    if (!this.#added.has(step.name) || !isInList(at) || step.action === undefined || isTarget) return text;
    const others = allSteps(text.value).map(({ name }) => name).filter((name) => name !== step.name);
    const name = nameFor(step, new Scope(text.value, this.#installation), others);
    this.#added.add(name);
    if (name === step.name) return text;
    return innerItems(step).reduce((renamed, inner) => renamed.rename(inner.at, `${name}${inner.part}`), text).rename(at, name);
  }

  /**
   * @param {Path} at
   * @param {Value[]} tasks
   * @param {string} [flowTitle] For a flow that has none.
   */
  #insert(at, tasks, flowTitle) {
    const scope = this.#scope;
    const taken = allSteps(scope.flow).map(({ name }) => name);
    const items = tasks.map((task) => {
      const name = nameFor(stepAt([{ step: task }], [0]), scope, taken);
      taken.push(name);
      this.#added.add(name);
      // A decision ends the flow on a "no", until its author chooses something else.
      const step = stepAt([{ [name]: task }], [0]);
      return { [name]: step.call === "human.approval" ? rewrap(step, { onNo: { mode: "refuse", steps: [] } }) : task };
    });
    const list = at.slice(0, -1);
    this.#openedWith = [];
    const isAdded = this.#change((text) => {
      const titled = flowTitle && !text.value.document?.title ? withTitle(text, flowTitle, scope, !this.dataset.name) : text;
      return titled.set(list, (valueAt(text.value, list) ?? []).toSpliced(Number(at.at(-1)), 0, ...items));
    }, undefined, at);
    if (isAdded) this.#open(at);
  }

  /** @param {Path} at */
  #paste(at) {
    pasteProcedure(this.#scope, (tasks, title) => this.#insert(at, tasks, title));
  }

  /**
   * @param {Path} at
   * @param {number} by 1 or -1.
   */
  #move(at, by) {
    const [list, index] = [at.slice(0, -1), Number(at.at(-1))];
    if (!isInList(at) || valueAt(this.#text.value, [...list, index + by]) === undefined) return undefined;
    const moved = [...list, index + by];
    return this.#change((text) => text.swap(list, Math.min(index, index + by)), undefined, this.#selected ? moved : null) ? moved : undefined;
  }

  /** @param {Path} at */
  #remove(at) {
    const title = titleOf(stepAt(this.#text.value, at), this.#scope);
    if (!this.#change((text) => text.set(at, undefined), undefined, null)) return;
    this.#status.replaceChildren(word("removed", { step: title }));
    this.#focusCard(at);
  }

  /** @param {Path} at */
  #open(at) {
    this.#selected = at;
    this.#endEdit();
    this.#openedWith = Object.keys(stepAt(this.#text.value, at).main.with ?? {});
    this.#form.replaceChildren();
    this.#panel.scrollTop = 0;
    this.#drawForm();
    this.#markForm();
    // A long column takes too long to draw again for this.
    this.#column.querySelector("[aria-current]")?.removeAttribute("aria-current");
    const card = document.getElementById(cardId(at));
    card?.setAttribute("aria-current", "true");
    card?.scrollIntoView({ block: "nearest" });
    this.#part("#step-title").focus({ preventScroll: true });
  }

  #close() {
    const at = this.#selected;
    this.#selected = undefined;
    this.#draw();
    this.#focusCard(at);
  }

  /** @param {Path} at If there is no card, the button at the end of its list gets the focus. */
  #focusCard(at = ["do", 0]) {
    (document.getElementById(cardId(at)) ?? document.getElementById(`${cardId(at.slice(0, -1))}-add`))?.focus();
  }

  /** @param {KeyboardEvent} event */
  #handleKey(event) {
    const target = /** @type {HTMLElement} */ (event.target);
    const at = target.dataset.at ? JSON.parse(target.dataset.at) : undefined;
    const by = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    const cards = [...this.querySelectorAll("button")].filter((button) => button.dataset.at);
    if (event.key === "z" && (event.ctrlKey || event.metaKey) && !target.matches("input, textarea, [contenteditable]")) this.#undo();
    else if (event.key === "Escape" && this.#selected) this.#close();
    else if (at && by && event.altKey) this.#focusCard(this.#move(at, by) ?? at);
    else if (at && by) cards[cards.findIndex((card) => card === target) + by]?.focus();
    else if (at && isInList(at) && event.key === "Delete") this.#remove(at);
    else return;
    event.preventDefault();
  }

  #draw() {
    if (this.hasAttribute("aria-busy")) return;
    const isFlow = isObject(this.#text.value);
    const exists = isEqual(this.#selected, START) ? isFlow : valueAt(this.#text.value, this.#selected ?? []) !== undefined;
    if (!exists) this.#selected = undefined;
    const head = isFlow ? drawHead(this.#scope, !this.dataset.name, (edit, typedIn) => this.#change(edit, { typedIn })) : [];
    redraw(this.#head, [isFlow && make("fieldset", { class: "two-fields card", disabled: !this.#mayEdit }, ...head)]);
    this.#drawForm();
    this.#drawColumn();
  }

  #drawColumn() {
    if (this.hasAttribute("aria-busy")) return;
    const scope = this.#scope;
    this.querySelector("[data-undo]")?.toggleAttribute("disabled", this.#earlier.length === 0);
    const steps = scope.flow?.do ?? [];
    if (!isObject(scope.flow) || !Array.isArray(steps)) return redraw(this.#column, [make("p", { class: "banner warn" }, icon("code"), make("span", {}, word("unreadable")))]);
    const toggle = (/** @type {Step} */ step) => {
      if (!this.#unfolded.delete(foldKey(step))) this.#unfolded.add(foldKey(step));
      this.#drawColumn();
    };
    const add = (/** @type {Path} */ at) => chooseCard((card) => this.#insert(at, newTasks(card, Boolean(scope.register))), () => this.#paste(at));
    const reveal = (/** @type {Step} */ step) => {
      this.#unfolded.add(foldKey(step));
      this.#drawColumn();
      this.#open(step.at);
      document.getElementById(cardId(step.at))?.scrollIntoView({ block: "start" });
    };
    const open = this.#open.bind(this);
    const view = { scope, findings: this.#findings, selected: this.#selected, unfolded: this.#unfolded, toggle, reveal, open, add: this.#mayEdit ? add : undefined };
    const general = this.#findings.filter((finding) => !AT_A_CARD.test(finding.pointer) && (finding.pointer !== "/do" || steps.length > 0));
    const paste = make("button", { type: "button", class: "plain", onclick: () => this.#paste(["do", 0]) }, icon("clipboard-paste"), word("paste"));
    const problems = general.map((finding) => problemLine({ severity: finding.severity, text: findingInWords(finding), original: sentenceOf(finding) }));
    redraw(this.#column, [...problems, ...drawColumn(view), steps.length === 0 && this.#mayEdit && paste]);
    this.#markForm();
  }

  #drawForm() {
    const at = this.#selected;
    this.#panel.classList.toggle("is-open", Boolean(at));
    if (!at) return redraw(this.#form, [make("div", { class: "empty" }, icon("workflow"), word(this.#text.value?.do?.length > 0 ? "no-selection" : "no-steps"))]);
    const [scope, step] = [this.#scope, stepAt(this.#text.value, at)];
    const settingsAddress = this.dataset.name ? `/flows/settings/${this.dataset.name}?${new URLSearchParams({ site: this.dataset.site ?? "" })}` : "";
    const form = new Form({ step, scope, text: this.#text, change: this.#changeStep, openedWith: this.#openedWith, settingsAddress });
    const actions = [
      iconButton("arrow-up", word("move-up"), { id: "step-up", onclick: () => this.#move(at, -1) }),
      iconButton("arrow-down", word("move-down"), { id: "step-down", onclick: () => this.#move(at, 1) }),
      iconButton("trash-2", word("remove"), { onclick: () => this.#remove(at) }),
    ];
    const title = make("h2", { id: "step-title", tabindex: -1 });
    const phone = hasWorkItem(step) && iconButton("smartphone", word("phone"), { id: "step-phone", onclick: () => this.#phone.element.scrollIntoView({ block: "nearest" }) });
    const close = iconButton("x", word("close"), { onclick: () => this.#close() });
    const header = make("header", {}, symbolOf(step, scope), title, phone, ...(this.#mayEdit && isInList(at) ? actions : []), close);
    const body = make("fieldset", { class: "step-form", disabled: !this.#mayEdit }, ...form.draw());
    if (!this.#mayEdit) for (const box of body.querySelectorAll("[role=textbox]")) Object.assign(box, { contentEditable: "false", ariaReadOnly: "true" });
    for (const { id } of this.#panel.querySelectorAll("details[open]")) body.querySelector(`#${id}`)?.setAttribute("open", "");
    const typed = this.#typedIn === SOURCE_ID ? this.#panel.querySelector(`.step-form > :has(#${SOURCE_ID}:focus)`) : null;
    if (typed) return replaceSiblings(typed, [...body.children], body.querySelector(`:scope > :has(#${SOURCE_ID})`));
    const { scrollTop } = this.#panel;
    redraw(this.#form, [header, body]);
    this.#panel.scrollTop = scrollTop;
  }

  /** Updates the title, the problems and the phone, without touching the control in which the user types. */
  #markForm() {
    const scope = this.#scope;
    const step = this.#selected && stepAt(scope.flow, this.#selected);
    this.#phone.show(step, scope);
    if (!step) return;
    this.#part("#step-title").textContent = titleOf(step, scope);
    const source = this.#panel.querySelector(`#${SOURCE_ID}:not(:focus)`);
    if (source instanceof HTMLTextAreaElement && this.#typedIn && this.#typedIn !== SOURCE_ID) source.value = this.#text.source(step.at);
    const problems = problemsOf(step, this.#findings, scope, false);
    for (const shown of this.#panel.querySelectorAll("[data-finding]")) shown.remove();
    for (const field of this.#panel.querySelectorAll("[data-argument]")) {
      const own = problems.filter(({ argument }) => argument === field.getAttribute("data-argument"));
      field.querySelector("select, input, textarea, [role=textbox]")?.setAttribute("aria-invalid", String(own.some(({ severity }) => severity === "error")));
      field.append(...own.map((problem) => make("div", { "data-finding": true }, problemLine(problem))));
      if (own.length > 0) field.closest("details")?.setAttribute("open", "");
    }
  }
}

/**
 * @param {Step} step
 * @param {Scope} scope
 * @param {string[]} taken
 */
function nameFor(step, scope, taken) {
  return freeName(sentenceCase(NEW_NAMES[step.kind] ?? "") || plainTitle(step, scope) || step.kind, taken);
}

/**
 * The condition of the branch for a "no" follows the possible answers.
 * @param {FlowText} text After an edit of the step.
 * @param {Step} step Before that edit.
 */
function withCurrentBranch(text, { onNo, main, mainPath }) {
  const [before, now] = [noCondition(main), noCondition(valueAt(text.value, mainPath))];
  const isOutdated = onNo && before && now && isEqual(valueAt(text.value, onNo.path), branchTask(onNo, before));
  return isOutdated ? text.set(onNo.path, branchTask(onNo, now)) : text;
}

customElements.define("flow-builder", FlowBuilder);
