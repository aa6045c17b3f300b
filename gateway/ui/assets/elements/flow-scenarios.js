// Records a scenario for the flow in the editor, with the faults that its author chooses, and plays it.

import { FlowText } from "./builder/flow-text.js";
import { knownWord } from "./builder/page.js";
import { banner, element, request, yamlEditor } from "./yaml-editor.js";

/** @typedef {{ line: number, expectation: string, expected: string, actual: string }} Mismatch */
/** @typedef {{ runs: number, planned: number, unreached: string[], failures: { fault: string, violations: string[], trace: string[] }[] }} Faults */
/** @typedef {import("./builder/played-steps.js").PlayedStep} PlayedStep */
/** @typedef {{ scenario: string, ok: boolean, failures: Mismatch[], trace: string[], steps?: PlayedStep[], faults: Faults | null }} Played */
/** @typedef {{ reference: string, name: string, deviations: string[] }} Point */

export class FlowScenarios extends HTMLElement {
  /** @type {import("./yaml-editor.js").Editor} */
  editor = null;
  details = /** @type {HTMLDetailsElement} */ (this.querySelector("details"));
  results = /** @type {HTMLElement} */ (this.querySelector(".results"));
  points = /** @type {HTMLElement} */ (this.querySelector(".points"));
  /** The scenario as it was recorded, to notice whether its author has changed it. */
  recorded = "";
  /** The flow that it was recorded from. */
  recordedFlow = "";
  /** A gateway plays one scenario at a time. */
  queue = Promise.resolve();

  connectedCallback() {
    this.hidden = false;
    this.details.addEventListener("toggle", () => this.details.open && this.enqueue(() => this.catchUp()));
    for (const button of this.querySelectorAll("button")) {
      button.addEventListener("click", () => this.enqueue(() => (this.recorded || this.isEdited() ? this.play(button.dataset.test ?? "") : this.record())));
    }
    // The editor cannot measure itself while it is folded away.
    this.querySelector("[data-code]")?.addEventListener("toggle", () => this.editor?.refresh());
    this.points.addEventListener("change", () => this.enqueue(() => this.record()));
  }

  /** Shows how the flow runs as it is now. */
  tryAnew() {
    if (this.details.open) this.enqueue(() => this.catchUp());
    this.details.open = true;
    this.querySelector("summary")?.focus();
    this.scrollIntoView();
  }

  /** A scenario that its author has written is played, and never replaced. */
  async catchUp() {
    if (this.isEdited()) await this.play("");
    else if (this.recordedFlow !== flowText()) await this.record();
  }

  /** @param {() => Promise<void>} work */
  enqueue(work) {
    this.editor ??= yamlEditor(/** @type {HTMLTextAreaElement} */ (this.querySelector("#scenarios")));
    this.queue = this.queue.then(work).catch(reportError);
  }

  isEdited() {
    return this.editor !== null && this.editor.getValue() !== this.recorded;
  }

  get builder() {
    return /** @type {import("./builder/flow-builder.js").FlowBuilder} */ (document.querySelector("flow-builder"));
  }

  /** @param {string} word */
  text(word, value = "") {
    return (this.getAttribute(`data-${word}`) ?? word).replace("%", () => value);
  }

  /**
   * Returns the data of the response, or shows why there is none.
   * @param {string} address
   * @param {Record<string, string>} fields
   */
  async send(address, fields) {
    this.results.replaceChildren(banner("", this.text("playing")));
    const answer = await request(address, { text: flowText(), ...fields });
    if (!answer?.data) this.results.replaceChildren(banner("bad", answer?.error ?? this.text("lost")));
    return answer?.data;
  }

  async record() {
    if (this.isEdited() && !confirm(this.text("replace"))) return;
    const flow = flowText();
    /** @type {{ text: string, points: Point[] } | undefined} */
    const recording = await this.send("/flows/scenario", { deviations: JSON.stringify(this.chosen()) });
    if (!recording) return;
    this.recorded = recording.text;
    this.recordedFlow = flow;
    this.editor.setValue(recording.text);
    this.showPoints(recording.points);
    await this.play("");
  }

