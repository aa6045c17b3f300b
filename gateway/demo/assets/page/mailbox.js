// The mails that the gateways have sent, as plain text.

import { all, poll } from "./demo.js";

/** @type {Set<string>} */
const shown = new Set();

/** @param {string} bytes One character for each byte of UTF-8. */
const decode = (bytes) => new TextDecoder().decode(Uint8Array.from(bytes, (byte) => byte.charCodeAt(0)));

/**
 * @param {string} text
 * @param {string} name
 */
function readHeader(text, name) {
  const value = text.replaceAll(/\n[ \t]+/g, " ").match(new RegExp(`^${name}: (.*)`, "im"))?.[1] ?? "";
  return decode(value.replaceAll(/\?= =\?/g, "?==?").replaceAll(/=\?utf-8\?b\?(.*?)\?=/gi, (_, word) => atob(word)));
}

/** @param {string} mail */
function readText(mail) {
  const part = mail.split(/^--\S+\n/m).find((own) => /^content-type: text\/plain/im.test(own)) ?? mail;
  const body = part.slice(part.indexOf("\n\n") + 2);
  const encoding = readHeader(part, "Content-Transfer-Encoding");
  if (encoding === "base64") return decode(atob(body));
  if (encoding !== "quoted-printable") return body;
  return decode(body.replaceAll("=\n", "").replaceAll(/=([0-9A-F]{2})/g, (_, hex) => String.fromCharCode(parseInt(hex, 16))));
}

/** @param {string} mail */
function draw(mail) {
  const summary = document.createElement("summary");
  const subject = Object.assign(document.createElement("b"), { textContent: readHeader(mail, "Subject") });
  summary.append(subject, Object.assign(document.createElement("span"), { textContent: ` to ${readHeader(mail, "To")}` }));
  const details = document.createElement("details");
  details.append(summary, Object.assign(document.createElement("p"), { textContent: readText(mail) }));
  return details;
}

poll("/mails", (/** @type {string[]} */ mails) => {
  for (const mail of mails.toReversed().filter((own) => !shown.has(own))) {
    all(".mailbox > p")[0]?.remove();
    all(".mailbox")[0]?.prepend(draw(mail));
    shown.add(mail);
  }
});
