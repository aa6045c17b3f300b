// Messages reach people whose browser is closed: by push, in Slack, as a text and by mail.

import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { after, before, test } from "node:test";
import { Company, PHONE } from "./company/company.mjs";
import { addTwilio, twilioService } from "./company/desk.mjs";
import { PushService } from "./company/push.mjs";
import { until } from "./demo.mjs";

const [GUS, GWEN, ERIK, SAM] = ["gus", "gwen", "erik", "sam"].map((name) => `${name}@example.com`);
const RESOURCES = `
{ kind: site, name: plant, title: Plant, time_zone: Europe/Berlin }
---
{ kind: person, id: ${GUS}, name: Gus Guard, roles: [ guard ], contact: { phone: '+4915123450001' } }
---
{ kind: person, id: ${GWEN}, name: Gwen Guard, roles: [ guard ] }
---
{ kind: person, id: ${SAM}, name: Sam Lead, roles: [ lead ], contact: { phone: '+4915123450002' } }
---
{ kind: person, id: ${ERIK}, name: Erik Eng, roles: [ host ] }
---
{ kind: rota, name: guard, shifts: [ { days: [ mon, tue, wed, thu, fri, sat, sun ], from: '00:00', until: '24:00', people: [ ${GUS} ] } ] }
---
{ kind: settings, flow: spalla/alarm, values: { next: lead, minutes: 5 } }
---
{ kind: emergency-plan, name: fire, title: Fire, fire: true, doors: [ { mode: release } ], tell: [ { to: inside } ], roll_call: { muster_point: Car park } }
---
document: { dsl: '1.0.3', namespace: test, name: approve, version: '1.0.0' }
do: [ { ask: { call: human.approval, with: { to: 'user:${GUS}', question: 'Lend the ladder?' } } } ]
`;

let company, service, twilio, slack;
const people = {};

