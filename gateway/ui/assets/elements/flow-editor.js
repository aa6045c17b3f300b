// Checks and draws a flow while it is being written, links its text with its diagram, and switches between steps and code.

import { keepDraft } from "./builder/draft.js";
import { sentenceOf } from "./builder/findings.js";
import "./builder/flow-builder.js";
import { word } from "./builder/page.js";
import { addCompletion } from "./flow-completion.js";
import "./flow-diagram.js";
import "./flow-scenarios.js";
import { CodeMirror, banner, element, request, yamlEditor } from "./yaml-editor.js";

/** @typedef {{ severity: string, code: string, pointer: string, message: string, suggestion: string | null, line: number, column: number }} Finding */

const PAUSE = 400;
// Findings in the text. The list below it has all.
const REMARKS_MAX = 20;
// A tab of the browser stays with the view that was last chosen in it.
const VIEW = "spalla-flow-view";

export class FlowEditor extends HTMLElement {
  field = /** @type {HTMLTextAreaElement} */ (this.querySelector("#text"));
  form = /** @type {HTMLFormElement} */ (this.field.form);
  diagram = /** @type {import("./flow-diagram.js").FlowDiagram} */ (this.querySelector("flow-diagram"));
  builder = /** @type {import("./builder/flow-builder.js").FlowBuilder} */ (this.querySelector("flow-builder"));
  editor = yamlEditor(this.field);
  /** The line of each task, as a handle of CodeMirror, which follows edits. @type {Map<string, unknown>} */
  tasks = new Map();
  /** @type {{ clear(): void }[]} */
  marks = [];
  /** @type {unknown[]} */
  highlighted = [];
  /** Counts the changes of the text. */
  number = 0;
  /** Its value when the findings were asked for. */
  checked = -1;
  /** @type {Promise<void> | undefined} */
  checking;

  connectedCallback() {
    addCompletion(this.editor);
    let [timer, isSent] = [0, false];
    this.editor.on("changes", () => {
      // Why the text was refused before. The findings have the current state.
      for (const problem of document.querySelectorAll("#main > .banner[role=alert]:not([id])")) problem.remove();
      this.showEdited();
      this.number += 1;
      clearTimeout(timer);
      timer = setTimeout(() => this.check(), PAUSE);
    });
    this.editor.on("cursorActivity", () => this.follow());
    this.addEventListener("step", (event) => this.goToTask(/** @type {CustomEvent<string>} */ (event).detail));
    this.form.addEventListener("submit", (event) => {
      if (this.checked === this.number && !this.showUnfinished()) return;
      event.preventDefault();
      if (this.checked !== this.number) this.checkAnew().then(() => this.form.requestSubmit(event.submitter));
    });
    // At the window, because another listener stops a form without a network.
    window.addEventListener("submit", (event) => (isSent = event.target === this.form && !event.defaultPrevented));
    window.addEventListener("beforeunload", (event) => {
      if (!isSent && this.isEdited()) event.preventDefault();
      isSent = false;
    });
    if (!this.field.readOnly) keepDraft(this, /** @type {HTMLElement} */ (this.querySelector("[data-draft]")));
    this.builder.start(this.editor);
    for (const tab of this.querySelectorAll("[data-view]")) tab.addEventListener("click", () => this.showView(tab.getAttribute("data-view") ?? ""));
    this.querySelector("[data-try]")?.addEventListener("click", async () => {
      await this.checkAnew();
      const scenarios = /** @type {import("./flow-scenarios.js").FlowScenarios} */ (this.querySelector("flow-scenarios"));
      if (!this.showUnfinished()) scenarios.tryAnew();
    });
    for (const control of this.querySelectorAll(".flow-bar :is(.tabs, [data-try])")) control.removeAttribute("hidden");
    this.showEdited();
    this.showView(sessionStorage.getItem(VIEW) ?? "steps");
  }

  /** @param {string} view `steps` or `code`. */
  showView(view) {
    sessionStorage.setItem(VIEW, view);
    for (const tab of this.querySelectorAll("[data-view]")) tab.ariaPressed = String(tab.getAttribute("data-view") === view);
    this.builder.hidden = view === "code";
    this.querySelector(".flow-code")?.toggleAttribute("hidden", view !== "code");
    // Neither follows the text, or can measure itself, while it is hidden.
    (view === "code" ? this.editor : this.builder).refresh();
    this.check();
  }

  /** Returns whether a step keeps the flow from being checked, tried or deployed. */
  showUnfinished() {
    if (this.builder.hidden && this.builder.findMistake()) this.showView("steps");
    return !this.builder.hidden && this.builder.openUnfinished();
  }

  isEdited() {
    return "unsaved" in this.dataset || this.editor.getValue() !== this.field.defaultValue;
  }

  showEdited() {
    this.querySelector("[data-edited]")?.toggleAttribute("hidden", !this.isEdited());
  }

  /** @param {string} key */
  text(key, value = "") {
    return (this.dataset[key] ?? "").replace("%", value);
  }

  /** Waits until the findings are those of the current text. */
  checkAnew() {
    const catchUp = async () => {
      while (this.checked !== this.number) await this.check();
    };
    return (this.checking ??= catchUp().finally(() => (this.checking = undefined)));
  }

