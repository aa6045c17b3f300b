// Writes new values in the style of the ready flows: steps and their arguments as blocks, and short values on one line.

import { isObject } from "./values.js";

/** @typedef {import("./values.js").Value} Value */

const COLUMNS_MAX = 140;
const BLOCK_KEYS = ["do", "try", "catch", "fork", "branches", "switch", "with", "metadata", "schedule", "on", "listen", "emit", "run"];
// Also what only YAML 1.1 reads as another type, for the sake of other tools.
const NOT_TEXT = /^(true|false|null|yes|no|on|off|y|n|\.inf|\.nan|\.\d.*|\.\.\..*)$/i;
const UNPRINTABLE = /[\p{Cc}\p{Cs}\u2028\u2029\ufeff\ufffe\uffff]/gu;

/**
 * @param {Value} value
 * @param {boolean} isInFlow Between brackets, where commas and brackets end a text.
 */
function scalar(value, isInFlow) {
  if (typeof value !== "string") return String(value);
  if (value.search(UNPRINTABLE) >= 0) {
    return JSON.stringify(value).replace(UNPRINTABLE, (sign) => `\\u${sign.charCodeAt(0).toString(16).padStart(4, "0")}`);
  }
  const hasSyntax = /[:#]|\s$/.test(value) || (isInFlow && /[,[\]{}]/.test(value));
  const isPlain = /^[\p{L}$.(]/u.test(value) && !hasSyntax && !NOT_TEXT.test(value);
  return isPlain ? value : `'${value.replaceAll("'", "''")}'`;
}

/**
 * A value on one line.
 * @param {Value} value
 * @param {boolean} isInFlow
 * @returns {string}
 */
export function inline(value, isInFlow) {
  if (Array.isArray(value)) return value.length > 0 ? `[ ${value.map((item) => inline(item, true)).join(", ")} ]` : "[]";
  if (!isObject(value)) return scalar(value, isInFlow);
  const pairs = Object.entries(value).map(([key, inner]) => `${scalar(key, true)}: ${inline(inner, true)}`);
  return pairs.length > 0 ? `{ ${pairs.join(", ")} }` : "{}";
}

/**
 * What follows the colon of a key in a block.
 * @param {string} key
 * @param {Value} value
 * @param {number} column Of the key.
 * @param {boolean} [isBlock]
 * @returns {string}
 */
export function afterKey(key, value, column, isBlock = BLOCK_KEYS.includes(key)) {
  const line = inline(value, false);
  const hasEntries = typeof value === "object" && value !== null && Object.keys(value).length > 0;
  if (!hasEntries || (!isBlock && column + key.length + line.length + 2 <= COLUMNS_MAX)) return ` ${line}`;
  const inner = column + 2;
  const entries = Array.isArray(value) ? value.map((one) => item(one, inner)) : Object.keys(value).map((name) => pair(name, value[name], inner));
  return entries.map((entry) => `\n${" ".repeat(inner)}${entry}`).join("");
}

/**
 * A key with its value, without the indentation of its first line.
 * @param {string} key
 * @param {Value} value
 * @param {number} column
 */
export function pair(key, value, column) {
  // The language has this key, and all its examples write it without quotes.
  return `${key === "on" ? key : scalar(key, false)}:${afterKey(key, value, column)}`;
}

/**
 * An item of a list with its dash, without the indentation of its first line.
 * @param {Value} value
 * @param {number} column Of the dash.
 */
export function item(value, column) {
  const [name, ...others] = isObject(value) ? Object.keys(value) : [];
  const isStep = name !== undefined && others.length === 0 && isObject(value[name]);
  return isStep ? `- ${scalar(name, false)}:${afterKey(name, value[name], column + 2, true)}` : `- ${inline(value, false)}`;
}
