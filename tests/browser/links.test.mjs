// Every role follows every link and presses every button that the pages offer it: none leads to an error page, and people who are not
// engineers see no ids, backticks or YAML, in either language. Together, they read every page that there is.

import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { after, before, test } from "node:test";
import { until } from "./demo.mjs";
import { FurnishedDemo, WAIT_TIME_MAX } from "./furnished-demo.mjs";
import { engineersWords, isForEngineers, Reader, templates, varieties } from "./reader.mjs";

// Guard, control centre and operator are last, because they can lock and delete what the others look at.
const PEOPLE = { tablet: "kiosk", anna: "host", rita: "reception", wanda: "fire warden", otto: "auditor", emil: "engineer", ada: "author", gus: "guard", carla: "control centre", olga: "operator" };
// These begin or end a session, or contact a server that the form names. Other tests press them.
// The card readers stay, because the roll call can name a deleted one only by its id. The flow `alarm` stays switched on for the guard.
const NOT_PRESSED = /^\/log(in|out)|^\/account\/|^\/people\/olga|^\/(setup|settings)\/(mail|single-sign-on)|^\/connections\/new|^\/operators\/escalation|^\/meshes\/revoke|^\/settings\/printers\/new|^\/doors\/new.*(osdp|modbus|onvif)|^\/devices\/.*card-reader|^\/flows\/settings\/spalla\/alarm/;
// A form may be refused for what was typed, or because something else has happened since.
const REFUSALS = [400, 409, 412, 422, 428];
// A form that comes back filled has the status 200.
const FORBIDDEN = /do not have the permission|keine Berechtigung/;
// These see the doors and all visits of a building, each with other buttons.
const VIEWERS = ["rita", "otto", "gus", "olga"];
// These get the answers to their buttons in German.
const GERMANS = ["anna", "wanda", "ada", "gus"];
// Pages that people reach through a form, a message or a command.
const STARTS = {
  tablet: ["/kiosk?step=gone", "/kiosk?step=away", "/kiosk?step=registered"],
  gus: ["/doors/hq/lock-orion/hold"],
  carla: ["/search?text=turnstile"],
  otto: ["/audit/file?search=turnstile"],
  olga: ["/style", "/find?text=or", "/machine", "/flows/start?flow=spalla%2Fmaterial-pass", "/people/anna%40example.com/doors", "/doors/hq/lock-orion/connect", "/muster/hq/not-reached", "/emergency", "/flows/library/spalla%2Fvisitor"],
};
// The control centre reads its own pages, the console of a building, and the pages that these link to. The operator reads the rest.
const OF_CONTROL_CENTRE = /^\/(fleet|events|reports|rollouts|meshes|operators|lockdowns|search|account|doors\?)/;

let demo, visitor, missed;
// `walked`: the pages whose buttons a person presses at the end.
const [readers, walked] = [{}, {}];
before(async () => {
  demo = await FurnishedDemo.start();
  await demo.furnish();
  await demo.alarm();
  // Only a building that still has a flow for emergencies is offered the change to plans.
  await demo.api("/flows/spalla/fire-release/settings", { site: "depot", enabled: true });
  for (const person of Object.keys(PEOPLE)) [readers[person], walked[person]] = [await Reader.of(await demo.as(person)), []];
  visitor = await Reader.of(await demo.as("visitor"));
  await readers.olga.send("/settings/mail", { host: "127.0.0.1", port: demo.mailbox.port, encryption: "none", sender: "doors@example.com" });
  await readers.carla.send("/rollouts", { title: "Porter", allows: "view", soak_minutes: 0 });
  // A visit counts as missed when its building closes, which the depot does while the links are read.
  const end = Date.now() + 60_000;
  const closing = new Date(end + 60_000).toLocaleTimeString("en-GB", { timeZone: "Europe/Berlin", timeStyle: "short" });
  await demo.declare(`{ kind: settings, flow: spalla/visitor, site: depot, values: { entrances: [ depot/turnstile-1 ], car_park: [], closing_time: "${closing}" } }`);
  missed = await demo.invite("Mia Missed", { site: "depot", until: new Date(end).toISOString() });
});
after(() => demo?.stop());

function findingsOf(page, isEngineer) {
  if (page.status >= 400 || FORBIDDEN.test(page.problem)) return [`${page.address} (from ${page.from}): ${page.status} ${page.problem}`];
  const words = isEngineer || isForEngineers(page.address) ? [] : engineersWords(page.texts);
  return words.map((word) => `${page.address}: ${word}`);
}

function assertClean(pages, person) {
  const findings = new Set(pages.flatMap((page) => findingsOf(page, ["emil", "ada"].includes(person))));
  assert.ok(findings.size === 0, [...findings].join("\n"));
}

