// Takes an identity document from a scanner that types, wherever the focus is, and sends it with the form `data-id-scan`. The scan stays out
// of all visible fields, and its line ends press no button.

import { americanCharacter, isWriting } from "./scanner-keys.js";

// Scanners send no reliable end, so a pause ends the scan.
const PAUSE_MS = 400;
const LENGTH_MIN = 28;
const LENGTH_MAX = 4096;
// What scanners press for control characters, besides letters with Ctrl.
const SEPARATORS = /^(Enter|Tab|ArrowDown|F\d+)$/;
// After an optional kind of code: a driving licence, or a machine-readable zone. A German keyboard turns `@` into `"`, and `<` into `;`.
const DOCUMENT = /^\n*(\]..)?([@"]\n|[^]{0,12}(ANSI |AAMVA)\d|[PIACV](?=\w*[<;])[\w<;]{14}|[IAC]\w{29}\n)/i;

// What only the right keyboard layout gives: the first character of a licence, or the fillers of a zone.
const EXACT = /^\n*(\]..)?(@\n|[PIACV][A-Z\d<\n]*<[A-Z\d<\n]*$)/i;

let typed = "";
// The same keys on an American keyboard.
let american = "";
let timer = 0;
/** @type {{ field: HTMLInputElement | HTMLTextAreaElement, value: string } | null} */
let before = null;

// That of the side panel, if it shows a visit.
function currentForm() {
  const form = document.querySelector("side-panel form[data-id-scan]") ?? document.querySelector("form[data-id-scan]");
  return form instanceof HTMLFormElement ? form : null;
}

/** @param {string} scan */
function send(scan) {
  const form = currentForm();
  const field = form?.elements.namedItem("scan");
  if (!form || !(field instanceof HTMLInputElement) || scan.length < LENGTH_MIN) return;
  // The page for scans also reports what is no document.
  if (!DOCUMENT.test(scan) && (before || form.dataset.idScan !== "any")) return;
  if (before) before.field.value = before.value;
  field.value = scan.slice(0, LENGTH_MAX);
  form.requestSubmit();
  field.value = "";
}

/**
 * As the computer reads the key, and as an American keyboard does.
 * @param {KeyboardEvent} event
 */
function characters(event) {
  if (!isWriting(event)) return SEPARATORS.test(event.key) ? ["\n", "\n"] : null;
  // Windows reports AltGr as Ctrl and Alt. Digits with Alt alone spell a control character.
  return event.ctrlKey === event.altKey ? [event.key.length === 1 ? event.key : "", americanCharacter(event)] : ["\n", "\n"];
}

function reading() {
  const both = [typed, american];
  return both.find((scan) => EXACT.test(scan) && DOCUMENT.test(scan)) ?? both.find((scan) => DOCUMENT.test(scan)) ?? typed;
}

addEventListener("keydown", (event) => {
  const { target } = event;
  const next = event.key && !event.repeat && !event.metaKey ? characters(event) : null;
  if (!next || !currentForm()) return;
  const isInField = target instanceof HTMLInputElement || target instanceof HTMLTextAreaElement;
  if (!american) before = isInField ? { field: target, value: target.value } : null;
  typed = (typed + next[0]).slice(0, LENGTH_MAX);
  american = (american + next[1]).slice(0, LENGTH_MAX);
  // Outside a field, also the line end of a code that is no document presses nothing. The page for passes needs such codes.
  if (DOCUMENT.test(reading()) || (!before && !isInField && /\S{8}/.test(typed) && !document.querySelector("code-scanner"))) {
    event.preventDefault();
    event.stopImmediatePropagation();
  }
  clearTimeout(timer);
  timer = setTimeout(() => {
    send(reading());
    typed = american = "";
  }, PAUSE_MS);
}, { capture: true });

// The programs of some scanners paste instead.
addEventListener("paste", (event) => {
  const text = event.clipboardData?.getData("text").replaceAll("\r", "\n") ?? "";
  if (!DOCUMENT.test(text) || text.length < LENGTH_MIN || !currentForm()) return;
  event.preventDefault();
  before = null;
  send(text);
});