  async check() {
    const number = this.number;
    const result = await request("/flows/preview", { text: this.editor.getValue(), flow: String(new FormData(this.form).get("flow")) });
    // The text has changed meanwhile.
    if (number !== this.number) return;
    this.checked = number;
    /** @type {Finding[]} */
    const findings = result?.diagnostics ?? [];
    this.builder.showFindings(findings);
    const verdict = result ? banner("good", this.text("good")) : banner("warn", this.text("unchecked"));
    this.querySelector(".findings")?.replaceChildren(...(findings.length > 0 ? findings.map((finding) => this.finding(finding)) : [verdict]));
    this.editor.operation(() => {
      for (const mark of this.marks) mark.clear();
      this.marks = findings.filter(({ line }) => line > 0).slice(0, REMARKS_MAX).flatMap((finding) => this.remark(finding));
    });
    this.querySelector("[name=deploy] span")?.replaceChildren(result?.version ? this.text("deployAs", result.version) : this.text("deploy"));
    this.showRunningEntries(result?.version ? result.running_entries : undefined);
    this.compare(result?.compared, result?.lines ?? []);
    // The list of findings has changed the height of the editor.
    this.editor.setSize();
    if (!this.builder.hidden) return;
    if (!result?.svg) return this.diagram.outdate();
    this.tasks = new Map(Object.entries(result.task_lines ?? {}).map(([task, line]) => [task, this.editor.getLineHandle(line - 1)]));
    this.diagram.draw(result.svg);
    this.follow();
  }

  /** @param {{ count: number, before_new_step: number } | undefined} entries Those that take the text when it is deployed. */
  showRunningEntries(entries) {
    const notice = this.querySelector("[data-running-entries]");
    notice?.toggleAttribute("hidden", !entries);
    if (!entries) return;
    const sentences = [word("running-entries", { count: entries.count })];
    if (entries.before_new_step > 0) sentences.push(word("new-step-ahead", { count: entries.before_new_step }));
    notice?.querySelector("span")?.replaceChildren(sentences.join(" "));
  }

  /** @param {Finding} finding */
  finding(finding) {
    const { severity, code, line, column } = finding;
    const item = banner(severity === "error" ? "bad" : "warn", sentenceOf(finding));
    item.append(element("a", { href: `/help/reference/flow-check#${code}`, target: "_blank" }, this.text("manual")));
    if (line) item.prepend(element("button", { type: "button", className: "small", onclick: () => this.go(line - 1, column - 1) }, `${this.text("line")} ${line}`));
    return item;
  }

  /** Underlines the word of a finding, and writes it below its line. @param {Finding} finding */
  remark(finding) {
    const line = Math.min(finding.line - 1, this.editor.lastLine());
    const start = Math.max(0, finding.column - 1);
    const length = /^[^\s,}\]]*/.exec(this.editor.getLine(line).slice(start))?.[0].length || 1;
    return [
      this.editor.markText(CodeMirror.Pos(line, start), CodeMirror.Pos(line, start + length), { className: `marked-${finding.severity}` }),
      this.editor.addLineWidget(line, element("div", { className: `remark ${finding.severity}` }, sentenceOf(finding)), { noHScroll: true }),
    ];
  }

  /**
   * Shows what differs from the deployed version.
   * @param {string | undefined} compared
   * @param {{ sign: string, text: string }[]} lines
   */
  compare(compared, lines) {
    this.querySelector(".compared")?.toggleAttribute("hidden", !compared || !this.isEdited() && lines.length === 0);
    this.querySelector("[data-compared]")?.replaceChildren(this.text(lines.length > 0 ? "changed" : "same", compared));
    const shown = lines.map(({ sign, text }) => element("span", { className: { "+": "added", "-": "removed" }[sign] ?? "" }, `${sign} ${text}\n`));
    this.querySelector(".compared pre")?.replaceChildren(...shown);
  }

  /** The first and the last line of a task: all that is indented further belongs to it. @param {unknown} handle */
  linesOf(handle) {
    /** @type {number | null} */
    const first = handle ? this.editor.getLineNumber(handle) : null;
    if (first === null) return null;
    const indent = (/** @type {number} */ line) => this.editor.getLine(line).search(/\S/);
    let last = first;
    while (last < this.editor.lastLine() && (indent(last + 1) > indent(first) || indent(last + 1) < 0)) last += 1;
    return { first, last };
  }

  /** Marks the innermost task at the cursor, in the text and in the diagram. */
  follow() {
    const { line } = this.editor.getCursor();
    const begun = [...this.tasks].filter(([, handle]) => handle && this.editor.getLineNumber(handle) <= line);
    const around = begun.map(([task, handle]) => ({ task, first: 0, last: -1, ...this.linesOf(handle) })).filter(({ last }) => line <= last);
    const inner = around.sort((a, b) => b.first - a.first || Number(b.task === this.diagram.selected) - Number(a.task === this.diagram.selected)).at(0);
    this.editor.operation(() => {
      for (const handle of this.highlighted) this.editor.removeLineClass(handle, "background", "in-task");
      const lines = inner ? Array.from({ length: inner.last - inner.first + 1 }, (_, index) => inner.first + index) : [];
      this.highlighted = lines.map((number) => this.editor.addLineClass(number, "background", "in-task"));
    });
    this.diagram.select(inner?.task ?? "");
  }

  /** @param {string} reference Of a task, or of a part of one. */
  goToTask(reference) {
    const around = [...this.tasks.keys()].filter((task) => `${reference}/`.startsWith(`${task}/`)).sort((a, b) => b.length - a.length);
    const lines = this.linesOf(this.tasks.get(around[0]));
    if (lines) this.go(lines.first, this.editor.getLine(lines.first).search(/[^\s-]/));
  }

  /**
   * @param {number} line From 0, as `column`.
   * @param {number} column
   */
  go(line, column) {
    // On a phone, the keyboard would cover the text.
    if (!matchMedia("(pointer: coarse)").matches) this.editor.focus();
    this.editor.setCursor(line, column);
    this.editor.scrollTo(0, this.editor.heightAtLine(line, "local") - this.editor.getScrollInfo().clientHeight / 4);
  }
}

customElements.define("flow-editor", FlowEditor);
