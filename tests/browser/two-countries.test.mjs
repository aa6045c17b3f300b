// A company with receptions in Leeds and Pune, 130 ms apart, and a third gateway that only votes.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, afterEach, before, test } from "node:test";
import { Company, fill, localTime, rollCall } from "./company/company.mjs";
import { Setup } from "./company/setup.mjs";
import { until } from "./demo.mjs";

const INDIA = "Asia/Kolkata";
const DAY = 24 * 60;
const HELEN = "helen@wharfe.example";
const ARJUN = "arjun@wharfe.example";
const SANA = "sana@wharfe.example";
// Helen is a host in Leeds, Arjun one in Pune; Priya is at the reception in Pune, Lee at that in Leeds; Sana is a guard.
let company, helen, priya, lee, sana;

before(async () => {
  company = await Company.start("wharfe", ["leeds", "pune", "witness"], { pune: 130 });
  const setup = new Setup(company);
  await setup.organisation("Wharfe Engineering");
  await setup.buildings({
    leeds: { title: "Leeds", zone: "Europe/London", address: "4 Park Row\nLeeds LS1 5HD" },
    pune: { title: "Pune", zone: INDIA, address: "12 Baner Road\nPune 411045" },
  });
  await setup.mail("reception@wharfe.example");
  await setup.doors([
    ["pune/barrier", "Barrier", "parking-barrier"],
    ["pune/lobby", "Lobby", "tasmota-strike"],
    ["pune/banyan", "Banyan room", "shelly-strike"],
    ["leeds/main", "Main door", "shelly-strike"],
  ]);
  helen = await company.hire("leeds", "Helen Shaw", HELEN, "host");
  await company.hire("pune", "Arjun Rao", ARJUN, "host");
  priya = await company.hire("pune", "Priya Kulkarni", "priya@wharfe.example", "reception");
  lee = await company.hire("leeds", "Lee Booth", "lee@wharfe.example", "reception");
  sana = await company.hire("pune", "Sana Khan", SANA, "guard");
  await company.receiveAt("leeds", { entrances: ["leeds/main"] });
  await company.receiveAt("pune", {
    entrances: ["pune/lobby"], rooms: ["pune/banyan"], car_park: ["pune/barrier"], parking_spaces: "P7\nP8", barrier_before_check_in: true, id_check: "reception",
  });
});
after(() => company?.stop());
afterEach(() => assert.deepEqual(company.problems.splice(0), []));

// Counted from one day, also if midnight passes during a test.
const FIRST_DAY = Date.parse(localTime(INDIA).slice(0, 10));
const inDays = (days, time) => `${new Date(FIRST_DAY + days * DAY * 60_000).toISOString().slice(0, 10)}T${time}`;
const addressOf = (name) => `${name.split(" ")[0].toLowerCase()}@guest.example`;

// Helen invites to Pune. Returns the invitation.
async function invite(name, fields = {}) {
  await helen.open("/visits/new");
  await fill(helen, { site: "pune", name, email: addressOf(name), from: localTime(INDIA), until: localTime(INDIA, 180), ...fields });
  await helen.press("Invite");
  await helen.waitForURL(/done=/);
  return company.mailbox.read(addressOf(name), /^Invitation/);
}

async function openVisit(page, name) {
  await page.open(`/visits?state=all&search=${encodeURIComponent(name)}`);
  await page.shows(name);
  await page.follow(name);
}

async function approve(host, name, comment = "") {
  const phone = await company.page("pune");
  await phone.goto((await company.mailbox.read(host, new RegExp(`^${name}.* is at reception$`))).link);
  await phone.fill("#comment", comment);
  await phone.press("Send them up");
  await phone.getByText("Your answer is recorded").waitFor();
  await phone.context().close();
}

