// Keeps the text in the editor in this browser until it is deployed, for each user and flow.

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
  const [opened, newest] = [fields.get("flow"), fields.get("newest")];
  const subject = dataset.name || `new:${new URLSearchParams(location.search).get("from") ?? ""}`;
  // The answer to a refused deployment has the draft as its text, and no longer names the ready flow that it is a copy of.
  const isAnswer = "unsaved" in dataset;
  const key = (isAnswer && sessionStorage.getItem(SENT)) || `spalla-draft:${dataset.user}:${subject}`;
  sessionStorage.removeItem(SENT);
  const stored = isAnswer ? null : read(key);

  const save = () => {
    try {
      if (page.isEdited()) localStorage.setItem(key, JSON.stringify({ text: editor.getValue(), opened, newest }));
      else localStorage.removeItem(key);
    } catch {
      notice.replaceChildren(make("p", { class: "banner warn", role: "alert" }, icon("triangle-alert"), make("span", {}, word("draft-not-kept"))));
    }
  };
  const button = (/** @type {string} */ label, /** @type {() => string} */ text) => {
    const onclick = () => {
      notice.replaceChildren();
      editor.setValue(text());
      save();
    };
    return make("button", { type: "button", class: "small", onclick }, word(label));
  };

  if (stored && stored.text !== editor.getValue()) {
    const isCurrent = stored.opened === opened && stored.newest === newest;
    if (isCurrent) editor.setValue(stored.text);
    const discard = button("draft-discard", () => (isCurrent ? field.defaultValue : editor.getValue()));
    const sentence = isCurrent ? word("draft-restored") : word("draft-outdated", { version: String(stored.opened).split(":").at(-1) ?? "" });
    const restore = !isCurrent && button("draft-use", () => stored.text);
    notice.replaceChildren(make("p", { class: isCurrent ? "banner" : "banner warn" }, icon("history"), make("span", {}, sentence), restore, discard));
  }
  if (isAnswer) save();
  editor.on("changes", save);
  form.addEventListener("submit", () => page.isEdited() && sessionStorage.setItem(SENT, key));
}

/**
 * @param {string} key
 * @returns {{ text: string, opened: string, newest: string } | null}
 */
function read(key) {
  try {
    return JSON.parse(localStorage.getItem(key) ?? "null");
  } catch {
    return null;
  }
}
