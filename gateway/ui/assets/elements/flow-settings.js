// Arranges the settings of a flow at the steps that use them. The controls are those of the page's form, which also works without this.

import { drawStageTitle } from "./builder/column.js";
import { FlowText } from "./builder/flow-text.js";
import { Installation } from "./builder/installation.js";
import { make, redraw, word } from "./builder/page.js";
import { Scope } from "./builder/scope.js";
import { START, stageOf, stagesInside, stepAt, stepsIn } from "./builder/steps.js";
import { problemLine, symbolOf, titleOf } from "./builder/summaries.js";
import { request } from "./yaml-editor.js";

/** @typedef {import("./builder/steps.js").Step} Step */
/** @typedef {{ step: Step, names: string[] }} Stop A step, and the settings that its card has. */

// With more, a list is shown as their number.
const NAMED_VALUES_MAX = 3;
// The kinds of `spalla/input`, with the page that adds one.
const CHOSEN_AT_START = { pool: "/settings/parking/new", area: "/settings/areas/new" };

class FlowSettings extends HTMLElement {
  /** By the name of their setting, in the order of the form. */
  #fields = new Map([...this.querySelectorAll("[data-setting]")].map((field) => [field.getAttribute("data-setting") ?? "", field]));
  /** @type {{ names: string[], card: HTMLDetailsElement, values: HTMLElement, body: HTMLElement }[]} */
  #cards = [];

  async connectedCallback() {
    try {
      const installation = new Installation();
      const [source] = await Promise.all([request(this.dataset.source ?? ""), installation.loadTitles()]);
      const flow = new FlowText(source?.data.text ?? "").value;
      if (flow) this.#arrange(new Scope(flow, installation));
      if (flow) await this.#showMissingThings(flow);
    } finally {
      this.removeAttribute("aria-busy");
    }
    const wanted = this.#fields.get(location.hash.replace(/^#|-value$/g, ""));
    const wrong = this.querySelector("[data-refused]");
    this.#reveal(wrong ?? wanted ?? [...this.#fields.values()].find(lacksValue));
    const control = (wrong ?? wanted)?.querySelector("input:not([type=hidden]), select, textarea");
    if (control instanceof HTMLElement) control.focus();
  }

