// A building with an OSDP door and a door of its existing access control system: one visit from the calendar to the exit, and a dismissal.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { after, afterEach, before, test } from "node:test";
import { Company, rollCall } from "./company/company.mjs";
import { addPrinter, addTwilio, labelPrinter, printBadge, scanPassport, twilioService } from "./company/desk.mjs";
import { readQrCode } from "./company/mailbox.mjs";
import { addOsdpDoor, osdpReader } from "./company/osdp.mjs";
import { Staff } from "./company/staff.mjs";
import { unifiAccess } from "./company/unifi.mjs";
import { PROGRAM, until } from "./demo.mjs";

const DANA = "dana@enterprise.example";
const EMPLOYEES = [[DANA, "Dana Dunn"], ...Array.from({ length: 9 }, (_, at) => [`clerk${at}@enterprise.example`, `Clerk ${at}`])];
// Facility 123 and number 4567, as the controller writes them.
const CARD = "8065495";
const TIME = 60_000;
const inMinutes = (minutes) => ({ dateTime: new Date(Date.now() + minutes * 60_000).toISOString().slice(0, 19), timeZone: "UTC" });
const BOOKING = {
  id: "AAMk1=",
  type: "singleInstance",
  subject: "Audit",
  start: inMinutes(5),
  end: inMinutes(120),
  responseStatus: { response: "accepted" },
  organizer: { emailAddress: { address: DANA } },
  attendees: [{ type: "required", status: { response: "accepted" }, emailAddress: { name: "Vera Müller", address: "vera@client.example" } }],
};
let company, page, services, url, hikvision, address, reader, printer, twilio, dismissed;

// The HRMS, and Microsoft's calendar with its login.
function answer({ pathname, searchParams }) {
  if (pathname === "/token") return { access_token: "granted", expires_in: 3600 };
  if (pathname !== "/Users") return { id: "calendar", value: [BOOKING] };
  const found = EMPLOYEES.filter(([id]) => !searchParams.get("filter")?.startsWith("userName") || searchParams.get("filter").includes(id));
  const Resources = found.map(([userName, displayName]) => ({ id: userName, userName, displayName, active: userName !== dismissed }));
  return { totalResults: Resources.length, startIndex: 1, itemsPerPage: Resources.length, Resources };
}

const controller = async (action, body) => (await fetch(`${address}/mock/${action}`, { method: "POST", body: JSON.stringify(body) })).json();
const lobbyOpens = async (card) => (await controller("present", { door: 1, card })).admitted;
const showsIn = (selector, text) => until(`${selector} shows ${text}`, async () => text.test(await page.innerText(selector)) || void (await page.reload()), TIME);

async function connect(connector, { name: connection, ...fields }, feed) {
  await page.open(`/connections/new?connector=${connector}&name=${connection}`);
  await page.locator("main details:has(#parameter-url)").evaluateAll((all) => all.forEach((one) => one.setAttribute("open", "")));
  for (const [name, value] of Object.entries(fields)) await page.fill(`main [name='${name}']`, value);
  if (feed) await page.check(`[name='feed-${feed}']`);
  await page.locator("form[action='/connections'] button.primary").click();
  await page.waitForURL(new RegExp(`/connections/${connection}`));
}

// Leaves the form of the levels unsaved.
async function addDoorWithLevel(connection, profile, title, door = "1") {
  await page.open("/doors/new");
  await page.fill("#title", title);
  await page.selectOption("#profile", profile);
  await page.locator("form.card button.primary").click();
  await page.fill("[name='profile.door']", door);
  await page.locator("form.card button.primary").click();
  await page.locator("door-checks").waitFor();
  await page.open(`/connections/${connection}`);
  await page.follow("Send people and passes");
  await page.getByLabel(title, { exact: true }).fill("1");
}

