// What needs a signature at the food plant: material that goes out for repair, and hot work.

import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { PHONE, localTime } from "./company/company.mjs";
import { readQrCode } from "./company/mailbox.mjs";
import { Plant } from "./company/plant.mjs";
import { addArea, addEntry, addRole, changeFlow, check, enter, openEntry, openWork, reaches, rows, send, setOwner, useFlow, values } from "./company/processes.mjs";
import { ZONE } from "./company/yard.mjs";

const DAY = 24 * 60;
const plant = new Plant();
let company, twilio, sam, gus, mia;

before(async () => {
  ({ company, twilio, sam, gus, mia } = await plant.start("mill-permits"));
});
after(() => plant.stop());
afterEach(() => plant.assertNoProblems());

test("material goes out for repair and a part comes back; the list has what is out, with whom, and when it is due", async () => {
  await useFlow(company.operator, "material-pass", "plant", { managers: "manager", stores_staff: "stores" });
  await setOwner(company.operator, "Material passes", "stores");
  await sam.open("/registers");
  await sam.shows("Material passes");
  // The test cannot wait, so the days on which they are due have passed already.
  async function takeOut(material, recipient, days) {
    const entry = await addEntry(sam, "material-pass", { "field.material": material, "field.recipient": recipient, "field.returnBy": localTime(ZONE, days * DAY) });
    await openWork(mia, "out of the building?", material);
    await send(mia, "Approve");
    await openWork(gus, "Check it against the pass", material);
    await gus.getByLabel(/^(Yes|Material and person match)/).check();
    await send(gus, "Done");
    return entry;
  }
  const motors = await takeOut("3 gear motors", "Kern Motors", -1);
  await openWork(sam, "Take back", "3 gear motors");
  await enter(sam, { No: true, "Still out": "1 gear motor" });
  await sam.save("take-back");
  await send(sam, "Done");
  await openWork(sam, "Take back", "1 gear motor");
  const pump = await takeOut("Dosing pump", "Pumpen Huber", -8);
  await reaches(mia, pump, "Missing");

  await mia.open("/registers/material-pass/list");
  await mia.save("material");
  const out = (await rows(mia)).find((row) => row.Material === "3 gear motors");
  assert.deepEqual([out["Still out"], out["Where it goes"], out["Who takes it out"]], ["1 gear motor", "Kern Motors", "Sam Stone"]);
  assert.match(out.State, /Out\s+Late/);
  assert.match(out["Back by"], /\d/);

  await openWork(mia, "is overdue", "Dosing pump");
  await enter(mia, { "Back by": localTime(ZONE, 28 * DAY) });
  await send(mia, "Wait until the new date");
  await reaches(mia, pump, "Out");
  await openWork(sam, "Take back", "1 gear motor");
  await enter(sam, { Yes: true });
  await send(sam, "Done");
  await reaches(mia, motors, "Completed");
  await mia.open("/registers/material-pass/list");
  assert.deepEqual((await rows(mia)).map((row) => row.Material), ["Dosing pump"]);
});

test("hot work needs papers and two people, opens one area, and is watched until it is closed", async () => {
  const olive = company.operator;
  const [workshop, store] = ["plant/workshop", "plant/cold-store"];
  await company.addDoor(workshop, "Workshop", "shelly-strike");
  await company.addDoor(store, "Cold store", "shelly-strike");
  await addArea(olive, "Workshop", [workshop]);
  await addRole(olive, "Fire chief", ["view", "approve"]);
  const fred = await company.hire("plant", "Fred Funke", "fred@mill.example", "fire-chief", PHONE);
  const ida = await company.hire("plant", "Ida Imhof", "ida@mill.example", "fire-chief", PHONE);
  await useFlow(olive, "contractor", "plant", { facility_staff: "stores", fire_chiefs: "fire-chief" });
  // The test cannot wait for half an hour.
  await changeFlow(company, "contractor", [["every: PT30M", "every: PT4S"], ["wait: { hours: 1 }", "wait: { seconds: 1 }"]]);

  const permit = await addEntry(sam, "work-permit", {
    "field.contractor": "carl@weld.example", "field.phone": "+49 151 23456999", "field.work": "Weld the pipe", "field.area": "workshop",
    "field.from": localTime(ZONE), "field.until": localTime(ZONE, 240), "field.supervisor": "Fred Funke", Yes: true,
  });
  // The first certificate has ended.
  for (const days of [-3, 200]) {
    await openWork(sam, "Ask for the certificate");
    await enter(sam, { "Insured until": localTime(ZONE, days * DAY).slice(0, 10), "Briefing valid until": localTime(ZONE, 100 * DAY).slice(0, 10) });
    await send(sam, "Done");
  }
  await openWork(fred, "Sign the work permit");
  await fred.save("permit");
  await send(fred, "Approve");
  await openWork(ida, "Sign the permit for hot work");
  await fred.goto(ida.url());
  assert.equal(await fred.getByRole("button", { name: "Approve" }).count(), 0, "he is a fire chief, but has signed already");
  await reaches(sam, permit, "Waits for signatures");
  assert.deepEqual(twilio.messages.filter(({ body }) => /permit is signed/.test(body)), []);
  await send(ida, "Approve");

  const carl = await company.page("plant", PHONE);
  await carl.goto((await twilio.next(/permit is signed/)).body.match(/http\S+/)[0]);
  await carl.save("contractor");
  const pass = readQrCode(await carl.screenshot());
  await company.devices[`${store}-reader`].show(pass);
  await company.opens(workshop, pass);
  assert.deepEqual(company.openings, { [workshop]: 1 });

  await openWork(gus, "Fire watch in workshop", "Round 1");
  await send(gus, "Done");
  await openWork(ida, "Fire watch in workshop", "Round 2", "Overdue");
  await ida.save("fire-watch");
  await send(ida, "Done");
  await openWork(fred, "Confirm the end of the work");
  await check(fred);
  await send(fred, "Done");
  await openWork(gus, "Hot work ended");
  await company.devices[`${workshop}-reader`].show(pass);
  await gus.open(`/doors/${workshop}`);
  await gus.shows("Refused");
  assert.deepEqual(company.openings, { [workshop]: 1 });
  await openWork(gus, "Hot work ended");
  await send(gus, "Done");
  await openEntry(sam, permit, "Completed");
  await sam.save("closed-permit");
  assert.equal((await values(sam)).Outcome, "finished");
});
