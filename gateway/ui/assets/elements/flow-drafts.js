// Lists the drafts of flows that this browser keeps for the user: see builder/draft.js.

const PREFIX = "spalla-draft:";

class FlowDrafts extends HTMLElement {
  async connectedCallback() {
    const drafts = Object.keys(localStorage).sort().flatMap((key) => this.#read(key) ?? []);
    if (drafts.length === 0) return;
    // The parser is large, and most visits of the page do not need it.
    const { FlowText } = await import("./builder/flow-text.js");
    const template = /** @type {HTMLTemplateElement} */ (this.querySelector("template"));
    for (const { address, text } of drafts) {
      const row = /** @type {DocumentFragment} */ (template.content.cloneNode(true));
      const head = new FlowText(text).value?.document;
      row.querySelector("a")?.setAttribute("href", address);
      if (head?.title) row.querySelector("strong")?.replaceChildren(String(head.title));
      this.querySelector("ul")?.append(row);
    }
    this.hidden = false;
  }

  /** @param {string} key */
  #read(key) {
    const own = `${PREFIX}${JSON.stringify([this.dataset.mesh, this.dataset.user]).slice(0, -1)},`;
    const [, quoted, version] = (key.startsWith(own) && /^(".*")\]:(\S*) /.exec(key.slice(own.length))) || [];
    if (!quoted) return undefined;
    /** @type {string} */
    const subject = JSON.parse(quoted);
    const query = subject.startsWith("new:") ? ["from", subject.slice("new:".length)] : ["flow", `${subject}:${version}`];
    return { address: query[1] ? `/flows/edit?${new URLSearchParams([query])}` : "/flows/edit", text: localStorage.getItem(key) ?? "" };
  }
}

customElements.define("flow-drafts", FlowDrafts);
