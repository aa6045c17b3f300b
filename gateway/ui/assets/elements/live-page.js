// Keeps a page current over one stream of changes (GET /api/v1/changes).
//
// - An element with `data-live="visits work-items"` and an id is replaced when one of these topics changes.
//   It comes from the same page, or from the one in `data-source` of this element.
// - With `data-poll`, it is also replaced every ten seconds: the changes of other buildings are not in the stream.
// - Without a sign of life for two seconds, the page is marked as old, and buttons with `data-opens` stop working.
// - While reads fail or hang, it is marked as old too. Its buttons stay: a lockdown must not depend on a list.
// - With `data-remote` on this element, the stream is that of a control plane, and goes on without the mesh. So all parts are polled.
// - Nothing moves below a finger: while a part is being used, its changes wait behind a button, or until it is at rest.

import { clockTime } from "./times.js";

const SILENCE_MAX = 2000;
// A part that was touched this long ago is no longer in use.
const USE_TIME = 4000;
const POLL_INTERVAL = 10000;
const REMOTE_POLL_INTERVAL = 5000;
// The page is old if a read has not succeeded after this time.
const DELAY_MAX = 5000;
// Changes within this time are read together.
const PAUSE = 150;
const RETRY_TIME = 3000;
// A request that hangs would hold up all later changes.
const REQUEST_TIME_MAX = 30000;
// A form or link that has not replaced the page after this time was a download, or was cancelled.
const LEAVE_TIME = 30000;

class LivePage extends HTMLElement {
  connectedCallback() {
    if ("browserZone" in this.dataset) this.useBrowserZone();
    this.lost = document.createElement("p");
    this.lost.className = "lost banner warn";
    this.lost.setAttribute("role", "status");
    this.append(this.lost);
    this.used = new WeakMap();
    this.outdated = new Set();
    this.waiting = new Set();
    this.changed = new WeakSet();
    this.addEventListener("change", (event) => this.changed.add(event.target));
    for (const kind of ["pointerdown", "pointermove", "keydown", "scroll"]) {
      this.addEventListener(kind, (event) => this.use(event.target), { passive: true, capture: true });
    }
    this.addEventListener("click", (event) => {
      if (event.target.closest?.("[data-print]")) window.print();
    });
    window.addEventListener("beforeunload", () => (this.leftAt = Date.now()));
    window.addEventListener("pageshow", () => (this.leftAt = 0));
    this.loaded = Date.now();
    this.readAt = this.loaded;
    this.isRemote = "remote" in this.dataset;
    const [polled, interval] = this.isRemote ? [".frame [data-live]", REMOTE_POLL_INTERVAL] : [".frame [data-poll]", POLL_INTERVAL];
    this.connect();
    this.timer = setInterval(() => {
      this.check();
      this.resume();
    }, 500);
    this.poll = setInterval(() => {
      const parts = [...this.querySelectorAll(polled)].filter((part) => !this.isUsed(part));
      this.replace(parts.map((part) => part.id));
      this.dispatchEvent(new Event("poll"));
    }, interval);
  }

  disconnectedCallback() {
    this.stream?.close();
    clearInterval(this.timer);
    clearInterval(this.poll);
  }

  // Buildings in several time zones: the page shows the time of the person who reads it.
  useBrowserZone() {
    const cookie = `spalla_zone=${Intl.DateTimeFormat().resolvedOptions().timeZone}`;
    if (document.cookie.split("; ").includes(cookie)) return;
    document.cookie = `${cookie}; path=/; max-age=31536000; samesite=lax`;
    // Not if the browser refuses cookies.
    if (document.cookie.split("; ").includes(cookie)) location.reload();
  }

  connect() {
    this.stream = new EventSource("/api/v1/changes");
    this.stream.addEventListener("beat", (event) => this.beat(JSON.parse(event.data)));
    this.stream.addEventListener("changed", (event) => this.refresh(JSON.parse(event.data).topics));
    this.stream.addEventListener("device", () => this.refresh(["device-states"]));
    // The browser repeats a broken connection by itself, but not after an error response.
    this.stream.onerror = () => {
      if (this.stream.readyState === EventSource.CLOSED) setTimeout(() => this.isConnected && this.connect(), 1000);
    };
  }

  beat(state) {
    const wasLost = this.isStale();
    this.heard = Date.now();
    document.documentElement.classList.toggle("is-stale", false);
    // What changed before the stream began, or while it was away, is not in it.
    if (wasLost) this.refresh(null);
  }

  isStale() {
    return !this.heard || Date.now() - this.heard > SILENCE_MAX;
  }

  check() {
    // A stream that never began leaves the page as old as its loading.
    const heard = this.heard ?? this.loaded;
    const isSilent = Date.now() - heard > SILENCE_MAX;
    const isBehind = Date.now() - (this.awaitedSince ?? Infinity) > DELAY_MAX;
    document.documentElement.classList.toggle("is-behind", isBehind);
    if (!isSilent && !isBehind) return;
    const asOf = this.isRemote ? this.readAt : Math.min(heard, this.awaitedSince ?? Infinity);
    const time = clockTime(asOf, this.dataset.zone, "medium");
    this.lost.textContent = (isSilent ? this.dataset.lost : this.dataset.behind).replace("%", time);
    if (isSilent) document.documentElement.classList.add("is-stale");
  }

  use(target) {
    this.lastUse = Date.now();
    const part = target.closest?.("[data-live]");
    if (part) this.used.set(part, Date.now());
  }

