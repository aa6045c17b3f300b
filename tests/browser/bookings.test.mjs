// A guard watches the docks on a phone: bookings, a holder who stays too long, and the next free period.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { until } from "./demo.mjs";
import { screenshot } from "./screenshot.mjs";
import { Gateway } from "./single-gateway.mjs";
import * as menu from "./menu.mjs";

const HOUR = 3_600_000;
const RESOURCES = `
{ kind: site, name: soho, time_zone: Europe/Berlin }
---
{ kind: person, id: gus@example.com, name: Gus Guard, roles: [ guard ] }
---
{ kind: pool, name: ramps, title: Ramps, site: soho, units: [ { name: R1 }, { name: R2 }, { name: Yard, capacity: 2 } ] }
---
document: { dsl: '1.0.3', namespace: test, name: unload, version: '1.0.0', metadata: { spalla/scope: site, spalla/business-key: '\${ .plate }' } }
do:
  - book: { call: resource.allocate, with: { pool: ramps, unit: '\${ .unit }', period: '\${ .slot }' } }
  - take: { if: $workflow.input.comes, call: resource.allocate, with: { pool: ramps } }
  - stay: { wait: { days: 2 } }
`;

let gateway;
before(async () => {
  gateway = await Gateway.start();
  await gateway.api("/apply", RESOURCES);
});
after(() => gateway?.stop());

function book(plate, unit, [from, until], comes = false) {
  const slot = { from: new Date(from).toISOString(), until: new Date(until).toISOString() };
  return gateway.api("/instances", { flow: "test/unload", input: { plate, unit, slot, comes } });
}

test("the page of a pool follows its bookings without a reload, and fits a phone", async () => {
  await until("the building has the pool", async () => (await gateway.api("/pools")).find(({ name }) => name === "ramps").usage);
  const page = await gateway.as("gus@example.com", { viewport: { width: 390, height: 844 } });
  await menu.open(page, "Bookings");
  await page.click('a[href="/pools/ramps"]');
  await page.getByText("No one is waiting").waitFor();

  const now = Date.now();
  await until("the flow has reached the building", () => book("M-AB 12", "Yard", [now - HOUR, now + 3 * HOUR], true));
  await book("B-CD 34", "Yard", [now - HOUR, now + 2 * HOUR]);
  await book("K-EF 56", "R2", [now + HOUR, now + 4 * HOUR]);
  await book("MU-L 305", "R1", [now - 2 * HOUR, Date.now() + 20_000], true);
  await page.locator("li", { hasText: "MU-L 305" }).waitFor();
  const { units } = await gateway.api("/pools/ramps");
  const end = Date.parse(units[0].leases[0].until);
  await book("HH-W 7", "R1", [end, end + 2 * HOUR], true);
  await page.locator("#queue", { hasText: "HH-W 7" }).waitFor();
  await page.locator("li", { hasText: "MU-L 305" }).getByText("Over its time").waitFor({ timeout: 90_000 });
  await page.getByText("A booking has begun, but its place is not free").waitFor();
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), "the page is wider than the phone");
  await screenshot(page, "bookings-phone");

  await page.click("#check > summary");
  await page.fill("#from", "2020-01-06T08:00");
  await page.fill("#until", "2020-01-06T09:00");
  await page.click("#check button");
  await page.getByText(/That period is over\. The next free period is/).waitFor();
  await page.setViewportSize({ width: 1280, height: 860 });
  await screenshot(page, "bookings-desktop");
  assert.deepEqual(page.problems, []);
});

test("the form of a pool sets its opening hours and the capacity of a unit", async () => {
  await gateway.api("/apply", `{ kind: schedule, name: goods-in, hours: [ { days: [ mon ], from: '06:00', until: '18:00' } ] }`);
  const page = await gateway.as("olga@example.com");
  await page.goto("/settings/parking/edit?name=ramps");
  await page.locator("#facts").getByText("Yard").waitFor();
  await page.click("#edit > summary");
  await page.selectOption("#schedule", "goods-in");
  await page.fill('[name="capacity.1"]', "3");
  await screenshot(page, "bookings-form");
  await page.click("main button.primary");
  await page.waitForURL(/done=/);
  const pool = await gateway.api("/resources/pool/ramps");
  assert.deepEqual([pool.schedule, pool.units.map(({ capacity }) => capacity)], ["goods-in", [undefined, 3, 2]]);
});
