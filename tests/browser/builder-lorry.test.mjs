// The manager of a food plant builds the process for lorries from an empty page, and changes it while the yard is full.

import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { Builder } from "./company/builder.mjs";
import { Company, PHONE, rollCall } from "./company/company.mjs";
import { addTwilio, twilioService } from "./company/desk.mjs";
import { addConnection, erpNext, zammad } from "./company/erp.mjs";
import { addPool, addRole, board, enter, send } from "./company/processes.mjs";
import { CAMERA, SCALE, WAY_IN, WAY_OUT, Yard, ZONE } from "./company/yard.mjs";
import { until } from "./demo.mjs";

const LORRY_COUNT = 20;
const FIELDS = [
  { label: "Number plate", type: "plate", short_name: "plate", is_key: true, required: true },
  { label: "Slot", type: "period" },
  { label: "Order", required: true },
  { label: "Driver", personal: true },
  { label: "Phone", type: "phone", personal: true },
  { label: "Supplier", is_later: true },
  { label: "Signature", type: "signature", is_later: true, required: true },
  { label: "Dock", is_later: true },
  { label: "Photo of the seal", type: "photo", is_later: true, required: true },
  { label: "Ordered", type: "number", details: "kg", is_later: true },
  { label: "Gross", type: "number", details: "kg", is_later: true },
  { label: "Tare", type: "number", details: "kg", is_later: true },
  { label: "Net", details: "kg", formula: ["A − B", "Gross", "Tare"] },
  { label: "Deviation", details: "%", formula: ["Deviation of A from B, in percent", "Net", "Ordered"] },
];

let company, erp, helpdesk, twilio, yard, builder;

before(async () => {
  [erp, helpdesk, twilio] = await Promise.all([erpNext(), zammad(), twilioService()]);
  company = await Company.start("built", ["plant"], {}, "\n[http_calls]\nallow_local = true\n");
  const olive = company.operator;
  await company.describe("plant", { title: "Plant", zone: ZONE, address: "Mühlweg 9\n84453 Mühldorf" });
  await addRole(olive, "Stores", ["view", "start", "approve"]);
  const stores = await company.hire("plant", "Sam Stone", "sam@mill.example", "stores", PHONE);
  await company.addDevice(CAMERA, "Camera at the gate", "plate-camera");
  await company.addDevice(SCALE, "Weighbridge", "weighbridge");
  await company.addDevice(WAY_IN, "Entrance", "parking-barrier");
  await company.addDevice(WAY_OUT, "Exit", "parking-barrier");
  await addPool(olive, "Docks", "plant", "D1", 4);
  await addTwilio(olive, company.sites.plant.url, twilio);
  await addConnection(olive, "erpnext", "erpnext", { url: erp.url });
  await addConnection(olive, "zammad", "helpdesk", { url: helpdesk.url, customer: "stores@mill.example" });
  yard = new Yard({ company, erp, twilio, stores, phone: await company.page("plant", PHONE) });
  builder = new Builder(olive);
});
after(() => Promise.all([company, erp, helpdesk, twilio].map((part) => part?.stop())));
afterEach(() => {
  assert.deepEqual(company.problems.splice(0), []);
  yard.assertBarriers();
});

const field = (title) => [{ field: title }];
const weighing = (saved, Stage) => ({
  Action: "Wait for a measurement", Device: "Weighbridge", "When it reports": "The weight is stable", "Name of the value": "kg", "Saved in": saved,
  "Recognised by": "Number plate", "Only above": "500", Stage, "Target time": "10",
});

