// Changes values of a flow by splicing its text, so that everything else stays byte for byte.
//
// Each splice is parsed again and compared with the intended value. If they differ, the edit throws `EditRefused`.

import * as library from "../../vendor/yaml/index.js";
import { isEqual, isObject, valueAt, withValue } from "./values.js";
import { afterKey, inline, item, pair } from "./yaml-writer.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./values.js").Path} Path */
/** @typedef {any} Node A node or a pair of the library, whose modules for browsers come without types. */

/** @type {any} */
const YAML = library;
// Bounds the work for aliases of aliases.
const EXPANSION = { maxAliasCount: 10_000 };
// Readers look for these keys at the top of a step.
const LEADING_KEYS = ["if", "metadata"];

export class EditRefused extends Error {}

export class FlowText {
  /** `undefined` if the text is not YAML. @type {Value} */
  value;
  #document;

  /** @param {string} text */
  constructor(text) {
    this.text = text;
    this.#document = YAML.parseDocument(text, { keepSourceTokens: true, logLevel: "error" });
    try {
      if (this.#document.errors.length === 0) this.value = this.#document.toJS(EXPANSION);
    } catch (error) {
      // An alias without its anchor, or too many of them.
      if (!(error instanceof ReferenceError)) throw error;
    }
  }

  /**
   * `undefined` removes the value. A change below an anchor also holds for its aliases; a change below an alias writes that alias out.
   * @param {Path} path
   * @param {Value} value
   */
  set(path, value) {
    const changed = this.#patch([], this.value, withValue(this.value, path, value));
    if (value !== undefined && !isEqual(valueAt(changed.value, path), value)) throw new EditRefused();
    return changed;
  }

  /**
   * Swaps an item of a list with the next one. Each takes its comments along.
   * @param {Path} path
   * @param {number} index
   * @returns {FlowText}
   */
  swap(path, index) {
    const list = this.#node(path);
    if (!YAML.isSeq(list)) throw new EditRefused();
    const [one, other] = [index, index + 1].map((at) => (list.flow ? this.#span(list.items[at]) : this.#lines(list, at)));
    const alias = this.#aliasesOf(one).find((found) => other[0] <= found.start && found.start < other[1]);
    if (alias) return this.#replace(alias.path, valueAt(this.value, alias.path)).swap(path, index);
    const swapped = this.text.slice(...other) + this.text.slice(one[1], other[0]) + this.text.slice(...one);
    return this.#verify(this.#spliced(one[0], other[1], swapped), path, (items) => items.splice(index, 2, items[index + 1], items[index]));
  }

  /**
   * @param {Path} path Of a mapping with one key, such as a step.
   * @param {string} name
   */
  rename(path, name) {
    const { key } = this.#node(path).items[0];
    return this.#verify(this.#spliced(key.range[0], key.range[1], inline(name, true)), path, (mapping) => {
      mapping[name] = mapping[key.value];
      delete mapping[key.value];
    });
  }

  /**
   * The text of an item of a list, as if it began in the first column.
   * @param {Path} path
   */
  source(path) {
    const node = this.#node(path);
    if (!node) return inline(valueAt(this.value, path), false);
    const [start, end] = this.#span(node);
    return this.text.slice(start, end).replace(new RegExp(`\n {0,${this.#column(start)}}`, "g"), "\n");
  }

  /**
   * @param {Path} path
   * @param {string} source As `source` returns it.
   */
  withSource(path, source) {
    const node = this.#node(path);
    if (!node) throw new EditRefused();
    const [start, end] = this.#span(node);
    const text = this.#spliced(start, end, source.trim().replace(/\n(?=.)/g, `\n${" ".repeat(this.#column(start))}`));
    const written = valueAt(new FlowText(text).value, path);
    if (!isObject(written)) throw new EditRefused();
    return this.#verify(text, path.slice(0, -1), (items) => (items[path[path.length - 1]] = written));
  }

  /**
   * Whether aliases elsewhere repeat a part of this value.
   * @param {Path} path
   */
  isShared(path) {
    const node = this.#node(path);
    return Boolean(node) && this.#aliasesOf(this.#span(node)).length > 0;
  }

  /**
   * Descends to the smallest values that differ.
   * @param {Path} path
   * @param {Value} before
   * @param {Value} after
   * @returns {FlowText}
   */
  #patch(path, before, after) {
    if (isEqual(before, after)) return this;
    const node = this.#node(path);
    const hasEntries = node?.items?.length > 0 && Object.keys(after ?? {}).length > 0;
    if (hasEntries && YAML.isSeq(node) && Array.isArray(after)) return this.#patchList(path, before, after);
    if (!hasEntries || !YAML.isMap(node) || !isObject(after)) return this.#replace(path, after);
    // In `[ name: value ]`, the mapping has no braces, and so no room for another key.
    const isBare = node.flow && this.text[node.range[0]] !== "{";
    if (isBare && !isEqual(Object.keys(before), Object.keys(after))) return this.#replace(path, after);
    /** @type {FlowText} */
    let changed = this;
    for (const [key, value] of Object.entries(after)) {
      changed = Object.hasOwn(before, key) ? changed.#patch([...path, key], before[key], value) : changed.#addPair(path, key, value);
    }
    for (const key of Object.keys(before)) {
      if (!Object.hasOwn(after, key)) changed = changed.#remove(path, key);
    }
    return changed;
  }

