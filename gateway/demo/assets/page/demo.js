// What the pages of the demo share: the state of the buildings, and buttons that send something.

const POLL_INTERVAL = 700;
const TOAST_TIME = 5000;
const ENDED = "The demo has ended. Start it again with “spalla demo”.";

/**
 * @typedef {{is_running: boolean, is_cut_off: boolean, leads: boolean}} Building
 * @typedef {{buildings: Record<string, Building>, has_cloud: boolean, control_plane: string}} State
 */

let toastTimer = 0;

/** @param {string} selector */
export const all = (selector) => /** @type {HTMLElement[]} */ ([...document.querySelectorAll(selector)]);

/**
 * Leaves an equal text alone, so that a screen reader does not repeat it.
 * @param {Element | null | undefined} element
 * @param {string} text
 */
export function write(element, text) {
  if (element && element.textContent !== text) element.textContent = text;
}

/** @param {string} text */
function toast(text) {
  write(all(".toast")[0], text);
  clearTimeout(toastTimer);
  toastTimer = Number(setTimeout(() => write(all(".toast")[0], ""), TOAST_TIME));
}

/** @param {HTMLElement} button */
export async function send(button) {
  if (button.ariaBusy) return;
  button.ariaBusy = "true";
  try {
    const response = await fetch(button.dataset.post ?? "", { method: "POST" });
    if (!response.ok) return toast(await response.text());
    toast(button.dataset.done ?? "");
  } catch {
    toast(ENDED);
  } finally {
    button.ariaBusy = null;
  }
}

/** @param {State} state */
export function showNetwork({ buildings, has_cloud }) {
  for (const item of all("[data-building]")) {
    const { is_running, is_cut_off, leads } = buildings[item.dataset.building ?? ""] ?? {};
    item.classList.toggle("down", !is_running || is_cut_off);
    write(item.lastElementChild, !is_running ? "gateway dead" : is_cut_off ? "cut off, on its own" : leads ? "works, and leads" : "works");
  }
  for (const item of all("[data-cloud]")) {
    item.classList.toggle("down", !has_cloud);
    write(item.lastElementChild, has_cloud ? "connected" : "link cut");
  }
}

/**
 * Shows the newest answer of `address` again and again.
 * @template T
 * @param {string} address
 * @param {(answer: T) => void} show
 */
export async function poll(address, show) {
  try {
    const response = await fetch(address);
    if (response.ok) show(await response.json());
    else toast(await response.text());
  } catch {
    toast(ENDED);
  }
  setTimeout(() => poll(address, show), POLL_INTERVAL);
}
