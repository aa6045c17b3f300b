// Reads and writes the expressions that forms can show: texts with fields, conditions, and durations.
//
// A reader returns `null` for anything else, and the form then leaves the expression as its author wrote it.

import { isObject } from "./values.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {string | { reference: string, isOptional?: boolean }} Part Literal text, or a value such as `$entry.plate`. */
/** @typedef {{ reference: string, operator: string, value?: Value }} Clause */
/** @typedef {{ amount: number, unit: string }} Duration */

const REFERENCE = String.raw`(?:\.notOk \| join\(", "\)|\$[a-z]+(?:\.[A-Za-z_]\w*)*|(?:\.[A-Za-z_]\w*)+)`;
const CONSTANT = String.raw`(?:"(?:[^"\\]|\\[^(])*"|-?\d+(?:\.\d+)?|true|false)`;
const EXPRESSION = /^\s*\$\{([\s\S]*)\}\s*$/;

/**
 * `@` stands for the reference, and `%` for the value. In jq, null is less than every number.
 * @type {Record<string, string>}
 */
const OPERATORS = {
  is: "@ == %",
  "is-not": "@ != %",
  above: "@ > %",
  below: "(@ | . != null and . < %)",
  beyond: "(@ // 0 | fabs) > %",
  "above-or-empty": "(@ | . == null or . > %)",
  "below-or-empty": "(@ | . == null or . < %)",
  "beyond-or-empty": "(@ | . == null or fabs > %)",
  filled: "@ != null",
  empty: "@ == null",
  holds: "@",
};

/** @type {Record<string, number>} */
export const UNIT_SECONDS = { seconds: 1, minutes: 60, hours: 3600, days: 86_400 };

/** @param {Value} value */
export function isExpression(value) {
  return typeof value === "string" && EXPRESSION.test(value);
}

/**
 * Without the `${ }` around it, if it has that.
 * @param {string} expression
 */
export function sourceOf(expression) {
  return (EXPRESSION.exec(expression)?.[1] ?? expression).trim();
}

/**
 * What an expression reads, such as `$settings.limit` and `.choice`. It guesses: it does not follow pipes or variables.
 * @param {Value} expression
 */
export function referencesIn(expression) {
  if (typeof expression !== "string") return [];
  // Of a text, only what is inserted counts.
  const code = expression.replace(/"(?:\\\([^)]*\)|[^"\\]|\\.)*"/g, (text) => ` ${text.match(/\\\([^)]*\)/g) ?? ""} `);
  return [...(code.match(/\$(?:settings|entry|context|local|input)(?:\.\w+)+|\$site\b|(?<![\w)\]$?])(?:\.[A-Za-z_]\w*)+/g) ?? [])];
}

/**
 * @param {Value} value
 * @returns {Part[] | null}
 */
export function readParts(value) {
  if (value === undefined || value === null || value === "") return [];
  if (typeof value === "object") return null;
  const source = EXPRESSION.exec(String(value))?.[1].trim();
  if (source === undefined) return [String(value)];
  const inserted = String.raw`\\\((${REFERENCE})( // "")?\)`;
  const term = new RegExp(String.raw`(?:(${REFERENCE})|"(?<text>(?:${inserted}|[^"\\]|\\[^(])*)")(?:\s*\+\s*(?=\S)|$)`, "gy");
  const terms = [...source.matchAll(term)];
  if (terms.length === 0 || terms.map(([whole]) => whole).join("") !== source) return null;
  // Without a text among them, `+` may be a sum.
  if (terms.length > 1 && terms.every(([, reference]) => reference)) return null;
  /** @type {Part[]} */
  const parts = [];
  for (const found of terms) {
    if (found[1]) parts.push({ reference: found[1], isOptional: terms.length > 1 });
    for (const [piece, reference, fallback] of found.groups?.text?.matchAll(new RegExp(String.raw`${inserted}|(?:[^\\]|\\[^(])+`, "g")) ?? []) {
      const part = reference ? { reference, isOptional: Boolean(fallback) } : readConstant(`"${piece}"`);
      if (part === undefined) return null;
      parts.push(part);
    }
  }
  return parts;
}