  /**
   * @param {Path} path
   * @param {Value[]} before
   * @param {Value[]} after
   */
  #patchList(path, before, after) {
    const shorter = Math.min(before.length, after.length);
    let sameAtEnd = 0;
    while (sameAtEnd < shorter && isEqual(before.at(-1 - sameAtEnd), after.at(-1 - sameAtEnd))) sameAtEnd += 1;
    const paired = shorter - sameAtEnd;
    /** @type {FlowText} */
    let changed = this;
    for (let at = 0; at < paired; at++) changed = changed.#patch([...path, at], before[at], after[at]);
    for (let at = paired; at < after.length - sameAtEnd; at++) changed = changed.#addItem(path, at, after[at]);
    for (let at = paired; at < before.length - sameAtEnd; at++) changed = changed.#remove(path, paired);
    return changed;
  }

  /**
   * @param {Path} path
   * @param {Value} value
   * @returns {FlowText}
   */
  #replace(path, value) {
    const [outer, key] = [path.slice(0, -1), path[path.length - 1]];
    const [parent, node] = [this.#node(outer), this.#node(path)];
    if (path.length === 0 || !node) throw new EditRefused();
    let [start, end] = this.#span(node);
    let written = inline(value, Boolean(parent.flow));
    if (YAML.isMap(parent) && !parent.flow) {
      const [keyStart, keyEnd] = this.#pair(parent, key).key.range;
      const isScalarForScalar = YAML.isScalar(node) && start < end && (typeof value !== "object" || value === null);
      if (!isScalarForScalar) {
        start = this.text.indexOf(":", keyEnd) + 1;
        end = Math.max(start, end);
        written = afterKey(String(key), value, this.#column(keyStart));
      }
    }
    return this.#verify(this.#splicedKeepingComments(start, end, written), outer, (entries) => (entries[key] = value));
  }

  /**
   * @param {Path} path
   * @param {string} key
   * @param {Value} value
   */
  #addPair(path, key, value) {
    const mapping = this.#node(path);
    const first = this.#span(mapping.items[0])[0];
    const column = this.#column(first);
    const written = mapping.flow ? `${inline(key, true)}: ${inline(value, true)}` : pair(key, value, column);
    const separator = mapping.flow ? ", " : `\n${" ".repeat(column)}`;
    const isLeading = LEADING_KEYS.includes(key) && path[0] === "do";
    // The steps stay the last part of a flow.
    const steps = path.length === 0 ? mapping.items.indexOf(this.#pair(mapping, "do")) : -1;
    const last = this.#span(mapping.items.at(steps > 0 ? steps - 1 : -1))[1];
    const end = mapping.flow ? last : this.#lineEnd(last);
    const text = isLeading ? this.#spliced(first, first, written + separator) : this.#spliced(end, end, separator + written);
    return this.#verify(text, path, (entries) => (entries[key] = value));
  }

  /**
   * @param {Path} path
   * @param {number} index
   * @param {Value} value
   */
  #addItem(path, index, value) {
    const list = this.#node(path);
    const neighbour = Math.max(0, index - 1);
    const [start, end] = list.flow ? this.#span(list.items[neighbour]) : this.#lines(list, neighbour);
    const column = list.flow ? 0 : this.#column(this.#dash(list, 0));
    const written = list.flow ? inline(value, true) : " ".repeat(column) + item(value, column);
    const separator = list.flow ? ", " : "\n";
    const text = index === 0 ? this.#spliced(start, start, written + separator) : this.#spliced(end, end, separator + written);
    return this.#verify(text, path, (items) => items.splice(index, 0, value));
  }

  /**
   * Removes one of several entries. Only an item of a list takes its comments with it.
   * @param {Path} path
   * @param {string | number} key
   * @returns {FlowText}
   */
  #remove(path, key) {
    const parent = this.#node(path);
    const index = typeof key === "number" ? key : parent.items.indexOf(this.#pair(parent, key));
    const [start, end] = this.#span(parent.items[index]);
    const [alias] = this.#aliasesOf([start, end]);
    if (alias) return this.#replace(alias.path, valueAt(this.value, alias.path)).#remove(path, key);
    const lineStart = start - this.#column(start);
    let text;
    if (!parent.flow && typeof key === "number") {
      const [first, last] = this.#lines(parent, key);
      text = this.#spliced(first, last + 1, "");
    } else if (!parent.flow && this.text.slice(lineStart, start).trim() === "") {
      text = this.#splicedKeepingComments(lineStart, this.#lineEnd(end) + 1, "");
    } else if (index + 1 < parent.items.length) {
      text = this.#splicedKeepingComments(start, this.#span(parent.items[index + 1])[0], "");
    } else {
      text = this.#splicedKeepingComments(this.#span(parent.items[index - 1])[1], end, "");
    }
    return this.#verify(text, path, (entries) => (typeof key === "number" ? entries.splice(key, 1) : delete entries[key]));
  }

  /**
   * @param {string} text
   * @param {Path} path
   * @param {(collection: Value) => unknown} change Does to the collection at `path` what the splice is meant to do.
   */
  #verify(text, path, change) {
    // In this copy, an alias is the same object as its anchor.
    const intended = this.#document.toJS(EXPANSION);
    change(valueAt(intended, path));
    const changed = new FlowText(text);
    if (!isEqual(changed.value, intended)) throw new EditRefused();
    return changed;
  }

  /**
   * @param {number} start
   * @param {number} end
   * @param {string} written
   */
  #spliced(start, end, written) {
    return this.text.slice(0, start) + written + this.text.slice(end);
  }

  /**
   * Comments in the replaced text move to lines of their own above it.
   * @param {number} start
   * @param {number} end
   * @param {string} written
   */
  #splicedKeepingComments(start, end, written) {
    const all = this.text.slice(start, end).includes("#") ? findComments([...new YAML.Parser().parse(this.text)]) : [];
    const lineStart = start - this.#column(start);
    const indent = " ".repeat(Math.max(0, this.text.slice(lineStart).search(/\S/)));
    const kept = all.filter(({ offset }) => start <= offset && offset < end).map(({ source }) => `${indent}${source}\n`);
    return this.#spliced(lineStart, end, kept.join("") + this.text.slice(lineStart, start) + written);
  }

  /**
   * The aliases outside a span of the text whose anchors are inside it.
   * @param {[number, number]} span
   */
  #aliasesOf([start, end]) {
    /** @type {{ start: number, path: Path }[]} */
    const found = [];
    const isInside = (/** @type {Node} */ node) => start <= node.range[0] && node.range[0] < end;
    /** @type {(node: Node, path: Path) => void} */
    const search = (node, path) => {
      if (YAML.isAlias(node) && !isInside(node) && isInside(node.resolve(this.#document))) found.push({ start: node.range[0], path });
      for (const [at, entry] of (node?.items ?? []).entries()) {
        if (YAML.isPair(entry)) search(entry.value, [...path, String(entry.key?.value)]);
        else search(entry, [...path, at]);
      }
    };
    if (this.text.slice(start, end).includes("&")) search(this.#document.contents, []);
    return found;
  }

  /**
   * `undefined` below an alias.
   * @param {Path} path
   * @returns {Node}
   */
  #node(path) {
    let node = this.#document.contents;
    for (const key of path) node = YAML.isMap(node) ? this.#pair(node, key)?.value : node?.items?.[key];
    return node;
  }

  /**
   * @param {Node} mapping
   * @param {string | number} key
   * @returns {Node}
   */
  #pair(mapping, key) {
    return mapping.items.find((/** @type {Node} */ entry) => String(entry.key?.value) === key);
  }

  /**
   * Without the comments and empty lines that follow, which the library counts as part of a block.
   * @param {Node} node
   * @returns {[number, number]}
   */
  #span(node) {
    if (YAML.isPair(node)) return [node.key.range[0], this.#span(node.value ?? node.key)[1]];
    const [start, end] = node.range;
    if (node.items && !node.flow) return [start, this.#span(node.items.at(-1))[1]];
    return [start, start + this.text.slice(start, end).trimEnd().length];
  }

  /**
   * The whole lines of an item of a block, without the last line break. It has the comments directly above it, and those below it that are
   * indented further than its dash, such as an argument that is commented out.
   * @param {Node} list
   * @param {number} index
   * @returns {[number, number]}
   */
  #lines(list, index) {
    const dash = this.#dash(list, index);
    const earliest = index > 0 ? this.#itemEnd(list, index - 1) : 0;
    let start = dash - this.#column(dash);
    while (start > earliest) {
      const above = start - 1 - this.#column(start - 1);
      if (above < earliest || !this.text.slice(above, start).trimStart().startsWith("#")) break;
      start = above;
    }
    return [start, this.#itemEnd(list, index)];
  }

  /**
   * @param {Node} list
   * @param {number} index
   */
  #itemEnd(list, index) {
    const end = this.#lineEnd(this.#span(list.items[index])[1]);
    const deeperComments = new RegExp(`^(?:\\n {${this.#column(this.#dash(list, index)) + 1},}#.*)*`);
    return end + (deeperComments.exec(this.text.slice(end))?.[0].length ?? 0);
  }

  /**
   * @param {Node} list
   * @param {number} index
   * @returns {number}
   */
  #dash(list, index) {
    const tokens = list.srcToken.items.flatMap((/** @type {Node} */ entry) => entry.start);
    return tokens.filter((/** @type {Node} */ token) => token.type === "seq-item-ind")[index].offset;
  }

  /** @param {number} offset */
  #column(offset) {
    return offset === 0 ? 0 : offset - this.text.lastIndexOf("\n", offset - 1) - 1;
  }

  /** @param {number} offset */
  #lineEnd(offset) {
    const end = this.text.indexOf("\n", offset);
    return end < 0 ? this.text.length : end;
  }
}

/**
 * @param {Node} token Of the parser, or a list of them.
 * @returns {{ offset: number, source: string }[]}
 */
function findComments(token) {
  if (typeof token !== "object" || token === null) return [];
  return token.type === "comment" ? [token] : Object.values(token).flatMap(findComments);
}