test("a guest for three days, by car: barrier, entrance and room each open when the pass is shown, and lunch ends nothing", async () => {
  const name = "Ingrid Berg";
  const invitation = await invite(name, { from: inDays(1, "10:00"), until: inDays(3, "17:00"), room: "pune/banyan", plate: "MH 12 AB 3456" });
  assert.match(invitation.text, /each day 10:00 am – 5:00 pm \(Asia\/Kolkata\)/);
  assert.ok(invitation.calendar.includes(`DTSTART:${inDays(1, "").replaceAll("-", "")}043000Z`), invitation.calendar);
  const { qrCode: pass, text } = await company.mailbox.read(addressOf(name), /pass for the car park/);
  assert.match(text, /P7/);
  await openVisit(priya, name);
  await company.staysClosed("pune/barrier", pass, priya);

  // The test cannot wait for tomorrow, so Helen moves the three days to today.
  await helen.follow("Move or extend");
  await fill(helen, { from: localTime(INDIA), until: localTime(INDIA, 2 * DAY + 180) });
  await helen.press("Save the change");
  await company.mailbox.read(addressOf(name), /was changed/);
  await priya.shows("Visit changed");
  await company.opens("pune/barrier", pass);
  await company.staysClosed("pune/lobby", pass, priya);
  assert.deepEqual(await rollCall(sana, "pune"), [], "the car park is not the building");

  await priya.open("/visits");
  await priya.save("list");
  await priya.press(`ID checked, check in: ${name}`);
  await approve(HELEN, name, "Please give her the Wi-Fi code");
  await company.mailbox.read(addressOf(name), /^Your pass for Wharfe/);
  assert.deepEqual(company.openings, { "pune/barrier": 1 }, "the approval opens nothing");
  await openVisit(priya, name);
  for (const fact of ["Please give her the Wi-Fi code", "Valid, checked by Priya Kulkarni"]) await priya.shows(fact);
  await priya.follow("Show the pass");
  for (const fact of [name, "Helen Shaw", "each day", "12 Baner Road", "Banyan room", "P7"]) await priya.shows(fact);
  await priya.save("printed-pass");
  await priya.goBack();
  await company.opens("pune/lobby", pass);
  await company.opens("pune/banyan", pass);
  await company.devices["leeds/main-reader"].show(pass);
  assert.deepEqual([await rollCall(sana, "pune"), await rollCall(lee, "leeds")], [[name], []]);

  await priya.reload();
  await priya.press("Out, back later");
  await priya.shows("Went out, can come back");
  assert.deepEqual(await rollCall(sana, "pune"), []);
  await company.opens("pune/lobby", pass);
  assert.deepEqual(await rollCall(sana, "pune"), [name]);
  await priya.reload();
  await priya.press("Check out");
  await priya.shows("Checked out");
  assert.match(await priya.innerText("#visit-state"), /Away/, "two more days follow");
  await priya.save("visit");
  assert.equal(company.devices["leeds/main"].openings, 0);
});

test("visits are moved, extended, cancelled and repeated, and each guest is informed", async () => {
  const uid = (message) => message.calendar.match(/UID:.*/)[0];
  for (const [name, change, expected] of [
    ["Moe Ito", { from: inDays(5, "14:00") }, /2:00 pm – 3:00 pm/],
    ["Eve Tan", { until: inDays(4, "18:30") }, /10:00 am – 6:30 pm/],
  ]) {
    const invitation = await invite(name, { from: inDays(4, "10:00"), until: inDays(4, "11:00") });
    await helen.follow("Move or extend");
    await fill(helen, name === "Moe Ito" ? { ...change, until: inDays(5, "15:00") } : change);
    await helen.press("Save the change");
    const changed = await company.mailbox.read(addressOf(name), /was changed/);
    assert.match(changed.text, expected);
    assert.equal(uid(changed), uid(invitation), "the calendar replaces its entry");
    assert.match(changed.calendar, /SEQUENCE:1/);
  }

  await invite("Cal Roy", { by_car: true });
  const { qrCode: pass } = await company.mailbox.read(addressOf("Cal Roy"), /pass for the car park/);
  await helen.getByText("Cancel the visit").first().click();
  await helen.fill("#reason", "Budget cut");
  await helen.press("Cancel the visit", helen.locator("#visit-cancel"));
  const cancellation = await company.mailbox.read(addressOf("Cal Roy"), /is cancelled/);
  assert.match(cancellation.calendar, /METHOD:CANCEL/);
  assert.doesNotMatch(cancellation.text, /Budget/);
  await company.staysClosed("pune/barrier", pass, helen);

  const series = await invite("Wes Lim", { from: inDays(2, "09:00"), until: inDays(2, "10:00"), every: "week", last_day: inDays(23, "").slice(0, 10) });
  assert.match(series.calendar, /METHOD:REQUEST[^]*RRULE:FREQ=WEEKLY/);
  await priya.open(`/visits?day=${inDays(9, "").slice(0, 10)}`);
  await priya.shows("Wes Lim");
  assert.equal(company.mailbox.all(addressOf("Wes Lim")).length, 1, "one message for the series");
});