before(async () => {
  services = createServer((request, response) => response.setHeader("content-type", "application/json").end(JSON.stringify(answer(new URL(request.url, url)))));
  await once(services.listen(0, "127.0.0.1"), "listening");
  url = `http://127.0.0.1:${services.address().port}`;
  hikvision = spawn(PROGRAM, ["demo", "--hikvision", "0"], { stdio: ["ignore", "pipe", "ignore"] });
  address = String(await once(hikvision.stdout, "data")).trim();
  printer = await labelPrinter();
  twilio = await twilioService();
  reader = await osdpReader();
  company = await Company.start("enterprise-systems", ["tower"], {}, "\n[http_calls]\nallow_local = true\n");
  page = company.operator;
  const [staff, base] = [new Staff(company), company.sites.tower.url];

  await company.describe("tower", { title: "Tower", zone: "Europe/Berlin", address: "Turmstraße 1" });
  await connect("hikvision", { name: "lobby", title: "Hikvision", "parameter-url": address, "secret-username": "admin", "secret-password": "simulated-controller" });
  await addDoorWithLevel("lobby", "hikvision-door", "Lobby");
  await page.fill("#to", "7");
  await page.press("Save");
  await page.getByText("the last not below the first").waitFor();
  await page.fill("#to", "90999999");
  await page.save("levels");
  await page.press("Save");
  await staff.saved();
  await page.open("/access/card-formats/tower");
  await page.selectOption("#encoding", "wiegand-26");
  await page.selectOption("#reported", "decimal");
  await page.press("Save");
  await staff.saved();

  await addOsdpDoor(page, base, "Side", reader);
  await addPrinter(page, base, printer);
  await addTwilio(page, base, twilio);
  await connect("scim", { name: "hrms", "parameter-url": url, "secret-token": "test" }, "people");
  await page.shows("10 records", TIME);
  await page.open(`/people/${DANA}?tab=edit`);
  await page.fill("#cards", "123-4567");
  await page.press("Save");
  await page.waitForURL(/done=/);
  await staff.addGroup("Employees", [DANA]);
  await staff.addRule("Entrances", ["Employees", "Lobby", "Side"]);
  await company.receiveAt("tower", { entrances: ["tower/lobby", "tower/side"], approval: "walk-ins", id_check: "scanner" });
});
after(async () => {
  await company?.stop();
  for (const part of [reader, printer, twilio]) await part?.stop();
  hikvision?.kill();
  services?.close();
});
afterEach(() => assert.deepEqual(company.problems.splice(0), []));

