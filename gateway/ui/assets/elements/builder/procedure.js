// Turns a written procedure, as it is pasted from a word processor, into steps with checks.

/** @typedef {{ title: string, checks: string[] }} Instruction */
/** @typedef {{ style: string, indent: number, text: string }} Point */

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
 * A line without a marker continues the point above it. In a text without markers, each line is a step.
 * @param {string} text
 * @returns {{ title: string, instructions: Instruction[] }} `title` is the first line above the list.
 */
export function readProcedure(text) {
  const lines = text.replaceAll("\u00a0", " ").split(/\r\n|[\n\r\v\u2028]/).filter((line) => line.trim()).map(readLine);
  const start = lines.findIndex(({ style }) => style);
  if (start < 0) return { title: "", instructions: lines.map((line) => ({ title: line.text, checks: [] })) };
  /** @type {Point[]} */
  const points = [];
  for (const line of lines.slice(start)) {
    if (line.style) points.push(line);
    else points[points.length - 1].text += ` ${line.text}`;
  }
  const [top] = points;
  /** @type {Instruction[]} */
  const instructions = [];
  for (const point of points.filter((one) => one.text.trim())) {
    // Numbers are often aligned at their right, so only the indentation of other markers counts.
    const isStep = point.style === top.style && (point.style === "number" ? point.indent <= top.indent + 2 : point.indent <= top.indent + 1);
    const above = instructions.at(-1);
    if (isStep || !above) instructions.push({ title: point.text.trim().replace(/:$/, ""), checks: [] });
    else above.checks.push(point.text.trim());
  }
  return { title: start > 0 ? lines[0].text.replace(/:$/, "") : "", instructions };
}

/**
 * @param {string} line
 * @returns {Point}
 */
function readLine(line) {
  const indent = line.replaceAll("\t", "    ").search(/\S/);
  const content = line.trimStart();
  const [style, marker] = MARKERS.find(([, pattern]) => pattern.test(content)) ?? ["", /^/];
  return { style, indent, text: content.replace(marker, "").replace(/\s+/g, " ").trim() };
}
