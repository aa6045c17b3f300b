// The pictures of the guides for employees, reception, guards, wardens, process owners, authors and auditors. pictures.test.mjs describes
// the rows. `search` shows a visitor of `group`, and `builder` the flow of `work-item`, so take each after the other one.

import { until } from "../demo.mjs";

const PROCEDURE = `Closing the warehouse
1. Walk through the hall
   - No one is left inside
   - Forklifts are on their chargers
2. Lock the gates
3. The operator approves the closing`;
const CHECKLIST = `
document: { dsl: '1.0.3', namespace: mill, name: unloading, version: '1.0.0', title: Unloading }
do:
  - unload:
      call: human.task
      with:
        to: user:anna@example.com
        title: Unload the lorry
        checks: [ Seal intact, No pests ]
        ask: [ { name: temperature, type: number, unit: °C, title: Temperature of the goods } ]`;
const RAMPS = `
{ kind: pool, name: ramps, title: Ramps, site: hq, units: [ { name: R1 }, { name: R2 }, { name: R3 } ] }
---
document:
  dsl: '1.0.3'
  namespace: mill
  name: slot
  version: '1.0.0'
  title: Slot at a ramp
  metadata: { spalla/scope: site, spalla/business-key: '\${ .plate }' }
do:
  - book: { call: resource.allocate, with: { pool: ramps, period: '\${ .slot }' } }
  - stay: { wait: { days: 2 } }`;
const GUEST = { host: "Anna Host", name: "Lena Fischer", company: "Jena Glass", email: "lena@example.org" };
const REPAIR = "/flows/edit?flow=halden%2Frepair%3A1.0.0";

/** @typedef {import("../furnished-demo.mjs").FurnishedDemo} Demo */

/** @param {string} name @returns {(page: import("playwright-core").Page) => Promise<void>} */
const openCard = (name) => (page) => page.locator(".step-card .step-open", { hasText: name }).first().click();

/** A visitor who waits for the check of their document. @param {Demo} demo @param {string} name */
async function arrive(demo, name) {
  const id = await demo.invite(name);
  await demo.keep(`/visits/${id}`);
  await demo.api(`/visits/${id}/check-in`, {});
  await demo.visit(id, ({ state }) => state === "waiting");
  return id;
}

/** @param {Demo} demo */
async function questionToHost(demo) {
  const id = await arrive(demo, "Ida Brandt");
  await demo.api(`/visits/${id}/id-check`, { valid: true });
  return demo.approvalLink(id);
}

/** @param {Demo} demo */
async function visitInside(demo) {
  const visit = await until("a visitor is inside", async () => (await demo.api("/visits")).data.find(({ state }) => state === "inside"));
  return `/visits/${visit.id}`;
}

/** @param {Demo} demo */
async function group(demo) {
  const from = new Date(Date.now() + 600_000).toISOString();
  const ids = [];
  for (const name of ["Noor Haddad", "Paul Weber", "Rosa Marin", "Tom Berg"]) ids.push(await demo.invite(name, { from }));
  return `/visits/${ids[0]}/group`;
}

/** @param {Demo} demo */
async function checklist(demo) {
  await demo.declare(CHECKLIST);
  const { instance } = (await demo.api("/instances", { flow: "mill/unloading" })).data;
  const item = await until("the task", async () => (await demo.api(`/work-items?instance=${instance}`)).data[0]);
  return `/my-work/${item.id}`;
}

/** Tomorrow at the ramps. @param {Demo} demo */
async function bookings(demo) {
  await demo.declare(RAMPS);
  const day = new Date(Date.now() + 86_400_000).toISOString().slice(0, 10);
  for (const [plate, from, until] of [["J-GL 712", "05", "09"], ["P-TR 48", "07", "12"], ["HVL-G 205", "10", "15"]]) {
    const slot = { from: `${day}T${from}:00:00Z`, until: `${day}T${until}:00:00Z` };
    await demo.api("/instances", { flow: "mill/slot", input: { plate, slot } });
  }
  return `/pools/ramps?day=${day}`;
}

/** @param {Demo} demo */
async function block(demo) {
  await demo.declare("{ kind: person, id: carl@example.com, name: Carl Roth }");
  await demo.api("/blocks", { person: "carl@example.com", reason: "Banned from the site until further notice" });
  return "/blocks";
}

/** @param {import("playwright-core").Page} page */
async function search(page) {
  await page.keyboard.press("Control+k");
  await page.keyboard.type("noor");
  await page.locator("dialog[open]").getByText("Noor Haddad").first().waitFor();
}

