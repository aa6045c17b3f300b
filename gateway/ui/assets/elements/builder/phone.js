// Shows the work item of a step as a phone will. The gateway draws it, and a frame gives it the width of a phone.

import { valueInWords } from "./formula-words.js";
import { make, word } from "./page.js";
import { titleOf } from "./summaries.js";
import { isObject } from "./values.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./steps.js").Step} Step */
/** @typedef {import("./scope.js").Scope} Scope */

const PAUSE_MS = 300;

export class Phone {
  #frame = make("iframe", { title: word("phone"), inert: true, srcdoc: '<!doctype html><link rel="stylesheet" href="/ui/style.css">' });
  #isLoaded = new Promise((resolve) => this.#frame.addEventListener("load", resolve));
  element = make("figure", { class: "builder-phone", hidden: true }, make("figcaption", { class: "small muted" }, word("phone")), this.#frame);
  /** As JSON. Empty for other steps. */
  #sketch = "";
  #timer = 0;

  /**
   * @param {Step | undefined} step
   * @param {Scope} scope
   */
  show(step, scope) {
    const sketch = step && hasWorkItem(step) ? JSON.stringify(sketchOf(step, scope)) : "";
    if (sketch === this.#sketch) return;
    this.#sketch = sketch;
    clearTimeout(this.#timer);
    if (sketch) this.#timer = setTimeout(() => this.#draw(sketch), PAUSE_MS);
    else this.element.hidden = true;
  }

  /** @param {string} sketch */
  async #draw(sketch) {
    const response = await fetch("/flows/work-item", { method: "POST", body: new URLSearchParams({ sketch }), redirect: "manual" }).catch(() => null);
    const main = response?.ok && new DOMParser().parseFromString(await response.text(), "text/html").querySelector("main");
    await this.#isLoaded;
    if (sketch !== this.#sketch) return;
    this.element.hidden = !main;
    const page = this.#frame.contentDocument;
    if (!main || !page) return;
    for (const part of main.querySelectorAll("script, noscript")) part.remove();
    page.documentElement.lang = document.documentElement.lang;
    page.body.replaceChildren(main);
    this.#frame.style.height = `${main.scrollHeight}px`;
  }
}

/** @param {Step} step */
export function hasWorkItem({ call }) {
  return call === "human.task" || call === "human.approval";
}

/**
 * See `work_item_sketch.rs`.
 * @param {Step} step
 * @param {Scope} scope
 */
function sketchOf(step, scope) {
  const given = isObject(step.main.with) ? step.main.with : {};
  const list = (/** @type {Value} */ value) => [value ?? []].flat();
  const texts = (/** @type {Value} */ value) => list(value).map((one) => valueInWords(one?.text ?? one, scope));
  const field = (/** @type {Value} */ one) => {
    if (isObject(one)) return { name: String(one.name ?? ""), title: one.title, type: one.type, unit: one.unit, choices: one.choices, required: one.required };
    return scope.fields().find(({ name }) => name === one) ?? { name: "other", title: valueInWords(one, scope) };
  };
  return {
    kind: step.call.replace("human.", ""),
    title: titleOf(step, scope),
    choices: texts(given.choices ?? ["approve", "reject"]),
    checks: [...texts(given.checklist), ...texts(given.checks)],
    show: list(given.show).map(field),
    ask: list(given.ask).map(field),
    form: isObject(given.form) ? given.form : null,
  };
}
