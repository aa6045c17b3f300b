// The employees of a company in Leeds and Pune: their hours and holidays, a lost card, a leaver, a block, requests, a dead gateway, and who came when.

import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { Company, PHONE, fill, localTime } from "./company/company.mjs";
import { openSetting } from "./company/processes.mjs";
import { Staff, WEEKDAYS } from "./company/staff.mjs";
import { until } from "./demo.mjs";

const [LEEDS, SERVERS, PUNE] = ["leeds/main", "leeds/servers", "pune/lobby"];
const [ARJUN, PRIYA, SANA] = ["arjun", "priya", "sana"].map((name) => `${name}@wharfe.example`);
const INDIA = "Asia/Kolkata";
const PEOPLE = [
  "Ivy Stone,ivy@wharfe.example,IT,Active,7001",
  "Imran Shah,imran@wharfe.example,IT,Active,7002",
  "Isla Ward,isla@wharfe.example,IT,Active,7003",
  "Sam Cole,sam@wharfe.example,Sales,Active,7004",
  "Cleo Marsh,cleo@wharfe.example,Facility,Active,7005",
  "Nikhil Joshi,nikhil@wharfe.example,Plant,Active,7006",
  ...Array.from({ length: 114 }, (_, at) => `Seller ${at + 100},seller${at}@wharfe.example,Sales,Active,${8000 + at}`),
];
// Gail is a guard in Leeds, Sana one in Pune. Arjun is a host in Pune, and Priya is at its reception.
let company, staff, page, gail, sana, arjun, priya;

before(async () => {
  company = await Company.start("wharfe-staff", ["leeds", "pune", "witness"], { pune: 130 });
  [staff, page] = [new Staff(company), company.operator];
  await company.describe("leeds", { title: "Leeds", zone: "Europe/London", address: "4 Park Row" });
  await company.describe("pune", { title: "Pune", zone: INDIA, address: "12 Baner Road" });
  await staff.addDoor(LEEDS, "Main door", "shelly-strike");
  await staff.addDoor(SERVERS, "Server room", "shelly-strike");
  await staff.addDoor(PUNE, "Lobby", "tasmota-strike");
  await staff.import(["Name,Work Email,Department,Status,Card No", ...PEOPLE]);
  gail = await company.hire("leeds", "Gail Frost", "gail@wharfe.example", "guard");
  sana = await company.hire("pune", "Sana Khan", SANA, "guard", PHONE);
  arjun = await company.hire("pune", "Arjun Rao", ARJUN, "host");
  await company.hire("pune", "Priya Kulkarni", PRIYA, "reception");
  await company.nameAndMail("Wharfe Engineering", "reception@wharfe.example");
  await company.receiveAt("pune", { entrances: [PUNE] });
  await addCalendar("England", "Leeds", "Easter Monday", "2027-03-29");
  await addCalendar("Maharashtra", "Pune", "Republic Day", "2026-01-26", true);
  await staff.addSchedule("Office hours", WEEKDAYS, "07:00", "20:00");
  await staff.addSchedule("Evenings", WEEKDAYS, "18:00", "22:00");
  await staff.addSchedule("Nights", WEEKDAYS, "22:00", "06:00");
  await page.save("schedules");
  await staff.addGroup("Cleaners", ["Cleo Marsh"]);
  await staff.addGroup("Night shift", ["nikhil@wharfe.example"]);
  await page.save("group");
  assert.match(await staff.addRule("Staff", ["IT", "Sales", "Main door", "Lobby"], "Office hours"), /118 people gain access/);
  await staff.addRule("Cleaning", ["Cleaners", "Main door"], "Evenings");
  await staff.addRule("Production", ["Night shift", "Lobby"], "Nights");
  assert.match(await staff.addRule("IT on call", ["IT", "Server room", "Lobby"]), /3 people gain access[^]*Ivy Stone\s+Gains: Server room/);
  await page.save("rules");
});
after(() => company?.stop());
afterEach(() => assert.deepEqual(company.problems.splice(0), []));

