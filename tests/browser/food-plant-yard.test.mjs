// A busy day at the food plant: the process changes while the yard is full, and the manager has questions.

import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { localTime } from "./company/company.mjs";
import { Plant } from "./company/plant.mjs";
import { board, changeFlow, openWork, rows, send } from "./company/processes.mjs";
import { ZONE } from "./company/yard.mjs";
import { until } from "./demo.mjs";

const plant = new Plant();
let company, erp, yard, sam, mia;

before(async () => {
  await plant.start("mill-yard");
  ({ company, erp, yard, sam, mia } = await plant.openYard());
});
after(() => plant.stop());
afterEach(() => plant.assertNoProblems());

test("a step is added while 20 lorries are in the yard, and the first in the queue gets the dock that comes free", async () => {
  const lorries = Array.from({ length: 20 }, (_, number) => yard.lorry(`LA-K ${100 + number}`, `Driver ${100 + number}`));
  const slot = `${localTime(ZONE)} - ${localTime(ZONE, 60)}`.replaceAll("T", " ");
  const lines = lorries.map(({ plate, order, driver, phone }) => [plate, slot, order, driver, phone].join(";"));
  const buffer = Buffer.from(["Number plate;Slot;Purchase order;Driver;Mobile phone of the driver", ...lines].join("\r\n"));
  await sam.open("/registers/lorry/import");
  if (await sam.isVisible("select#site")) await sam.selectOption("#site", "plant");
  await sam.setInputFiles("#file", { name: "slots.csv", mimeType: "text/csv", buffer });
  await sam.press("Check the file");
  await send(sam, "Import 20 entries");
  await until("all are expected", async () => (await board(mia, "lorry")).Expected?.length === 20);
  for (const lorry of lorries) {
    lorry.entry = await mia.getByRole("link", { name: lorry.plate }).getAttribute("href");
  }
  for (const lorry of lorries) await lorry.isSeen();
  for (const lorry of lorries) await lorry.signsAndEnters();
  await until("all wait at the weighbridge", async () => (await board(mia, "lorry"))["Weighing in"]?.length === 20);
  for (const lorry of lorries) await lorry.weighs(38_000);
  await until("16 wait for a dock", async () => (await board(mia, "lorry"))["Waits for a dock"]?.length === 16);
  await plant.assertRollCall(lorries.map(({ driver }) => driver));

  const sample = "{ call: human.task, with: { to: 'role:stores', title: Take a sample }, metadata: { spalla/milestone: Sampling } }";
  assert.match(await changeFlow(company, "lorry", [["  - freeDock:", `  - sample: ${sample}\n  - freeDock:`]]), /20 running entries/);
  await until("the board has the new stage", async () => (await mia.open("/registers/lorry"), mia.getByRole("heading", { name: "Sampling" }).isVisible()));
  // One that was at a dock, and one that was in the queue.
  for (const lorry of [lorries[0], lorries[4]]) {
    await lorry.message(/dock D1/);
    await lorry.isUnloaded();
    await openWork(sam, "Take a sample", lorry.plate);
    await send(sam, "Done");
    await lorry.leaves();
    await lorry.reaches("Completed");
    assert.deepEqual(erp.received(lorry.order), [24]);
  }
});

test("the manager learns how many came, where each is, how long one takes, what is slowest and which are late", async () => {
  const missing = yard.lorry("ED-Z 9", "Zeno Spät");
  await missing.book(-61);
  await missing.reaches("Late");
  const tardy = yard.lorry("ED-T 8", "Tina Trödel");
  await tardy.book(-61);
  await tardy.isSeen();
  await tardy.reaches("At the gate");
  const plates = (from, end) => yard.lorries.filter(({ plate }) => plate.startsWith("LA-K")).slice(from, end).map(({ plate }) => plate);
  const stages = await board(mia, "lorry");
  await mia.save("board");
  for (const keys of Object.values(stages)) keys.sort();
  assert.deepEqual(stages, { Expected: ["ED-Z 9"], "At the gate": ["ED-T 8"], "Waits for a dock": plates(6), Unloading: [...plates(1, 4), ...plates(5, 6)] });

  await mia.follow("Figures");
  const tile = (label) => mia.locator(".tile", { has: mia.getByText(label, { exact: true }) }).locator("strong").innerText();
  assert.equal(await tile("Entries"), "21", "one that has not come is not counted");
  assert.match(await tile("Usual time"), /^\d+ (s|min)/);
  // The drivers have signed one after the other, and were weighed when the last one had.
  const slowest = await tile("Slowest stage");
  assert.match(slowest, /^(At the gate|Weighing in)$/);
  assert.match(await mia.locator("#stages tr", { hasText: "Slowest" }).innerText(), new RegExp(`^${slowest}`));
  assert.equal(await tile("Late"), "1");
  await mia.save("figures");
  await mia.locator("a.tile", { hasText: "Late" }).click();
  await mia.waitForURL(/state=late/);
  assert.deepEqual((await rows(mia)).map((row) => row["Number plate"]), ["ED-T 8", "ED-Z 9"]);

  await mia.open("/registers/lorry/list?state=all&search=lak104");
  assert.deepEqual((await rows(mia)).map((row) => [row["Number plate"], row.State]), [["LA-K 104", "Completed"]]);
  await openWork(sam, "ED-Z 9 is late");
});
