// An auditor asks who entered the pharmacy last night, who could have, and who changed that. All wards review their access at once.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, afterEach, before, test } from "node:test";
import { Company, PHONE } from "./company/company.mjs";
import { addRole, enter, openWork, send, useFlow } from "./company/processes.mjs";
import { Staff } from "./company/staff.mjs";

const [PHARMACY, WARD] = ["hospital/pharmacy", "hospital/ward"];
// Phil owns the pharmacy, and Wanda the ward. Aldo is the auditor.
let company, staff, phil, wanda, aldo;

before(async () => {
  company = await Company.start("hospital-audit", ["hospital"]);
  staff = new Staff(company);
  const olive = company.operator;
  await company.describe("hospital", { title: "Hospital", zone: "America/Los_Angeles", address: "1 Mercy Way" });
  await staff.addDoor(PHARMACY, "Pharmacy door", "shelly-strike");
  await company.addDevice(WARD, "Ward door", "shelly-strike");
  for (const [title, door, owner] of [["Pharmacy", PHARMACY, "Pharmacist"], ["Ward", WARD, "Sister"]]) {
    await addRole(olive, owner, ["view", "approve"]);
    await olive.open("/settings/areas/new");
    await olive.locator("details:has(#owner_role) > summary").click();
    await enter(olive, { title, doors: [door], owner_role: owner.toLowerCase() });
    await send(olive, "Save");
  }
  phil = await company.hire("hospital", "Phil Okafor", "phil", "pharmacist");
  wanda = await company.hire("hospital", "Wanda Price", "wanda", "sister", PHONE);
  aldo = await company.hire("hospital", "Aldo Ricci", "aldo", "auditor");
  await staff.import([
    "Name,Email,Card",
    "Nora Diaz,nora@hospital.example,6001",
    "Agnes Agency,agnes@hospital.example,6002",
    "Paul Reed,paul@hospital.example,6003",
  ]);
  await staff.addGroup("Medicines", ["Nora Diaz", "Agnes Agency"]);
  await staff.addGroup("Nursing", ["Nora Diaz", "Paul Reed"]);
  await staff.addRule("Drugs", ["Medicines", "Pharmacy"]);
  await staff.addRule("Care", ["Nursing", "Ward"]);
});
after(() => company?.stop());
afterEach(() => assert.deepEqual(company.problems.splice(0), []));

/**
 * The texts of the rows of a part of the auditor's page.
 * @param {string} part
 * @returns {Promise<string[]>}
 */
async function rows(part) {
  return (await aldo.locator(`#${part} li`).allInnerTexts()).map((/** @type {string} */ text) => text.replace(/\s+/g, " "));
}

/** @param {string} door */
async function openHistory(door) {
  await aldo.open(`/doors/${door}`);
  await aldo.follow("Who could enter");
  await aldo.locator("#changes").waitFor();
}

test("a PIN that no one has is demanded only after the form has said who is shut out", async () => {
  await staff.opens(PHARMACY, "6002", "Agnes Agency");
  const olive = company.operator;
  await olive.open(`/doors/${PHARMACY}/control`);
  await olive.evaluate(() => Object.assign(globalThis, { showsEffects: true }));
  await olive.selectOption("#card_and_pin", { label: "Always" });
  await olive.press("Save");
  const effects = await olive.innerText("#effects");
  assert.match(effects, /No one can enter: Pharmacy door[^]*2 people lose access: Pharmacy door[^]*Agnes Agency[^]*A PIN is needed/);
  await olive.save("effects");
  await olive.press("Make the change");
  await staff.saved();
  await staff.show(PHARMACY, "6001", /Refused: Nora Diaz/);
  await olive.open(`/doors/${PHARMACY}/control`);
  await olive.selectOption("#card_and_pin", "");
  await olive.press("Save");
  await staff.saved();
});

test("the owners of all areas are asked at the same time, and their answers end access", async () => {
  const olive = company.operator;
  await useFlow(olive, "access-review", "hospital", { areas: ["pharmacy", "ward"] });
  await olive.open(`/flows/start?flow=${encodeURIComponent("spalla/access-review")}`);
  await olive.press("Start", olive.locator("main"));
  await openWork(phil, "pharmacy");
  await openWork(wanda, "ward");
  for (const [owner, name] of [[wanda, "Paul Reed"], [phil, "Agnes Agency"]]) {
    await owner.getByLabel(name).check();
    await owner.save("review");
    await owner.locator("main button.primary").first().click();
    await owner.locator(".banner.good").first().waitFor();
  }
  await staff.show(PHARMACY, "6002", /Refused: Agnes Agency/);
});

test("the auditor sees who entered, who could have, and who changed that, also after somebody has left", async () => {
  await company.command("person", "deactivate", "agnes@hospital.example");
  await openHistory(PHARMACY);
  await aldo.save("history");
  assert.match(await aldo.innerText("#known-since"), /on record since \d+ \w+ \d{4}.* is not known/);
  assert.match((await rows("entered")).join("\n"), /Admitted: Agnes Agency/);
  const [agnes, nora, ...others] = await rows("could-enter");
  assert.match(agnes, /^Agnes Agency deactivated since .*Rule “Drugs”/);
  // The PIN interrupted her access.
  assert.match(nora, /^Nora Diaz \S+ – \S+, \S+ – \S+ Rule/);
  assert.deepEqual(others, []);
  const changes = (await rows("changes")).join("\n");
  assert.match(changes, /Person Agnes Agency: changed by Phil Okafor \(through a flow\) Groups: − Medicines/);
  assert.match(changes, /Device Pharmacy door: changed by olive.* Demands: − card and pin\n.* Demands: \+ card and pin/);
  assert.doesNotMatch(changes, /Paul Reed|Care/);

  const [download] = await Promise.all([aldo.waitForEvent("download"), aldo.follow("CSV")]);
  const file = readFileSync(await download.path(), "utf8");
  assert.match(file, /could enter.*Agnes Agency.*deactivated since/);
  assert.match(file, /change.*Phil Okafor.*access-group\.left/);

  await openHistory(WARD);
  assert.match((await rows("changes"))[0], /Person Paul Reed: changed by Wanda Price/);
});