async function addCalendar(title, building, holiday, date, isYearly = false) {
  await staff.tab("Holidays");
  await page.follow("New calendar");
  await page.fill("#title", title);
  await page.fill("[name='title.0']", holiday);
  await page.fill("[name='date.0']", date);
  await page.setChecked("[name='yearly.0']", isYearly);
  await page.save("calendar");
  await page.press("Save");
  await page.getByLabel(building).selectOption({ label: title });
  await Promise.all([page.waitForEvent("load"), page.press("Save", page.locator("form", { has: page.getByLabel(building) }))]);
  await staff.saved();
  await page.save("calendars");
}

test("each building has its own hours and holidays; IT, cleaners and the night shift have theirs", async () => {
  const [yes, later] = ["Allowed", "Not at this time"];
  for (const [door, name, at, verdict] of [
    [LEEDS, "Sam Cole", "2027-01-26T07:00", yes],
    [LEEDS, "Sam Cole", "2027-01-26T20:00", later],
    [PUNE, "Sam Cole", "2027-01-26T10:00", later],
    [LEEDS, "Sam Cole", "2027-03-29T10:00", later],
    [PUNE, "Sam Cole", "2027-03-29T10:00", yes],
    [SERVERS, "Sam Cole", "2027-01-26T10:00", "no rule"],
    [LEEDS, "Cleo", "2027-01-26T17:59", later],
    [LEEDS, "Cleo", "2027-01-26T21:59", yes],
    [PUNE, "Nikhil", "2027-01-09T05:59", yes],
    [PUNE, "Nikhil", "2027-01-09T22:00", later],
  ]) {
    assert.equal(await staff.verdict(door, name, at), verdict, `${name} at ${door}, ${at}`);
  }
  await staff.show(SERVERS, "7004", /Refused: Sam Cole\s+No rule/, gail);
  await staff.opens(SERVERS, "7001", "Ivy Stone", gail);
  await staff.opens(PUNE, "7001", "Ivy Stone", sana);
});

test("a lost card and the card of a leaver open nothing in either building, and the new card does", async () => {
  await page.open("/people/ivy@wharfe.example");
  await page.save("person");
  await page.press("Stop access…");
  await page.getByRole("button", { name: /^Report card .* lost/ }).first().click({ delay: 1_300 });
  await page.waitForURL(/done=badge-lost/);
  await page.locator("details", { has: page.locator("#number") }).locator("summary").click();
  await page.fill("#number", "7101");
  await page.locator("form", { has: page.locator("#number") }).locator("button").click();
  await page.locator("#badges").getByText("7101").waitFor();
  await page.open("/people/imran@wharfe.example");
  await page.press("Stop access…");
  await page.locator("form[action$='/leave'] button").click({ delay: 1_300 });
  await page.waitForURL(/done=/);
  for (const [door, guard] of [[SERVERS, gail], [PUNE, sana]]) {
    await staff.show(door, "7001", /Refused: Ivy Stone\s+The card was reported lost/, guard);
    await staff.show(door, "7002", /Refused: Imran Shah\s+The person is deactivated/, guard);
    await staff.opens(door, "7101", "Ivy Stone", guard);
  }
});

test("Leeds blocks somebody while it is cut off, and the block outlasts the reunion", async () => {
  await staff.opens(SERVERS, "7003", "Isla Ward", gail);
  company.cut("leeds");
  try {
    await gail.open("/blocks");
    await gail.fill("#person", "Isla Ward");
    await gail.fill("#block_reason", "Dismissed on the spot");
    await gail.locator("form[action='/blocks']").getByRole("button").click();
    await gail.waitForURL(/done=/);
    await staff.show(SERVERS, "7003", /Refused: Isla Ward\s+Blocked/, gail);
    await staff.opens(SERVERS, "7101", "Ivy Stone", gail);
  } finally {
    company.cut("leeds", false);
  }
  // Pune has the refusal from Leeds, so both are connected again.
  await sana.open(`/audit/passages?place=${SERVERS}&person=Isla&outcome=refused`);
  await sana.shows("Blocked in this building", 60_000);
  await staff.show(SERVERS, "7003", /Refused: Isla Ward\s+Blocked/, gail);
});