/**
 * What a user has typed stays text, also if it looks like an expression.
 * @param {Part[]} parts
 */
export function writeParts(parts) {
  const [first] = parts;
  if (parts.length === 1 && typeof first !== "string") return `\${ ${first.reference} }`;
  if (parts.every((part) => typeof part === "string") && !parts.join("").includes("${")) return parts.join("");
  const pieces = parts.map((part) => (typeof part === "string" ? JSON.stringify(part).slice(1, -1) : `\\(${part.reference}${part.isOptional ? ' // ""' : ""})`));
  return `\${ "${pieces.join("")}" }`;
}

/**
 * @param {Value} condition
 * @returns {Clause[] | null} All of them must hold.
 */
export function readCondition(condition) {
  if (condition === undefined || condition === "") return [];
  if (typeof condition !== "string") return null;
  let rest = sourceOf(condition);
  const clauses = [];
  while (rest) {
    const found = CLAUSES.map(({ operator, pattern }) => ({ operator, match: pattern.exec(rest) })).find(({ match }) => match);
    if (!found?.match) return null;
    const [whole, reference, constant] = found.match;
    const value = constant === undefined ? undefined : readConstant(constant);
    if (constant !== undefined && value === undefined) return null;
    clauses.push({ reference, operator: found.operator, value });
    rest = rest.slice(whole.length);
  }
  return clauses;
}

const CLAUSES = Object.entries(OPERATORS).map(([operator, form]) => {
  const source = form.replace(/[(|).]/g, "\\$&").replace(/[@%]/g, (sign) => `(${sign === "@" ? REFERENCE : CONSTANT})`);
  return { operator, pattern: new RegExp(`^${source}(?:\\s+and\\s+|$)`) };
});

/** @param {Clause[]} clauses */
export function writeCondition(clauses) {
  const write = (/** @type {Clause} */ { reference, operator, value }) =>
    OPERATORS[operator].replace(/[@%]/g, (sign) => (sign === "@" ? reference : JSON.stringify(value)));
  return clauses.map(write).join(" and ");
}

/** @param {string} operator */
export function takesValue(operator) {
  return OPERATORS[operator].includes("%");
}

/**
 * `PT90M` or `{ hours: 1, minutes: 30 }`, in the largest unit that gives a whole number.
 * @param {Value} value
 * @returns {Duration | null}
 */
export function readDuration(value) {
  const iso = /^P(?:(?<days>\d+)D)?(?:T(?:(?<hours>\d+)H)?(?:(?<minutes>\d+)M)?(?:(?<seconds>\d+)S)?)?$/;
  const amounts = isObject(value) ? value : iso.exec(typeof value === "string" ? value : "")?.groups;
  const seconds = Object.entries(amounts ?? {}).reduce((sum, [unit, amount]) => sum + Number(amount ?? 0) * UNIT_SECONDS[unit], 0);
  const unit = Object.keys(UNIT_SECONDS).findLast((name) => seconds % UNIT_SECONDS[name] === 0);
  return seconds > 0 && unit ? { amount: seconds / UNIT_SECONDS[unit], unit } : null;
}

/**
 * `undefined` unless it is at least a second.
 * @param {Duration} duration
 */
export function writeDuration({ amount, unit }) {
  const whole = readDuration({ seconds: Math.round(amount * UNIT_SECONDS[unit]) });
  if (!whole) return undefined;
  return whole.unit === "days" ? `P${whole.amount}D` : `PT${whole.amount}${whole.unit[0].toUpperCase()}`;
}

/**
 * @param {string} source
 * @returns {Value} `undefined` if jq allows more in it than JSON does.
 */
export function readConstant(source) {
  try {
    return JSON.parse(source);
  } catch {
    return undefined;
  }
}
