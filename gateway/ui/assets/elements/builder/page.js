// The words and icons that `parts/builder.html` passes to the builder, and the making of elements.

/** @typedef {Node | string | false | null | undefined} Child */

const PARTS = /** @type {HTMLTemplateElement} */ (document.querySelector("#builder-parts")).content;
const WORDS = new Map([...PARTS.querySelectorAll("[data-word]")].map((part) => [part.getAttribute("data-word"), part.textContent ?? ""]));

/**
 * The message `builder-KEY`. Fluent leaves a variable that the template has not passed as `{$name}`.
 * @param {string} key
 * @param {Record<string, string | number>} [values]
 */
export function word(key, values = {}) {
  const text = WORDS.get(key);
  if (text === undefined) throw new Error(`parts/builder.html lacks the word ${key}`);
  return text.replace(/\{\$(\w+)\}/g, (_, name) => String(values[name]));
}

/**
 * For names that come from data, of which only the usual ones have a message.
 * @param {string} key
 */
export function knownWord(key) {
  return WORDS.get(key.replaceAll(".", "-"));
}

/** @param {string} name */
export function icon(name) {
  return /** @type {Element} */ (PARTS.querySelector(`[data-icons] > .lucide-${name}`)).cloneNode(true);
}

/**
 * The logo of a connector's product, if there is one.
 * @param {string} connector
 */
export function logo(connector) {
  return PARTS.querySelector(`[data-connector="${CSS.escape(connector)}"] > *`)?.cloneNode(true);
}

/**
 * @template {keyof HTMLElementTagNameMap} Name
 * @param {Name} name
 * @param {Record<string, string | number | boolean | undefined | ((event: any) => unknown)>} attributes `false` leaves one out; `onclick` listens.
 * @param {Child[]} children
 */
export function make(name, attributes, ...children) {
  const made = document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) {
    if (typeof value === "function") made.addEventListener(key.slice(2), value);
    else if (value !== undefined && value !== false) made.setAttribute(key, value === true ? "" : String(value));
  }
  made.append(...present(children));
  return made;
}

/** @param {Child[]} children */
export function present(children) {
  return /** @type {(Node | string)[]} */ (children.filter(Boolean));
}

/**
 * @param {string} symbol
 * @param {string} label
 * @param {Parameters<typeof make>[1]} attributes
 */
export function iconButton(symbol, label, attributes) {
  return make("button", { type: "button", class: "plain small icon-button", "aria-label": label, title: label, ...attributes }, icon(symbol));
}

/**
 * Replaces the content of an element. The control that had the focus gets it back, by its id.
 * @param {Element} parent
 * @param {Child[]} children
 */
export function redraw(parent, children) {
  const focused = parent.contains(document.activeElement) ? document.activeElement?.id : "";
  parent.replaceChildren(...present(children));
  if (focused) document.getElementById(focused)?.focus({ preventScroll: true });
}

/**
 * Replaces everything beside an element, which keeps its focus and its caret.
 * @param {Element} kept
 * @param {Element[]} elements
 * @param {Element | null} counterpart The one of `elements` that `kept` stands in for.
 */
export function replaceSiblings(kept, elements, counterpart) {
  for (const sibling of [...(kept.parentElement?.children ?? [])].filter((child) => child !== kept)) sibling.remove();
  const place = counterpart ? elements.indexOf(counterpart) : elements.length;
  kept.before(...elements.slice(0, place));
  kept.after(...elements.slice(place + 1));
}
