// Turns push messages on for this browser, or says why that is not possible.

import { currentPerson, findSubscription, ownerChecked, readOwner, writeOwner } from "./push-owner.js";

/** The first match counts, because browsers also name those that they imitate. */
const SYSTEMS = ["iPhone", "iPad", "Android", "Windows", "Mac", "Linux"];
const BROWSERS = { "Edg/": "Edge", "Firefox/": "Firefox", "Chrome/": "Chrome", "Safari/": "Safari" };

class Refusal extends Error {}

class PushButton extends HTMLElement {
  async connectedCallback() {
    if (!window.isSecureContext) return this.say(this.dataset.insecure);
    if (!("PushManager" in window && "serviceWorker" in navigator)) return this.say(this.dataset.unsupported);
    await ownerChecked;
    const device = readOwner()?.device;
    const row = [...document.querySelectorAll("[data-push-device]")].find((row) => row.getAttribute("data-push-device") === device);
    if (row && (await findSubscription())) {
      row.querySelector("[data-is-this]")?.removeAttribute("hidden");
      return;
    }
    const button = /** @type {HTMLButtonElement} */ (this.querySelector("button"));
    button.hidden = false;
    button.addEventListener("click", async () => {
      button.disabled = true;
      try {
        await this.subscribe();
      } catch (error) {
        this.say(error instanceof Refusal ? error.message : this.dataset.failed);
      }
      button.disabled = false;
    });
  }

  async subscribe() {
    // First, because Safari asks only right after a tap.
    if ((await Notification.requestPermission()) !== "granted") throw new Refusal(this.dataset.denied);
    const { key } = await post("/account/messages/key", {});
    await navigator.serviceWorker.register("/push-worker.js");
    const { pushManager } = await navigator.serviceWorker.ready;
    // An earlier one may have another key, or be known to another account.
    await (await pushManager.getSubscription())?.unsubscribe();
    const { endpoint, keys } = (await pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: key })).toJSON();
    const { id } = await post("/account/messages/devices", { endpoint, p256dh: keys?.p256dh, auth: keys?.auth, name: deviceName() });
    writeOwner({ person: currentPerson(), device: id });
    location.assign("/account?done=push-device-added");
  }

  /** @param {string | undefined} text */
  say(text) {
    const line = /** @type {HTMLElement} */ (this.querySelector("[role=status]"));
    line.textContent = text ?? "";
    line.hidden = false;
  }
}

function deviceName() {
  const agent = navigator.userAgent;
  const browser = Object.entries(BROWSERS).find(([sign]) => agent.includes(sign))?.[1];
  return [SYSTEMS.find((system) => agent.includes(system)), browser].filter(Boolean).join(", ");
}

/**
 * @param {string} path
 * @param {object} body
 * @returns {Promise<Record<string, string>>}
 */
async function post(path, body) {
  const response = await fetch(path, { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(body) });
  const answer = await response.json();
  if (!response.ok) throw new Refusal(answer.problem);
  return answer;
}

customElements.define("push-button", PushButton);