  // Somebody who has saved a form expects its result at once.
  refreshAfterSave() {
    this.used = new WeakMap();
    this.lastUse = 0;
    this.refresh(null);
  }

  // `data-steady`: its changes move nothing. `data-shifts`: it moves what is below, so it waits until the whole page is at rest.
  isUsed(part) {
    if ("steady" in part.dataset) return false;
    const at = "shifts" in part.dataset ? this.lastUse : this.used.get(part);
    return Date.now() - (at ?? 0) < USE_TIME || part.contains(document.activeElement);
  }

  // `topics` is null if everything may have changed.
  refresh(topics) {
    this.dispatchEvent(new CustomEvent("topics-changed", { detail: topics }));
    const concerns = (part) => topics === null || part.dataset.live.split(" ").some((topic) => topics.includes(topic));
    const parts = [...this.querySelectorAll(".frame [data-live]")].filter(concerns);
    const used = parts.filter((part) => this.isUsed(part));
    used.forEach((part) => this.waiting.add(part.id));
    used.filter((part) => !("shifts" in part.dataset)).forEach((part) => this.offer(part));
    this.replace(parts.filter((part) => !used.includes(part)).map((part) => part.id));
  }

  // Shows the waiting changes of the parts that have come to rest. A mouse on a button is about to press it.
  resume() {
    if (this.waiting.size === 0) return;
    const isAimedAt = (part) => part.previousElementSibling?.classList.contains("waiting-changes") && part.querySelector("button:hover");
    const parts = [...this.querySelectorAll(".frame [data-live]")].filter((part) => this.waiting.has(part.id) && !this.isUsed(part) && !isAimedAt(part));
    this.replace(parts.map((part) => part.id));
  }

  offer(part) {
    if (part.previousElementSibling?.classList.contains("waiting-changes")) return;
    const button = document.createElement("button");
    button.type = "button";
    button.className = "waiting-changes";
    button.textContent = this.dataset.changes;
    button.addEventListener("click", () => {
      // One change can be reported several times. The later reports must not bring the button back.
      this.used.delete(part);
      this.replace([part.id, ...this.waiting]);
    });
    part.before(button);
  }

  // Reads the page again and takes over the parts with these ids. One request at a time: changes that arrive meanwhile cause one more.
  async replace(ids) {
    for (const id of ids) {
      this.waiting.delete(id);
      this.outdated.add(id);
    }
    if (this.loading || this.outdated.size === 0) return;
    this.loading = true;
    while (this.outdated.size > 0) {
      await new Promise((resume) => setTimeout(resume, PAUSE));
      const wanted = [...this.outdated];
      this.outdated.clear();
      // Without the kept answer to a form (see form_responses.rs): it has the states of that time.
      const address = new URL(this.dataset.source ?? location.href, location.href);
      address.searchParams.delete("shown");
      const askedAt = Date.now();
      this.awaitedSince ??= askedAt;
      try {
        const response = await fetch(address, { headers: { accept: "text/html" }, signal: AbortSignal.timeout(REQUEST_TIME_MAX) });
        // The session has ended: the login leads back to this page.
        if (response.redirected) return this.leave(() => location.reload());
        // The mesh no longer allows the control plane to see this, and the whole page says so.
        if (response.status === 403 && this.isRemote) return this.leave(() => location.reload());
        // Somebody else has logged in, in another tab, or the person has lost the role.
        if (response.status === 403) return this.leave(() => location.assign("/"));
        if (response.ok) this.show(wanted, new DOMParser().parseFromString(await response.text(), "text/html"));
        if (response.status >= 500 || response.status === 429) this.retry(wanted);
        else [this.readAt, this.awaitedSince] = [askedAt, undefined];
      } catch {
        this.retry(wanted);
      }
    }
    this.loading = false;
  }

  // The stream reports a change only once, and can stay up while a request fails.
  retry(ids) {
    setTimeout(() => ids.forEach((id) => this.waiting.add(id)), RETRY_TIME);
  }

  // An answer ends the page that it is sent from. Leaving now would cancel its request, and show the answer as somebody else's.
  leave(navigate) {
    if (Date.now() - (this.leftAt ?? 0) < LEAVE_TIME) setTimeout(() => this.leave(navigate), PAUSE);
    else navigate();
  }

  show(ids, page) {
    for (const id of ids) {
      const [part, current] = [this.querySelector(`.frame #${CSS.escape(id)}`), page.getElementById(id)];
      if (part?.previousElementSibling?.classList.contains("waiting-changes")) part.previousElementSibling.remove();
      if (part && current) this.morph(part, current);
    }
  }

  // What somebody has chosen or opened stays: otherwise, the lockdown of one area would become that of the whole building.
  morph(part, current) {
    const fields = [...part.querySelectorAll("select, input:not([type=file]), textarea")].filter((field) => this.changed.has(field));
    const chosen = fields.map((field) => [field, field.value, field.checked]);
    const beforeAttributeUpdated = (name, element, change) => !(name === "open" && change === "remove" && element.matches("details, dialog"));
    Idiomorph.morph(part, current, { ignoreActiveValue: true, callbacks: { beforeAttributeUpdated } });
    for (const [field, value, checked] of chosen) {
      if (["checkbox", "radio"].includes(field.type)) field.checked = checked;
      else field.value = value;
    }
  }
}

customElements.define("live-page", LivePage);
