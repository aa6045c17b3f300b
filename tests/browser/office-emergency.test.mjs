// A lockdown and a fire drill in an office with two strikes and no reader for the way out.

import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { Company, PHONE, TABLET, fill, rollCall } from "./company/company.mjs";
import { decide, giveAllClear } from "./company/emergency.mjs";
import { setUpFire } from "./company/plans.mjs";
import { Staff } from "./company/staff.mjs";
import { hold, until } from "./demo.mjs";

const [NINA, OMAR, ZOE] = ["nina@fable.example", "omar@fable.example", "zoe@client.example"];
let office, nina, gwen, tablet, pass;

before(async () => {
  office = await Company.start("drill", ["soho"]);
  await office.describe("soho", { title: "SoHo studio", zone: "America/New_York", address: "120 Wooster St" });
  await office.nameAndMail("Fable & Co.", "Front door <door@fable.example>");
  await office.addDoor("soho/front", "Front door", "shelly-strike");
  await office.addDoor("soho/loft", "The Loft", "shelly-strike");
  await office.addDevice("soho/panel", "Fire panel", "fire-panel");
  nina = await office.hire("soho", "Nina Park", NINA, "host");
  const staff = new Staff(office);
  await office.addDevice("soho/front-cards", "Card reader", "card-reader", "soho/front");
  await staff.import(["Name,Email,Card", `Omar Haddad,${OMAR},4102`]);
  await staff.addRule("Staff", ["Everybody who works here (not visitors)", "Front door"]);
  gwen = await office.hire("soho", "Gwen Ortiz", "gwen", "guard");
  tablet = await office.hire("soho", "Tablet", "tablet", "kiosk", TABLET);
  await office.receiveAt("soho", { entrances: ["soho/front"], rooms: ["soho/loft"], reception: "host" });
  await setUpFire(office, "soho", "Corner of Prince Street");
  await office.operator.shows("The fire release is switched on");

  await nina.open("/");
  await nina.follow("Invite a visitor");
  await fill(nina, { name: "Zoë O'Neill", email: ZOE, room: "soho/loft" });
  await nina.press("Invite");
  await tablet.open("/");
  await tablet.fill("#code", (await office.mailbox.read(ZOE, /^Invitation/)).qrCode);
  await tablet.keyboard.press("Enter");
  await office.mailbox.read(NINA, / is at reception$/);
  await nina.open("/");
  await nina.press("Send them up");
  pass = (await office.mailbox.read(ZOE, /^Your pass/)).qrCode;
  await office.opens("soho/front", pass);
  await office.devices["soho/front-cards"].event("presented", { card: "4102" });
  await until("Omar is inside", async () => office.openings["soho/front"] === 2);
});
after(() => office?.stop());
afterEach(() => assert.deepEqual(office.problems.splice(0), []));

