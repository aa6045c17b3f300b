// The roll call on the phone of a fire warden.
//
// tap -> mark {id, person, state, at} -> shown at once, kept in localStorage -> sent as soon as a gateway answers -> the list is read again
//
// Each mark has an id and a time, so that a repeated or late one changes nothing. Rows stay in their place while the list is in use. Where the
// browser allows it, muster-worker.js shows the last list after a reload without a connection.

import { clockTime } from "./times.js";
import { search } from "./names.js";

const RETRY_TIME = 3000;
const REQUEST_TIME_MAX = 10_000;
// Without a sign of life for this long, there is no connection.
const SILENCE_MAX = 3000;
// A warden looks up between two marks, and a phone does not tell that a finger is on its way.
const USE_TIME = 30_000;
// Changes within this time are read together. A long list takes more work, so it is read less often.
const PAUSE = 1000;
const PAUSE_PER_ROW = 4;
// A list that is this much newer than the confirmation of a mark includes it.
const LIST_LAG_MAX = 5000;
const MARKS_PER_REQUEST = 100;
const TOPICS = ["muster", "areas", "visits", "devices"];
const URGENT_FIRST = ["needs-help", "missing", "open", "safe"];

class MusterList extends HTMLElement {
  connectedCallback() {
    // In a control plane, several meshes can have a site of this name.
    this.mesh = new URLSearchParams(location.search).get("remote");
    this.key = `spalla-muster ${this.mesh ? `${this.mesh}/` : ""}${this.dataset.site} ${this.dataset.actor} `;
    this.marks = this.stored();
    // The list has these already, or they belong to an earlier roll call.
    this.forget(this.marks.filter((mark) => mark.sent && Date.parse(this.dataset.now) - (mark.sentAt ?? Date.parse(mark.at)) > LIST_LAG_MAX));
    this.batch = MARKS_PER_REQUEST;
    this.rows = this.querySelector("[data-rows]");
    this.filter = { show: this.dataset.show, search: this.dataset.search, only: this.dataset.only };
    // The page has only a part of the people, so the gateway searches and counts.
    this.isPartial = "partial" in this.dataset;
    this.opened = Date.now();
    this.used = Date.now();
    this.clock = 0;
    this.page = this.closest("live-page");
    this.changed = (event) => (event.detail === null || event.detail.some((topic) => TOPICS.includes(topic))) && this.plan();
    this.page?.addEventListener("topics-changed", this.changed);
    // Repeats a request that has failed. Also, no change is reported when the list of another building goes out of date.
    this.polled = () => this.plan();
    this.page?.addEventListener("poll", this.polled);
    this.addEventListener("submit", (event) => this.submit(event));
    this.addEventListener("click", (event) => this.click(event));
    this.addEventListener("input", (event) => event.target.type === "search" && this.choose({ search: event.target.value }));
    for (const kind of ["pointerdown", "pointermove", "keydown"]) this.addEventListener(kind, () => (this.used = Date.now()));
    this.scrolled = () => (this.used = Date.now());
    addEventListener("scroll", this.scrolled, { passive: true });
    this.timer = setInterval(() => this.tick(), 1000);
    this.paint();
    this.tick();
    this.keepFiles();
    if (this.marks.length > 0) this.plan();
  }

  disconnectedCallback() {
    clearInterval(this.timer);
    removeEventListener("scroll", this.scrolled);
    this.page?.removeEventListener("topics-changed", this.changed);
    this.page?.removeEventListener("poll", this.polled);
  }

  submit(event) {
    const form = event.target;
    if (form.matches("[role=search]") && !this.isPartial) return event.preventDefault();
    if (!form.matches("[data-mark]")) return;
    event.preventDefault();
    const id = randomId();
    const name = form.elements.name?.value.trim();
    const person = form.elements.person?.value || `added:${id}`;
    if (event.submitter.value === "none" && person.startsWith("added:") && !this.confirmRemoval(form.closest(".person"))) return;
    const mark = { id, person, name, state: event.submitter.value, at: new Date(Date.now() + this.clock).toISOString() };
    this.marks.push(mark);
    this.refused = "";
    this.store(mark);
    if (name) {
      form.reset();
      form.closest("details").open = false;
      this.addRow(person, name);
    }
    this.paint();
    this.send();
  }

