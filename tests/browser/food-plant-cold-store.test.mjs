// A cold store of the food plant is too warm outside a defrost: whoever is on duty is called, then the manager, and an inspector gets the curve.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { after, afterEach, before, test } from "node:test";
import { PHONE, localTime } from "./company/company.mjs";
import { MINUTE, Sensor, addMonitor, addRota, exportReadings, withinMinutes } from "./company/monitors.mjs";
import { Plant } from "./company/plant.mjs";
import { changeFlow, openWork, send, setPhone, useFlow } from "./company/processes.mjs";
import { ZONE } from "./company/yard.mjs";
import { until } from "./demo.mjs";

// The library has no profile of a cooler that reports its defrost.
const PROFILE = "{ kind: profile, name: cooler, version: 1, title: Cooler, capabilities: [ { id: air, type: sensor, state: { temperature: { unit: Cel }, defrost: {} } } ] }";
const PHONES = { sam: "+4915123450001", nina: "+4915123450002", mia: "+4915123450003" };
const PAGE = "/monitors/plant/cold-store";

const plant = new Plant();
let company, twilio, olive, nina, mia, cooler;

before(async () => {
  ({ company, twilio, mia } = await plant.start("mill-cold-store"));
  olive = company.operator;
  writeFileSync(`${company.folder}/cooler.yaml`, PROFILE);
  await company.command("apply", "-f", "cooler.yaml");
  await company.addDevice("plant/cooler", "Cooler", "cooler");
  cooler = new Sensor(company.devices["plant/cooler"]);
  await cooler.reports({ defrost: true, temperature: 9.5 });
  // The shortest time that the form offers stands for ten minutes.
  const when = [["Cooler, temperature (°C)", "above", "5"], ["Cooler, defrost", "equal to", "no"]];
  await addMonitor(olive, "Cold store", when, { for: "PT1M", team: "stores", review: "operator" });
  await useFlow(olive, "excursion", "plant", { facility_staff: "stores", stores_staff: "stores", managers: "manager" });
  // The test cannot wait for the minutes between two calls.
  await changeFlow(company, "excursion", [["callAfter: PT3M", "callAfter: PT1S"], ["due: PT10M", "due: PT5S"]]);
  nina = await company.hire("plant", "Nina Nagel", "nina@mill.example", "stores", PHONE);
  for (const [name, phone] of Object.entries(PHONES)) await setPhone(olive, `${name}@mill.example`, phone);
  const [begin, end] = [-120, 360].map((minutes) => localTime(ZONE, minutes).slice(11));
  await addRota(olive, "Stores", [[begin, end, "Nina Nagel"], [end, begin, "Sam Stone"]]);
});
after(() => plant.stop());
afterEach(() => plant.assertNoProblems());

const isCall = ({ body }) => body.startsWith("<Response>");

test("a warm cold store is fine during a defrost; after it, whoever is on duty is called, and then the manager", async () => {
  await mia.open("/monitors");
  await mia.shows("9.5 °C");
  await mia.shows("Fine");
  const warmSince = Date.now();
  await cooler.reports({ defrost: false, temperature: 9.5 });
  await mia.shows("Out of limits, briefly");

  await until("somebody gets a message", async () => twilio.messages.length, 2 * MINUTE);
  assert.ok(Date.now() - warmSince >= MINUTE, "no one is disturbed before the minute has passed");
  await until("the manager is called", async () => twilio.messages.some((message) => isCall(message) && message.to === PHONES.mia));
  const recipients = (messages) => [...new Set(messages.map(({ to }) => to))];
  assert.deepEqual(recipients(twilio.messages.filter(isCall)), [PHONES.nina, PHONES.mia]);
  assert.deepEqual(recipients(twilio.messages), [PHONES.nina, PHONES.mia], "Sam is off duty");
  for (const { body } of twilio.messages) assert.match(body, /Check Cold store: temperature 9\.5 °C/);
  await mia.shows(/^Out of limits$/);
  await mia.save("list");
  await until("it is a problem of its building", async () => (await olive.open("/buildings"), olive.getByText("Cold store is out of its limits").count()));

  await openWork(mia, "Check Cold store");
  await openWork(nina, "Check Cold store", "Overdue");
  await nina.save("check");
  await nina.getByRole("group", { name: "It is within its limits" }).getByLabel("Yes").check();
  await send(nina, "Done");
  await cooler.reports({ defrost: false, temperature: 4 });
  await openWork(olive, "Release the goods of Cold store", "checked by hand");
  await olive.shows("temperature 9.5 °C");
  await olive.save("release");
  await send(olive, "Release");
  await mia.open("/monitors");
  await mia.shows("Fine");
});

test("the inspector gets the curve of a year, and a file with the excursion", async () => {
  await olive.open(PAGE);
  await olive.follow("365 days");
  await olive.waitForURL(/days=365/);
  // A reading is kept when its minute has ended.
  await withinMinutes("the page has a curve", async () => (await olive.reload(), olive.locator(".course").count()));
  assert.equal(await olive.locator(".course").first().locator("rect.mark").count(), 1, "the excursion is marked");
  await olive.save("curve");
  const file = await exportReadings(olive);
  assert.match(file, /^"Time","plant\/cooler temperature \(°C\)","plant\/cooler defrost"\r$/m);
  assert.match(file, /^"condition","20/m);
  assert.match(file, /:00,9\.5,[01]\r$/m);
  assert.ok(file.split("\n").length > 365 * 24 * 60, "it has each minute of the year");
});
