// Turns a written procedure, as it is pasted from a word processor, into steps with checks. No line is dropped.

/** @typedef {{ title: string, stage: string, checks: string[], notes: string[] }} Instruction `stage` is the heading above it. */
/** @typedef {{ title: string, notes: string[], instructions: Instruction[] }} Procedure Its notes are for every step. */
/** @typedef {{ style: string, indent: number, text: string, isSetOff: boolean }} Paragraph `style` is empty without a marker. */

const NOTE = /^(?:note|n\.?b\.?|important|warning|caution|attention|danger|hinweis|wichtig|achtung|warnung|vorsicht|gefahr)\s*[:!]/i;
// The verb, and not what is approved already.
const APPROVES = /\b(?:approves?|authori[sz]es?|signs? off|genehmig(?:t|en)|bewillig(?:t|en)|freigeben|gibt\b.*\bfrei)\b/i;
// Before the verb, these make it a condition or a ban, and not what the point asks for.
const SUBORDINATE = /\b(?:if|when|once|after|before|until|unless|that|whether|not|never|ob|dass|wenn|sobald|nachdem|bevor|falls|nicht|nie|ist|sind|wurden?)\b[^,;]*$/i;
const SENTENCE_END = /[.!?]$/;

// Word pastes the bullets of its symbol fonts as characters for private use, and those of the second level as the letter o.
const MARKERS = Object.entries({
  section: /^\d+\.0\.?\s+/,
  subsection: /^\d+(?:\.\d+)+(?:[.)]\s+|\t\s*| +(?!\p{Ll}|°|%))/u,
  number: /^(?:(?:step|schritt)\s+\d+\s*[.:)–-]?\s*|\(?\d{1,3}[.)](?!\d)\s*|\d{1,3}\t\s*)/i,
  letter: /^\(?(?:[a-z]|[ivx]{2,4})[.)]\s+(?![A-Za-z]\.)/i,
  bullet: /^(?:[•·●\uf0b7]\s*|[-–—*]\s+)/,
  box: /^(?:[◦○▪■□☐§\uf0a7\uf0a8\uf0d8\uf0fc]\s*|o(?:\t|\s{2})\s*|\[ ?\]\s*)/,
});

/**
 * In a text without markers, each line is a step.
 * @param {string} text
 * @returns {Procedure}
 */
export function readProcedure(text) {
  const paragraphs = readParagraphs(text);
  const top = paragraphs.find(({ style }) => style);
  /** @type {Procedure} */
  const procedure = { title: "", notes: [], instructions: [] };
  const { instructions } = procedure;
  const last = paragraphs.findLastIndex(({ style }) => style);
  let stage = "";
  for (const [index, paragraph] of paragraphs.entries()) {
    const above = instructions.at(-1);
    const next = paragraphs[index + 1];
    const plain = paragraph.text.replace(/:$/, "");
    const isNote = NOTE.test(paragraph.text);
    const isListed = top ? paragraph.style !== "" : !isNote && !(index === 0 && next && (paragraph.text.endsWith(":") || next.isSetOff));
    if (isListed && top && above && !isStep(paragraph, top)) above.checks.push(paragraph.text);
    else if (isListed) {
      instructions.push({ title: plain, stage, checks: [], notes: [] });
      stage = "";
    } else if (index === 0 && !isNote) procedure.title = plain;
    else if (top && next && isStep(next, top) && !isNote && !SENTENCE_END.test(paragraph.text)) stage = plain;
    // What stands above or below the whole list is about all of it.
    else (above && (top ? index < last : next) ? above : procedure).notes.push(paragraph.text);
  }
  return procedure;
}

/**
 * Whether a point asks somebody for a decision.
 * @param {string} title
 */
export function isApproval(title) {
  const found = APPROVES.exec(title);
  return found !== null && !SUBORDINATE.test(title.slice(0, found.index));
}

/**
 * @param {Paragraph} point
 * @param {Paragraph} top The first point of the list.
 */
function isStep(point, top) {
  // Numbers are often aligned at their right, so their indentation can differ more.
  return point.style === top.style && point.indent <= top.indent + (point.style === "number" ? 2 : 1);
}

/**
 * Joins the lines of a point that were wrapped.
 * @param {string} text
 */
function readParagraphs(text) {
  /** @type {Paragraph[]} */
  const paragraphs = [];
  const lines = text.replaceAll("\u00a0", " ").split(/\r\n|[\n\r\v\u2028]/);
  for (const [index, source] of lines.entries()) {
    if (source.trim() === "") continue;
    const line = { ...readLine(source), isSetOff: lines[index - 1]?.trim() === "" };
    const above = paragraphs.at(-1);
    const beginsAnew = line.style || line.isSetOff || NOTE.test(line.text) || (line.indent === 0 && SENTENCE_END.test(above?.text ?? ""));
    if (above?.style && (!beginsAnew || (above.text === "" && !line.style))) above.text = `${above.text} ${line.text}`.trim();
    else paragraphs.push(line);
  }
  return paragraphs.filter((paragraph) => paragraph.text);
}

/** @param {string} line */
function readLine(line) {
  const indent = line.replaceAll("\t", "    ").search(/\S/);
  const content = line.trimStart();
  const [style, marker] = MARKERS.find(([, pattern]) => pattern.test(content)) ?? ["", /^/];
  return { style, indent, text: content.replace(marker, "").replace(/\s+/g, " ").trim() };
}