  /**
   * Whoever starts the flow chooses a pool or an area, so its building needs one, although no setting names it.
   * @param {import("./builder/values.js").Value} flow
   */
  async #showMissingThings(flow) {
    const kinds = Object.values(flow.document?.metadata?.["spalla/input"] ?? {});
    const { site } = this.dataset;
    for (const [kind, address] of Object.entries(CHOSEN_AT_START).filter(([name]) => kinds.includes(name))) {
      /** @type {{ site?: string, doors?: string[] }[] | undefined} */
      const rows = (await request(`/api/v1/${kind}s?limit=1000`))?.data;
      if (!rows || rows.some((row) => !site || (row.site ?? row.doors?.[0]?.split("/")[0] ?? site) === site)) continue;
      const problem = problemLine({ severity: "missing", text: word("missing", { names: "" }) });
      problem.lastElementChild?.append(make("a", { href: address }, word(`needs-${kind}`)));
      this.prepend(problem);
    }
  }

  /** @param {Scope} scope */
  #arrange(scope) {
    const stops = findStops(scope, [...this.#fields.keys()]);
    const stages = stops.map(({ step }) => stageOf(step).title);
    const items = stops.map(({ step, names }, index) => {
      if (names.length > 0) return make("li", {}, this.#card(step, names, scope));
      const hasCard = stops.some((other, at) => other.names.length > 0 && stages[at] === stages[index]);
      return stages[index] && !hasCard && stages.indexOf(stages[index]) === index && make("li", {}, drawStageTitle(step, scope));
    });
    this.replaceChildren(make("h2", { class: "visually-hidden" }, word("group-settings")), make("ol", { class: "step-list" }, ...items));
    for (const { names, body } of this.#cards.toReversed()) body.append(...this.#fieldsOf(names));
    this.#showValues();
    this.addEventListener("input", () => this.#showValues());
    // A browser sends no form with half a time in it, and has to show why.
    this.addEventListener("invalid", ({ target }) => this.#reveal(/** @type {Element} */ (target).closest("[data-setting]")), true);
  }

  /**
   * @param {Step} step
   * @param {string[]} names
   * @param {Scope} scope
   */
  #card(step, names, scope) {
    const values = make("span", { class: "setting-values small" });
    const body = make("div", { class: "stack" });
    const title = step.kind === "start" ? word("start") : scope.translate(stageOf(step).title) || titleOf(step, scope);
    const text = make("span", { class: "step-text" }, make("strong", {}, title), values);
    // Steps can share a setting, so its control moves to the one card that is open.
    const summary = make("summary", { onclick: () => body.append(...this.#fieldsOf(names)) }, symbolOf(step, scope), text);
    const card = make("details", { class: "step-card", name: "settings-of-step", "data-settings": names.join(" ") }, summary, body);
    this.#cards.push({ names, card, values, body });
    return card;
  }

  /** @param {string[]} names */
  #fieldsOf(names) {
    return [...this.#fields].filter(([name]) => names.includes(name)).map(([, field]) => field);
  }

  /** @param {Element | null | undefined} field Without one, a card is opened only if there is no other. */
  #reveal(field) {
    const found = this.#cards.find(({ card }) => (field ? card.contains(field) : this.#cards.length === 1));
    if (!found || found.card.open) return;
    found.body.append(...this.#fieldsOf(found.names));
    found.card.open = true;
  }

  #showValues() {
    for (const { names, values } of this.#cards) {
      redraw(values, this.#fieldsOf(names).map((field) => {
        const title = field.getAttribute("data-title") ?? "";
        const problem = lacksValue(field) ? word("missing", { names: title }) : field.querySelector(".why, .uncovered")?.textContent;
        if (problem) return problemLine({ severity: field.hasAttribute("data-refused") ? "error" : "missing", text: lacksValue(field) ? problem : `${title}: ${problem}` });
        const chosen = valuesIn(field);
        const shown = chosen.length > NAMED_VALUES_MAX ? String(chosen.length) : chosen.join(", ");
        return make("span", { class: "clip" }, make("span", { class: "muted" }, `${title}: `), shown || word("not-set"));
      }));
    }
  }
}

/**
 * The start and the steps, in the order of the flow. Only a step that adds a setting gets a card, and those with a stage come first.
 * @param {Scope} scope
 * @param {string[]} all The names of the settings.
 * @returns {Stop[]}
 */
function findStops(scope, all) {
  /** @type {(step: Step) => Stop[]} */
  const visit = (step) => {
    const inside = step.lists.flatMap(({ path }) => stepsIn(scope.flow, path));
    const usedInside = inside.flatMap((one) => scope.settingsOf(one));
    const used = scope.settingsOf(step).filter((name) => all.includes(name));
    // A group with a stage is one step to its owner, unless it has further stages inside.
    const isOneStep = stageOf(step).title !== "" && stagesInside(scope.flow, step).length === 0;
    return [{ step, names: isOneStep ? used : used.filter((name) => !usedInside.includes(name)) }, ...inside.flatMap(visit)];
  };
  const stops = [stepAt(scope.flow, START), ...stepsIn(scope.flow, ["do"])].flatMap(visit);
  const rank = (/** @type {Stop} */ { step }) => Number(step.kind !== "start" && stageOf(step).title === "");
  /** @type {Set<string>} */
  const placed = new Set();
  for (const stop of stops.toSorted((one, other) => rank(one) - rank(other))) {
    if (stop.names.every((name) => placed.has(name))) stop.names = [];
    for (const name of stop.names) placed.add(name);
  }
  // Pages read settings too. `agreement_title` belongs with `agreement_text`, and the others hold from the start.
  for (const name of all.filter((one) => !placed.has(one))) {
    const related = stops.find(({ names }) => names.some((other) => placed.has(other) && other.split("_")[0] === name.split("_")[0]));
    (related ?? stops[0]).names.push(name);
  }
  return stops;
}

/** @param {Element} field */
function lacksValue(field) {
  return field.hasAttribute("data-required") && valuesIn(field).length === 0;
}

/**
 * As its controls show them.
 * @param {Element} field
 */
function valuesIn(field) {
  const ticked = [...field.querySelectorAll("input:checked")].map((box) => box.closest("label")?.textContent);
  const chosen = [...field.querySelectorAll("option:checked:not([value=''])")].map((option) => option.textContent);
  const typed = [...field.querySelectorAll("textarea, input:is([type=text], [type=number], [type=time])")].map((input) => Reflect.get(input, "value"));
  return [...ticked, ...chosen, ...typed].map((text) => String(text).trim()).filter(Boolean);
}

customElements.define("flow-settings", FlowSettings);
