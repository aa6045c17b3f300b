// The equipment of a front desk: a scanner that types, a label printer, and Twilio. The gateway needs `allow_local` in `[http_calls]`.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import { createServer } from "node:net";
import { text } from "node:stream/consumers";
import jsQR from "jsqr";
import { until } from "../demo.mjs";

const ACCOUNT = `AC${"0".repeat(32)}`;
const TOKEN = "the token of the account";
const READY = "\x02030,0,0,0406\x03\r\n\x02001,0,0,0,0,2\x03\r\n\x021234,0\x03\r\n";

async function listen(server) {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { port: server.address().port, stop: () => server.close() };
}

// `code()` returns the text of the QR code on the next label.
export async function labelPrinter() {
  const labels = [];
  const server = createServer((socket) => {
    socket.write(READY);
    text(socket).then((job) => job.includes("^XA") && labels.push(job), () => socket.destroy());
  });
  return { ...(await listen(server)), labels, code: async () => readCode(await until("a label is printed", async () => labels.shift())) };
}

function readCode(job) {
  const fields = [...job.matchAll(/\^GFA,\d+,\d+,(\d+),(\w+)/g)];
  const [width, bits] = [8 * fields[0][1], Buffer.from(fields.map((field) => field[2]).join(""), "hex")];
  const dots = Uint32Array.from({ length: 8 * bits.length }, (_, at) => (bits[at >> 3] & (0x80 >> at % 8) ? 0xff000000 : 0xffffffff));
  const code = jsQR(new Uint8ClampedArray(dots.buffer), width, dots.length / width);
  assert.ok(code, "the label has a QR code");
  return code.data;
}

// `next(pattern)` takes the first message with such a text.
export async function twilioService() {
  const messages = [];
  const server = createHttpServer(async (request, response) => {
    const answer = (status, body) => response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
    if (request.headers.authorization !== `Basic ${btoa(`${ACCOUNT}:${TOKEN}`)}`) return answer(401, { code: 20003 });
    if (request.method === "GET") return answer(200, { messages: [] });
    const form = new URLSearchParams(await text(request));
    messages.push({ to: form.get("To"), body: form.get("Body") ?? form.get("Twiml") });
    return answer(201, { sid: `SM${"1".repeat(32)}`, status: "queued" });
  });
  const next = async (pattern) => {
    const message = await until(`a text message with ${pattern}`, async () => messages.find(({ body }) => pattern.test(body)));
    return messages.splice(messages.indexOf(message), 1)[0];
  };
  return { ...(await listen(server)), messages, next };
}

// Also prints a test badge.
export async function addPrinter(page, base, printer, { building, automatic = false } = {}) {
  await page.goto(`${base}/settings`);
  await page.getByRole("link", { name: "Badge printers" }).click();
  await page.getByRole("link", { name: "New printer" }).click();
  await page.fill("#title", "Front desk");
  if (building) await page.selectOption("main #site", { label: building });
  await page.fill("#address", `zpl://127.0.0.1:${printer.port}`);
  await page.setChecked("#automatic", automatic);
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByRole("button", { name: "Print a test badge" }).click();
  await page.getByText("The badge was sent").waitFor();
  assert.match(await printer.code(), /^SPALLA TEST/);
}

// Also sends a test message.
export async function addTwilio(page, base, twilio) {
  await page.goto(`${base}/connections/new?connector=twilio`);
  await page.locator("details:has(#parameter-url) > summary").click();
  const parameters = { account: ACCOUNT, from: "+15557122661", country_code: "49", url: `http://127.0.0.1:${twilio.port}` };
  for (const [name, value] of Object.entries(parameters)) await page.fill(`#parameter-${name}`, value);
  await page.fill("#secret-username", ACCOUNT);
  await page.fill("#secret-password", TOKEN);
  await page.locator("form.sections button.primary").click();
  await page.fill("#to", "0151 2345 0000");
  await page.getByRole("button", { name: "Send a test message" }).click();
  await page.getByText("The service has accepted the message").waitFor();
  assert.equal((await twilio.next(/Test message/)).to, "+4915123450000");
}

// The machine-readable zone of a German passport.
export function passport({ surname, given, number = "C7KX29T47", expires = "590430" }) {
  const checked = (field) => field + ([...field].reduce((sum, letter, at) => sum + (parseInt(letter, 36) || 0) * [7, 3, 1][at % 3], 0) % 10);
  const [id, born, end, other] = [number, "850312", expires, "<".repeat(14)].map(checked);
  return `${`P<D<<${surname}<<${given}`.replaceAll(" ", "<").padEnd(44, "<")}\n${id}D<<${born}F${end}${other}${checked(id + born + end + other).at(-1)}\n`;
}

// All keys are sent without waiting for the page, as by a scanner: a busy machine must not make a pause.
export async function scan(page, keys, layout = (key) => ({ key, text: key })) {
  await page.waitForLoadState();
  const session = await page.context().newCDPSession(page);
  const press = (key) => (key === "\n" ? { key: "Enter", text: "\r", windowsVirtualKeyCode: 13 } : layout(key));
  await Promise.all([...keys].map((key) => session.send("Input.dispatchKeyEvent", { type: "keyDown", ...press(key) })));
}

// A layout for `scan`: the characters of a passport from a scanner that is set to an American keyboard, at a French computer.
export function atFrenchComputer(character) {
  const SHIFT = 8;
  const isDigit = /\d/.test(character);
  const key = isDigit ? "à&é\"'(-è_ç"[character] : ({ A: "Q", Q: "A", W: "Z", Z: "W", M: "?", "<": "." }[character] ?? character);
  const code = character === "<" ? "Comma" : `${isDigit ? "Digit" : "Key"}${character}`;
  return { key, text: key, code, modifiers: isDigit ? 0 : SHIFT };
}

// At the front desk or on the page of a visit. It checks the visitor in, and leads to the visit.
export async function scanPassport(page, holder) {
  await scan(page, passport(holder));
  await page.getByText("Passport: name and expiry checked").first().waitFor();
}

// On the page of a visit.
export async function printBadge(page) {
  const button = page.getByRole("button", { name: "Print the badge" });
  await until("the badge can be printed", async () => (await button.isVisible()) || void (await page.reload()));
  await button.click();
}
