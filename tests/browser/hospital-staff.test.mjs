// A hospital is set up from its HR export as it is: 400 staff, wards behind a Zigbee lock and a Shelly strike, shifts, and US holidays.

import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import mqtt from "mqtt";
import { Company } from "./company/company.mjs";
import { Staff, WEEKDAYS } from "./company/staff.mjs";
import { until } from "./demo.mjs";
import * as menu from "./menu.mjs";
import { postName } from "./posted-name.mjs";

const [ICU, MATERNITY] = ["mercy/icu", "mercy/maternity"];
const EVERYBODY = "Everybody who works here (not visitors)";
const HEADER = "Employee Number,Employee Name,Work Email,Department,Job Title,Shift,Employment Status,Hire Date,End Date,Contract End,Badge Number,RN License";
const NAMED = [
  '000101,"Reyes, Nina",nina.reyes@mercy.example,ICU,Nurse,Night,Active,3/14/2019,,,20001,3/31/2040',
  '000102,"Sotelo, Abel",,Housekeeping,Housekeeper,Night,Active,7/1/2021,,,20002,',
  '000103,"Garcia, Maria",maria.garcia@mercy.example,ICU,Charge Nurse,Day,Active,5/2/2016,,,20003,5/6/2040',
  '000104,"Garcia, Maria",,Maternity,Charge Nurse,Day,Active,9/9/2022,,,20004,5/6/2040',
  '000105,"Okafor, Ben",,ICU,Nurse,Night,Contingent,1/4/2026,,4/3/2040,20005,5/6/2040',
  '000106,"Lund, Eva",eva.lund@mercy.example,ICU,Charge Nurse,Night,Leave of Absence,2/2/2018,,,20006,5/6/2040',
  '000107,"Tran, Kim",,ICU,Nurse,Day,Active,2/2/2020,,,20007,5/6/2040',
];
const OTHERS = Array.from({ length: 393 }, (_, at) => `${String(200 + at).padStart(6, "0")},"Clerk${at}, Pat",,Billing,Clerk,Day,Active,6/15/2020,,,${21000 + at},`);
const PIXEL = Buffer.from("iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==", "base64");
let hospital, staff, page;

before(async () => {
  hospital = await Company.start("mercy-staff", ["mercy"]);
  [staff, page] = [new Staff(hospital), hospital.operator];
  await hospital.describe("mercy", { title: "Mercy Hospital", zone: "America/Los_Angeles", address: "1 Hospital Dr" });
  await staff.addDoor(ICU, "ICU door", "shelly-strike");
  await addZigbeeDoor(MATERNITY, "Maternity door");
});
after(() => hospital?.stop());
afterEach(() => assert.deepEqual(hospital.problems.splice(0), []));

/**
 * Plays Zigbee2MQTT, with the login that the page shows for the bridge.
 * @param {string} id
 * @param {string} title
 */
async function addZigbeeDoor(id, title) {
  const name = id.split("/")[1];
  await menu.open(page, "Devices");
  await page.follow("New device");
  await postName(page, name);
  await page.fill("#title", title);
  await page.selectOption("#profile", "zigbee2mqtt-lock");
  await page.press("Add the device");
  await page.fill("[name='profile.friendly_name']", name);
  await page.press("Add the device");
  const [username, password] = await Promise.all([0, 1].map((at) => page.locator("dl.facts code").nth(at).textContent()));
  const client = await until("the bridge connects", () => mqtt.connectAsync({ host: "127.0.0.1", port: hospital.sites.mercy.mqtt, username, password }));
  const send = (topic, payload) => client.publishAsync(`zigbee2mqtt/${topic}`, JSON.stringify(payload), { qos: 1 });
  const lock = { openings: 0, openedAt: new Map(), readyFor: async () => {}, stop: () => client.endAsync(true) };
  client.on("message", async (topic, payload) => {
    if (topic !== `zigbee2mqtt/${name}/set` || JSON.parse(payload).state !== "UNLOCK") return;
    lock.openings++;
    await send(name, { state: "UNLOCK", lock_state: "unlocked" });
    await send(name, { state: "LOCK", lock_state: "locked" });
  });
  await client.subscribeAsync("zigbee2mqtt/#");
  await send("bridge/state", { state: "online" });
  await send(name, { state: "LOCK", lock_state: "locked" });
  hospital.devices[id] = lock;
  await hospital.addDevice(`${id}-reader`, `Reader at ${title}`, "card-reader", id);
}

/**
 * The page is long, and must not be read while it is still arriving.
 * @param {string} button
 */
const preview = (button) => Promise.all([page.waitForEvent("load"), page.press(button)]);

/** @param {string[]} rows */
async function readExport(rows) {
  const text = ["\ufeffActive Worker Roster", "Run on 1/8/2027", "", HEADER, ...rows].join("\r\n");
  await page.follow("People", page.locator("nav"));
  await page.follow("Import people");
  await page.setInputFiles("#file", { name: "roster.csv", mimeType: "text/csv", buffer: Buffer.from(text) });
  await preview("Read the file");
}

