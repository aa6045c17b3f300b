// Plain values of a flow, addressed by paths. Nothing here changes its arguments.

/** @typedef {any} Value What YAML can hold. A flow that is being written can have any shape. */
/** @typedef {(string | number)[]} Path */

/** @param {Value} value */
export function isObject(value) {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/**
 * The order of keys does not count.
 * @param {Value} one
 * @param {Value} other
 * @returns {boolean}
 */
export function isEqual(one, other) {
  if (typeof one !== "object" || typeof other !== "object" || one === null || other === null) return Object.is(one, other);
  const keys = Object.keys(one);
  if (Array.isArray(one) !== Array.isArray(other) || keys.length !== Object.keys(other).length) return false;
  return keys.every((key) => Object.hasOwn(other, key) && isEqual(one[key], other[key]));
}

/**
 * @param {Value} value
 * @param {Path} path
 * @returns {Value}
 */
export function valueAt(value, path) {
  return path.reduce((inner, key) => inner?.[key], value);
}

/**
 * A copy with `inner` at `path`. `undefined` removes a key, and with it each mapping that becomes empty.
 * @param {Value} value
 * @param {Path} path
 * @param {Value} inner
 * @returns {Value}
 */
export function withValue(value, path, inner) {
  if (path.length === 0) return inner;
  const [key, ...rest] = path;
  if (inner === undefined && valueAt(value, path) === undefined) return value;
  const changed = withValue(value?.[key], rest, inner);
  if (Array.isArray(value) && typeof key === "number") return changed === undefined ? value.toSpliced(key, 1) : value.with(key, changed);
  const copy = { ...(isObject(value) ? value : {}), [key]: changed };
  if (changed === undefined) delete copy[key];
  return Object.keys(copy).length > 0 ? copy : undefined;
}

/**
 * The JSON pointer of a path, as findings have it.
 * @param {Path} path
 */
export function pointer(path) {
  return path.map((key) => `/${String(key).replaceAll("~", "~0").replaceAll("/", "~1")}`).join("");
}

/**
 * `askHost` and `ask-host` become "Ask host".
 * @param {string} name
 */
export function sentenceCase(name) {
  const words = String(name).replace(/([a-z\d](?=[A-Z])|[A-Z](?=[A-Z][a-z]))/g, "$1 ").replace(/[-_.]+/g, " ").trim().toLowerCase();
  return words.charAt(0).toUpperCase() + words.slice(1);
}

/**
 * Ends after a whole word, if there is one.
 * @param {string} text
 * @param {number} lengthMax
 */
export function shortened(text, lengthMax) {
  return text.length > lengthMax ? `${text.slice(0, lengthMax).replace(/\s+\S*$/, "")} …` : text;
}

/**
 * The words of a title in lower-case ASCII, for names. A title in another script has none.
 * @param {string} title
 */
export function asciiWords(title) {
  /** @type {Record<string, string>} */
  const spelled = { ä: "ae", ö: "oe", ü: "ue", ß: "ss" };
  const latin = title.toLowerCase().replace(/[äöüß]/g, (letter) => spelled[letter]).normalize("NFD").replace(/\p{M}/gu, "");
  return [...(latin.match(/[a-z\d]+/g) ?? [])];
}
