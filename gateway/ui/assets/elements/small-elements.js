// Small elements: dialogs that a button fills, texts to copy, pictures of cameras, and the messages of a device.

import { clockTime } from "./times.js";

document.addEventListener("click", (event) => {
  const button = event.target.closest?.("[data-dialog], [data-close]");
  if (!button) return;
  if ("close" in button.dataset) return button.closest("dialog").close();
  const dialog = document.getElementById(button.dataset.dialog);
  // `data-set-door="hq/door-1"` fills the field `door`.
  for (const [name, value] of Object.entries(button.dataset)) {
    if (!name.startsWith("set")) continue;
    for (const field of dialog.querySelectorAll(`[name="${name.slice(3).toLowerCase()}"]`)) field.value = value;
  }
  const title = dialog.querySelector("[data-dialog-title]");
  if (title) title.textContent = button.dataset.title;
  dialog.showModal();
});

// Without a network, the browser would replace the page and what was typed by an error.
document.addEventListener("submit", (event) => {
  if (navigator.onLine || event.defaultPrevented) return;
  event.preventDefault();
  const text = document.documentElement.dataset.offline;
  const notice = event.target.querySelector("[data-not-sent]") ?? Object.assign(document.createElement("p"), { className: "banner bad" });
  notice.dataset.notSent = "";
  notice.setAttribute("role", "alert");
  notice.textContent = text;
  event.target.append(notice);
});

// What was typed into a form is there again after a refusal, and after “Back”. Only for people with a login: the next visitor at a tablet must
// not see it.
const TYPED = "spalla-typed";
const isTyped = (field) => field.name && !field.readOnly && !["hidden", "password", "file", "submit", "button"].includes(field.type);

document.addEventListener("submit", ({ target: form }) => {
  if (form.method !== "post" || !form.closest("live-page")) return;
  const fields = [...form.elements].filter(isTyped).map((field) => [field.name, field.value, field.checked]);
  sessionStorage.setItem(TYPED, JSON.stringify({ action: form.getAttribute("action"), page: location.pathname, fields }));
});

function restoreTyped() {
  const parameters = new URLSearchParams(location.search);
  // The form has done its work.
  if (parameters.has("done")) return sessionStorage.removeItem(TYPED);
  const typed = JSON.parse(sessionStorage.getItem(TYPED));
  const hasReturned = parameters.has("shown") || performance.getEntriesByType("navigation")[0]?.type === "back_forward";
  if (!typed || !hasReturned || typed.page !== location.pathname) return;
  const form = [...document.querySelectorAll("live-page form")].find((form) => form.getAttribute("action") === typed.action);
  form?.closest("details")?.setAttribute("open", "");
  for (const [name, value, checked] of typed.fields) {
    const field = [...(form?.elements ?? [])].find((field) => field.name === name && isTyped(field) && (!["checkbox", "radio"].includes(field.type) || field.value === value));
    // `data-answered`: the answer has another text than what was typed. On a form, it holds for all fields.
    if (!field || (parameters.has("shown") && field.closest("[data-answered]"))) continue;
    if (["checkbox", "radio"].includes(field.type)) field.checked = checked;
    else if (field.value !== value) field.value = value;
    field.dispatchEvent(new Event("input", { bubbles: true }));
  }
}
restoreTyped();

// The draft of a flow has done its work once it is deployed, or waits for approval: see builder/draft.js.
// Only the page that follows the form can confirm that. After a login page, the same words are about another change.
if (location.pathname !== "/flows/edit") {
  const isDone = ["flow-deployed", "settings-pending"].includes(new URLSearchParams(location.search).get("done"));
  if (isDone) localStorage.removeItem(sessionStorage.getItem("spalla-sent-draft"));
  sessionStorage.removeItem("spalla-sent-draft");
}

// The answer to a form begins at the top of its page, and would look like a success while the refusal is further down.
if (new URLSearchParams(location.search).has("shown") && !document.querySelector("[aria-invalid=true][autofocus]")) {
  const refusal = document.querySelector("main form [role=alert]:not([hidden]), main [role=alert]:not([hidden], [data-live] *)");
  if (refusal?.getBoundingClientRect().bottom > innerHeight * 0.75) refusal.scrollIntoView({ block: "center" });
}

// The choice of a building lasts from page to page: see building_choice.rs.
document.addEventListener("click", (event) => {
  const choice = event.target instanceof Element && event.target.closest("#building-switch a");
  if (choice) document.cookie = `spalla_site=${choice.getAttribute("data-site")}; path=/; samesite=lax`;
});

// On a phone, tabs scroll sideways. They begin with the current one in view.
for (const entry of document.querySelectorAll(".tabs > [aria-current]")) {
  const [own, bar] = [entry.getBoundingClientRect(), entry.parentElement.getBoundingClientRect()];
  if (own.right > bar.right) entry.parentElement.scrollLeft = own.left - bar.left - (bar.width - own.width) / 2;
}

class CopyText extends HTMLElement {
  connectedCallback() {
    const input = this.querySelector("input");
    if (input.dataset.address) input.value = location.origin + input.dataset.address;
    this.querySelector("button").addEventListener("click", async () => {
      input.select();
      await navigator.clipboard?.writeText(input.value);
    });
  }
}

const STILL_INTERVAL = 3000;

// Reads the picture again while somebody looks at the page.
class CameraStill extends HTMLElement {
  connectedCallback() {
    const image = this.querySelector("img");
    const address = image.getAttribute("src");
    const show = (text) => (this.dataset.problem = text);
    image.addEventListener("load", () => show(""));
    image.addEventListener("error", () => show(this.dataset.missing));
    if (image.complete && image.naturalWidth === 0) show(this.dataset.missing);
    this.timer = setInterval(() => {
      if (!document.hidden && image.complete) image.src = `${address}?at=${Date.now()}`;
    }, STILL_INTERVAL);
  }

  disconnectedCallback() {
    clearInterval(this.timer);
  }
}

const MESSAGES_MAX = 50;

class DeviceMessages extends HTMLElement {
  connectedCallback() {
    this.stream = new EventSource(`/api/v1/devices/watch?device=${encodeURIComponent(this.dataset.device)}`);
    this.stream.addEventListener("message", (event) => event.data && this.show(JSON.parse(event.data)));
  }

  disconnectedCallback() {
    this.stream.close();
  }

  show(message) {
    this.querySelector("p")?.remove();
    const entry = document.createElement("div");
    entry.className = "message";
    const time = document.createElement("time");
    time.textContent = clockTime(message.at ?? Date.now(), this.closest("live-page")?.dataset.zone, "medium");
    const text = document.createElement("code");
    text.textContent = `${message.topic}  ${message.payload}`;
    const meaning = document.createElement("span");
    meaning.textContent = [message.verdict, ...message.problems, ...message.decoded.map((part) => JSON.stringify(part))].join("  ");
    entry.append(time, text, meaning);
    this.prepend(entry);
    while (this.children.length > MESSAGES_MAX) this.lastElementChild.remove();
  }
}

customElements.define("copy-text", CopyText);
customElements.define("camera-still", CameraStill);
customElements.define("device-messages", DeviceMessages);
