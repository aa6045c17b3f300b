// Keeps the text in the editor in this browser until it is deployed: for each user, flow, and version that it is based on.

import { icon, make, word } from "./page.js";

/** The key of the draft that was last sent. small-elements.js deletes that draft on the page that confirms its deployment. */
const SENT = "spalla-sent-draft";

/**
 * @param {import("../flow-editor.js").FlowEditor} page
 * @param {HTMLElement} notice Where to say that there is a draft.
 */
export function keepDraft(page, notice) {
  const { editor, field, form, dataset } = page;
  const fields = new FormData(form);
  const address = new URL(location.href);
  const subject = dataset.name || `new:${address.searchParams.get("from") ?? ""}`;
  const prefix = `spalla-draft:${JSON.stringify([dataset.mesh, dataset.user, subject])}:`;
  const key = `${prefix}${String(fields.get("flow")).split(":").at(-1)} ${fields.get("newest")}`;
  const sent = sessionStorage.getItem(SENT);
  sessionStorage.removeItem(SENT);

  const save = () => {
    try {
      if (page.isEdited()) localStorage.setItem(key, editor.getValue());
      else localStorage.removeItem(key);
      return true;
    } catch {
      notice.replaceChildren(make("p", { class: "banner warn", role: "alert" }, icon("triangle-alert"), make("span", {}, word("draft-not-kept"))));
      return false;
    }
  };
  const button = (/** @type {string} */ label, /** @type {() => void} */ act) => {
    const onclick = () => {
      made.parentElement?.remove();
      act();
    };
    const made = make("button", { type: "button", class: "small", onclick }, word(label));
    return made;
  };
  const offer = (/** @type {string} */ other) => {
    const use = () => {
      editor.setValue(localStorage.getItem(other) ?? editor.getValue());
      if (save()) localStorage.removeItem(other);
    };
    const sentence = word("draft-outdated", { version: other.slice(prefix.length).split(" ")[0] });
    const buttons = [button("draft-use", use), button("draft-discard", () => localStorage.removeItem(other))];
    notice.append(make("p", { class: "banner warn" }, icon("history"), make("span", {}, sentence), ...buttons));
  };

  const stored = localStorage.getItem(key);
  if ("unsaved" in dataset) {
    // The answer to a check or a refusal has the draft as its text. A reload must not bring that text back over later edits.
    address.searchParams.delete("shown");
    history.replaceState(null, "", address);
    if (sent?.startsWith(prefix) && save() && sent !== key) localStorage.removeItem(sent);
  } else if (stored !== null && stored !== editor.getValue()) {
    editor.setValue(stored);
    const discard = button("draft-discard", () => editor.setValue(field.defaultValue));
    notice.append(make("p", { class: "banner" }, icon("history"), make("span", {}, word("draft-restored")), discard));
  }
  Object.keys(localStorage).filter((other) => other.startsWith(prefix) && other !== key).sort().forEach(offer);
  editor.on("changes", save);
  form.addEventListener("submit", () => page.isEdited() && sessionStorage.setItem(SENT, key));
}