test("the process for lorries is built from an empty page", async () => {
  const { page } = builder;
  await company.countEffort(page);
  await page.open("/settings/registers/new");
  await enter(page, { title: "Lorry", owner: "stores" });
  for (const [row, { formula, ...values }] of FIELDS.entries()) {
    if ((await page.locator(`[name='label.${row}']`).count()) === 0) await page.locator("[data-add-row]").click();
    await enter(page, Object.fromEntries(Object.entries(values).map(([name, value]) => [`${name}.${row}`, value])));
    if (formula) await builder.calculate(row, ...formula);
  }
  await send(page, "Save");

  await builder.open();
  await page.getByLabel("Title").fill("Lorry");
  await page.getByLabel("Register").selectOption({ label: "Lorry" });
  const arrival = { Device: "Camera at the gate", "When it reports": "A number plate was read", "Recognised by": "Number plate", "Expected during": "Slot" };
  await builder.add("Wait for a device", { ...arrival, Stage: "Expected" });
  const order = { Action: "Reads a purchase order with its lines", Number: field("Order"), "Save “Supplier name” in": "Supplier", "Save “Open kg” in": "Ordered" };
  await builder.add("Call a system", { ...order, Stage: "At the gate" });
  await builder.add("Ask somebody", { "What to do": "I keep to walking pace", Who: "Link to Phone", "Asks for": "Signature", "Due after": "10", "When overdue, also ask": "Stores" });
  await builder.add("Operate a device", { Device: "Entrance", Command: "Open" });
  await builder.add("Call a system", { Action: "Record who is on site", State: "Inside", Name: field("Driver"), Company: field("Supplier") });
  await builder.add("Wait for a device", weighing("Gross", "Weighing in"));
  await builder.add("Reserve", { Pool: "Docks", "Save “Reserved unit” in": "Dock", Stage: "Waits for a dock" });
  await builder.add("Send a message", { Who: "Phone", Text: ["Please drive to dock ", { field: "Dock" }, "."] });
  const unloading = { "What to do": "Check and unload", Who: "Stores on duty", Checks: "Seal intact\nNo pests", Shows: ["Dock", "Supplier"], "Asks for": "Photo of the seal" };
  await builder.add("Ask somebody", { ...unloading, Stage: "Unloading", "Target time": "45" });
  await page.save("unloading-form");
  await builder.add("Reserve", { Action: "Release a reservation", Pool: "Docks" });
  await builder.add("Wait for a device", weighing("Tare", "Weighing out"));
  await builder.add("Operate a device", { Device: "Exit", Command: "Open" });
  await builder.add("Call a system", { Action: "Record who is on site", State: "Gone" });
  const receipt = { Action: "Posts a goods receipt for a purchase order", Order: field("Order"), Reference: field("Number of this run"), "Net kg": field("Net") };
  await builder.add("Call a system", { ...receipt, Stage: "Goods receipt" });
  const isOff = { "Only if": "Deviation", Comparison: "is beyond plus or minus", "Compared with": "2" };
  await builder.add("Call a system", { Action: "Creates a ticket", Title: ["The weight of ", { field: "Number plate" }, " is off"], ...isOff });
  await page.save("ticket-form");
  await builder.deploy();
  console.log(`the process for lorries, with its register: ${company.effort.clicks} clicks, ${company.effort.fields} fields`);
});

test("a step is added while twenty lorries are in the yard, and each of them takes it", async () => {
  const lorries = Array.from({ length: LORRY_COUNT }, (_, index) => yard.lorry(`MÜ-L ${300 + index}`, `Driver ${300 + index}`));
  for (const lorry of lorries) {
    await lorry.book();
    await lorry.isSeen();
    await lorry.signsAndEnters();
    await lorry.weighsIn(lorry === lorries[7] ? 23_000 : 24_000);
  }
  await until("the docks are full, and the others wait", async () => {
    const stages = await board(yard.stores, "lorry");
    return stages.Unloading?.length === 4 && stages["Waits for a dock"]?.length > 0 && !stages["Weighing in"];
  });
  assert.deepEqual(await rollCall(builder.page, "plant"), lorries.map(({ driver }) => driver));

  await builder.open("?flow=my-company/lorry:1.0.0");
  await builder.add("Send a message", { Who: "Phone", Text: ["You have delivered ", { field: "Net" }, " kg"] }, "Exit: Open");
  await builder.page.getByText("Running entries (20) take this version at their next stage. A new step lies ahead for 20 of them.").waitFor();
  await builder.deploy();

  for (const lorry of lorries) {
    await lorry.message(/Please drive to dock D\d\./);
    await lorry.isUnloaded();
    await lorry.leaves();
    await lorry.message(lorry === lorries[7] ? /delivered 23000 kg/ : /delivered 24000 kg/);
  }
  await until("all are completed", async () => Object.keys(await board(yard.stores, "lorry")).length === 0);
  assert.deepEqual(lorries.map(({ order }) => erp.received(order)), lorries.map((_, index) => [index === 7 ? 23 : 24]));
  assert.deepEqual(helpdesk.tickets.map(({ title }) => title.replace(/ \[.*/, "")), ["The weight of MÜ-L 307 is off"]);
  assert.deepEqual(await rollCall(builder.page, "plant"), []);
});