test("a guest on the watch list gets no pass before security has decided, and the host learns no reason", async () => {
  await sana.open("/blocks");
  await sana.follow("Watch list");
  await fill(sana, { names: "Viktor Müller", reason: "Took photos of the lab" });
  await sana.press("Add to the list");
  await sana.save("watch-list");
  await invite("Victor Mueller", { by_car: true });
  const question = await company.mailbox.read(SANA, /Victor Mueller/);
  await openVisit(priya, "Victor Mueller");
  await priya.press("check in");
  await priya.shows("Checked in");
  assert.deepEqual([company.mailbox.all(addressOf("Victor"), /pass/), company.mailbox.all(HELEN, /Victor/)], [[], []]);
  await sana.goto(question.link);
  await sana.shows("Took photos of the lab");
  await sana.save("watch-hit");
  await sana.fill("#comment", "Same person");
  await sana.press("Reject");
  for (const page of [helen, priya]) {
    await page.shows("Not admitted");
    assert.doesNotMatch(await page.innerText("main"), /photos|Same person|watch list/i);
  }
  assert.deepEqual(company.mailbox.all(addressOf("Victor"), /pass/), []);
});

test("a new entry of the watch list suspends the pass of a guest who is inside, until security has decided", async () => {
  await invite("Lena Roth", { by_car: true, plate: "MH12 AB 1" });
  await openVisit(priya, "Lena Roth");
  await priya.press("check in");
  await approve(HELEN, "Lena Roth");
  const pass = (await company.mailbox.read(addressOf("Lena"), /^Your pass/)).qrCode;
  await company.opens("pune/lobby", pass);
  await sana.open("/watch-list");
  await fill(sana, { names: "Lena Roth", reason: "Reported today" });
  await sana.press("Add to the list");
  const question = await company.mailbox.read(SANA, /Lena Roth/);
  await company.staysClosed("pune/lobby", pass, priya);
  const phone = await company.page("pune");
  await phone.goto(company.mailbox.all(addressOf("Lena"), /^Your pass/)[0].link);
  await phone.shows("Lena Roth, please go to reception");
  await sana.goto(question.link);
  await sana.press("Approve");
  await phone.shows("Lena Roth, you are admitted");
  await priya.reload();
  await priya.press("Check out");
});

test("Pune receives visitors while its link is down, and afterwards both buildings show the same visits and one trail", async () => {
  await invite("Ian Cole", { room: "pune/banyan" });
  await openVisit(priya, "Ian Cole");
  company.cut("pune");
  await until("Leeds works without Pune", async () => (await fetch(`${company.sites.leeds.url}/readyz`)).ok);
  await priya.press("check in");
  await approve(HELEN, "Ian Cole");
  const invited = (await company.mailbox.read(addressOf("Ian"), /^Your pass/)).qrCode;
  await company.opens("pune/lobby", invited);
  await company.opens("pune/banyan", invited);

  await priya.open("/visits");
  await priya.follow("Walk-in");
  await priya.locator("side-panel form.card").waitFor();
  await fill(priya, { host: "Arjun", name: "Wanda Joshi", email: addressOf("Wanda") });
  await priya.press("ID checked, check in", priya.locator("side-panel"));
  await approve(ARJUN, "Wanda Joshi");
  await company.opens("pune/lobby", (await company.mailbox.read(addressOf("Wanda"), /^Your pass/)).qrCode);
  assert.deepEqual(await rollCall(sana, "pune"), ["Ian Cole", "Wanda Joshi"]);
  await openVisit(priya, "Ian Cole");
  await priya.press("Check out");
  await company.staysClosed("pune/lobby", invited, priya);

  await invite("Nora Diaz");
  await helen.shows("The building has not received the last change yet");
  await helen.save("unconfirmed");
  company.cut("pune", false);

  const list = async (page) => (await page.open("/visits?state=all&site=pune"), page.locator("#visits a.item").allInnerTexts());
  await until("both show the same visits", async () => {
    const [here, there] = [await list(lee), await list(priya)];
    return String(here) === String(there) && /Nora Diaz/.test(there) && /Wanda Joshi/.test(here) && !/not confirmed/.test(here);
  }, 60_000);
  await lee.more();
  const [download] = await Promise.all([lee.waitForEvent("download"), lee.follow("CSV file")]);
  assert.match(readFileSync(await download.path(), "utf8"), /Wanda Joshi/);
  const records = company.operator;
  await records.open("/audit?search=Wanda");
  await records.shows(/checked in/i);
  await records.save("records");
  await records.getByText("Verify", { exact: true }).click();
  await records.getByText(/^Pune: All \d+ records are complete and unchanged/).waitFor();
});
