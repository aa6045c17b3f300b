// Puts a hand-written expression into words, for reading only. What it cannot follow, it describes by the values that it depends on.

import { readCondition, readConstant, referencesIn, sourceOf, takesValue } from "./expressions.js";
import { word } from "./page.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./scope.js").Scope} Scope */

/** @type {Record<string, string>} */
const COMPARISONS = { "==": "is", "!=": "is-not", ">=": "at-least", "<=": "at-most", ">": "above", "<": "below" };
const NOTHING = ["null", '""', "[]"];

/**
 * @param {Value} condition
 * @param {Scope} scope
 * @returns {string}
 */
export function conditionInWords(condition, scope) {
  const names = namesIn(condition, scope);
  const sentence = typeof condition === "string" ? readSentence(sourceOf(condition), scope) : null;
  return sentence ?? (names ? word("formula-over-holds", { names }) : word("formula-holds"));
}

/**
 * @param {Value} value
 * @param {Scope} scope
 * @returns {string}
 */
export function valueInWords(value, scope) {
  return scope.describe(value) ?? (namesIn(value, scope) || word("formula"));
}

/**
 * The titles of the values that an expression reads.
 * @param {Value} value
 * @param {Scope} scope
 */
export function namesIn(value, scope) {
  return [...new Set(referencesIn(value).map((reference) => scope.referenceTitle(reference)))].join(", ");
}

/**
 * The keys of `${ { a: 1, b } }`. Empty for other expressions.
 * @param {string} expression
 */
export function keysIn(expression) {
  const pairs = /^\{([\s\S]*)\}$/.exec(split(sourceOf(expression), "|").at(-1) ?? "")?.[1] ?? "";
  return split(pairs, ",").flatMap((pair) => /^\w+/.exec(pair) ?? []);
}

/**
 * In the order of jq's precedence.
 * @param {string} given
 * @param {Scope} scope
 * @param {string} [outer] The `and` or `or` around it. The other one gets parentheses.
 * @returns {string | null}
 */
function readSentence(given, scope, outer) {
  const clauses = readCondition(given);
  if (clauses?.length === 1) return clauseInWords(clauses[0], scope);
  const source = withoutParentheses(given);
  if (source !== given) return readSentence(source, scope, outer);
  const stages = split(source, "|");
  if (stages.length > 1) return stages.length === 2 ? readTest(stages[0], stages[1], scope) : null;
  for (const joint of ["or", "and"]) {
    const parts = split(source, ` ${joint} `);
    if (parts.length === 1) continue;
    const sentences = parts.map((part) => readSentence(part, scope, joint));
    if (sentences.includes(null)) return null;
    const joined = sentences.join(` ${word(joint)} `);
    return outer && outer !== joint ? `(${joined})` : joined;
  }
  return readComparison(source, scope);
}

/**
 * @param {import("./expressions.js").Clause} clause
 * @param {Scope} scope
 */
function clauseInWords({ reference, operator, value }, scope) {
  return [scope.referenceTitle(reference), word(`operator-${operator}`), takesValue(operator) ? constantInWords(value, reference, scope) : ""].join(" ").trim();
}

/**
 * `subject | test`.
 * @param {string} subject
 * @param {string} test
 * @param {Scope} scope
 */
function readTest(subject, test, scope) {
  const title = readOperand(subject, scope);
  const [, name, argument] = /^(IN|startswith)\((.*)\)$/.exec(test) ?? [];
  const values = name ? split(argument, ",").map((one) => readOperand(one, scope)) : [];
  if (title === null || values.includes(null)) return null;
  if (test === "not") return `${title} ${word("operator-holds-not")}`;
  if (test === String.raw`test("\\S")`) return `${title} ${word("operator-filled")}`;
  return name ? `${title} ${word(name === "IN" ? "operator-one-of" : "operator-begins")} ${values.join(", ")}` : null;
}

/**
 * @param {string} source
 * @param {Scope} scope
 */
function readComparison(source, scope) {
  const sign = Object.keys(COMPARISONS).find((one) => split(source, one).length === 2);
  if (!sign) return null;
  const [left, right] = split(source, sign);
  const subject = readOperand(left, scope);
  if (subject === null) return null;
  if (NOTHING.includes(right) && ["==", "!="].includes(sign)) return `${subject} ${word(sign === "==" ? "operator-empty" : "operator-filled")}`;
  const other = readOperand(right, scope, left);
  return other === null ? null : `${subject} ${word(`operator-${COMPARISONS[sign]}`)} ${other}`;
}

/**
 * @param {string} given
 * @param {Scope} scope
 * @param {string} [comparedWith]
 * @returns {string | null}
 */
function readOperand(given, scope, comparedWith = "") {
  const source = withoutParentheses(given);
  const [counted, filter, ...others] = split(source, "|");
  if (filter !== undefined) {
    const list = filter === "length" && others.length === 0 ? readOperand(counted, scope) : null;
    return list && word("count-of", { list });
  }
  const [value, fallback] = split(source, "//");
  if (fallback !== undefined && !NOTHING.includes(fallback)) return null;
  const reference = value.replace(/\[\]\??$/, "");
  if (referencesIn(reference)[0] === reference) return scope.referenceTitle(reference);
  const constant = readConstant(value);
  return constant === undefined || typeof constant === "object" ? null : constantInWords(constant, comparedWith, scope);
}

/**
 * @param {Value} value
 * @param {string} reference What it is compared with.
 * @param {Scope} scope
 */
function constantInWords(value, reference, scope) {
  return typeof value === "string" ? `“${scope.choiceTitle(reference, value)}”` : scope.describe(value);
}

/** @param {string} source */
function withoutParentheses(source) {
  const isEnclosed = /^\(.*\)$/s.test(source) && /^_+$/.test(outline(source));
  return isEnclosed ? source.slice(1, -1).trim() : source;
}

/**
 * Splits where the separator is outside of texts and brackets.
 * @param {string} source
 * @param {string} separator
 */
function split(source, separator) {
  let start = 0;
  return outline(source).split(separator).map(({ length }) => {
    const part = source.slice(start, start + length);
    start += length + separator.length;
    return part.trim();
  });
}

/**
 * The source with `_` for each character of a text, or of something in brackets.
 * @param {string} source
 */
function outline(source) {
  const blank = (/** @type {string} */ part) => "_".repeat(part.length);
  let outlined = source.replace(/"(?:[^"\\]|\\.)*"/g, blank).replace(/\s/g, " ");
  for (let before = ""; before !== outlined; ) {
    before = outlined;
    outlined = outlined.replace(/[([{][^()[\]{}]*[)\]}]/g, blank);
  }
  return outlined;
}
