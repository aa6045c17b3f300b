// Lorries go through the food plant while the line to its office is cut, and after one gateway of its pair has died.

import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { Plant } from "./company/plant.mjs";
import { values } from "./company/processes.mjs";

const plant = new Plant();
let company, erp, yard, mia;

before(async () => {
  await plant.start("mill-outages", ["office", "plant"]);
  ({ company, erp, yard, mia } = await plant.openYard());
});
after(() => plant.stop());
afterEach(() => plant.assertNoProblems());

test("a lorry is booked and goes through while the line to the office is cut", async () => {
  company.cut("plant");
  const lorry = yard.lorry("FS-C 7", "Cem Kaya");
  try {
    await lorry.book();
    await lorry.isSeen();
    await lorry.delivers();
    await lorry.reaches("Completed");
    assert.deepEqual(erp.received(lorry.order), [24]);
    await company.operator.open("/registers/lorry/list?state=all");
    await company.operator.getByText("Plant does not answer").waitFor();
    await company.operator.save("cut-off");
  } finally {
    company.cut("plant", false);
  }
  await lorry.reaches("Completed", company.operator);
  assert.deepEqual(erp.received(lorry.order), [24]);
});

test("one gateway of the pair dies: a lorry at its dock is unloaded and leaves, and another goes all the way", async () => {
  await company.addSpare("plant");
  const [docked, booked] = [yard.lorry("LA-D 1", "Dirk Eins"), yard.lorry("DGF-P 2", "Paula Zwei")];
  await docked.book();
  await booked.book();
  await docked.isSeen();
  await docked.signsAndEnters();
  await docked.weighsIn();
  await docked.message(/dock D1/);
  await docked.reaches("Unloading");

  await company.failOver("plant");
  await plant.assertRollCall(["Dirk Eins"]);
  await booked.isSeen();
  await booked.signsAndEnters();
  await booked.weighsIn();
  assert.match(await booked.message(/dock/), /dock D2/, "the spare knows that the first dock is taken");
  for (const lorry of [docked, booked]) {
    await lorry.isUnloaded();
    await lorry.leaves();
    await lorry.isShown("Completed", mia);
    assert.match((await values(mia))["Net weight"], /^24,?000 kg$/);
    assert.deepEqual(erp.received(lorry.order), [24]);
  }
  await plant.assertRollCall([]);

  // The driver has signed at the gateway that is dead.
  await docked.isShown("Completed", mia);
  await mia.waitForFunction(() => [...document.querySelectorAll("#values img")].filter((picture) => picture.naturalWidth).length === 2);
  await mia.save("after-failover");
});