// The words of a refusal are checked like those of any page.
async function press(reader, pages, language) {
  const answers = await reader.pressAll(pages, NOT_PRESSED, language);
  return answers.map((answer) => (REFUSALS.includes(answer.status) ? { ...answer, status: 200 } : answer));
}

async function walk(people, options) {
  const pages = [];
  for (const person of people) pages.push(...(await readers[person].walk(options)));
  return pages;
}

// The id of a visit that waits for Anna, or that she has answered with `choice`.
async function arrive(name, choice) {
  const id = await demo.invite(name);
  await demo.keep(`/visits/${id}`);
  await demo.api(`/visits/${id}/check-in`, { id_checked: true });
  const link = await demo.approvalLink(id);
  if (choice) assertClean([await visitor.send(link, { choice })]);
  return id;
}

for (const [person, role] of Object.entries(PEOPLE)) {
  test(`links of the ${role}`, async (t) => {
    for (const { id, kind, choices, form } of (await demo.api("/work-items")).data) varieties.set(id, JSON.stringify([kind, choices, form]));
    const within = person === "carla" ? OF_CONTROL_CENTRE : /./;
    const pages = await walk([person], { starts: ["/", ...(STARTS[person] ?? [])], within, examples: person === "olga" ? 2 : 1 });
    walked[person].push(...pages.filter(({ address }) => within.test(address)));
    t.diagnostic(`${pages.length} pages`);
    assert.ok(pages.length > 3, `only ${pages.map(({ address }) => address)}`);
    assertClean(pages, person);
  });
}

for (const role of ["reception", "auditor", "guard", "operator"]) {
  test(`links of the ${role} of one building`, async () => {
    await demo.declare(`{ kind: person, id: ${role}@example.com, name: Pia Plant, roles: [ ${role}@plant ] }`);
    const pages = await (await Reader.of(await demo.as(role))).walk({ starts: ["/"], to: /^(?!\/help)/ });
    assert.ok(pages.length > 3, `only ${pages.map(({ address }) => address)}`);
    assertClean(pages);
  });
}

test("visits in every state", async () => {
  const pages = [];
  const readAt = async (id, state) => {
    await demo.visit(id, (visit) => visit.state === state);
    varieties.set(id, state);
    for (const person of ["anna", ...VIEWERS]) {
      const read = await walk([person], { starts: [`/visits/${id}`], to: new RegExp(`^/visits/${id}`) });
      walked[person].push(...read);
      pages.push(...read);
    }
  };
  // Two visitors with one host and one start are a group.
  const together = { from: new Date().toISOString() };
  await demo.invite("Gina Group", together);
  await readAt(await demo.invite("Eva Expected", together), "expected");
  await readAt(await arrive("Walter Waiting"), "waiting");
  await readAt(await arrive("Rolf Refused", "reject"), "refused");
  await readAt(await arrive("Ida Inside", "coming"), "inside");
  for (const [name, state] of [["Alma Away", "away"], ["Gerd Gone", "gone"]]) {
    const { id } = await demo.visit(await arrive(name, "approve"), (visit) => visit.state === "inside");
    await demo.api(`/visits/${id}/check-out`, { returns: state === "away" });
    await readAt(id, state);
  }
  const cancelled = await demo.invite("Carl Cancelled");
  await demo.api(`/visits/${cancelled}/cancel`, { reason: "Ill" });
  await readAt(cancelled, "cancelled");
  await readAt(missed, "missed");
  assertClean([...pages, ...(await walk(["anna", "rita"], { starts: ["/visits"], to: /^\/visits\?/ }))]);
});

test("an alarm in every state", async () => {
  const address = `/alarms/${await demo.alarm()}?site=plant`;
  const readAll = () => walk(VIEWERS, { starts: [address, "/alarms?site=plant", "/doors?site=plant"], to: /^\/alarms/ });
  const pages = await readAll();
  for (const step of ["snooze", "take", "forward:greta@example.com"]) pages.push(await readers.gus.send(address, { step }, /handle/), ...(await readAll()));
  pages.push(await readers.gus.send(address, {}, /^\/alarms\/[^/]+$/), ...(await readAll()));
  assertClean(pages);
});

