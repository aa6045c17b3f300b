// Every role follows every link and presses every button that the pages offer it: none leads to an error page, and people who are not
// engineers see no ids, backticks or YAML, in either language. Together, they read every page that there is.

import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { after, before, test } from "node:test";
import { labelPrinter } from "./company/desk.mjs";
import { Mailbox } from "./company/mailbox.mjs";
import { Demo, until } from "./demo.mjs";
import { engineersWords, isForEngineers, Reader, templates } from "./reader.mjs";

// Guard, control centre and operator are last, because they can lock and delete what the others look at.
const PEOPLE = { tablet: "kiosk", anna: "host", rita: "reception", wanda: "fire warden", otto: "auditor", emil: "engineer", ada: "author", gus: "guard", carla: "control centre", olga: "operator" };
// These end the session that presses them, or contact a server that the form names. Other tests press them.
const NOT_PRESSED = /^\/logout|^\/account\/|^\/people\/olga|^\/(setup|settings)\/(mail|single-sign-on)|^\/connections\/new|^\/operators\/escalation|^\/meshes\/revoke|^\/settings\/printers\/new|^\/doors\/new.*(osdp|modbus|onvif)/;
// A form may be refused for what was typed, or because something else has happened since.
const REFUSALS = [400, 409, 412, 422, 428];
// What the demo lacks for some pages.
const ADDED = [
  "{ kind: person, id: tablet@example.com, name: Entrance, roles: [ kiosk ] }",
  "{ kind: access-group, name: cleaners, title: Cleaners }",
  "{ kind: schedule, name: mornings, title: Mornings, hours: [ { days: [ mon, tue, wed, thu, fri, sat, sun ], from: '06:00', until: '09:00' } ] }",
  "{ kind: access-rule, name: mornings, title: Mornings, everybody: true, doors: [ hq/lock-lyra ], schedule: mornings }",
  `{ kind: holiday-calendar, name: closed, title: Closed, holidays: [ { date: '${new Date(Date.now() + 3 * 86_400_000).toISOString().slice(0, 10)}', title: Outing } ] }`,
  "{ kind: client, name: dashboard, title: Dashboard }",
];
// Pages that people reach through a form, a message or a command.
const STARTS = {
  tablet: ["/kiosk?step=gone", "/kiosk?step=away", "/kiosk?step=registered"],
  gus: ["/doors/hq/lock-orion/hold"],
  carla: ["/search?text=turnstile"],
  otto: ["/audit/file?search=turnstile"],
  olga: ["/style", "/machine", "/flows/start?flow=spalla%2Fmaterial-pass", "/people/anna%40example.com/doors", "/doors/hq/lock-orion/connect", "/muster/hq/not-reached", "/flows/library/spalla%2Fvisitor"],
};
// The control centre reads its own pages, the console of a building, and the pages that these link to. The operator reads the rest.
const OF_CONTROL_CENTRE = /^\/(fleet|events|reports|rollouts|meshes|operators|lockdowns|search|account|doors\?)/;

let demo, mailbox, printer, visitor;
const readers = {};
before(async () => {
  demo = await Demo.start();
  mailbox = await Mailbox.start();
  await demo.declare(ADDED.join("\n---\n"));
  printer = await labelPrinter();
  await demo.declare(`{ kind: printer, name: desk, title: Front desk, site: hq, address: "zpl://127.0.0.1:${printer.port}", width_mm: 100, length_mm: 50 }`);
  await demo.forceDoor();
  for (const person of Object.keys(PEOPLE)) readers[person] = await Reader.of(await demo.as(person));
  visitor = await Reader.of(await demo.page());
  await readers.olga.send("/settings/mail", { host: "127.0.0.1", port: mailbox.port, encryption: "none", sender: "doors@example.com" });
  await readers.carla.send("/rollouts", { title: "Porter", name: "porter", allows: "view", soak_minutes: 0 });
});
after(async () => {
  await demo?.stop();
  await mailbox?.stop();
  await printer?.stop();
});

function findingsOf(page, isEngineer) {
  if (page.status >= 400) return [`${page.address} (from ${page.from}): ${page.status} ${page.problem}`];
  const words = isEngineer || isForEngineers(page.address) ? [] : engineersWords(page.texts);
  return words.map((word) => `${page.address}: ${word}`);
}

async function walk(person, options) {
  const isEngineer = ["emil", "ada"].includes(person);
  const pages = await readers[person].walk({ ...options, starts: ["/", ...(STARTS[person] ?? [])], within: person === "carla" ? OF_CONTROL_CENTRE : /./ });
  assert.ok(pages.length > 3, `only ${pages.map(({ address }) => address)}`);
  return { pages, findings: pages.flatMap((page) => findingsOf(page, isEngineer)) };
}