  // Somebody whom a warden has added is on the list only by their mark.
  confirmRemoval(row) {
    return confirm(this.dataset.remove.replace("%", () => row.querySelector("strong").textContent));
  }

  click(event) {
    const tab = event.target.closest("[data-show]");
    if (tab && tab !== this && !this.isPartial) {
      event.preventDefault();
      this.sort();
      this.choose({ show: tab.dataset.show });
    }
    const subset = event.target.closest("a[data-only]");
    if (subset && !this.isPartial) {
      event.preventDefault();
      this.choose({ only: subset.dataset.only === this.filter.only ? "" : subset.dataset.only });
    }
    if (event.target.closest("[data-apply]")) this.arrange();
  }

  // Also without a connection. People with the same state keep their order.
  sort() {
    const rank = (row) => URGENT_FIRST.indexOf(row.dataset.state);
    this.rows.append(...[...this.rows.children].sort((one, other) => rank(one) - rank(other)));
  }

  // Somebody whom no gateway knows yet.
  addRow(person, name) {
    const row = this.querySelector("template").content.firstElementChild.cloneNode(true);
    row.dataset.person = person;
    row.querySelector("strong").textContent = name;
    row.querySelector("[name=person]").value = person;
    this.rows.prepend(row);
  }

  // A marked person stays visible until the next choice, so that nothing moves below the thumb.
  choose(filter) {
    Object.assign(this.filter, filter);
    for (const row of this.rows.children) row.hidden = !this.isChosen(row);
    for (const tab of this.querySelectorAll("[data-show]")) tab.ariaCurrent = tab.dataset.show === this.filter.show ? "true" : null;
    this.count();
  }

  isChosen(row) {
    const matches = search(this.filter.search)([".name strong", ".seen"].map((part) => row.querySelector(part).textContent).join(" "));
    const subsets = ["", `area:${row.dataset.area}`, "notReached" in row.dataset ? "not-reached" : ""];
    return matches && subsets.includes(this.filter.only) && [row.dataset.state, ""].includes(this.filter.show);
  }

  isUsed() {
    return Date.now() - this.used < USE_TIME || (matchMedia("(hover: hover)").matches && this.rows.querySelector("button:hover") !== null);
  }

  // Shows the marks that the list from the gateway does not have yet, and the numbers.
  paint() {
    for (const mark of this.marks) {
      const found = [...this.rows.children].find((row) => row.dataset.person === mark.person);
      if (!found && mark.name) this.addRow(mark.person, mark.name);
      const row = found ?? (mark.name && this.rows.firstElementChild);
      if (row) this.paintRow(row, mark);
    }
    this.count();
  }

  paintRow(row, mark) {
    const state = mark.state === "none" ? "open" : mark.state;
    row.dataset.state = state;
    for (const button of row.querySelectorAll(".choice button")) button.setAttribute("aria-pressed", button.value === state);
    const word = this.querySelector(`.counts [data-show=${state}] span`).textContent;
    const texts = [word, state === "open" ? "" : this.time(mark.at), mark.sent ? "" : this.dataset.unsent];
    row.querySelector(".mark").textContent = texts.filter(Boolean).join(" · ");
    row.querySelector(".mark").classList.toggle("is-unsent", !mark.sent);
  }

  count() {
    const rows = [...this.rows.children];
    for (const tab of this.isPartial ? [] : this.querySelectorAll("[data-show]")) {
      const state = tab.dataset.show;
      tab.querySelector("strong").textContent = rows.filter((row) => state === "" || row.dataset.state === state).length;
    }
    const [all, safe] = ['""', "safe"].map((state) => Number(this.querySelector(`.counts [data-show=${state}] strong`).textContent));
    Object.assign(this.querySelector("progress"), { max: all || 1, value: safe });
    for (const subset of this.querySelectorAll("a[data-only]")) subset.ariaCurrent = subset.dataset.only === this.filter.only ? "true" : null;
    const none = this.querySelector("[data-none]");
    if (none) none.hidden = rows.some((row) => !row.hidden);
  }