test("the export goes in as it is, once the company's own columns and status words have a meaning", async () => {
  await readExport([...NAMED, ...OTHERS]);
  assert.match(await page.innerText("#import-problems"), /Contingent[^]*Leave of Absence/);
  for (const [label, choice] of [
    ["Contract End", "Last day"],
    ["RN License", "Certificate, valid until"],
    ["Contingent (1)", "Has access"],
    ["Leave of Absence (1)", "No access"],
  ]) {
    await page.getByLabel(label, { exact: true }).selectOption({ label: choice });
  }
  await page.selectOption("#role", "");
  await preview("Update the preview");
  assert.match(await page.innerText("#import-comes"), /Nina Reyes\s+000101\s+nina.reyes@mercy.example[^]*Abel Sotelo\s+000102[^]*Ben Okafor.*[^]*3 Apr 2040/);
  assert.match(await page.innerText("#import-inactive"), /Eva Lund/);
  await page.save("import");
  await page.press("Import 400 people");
  await staff.saved();
});

test("rules follow department, shift and job; the night shift works on a holiday, and the office does not", async () => {
  await staff.tab("Holidays");
  await page.selectOption("#country", "us");
  await page.press("Show the holidays");
  await page.locator("#title[value='United States']").waitFor();
  await page.press("Save");
  await page.getByLabel("Mercy Hospital").selectOption({ label: "United States" });
  await Promise.all([page.waitForEvent("load"), page.press("Save", page.locator("form", { has: page.getByLabel("Mercy Hospital") }))]);
  await staff.saved();
  await staff.addSchedule("Nights", [...WEEKDAYS, "Sat", "Sun", "Holidays"], "19:00", "07:00");
  await staff.addSchedule("Office hours", WEEKDAYS, "08:00", "17:00");
  assert.match(await staff.addRule("ICU at night", ["ICU", "Night (3)", "ICU door"], "Nights"), /2 people gain access/);
  await staff.addRule("Billing", ["Billing", "ICU door"], "Office hours");
  await staff.addRule("Charge nurses", [EVERYBODY, "Charge Nurse (2)", "ICU door", "Maternity door"]);
  await page.save("rules");
  for (const [name, at, verdict] of [
    ["Nina Reyes", "2028-01-17T19:00", "Allowed"],
    ["Nina Reyes", "2028-01-18T06:59", "Allowed"],
    ["Nina Reyes", "2028-01-18T07:00", "Not at this time"],
    ["Abel Sotelo", "2028-01-18T03:00", "no rule"],
    ["Kim Tran", "2028-01-18T03:00", "no rule"],
    // Martin Luther King Jr. Day, and the day after.
    ["Clerk392", "2028-01-17T10:00", "Not at this time"],
    ["Clerk392", "2028-01-18T10:00", "Allowed"],
  ]) {
    assert.equal(await staff.verdict(ICU, name, at), verdict, `${name} at ${at}`);
  }
  await staff.show(MATERNITY, "20001", /Refused: Nina Reyes/);
  await staff.show(MATERNITY, "20006", /Refused/);
  await staff.opens(MATERNITY, "20004", "Maria Garcia");
  await staff.opens(ICU, "20003", "Maria Garcia");
});

test("the next export needs no choices, although a spreadsheet has dropped its zeros, and a new job ends the old access", async () => {
  const next = [...NAMED, ...OTHERS].map((row) => row.replace(/^0+/, "").replace("Maternity,Charge Nurse", "Maternity,Nurse"));
  await readExport(next);
  assert.match(await page.innerText("#import-changes"), /1 of 1[^]*Maria Garcia\s+000104/);
  assert.equal(await page.locator("#import-comes").count(), 0);
  await page.press("Import 400 people");
  await staff.saved();
  await staff.show(MATERNITY, "20004", /Refused: Maria Garcia/);
});

test("the page of a person has their attributes, certificates and photo", async () => {
  await page.open("/people/000101?tab=edit");
  assert.equal(await page.getByLabel("rn-license", { exact: true }).inputValue(), "2040-03-31");
  await page.setInputFiles("#photo", { name: "nina.png", mimeType: "image/png", buffer: PIXEL });
  await page.press("Upload the photo");
  await staff.saved();
  await page.follow("Edit");
  await page.getByLabel("Shift", { exact: true }).fill("Day");
  await page.press("Save");
  await until("the shift has changed", async () => /Shift\s+Day/.test(await page.innerText("#sources")));
  await until("the photo is shown", () => page.locator("img.person-photo").evaluate((image) => image.naturalWidth === 1));
  await page.save("person");
  await page.follow("Edit");
  await page.press("Remove the photo");
  await page.locator("img.person-photo").waitFor({ state: "detached" });
  assert.equal(await staff.verdict(ICU, "Nina Reyes", "2028-01-18T03:00"), "no rule");
});