  /** What goes differently, by the reference of a task. */
  chosen() {
    return Object.fromEntries([...this.points.querySelectorAll("select")].filter(({ value }) => value).map(({ name, value }) => [name, value]));
  }

  /**
   * The author may have made another choice during the recording, or have a list open, so the lists stay unless they differ.
   * @param {Point[]} points
   */
  showPoints(points) {
    const [chosen, focused] = [this.chosen(), this.points.querySelector(":focus")?.id];
    const controls = points.flatMap((point) => this.point(point, chosen[point.reference]));
    if (controls.map((control) => control.outerHTML).join("") === this.points.innerHTML) return;
    this.points.replaceChildren(...controls);
    this.points.parentElement?.toggleAttribute("hidden", points.length === 0);
    if (focused) document.getElementById(focused)?.focus();
  }

  /**
   * @param {Point} point
   * @param {string} [chosen]
   */
  point({ reference, name, deviations }, chosen = "") {
    const answer = (/** @type {string} */ choice) => this.text("choose", knownWord(`value-${choice}`) ?? choice);
    const label = (/** @type {string} */ value) => (value.startsWith("choose:") ? answer(value.slice(7)) : this.text(value || "normal"));
    const options = ["", ...deviations].map((value) => element("option", { value, selected: value === chosen }, label(value)));
    return [element("label", { htmlFor: `at${reference}` }, this.builder.titleAt(reference) ?? name), element("select", { id: `at${reference}`, name: reference }, ...options)];
  }

  /** @param {string} faults Not empty: also with every fault at every step, which takes some seconds. */
  async play(faults) {
    // A recorded scenario expects whatever end it had, so the author has to see that end, and not that it passes.
    const expected = this.isEdited() ? undefined : new FlowText(this.recorded).value?.expect;
    const end = expected?.output?.outcome ?? expected?.status;
    /** @type {Played[] | undefined} */
    const all = await this.send("/flows/test", { scenarios: this.editor.getValue(), faults });
    const shown = all?.flatMap(({ scenario, ok, failures, trace, steps = [], faults }) => {
      const verdict = end && [banner(end === "completed" ? "good" : "warn", this.text(end)), element("li", {}, this.builder.drawPlayed(steps))];
      return [...((ok && verdict) || [this.result(ok ? "good" : "bad", scenario, failures.map((one) => this.mismatch(one)), trace)]), ...this.faults(faults)];
    });
    if (shown) this.results.replaceChildren(...shown);
  }

  /** @param {Mismatch} mismatch */
  mismatch({ line, expectation, expected, actual }) {
    /** @type {Record<string, string>} */
    const values = { line: String(line), what: expectation, expected, actual };
    return (this.dataset.mismatch ?? "").replace(/%(\w+)/g, (_, name) => values[name]);
  }

  /**
   * @param {string} tone
   * @param {string} title
   * @param {string[]} problems
   * @param {string[]} trace
   */
  result(tone, title, problems, trace) {
    const item = banner(tone, title);
    item.append(...problems.map((problem) => element("p", { className: "small" }, problem)));
    item.append(element("details", {}, element("summary", {}, this.text("trace")), element("pre", { tabIndex: 0 }, trace.join("\n"))));
    return item;
  }

  /** @param {Faults | null} report */
  faults(report) {
    if (!report) return [];
    const failed = report.failures.map(({ fault, violations, trace }) => this.result("bad", `${this.text("fault")} ${fault}`, violations, trace));
    const passed = banner("good", this.text(report.runs < report.planned ? "partly" : "faults", String(report.runs)));
    const unreached = report.unreached.map((task) => this.builder.titleAt(task) ?? task.split("/").at(-1)).join(", ");
    return [...(failed.length > 0 ? failed : [passed]), ...(unreached ? [banner("", this.text("unreached", unreached))] : [])];
  }
}

function flowText() {
  return /** @type {HTMLTextAreaElement} */ (document.querySelector("#text")).value;
}

customElements.define("flow-scenarios", FlowScenarios);