test("the badge of a visit from the calendar opens the doors of both systems, and neither after the exit", async () => {
  const secrets = join(company.folder, "mesh/tower/secrets");
  mkdirSync(secrets, { recursive: true });
  writeFileSync(join(secrets, "calendar"), JSON.stringify({ hosts: ["127.0.0.1"], authority: url, endpoints: { token: "/token" }, client: { id: "spalla", secret: "for the tests" } }));
  const parameters = { url, mailbox: "reception@enterprise.example", domain: "enterprise.example" };
  const documents = [
    { kind: "connection", name: "calendar", connector: "microsoft-calendar", parameters, secrets: { client: "calendar" }, feeds: ["visits"] },
    { kind: "connection", name: "tickets", connector: "roundup", parameters: { url }, secrets: { login: "tickets" } },
    { kind: "settings", flow: "spalla/booked-visit", enabled: true, values: { building: "tower" } },
  ];
  writeFileSync(join(company.folder, "calendar.yaml"), documents.map((document) => JSON.stringify(document)).join("\n---\n"));
  await company.command("apply", "-f", "calendar.yaml");
  await page.open("/visits?state=all");
  await page.shows("Vera Müller", TIME);
  const visit = await page.getByRole("link", { name: /Vera Müller/ }).first().getAttribute("href");
  await page.open(`${visit}/edit`);
  await page.fill("#phone", "0151 2345 6789");
  await page.locator("form.card button.primary").click();
  await page.waitForURL(/done=/);

  await controller("down", { down: true });
  await page.open(visit);
  await scanPassport(page, { surname: "MUELLER", given: "VERA" });
  await page.shows("Hikvision has not confirmed the pass", TIME);
  await page.save("pending");
  for (const path of ["/visits", `${visit}/pass`]) {
    await page.open(path);
    await page.shows("Pass not confirmed", TIME);
  }
  const message = await twilio.next(/pass/i);
  assert.equal(message.to, "+4915123456789");
  const guest = async () => (await fetch(company.sites.tower.url + message.body.match(/\/guest\/\S+/)[0])).text();
  assert.match(await guest(), /may not open these doors yet/);
  await page.open(visit);
  await controller("down", { down: false });
  await showsIn("#visit-journey", /Hikvision[^]*Confirmed/);
  assert.doesNotMatch(await guest(), /may not open these doors yet/);
  await printBadge(page);
  const [code, pulses] = [await printer.code(), reader.pulses];
  assert.equal(await lobbyOpens(code), true);
  await reader.code(code);
  await until("the side door opens", async () => reader.pulses === pulses + 1);
  await page.open("/doors/tower/lobby");
  await page.shows(/Vera Müller/, TIME);
  assert.deepEqual(await rollCall(page, "tower"), ["Vera Müller"]);

  await page.open(visit);
  await page.save("confirmed");
  await controller("down", { down: true });
  await page.press("Check out", page.locator("main"));
  await page.waitForURL(/done=/);
  assert.deepEqual(await rollCall(page, "tower"), []);
  // She comes back before the removal reaches the controller, whose times are whole seconds.
  await page.waitForTimeout(1000);
  assert.equal(await lobbyOpens(code), true);
  await controller("down", { down: false });
  await until("she is on the roll call again", async () => (await rollCall(page, "tower")).join() === "Vera Müller", TIME);
  await page.open(visit);
  await showsIn("#visit-next", /its pass was used to enter again/);
  await showsIn("#visit-journey", /Hikvision[^]*Removal confirmed/);
  assert.equal(await lobbyOpens(code), false);
  await reader.code(code);
  await page.shows(/Pass refused.*Side/, TIME);
  assert.equal(reader.pulses, pulses + 1);
  assert.ok(!(await company.command("audit", "tail", "--group", "site:tower", "--json")).includes(code));
  await page.open("/visits");
  await showsIn(".column-inside", /Vera Müller[^]*Came in again/);
  await page.press("Check out: Vera Müller");
  await until("she is off the roll call", async () => (await rollCall(page, "tower")).length === 0, TIME);
});

test("a dismissal in the HRMS ends access in both systems, and the person's page shows each confirmation", async () => {
  const pulses = reader.pulses;
  await controller("down", { down: false });
  await page.open(`/people/${DANA}?tab=access`);
  await showsIn("#systems", /Hikvision[^]*Confirmed/);
  assert.equal(await lobbyOpens(CARD), true);
  // The door may still be open for the visitor.
  await until("the side door opens", async () => reader.pulses > pulses || void reader.card(123, 4567));

  await controller("down", { down: true });
  dismissed = DANA;
  await page.open("/connections/hrms");
  await page.press("Read now");
  await page.waitForURL(/done=/);
  await page.open(`/people/${DANA}?tab=access`);
  await showsIn("#systems", /Its doors may still open[^]*Removal pending/);
  await showsIn("#systems-warning", /The doors of Hikvision may still open/);
  await page.follow(/Hikvision/, page.locator("#systems"));
  await page.shows("Spalla cannot write to the system");
  await page.save("system");
  await controller("down", { down: false });
  await page.follow("Dana Dunn");
  await page.follow("Access", page.locator("#person-tabs"));
  await showsIn("#systems", /Removal confirmed/);
  await showsIn("#revocations", /Confirmed/);
  await page.save("dismissed");
  assert.equal(await lobbyOpens(CARD), false);
  const opened = reader.pulses;
  await reader.card(123, 4567);
  await page.open("/doors/tower/side");
  await page.shows("The person is deactivated");
  assert.equal(reader.pulses, opened);
});

