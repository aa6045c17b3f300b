// The search of the front desk. It has the focus, and hides the other rows while somebody types. Enter searches all visits.
// If a column has more visitors than rows, the gateway chooses the rows for what is typed.

import { search } from "./names.js";

// The code of a pass is longer than any word, or has ten digits. It opens doors, so it must not become part of an address.
const PASS = /^[^\s@]{40,}$|^\d{10}$|\/(pass|guest)\//;
// Milliseconds without a key. By then a code is whole, and id-scanner.js has taken a document out of the field, so neither is sent.
const PAUSE = 450;

const field = /** @type {HTMLInputElement} */ (document.querySelector("main #search"));
const desk = /** @type {HTMLElement} */ (document.querySelector("main #visits"));
const page = /** @type {HTMLElement & { replace(ids: string[]): void }} */ (desk.closest("live-page"));
/** @type {ReturnType<typeof setTimeout> | undefined} */
let timer;

function filter() {
  const finds = search(field.value);
  for (const row of desk.querySelectorAll(".visitor")) {
    row.toggleAttribute("hidden", !finds(`${row.querySelector(".who")?.textContent} ${row.getAttribute("data-words")}`));
  }
}

// Later updates of the page come from the same address.
function askGateway() {
  const address = new URL(location.href);
  address.searchParams.set("typed", PASS.test(field.value) ? "" : field.value);
  page.dataset.source = address.href;
  if (desk.querySelector("a.all")) page.replace([desk.id]);
}

function waitForPause() {
  clearTimeout(timer);
  timer = setTimeout(askGateway, PAUSE);
}

field.addEventListener("input", filter);
field.addEventListener("input", waitForPause);
field.addEventListener("keyup", waitForPause);
// A live update brings the rows as the gateway has written them.
new MutationObserver(filter).observe(desk, { subtree: true, childList: true, attributeFilter: ["hidden"] });
filter();

field.addEventListener("keydown", (event) => {
  const row = desk.querySelector(".visitor:not([hidden])");
  const first = row?.querySelector("form.inline button") ?? row?.querySelector("a");
  if (event.key !== "ArrowDown" || !(first instanceof HTMLElement)) return;
  event.preventDefault();
  first.focus();
});

field.form?.addEventListener("submit", (event) => {
  const check = document.querySelector("form[data-pass-scan]");
  if (!PASS.test(field.value) || !(check instanceof HTMLFormElement)) return;
  event.preventDefault();
  /** @type {HTMLInputElement} */ (check.elements.namedItem("code")).value = field.value;
  field.value = "";
  check.requestSubmit();
});

// On a touch screen, a keyboard would cover the visitors.
if (matchMedia("(pointer: fine)").matches && document.activeElement === document.body) field.focus({ preventScroll: true });