test("the pages of a visitor from the invitation to the exit, and those of links in messages", async () => {
  const pages = [];
  const use = async (address) => {
    const read = await visitor.walk({ starts: [address] });
    pages.push(...read, ...(await press(visitor, read)));
  };
  const step = async (name, isDone) => {
    const visit = await demo.follow(name, isDone);
    await use(visit.page);
    return visit.id;
  };
  const id = await step("invite", (visit) => visit.page);
  await step("scan", (visit) => visit.has_id);
  await use(await demo.approvalLink(id));
  await step(null, (visit) => visit.has_pass);
  const { credential } = await demo.visit(id, (visit) => visit.credential);
  await use(`/pass/${encodeURIComponent((await demo.api(`/credentials/${credential}/token`, {})).data.token)}`);
  await step("enter", (visit) => visit.state === "inside");
  await demo.press("visitor", "room");
  await step("leave", (visit) => visit.state === "gone");

  await demo.api("/muster/hq/links", { subject: "Are you safe?", text: "Please answer." });
  const { link } = await until("the question", async () => demo.mailbox.messages.find(({ subject }) => subject === "Are you safe?"), WAIT_TIME_MAX);
  await use(new URL(link).pathname);
  assertClean(pages);
  const expired = await visitor.read({ address: "/guest/expired" });
  assert.deepEqual([expired.status, engineersWords(expired.texts)], [404, []]);
});

test("pages that answer a form", async () => {
  // Deleting the rule takes a door from somebody, so its form asks first.
  await demo.declare(`{ kind: person, id: kai@example.com, name: Kai Key, cards: [ "880011" ] }`);
  await demo.declare("{ kind: access-rule, name: workshop, title: Workshop, people: [ kai@example.com ], doors: [ hq/lock-orion ] }");
  const pages = [
    await readers.tablet.send("/kiosk?step=register", { name: "Kim Kiosk", host: "Anna Host" }),
    await readers.tablet.read({ address: "/kiosk/welcome", language: "de" }),
    await readers.olga.send("/people/import", { file: "Name,E-mail\nNina New,nina@example.com\n" }),
    await readers.olga.send("/access/holidays", { calendar: "closed" }, /depot\/holidays/),
    await readers.olga.askFirst("/delete", { kind: "access-rule", name: "workshop" }),
    await readers.anna.send("/requests/new?flow=spalla%2Fmaterial-pass", { "field.site": "hq", "field.carrier": "anna@example.com" }),
    await readers.wanda.send("/muster/hq", {}, /finish/),
    ...(await readers.wanda.walk({ starts: ["/muster/hq/reports"], to: /reports/ })),
  ];
  assertClean(pages);
});

test("links during a lockdown", async () => {
  const turn = async (path, body, isLocked) => {
    await demo.api(path, { ...body, reason: "Drill" });
    await until(path, async () => (await demo.api("/whoami")).data.lockdowns.length > 0 === isLocked, WAIT_TIME_MAX);
  };
  await turn("/sites/hq/emergencies", { plan: "lockdown" }, true);
  const pages = await walk(["tablet", "anna", "rita", "gus"], { starts: ["/"], to: /^\/(kiosk|visits|doors|my-work|buildings|scan|muster)/ });
  // The link to it is gone when all doors have confirmed.
  pages.push(...(await walk(["gus"], { starts: ["/doors/modes?site=hq"], to: /^\/doors\/modes/ })));
  await turn("/sites/hq/emergencies/lockdown/end", {}, false);
  assertClean(pages);
});

test("nobody is recorded as refused for following links", async () => {
  const { data } = await demo.api("/audit?action=permission.denied&limit=1000");
  assert.deepEqual([...new Set(data.map((record) => `${record.actor}: ${record.data.request}`))], []);
});

for (const [person, role] of Object.entries(PEOPLE)) {
  test(`buttons of the ${role}`, async (t) => {
    // The earlier ones have been answered.
    if (person === "rita") walked.rita.push(await readers.rita.read({ address: `/visits/${await arrive("Wilma Waiting")}` }));
    if (person === "gus") walked.gus.push(await readers.gus.read({ address: `/alarms/${await demo.alarm()}?site=plant` }));
    const answers = await press(readers[person], walked[person], GERMANS.includes(person) ? "de" : "en");
    t.diagnostic(`${answers.length} buttons`);
    assert.ok(answers.length > 0);
    assertClean(answers, person);
  });
}

test("every page was read", (t) => {
  const isInstalled = templates.size === 0 && process.env.SPALLA;
  if (isInstalled) return t.skip("only a development build names its templates");
  const all = readdirSync(new URL("../../gateway/ui/assets/pages", import.meta.url));
  assert.deepEqual(all.filter((name) => !templates.has(`pages/${name}`)), []);
});

test("the check for engineers' words finds each kind", () => {
  const shown = ["the role `guard`", "ccad596fef89ea7d", "hq/door-1", "kind: site", '{"a": 1}', "user:anna", "visit-state-unknown", "spalla/visitor"];
  for (const text of shown) assert.equal(engineersWords([text]).length, 1, text);
  assert.deepEqual(engineersWords(["Check-in at 09:10", "and/or", "anna@example.com", "e-mail", "+49 30 0000001"]), []);
});