  tick() {
    if (this.marks.some((mark) => !mark.sent) && Date.now() - (this.tried ?? 0) > RETRY_TIME) this.send();
    if (!this.isUsed()) {
      if (!this.querySelector("[data-apply]").hidden) this.arrange();
      // “The roll call is finished” must not be there at the next fire.
      document.querySelector("main > .banner.good")?.remove();
    }
    const heard = Math.max(this.page?.heard ?? 0, this.heard ?? 0);
    const unsent = this.marks.filter((mark) => !mark.sent).length;
    const texts = [this.refused];
    if (Date.now() - Math.max(heard, this.opened) > SILENCE_MAX) {
      texts.push(this.dataset.offline.replace("%", this.time(heard || this.dataset.now, "medium")));
    }
    if (unsent > 0) texts.push(this.dataset.waiting.replace("%", unsent));
    const status = this.querySelector("[data-status]");
    const text = texts.filter(Boolean).join(" ");
    // A screen reader reads the text again after each change.
    if (status.querySelector("span").textContent !== text) status.querySelector("span").textContent = text;
    status.querySelector("a").hidden = !this.ended;
    status.hidden = !text && !this.ended;
  }

  async send() {
    const marks = this.marks.filter((mark) => !mark.sent).slice(0, this.batch);
    if (this.sending || marks.length === 0) return;
    this.sending = true;
    this.tried = Date.now();
    let isDone = false;
    try {
      const response = await this.request(`${location.pathname}/marks`, {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: JSON.stringify({ marks: marks.map(({ id, person, name, state, at }) => ({ id, person, name, state, at })) }),
      });
      if (response?.ok) {
        for (const mark of marks) {
          mark.sent = true;
          mark.sentAt = Date.now() + this.clock;
          this.store(mark);
        }
        isDone = true;
      } else if (response && [400, 403].includes(response.status)) {
        // Another attempt would be refused as well. One refused mark must not take others with it, so they are sent one by one.
        if (marks.length === 1) {
          this.refused = (await response.json()).message;
          this.forget(marks);
        }
        this.batch = 1;
        isDone = true;
      }
    } catch {
      // No gateway answers: `tick` tries again.
    }
    this.sending = false;
    this.tick();
    if (isDone) {
      this.paint();
      this.send();
      this.plan();
    }
  }

  // Nothing if the session has ended: the request was led to the login.
  async request(path, options) {
    const response = await fetch(path, { ...options, signal: AbortSignal.timeout(REQUEST_TIME_MAX) });
    this.ended = response.redirected;
    if (this.ended) return null;
    const now = Date.parse(response.headers.get("date"));
    // The header has whole seconds. All marks have the time of the gateways, whatever the clock of the phone shows.
    if (now) this.clock = Math.abs(now - Date.now()) > 2000 ? now - Date.now() : 0;
    return response;
  }

  plan() {
    const refresh = () => {
      this.planned = undefined;
      this.refresh();
    };
    this.planned ??= setTimeout(refresh, PAUSE + PAUSE_PER_ROW * this.rows.children.length);
  }

  async refresh() {
    this.outdated = true;
    if (this.loading) return;
    this.loading = true;
    while (this.outdated) {
      this.outdated = false;
      const sent = this.marks.filter((mark) => mark.sent);
      try {
        const response = await this.request(location.pathname + (this.isPartial ? location.search : ""), { headers: { accept: "text/html" } });
        if (!response?.ok) break;
        const text = await response.text();
        this.heard = Date.now();
        // The new list has the marks that were sent before it was requested.
        this.forget(sent);
        this.take(new DOMParser().parseFromString(text, "text/html").querySelector("muster-list"));
        this.keepPage(text);
      } catch {
        break;
      }
    }
    this.loading = false;
    this.tick();
  }

