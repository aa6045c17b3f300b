// The pharmacy of a hospital needs card and PIN at night, and its safe two people. The night desk lends a nurse a spare card.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, afterEach, before, test } from "node:test";
import { Company, PHONE, localTime, rollCall } from "./company/company.mjs";
import { ALL_DAYS, Staff } from "./company/staff.mjs";
import { until } from "./demo.mjs";

const ZONE = "America/Los_Angeles";
const [PHARMACY, SAFE] = ["hospital/pharmacy", "hospital/safe"];
// Nora is a nurse, and chooses her PIN. Phil, a pharmacist, has his from the old system. Paul, a porter, has no right at these doors.
const NORA = { card: "6001", pin: "482619" };
const PHIL = { card: "6002", pin: "0731" };
const PAUL = { card: "6003" };
const DURESS = "905317";
const SPARE = { ...NORA, card: "9001" };
let company, staff, nora, dana, gus;

before(async () => {
  company = await Company.start("hospital-pharmacy", ["hospital"]);
  staff = new Staff(company);
  const olive = company.operator;
  await company.describe("hospital", { title: "Hospital", zone: ZONE, address: "1 Mercy Way" });
  await staff.addDoor(PHARMACY, "Pharmacy", "shelly-strike");
  await staff.addDoor(SAFE, "Safe", "shelly-strike");
  nora = await company.hire("hospital", "Nora Diaz", "nora@hospital.example", "host", PHONE);
  dana = await company.hire("hospital", "Dana Wolfe", "dana@hospital.example", "reception");
  gus = await company.hire("hospital", "Gus Grant", "gus@hospital.example", "guard");
  await staff.import([
    "Name,Email,Card,PIN",
    `Nora Diaz,nora@hospital.example,${NORA.card},`,
    `Phil Okafor,phil@hospital.example,${PHIL.card},${PHIL.pin}`,
    `Paul Reed,paul@hospital.example,${PAUL.card},`,
  ], { PIN: "pin" });
  await staff.addGroup("Medicines", ["Nora Diaz", "Phil Okafor"]);
  await staff.addRule("Drugs", ["Medicines", "Pharmacy", "Safe"]);
  // The night began two hours ago, whenever the test runs.
  await staff.addSchedule("Night", ALL_DAYS, hour(-2), hour(10));
  await staff.addSchedule("Later", ALL_DAYS, hour(2), hour(4));
  await demand(SAFE, "Two people", "Always");
  await olive.follow("Visitors", olive.locator("nav"));
  await olive.follow("Spare cards");
  await olive.getByLabel("Number").fill(SPARE.card);
  await olive.press("Add spare card");
  await staff.saved();
});
after(() => company?.stop());
afterEach(() => assert.deepEqual(company.problems.splice(0), []));

/** @param {number} hours from now */
function hour(hours) {
  return localTime(ZONE, hours * 60).slice(11);
}

/**
 * @param {string} door
 * @param {string} what
 * @param {string} when
 */
async function demand(door, what, when) {
  const olive = company.operator;
  await olive.open(`/doors/${door}`);
  await olive.follow("Change PIN, times and alarms");
  await olive.getByLabel(what).selectOption({ label: when });
  await olive.save("demands");
  await olive.press("Save");
  await staff.saved();
  assert.ok((await olive.innerText("#control")).includes(`${what}: ${when}`));
}

/**
 * Shows the cards and types the PINs until the guard sees `expected` on top: a change takes a moment to reach the building. Returns whether
 * the door has opened for the last attempt.
 * @param {string} door
 * @param {{ card: string, pin?: string }[]} people
 * @param {RegExp} expected
 */
async function attempt(door, people, expected) {
  const [lock, reader] = [company.devices[door], company.devices[`${door}-reader`]];
  const last = people.at(-1)?.card;
  let newest = "";
  let openings = 0;
  await until(`${door} decides ${expected}`, async () => {
    await lock.readyFor(last);
    openings = lock.openings;
    for (const { card, pin } of people) {
      await reader.event("presented", { card });
      if (pin) await reader.event("presented", { pin });
    }
    await gus.open(`/doors/${door}`);
    [newest = ""] = await gus.locator("#passages li").allInnerTexts();
    if (newest.includes("Admitted")) {
      await until(`${door} opens`, async () => lock.openings > openings);
      lock.openedAt.set(last, Date.now());
    }
    return expected.test(newest);
  }).catch((error) => assert.fail(`${error.message}: ${newest}`));
  return lock.openings > openings;
}

