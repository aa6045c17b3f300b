// The formula of a field of a register as a calculation with two numbers. A formula of another form stays text.

import { asciiWords } from "./builder/values.js";

/** @typedef {{ calculation: string, first: string, second: string }} Formula An operand is `.name` or a number. */

/** @type {Record<string, string>} Percentages have one decimal. */
const CALCULATIONS = {
  difference: "A - B",
  sum: "A + B",
  product: "A * B",
  quotient: "A / B",
  share: "(A * 1000 / B | round) / 10",
  deviation: "((A - B) * 1000 / B | round) / 10",
};
const OPERAND = String.raw`\.[A-Za-z]\w*|-?\d+(?:\.\d+)?`;

const dialog = /** @type {HTMLDialogElement} */ (document.querySelector("#formula"));
const form = /** @type {HTMLFormElement} */ (dialog.querySelector("form"));
const control = (/** @type {string} */ name) => /** @type {HTMLSelectElement} */ (form.elements.namedItem(name));

class FormulaField extends HTMLElement {
  connectedCallback() {
    // A new row is a copy of the last one, with its button.
    this.querySelector("button")?.remove();
    const button = Object.assign(document.createElement("button"), { type: "button", className: "plain small", onclick: () => this.#edit() });
    this.#input.hidden = true;
    this.append(button);
    this.addEventListener("clear", () => this.show());
    this.show();
  }

  show() {
    const { value } = this.#input;
    const formula = read(value);
    const title = (/** @type {string} */ operand) => {
      const row = this.#earlierRows().find((one) => `.${cell(one, "short_name").value}` === operand);
      return row ? cell(row, "label").value : operand;
    };
    const pattern = [...control("calculation").options].find((option) => option.value === formula?.calculation)?.dataset.pattern;
    const words = formula && pattern?.replace(/%([12])/g, (_, place) => title(place === "1" ? formula.first : formula.second));
    this.querySelector("button")?.replaceChildren(words || value || (dialog.dataset.add ?? ""));
  }

  get #input() {
    return /** @type {HTMLInputElement} */ (this.querySelector("input"));
  }

  /** A formula reads only the fields before it. */
  #earlierRows() {
    const rows = [...(this.closest("tbody")?.rows ?? [])];
    return rows.slice(0, rows.findIndex((row) => row.contains(this)));
  }

  #edit() {
    const { value } = this.#input;
    const formula = read(value);
    const rows = this.#earlierRows().filter((row) => cell(row, "type").value === "number" && cell(row, "label").value.trim());
    for (const name of /** @type {const} */ (["first", "second"])) {
      const operand = formula?.[name] ?? "";
      const fields = rows.map((row, index) => new Option(cell(row, "label").value, String(index), false, `.${cell(row, "short_name").value}` === operand));
      const isNumber = /^-?\d/.test(operand);
      control(name).replaceChildren(new Option("", ""), ...fields, new Option(dialog.dataset.number, "number", false, isNumber));
      control(`${name}-number`).value = isNumber ? operand : "";
    }
    const isKnown = formula && control("first").value && control("second").value;
    control("calculation").value = isKnown ? formula.calculation : value ? "own" : "difference";
    control("own").value = value;
    showParts();
    form.onsubmit = ({ submitter }) => {
      this.#input.value = submitter?.hasAttribute("data-remove") ? "" : write(rows);
      const row = /** @type {Element} */ (this.closest("tr"));
      if (this.#input.value && control("calculation").value !== "own") cell(row, "type").value = "number";
      this.show();
    };
    dialog.showModal();
  }
}

/** A control that is not shown is disabled, so that it is not required. */
function showParts() {
  const isOwn = control("calculation").value === "own";
  const shown = { own: isOwn, first: !isOwn, second: !isOwn };
  const ofNumbers = ["first", "second"].map((name) => [`${name}-number`, !isOwn && control(name).value === "number"]);
  for (const [name, isShown] of [...Object.entries(shown), ...ofNumbers]) {
    control(String(name)).disabled = !isShown;
    control(String(name)).closest(".field")?.toggleAttribute("hidden", !isShown);
  }
}

/**
 * @param {string} text
 * @returns {Formula | undefined}
 */
function read(text) {
  for (const [calculation, written] of Object.entries(CALCULATIONS)) {
    const pattern = written.replace(/[()*+|]/g, "\\$&").replace("A", `(?<first>${OPERAND})`).replace(" B", ` (?<second>${OPERAND})`).replace(" B", String.raw` \k<second>`);
    const found = new RegExp(`^${pattern}$`).exec(text.trim())?.groups;
    if (found) return { calculation, first: found.first, second: found.second };
  }
  return undefined;
}

/** @param {Element[]} rows Those that the dialog offers. */
function write(rows) {
  const operand = (/** @type {string} */ name) => {
    const { value } = control(name);
    return value === "number" ? String(Number(control(`${name}-number`).value)) : `.${nameOf(rows[Number(value)])}`;
  };
  return CALCULATIONS[control("calculation").value]?.replace(/[AB]/g, (sign) => operand(sign === "A" ? "first" : "second")) ?? control("own").value.trim();
}

/**
 * A new field gets its name when the form is saved, but a formula needs it now.
 * @param {Element} row
 */
function nameOf(row) {
  const name = cell(row, "short_name");
  const taken = [...(row.parentElement?.children ?? [])].map((other) => cell(other, "short_name").value);
  const words = asciiWords(cell(row, "label").value).join("_").slice(0, 40);
  // `site` is the building of an entry.
  const stem = /^[a-z]/.test(words) && words !== "site" ? words : `field_${words}`;
  for (let number = 1; !name.value.trim(); number++) {
    const candidate = number === 1 ? stem : `${stem}_${number}`;
    if (!taken.includes(candidate)) name.value = candidate;
  }
  return name.value.trim();
}

/**
 * @param {Element} row
 * @param {string} column
 */
function cell(row, column) {
  return /** @type {HTMLInputElement} */ (row.querySelector(`[name^='${column}.']`));
}

form.addEventListener("change", showParts);
// The titles of fields are in the words of formulas.
document.addEventListener("change", () => document.querySelectorAll("formula-field").forEach((field) => field instanceof FormulaField && field.show()));
customElements.define("formula-field", FormulaField);
