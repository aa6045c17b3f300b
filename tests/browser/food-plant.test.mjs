// The lorries of a food plant, with all that goes wrong between the gate and the goods receipt. The process is a ready flow, set up in the pages.

import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { Plant } from "./company/plant.mjs";
import { board, enter, openWork, send, values } from "./company/processes.mjs";
import { WAY_OUT } from "./company/yard.mjs";

const plant = new Plant();
let erp, helpdesk, yard, sam, gus, mia;

before(async () => {
  await plant.start("mill", ["office", "plant"]);
  ({ erp, helpdesk, yard, sam, gus, mia } = await plant.openYard());
});
after(() => plant.stop());
afterEach(() => plant.assertNoProblems());

test("a booked lorry goes from the gate to the goods receipt, and its driver is on the roll call in between", async () => {
  const lorry = yard.lorry("MÜ-L 305", "Dora Lang");
  await lorry.book();
  await lorry.reaches("Expected");
  // A camera knows no dashes, and reads a plate for as long as it sees it.
  for (let time = 0; time < 3; time++) await lorry.isSeen("MÜL305");
  await lorry.reaches("At the gate");
  await plant.assertRollCall([]);
  await lorry.signsAndEnters();
  await plant.assertRollCall(["Dora Lang"]);
  await lorry.isSeen();

  await lorry.weighsIn(23_880);
  // It rolls forward on the weighbridge, which then is empty.
  for (const kg of [37_900, 0]) await lorry.weighs(kg);
  await lorry.message(/dock D1/);
  await lorry.isUnloaded();
  assert.deepEqual(erp.received(lorry.order), []);
  await lorry.leaves();
  await lorry.isShown("Completed", mia);
  const shown = await values(mia);
  assert.deepEqual([shown.Supplier, shown.Dock, shown["Goods receipt"]], ["Stone Mill", "D1", "MAT-PRE-00001"]);
  assert.match(shown["Net weight"], /^23,?880 kg$/);
  await mia.waitForFunction(() => [...document.querySelectorAll("#values img")].filter((picture) => picture.naturalWidth).length === 2);
  await mia.save("lorry");
  assert.deepEqual([erp.received(lorry.order), helpdesk.tickets], [[23.88], []]);
  await plant.assertRollCall([]);
  await gus.open("/my-work");
  assert.equal(await gus.locator("#work a.item").count(), 0, "the guard was asked nothing");
});

test("a lorry that is early waits for the guard, and its weight, which is 3 % short, becomes a ticket", async () => {
  const lorry = yard.lorry("RO-E 12", "Emil Früh");
  await lorry.book(180);
  await lorry.isSeen();
  await openWork(gus, "RO-E 12", "not expected now");
  await gus.save("early");
  await lorry.reaches("Expected");
  await send(gus, /^RO-E 12/);
  await lorry.delivers(23_280);
  await lorry.reaches("Completed");
  assert.deepEqual(erp.received(lorry.order), [23.28]);
  assert.equal(helpdesk.tickets.length, 1);
  assert.match(helpdesk.tickets[0].title, new RegExp(`RO-E 12 is -3 % off the order ${lorry.order}`));
});

test("the guard sends a stranger away, and starts an entry for a lorry that was not announced", async () => {
  const lorry = yard.lorry("PA-U 77", "Uwe Neu");
  await lorry.isSeen("M-XY 1");
  await openWork(gus, "M-XY 1");
  await send(gus, "None of these");
  await lorry.isSeen();
  await openWork(gus, "PA-U 77");
  await send(gus, "A new entry");
  await openWork(gus, "Ask the driver for the order", "PA-U 77");
  lorry.entry = await gus.getByRole("link", { name: "Open PA-U 77" }).getAttribute("href");
  await enter(gus, lorry.papers);
  await gus.save("unannounced");
  await send(gus, "Done");
  assert.deepEqual(await board(gus, "lorry"), { "At the gate": ["PA-U 77"] });
  await lorry.delivers();
  await lorry.reaches("Completed");
  assert.deepEqual(erp.received(lorry.order), [24]);
});

test("the guard finds the lorry whose plate was misread; its seal is broken, and refused goods are not posted", async () => {
  const lorry = yard.lorry("AÖ-B 808", "Bea Bruch");
  await lorry.book();
  await lorry.isSeen("AO-8 8O8");
  await openWork(gus, "AO-8 8O8");
  await lorry.reaches("Expected");
  await send(gus, /^AÖ-B 808/);
  await lorry.signsAndEnters();
  await lorry.weighsIn();
  await lorry.isUnloaded(["Seal intact"]);
  await openWork(mia, "Accept the goods?", "AÖ-B 808");
  await mia.shows("Seal intact");
  await mia.waitForFunction(() => document.querySelector("img.attached")?.naturalWidth);
  await mia.save("broken-seal");
  await send(mia, "Reject");
  await lorry.reaches("Weighing out");
  await yard.opens(WAY_OUT, () => lorry.weighs(38_000));
  await lorry.reaches("Completed");
  assert.deepEqual([erp.received(lorry.order), helpdesk.tickets.length], [[], 1]);
  await plant.assertRollCall([]);
});

test("the ERP system refuses a receipt, and the stores repair that on a phone", async () => {
  const lorry = yard.lorry("TS-R 40", "Rolf Rau");
  erp.refusals.set(lorry.order, `Row 1: <strong>${lorry.order}</strong> belongs to the closed year`);
  await lorry.book();
  await lorry.isSeen();
  await lorry.delivers();
  await plant.assertRollCall([]);
  await openWork(sam, "TS-R 40", "has stopped");
  await sam.shows("belongs to the closed year");
  await sam.save("refused");
  await sam.follow("Open TS-R 40");
  await sam.shows(`ERPNext refuses: Row 1: ${lorry.order} belongs to the closed year`);
  await sam.save("stopped");
  await lorry.isShown("Stopped", gus);
  assert.equal(await gus.getByRole("button", { name: "Try again" }).count(), 0, "only the owner repairs");

  const replacement = erp.order("Stone Mill", 24);
  await sam.follow("Correct");
  await enter(sam, { "field.order": replacement, reason: "Purchasing has made a new order" });
  await sam.save("correct");
  await send(sam, "Save");
  await send(sam, "Try again");
  await lorry.isShown("Completed");
  await sam.shows(`${lorry.order} → ${replacement}`);
  assert.deepEqual([erp.received(lorry.order), erp.received(replacement)], [[], [24]]);
  await sam.open("/my-work");
  assert.equal(await sam.locator("#work a.item").count(), 0);
});