const walked = {};
for (const [person, role] of Object.entries(PEOPLE)) {
  test(`links of the ${role}`, async (t) => {
    const [english, german] = [await walk(person, { language: "en" }), await walk(person, { language: "de" })];
    walked[person] = english.pages.filter(({ address }) => person !== "carla" || OF_CONTROL_CENTRE.test(address));
    t.diagnostic(`${english.pages.length} pages`);
    assert.deepEqual([...new Set([...english.findings, ...german.findings])], []);
  });
}

// Reads a page and those that it links to in both languages, then presses their buttons.
async function use(reader, address) {
  const [english, german] = [await reader.walk({ language: "en", starts: [address] }), await reader.walk({ language: "de", starts: [address] })];
  const answers = (await reader.pressAll(english, NOT_PRESSED)).filter(({ status }) => !REFUSALS.includes(status));
  assert.deepEqual([...english, ...german, ...answers].flatMap((page) => findingsOf(page, false)), []);
}

test("the pages of a visitor from the invitation to the exit, and those of links in messages", async () => {
  const step = async (name, isDone) => {
    if (name) await until(name, async () => (await fetch(`${demo.address}/follow/${name}`, { method: "POST" })).ok, 60_000);
    const visit = await until(`the visit after ${name}`, async () => [(await demo.state()).followed].find(isDone), 60_000);
    await use(visitor, visit.page);
    return (await demo.api(`/visits/${visit.id}`)).data;
  };
  await step("invite", (visit) => visit.page);
  const { instance } = await step("scan", (visit) => visit.has_id);
  const question = await until("the host is asked", async () => (await demo.api(`/work-items?to=user:anna@example.com&instance=${instance}`)).data[0], 60_000);
  await use(visitor, (await demo.api(`/work-items/${question.id}/link`, {})).data.path);
  const { credential } = await step(null, (visit) => visit.is_admitted && visit.has_pass);
  await use(visitor, `/pass/${encodeURIComponent((await demo.api(`/credentials/${credential}/token`, {})).data.token)}`);
  await step("enter", (visit) => visit.opened.length > 0);
  await step("leave", (visit) => visit.state === "gone");

  await demo.api("/muster/hq/links", { subject: "Are you safe?", text: "Please answer." });
  await use(visitor, new URL(mailbox.messages.find(({ subject }) => subject === "Are you safe?").link).pathname);
  const expired = await visitor.read({ address: "/guest/expired" });
  assert.deepEqual([expired.status, engineersWords(expired.texts)], [404, []]);
});

test("pages that answer a form", async () => {
  const pages = [
    await readers.tablet.send("/kiosk?step=register", { name: "Kim Kiosk", host: "Anna Host" }),
    await readers.tablet.read({ address: "/kiosk/welcome", language: "de" }),
    await readers.olga.send("/people/import", { file: "Name,E-mail\nNina New,nina@example.com\n" }),
    await readers.olga.send("/access/holidays", { calendar: "closed" }, /hq\/holidays/),
    await readers.anna.send("/requests/new?flow=spalla%2Fmaterial-pass", { "field.site": "hq", "field.carrier": "anna@example.com" }),
    await readers.wanda.send("/muster/hq", {}, /finish/),
    ...(await readers.wanda.walk({ language: "de", starts: ["/muster/hq/reports"], within: /reports/ })),
  ];
  assert.deepEqual(pages.flatMap((page) => findingsOf(page, false)), []);
});

test("links during a lockdown", async () => {
  await demo.api("/instances", { flow: "spalla/lockdown", input: { site: "hq", reason: "Intruder" } });
  const findings = [];
  for (const person of ["tablet", "anna", "rita", "gus"]) findings.push(...(await walk(person, { language: "en" })).findings);
  await demo.api("/instances", { flow: "spalla/end-lockdown", input: { site: "hq", reason: "All clear" } });
  assert.deepEqual([...new Set(findings)], []);
});

for (const [person, role] of Object.entries(PEOPLE)) {
  test(`buttons of the ${role}`, async (t) => {
    const pressed = await readers[person].pressAll(walked[person], NOT_PRESSED);
    t.diagnostic(`${pressed.length} buttons`);
    assert.ok(pressed.length > 0);
    const failed = pressed.filter(({ status }) => status >= 400 && !REFUSALS.includes(status));
    assert.deepEqual(failed.map(({ from, action, label, status, problem }) => `${from}: “${label}” (${action}): ${status} ${problem}`), []);
  });
}

test("every page was read", { skip: process.env.SPALLA && "only a development build names its templates" }, () => {
  const all = readdirSync(new URL("../../gateway/ui/assets/pages", import.meta.url));
  assert.deepEqual(all.filter((name) => !templates.has(`pages/${name}`)), []);
});

test("the check for engineers' words finds each kind", () => {
  const shown = ["the role `guard`", "ccad596fef89ea7d", "hq/door-1", "kind: site", '{"a": 1}', "user:anna", "visit-state-unknown", "spalla/visitor"];
  for (const text of shown) assert.equal(engineersWords([text]).length, 1, text);
  assert.deepEqual(engineersWords(["Check-in at 09:10", "and/or", "anna@example.com", "e-mail", "+49 30 0000001"]), []);
});
