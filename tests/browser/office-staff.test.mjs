// The staff of an office enter with the cards that they have, and the front door is unlocked once the first of them is in.

import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { Company, PHONE } from "./company/company.mjs";
import { ALL_DAYS, Staff, WEEKDAYS } from "./company/staff.mjs";
import { until } from "./demo.mjs";

const FRONT = "soho/front";
const EVERYBODY = "Everybody who works here (not visitors)";
let office, staff, page, gus;
// Whether the relay of the front door is on without a timer.
let isUnlocked = false;

before(async () => {
  office = await Company.start("fable-staff", ["soho"]);
  [staff, page] = [new Staff(office), office.operator];
  await office.describe("soho", { title: "SoHo studio", zone: "America/New_York", address: "120 Wooster St" });
  await staff.addDoor(FRONT, "Front door", "shelly-strike");
  await staff.addDoor("soho/loft", "The Loft", "shelly-strike");
  office.devices[FRONT].client.on("message", (_topic, payload) => {
    const { params } = JSON.parse(payload);
    isUnlocked = params.on && !params.toggle_after;
  });
  const others = Array.from({ length: 23 }, (_, at) => `Designer ${at + 10},designer${at}@fable.example,${4200 + at}`);
  await staff.import(["Name,Email,Card", "Nina Park,nina@fable.example,4101", "Omar Haddad,omar@fable.example,4102", ...others]);
  gus = await office.hire("soho", "Gus Grant", "gus@fable.example", "guard", PHONE);
  await staff.addSchedule("Working days", WEEKDAYS, "00:00", "00:00");
  await staff.addSchedule("Opening hours", WEEKDAYS, "09:00", "17:00");
  await staff.addGroup("Key holders", ["Nina Park"]);
  assert.match(await staff.addRule("Staff", [EVERYBODY, "Front door", "The Loft"], "Working days"), /27 people gain access/);
});
after(() => office?.stop());
afterEach(() => assert.deepEqual(office.problems.splice(0), []));

// The tests run at any time, so they move the hours to the present.
async function changeSchedule(title, days) {
  await staff.tab("Schedules");
  await page.follow(title);
  await staff.fillHours(days, "00:00", "00:00");
  await page.press("Save");
  await page.locator("#preview, .banner.good").waitFor();
  if (await page.isVisible("#preview")) await page.save("schedule"), await page.press("Save");
  await staff.saved();
}

async function confirm(who, name) {
  await who.getByRole("button", { name, exact: true }).click({ delay: 1_300 });
}

test("staff enter with their cards on working days, and the page of the door says why somebody was refused", async () => {
  assert.equal(await staff.verdict(FRONT, "Nina", "2027-01-08T23:59"), "Allowed");
  assert.equal(await staff.verdict(FRONT, "Nina", "2027-01-09T00:00"), "Not at this time");
  await page.save("who-may");
  const inThreeDays = new Date(Date.now() + 3 * 86_400_000).toLocaleDateString("en-GB", { weekday: "short" });
  await changeSchedule("Working days", [inThreeDays]);
  await staff.show(FRONT, "4102", /Refused: Omar Haddad\s+Outside the hours/, gus);
  await changeSchedule("Working days", ALL_DAYS);
  await staff.opens(FRONT, "4102", "Omar Haddad", gus);
  await staff.show("soho/loft", "9999", /Refused: unknown person\s+The card, plate or code is not known at this door/, gus);
  assert.deepEqual(Object.keys(office.openings), [FRONT]);
});

test("the front door is unlocked once the first key holder is in, and is locked again when its hours are over", async () => {
  await changeSchedule("Opening hours", ALL_DAYS);
  await page.open(`/doors/${FRONT}`);
  await page.follow("Change PIN, times and alarms");
  await page.selectOption("#first_person_in", { label: "Key holders" });
  await page.fill("#held_after_seconds", "3");
  await page.press("Save");
  await page.locator("#schedule[aria-invalid]").waitFor();
  await page.save("door-control");
  await page.selectOption("#schedule", { label: "Opening hours" });
  await page.fill("#held_after_seconds", "5");
  await page.press("Save");
  await page.shows("Waiting for the first person");
  await staff.opens(FRONT, "4102", "Omar Haddad", gus);
  assert.ok(!isUnlocked, "Omar holds no key");
  await staff.show(FRONT, "4101", /Admitted: Nina Park/, gus);
  await until("the door is unlocked", async () => isUnlocked);
  // Until the door has confirmed it, a card still gets an opening of its own.
  await page.shows("Unlocked for everybody");
  await staff.show(FRONT, "4102", /Admitted: Omar Haddad/, gus);
  await page.shows("To stay unlocked until");
  await page.save("door");
  assert.ok(isUnlocked, "a card does not end that");
  await changeSchedule("Opening hours", ["Holidays"]);
  await until("the door is locked", async () => !isUnlocked);
});

test("a guard holds the door open, and gets an alarm when it stays open afterwards", async () => {
  await gus.open(`/doors/${FRONT}`);
  await gus.getByText("Hold open for a time").click();
  await gus.fill("#hold_reason", "Furniture");
  await confirm(gus, "Hold open");
  await gus.getByText("To be held open until").waitFor();
  await until("the door is unlocked", async () => isUnlocked);
  await gus.save("held");
  await office.devices[FRONT].client.publishAsync("shelly-front/status/input:0", JSON.stringify({ id: 0, state: true }), { qos: 1 });
  await gus.press("End the hold");
  await until("the door is locked", async () => !isUnlocked);
  await gus.shows("Open for too long");
  assert.equal(await gus.locator("article.alarm").count(), 1);
});
