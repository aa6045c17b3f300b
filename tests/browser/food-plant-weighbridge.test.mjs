// The food plant with one slot at a time at its gate, and a Modbus weighbridge, which knows no number plates.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { after, afterEach, before, test } from "node:test";
import { localTime } from "./company/company.mjs";
import { SCALE_PROFILE, modbusScale } from "./company/modbus-scale.mjs";
import { Plant } from "./company/plant.mjs";
import { addPool, enter, openWork, send, values } from "./company/processes.mjs";
import { SCALE, WAY_OUT, ZONE } from "./company/yard.mjs";

const plant = new Plant();
let company, erp, yard, sam, gus, scale;

before(async () => {
  scale = await modbusScale();
  ({ company, sam, gus } = await plant.start("mill-weighbridge"));
  const olive = company.operator;
  // Each make has its own register map, so the installer brings the profile.
  writeFileSync(`${company.folder}/scale.yaml`, SCALE_PROFILE);
  await company.command("apply", "-f", "scale.yaml");
  await olive.open("/devices/new");
  await enter(olive, { title: "Weighbridge", profile: "modbus-scale" });
  await olive.press("Add the device");
  await olive.fill("main input[name$='.port']", scale.address);
  await Promise.all([olive.waitForEvent("load"), olive.press("Add the device")]);
  await addPool(olive, "Slots", "plant", "Gate", 1);
  ({ erp, yard } = await plant.openYard({ scale: SCALE, slots: "slots" }));
});
after(() => Promise.all([plant.stop(), scale?.stop()]));
afterEach(() => plant.assertNoProblems());

test("the weight counts when it is stable, also if the flag comes before the value", async () => {
  const lorry = yard.lorry("MÜ-W 1", "Willi Wagner");
  await lorry.book();
  await lorry.isSeen();
  await lorry.signsAndEnters();
  await lorry.reaches("Weighing in");
  // One axle after the other.
  await scale.shows({ kg: 9_000 }, { kg: 26_400 }, { isStable: true }, { kg: 38_000 });
  await lorry.isShown("Unloading");
  assert.match((await values(sam))["Weight in"], /^38,?000 kg$/);
  await scale.shows({ isStable: false }, { kg: 0 });
  await lorry.isUnloaded();
  await lorry.reaches("Weighing out");

  // Within two minutes of a weighing, the same vehicle may still be on the weighbridge, so the guard is asked.
  await scale.shows({ kg: 14_000 }, { isStable: true });
  await openWork(gus, "14000", "was measured");
  await gus.save("question");
  await yard.opens(WAY_OUT, () => send(gus, /^MÜ-W 1/));
  await lorry.reaches("Completed");
  assert.deepEqual(erp.received(lorry.order), [24]);
});

test("a slot that is taken is refused with the next free one, and the stores move the booking there", async () => {
  const [first, second] = [yard.lorry("MÜ-S 1", "Sina Erst"), yard.lorry("MÜ-S 2", "Sven Zweit")];
  await first.book(120);
  await first.reaches("Expected");
  await second.book(150);
  await openWork(sam, "MÜ-S 2", "has stopped");
  await sam.shows(/no place is free; the next free period is/);
  await sam.save("slot-taken");
  await sam.follow("Open MÜ-S 2");
  await sam.follow("Correct");
  await enter(sam, { "field.slot.from": localTime(ZONE, 180), "field.slot.until": localTime(ZONE, 240), reason: "Agreed with the haulier" });
  await send(sam, "Save");
  await send(sam, "Try again");
  await sam.open(`/pools/slots?day=${localTime(ZONE, 200).slice(0, 10)}`);
  await sam.shows("MÜ-S 2");
  await sam.save("slots");
});
