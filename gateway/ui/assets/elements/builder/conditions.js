// A condition as rows of field, operator and value. One that has another form stays text.

import { grouped, line, number, select, yaml } from "./controls.js";
import { readCondition, takesValue, writeCondition } from "./expressions.js";
import { conditionInWords } from "./formula-words.js";
import { iconButton, make, word } from "./page.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./expressions.js").Clause} Clause */
/** @typedef {import("./scope.js").Reference} Reference */

/** @type {Record<string, string[]>} By the type of the field. The first is the default. */
const OPERATORS = {
  number: ["above", "below", "beyond", "is", "is-not", "filled", "empty"],
  // A reading without a unit: a contact, or a counter.
  reading: ["is", "above", "below"],
  "yes-no": ["is", "is-not", "filled", "empty"],
  choice: ["is", "is-not", "filled", "empty"],
  text: ["filled", "empty", "is", "is-not"],
  other: ["filled", "empty"],
};
/** @type {Record<string, string[]>} A number that is missing must not leave a decision out. */
export const OPERATORS_OF_DECISION = {
  ...OPERATORS,
  number: ["above-or-empty", "below-or-empty", "beyond-or-empty", "is", "is-not", "filled", "empty"],
};
const COMPARABLE_AS_TEXT = ["text", "string", "plate", "phone", "email", "person", "device", "day"];

/**
 * @param {import("./controls.js").Binding} binding
 * @param {import("./scope.js").Scope} scope
 * @param {Reference[]} offered
 * @param {string} always The title of no condition.
 * @param {Record<string, string[]>} [byType] The operators that it offers.
 */
export function conditionControl(binding, scope, offered, always, byType = OPERATORS) {
  const clauses = readCondition(binding.value);
  if (!clauses && typeof binding.value !== "string") return yaml(binding);
  if (!clauses) return grouped(binding.label, make("p", { class: "hint" }, conditionInWords(binding.value, scope)), line(binding, { isCode: true }));
  // A result such as the list of failed checks is never null, so no operator suits it.
  const references = offered.filter(({ reference }) => !reference.includes("|") && reference !== "$workflow.id");
  const choices = references.map(({ reference, title, group }) => ({ value: reference, title, group }));
  const find = (/** @type {string} */ reference) => references.find((one) => one.reference === reference);

  /** @type {(index: number, clause: Clause | undefined, isTyping?: boolean) => boolean} */
  const write = (index, clause, isTyping) => {
    clauses.splice(index, 1, ...(clause ? [clause] : []));
    return binding.write(writeCondition(clauses) || undefined, isTyping);
  };
  const fieldControl = (/** @type {number} */ index, /** @type {string | null} */ empty) => {
    const value = clauses[index]?.reference;
    const choose = (/** @type {string} */ reference) => write(index, { reference, operator: operatorsOf(find(reference), byType)[0], value: firstValue(find(reference)) });
    const label = index === 0 ? binding.label : word("and-label", { name: binding.label });
    return select({ id: `${binding.id}-${index}`, label, value, write: choose }, choices, { empty, current: value && scope.referenceTitle(value) });
  };

  const rows = clauses.map((clause, index) => {
    const [id, reference] = [`${binding.id}-${index}`, find(clause.reference)];
    const operators = operatorsOf(reference, byType).map((value) => ({ value, title: word(`operator-${value}`) }));
    const chooseOperator = (/** @type {string} */ operator) => {
      const value = clauses[index].value ?? firstValue(reference);
      const ofReading = operator === "is" ? true : Number(value) || 0;
      return write(index, { ...clauses[index], operator, value: reference?.type === "reading" ? ofReading : value });
    };
    const operator = { id: `${id}-operator`, label: word("operator"), value: clause.operator, write: chooseOperator };
    /** @type {import("./controls.js").Binding} */
    const compared = { id: `${id}-value`, label: word("compared-with"), value: clause.value, write: (value, isTyping) => write(index, { ...clause, value: value ?? firstValue(reference, clause.value) }, isTyping) };
    return make(
      "div",
      { class: "clause" },
      fieldControl(index, null),
      iconButton("x", word("remove-one", { name: scope.referenceTitle(clause.reference) }), { id: `${id}-remove`, onclick: () => write(index, undefined) }),
      make("div", { class: "side-by-side" }, select(operator, operators, { empty: null, current: word(`operator-${clause.operator}`) }), takesValue(clause.operator) && valueControl(compared, reference, scope)),
    );
  });
  return grouped(binding.label, ...rows, fieldControl(clauses.length, clauses.length > 0 ? word("and-also") : always));
}

/**
 * @param {Reference | undefined} reference
 * @param {Record<string, string[]>} byType
 */
function operatorsOf(reference, byType) {
  const type = reference?.choices ? "choice" : (reference?.type ?? "text");
  return byType[type] ?? byType[COMPARABLE_AS_TEXT.includes(type) ? "text" : "other"];
}

/**
 * @param {Reference | undefined} reference
 * @param {Value} [former]
 */
function firstValue(reference, former) {
  if (reference?.type === "number" || typeof former === "number") return 0;
  return reference?.choices?.[0] ?? (["yes-no", "reading"].includes(reference?.type ?? "") ? true : "");
}

/**
 * @param {import("./controls.js").Binding} binding
 * @param {Reference | undefined} reference
 * @param {import("./scope.js").Scope} scope
 */
function valueControl(binding, reference, scope) {
  const values = typeof binding.value === "boolean" ? [true, false] : reference?.choices;
  if (values) return select(binding, values.map((value) => ({ value, title: (typeof value === "string" ? scope.choiceTitle(reference?.reference ?? "", value) : scope.describe(value)) ?? "" })), { empty: null });
  return typeof binding.value === "number" ? number(binding) : line(binding);
}
