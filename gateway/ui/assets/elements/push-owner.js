// A browser has one push subscription, and several people may share the browser. It ends when its owner logs out, or another person logs in.
// A session that expires does not end it: a guard's phone must ring the next night too.

const STORAGE_KEY = "spalla-push";
const SCOPE = "/";

/** @typedef {{ person: string, device: string }} Owner `person` is empty after a logout. */

/** @returns {Owner | null} */
export function readOwner() {
  try {
    return JSON.parse(localStorage.getItem(STORAGE_KEY) ?? "null");
  } catch {
    return null;
  }
}

/** @param {Owner} owner */
export function writeOwner(owner) {
  localStorage.setItem(STORAGE_KEY, JSON.stringify(owner));
}

/** Who is logged in. Empty on a page that needs no login. */
export function currentPerson() {
  return document.querySelector("meta[name=spalla-person]")?.getAttribute("content") ?? "";
}

export async function findSubscription() {
  const registration = await navigator.serviceWorker.getRegistration(SCOPE);
  return (await registration?.pushManager.getSubscription()) ?? null;
}

/** The push service then refuses further messages, so this works also if no gateway can record it. */
async function endForeignSubscription() {
  const owner = readOwner();
  const person = currentPerson();
  if (!owner || (owner.person && (!person || person === owner.person))) return;
  await (await findSubscription())?.unsubscribe();
  localStorage.removeItem(STORAGE_KEY);
}

/** @param {SubmitEvent} event */
function nameDeviceAtLogout({ target: form }) {
  const owner = readOwner();
  if (!owner || !(form instanceof HTMLFormElement) || form.getAttribute("action") !== "/logout") return;
  form.setAttribute("action", `/logout?device=${encodeURIComponent(owner.device)}`);
  writeOwner({ ...owner, person: "" });
}

document.addEventListener("submit", nameDeviceAtLogout, { capture: true });
/** The next page tries again after a failure. */
export const ownerChecked = endForeignSubscription().catch(() => {});
