// The emergencies of a hospital: an infant alarm in the maternity ward, and a fire in one wing. Its operator enters the plans in their form.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { after, afterEach, before, test } from "node:test";
import { Company, rollCall } from "./company/company.mjs";
import { giveAllClear } from "./company/emergency.mjs";
import { addFireInput, enterPlan, savePlan, setUpFire } from "./company/plans.mjs";
import { addArea, enter, send } from "./company/processes.mjs";
import { Staff } from "./company/staff.mjs";
import { until } from "./demo.mjs";
import { withPalette } from "./palette-png.mjs";

const PICTURE = new URL("../../gateway/docs/images/emergency-plan.png", import.meta.url);
const [WARD, WEST, EAST] = ["hospital/maternity", "hospital/west", "hospital/east"];
const GUS = "gus@hospital.example";
// Mia is a midwife, Paul a porter, Wes works in the west wing, and Gus is a guard.
const CARDS = { mia: "5001", paul: "5002", wes: "5003", gus: "5004" };
const TAGS = `
kind: profile
name: infant-tags
version: 1
title: Infant protection system
capabilities: [ { id: tags, type: alarm, events: { tag-alarm: { title: A tag has left the ward, alarm: true } } } ]`;
let company, staff, gus;

before(async () => {
  company = await Company.start("hospital-emergency", ["hospital"]);
  staff = new Staff(company);
  const olive = company.operator;
  await company.describe("hospital", { title: "Hospital", zone: "America/Los_Angeles", address: "1 Mercy Way" });
  await company.nameAndMail("Mercy Hospital", "Security <security@hospital.example>");
  for (const [id, title] of [[WARD, "Maternity door"], [WEST, "West door"], [EAST, "East door"]]) await staff.addDoor(id, title, "shelly-strike");
  await company.addDevice(`${WARD}-exit`, "Way out of Maternity", "card-reader", WARD);
  await olive.open(`/devices/${WARD}-exit/edit`);
  await enter(olive, { direction: "out" });
  await send(olive, "Save");
  writeFileSync(`${company.folder}/tags.yaml`, TAGS);
  await company.command("apply", "-f", "tags.yaml");
  await company.addDevice("hospital/tags", "Infant tags", "infant-tags");
  await addArea(olive, "Maternity", [WARD]);
  await addArea(olive, "West wing", [WEST]);
  gus = await company.hire("hospital", "Gus Grant", GUS, "guard");
  await company.command("badge", "give", GUS, "--card", CARDS.gus);
  await staff.import(["Name,Email,Card", ...["Mia Lopez", "Paul Reed", "Wes Chen"].map(row)]);
  await staff.addGroup("Maternity staff", ["Mia Lopez"]);
  await staff.addRule("Staff", ["Everybody who works here (not visitors)", "Maternity door", "West door", "East door"]);
});
after(() => company?.stop());
afterEach(() => assert.deepEqual(company.problems.splice(0), []));

/** @param {string} name */
function row(name) {
  const first = name.split(" ")[0].toLowerCase();
  return `${name},${first}@hospital.example,${CARDS[first]}`;
}

/**
 * @param {string} person
 * @param {RegExp} text
 */
function isTold(person, text) {
  return until(`${person} is told ${text}`, async () => company.mailbox.all(person).some((mail) => text.test(mail.text)));
}

// The doors in each group of the preview.
async function preview(page) {
  await Promise.all([page.waitForEvent("load"), page.press(/Show the doors|Update the preview/)]);
  const titlesOf = (group) => [group.dataset.group, [...group.querySelectorAll(".units > span")].map((door) => door.innerText.trim())];
  return Object.fromEntries(await Promise.all((await page.locator("#preview [data-group]").all()).map((group) => group.evaluate(titlesOf))));
}

// Whether each door is held open, as its page says.
async function released() {
  await gus.open("/doors/modes?site=hospital&only=all");
  const rows = await gus.locator("main li, main tbody tr").allInnerTexts();
  return ["Maternity door", "West door", "East door"].filter((door) => rows.some((text) => text.includes(door) && text.includes("Release confirmed")));
}