  // Updates the rows where they are. While the list is in use, people who came are at its end, and those who left stay.
  take(list) {
    this.isPartial ||= "partial" in list.dataset;
    if (this.isPartial) {
      for (const tab of list.querySelectorAll(".counts [data-show]")) {
        this.querySelector(`.counts [data-show="${tab.dataset.show}"] strong`).textContent = tab.querySelector("strong").textContent;
      }
    }
    this.next = new Map([...list.querySelector("[data-rows]").children].map((row) => [row.dataset.person, row]));
    for (const row of this.rows.children) {
      const next = this.next.get(row.dataset.person);
      if (!next) continue;
      next.hidden = row.hidden;
      if (!row.isEqualNode(next)) Idiomorph.morph(row, next.cloneNode(true), { ignoreActiveValue: true });
    }
    for (const part of this.querySelectorAll("[data-part]")) {
      const next = list.querySelector(`[data-part=${part.dataset.part}]`);
      const isTouched = part.contains(document.activeElement) && part.dataset.part !== "subsets";
      if (next && !isTouched) Idiomorph.morph(part, next);
    }
    // No button would be left to end this filter.
    if (this.filter.only && ![...this.querySelectorAll("a[data-only]")].some((subset) => subset.dataset.only === this.filter.only)) this.choose({ only: "" });
    const shown = new Set([...this.rows.children].map((row) => row.dataset.person));
    const isSame = shown.size === this.next.size && [...shown].every((person) => this.next.has(person));
    for (const [person, row] of this.next) {
      if (!shown.has(person)) this.rows.append(Object.assign(row.cloneNode(true), { hidden: !this.isChosen(row) }));
    }
    if (!isSame) this.querySelector("[data-apply]").hidden = false;
    if (!isSame && !this.isUsed()) this.arrange();
    this.paint();
  }

  arrange() {
    const unsent = new Set(this.marks.map((mark) => mark.person));
    const known = new Map([...this.rows.children].map((row) => [row.dataset.person, row]));
    let following = null;
    for (const person of [...this.next.keys()].reverse()) {
      const row = known.get(person);
      if (row.nextElementSibling !== following) this.rows.insertBefore(row, following);
      following = row;
    }
    for (const [person, row] of known) if (!this.next.has(person) && !unsent.has(person)) row.remove();
    this.querySelector("[data-apply]").hidden = true;
    this.choose({});
  }

  time(at, style = "short") {
    return clockTime(at, this.dataset.zone, style);
  }

  // Each mark has an entry of its own, so that two tabs do not overwrite each other. Without permission to store, marks live as long as the page.
  stored() {
    try {
      const keys = Object.keys(localStorage).filter((key) => key.startsWith(this.key));
      return keys.map((key) => JSON.parse(localStorage.getItem(key))).sort((one, other) => (one.at < other.at ? -1 : 1));
    } catch {
      return [];
    }
  }

  store(mark) {
    try {
      localStorage.setItem(this.key + mark.id, JSON.stringify(mark));
    } catch {}
  }

  forget(marks) {
    this.marks = this.marks.filter((mark) => !marks.includes(mark));
    try {
      for (const mark of marks) localStorage.removeItem(this.key + mark.id);
    } catch {}
  }

  // Browsers have these two only for addresses with a trusted certificate.
  async keepFiles() {
    if (this.mesh || !("serviceWorker" in navigator && "caches" in window)) return;
    try {
      await navigator.serviceWorker.register("/muster/worker.js");
      const files = [...document.querySelectorAll("head [src], head link[href]")].map((file) => file.src ?? file.href);
      await (await caches.open("muster")).addAll(files);
    } catch {}
  }

  async keepPage(text) {
    // The worker finds a page by its path alone.
    if (this.mesh) return;
    try {
      const headers = { "content-type": "text/html; charset=utf-8", date: new Date().toUTCString() };
      await (await caches.open("muster")).put(location.pathname, new Response(text, { headers }));
    } catch {}
  }
}

// `crypto.randomUUID` is missing on pages without HTTPS.
function randomId() {
  return [...crypto.getRandomValues(new Uint8Array(16))].map((byte) => byte.toString(16).padStart(2, "0")).join("");
}

customElements.define("muster-list", MusterList);
