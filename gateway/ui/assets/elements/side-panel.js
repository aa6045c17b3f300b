// Shows the page of a link with `data-panel` beside the current one. Its forms are sent in place, and its parts with `data-live` stay current.

/** @typedef {HTMLElement & { refreshAfterSave(): void, isUsed(part: Element): boolean, morph(part: Element, current: Element): void }} LivePage */

// Changes within this time are read together.
const PAUSE = 300;
const RETRY_TIME = 3000;
const REQUEST_TIME_MAX = 30_000;

/**
 * A control plane takes the mesh of a request from its referrer (mesh_choice.rs).
 * @param {string} address
 */
function withMesh(address) {
  const [target, mesh] = [new URL(address), new URLSearchParams(location.search).get("remote")];
  if (mesh) target.searchParams.set("remote", mesh);
  return target.href;
}

class SidePanel extends HTMLElement {
  address = "";
  /** Counts what was asked for, so that a slow response does not replace a later one. */
  turn = 0;
  /** @type {HTMLElement | null} */
  opener = null;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  planned;
  isLoading = false;

  get page() {
    return /** @type {LivePage} */ (this.closest("live-page"));
  }

  get content() {
    return /** @type {HTMLElement} */ (this.querySelector(".panel-content"));
  }

  connectedCallback() {
    document.addEventListener("click", (event) => this.follow(event));
    // After the listeners that may stop a form.
    window.addEventListener("submit", (event) => this.submit(event));
    document.addEventListener("keydown", (event) => event.key === "Escape" && !document.querySelector("dialog[open]") && this.close());
    this.querySelector(".close")?.addEventListener("click", () => this.close());
    this.page.addEventListener("topics-changed", (event) => this.changed(/** @type {CustomEvent<string[] | null>} */ (event).detail));
    this.page.addEventListener("poll", () => ("remote" in this.page.dataset || this.content.querySelector("[data-poll]")) && this.changed(null));
  }

  /** @param {MouseEvent} event */
  follow(event) {
    const link = event.target instanceof Element ? event.target.closest("a[data-panel]") : null;
    if (!link || event.defaultPrevented || event.metaKey || event.ctrlKey || event.shiftKey || event.altKey) return;
    event.preventDefault();
    if (!this.contains(link)) this.opener = /** @type {HTMLElement} */ (link);
    // A link on a floor plan is SVG, whose `href` is no text.
    this.open(new URL(link.getAttribute("href") ?? "", location.href).href);
  }

  /** @param {string} address */
  async open(address) {
    const turn = ++this.turn;
    try {
      const response = await fetch(address, { headers: { accept: "text/html" } });
      const page = await parse(response);
      if (turn !== this.turn) return;
      if (!response.ok || !page.querySelector(".frame")) return location.assign(address);
      this.show(response.url, page);
    } catch {
      location.assign(address);
    }
  }

  /** @param {SubmitEvent} event */
  async submit(event) {
    const form = event.target;
    if (!(form instanceof HTMLFormElement) || !this.contains(form) || event.defaultPrevented) return;
    const attribute = (/** @type {string} */ name) => event.submitter?.getAttribute(`form${name}`) ?? form.getAttribute(name);
    if (attribute("method")?.toLowerCase() !== "post") return;
    event.preventDefault();
    if (this.ariaBusy === "true") return;
    const fields = new FormData(form, event.submitter);
    const body = attribute("enctype") === "multipart/form-data" ? fields : new URLSearchParams([...fields].map(([name, value]) => [name, String(value)]));
    const turn = ++this.turn;
    this.ariaBusy = "true";
    try {
      const response = await fetch(new URL(attribute("action") ?? "", this.address), { method: "POST", body, referrer: withMesh(this.address), headers: { accept: "text/html" } });
      const page = await parse(response);
      const problem = page.querySelector("main > [data-problem]");
      const isElsewhere = new URL(response.url).pathname === location.pathname || !page.querySelector(".frame");
      if (response.redirected && isElsewhere) return location.assign(response.url);
      if (problem || !page.querySelector(".frame")) this.refuse(form, problem?.textContent ?? this.dataset.unknown);
      else if (turn === this.turn) this.show(response.redirected ? response.url : this.address, page);
      this.page.refreshAfterSave();
    } catch {
      this.refuse(form, this.dataset.unknown);
    } finally {
      this.ariaBusy = "false";
    }
  }