test("who opened the server room on a day, and who may open it", async () => {
  const day = 24 * 60;
  const opened = async (from, end) => {
    await gail.open(`/doors/${SERVERS}`);
    await gail.follow("Search by person and time");
    await gail.selectOption("#outcome", "granted");
    await gail.fill("#from", localTime("Europe/London", from));
    await gail.fill("#until", localTime("Europe/London", end));
    await gail.press("Search");
    await gail.waitForURL(/outcome=/);
    return [...new Set(await gail.locator("#passages strong").allInnerTexts())].sort();
  };
  assert.deepEqual(await opened(-8 * day, -7 * day), []);
  const names = await opened(-day, day);
  assert.ok(names.includes("Admitted: Ivy Stone") && names.includes("Admitted: Isla Ward") && !names.join().includes("Sam"), names.join());
  await gail.save("passages");
  await gail.open(`/doors/${SERVERS}`);
  await gail.follow("Who may open it");
  await gail.waitForURL(/access\/doors/);
  const rows = await gail.locator(".verdicts li").allInnerTexts();
  assert.deepEqual(rows.map((row) => row.replace(/ IT\s[^]*\n/, ": ")), ["Isla Ward: Blocked", "Ivy Stone: Allowed"]);
});

async function invite(name, email) {
  await arjun.open("/visits/new");
  await fill(arjun, { name, email, from: localTime(INDIA), until: localTime(INDIA, 180) });
  await arjun.press("Invite");
  await company.mailbox.read(email, /^Invitation/);
}

test("an employee asks for a material pass and a contractor's access, and a guard walks a tour", async () => {
  const [GAIL, CARL] = ["gail@wharfe.example", "carl@pipes.example"];
  const offer = async (flow, choose) => {
    await page.open(`/flows/settings/spalla/${flow}?site=leeds`);
    await choose();
    await page.press("Save");
    await staff.saved();
  };
  const toHosts = (role) => async () => {
    await (await openSetting(page, role)).selectOption("guard");
    await page.getByText("Who may start it by hand").click();
    await page.check("[name=starters][value=host]");
  };
  const request = async (who, title, values) => {
    await until(`${title} is offered`, async () => (await who.open("/requests"), who.locator(".offers").getByText(title, { exact: true }).isVisible()));
    await who.follow(title, who.locator(".offers"));
    for (const [name, value] of Object.entries(values)) await who.fill(`[name='field.${name}']`, value);
  };
  const answer = async (subject) => gail.open(new URL((await company.mailbox.read(GAIL, subject)).link).pathname);
  const send = (who, button) => Promise.all([who.waitForURL(/done=/), who.press(button)]);

  await page.open("/settings/areas/new");
  await page.fill("#title", "Server room");
  await page.check(`[name=doors][value='${SERVERS}']`);
  await send(page, "Save");
  await company.addDevice("leeds/servers-codes", "Code reader", "qr-reader", SERVERS);
  await company.addDevice("leeds/roof", "Roof", "checkpoint");
  await offer("material-pass", toHosts("managers"));
  await offer("contractor", toHosts("facility_staff"));
  await offer("guard-tour", async () => (await openSetting(page, "checkpoints")).and(page.locator("[value='leeds/roof']")).check());

  await request(arjun, "Material leaves the building", { material: "Oscilloscope 4711" });
  await send(arjun, "Send the request");
  await answer(/May Arjun Rao take this out/);
  await send(gail, "Approve");
  await answer(/Arjun Rao leaves with material/);
  await gail.getByLabel("Yes").check();
  await send(gail, "Done");
  await arjun.shows("Result: Taken out.");
  await arjun.save("material-pass");

  const [from, end] = [-5, 120].map((minutes) => localTime("Europe/London", minutes));
  await request(arjun, "Contractor with a work permit", { contractor: CARL, phone: "+44 113 496 0000", work: "New cooling pipe", from, until: end, supervisor: "Arjun Rao" });
  await arjun.getByLabel("Where").selectOption({ label: "Server room" });
  await arjun.press("Send the request");
  await arjun.getByText("You cannot sign your own request").waitFor();
  await arjun.getByLabel("Who signs the permit").fill("Gail Frost");
  await send(arjun, "Send the request");
  await answer(/Insurance or safety briefing/);
  for (const label of ["Insured until", "Briefing valid until"]) await gail.getByLabel(label).fill("2099-12-31");
  await send(gail, "Done");
  await answer(/Sign the work permit/);
  await send(gail, "Approve");
  const code = decodeURIComponent((await company.mailbox.read(CARL, /Permit ready/)).link.split("/pass/")[1]);
  const openings = company.devices[SERVERS].openings;
  await until("the code opens the server room", async () => company.devices[SERVERS].openings > openings || void (await company.devices["leeds/servers-codes"].show(code)));

  await request(gail, "Guard tour", {});
  await send(gail, "Send the request");
  const tour = gail.url();
  await gail.follow("Answer now");
  for (const item of ["radio and torch work", "keys taken"]) await gail.getByRole("group", { name: item }).getByLabel("OK", { exact: true }).check();
  await send(gail, "Done");
  await gail.goto(tour);
  await gail.shows("The guard walks to the next checkpoint.");
  await company.devices["leeds/roof"].event("checkpoint", { card: "9001" });
  await gail.shows("Result: Complete.");
  await gail.save("tour");
});