/** @param {import("playwright-core").Page} page */
async function pasteProcedure(page) {
  await page.getByRole("button", { name: "Paste a written procedure" }).click();
  await page.getByLabel("Numbered or bulleted list").fill(PROCEDURE);
  await page.getByLabel("Who does these steps").selectOption({ label: "Guard" });
}

/** @param {import("playwright-core").Page} page */
async function showCode(page) {
  await page.getByText("Code", { exact: true }).click();
  await page.locator(".source .CodeMirror").waitFor();
}

/** @param {import("playwright-core").Page} page */
async function showAlarm(page) {
  await page.locator("#plan .mark-alarm").waitFor();
  // Allows the sound, so that the bar has no button for that.
  await page.click("h1");
}

/** @type {Record<string, import("../pictures.test.mjs").Picture>} */
export default {
  messages: { as: "anna", at: "/account", of: "#messages" },
  request: {
    as: "anna",
    at: "/requests/new?flow=spalla%2Fmaterial-pass",
    values: { Material: "2 microscopes", "Where it goes": "Trade fair in Jena" },
    height: 760,
  },
  "work-item": { as: "anna", at: checklist, screen: "phone" },
  host: { as: "visitor", at: questionToHost, screen: "phone" },

  identity: { as: "rita", at: async (demo) => `/visits/${await arrive(demo, "Jun Park")}`, height: 560 },
  desk: { as: "rita", at: "/visits?site=hq" },
  "walk-in": { as: "rita", at: "/visits/new?here=yes", values: GUEST, height: 760 },
  invite: { as: "rita", at: "/visits/new", values: GUEST, height: 1000 },
  group: { as: "rita", at: group },
  search: { as: "rita", at: "/visits", steps: search, of: "dialog[open]" },
  visit: { as: "rita", at: visitInside },
  "visitor-log": { as: "rita", at: "/visits?day=today", height: 480 },
  tablet: { as: "tablet", at: "/kiosk", screen: "tablet", of: "body", height: 900 },

  "open-door": { as: "gus", at: "/doors/hq/turnstile-1", height: 580 },
  "watch-list": { as: "gus", at: "/watch-list", height: 760 },
  blocks: { as: "gus", at: block, steps: (page) => page.getByText("Not confirmed").waitFor({ state: "hidden" }) },
  drill: { as: "gus", at: "/muster/hq" },
  doors: { as: "gus", at: (demo) => demo.alarm().then(() => "/doors?site=plant"), steps: showAlarm, last: true },

  "ready-flows": { as: "ada", at: "/flows/library?site=hq" },
  builder: { as: "ada", at: "/flows/edit?flow=mill%2Funloading%3A1.0.0", steps: openCard("Unload the lorry") },
  procedure: { as: "ada", at: "/flows/edit", steps: pasteProcedure, of: "dialog[open]", height: 760 },
  "change-process": { as: "ada", at: REPAIR, steps: openCard("Repair and clean it"), height: 900 },
  editor: { as: "ada", at: REPAIR, steps: showCode },
  board: { as: "olga", at: "/registers/repair" },
  "register-import": { as: "olga", at: "/registers/suppliers/import" },
  entry: { as: "olga", at: async (demo) => `/entries/${demo.entries.stopped}` },
  figures: { as: "olga", at: "/registers/lorry/figures" },
  rota: { as: "olga", at: "/duty/rotas/host" },
  bookings: { as: "olga", at: bookings },
  "monitor-form": {
    as: "olga",
    at: "/monitors/new",
    values: { title: "Cold store 1", "reading.0": "depot/temperature-1/temperature", "value.0": "8", team: "guard" },
    height: 860,
  },
  // Only the gateway of the plant has the curve.
  monitor: { as: "olga", at: "/monitors", steps: (page, demo) => page.goto(`${demo.address}/seat/olga@plant?/monitors/plant/cold-store`), height: 860 },
  "visit-kind": {
    as: "olga",
    at: "/settings/visit-kinds/new",
    values: { title: "A patient on ward 3", team: "reception", at_tablet: true },
  },
  "badge-printer": {
    as: "olga",
    at: "/settings/printers/new",
    values: { title: "Front desk", site: "hq", address: "zpl://printer.example.com" },
  },

  records: { as: "otto", at: "/audit" },
  reports: { as: "otto", at: "/reports" },
};
