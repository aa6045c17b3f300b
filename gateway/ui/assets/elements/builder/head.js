// The head of the column: the title of the flow, and its register.

import { labelled, line, select } from "./controls.js";
import { make, word } from "./page.js";
import { asciiWords } from "./values.js";

/** @typedef {import("./flow-text.js").FlowText} FlowText */
/** @typedef {import("./scope.js").Scope} Scope */

const NAME_LENGTH_MAX = 50;

/**
 * @param {Scope} scope
 * @param {boolean} isNew
 * @param {(edit: (text: FlowText) => FlowText, typedIn?: string) => boolean} change
 */
export function drawHead(scope, isNew, change) {
  const { document: head } = scope.flow;
  const title = {
    id: "flow-title",
    label: word("flow-title"),
    value: head?.title,
    write: (/** @type {string | undefined} */ typed) => change((text) => withTitle(text, typed, scope, isNew), "flow-title"),
  };
  const register = {
    id: "flow-register",
    label: word("register"),
    value: scope.register,
    write: (/** @type {string | undefined} */ name) => change((text) => {
      // Entries belong to a building.
      const scoped = name ? text.set(["document", "metadata", "spalla/scope"], "site") : text;
      return scoped.set(["document", "metadata", "spalla/register"], name);
    }),
  };
  const [href, label] = scope.register ? ["/settings/registers", "edit-registers"] : ["/settings/registers/new", "new-register"];
  const link = make("a", { class: "small field-opener", href, target: "_blank" }, word(label));
  const choice = select(register, scope.things("register"), { empty: word("no-register"), current: scope.describe(scope.register, "choice") });
  return [labelled(title, line(title)), labelled(register, choice, link)];
}

/**
 * A new flow takes its name from its title. The name of a deployed one never changes.
 * @param {FlowText} text
 * @param {string | undefined} title
 * @param {Scope} scope
 * @param {boolean} isNew
 */
export function withTitle(text, title, scope, isNew) {
  const titled = text.set(["document", "title"], title);
  const stem = asciiWords(title ?? "").join("-").slice(0, NAME_LENGTH_MAX).replace(/-$/, "");
  if (!isNew || stem === "") return titled;
  const taken = scope.installation.lists.flows.filter(({ namespace }) => namespace === titled.value.document.namespace).map(({ name }) => name);
  let name = stem;
  for (let number = 2; taken.includes(name); number++) name = `${stem}-${number}`;
  return titled.set(["document", "name"], name);
}