before(async () => {
  [service, twilio, slack] = await Promise.all([PushService.start(), twilioService(), slackService()]);
  company = await Company.start("messages", ["hq", "plant"], {}, `\n[http_calls]\nallow_local = true\n[notify]\npush_services = ["${service.origin}"]\n`);
  await company.nameAndMail("Acme", "reception@example.com");
  await addTwilio(company.operator, company.sites.hq.url, twilio);
  await company.operator.open("/connections/new?connector=slack-direct");
  await company.operator.locator("details:has(#parameter-url) > summary").click();
  await company.operator.fill("#parameter-url", slack.url);
  await company.operator.fill("#secret-token", "xoxb-test");
  await company.operator.locator("form.sections button.primary").click();
  await company.operator.locator("#to").waitFor();
  // The ready flow, with seconds in place of minutes.
  const alarm = readFileSync(new URL("../../config/site-flows/alarm.yaml", import.meta.url), "utf8");
  await apply(alarm.replace(/version: '\d+/, "version: '99").replaceAll('minutes)M"', 'minutes)S"'));
  await apply(RESOURCES);
  await company.addDevice("plant/gate", "Gate", "turnstile");
});

after(async () => {
  await company?.stop();
  for (const one of [service, twilio, slack]) one?.stop();
});

async function apply(yaml) {
  writeFileSync(join(company.folder, "resources.yaml"), yaml);
  await company.command("apply", "--file", "resources.yaml");
}

async function api(site, path, body) {
  const token = readFileSync(join(company.folder, "mesh", site, "api.token"), "utf8").trim();
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
  const response = await fetch(`${company.sites[site].url}/api/v1${path}`, { method: body ? "POST" : "GET", headers, body: body && JSON.stringify(body) });
  assert.ok(response.ok, await response.clone().text());
  return (await response.json()).data;
}

// Only Gus has an account.
async function slackService() {
  const messages = [];
  const server = createServer(async (request, response) => {
    const url = new URL(request.url, "http://slack");
    let answer = { ok: true, ts: "1.1" };
    if (url.pathname === "/users.lookupByEmail") {
      answer = url.searchParams.get("email") === GUS ? { ok: true, user: { id: "U1" } } : { ok: false, error: "users_not_found" };
    }
    if (url.pathname === "/chat.postMessage") messages.push(JSON.parse(await text(request)));
    response.writeHead(200, { "content-type": "application/json" }).end(JSON.stringify(answer));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const next = (pattern) => until(`a direct message ${pattern}`, async () => messages.find((message) => pattern.test(message.text)));
  return { url: `http://127.0.0.1:${server.address().port}`, next, stop: () => server.close() };
}

async function logIn(page, person) {
  const { code } = await api("hq", `/people/${person}/login-code`, {});
  await page.open(`/login?code=${code}`);
  await page.click("main button.big");
  await page.waitForURL((url) => url.pathname !== "/login");
}

async function turnOn(page) {
  await page.open("/account");
  await page.click("push-button button");
  await page.locator("[data-is-this]:not([hidden])").waitFor();
}

async function withPhone(person, options) {
  const page = await company.page("hq", { ...PHONE, ...options });
  const phone = await service.attach(page);
  await logIn(page, person);
  await turnOn(page);
  return { page, phone };
}

async function sendTest(page) {
  await page.click("[formaction$='/test']");
  await page.locator("[data-channel] [role=status]").first().waitFor();
  const rows = await page.locator("[data-channel]:has([role=status])").all();
  return Object.fromEntries(await Promise.all(rows.map(async (row) => [await row.getAttribute("data-channel"), await row.getByRole("status").innerText()])));
}

test("a person turns push on, chooses channels, and sees the result of a test for each", async () => {
  const { page, phone } = (people.gus = await withPhone(GUS));
  const session = await page.context().newCDPSession(page);
  const { errors, data } = await session.send("Page.getAppManifest");
  assert.deepEqual(errors, []);
  for (const { src } of JSON.parse(data).icons) assert.ok((await fetch(company.sites.hq.url + src)).ok, src);

  for (const channel of ["mail", "text"]) await page.uncheck(`[name=channel][value=${channel}]`);
  await page.press("Save");
  await page.getByText("Your choice is saved").waitFor();
  assert.deepEqual(await sendTest(page), { push: "Accepted", chat: "Accepted", text: "Accepted", mail: "Accepted" });
  await page.save("account");
  const message = await phone.next(/^Test message/);
  await Promise.all([twilio.next(/Test message/), slack.next(/Test message/), company.mailbox.read(GUS, /^Test message/)]);

  const [worker] = page.context().serviceWorkers();
  await worker.evaluate("registration.showNotification = async (title, { body }) => (self.shown = [title, body]); null");
  const registered = new Promise((resolve) => session.on("ServiceWorker.workerRegistrationUpdated", ({ registrations: [one] }) => one && resolve(one)));
  await session.send("ServiceWorker.enable");
  const { registrationId } = await registered;
  await session.send("ServiceWorker.deliverPushMessage", { origin: company.sites.hq.url, registrationId, data: JSON.stringify(message) });
  assert.deepEqual(await until("the worker shows it", () => worker.evaluate("self.shown")), [message.title, "This channel reaches you."]);

  const erik = (people.erik = await withPhone(ERIK, { locale: "de-DE" }));
  service.subscriptions.delete(erik.phone.path);
  assert.deepEqual(await sendTest(erik.page), { push: "Dem Dienst unbekannt", chat: "Dem Dienst unbekannt", mail: "Angenommen" });
  await erik.page.save("account-de");
  await until("the device is removed", async () => (await erik.page.open("/account"), !(await erik.page.isVisible("[data-push-device]"))));
  await turnOn(erik.page);
});

test("a shared browser gets no more messages after a logout, or the login of another person", async () => {
  const { page, phone } = await withPhone(GWEN);
  await page.press("Log out");
  await until("the subscription has ended", async () => !service.subscriptions.has(phone.path));
  await logIn(page, GWEN);
  await page.open("/account");
  assert.equal(await page.locator("[data-push-device]").count(), 0);
  await turnOn(page);
  await page.context().clearCookies();
  await page.open("/login");
  assert.ok(service.subscriptions.has(phone.path), "a session that expires keeps it");
  await logIn(page, SAM);
  await until("the subscription has ended", async () => !service.subscriptions.has(phone.path));
});

test("a direct message carries the answers, and its link does not answer by itself", async () => {
  await api("hq", "/instances", { flow: "test/approve" });
  const message = await slack.next(/Lend the ladder/);
  const links = message.blocks[0].elements[0].elements.filter(({ type }) => type === "link");
  assert.deepEqual(links.map((link) => link.text), ["Approve", "Reject"]);
  const page = await company.page("hq", PHONE);
  await page.goto(links[1].url);
  await page.reload();
  await page.save("answer");
  await page.click("button.primary");
  await page.getByText("Declined").waitFor();
  assert.deepEqual(company.mailbox.all(GUS, /ladder/), [], "he has not chosen e-mail");
});

test("an alarm goes to whoever is on duty, then to all their channels and the next people", async () => {
  await company.devices["plant/gate"].event("forced", {});
  const first = await people.gus.phone.next(/^ALARM \d\d:\d\d: Opened by force: Gate, Plant$/);
  assert.equal(first.urgency, "high");
  const numbers = [await twilio.next(/not taken/), await twilio.next(/not taken/)].map(({ to }) => to);
  assert.deepEqual(numbers.sort(), ["+4915123450001", "+4915123450002"]);
  await company.mailbox.read(GWEN, /not taken/);
  assert.equal(company.mailbox.all(GWEN, /^ALARM/).length, 1, "she is not on duty");
  assert.equal((await people.gus.phone.next(/not taken/)).tag, first.tag);
});

test("a building that is cut off tells the people inside, who answer the roll call", async () => {
  for (const holder of [GUS, ERIK]) await company.devices["plant/gate"].event("passed", { direction: "in", holder });
  company.cut("plant");
  await api("plant", "/sites/plant/emergencies", { plan: "fire", reason: "Test", is_drill: true });
  const drill = await people.gus.phone.next(/^Drill: Fire\. Leave Plant now\.$/);
  await api("plant", "/sites/plant/emergencies", { plan: "fire", reason: "Smoke" });
  assert.equal((await people.gus.phone.next(/^Not a drill: Fire\./)).tag, drill.tag);
  assert.match((await twilio.next(/^Not a drill/)).body, /Muster point: Car park\n.*\nhttp\S+\/safe\//);
  await company.mailbox.read(GUS, /^Not a drill/);
  const { answers } = await people.erik.phone.next(/^Keine Übung: Feuer\./);
  assert.deepEqual(answers.map(({ title }) => title), ["Ich bin in Sicherheit", "Ich brauche Hilfe"]);
  const page = await company.page("plant", PHONE);
  await page.goto(answers[0].url);
  await page.save("safe");
  await page.press("I am safe");
  const list = await until("the answer and the message are recorded", async () => {
    const list = await api("plant", "/muster/plant");
    return list.totals.safe === 1 && list.message?.is_drill === false && list;
  });
  assert.deepEqual([list.message.recipients, list.message.reached, company.mailbox.all(SAM, /Fire\./)], [2, 2, []]);
  assert.deepEqual([service.problems, company.problems], [[], []]);
});