test("controllers without a login, and Kisi, are set up on the same pages", async () => {
  const silent = createSocket("udp4").unref();
  await once(silent.bind(0, "127.0.0.1"), "listening");
  const systems = {
    uhppote: { "parameter-host": `127.0.0.1:${silent.address().port}`, "parameter-serial": "405419896" },
    zkteco: { "parameter-source": "127.0.0.1", "parameter-serial": "A1" },
    kisi: { "parameter-url": url, "parameter-account": DANA, "secret-token": "test" },
  };
  for (const [name, fields] of Object.entries(systems)) {
    await connect(name, { name, ...fields });
    await addDoorWithLevel(name, `${name}-door`, `Door ${name}`);
    await page.press("Save");
    await new Staff(company).saved();
  }
});

test("a visitor gets the code that UniFi makes, and everybody learns which doors take no passes", async () => {
  const unifi = Object.assign(await unifiAccess(), { refuses: true });
  await connect("unifi-access", { name: "unifi", "parameter-url": unifi.url, "secret-token": "test" });
  await addDoorWithLevel("unifi", "unifi-door", "Studio", unifi.door);
  await page.press("Save");
  await new Staff(company).saved();
  await page.open("/access/systems/unifi");
  await showsIn("main", /comparison has failed.*refuses the login/);
  unifi.refuses = false;
  await showsIn("main", /Last compared/);
  for (const path of ["/connections/unifi", "/devices/tower/studio"]) {
    await page.open(path);
    await showsIn("main", /^(?![^]*refuses the login)/);
  }
  await page.follow("Set up that alarm");
  await page.fill("#held_after_seconds", "5");
  await page.press("Save");
  await page.waitForURL(/done=/);
  unifi.position = "open";

  await company.nameAndMail("Enterprise", "desk@enterprise.example");
  await company.receiveAt("tower", { entrances: ["tower/studio", "tower/door-kisi", "tower/door-uhppote"] });
  const headers = { authorization: `Bearer ${readFileSync(join(company.folder, "mesh/tower/api.token"), "utf8").trim()}`, "content-type": "application/json" };
  const visitor = { name: "Uma Roth", email: "uma@client.example" };
  const body = JSON.stringify({ site: "tower", visitor, host: EMPLOYEES[1][0], until: new Date(Date.now() + 3_600_000) });
  const { data } = await (await fetch(`${company.sites.tower.url}/api/v1/visits`, { method: "POST", headers, body })).json();
  // Any QR code serves that is not the pass.
  const invitation = await company.mailbox.read(visitor.email, /./, TIME);
  unifi.picture = invitation.attachments.find((part) => part.contentType === "image/png").content;
  await page.open(`/visits/${data.id}`);
  await scanPassport(page, { surname: "ROTH", given: "UMA" });

  const mail = await company.mailbox.read(visitor.email, /pass/i, TIME);
  assert.match(mail.text, /The pass does not open: Door kisi, Door uhppote/);
  // On a busy machine, the mail leaves before the confirmation.
  const isLate = mail.text.includes("The code for Studio is not in this message");
  assert.deepEqual(mail.attachments.slice(1).map((part) => readQrCode(part.content)), isLate ? [] : [invitation.qrCode]);
  await showsIn("main", /needs somebody to open the doors/);
  await showsIn("main", /do not work at Door kisi, Door uhppote[^]*second code for Studio/);
  await page.save("second-code");
  await printBadge(page);
  assert.deepEqual([await printer.code(), await printer.code()], [mail.qrCode, invitation.qrCode]);
  await page.open(`/visits/${data.id}/pass`);
  await showsIn("main", /Not for: Studio, Door kisi[^]*Only for: Studio/);
  await page.save("two-labels");
  assert.match(await (await fetch(mail.link)).text(), /does not open[^]*Not for[^]*Use this code at/);
  await page.open("/visits");
  await page.shows("Let through by hand");
  await page.open("/alarms");
  await showsIn("#alarms", /Open for too long/);
});
