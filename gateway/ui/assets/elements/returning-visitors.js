// Offers earlier visitors while a name is typed, and fills the form from the last visit of the chosen one.

/** @typedef {{ visitor: Record<string, string | null>, host: { id: string, name: string | null } | null }} Visit */

const PAUSE = 250;
const LETTERS_MIN = 3;

class ReturningVisitors extends HTMLElement {
  /** Counts what was typed, so that a slow response does not replace a later one. */
  turn = 0;

  /** @param {string} name */
  field(name) {
    return /** @type {HTMLInputElement | null | undefined} */ (this.closest("form")?.querySelector(`[name=${name}]`));
  }

  connectedCallback() {
    this.field("name")?.addEventListener("input", () => {
      const turn = ++this.turn;
      setTimeout(() => turn === this.turn && this.find(turn), PAUSE);
    });
  }

  /** @param {number} turn */
  async find(turn) {
    const returning = this.field("name")?.value.trim() ?? "";
    const response = returning.length < LETTERS_MIN ? null : await fetch(`/api/v1/visits?${new URLSearchParams({ returning, limit: "4" })}`).catch(() => null);
    /** @type {Visit[]} */
    const visits = response?.ok ? (await response.json()).data : [];
    // Nothing may move once the person has gone on to other fields.
    if (turn === this.turn && document.activeElement === this.field("name")) this.offer(visits);
  }

  /** @param {Visit[]} visits */
  offer(visits) {
    this.querySelectorAll("button").forEach((button) => button.remove());
    for (const visit of visits) {
      const { name, company, email } = visit.visitor;
      const button = Object.assign(document.createElement("button"), { type: "button", className: "small", textContent: [name, company ?? email].filter(Boolean).join(", ") });
      button.addEventListener("click", () => this.fill(visit));
      this.append(button);
    }
    this.hidden = visits.length === 0;
  }

  /** @param {Visit} visit */
  fill({ visitor, host }) {
    for (const name of ["name", "company", "email", "phone"]) {
      const field = this.field(name);
      if (field) field.value = visitor[name] ?? "";
    }
    const field = this.field("host");
    if (field && !field.value && host) field.value = `${(host.name ?? host.id).replace(` (${host.id})`, "")} (${host.id})`;
    this.field("name")?.focus();
    this.offer([]);
  }
}

customElements.define("returning-visitors", ReturningVisitors);