  /**
   * Keeps the form as it was filled, and makes it usable again.
   * @param {HTMLFormElement} form
   * @param {string | undefined} reason
   */
  refuse(form, reason) {
    this.content.querySelector("[data-not-sent]")?.remove();
    const notice = Object.assign(document.createElement("p"), { className: "banner bad", role: "alert", textContent: reason });
    notice.dataset.notSent = "";
    form.before(notice);
    notice.scrollIntoView({ block: "nearest" });
    form.dispatchEvent(new Event("refused"));
  }

  /**
   * @param {string} address
   * @param {Document} page
   */
  show(address, page) {
    this.address = address;
    addMissingFiles(page);
    this.content.replaceChildren(...(contentOf(page)?.children ?? []));
    this.ariaLabel = this.content.querySelector("h1")?.textContent ?? page.title;
    this.hidden = false;
    this.scrollTop = 0;
    /** @type {HTMLElement} */ (this.content.querySelector("[aria-invalid=true]") ?? this).focus();
    if (document.activeElement === this) this.content.querySelector("form [role=alert]")?.scrollIntoView({ block: "center" });
  }

  close() {
    if (this.hidden) return;
    this.turn++;
    this.hidden = true;
    this.content.replaceChildren();
    this.opener?.focus();
  }

  /** @param {string[] | null} topics  null if everything may have changed */
  changed(topics) {
    const concerns = (/** @type {HTMLElement} */ part) => topics === null || part.dataset.live?.split(" ").some((topic) => topics.includes(topic));
    if (this.planned === undefined && this.liveParts().some(concerns)) this.planned = setTimeout(() => this.update(), PAUSE);
  }

  liveParts() {
    return [.../** @type {NodeListOf<HTMLElement>} */ (this.content.querySelectorAll("[data-live]"))];
  }

  async update() {
    this.planned = undefined;
    // One request at a time: a slow response must not bring an older state back.
    if (this.isLoading) return this.changed(null);
    const turn = this.turn;
    const unused = () => this.liveParts().filter((part) => !this.page.isUsed(part));
    // A part that is in use gets its change afterwards.
    if (unused().length < this.liveParts().length) this.changed(null);
    if (unused().length === 0) return;
    const page = await this.load();
    if (!page || turn !== this.turn) return;
    contentOf(page);
    for (const part of unused()) {
      const current = page.getElementById(part.id);
      if (current) this.page.morph(part, current);
    }
  }

  /**
   * Plans another attempt after a failure, because a change is reported only once.
   * @returns {Promise<Document | null>}
   */
  async load() {
    this.isLoading = true;
    try {
      const response = await fetch(this.address, { headers: { accept: "text/html" }, signal: AbortSignal.timeout(REQUEST_TIME_MAX) });
      if (response.ok) return await parse(response);
      if (response.status < 500 && response.status !== 429) return null;
    } catch {
      // As after an error of the server.
    } finally {
      this.isLoading = false;
    }
    this.planned ??= setTimeout(() => this.update(), RETRY_TIME);
    return null;
  }
}

/**
 * @param {Response} response
 * @returns {Promise<Document>}
 */
async function parse(response) {
  return new DOMParser().parseFromString(await response.text(), "text/html");
}

/**
 * Removes from a page what the one behind the panel shows already.
 * @param {Document} page
 * @returns {Element | null}
 */
function contentOf(page) {
  page.querySelectorAll("main :is(#guidance, .page-only, .back)").forEach((part) => part.remove());
  return page.querySelector("main");
}

/** @param {Document} page */
function addMissingFiles(page) {
  for (const file of page.querySelectorAll("link[rel=stylesheet], script[type=module]")) {
    const name = file.localName === "link" ? "href" : "src";
    if (document.head.querySelector(`[${name}="${CSS.escape(file.getAttribute(name) ?? "")}"]`)) continue;
    // A script that a parser has made does not run.
    const copy = document.createElement(file.localName);
    for (const { name, value } of file.attributes) copy.setAttribute(name, value);
    document.head.append(copy);
  }
}

customElements.define("side-panel", SidePanel);
