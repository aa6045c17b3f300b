// The findings of the gateway in the words of the forms, and in the language of the page. “Code” shows them as the gateway writes them.

import { knownWord, word } from "./page.js";

/** @typedef {{ severity: string, code: string, pointer: string, message: string, suggestion: string | null }} Finding */

/** The gateway only warns about it, because deployed flows must keep running. The page refuses it. */
export const IGNORED_ANSWER = "ignored-answer";

const OF_VALUES = ["bad-argument", "bad-type", "bad-value"];
/** @type {Record<string, RegExp>} What is wrong with a value. The group is its limit. */
const VALUE_MISTAKES = {
  "needs-register": /needs an entry/,
  "value-varies": /must be the same for all entries/,
  "value-no-address": /is not an HTTP address/,
  "value-no-number": /must be (?:number|integer)/,
  "value-no-text": /must be string/,
  "value-too-long": /at most (\d+) characters/,
  "value-too-many": /at most (\d+) items/,
  "value-too-small": /must be at least (\S+), is/,
  "value-too-large": /must be at most (\S+), is/,
};

/** @param {Finding} finding */
export function findingInWords(finding) {
  const { code, message, suggestion } = finding;
  const meant = /did you mean `([^`]*)`/.exec(suggestion ?? "")?.[1];
  const name = [...message.matchAll(/`([^`]*)`/g)].at(code === "undeclared-device" ? -1 : 0)?.[1] ?? "";
  const known = knownWord(`finding-${code}`) && word(`finding-${code}`, { name });
  const text = known || (OF_VALUES.includes(code) ? valueMistake(message) : word("finding-other", { message: sentenceOf(finding) }));
  return meant && known ? `${text} ${word("did-you-mean", { name: meant })}` : text;
}

/** @param {string} message */
function valueMistake(message) {
  const [key, pattern] = Object.entries(VALUE_MISTAKES).find(([, one]) => one.test(message)) ?? ["does-not-fit", /^/];
  return word(key, { limit: pattern.exec(message)?.[1] ?? "" });
}

/** @param {{ message: string, suggestion: string | null }} finding */
export function sentenceOf({ message, suggestion }) {
  return (suggestion ? `${message}; ${suggestion}` : message).replace(/`([^`]*)`/g, "“$1”");
}
