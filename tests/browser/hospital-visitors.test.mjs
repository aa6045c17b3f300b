// The visitors of a hospital: those of a patient, a sales representative, and a group of students.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { after, afterEach, before, test } from "node:test";
import { Company, PHONE, TABLET, fill, localTime } from "./company/company.mjs";
import { addArea, addRole, enter, openWork, send } from "./company/processes.mjs";
import { until } from "./demo.mjs";

const ZONE = "America/Los_Angeles";
const WARD = "hospital/ward-3";
const NURSES_CARD = "40042";
// Nora is a nurse of the ward, Rita is at reception, and Gus is a guard.
let company, nora, rita, gus, tablet;

async function apply(text) {
  writeFileSync(`${company.folder}/more.yaml`, text);
  await company.command("apply", "-f", "more.yaml");
}

// From and until so many minutes from now, whenever the test runs.
function setVisitingHours(...minutes) {
  const [from, end] = minutes.map((offset) => localTime(ZONE, offset).slice(11));
  return apply(`{ kind: schedule, name: visiting, hours: [ { days: [ mon, tue, wed, thu, fri, sat, sun ], from: '${from}', until: '${end}' } ] }`);
}

before(async () => {
  company = await Company.start("hospital-visitors", ["hospital"]);
  const olive = company.operator;
  await company.describe("hospital", { title: "Hospital", zone: ZONE, address: "1 Mercy Way" });
  await addRole(olive, "Ward 3", ["approve", "invite"]);
  await company.addDoor(WARD, "Ward 3", "room-lock");
  await company.addDevice(`${WARD}-cards`, "Card reader", "card-reader", WARD);
  await addArea(olive, "Ward 3", [WARD]);
  nora = await company.hire("hospital", "Nora Diaz", "nora", "ward-3", PHONE);
  rita = await company.hire("hospital", "Rita Ortiz", "rita", "reception");
  gus = await company.hire("hospital", "Gus Grant", "gus", "guard");
  tablet = await company.hire("hospital", "Tablet", "tablet", "kiosk", TABLET);
  await setVisitingHours(-60, 180);
  await apply(`
{ kind: access-rule, name: nurses, people: [ nora ], areas: [ ward-3 ] }
---
kind: register
name: reps
title: Representatives
key: email
editors: [ reception ]
fields: [ { name: email, type: email, title: Address }, { name: shot, type: day, title: Vaccinated until } ]`);

  await company.command("badge", "give", "nora", "--card", NURSES_CARD);

  await olive.open("/settings");
  await olive.follow("Kinds of visit");
  await olive.follow("New kind of visit");
  await enter(olive, { title: "A patient on ward 3", team: "ward-3", at_tablet: true, schedule: "visiting", opens: ["ward-3"], heads: "2" });
  await enter(olive, { "label.0": "Bed", "type.0": "choice", "details.0": "301; 302", "has_heads.0": true });
  await olive.save("kind");
  await send(olive, "Save");
  await olive.follow("New kind of visit");
  await olive.getByText("Required papers").click();
  await enter(olive, { title: "Sales call", approval: "never", opens: ["ward-3"], papers: ["reps/shot"] });
  await send(olive, "Save");
  await olive.save("kinds");
});
after(() => company?.stop());
afterEach(() => assert.deepEqual(company.problems.splice(0), []));

async function atTablet(name, bed) {
  await tablet.open("/kiosk");
  await tablet.follow("A patient on ward 3");
  await enter(tablet, { name, "field.bed": bed });
  await Promise.all([tablet.waitForEvent("load"), tablet.locator("#kiosk-form button.primary").click()]);
}

async function walkIn(kind, values) {
  await rita.open("/visits/new?here=yes");
  await Promise.all([rita.waitForEvent("load"), rita.selectOption("#visit_kind", { label: kind })]);
  await fill(rita, values);
  await Promise.all([rita.waitForEvent("load"), rita.locator("form.card button.primary").click()]);
}

async function openVisit(name) {
  await rita.open(`/visits?search=${encodeURIComponent(name)}`);
  await rita.follow(name);
  await rita.getByRole("heading", { name }).first().waitFor();
}

async function shownPass() {
  await until("the pass is offered", async () => (await rita.getByText("Show the pass").count()) > 0 || void (await rita.reload()));
  return (await company.command("visit", "pass", new URL(rita.url()).pathname.split("/").at(-1))).trim();
}

test("the ward admits two visitors at a bed, and the door keeps the visiting hours for them and not for its nurse", async () => {
  await atTablet("Ana Silva", "301");
  await nora.open("/visits");
  await nora.shows("Send them up");
  await nora.save("ward-is-asked");
  await send(nora, "Send them up");
  await walkIn("A patient on ward 3", { name: "Ben Silva", "field.bed": "301" });
  await openWork(nora, "Admit Ben Silva");
  assert.match(await nora.innerText("main"), /Bed\s+301/);
  await send(nora, "Send them up");

  await atTablet("Cem Silva", "301");
  await tablet.getByText(/All places are taken.*At most 2 at a time/).waitFor();
  await tablet.save("bed-is-full");
  await openVisit("Ben Silva");
  await send(rita, "Check out");
  await atTablet("Cem Silva", "301");
  await openWork(nora, "Admit Cem Silva");

  await openVisit("Ana Silva");
  const pass = await shownPass();
  await company.opens(WARD, pass);
  await setVisitingHours(60, 180);
  await rita.shows("the pass opens no door before");
  assert.equal(await rita.getByRole("button", { name: "Let the pass open now" }).count(), 0);
  await company.devices[WARD].readyFor(pass);
  await company.staysClosed(WARD, pass, rita);
  await rita.shows("Outside the visiting hours");
  await rita.save("outside-hours");
  await walkIn("A patient on ward 3", { name: "Dan Early", "field.bed": "302", until: localTime(ZONE, 30) });
  await rita.getByText(/no visiting hours at this time\. Next visiting hours: .*\d\d:\d\d/).waitFor();
  await rita.save("next-hours");
  await company.devices[`${WARD}-cards`].event("presented", { card: NURSES_CARD });
  await until("her card opens the ward", async () => company.devices[WARD].openings === 2);
  await setVisitingHours(-60, 180);
});