test("in an infant alarm the ward admits only its staff and the guards, each exit raises an alarm, and they are told", async () => {
  const olive = company.operator;
  await enterPlan(olive, {
    title: "Infant alarm",
    "trigger.0": { label: "Infant tags: A tag has left the ward" },
    "area.0": { label: "Maternity" },
    "mode.0": { label: "Lock" },
    admits: ["role:guard", "group:maternity-staff"],
    exit_alarm: true,
    "text.0": "Watch the exits of Maternity.",
    "to.1": { label: "Mia Lopez" },
    instruction: "Stay with the babies.",
    role: { label: "Guard" },
  });
  await olive.press("Save");
  await olive.getByText("Choose the building of these areas and devices.").waitFor();
  await enter(olive, { site: "hospital" });
  assert.deepEqual(await preview(olive), { lock: ["Maternity door"], leave: ["East door", "West door"] });
  await olive.save("plan");
  if (process.env.WRITE_DOCS === "1") writeFileSync(PICTURE, withPalette(await olive.locator("#preview").screenshot()));
  await send(olive, "Save");

  await staff.opens(WARD, CARDS.paul, "Paul Reed", gus);
  await company.devices["hospital/tags"].event("tag-alarm", { id: "tag 17" });
  await isTold(GUS, /Watch the exits of Maternity\./);
  await isTold("mia@hospital.example", /Stay with the babies\./);
  await staff.opens(WARD, CARDS.mia, "Mia Lopez", gus);
  await staff.opens(WARD, CARDS.gus, "Gus Grant", gus);
  await staff.show(WARD, CARDS.wes, /Refused/, gus);
  await staff.opens(EAST, CARDS.wes, "Wes Chen", gus);

  const openings = company.devices[WARD].openings;
  await company.devices[`${WARD}-exit`].event("presented", { card: CARDS.paul });
  await until("the way out opens", async () => company.devices[WARD].openings > openings);
  await gus.open("/alarms?site=hospital");
  await gus.shows(/Exit/);
  await gus.save("infant-alarm");
  await giveAllClear(gus, /all clear/i);
  await staff.opens(WARD, CARDS.wes, "Wes Chen", gus);
});

test("a fire from the contact of one wing releases that wing, takes its roll call, and lasts until the panel is reset", async () => {
  const olive = company.operator;
  await addFireInput(company, "hospital");
  await setUpFire(company, "hospital", "Main car park");
  await olive.save("setup");
  await savePlan(olive, {
    title: "Fire in the west wing",
    site: "hospital",
    fire: true,
    "trigger.0": { label: "Fire alarm panel: Fire confirmed" },
    "area.0": { label: "West wing" },
    "mode.0": { label: "Release" },
    has_roll_call: true,
    muster_point: "West lawn",
    areas: ["west-wing"],
    role: { label: "Guard" },
  });
  await olive.save("plans");

  await staff.opens(WEST, CARDS.wes, "Wes Chen", gus);
  await staff.opens(EAST, CARDS.paul, "Paul Reed", gus);
  const panel = company.devices["hospital/fire-panel"];
  await panel.setInput(true);
  await until("the wing is released", async () => (await released()).length > 0);
  assert.deepEqual(await released(), ["West door"]);
  await isTold("wes@hospital.example", /West lawn/);
  assert.deepEqual(await rollCall(gus, "hospital"), ["Wes Chen"]);
  await gus.open("/muster/hospital");
  await gus.save("roll-call");

  await gus.open("/doors/lockdown?site=hospital");
  await gus.shows("Reset “Fire alarm panel”: it is still in alarm");
  await gus.save("reset");
  await gus.open("/my-work");
  assert.doesNotMatch(await gus.innerText("main"), /all clear/i);
  await panel.setInput(false);
  assert.deepEqual(await released(), ["West door"], "a contact that opens ends nothing");
  await giveAllClear(gus, /all clear/i);
  await until("the wing is locked again", async () => (await released()).length === 0);
  await isTold("wes@hospital.example", /No emergency is in force there any more/);
});

test("when an infant alarm outlasts a fire, the people outside read that they must not go in", async () => {
  const nora = await company.hire("hospital", "Nora Diaz", "nora@hospital.example", "host");
  const panel = company.devices["hospital/fire-panel"];
  await company.devices["hospital/tags"].event("tag-alarm", { id: "tag 18" });
  await panel.setInput(true);
  await nora.open("/my-work");
  await nora.getByText("Leave West wing now.").waitFor();
  await gus.open("/");
  await gus.locator(".emergency-bar", { hasText: "also: Infant alarm" }).waitFor();
  await panel.setInput(false);
  await giveAllClear(gus, /Fire in the west wing: all clear/);
  await nora.locator(".order", { hasText: "Do not go in." }).waitFor();
  assert.equal(await nora.innerText(".destination"), "If you are inside: Stay with the babies.");
  await nora.save("after-fire");
});