test("the pharmacy opens for a card by day, and at night only with the PIN, which a nurse chooses herself", async () => {
  await demand(PHARMACY, "Card and PIN", "Later");
  assert.ok(await attempt(PHARMACY, [{ card: NORA.card }], /Admitted: Nora Diaz/));
  await demand(PHARMACY, "Card and PIN", "Night");
  assert.ok(!(await attempt(PHARMACY, [{ card: NORA.card }], /Refused: Nora Diaz\s+This reader needs a PIN/)));

  await nora.open("/account");
  await nora.follow("Choose a PIN");
  for (const [pin, answer] of [["1234", "consecutive digits"], [NORA.pin, "Saved."]]) {
    for (const [name, value] of [["pin", pin], ["duress_code", DURESS]]) {
      await nora.fill(`#${name}`, value);
      await nora.fill(`#${name}_again`, value);
    }
    await nora.save("own-pin");
    await nora.press("Save");
    await nora.getByText(answer).waitFor();
  }
  assert.ok(await attempt(PHARMACY, [NORA], /Admitted: Nora Diaz/));
  assert.ok(await attempt(PHARMACY, [PHIL], /Admitted: Phil Okafor/));
  assert.ok(!(await attempt(PHARMACY, [{ ...PHIL, pin: NORA.pin }], /Refused: Phil Okafor/)));
  await gus.save("door");
});

test("her duress code opens as her PIN does, and the guard gets an alarm with her name", async () => {
  await gus.open("/alarms");
  assert.doesNotMatch(await gus.innerText("main"), /Duress/);
  assert.ok(await attempt(PHARMACY, [{ ...NORA, pin: DURESS }], /Admitted: Nora Diaz/));
  await gus.open("/alarms");
  await gus.shows("Duress code");
  assert.match(await gus.innerText("main"), /Pharmacy[^]*Nora Diaz/);
  await gus.save("duress");
  await dana.open("/visits");
  assert.doesNotMatch(await dana.innerText("body"), /Duress/, "the screen of the desk shows nothing");
});

test("the safe opens for two people with a right, and for no one alone", async () => {
  const [first, second] = [{ card: NORA.card }, { card: PHIL.card }];
  assert.ok(!(await attempt(SAFE, [first, first], /Refused: Nora Diaz\s+The door needs two people/)));
  assert.ok(!(await attempt(SAFE, [first, PAUL], /Refused: Paul Reed/)));
  assert.ok(await attempt(SAFE, [first, second], /Admitted: Phil Okafor/));
  assert.match(await gus.locator("#passages li").nth(1).innerText(), /Admitted: Nora Diaz/);
  await gus.save("safe");
});

test("the night desk lends the nurse a spare card: it is her, with her PIN, and her own card rests until she hands it in", async () => {
  assert.ok(!(await attempt(PHARMACY, [{ card: SPARE.card }], /Refused: unknown person/)));
  await dana.follow("Visitors", dana.locator("nav"));
  await dana.follow("Spare cards");
  await dana.getByLabel("Who borrows it").fill("Gus Grant");
  await dana.press("Lend");
  await dana.getByText("has no valid card").waitFor();
  await dana.getByLabel("Who borrows it").fill("Nora Diaz");
  await dana.getByLabel("For how long").selectOption("4");
  await dana.press("Lend");
  await dana.getByText("Lent until").waitFor();
  await dana.save("spare-cards");

  assert.ok(!(await attempt(PHARMACY, [{ card: NORA.card }], /Refused: Nora Diaz\s+The card was replaced by a spare card/)));
  assert.ok(await attempt(PHARMACY, [SPARE], /Admitted: Nora Diaz/));
  assert.ok(!(await attempt(SAFE, [{ card: SPARE.card }, { card: NORA.card }], /Refused: Nora Diaz/)));
  assert.deepEqual(await rollCall(gus, "hospital"), ["Nora Diaz", "Phil Okafor"]);
  await company.operator.open("/people/nora@hospital.example?tab=cards");
  await company.operator.shows("Replaced by a spare card");
  await company.operator.save("badges");

  await dana.press("Take back");
  await dana.getByText("At the desk").waitFor();
  assert.ok(!(await attempt(PHARMACY, [{ card: SPARE.card }], /Refused: unknown person/)));
  assert.ok(await attempt(PHARMACY, [NORA], /Admitted: Nora Diaz/));
  await company.operator.open("/audit");
  await company.operator.shows("lent a spare card");
  await company.operator.save("audit");
  await company.command("audit", "export", "audit.json");
  assert.doesNotMatch(readFileSync(`${company.folder}/audit.json`, "utf8"), new RegExp(`\\b(${NORA.pin}|${DURESS})\\b`));
});