test("a banned relative waits for security, and the ward is not asked", async () => {
  await gus.open("/watch-list");
  await enter(gus, { names: "Victor Silva", reason: "Court order" });
  await send(gus, /^Add/);
  await atTablet("Viktor Silva", "302");
  await openWork(gus, "Security check");
  await send(gus, "Reject");
  await openVisit("Viktor Silva");
  await rita.shows("Not admitted");
  assert.doesNotMatch(await rita.textContent("main"), /Show the pass|Admit Viktor/);
});

test("a sales representative gets in only with papers that have not expired", async () => {
  await rita.open("/registers/reps/new");
  await enter(rita, { Address: "sam@pharma.example", "Vaccinated until": localTime(ZONE, -48 * 60).slice(0, 10) });
  await send(rita, /^Add$/);
  const entry = new URL(rita.url()).pathname;
  await rita.open("/visits/new?visit_kind=sales-call");
  await fill(rita, { name: "Sam Seller", email: "Sam@Pharma.example", host: "Nora Diaz" });
  await send(rita, /^Invite/);
  await rita.shows("Missing or expired: Representatives: Vaccinated until");
  await rita.save("papers");
  const visit = new URL(rita.url()).pathname;
  await walkIn("Sales call", { name: "Sam Seller", email: "sam@pharma.example", host: "Nora Diaz" });
  await rita.getByText("is missing or has expired").waitFor();
  await tablet.open("/kiosk?step=register");
  await enter(tablet, { name: "Sam Seller", host: "Rita Ortiz" });
  await Promise.all([tablet.waitForEvent("load"), tablet.locator("#kiosk-form button.primary").click()]);
  await openWork(gus, "Security check: can Sam Seller");
  await gus.getByText("its visitor cannot come in").waitFor();
  await gus.save("second-try");
  await send(gus, "Reject");
  await walkIn("Sales call", { name: "Uma Untold", host: "Nora Diaz" });
  await rita.getByText("is missing or has expired").waitFor();
  await walkIn("Ordinary visit", { name: "Uma Untold", host: "Rita Ortiz" });
  await openWork(gus, "Security check: can Uma Untold");
  await send(gus, "Reject");

  await rita.open(entry);
  await rita.getByText(/^(Correct|Change)/).first().click();
  await enter(rita, { "Vaccinated until": localTime(ZONE, 48 * 60).slice(0, 10) });
  await send(rita, "Save");
  await rita.open(visit);
  await send(rita, "Check in");
  await company.opens(WARD, await shownPass());
});

test("a group of 30 is checked in, admitted and checked out at once, and the figures count them", async () => {
  const [from, end] = [0, 120].map((minutes) => localTime(ZONE, minutes).replace("T", " "));
  const names = Array.from({ length: 31 }, (_, index) => `Student ${String.fromCharCode(65 + (index % 26))}${"xy"[Math.floor(index / 26)]}`);
  await rita.open("/visits/import");
  const rows = [...names.map((name) => [name, "nora"]), ["Dora Dias", "", "a patient on Ward 3", "302"], ["Rex Rep", "nora", "Sales call"]];
  const cells = rows.map((row) => [from, end, ...row].join("\t"));
  await rita.fill("#cells", ["From\tUntil\tName\tHost\tKind of visit\tBed", ...cells].join("\n"));
  await rita.locator("main button.primary").click();
  await rita.locator("#import-preview").waitFor();
  assert.doesNotMatch(await rita.innerText("main"), /ignored/);
  await send(rita, /33/);
  await openVisit("Dora Dias");
  assert.match(await rita.innerText("#visit-facts"), /Host\s+Ward 3.*Bed\s+302/s);
  await openVisit("Rex Rep");
  await rita.shows("Papers missing or expired");
  await openVisit(names[0]);
  await rita.follow("Group of 31");
  const states = (state) => rita.locator("tr", { hasText: "Student" }).filter({ hasText: state }).count();
  for (const [action, state] of [["Check in", "Waiting"], ["Admit", "In the building"], ["Check out", "Left"]]) {
    await rita.getByLabel(names[30]).uncheck();
    await send(rita, action);
    await until(`30 are "${state}"`, async () => (await states(state)) === 30 || void (await rita.reload()));
    await rita.save("group");
  }
  assert.equal(await states("Expected"), 1);

  await rita.open("/registers");
  await rita.follow("Visitors", rita.locator("main"));
  await rita.follow("Figures");
  await rita.selectOption("#by", "kind");
  await Promise.all([rita.waitForEvent("load"), rita.locator("#groups button").click()]);
  const counts = await rita.locator("#groups tbody tr").evaluateAll((rows) => rows.map((row) => [row.cells[0].innerText, row.cells[1].innerText.trim()]));
  assert.deepEqual(counts, [["Empty", "32"], ["A patient on ward 3", "4"], ["Sales call", "1"]]);
  await rita.save("figures");
});
