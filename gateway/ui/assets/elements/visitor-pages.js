// Pages for visitors and their forms.

import "./own-answers.js";

/** @typedef {HTMLInputElement & { form: HTMLFormElement }} Field */

const REFRESH_INTERVAL = 2000;
// With `data-follows="slowly"`: nobody waits for the change.
const SLOW_REFRESH_INTERVAL = 15000;

// A part of a page without a login that follows the visit. It pauses while it has a form, and ends when nothing more will change.
class VisitStatus extends HTMLElement {
  connectedCallback() {
    this.timer = setInterval(() => this.read(), this.dataset.follows === "slowly" ? SLOW_REFRESH_INTERVAL : REFRESH_INTERVAL);
  }

  disconnectedCallback() {
    clearInterval(this.timer);
  }

  async read() {
    if (this.reading || document.hidden || !("follows" in this.dataset)) return;
    this.reading = true;
    try {
      const response = await fetch(location.href, { headers: { accept: "text/html" } });
      const current = new DOMParser().parseFromString(await response.text(), "text/html").querySelector("visit-status");
      if (!current || current.innerHTML === this.innerHTML) return;
      this.replaceWith(document.adoptNode(current));
    } catch {
      // The next attempt follows.
    } finally {
      this.reading = false;
    }
  }
}

customElements.define("visit-status", VisitStatus);

document.addEventListener("change", (event) => {
  const target = /** @type {Field} */ (event.target);
  // Another building has other rooms and another time zone.
  if (target.matches("[data-refreshes]")) target.form.requestSubmit(target.form.querySelector('[name="refresh"]'));
  // Whoever moves the start means to move the visit.
  if (target.name === "from" && target.form?.until) keepLength(target, target.form.until);
});

/**
 * @param {HTMLInputElement} from
 * @param {HTMLInputElement} until
 * @returns {void}
 */
function keepLength(from, until) {
  /** @type {(text: string) => number} */
  const time = (text) => Date.parse(`${text}Z`);
  const before = from.dataset.before ?? from.defaultValue;
  const moved = time(until.value) + time(from.value) - time(before);
  if (Number.isNaN(moved)) return;
  from.dataset.before = from.value;
  if (!("edited" in until.dataset)) until.value = new Date(moved).toISOString().slice(0, 16);
}

document.addEventListener("input", (event) => {
  const target = /** @type {Field} */ (event.target);
  if (target.name === "until") target.dataset.edited = "";
});
