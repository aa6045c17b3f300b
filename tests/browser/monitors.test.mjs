// A cold store: set up in a form, too warm outside a defrost, checked on a phone, and exported for an inspector.

import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { Company, PHONE } from "./company/company.mjs";
import { until } from "./demo.mjs";

const RESOURCES = `
{ kind: role, name: stores, title: Stores, allows: [ approve ] }
---
{ kind: profile, name: cooler, version: 1, title: Cooler, capabilities: [ { id: air, type: sensor, state: { temperature: { unit: Cel }, defrost: {} } } ] }`;

test("a cold store that is too warm outside a defrost reaches its team, and its goods their release", async (context) => {
  const company = await Company.start("monitors", ["plant"]);
  context.after(() => company.stop());
  const olive = company.operator;
  writeFileSync(`${company.folder}/plant.yaml`, RESOURCES);
  await company.command("apply", "-f", "plant.yaml");
  await company.addDevice("plant/cooler", "Cooler", "cooler");
  const report = (property, value) => company.devices["plant/cooler"].client.publishAsync(`spalla/v1/plant/cooler/state/${property}`, JSON.stringify({ value }), { qos: 1 });
  await report("defrost", true);
  await report("temperature", 9.5);
  const sam = await company.hire("plant", "Sam Stone", "sam", "stores", PHONE);

  await olive.follow("Settings", olive.locator("nav"));
  await olive.follow("Monitors", olive.locator("main"));
  await olive.follow("New monitor");
  await olive.fill("#title", "Cold store");
  for (const [row, [reading, is, value]] of [["Cooler, temperature (°C)", "above", "5"], ["Cooler, defrost", "equal to", "no"]].entries()) {
    await olive.selectOption(`[name='reading.${row}']`, { label: reading });
    await olive.selectOption(`[name='is.${row}']`, { label: is });
    await olive.fill(`[name='value.${row}']`, value);
  }
  await olive.selectOption("#for", "");
  await olive.selectOption("#team", "stores");
  await olive.selectOption("#review", "operator");
  await olive.save("form");
  await olive.press("Save");
  await olive.waitForURL(/done=/);
  await olive.shows("Fine");
  await olive.follow("Ready flows");
  await olive.getByRole("switch", { name: "Excursion of a monitor" }).click();
  await olive.locator("#flow-excursion [aria-checked=true]").waitFor();
  assert.equal(await olive.locator("#flow-cold-chain, #flow-sensor-limit").count(), 0);

  await report("defrost", false);
  await sam.open("/my-work");
  await sam.shows("Check Cold store: temperature 9.5 °C");
  await olive.open("/monitors");
  await olive.shows("Out of limits");
  await olive.save("list");
  await until("it is a problem of its building", async () => (await olive.open("/buildings"), olive.getByText("Cold store is out of its limits").count()));
  await sam.follow("Check Cold store");
  await sam.save("check");
  await sam.getByRole("group", { name: "It is within its limits" }).getByLabel("Yes").check();
  await sam.press("Done");
  await sam.waitForURL(/done=work-completed/);
  await report("temperature", 4);
  await olive.open("/my-work");
  await olive.shows("Release the goods of Cold store");

  await olive.open("/monitors");
  await olive.follow("Cold store");
  // The first reading is kept when its minute has ended.
  await olive.shows("4 °C");
  await until("the page has a curve", async () => (await olive.reload(), olive.locator(".course").count()), 150_000);
  await olive.save("curve");
  const [download] = await Promise.all([olive.waitForEvent("download"), olive.follow("Export")]);
  const file = readFileSync(await download.path(), "utf8");
  assert.match(file, /^"Time","plant\/cooler temperature \(°C\)","plant\/cooler defrost"\r$/m);
  assert.match(file, /^"condition","20/m);
  assert.match(file, /:00,(4|9\.5),[01]\r$/m);
  assert.deepEqual(company.problems, []);
});