test("a lockdown refuses a valid pass, opens one door for responders, and is extended and ended", async () => {
  await office.operator.open("/devices/soho/front");
  assert.match(await office.operator.innerText("#covers"), /Lockdown\s+by the gateway[^]*Fire\s+by the device/);
  await office.operator.save("commissioning");
  await gwen.open("/doors/lockdown?site=soho");
  assert.ok(await gwen.locator("#lockdown").evaluate((form) => form.checkValidity()), "a lockdown needs no typing");
  await nina.open("/my-work");
  await decide(gwen, "soho", "Lock down", "A stranger in the stairwell", "1");
  await nina.getByText("Lockdown · SoHo studio").waitFor();
  await nina.press("Other work");
  await gwen.shows("2 of 2 doors confirmed.");
  await tablet.getByText("The building is closed for now").waitFor();
  await gwen.save("lockdown");
  await nina.open("/");
  await nina.open(await nina.getByRole("link", { name: /^Zoë O'Neill/ }).first().getAttribute("href"));
  await office.staysClosed("soho/loft", pass, nina);
  assert.match(await nina.innerText("#emergency"), /^LOCKDOWN · SoHo studio/);

  const openings = office.openings;
  await gwen.open("/doors/soho/front");
  await gwen.save("door");
  await hold(gwen, gwen.getByRole("button", { name: "Police" }));
  await until("the front door opens", async () => office.openings["soho/front"] > openings["soho/front"]);
  assert.deepEqual(office.openings, { ...openings, "soho/front": openings["soho/front"] + 1 });

  // An end after midnight has its date in front.
  const end = async () => (await gwen.innerText("#situation")).match(/until (?:\w+ \d+ \w+(?: \d{4})?, )?(\d\d:\d\d)/)[1];
  await gwen.open("/");
  const first = await end();
  await decide(gwen, "soho", "Extend by an hour", "The police are still here");
  await until("the end is later", async () => (await gwen.reload(), (await end()) !== first));
  await decide(gwen, "soho", "End the lockdown", "All clear");
  await until("no page shows it", async () => (await nina.reload(), (await nina.innerText("#emergency")) === ""));
  await office.opens("soho/loft", pass);
});

test("a fire drill releases the doors, reaches staff and guests, and names who was not reached", async () => {
  await office.devices["soho/loft"].stop();
  await gwen.open("/muster/soho");
  await gwen.press("Label as a drill");
  await gwen.shows("This is a drill.");
  await nina.open("/my-work");
  await office.devices["soho/panel"].event("fire-confirmed", { id: "drill" });
  await nina.getByText("Leave the building now").waitFor();
  for (const person of [NINA, OMAR, ZOE]) await office.mailbox.read(person, /^Drill: Fire\. Leave SoHo studio now/);
  await tablet.getByText("Leave the building now").waitFor();
  // The office records no exits, so those whom no door has seen may be inside too.
  const listed = await rollCall(gwen, "soho");
  assert.deepEqual(listed, ["Gwen Ortiz", "Nina Park", "Omar Haddad", "Zoë O'Neill", "olive@operator.example"]);
  await gwen.open("/muster/soho");
  await gwen.shows("1 not reached");
  await gwen.locator("#emergency", { hasText: /Fire drill · SoHo studio.*1 door not confirmed/s }).waitFor();
  await gwen.save("roll-call");
  await gwen.setViewportSize(PHONE.viewport);
  await gwen.save("roll-call-phone");
  await gwen.open("/muster/soho/not-reached");
  await gwen.shows("Gwen Ortiz");
  await gwen.save("not-reached-phone");
  await gwen.open("/doors");
  await gwen.save("fire-phone");
  assert.match(await gwen.innerText("#situation"), /1 of 2 doors confirmed. Not confirmed: The Loft \(no connection\)/);
  assert.match(await gwen.locator(".door-row", { hasText: "Front door" }).innerText(), /Release confirmed\s+Unlocked/);

  const desktop = nina.viewportSize();
  await nina.setViewportSize(PHONE.viewport);
  await nina.open("/");
  assert.match(await nina.innerText(".frame"), /^FIRE DRILL · SoHo studio[^]*Leave the building now./);
  await nina.save("employee-phone");
  // `shows` reloads the page, which would cancel an answer that is not sent yet.
  const answer = (name) => Promise.all([nina.waitForResponse((response) => response.request().method() === "POST"), nina.press(name)]);
  await answer("I need help");
  await nina.shows("The roll call shows that you need help.");
  await nina.open("/");
  await answer("I am safe");
  await nina.shows("Do not go back before the all-clear.");
  await nina.setViewportSize(desktop);

  await gwen.open("/muster/soho");
  for (const name of listed.filter((one) => one !== "Nina Park")) await gwen.press("Safe", gwen.locator("li.person", { has: gwen.locator(".name", { hasText: name }) }));
  await until("all are safe", async () => (await gwen.reload(), (await gwen.innerText(".counts a[data-show='safe'] strong")) === "5"));
  assert.doesNotMatch(await giveAllClear(gwen, "All clear in SoHo studio?"), /Not seen/, "all were safe");
  await until("the release has ended", async () => (await nina.reload(), (await nina.innerText("#emergency")) === ""));
  await office.mailbox.read(OMAR, /^The drill is over: SoHo studio/);
  await gwen.open("/muster/soho");
  await hold(gwen, gwen.getByRole("button", { name: "Finish the roll call" }));
  await until("its report is offered", async () => (await gwen.reload(), gwen.getByRole("link", { name: "CSV file" }).isVisible()));
  await tablet.locator("#code").waitFor();
  await office.operator.open("/audit");
  await office.operator.open(await office.operator.locator(".visit-case h3 a").first().getAttribute("href"));
  assert.match(await office.operator.innerText("#records"), /invited[^]*marked Zoë O'Neill: safe/i);
});

test("a mistyped address loses its link, and no one is told to go in while the entrance has no connection", async () => {
  const guest = "yara@client.example";
  await office.devices["soho/front"].stop();
  await nina.open("/visits/new");
  await fill(nina, { name: "Yara Silva", email: "stranger@client.example" });
  await nina.press("Invite");
  const mistyped = await office.mailbox.read("stranger@client.example", /^Invitation/);
  await office.operator.open("/visits");
  await office.operator.follow("Yara Silva");
  await office.operator.follow("Edit", office.operator.locator("side-panel"));
  await office.operator.fill("side-panel #email", guest);
  await office.operator.click("side-panel button.primary");
  const corrected = await office.mailbox.read(guest, /./);
  const phone = await office.page("soho", PHONE);
  assert.equal((await phone.goto(mistyped.link)).status(), 404);
  assert.equal((await phone.goto(corrected.link)).status(), 200);
  await tablet.open("/");
  await tablet.fill("#code", corrected.qrCode);
  await tablet.keyboard.press("Enter");
  await office.mailbox.read(NINA, /^Yara.* is at reception$/);
  await nina.open("/");
  await nina.press("Send them up");
  await tablet.getByText("The entrance may not open").waitFor();
  assert.equal(await tablet.locator(".pass svg").count(), 0, "the stranger has this code too");
  await nina.shows("Entrance not connected");
});

test("a pass that went to a wrong address is replaced", async () => {
  const page = office.operator;
  const old = await office.mailbox.read("yara@client.example", /pass/i);
  await page.open("/visits");
  await page.follow("Yara Silva");
  await page.follow("Edit", page.locator("side-panel"));
  await page.fill("side-panel #email", "silva@client.example");
  await page.click("side-panel button.primary");
  const fresh = await office.mailbox.read("silva@client.example", /pass/i);
  assert.ok(fresh.qrCode && old.qrCode && fresh.qrCode !== old.qrCode);
  await page.open("/visits");
  await page.open(await page.locator(".visitor .who", { hasText: "Yara Silva" }).getAttribute("href"));
  assert.match(await page.textContent("#visit-progress"), /Pass withdrawn[^]*Corrected: E-mail/);
  await page.open("/setup");
  await page.shows("do not work on a phone");
});