test("the gateway of Pune dies and is replaced without a recovery in Leeds; doors, visits and mail work as before", async () => {
  await invite("Ingrid Berg", "ingrid@guest.example");
  await gail.open("/visits?state=all");
  await gail.shows("Ingrid Berg");
  await company.kill("pune");
  await staff.opens(SERVERS, "7101", "Ivy Stone", gail);
  await gail.open("/buildings");
  await gail.shows("No connection");
  await gail.save("dead-gateway");
  await until("pages name the outage", async () => (await gail.open("/muster/leeds"), gail.locator(".status-line").isVisible()));
  assert.equal(await gail.getByRole("link", { name: "Message everybody" }).getAttribute("href"), "/muster/leeds/message");
  await gail.open("/doors/lockdown?site=leeds");
  assert.match(await gail.innerText("main h1"), /Leeds/);

  await company.replaceDead("pune");
  [sana, arjun, priya] = await Promise.all([SANA, ARJUN, PRIYA].map((person) => company.logIn("pune", person)));
  await sana.open(`/doors/${PUNE}`);
  await sana.shows("Admitted: Ivy Stone", 60_000);
  await staff.show(PUNE, "7001", /Refused: Ivy Stone\s+The card was reported lost/, sana);
  await staff.show(PUNE, "7003", /Refused: Isla Ward\s+Blocked/, sana);
  await staff.opens(PUNE, "7101", "Ivy Stone", sana);
  await sana.save("replaced-gateway");

  await invite("Jonas Falk", "jonas@guest.example");
  await priya.open("/visits");
  await priya.press(/check in: Ingrid Berg/i);
  const phone = await company.page("pune", PHONE);
  await phone.goto((await company.mailbox.read(ARJUN, /^Ingrid.* is at reception$/)).link);
  await phone.press("Send them up");
  await company.mailbox.read("ingrid@guest.example", /^Your pass/);
});

test("how many visitors came in a month", async () => {
  const search = async (firstDay, lastDay) => {
    await priya.open("/visits");
    await priya.more();
    for (const [field, days] of [["#day", firstDay], ["#last_day", lastDay]]) await priya.fill(field, localTime(INDIA, days * 24 * 60).slice(0, 10));
    await priya.press("Show these days");
    await priya.waitForURL(/last_day=/);
  };
  await search(-30, 1);
  await priya.shows("2 visits. 1 visitor came.");
  await priya.save("visitors-of-a-month");
  await search(-61, -31);
  assert.equal(await priya.locator("#visits li").count(), 0);
});
