// Follows the verification of the records until it has ended, and then saves the export if one was asked for.

const POLL_INTERVAL = 400;

class AuditProof extends HTMLElement {
  async connectedCallback() {
    for (let link; (link = this.querySelector("[data-again]")) instanceof HTMLAnchorElement; ) {
      await new Promise((resume) => setTimeout(resume, POLL_INTERVAL));
      try {
        const response = await fetch(`/audit/proof${link.search}`, { headers: { accept: "text/html" } });
        // The whole page has the reason, or leads to the login.
        if (!response.ok || response.redirected) return location.replace(link.href);
        this.show(new DOMParser().parseFromString(await response.text(), "text/html").body);
      } catch {
        // The gateway is not reachable, which the page shows.
      }
    }
    // Each export is recorded, so “Back” and a reload must not repeat it.
    const file = this.querySelector("[download]");
    if (!(file instanceof HTMLAnchorElement) || history.state?.isExported) return;
    history.replaceState({ isExported: true }, "");
    file.click();
  }

  /**
   * While only the bars change, the rest stays: a screen reader would read it again.
   * @param {HTMLElement} current
   */
  show(current) {
    const [bars, newBars] = [this, current].map((part) => [...part.querySelectorAll("progress")]);
    const [address, newAddress] = [this, current].map((part) => part.querySelector("[data-again]")?.getAttribute("href"));
    if (bars.length === newBars.length && address === newAddress) bars.forEach((bar, index) => (bar.value = newBars[index].value));
    else this.replaceChildren(...current.children);
  }
}

customElements.define("audit-proof", AuditProof);
