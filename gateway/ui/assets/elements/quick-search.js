// The search of the frame: Ctrl+K and / open a dialog that shows the results of the page /find while somebody types. Each result is a link,
// so Enter leads to a page and changes nothing.

import { isWriting } from "./scanner-keys.js";

// A search waits for a pause in the typing.
const TYPING_PAUSE_MS = 80;
// A key that follows another so soon can be a part of a scanned code.
const SCAN_PAUSE_MS = 400;
const ANSWER_WAIT_MAX_MS = 10_000;

/**
 * Whether keys write something here.
 * @param {EventTarget | undefined} target
 */
function takesText(target) {
  return target instanceof HTMLElement && (target.isContentEditable || target.matches("input, textarea, select"));
}

class QuickSearch extends HTMLElement {
  /** @type {AbortController | undefined} The request for the newest text. */
  request;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  planned;
  /** The text that the shown results belong to. @type {string | null} */
  answered = null;
  /** Enter was pressed before the results were there. */
  followsFirst = false;
  lastWrittenAt = -Infinity;

  get dialog() {
    return /** @type {HTMLDialogElement} */ (this.querySelector("dialog"));
  }

  get field() {
    return /** @type {HTMLInputElement} */ (this.querySelector("input"));
  }

  get list() {
    return /** @type {HTMLElement} */ (this.querySelector("[role=listbox]"));
  }

  get status() {
    return /** @type {HTMLElement} */ (this.querySelector(".find-status"));
  }

  get options() {
    return [...this.list.querySelectorAll("a")];
  }

  connectedCallback() {
    const button = /** @type {HTMLAnchorElement} */ (this.querySelector(":scope > a"));
    button.ariaHasPopup = "dialog";
    button.addEventListener("click", (event) => {
      if (event.ctrlKey || event.metaKey || event.shiftKey) return;
      event.preventDefault();
      this.open();
    });
    // On the window, so that the scanners and editors of a page get each key first.
    addEventListener("keydown", (event) => this.handleShortcut(event));
    this.field.addEventListener("input", () => this.plan());
    this.field.addEventListener("keydown", (event) => this.handleKey(event));
    this.querySelector(".asked button")?.addEventListener("click", () => this.dialog.close());
    this.list.addEventListener("click", () => this.dialog.close());
    // The page below must not take what is typed here for a scan.
    this.dialog.addEventListener("keydown", (event) => event.stopPropagation());
    this.dialog.addEventListener("close", () => this.cancel());
  }

  /** @param {KeyboardEvent} event */
  handleShortcut(event) {
    // A browser that fills a form sends events without a key.
    if (!event.key) return;
    const isInField = takesText(event.composedPath()[0]);
    const followsKey = event.timeStamp - this.lastWrittenAt < SCAN_PAUSE_MS;
    if (isWriting(event) && !isInField && !event.ctrlKey && !event.metaKey) this.lastWrittenAt = event.timeStamp;
    if (event.defaultPrevented || event.altKey || followsKey || document.querySelector("dialog[open]")) return;
    const hasControl = event.ctrlKey || event.metaKey;
    const isControlK = hasControl && !event.shiftKey && event.key.toLowerCase() === "k";
    // A page with a scanner moves the focus into its field for each key.
    const isSlash = event.key === "/" && !hasControl && !isInField && !takesText(document.activeElement ?? undefined);
    if (!isControlK && !isSlash) return;
    event.preventDefault();
    this.open();
  }

  open() {
    this.field.value = "";
    this.show(null, [], []);
    this.dialog.showModal();
    this.field.focus();
    this.search();
  }

  cancel() {
    clearTimeout(this.planned);
    this.request?.abort();
    this.followsFirst = false;
  }

  plan() {
    this.cancel();
    this.planned = setTimeout(() => this.search(), TYPING_PAUSE_MS);
  }

  async search() {
    const text = this.field.value;
    const request = new AbortController();
    this.request = request;
    try {
      const signal = AbortSignal.any([request.signal, AbortSignal.timeout(ANSWER_WAIT_MAX_MS)]);
      const response = await fetch(`/find?${new URLSearchParams({ text, brief: "true" })}`, { headers: { accept: "text/html" }, signal });
      const page = new DOMParser().parseFromString(await response.text(), "text/html");
      if (request.signal.aborted) return;
      const found = page.getElementById("found");
      if (!found) throw new Error("the answer has no results");
      this.show(text, [...found.children], [...(page.getElementById("find-notes")?.children ?? [])]);
      if (this.followsFirst) this.follow();
    } catch {
      if (request.signal.aborted) return;
      // The results for an earlier text would pass for those of this one.
      this.show(null, [], [Object.assign(document.createElement("p"), { className: "banner bad", textContent: this.dataset.failed })]);
    }
    this.followsFirst = false;
  }

  /**
   * @param {string | null} text
   * @param {Element[]} groups
   * @param {Element[]} notes
   */
  show(text, groups, notes) {
    this.answered = text;
    this.list.replaceChildren(...groups);
    this.status.replaceChildren(...notes);
    for (const group of groups) {
      group.role = "group";
      group.querySelector("h2")?.setAttribute("aria-hidden", "true");
    }
    this.options.forEach((option, index) => Object.assign(option, { id: `find-option-${index}`, role: "option", tabIndex: -1 }));
    this.list.hidden = groups.length === 0;
    this.list.scrollTop = 0;
    this.field.ariaExpanded = String(groups.length > 0);
    // Enter follows no link that only searches elsewhere, unless somebody has chosen it.
    this.select(text ? this.options.find((option) => !option.matches(".further")) : undefined);
  }

  /** @param {HTMLAnchorElement | undefined} chosen */
  select(chosen) {
    for (const option of this.options) option.ariaSelected = String(option === chosen);
    if (chosen) this.field.setAttribute("aria-activedescendant", chosen.id);
    else this.field.removeAttribute("aria-activedescendant");
  }

  follow() {
    this.options.find((option) => option.ariaSelected === "true")?.click();
  }

  /** @param {KeyboardEvent} event */
  handleKey(event) {
    if (event.isComposing) return;
    if (event.key === "Enter") {
      event.preventDefault();
      if (this.answered === this.field.value) return this.follow();
      this.cancel();
      this.followsFirst = true;
      this.search();
    } else if (event.key === "ArrowDown" || event.key === "ArrowUp") {
      event.preventDefault();
      const { options } = this;
      const current = options.findIndex((option) => option.ariaSelected === "true");
      const next = event.key === "ArrowDown" ? options[(current + 1) % options.length] : options.at(Math.max(current, 0) - 1);
      this.select(next);
      next?.scrollIntoView({ block: "nearest" });
    }
  }
}

customElements.define("quick-search", QuickSearch);
