// What a gateway lacks, an entry's dates and errors, and the control plane's times are written for their readers.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { Demo, until } from "./demo.mjs";
import { screenshot } from "./screenshot.mjs";

const ISO_DATE = /\d{4}-\d\d-\d\d/;
const RESOURCES = `
{ kind: monitor, name: plant/cold-store, title: Cold store, when: [ { device: plant/temperature-2, property: temperature, is: above, value: 8 } ], keep: { days: 30 } }
---
{ kind: access-rule, name: orion, title: Orion for all, everybody: true, doors: [ hq/lock-orion ] }
---
kind: register
name: loan
title: Loans
viewers: [ guard ]
key: begin
form: [ begin, slot, day, parts, note ]
fields:
  - { name: begin, type: time }
  - { name: slot, type: period }
  - { name: day, type: day }
  - { name: parts, type: rows, columns: [ { name: due, type: day }, { name: used, type: period } ] }
  - { name: note }
---
document: { dsl: '1.0.3', namespace: test, name: loan, version: '1.0.0', title: Loan, metadata: { spalla/scope: site, spalla/register: loan } }
do:
  - lend: { call: human.task, with: { to: 'role:operator', title: Lend it, show: [ slot, day, parts ] }, metadata: { spalla/milestone: Lent } }
  - price: { set: { cost: '\${ $entry.note - 1 }' } }
`;

let demo, olga;
before(async () => {
  demo = await Demo.start();
});
after(() => demo?.stop());

async function read(page, address) {
  await page.open(address);
  return page.innerText("main");
}

// First, because the others add a monitor, an entry and a policy with problems.
test("without a history, the demo has no problem, and the links of its start page work", async () => {
  await demo.assertCalm();
  const page = await demo.page();
  await page.goto(demo.address);
  const paths = await page.locator("a[href^='/seat/']").evaluateAll((links) => links.map((link) => link.getAttribute("href")));
  assert.ok(paths.length > 5);
  for (const path of paths) assert.equal((await page.request.get(demo.address + path)).status(), 200, String(path));
  await page.context().close();
});

test("a monitor whose readings are elsewhere names the building to ask, and its form the titles of buildings", async () => {
  await demo.declare(RESOURCES);
  olga = await demo.as("olga", { locale: "en-US" });
  assert.match(await read(olga, "/monitors/plant/cold-store"), /Use the gateway of: Plant/);
  assert.equal(await olga.locator("main .banner.bad").count(), 0);
  await screenshot(olga, "readable-monitor");
  await olga.open("/monitors/new");
  const readings = await olga.locator("[name='reading.0'] option:not([value=''])").allTextContents();
  assert.deepEqual(readings.filter((reading) => !/^[A-Z][^/]+: [^/]+,/.test(reading)), []);
});

test("no page has the dates of an entry in ISO form, and only its owner can unfold the error of a formula", async () => {
  const slot = "2031-03-04 14:30 - 2031-03-04 16:00";
  const values = { begin: "2031-03-04 14:00", slot, day: "2031-03-05", parts: [{ due: "2031-03-06", used: slot }], note: "Drill" };
  const add = () => demo.api("/registers/loan/entries", { site: "hq", values });
  const { data } = await until("the flow has reached the building", add).catch(add);
  const entry = `/entries/${data.id}`;
  await demo.api(entry, { action: "correct", reason: "Later", values: { day: "2031-03-07" } });
  await olga.open("/my-work");
  const item = await olga.getByRole("link", { name: "Lend it" }).getAttribute("href");
  for (const address of ["/my-work", "/registers/loan", "/registers/loan/list", `${entry}/pass`, entry, item]) {
    const text = await read(olga, address);
    assert.doesNotMatch(text, ISO_DATE, address);
    assert.match(text, /Mar 4, 2031, 2:[03]0 pm/, address);
  }
  await screenshot(olga, "readable-work-item");
  await olga.getByRole("button", { name: "Done" }).click();
  await until("the entry has stopped", async () => /This has stopped/.test(await read(olga, entry)));
  assert.doesNotMatch(await olga.innerText("#stopped"), /\$entry/);
  assert.match(await olga.textContent("#stopped details"), /\$entry\.note/);
  await screenshot(olga, "readable-entry");
  const gus = await demo.as("gus");
  assert.match(await read(gus, entry), /cannot work with one of the values/);
  assert.doesNotMatch(await gus.textContent("main"), /\$entry/);
});

test("a door's history filters its passages by name, and a rule names the policy that voids it", async () => {
  await demo.declare("{ kind: policy, name: brief, title: One day at most, mode: enforce, applies_to: { actions: [ grant ], areas: [ room/* ] }, require: { maximum_validity: PT24H } }");
  assert.match(await read(olga, "/access"), /Policy not met\s+One day at most/);
  await screenshot(olga, "readable-rules");
  assert.match(await read(olga, "/access/doors/hq/lock-orion/history"), /room\/\*/);
  await screenshot(olga, "readable-history");
  await demo.api("/instances", { flow: "spalla/open-door", input: { door: "hq/lock-orion", command: "unlock", reason: "Cleaning" } });
  await until("the opening is listed", async () => /Cleaning/.test(await read(olga, "/access/doors/hq/lock-orion/history")));
  assert.doesNotMatch(await read(olga, "/access/doors/hq/lock-orion/history?search=Gus"), /Cleaning/);
});

test("a copy of a ready flow takes its register", async () => {
  await olga.open("/flows/edit?from=spalla%2Florry");
  await olga.locator("#predecessor").waitFor();
  await olga.locator("flow-builder:not([aria-busy])").waitFor();
  await screenshot(olga, "readable-copy");
  await olga.getByRole("button", { name: /^Deploy/ }).click();
  await olga.waitForURL(/done=flow-deployed/);
  assert.equal((await demo.api("/registers/lorry")).data.flow, "my-company/lorry");
  const isOn = async (site) => (await demo.api(`/flows/my-company/lorry/settings?site=${site}`)).data.is_on;
  assert.deepEqual([await isOn("plant"), await isOn("hq")], [true, false]);
});

test("the control plane names the zone of each time", async () => {
  const carla = await demo.as("carla", { timezoneId: "Asia/Tokyo" });
  await until("events have the zone of the browser", async () => /\d:\d\d JST/.test(await read(carla, "/events")));
  assert.doesNotMatch(await carla.innerText("main"), /\d:\d\d(?! JST)/);
  await screenshot(carla, "readable-events");
});
