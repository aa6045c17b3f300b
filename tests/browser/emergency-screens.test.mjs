// A fire in 1, 3 and 20 buildings on the screens of an employee, a warden, a guard, visitors and the control centre. Two buildings have a
// gateway; the flow `evacuation` of the plant evacuates the others. With `WRITE_DOCS=1`, it writes the pictures of the guides.

import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { after, afterEach, before, test } from "node:test";
import { Company, PHONE, TABLET } from "./company/company.mjs";
import { connectControlPlane } from "./company/control-plane.mjs";
import { hold, until } from "./demo.mjs";
import { withPalette } from "./palette-png.mjs";
import { screenshot, WRITES_DOCS } from "./screenshot.mjs";

const LAPTOP = { viewport: { width: 1366, height: 768 } };
const PICTURES = new URL("../../gateway/docs/images/", import.meta.url);
const STAFF = ["Ada Brandt", "Ben Okafor", "Cem Yildiz", "Dora Lind", "Emil Novak", "Fay Chen", "Hugo Reyes", "Ines Falk"];
const BRANCHES = Array.from({ length: 18 }, (_, at) => `branch-${at + 1}`);
const PLAN = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 900 500"><g fill="#f4f6f9" stroke="#7b8794" stroke-width="4">
  <rect x="10" y="10" width="880" height="480"/><rect x="10" y="10" width="290" height="480"/><rect x="600" y="10" width="290" height="480"/></g></svg>`;
let company, centre, gus, wanda, nina, mia, tablet, guests;

const idOf = (name) => name.split(" ")[0].toLowerCase();

async function apply(...resources) {
  writeFileSync(join(company.folder, "resources.yaml"), resources.map((resource) => JSON.stringify(resource)).join("\n---\n"));
  await company.command("apply", "-f", "resources.yaml");
}

async function api(path, body) {
  const token = readFileSync(join(dirname(company.sites.hq.config), "api.token"), "utf8").trim();
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
  const response = await fetch(`${company.sites.hq.url}/api/v1${path}`, { method: body ? "POST" : "GET", headers, body: body && JSON.stringify(body) });
  assert.ok(response.ok, await response.clone().text());
  return (await response.json()).data;
}

async function logIn(person, options) {
  const { code } = await api(`/people/${person}/login-code`, {});
  return company.accept(`${company.sites.hq.url}/login?code=${code}&person=${person}`, "hq", options);
}

async function invite(name) {
  const email = `${idOf(name)}@client.example`;
  const { id } = await api("/visits", { site: "hq", host: "nina", visitor: { name, email } });
  const page = await company.page("hq", PHONE);
  await page.goto((await company.mailbox.read(email, /^Invitation/)).link);
  return Object.assign(page, { id });
}

const enter = (door, holder) => company.devices[door].event("passed", { id: holder, direction: "in", holder });
const evacuateWithPlant = (buildings) => apply({ kind: "settings", flow: "spalla/evacuation", site: "plant", values: { buildings } });
const names = (page) => page.locator(".person:not([hidden]) .name strong").allTextContents();

before(async () => {
  company = await Company.start("emergency", ["hq", "plant"]);
  centre = await connectControlPlane(company);
  await centre.setViewportSize(LAPTOP.viewport);
  await company.nameAndMail("Acme", "Front door <door@acme.example>");
  for (const [id, title] of [["hq/west", "West gate"], ["hq/east", "East gate"], ["plant/gate", "Yard gate"]]) await company.addDevice(id, title, "turnstile");
  for (const site of ["hq", "plant"]) await company.addDevice(`${site}/panel`, "Fire panel", "fire-panel");
  const person = (name, roles = [], email = `${idOf(name)}@acme.example`) => ({ kind: "person", id: idOf(name), name, roles, contact: email ? { email } : {} });
  const site = (name, title, floors) => ({ kind: "site", name, title, time_zone: "Europe/Berlin", floors });
  await apply(
    { kind: "device", id: "hq/cellar", profile: "room-lock", title: "Cellar door", egress: "mechanical" },
    site("hq", "Headquarters", [{ title: "Ground floor", picture: PLAN, places: { "hq/west": [33, 50], "hq/east": [67, 50], "hq/cellar": [50, 15] } }]),
    site("plant", "Plant", ["Cellar", "Yard"].map((title) => ({ title, picture: PLAN, places: title === "Yard" ? { "plant/gate": [33, 50] } : {} }))),
    ...BRANCHES.map((name, at) => site(name, `Branch ${at + 1}`)),
    ...["West", "East"].map((side) => ({ kind: "area", name: side.toLowerCase(), title: `${side} wing`, doors: [`hq/${side.toLowerCase()}`] })),
    ...STAFF.map((name, at) => person(name, [], at < 3 ? "" : undefined)),
    person("Nina Park", ["host"]),
    person("Wanda Weiss", ["fire-warden"]),
    person("Gus Moreno", ["guard"]),
    person("Mia Roth", ["nurse"]),
    person("Tablet", ["kiosk"]),
    { kind: "emergency-plan", name: "hq/fire", title: "Fire", fire: true, doors: [{ mode: "release" }], tell: [{ to: "inside" }], roll_call: { muster_point: "Car park" }, ended_by: { role: "guard", approvals: 1 } },
    { kind: "emergency-plan", name: "hq/infant", title: "Infant alarm", starters: ["nurse"], doors: [{ area: "west", mode: "lock" }], instruction: "Stay where you are." },
  );
  await company.receiveAt("hq", { entrances: ["hq/west"] });
  [gus, wanda, nina, mia, tablet] = await Promise.all([logIn("gus", LAPTOP), logIn("wanda", PHONE), logIn("nina", PHONE), logIn("mia", PHONE), logIn("tablet", TABLET)]);
  for (const [at, name] of [...STAFF, "Nina Park"].entries()) await enter(at % 2 ? "hq/east" : "hq/west", idOf(name));
  guests = { arrived: await invite("Zoe Adler"), expected: await invite("Yara Silva") };
  await api(`/visits/${guests.arrived.id}/check-in`, {});
});
after(() => company?.stop());
afterEach(() => assert.deepEqual(company.problems.splice(0), []));

// How many of these are whole on the first screen, with nothing in front of them.
function countInSight(page, selector) {
  return page.locator(selector).evaluateAll((elements) => elements.filter((element) => {
    const { left, top, width, height } = element.getBoundingClientRect();
    return height > 0 && [top + 2, top + height - 2].every((y) => element.contains(document.elementFromPoint(left + width / 2, y)));
  }).length);
}

const shoot = (page, name) => screenshot(page, `emergency-${name}`, { fullPage: false });
const speak = (page, language) => page.context().addCookies([{ name: "spalla_language", value: language, url: page.url() }]);

async function writePicture(page, name) {
  if (WRITES_DOCS) writeFileSync(new URL(name, PICTURES), withPalette(await page.screenshot({ animations: "disabled" })));
}

async function checkScreens(buildings) {
  const others = buildings === 1 ? /^[^+]*$/ : new RegExp(`\\+${buildings - 1} `);
  await until(`${buildings} buildings are evacuated`, async () => (await api("/whoami")).emergencies.length === buildings);
  for (const language of ["de", "en"]) {
    for (const [role, page] of Object.entries({ employee: nina, warden: wanda, guard: gus })) {
      await speak(page, language);
      await page.open("/");
      await shoot(page, `${buildings}-${role}-${language}`);
      const bar = await page.innerText(".emergency-bar");
      assert.match(bar, /^(FIRE|FEUER) · Headquarters · \d\d:\d\d/);
      assert.match(bar, others);
      assert.ok((await page.locator(".bars").boundingBox()).height <= 56);
      assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), `${role} must scroll sideways`);
    }
    const read = await nina.innerText(".frame");
    assert.ok(read.split(/\s+/).filter((word) => /[\p{L}\d]/u.test(word)).length <= 25, read);
    assert.match(read, /(Leave the building now|Verlassen Sie sofort das Gebäude)[^]*Car park/);
    assert.equal(await countInSight(nina, ".own-answers button"), 2);
    assert.ok((await countInSight(wanda, ".person")) >= 6, language);
    assert.deepEqual(await Promise.all(["#plan", ".alarm:first-child > header", "#next-action", ".situation [aria-current]"].map((part) => countInSight(gus, part))), [1, 1, 1, 1]);
    assert.equal(await gus.locator(".situation tbody tr").count(), buildings);
  }
}

test("taking an alarm moves the console and its lockdown to that building, and only that alarm is open", async () => {
  await company.devices["plant/gate"].event("forced", { id: "first" });
  await company.devices["hq/west"].event("forced", { id: "second" });
  await gus.open("/doors?site=hq");
  await until("both are listed", async () => (await gus.reload(), (await gus.locator(".alarm").count()) === 2));
  assert.equal(await gus.locator(".alarm-steps").count(), 1);
  await gus.locator(".alarm.is-row a", { hasText: "Yard gate" }).click();
  await gus.waitForURL(/site=plant/);
  await gus.open(gus.url().replace(/^.*\/doors\?site=plant/, "/doors?site=hq"));
  await gus.press("I am on it", gus.locator("#alarms"));
  await gus.locator("#plan .mark-alarm", { hasText: "Yard gate" }).waitFor();
  await gus.click("#lockdown-link a");
  await gus.getByRole("button", { name: /Lock down.* Plant/ }).waitFor();
  await gus.keyboard.press("Escape");
  for (const left of [1, 0]) {
    await gus.press("All in order");
    await until("the alarm has ended", async () => (await gus.locator(".alarm").count()) === left);
  }
});

test("a nurse starts her plan as a drill, the people inside read its instruction, and a guard ends it", async () => {
  await nina.open("/visits");
  await mia.open("/my-work");
  await mia.click("#lockdown-link a");
  await mia.fill("#lockdown-reason", "Monthly exercise");
  assert.deepEqual(await mia.locator(".plans .pick").allInnerTexts(), ["Infant alarm\nLocks 1 door. (West wing)"]);
  await shoot(mia, "start-phone");
  await gus.open("/doors?site=hq");
  await gus.click("#lockdown-link a");
  await gus.getByRole("button", { name: "Lock down at Headquarters" }).waitFor();
  assert.deepEqual(await gus.locator(".plans .pick strong").allTextContents(), ["Lockdown", "Fire", "Infant alarm"]);
  await writePicture(gus, "start-emergency.png");
  await mia.open("/doors/lockdown?site=hq&reason=Exercise");
  await hold(mia, mia.getByRole("button", { name: "As a drill: “Infant alarm” at Headquarters" }));

  await nina.getByText("Stay where you are.").waitFor();
  assert.match(await nina.innerText(".emergency-bar"), /^DRILL: INFANT ALARM · Headquarters/);
  await tablet.getByText("Stay where you are.").waitFor();
  await shoot(nina, "drill-employee");
  await nina.press("Other work");
  await nina.open("/visits");
  assert.ok(await nina.getByRole("link", { name: "Invite a visitor" }).first().isVisible(), "the instruction stays aside");

  await gus.open("/");
  await gus.follow("End", gus.locator("#situation"));
  await hold(gus, gus.getByRole("button", { name: "End “Infant alarm” at Headquarters" }));
  await nina.locator(".emergency-bar").waitFor({ state: "detached" });
});

test("whoever starts a drill can end it or start the real plan, and the notice of an end does not outlast the calm", async () => {
  await gus.getByText("The plan has ended.").waitFor();
  await mia.open("/doors/lockdown?site=hq&reason=Exercise");
  await hold(mia, mia.getByRole("button", { name: "As a drill: “Infant alarm” at Headquarters" }));
  await gus.getByText("The plan has ended.").waitFor({ state: "hidden" });
  await mia.open("/doors/lockdown?site=hq&reason=Over");
  await mia.press("Other work");
  await mia.getByRole("button", { name: "Start “Infant alarm” at Headquarters" }).waitFor();
  await hold(mia, mia.getByRole("button", { name: "End “Infant alarm” at Headquarters" }));
  await nina.locator(".emergency-bar").waitFor({ state: "detached" });
  assert.deepEqual(await api("/emergencies"), []);
});

test("a fire in one building replaces the page of each person", async () => {
  await company.devices["hq/panel"].event("fire-confirmed", { id: "fire" });
  await nina.getByText("Leave the building now.").waitFor();
  await tablet.getByText("Leave the building now.").waitFor();
  await shoot(tablet, "tablet");
  await checkScreens(1);
  await writePicture(nina, "fire-employee.png");
  await company.operator.open("/settings");
  assert.ok(await company.operator.locator("main a[href='/settings/mail']").first().isVisible());
});

test("a visitor who has arrived answers the roll call, and one who has not is told to stay out", async () => {
  for (const [name, page] of Object.entries(guests)) {
    await page.reload();
    await shoot(page, `visitor-${name}`);
  }
  assert.doesNotMatch(await guests.expected.innerText("main"), /leave|I am safe/i);
  assert.match(await guests.expected.innerText(".guidance"), /Do not go in/);
  await guests.arrived.press("I am safe");
  await guests.arrived.getByText("You are marked as safe.").waitFor();
  await wanda.locator(".person[data-state=safe]", { hasText: "Zoe Adler" }).waitFor();
});

test("the warden filters by area, and whoever enters after the alarm is listed", async () => {
  await enter("hq/east", "mia");
  await wanda.locator(".person", { hasText: "Mia Roth" }).waitFor();
  await wanda.follow(/^East wing/);
  assert.deepEqual(await names(wanda), ["Ben Okafor", "Dora Lind", "Fay Chen", "Ines Falk", "Mia Roth"]);
});

test("a call for help reaches the guard and the warden with name and door, until the person is safe", async () => {
  // A live update takes the buttons away while the page checks its connection.
  const removeButtons = () => nina.evaluate(() => document.querySelector(".own-answers").remove());
  await nina.route("**/healthz", async (route) => (await removeButtons(), route.continue()), { times: 1 });
  await nina.press("I need help");
  await nina.getByText("The roll call shows that you need help.").waitFor();
  for (const person of ["gus", "wanda"]) await company.mailbox.read(`${person}@acme.example`, /Nina Park needs help\. Last door: West gate/);
  await gus.locator("#next-action", { hasText: "Find Nina Park" }).waitFor();
  await gus.locator(".alarm-bar", { hasText: "Nina Park, West gate" }).waitFor();
  await gus.locator(".emergency-bar", { hasText: "1 needs help" }).waitFor();
  await wanda.locator(".alarm-bar[data-title='Needs help']").waitFor();
  await shoot(nina, "needs-help");
  await evacuateWithPlant(["hq", BRANCHES[0]]);
  await gus.open("/");
  await gus.click("h1");
  await writePicture(gus, "fire-guard.png");
  await gus.press("Mark as safe");
  await nina.getByText("You are marked as safe.").waitFor();
  await wanda.locator(".alarm-bar[data-title='Needs help']").waitFor({ state: "detached" });
  await api("/muster/hq/marks", { marks: [{ person: "nina", state: "none" }, { person: "ben", state: "missing" }] });
});

test("the screens are the same with 3 and with 20 buildings", async () => {
  await company.devices["plant/panel"].event("fire-confirmed", { id: "second" });
  await wanda.shows("3 not reached");
  await checkScreens(3);
  await writePicture(wanda, "fire-warden.png");
  await wanda.follow("3 not reached");
  assert.deepEqual((await names(wanda)).sort(), STAFF.slice(0, 3));
  await evacuateWithPlant(["hq", ...BRANCHES]);
  await company.devices["plant/panel"].event("fire-confirmed", { id: "third" });
  await checkScreens(20);
});

test("the control centre has the same bar and table", async () => {
  await centre.open("/fleet");
  await centre.locator(".emergency-bar", { hasText: /Headquarters.*1 to find.*\+1 building/s }).waitFor({ timeout: 60_000 });
  await centre.reload();
  await shoot(centre, "centre");
  assert.match(await centre.locator(".situation tbody tr").first().innerText(), /Headquarters[^]*2\/3\s+1\/11\s+9\s+1 to find/);
  assert.deepEqual([await countInSight(centre, ".situation"), await countInSight(centre, ".alarm:first-child > header")], [1, 1]);
  await centre.follow("Headquarters", centre.locator(".situation"));
  await centre.locator("#next-action", { hasText: "Find Ben Okafor" }).waitFor();
  await shoot(centre, "centre-console");
  await centre.close();
});

test("a building that is cut off is unknown, and a phone without a connection keeps its instruction", async () => {
  company.cut("plant");
  await until("the plant is unknown", async () => (await gus.reload(), (await gus.locator(".situation tr", { hasText: "Plant" }).innerText()).includes("Unknown")), 60_000);
  await shoot(gus, "cut-off-guard");
  await wanda.reload();
  await company.kill("hq");
  for (const [role, page] of Object.entries({ employee: nina, warden: wanda, guard: gus })) {
    await page.getByText(/No connection.* as of/i).filter({ visible: true }).first().waitFor();
    await shoot(page, `lost-${role}`);
  }
  await nina.getByRole("button", { name: "I need help" }).click();
  await nina.getByText("Assume that your answer was NOT recorded.").waitFor();
  await shoot(nina, "lost-answer");
  assert.equal(await countInSight(nina, ".order"), 1);
  assert.ok((await countInSight(wanda, ".person")) >= 6);
});
