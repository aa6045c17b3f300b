// An office with one gateway and two doors: no reception, no turnstile, no scanner and no reader for the way out, but a tablet.

import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { Company, PHONE, TABLET, fill, rollCall } from "./company/company.mjs";
import { readQrCode } from "./company/mailbox.mjs";
import { Setup } from "./company/setup.mjs";
import { Staff, WEEKDAYS } from "./company/staff.mjs";
import { hold, until } from "./demo.mjs";

const CLICKS_MAX = 60;
const NINA = "nina@fable.example";
const OMAR = "omar@fable.example";
let office, nina, omar, tablet;

before(async () => {
  office = await Company.start("fable", ["soho"]);
  const [setup, staff, page] = [new Setup(office), new Staff(office), office.operator];
  await office.countEffort(page);
  await setup.organisation("Fable & Co.");
  await setup.buildings({ soho: { title: "SoHo studio", zone: "America/New_York", address: "120 Wooster St\nNew York, NY 10012" } });
  await setup.mail("Front door <door@fable.example>");
  await setup.doors([["soho/front", "Front door", "shelly-strike"], ["soho/loft", "The Loft", "shelly-strike"]], "4101");
  const others = Array.from({ length: 23 }, (_, at) => `Designer ${at + 10};designer${at}@fable.example;${4200 + at}`);
  await setup.people(["Name;Work Email;Card No", `Nina Park;${NINA};4101`, `Omar Haddad;${OMAR};4102`, ...others]);
  await setup.rule(["Front door", "The Loft"]);
  await setup.visitors({ entrances: ["soho/front"], rooms: ["soho/loft"], reception: "host", host_minutes: "1", agreement_text: "No photos.\nWear your pass." });
  tablet = await setup.tablet("soho", TABLET);
  await page.shows("8 of 10 done");
  await page.save("checklist-done");

  // The front door is unlocked from 9 to 17 once the first key holder is in.
  await staff.addSchedule("Opening hours", WEEKDAYS, "09:00", "17:00");
  await staff.addGroup("Key holders", ["Nina Park"]);
  // Doors, the door, and its times.
  office.effort.clicks += 3;
  await page.open("/doors/soho/front/control");
  await setup.choose("schedule", { label: "Opening hours" });
  await setup.choose("first_person_in", { label: "Key holders" });
  await page.press("Save");
  await page.waitForURL(/done=/);
  assert.ok(office.effort.clicks <= CLICKS_MAX, `${office.effort.clicks} clicks`);

  nina = await setup.join("soho", NINA, PHONE);
  omar = await setup.join("soho", OMAR);
  console.log(`set-up of the office: ${office.effort.clicks} clicks, ${office.effort.fields} fields`);
});
after(() => office?.stop());
afterEach(() => assert.deepEqual(office.problems.splice(0), []));

async function sign(name) {
  await tablet.getByLabel("I have read this").check();
  await tablet.fill("#name", name);
  await tablet.save("agreement");
  await tablet.press("Sign");
}

test("an invited guest checks in at the tablet, signs, is admitted from a phone, opens the room and checks out", async () => {
  const guest = "zoe@client.example";
  await nina.open("/");
  await nina.follow("Invite a visitor");
  await fill(nina, { name: "Zoë O'Neill", company: "Client <Inc>", email: guest, room: "soho/loft", note: "Second floor, ring twice." });
  await nina.save("invite");
  await nina.press("Invite");
  const invitation = await office.mailbox.read(guest, /^Invitation to Fable & Co\.$/);
  for (const fact of ["Nina Park", "120 Wooster St", "The Loft", "America/New_York", "ring twice"]) assert.ok(invitation.text.includes(fact), fact);
  assert.match(invitation.calendar, /METHOD:REQUEST[^]*LOCATION:SoHo studio\\, 120 Wooster St/);
  await omar.open("/visits?state=all");
  assert.equal(await omar.getByText("O'Neill").count(), 0, "a host sees only their own guests");
  assert.equal((await omar.goto(nina.url())).status(), 404);
  assert.deepEqual(await rollCall(office.operator, "soho"), []);

  // The code of the invitation is no pass.
  await office.devices["soho/front-reader"].show(invitation.qrCode);
  await tablet.open("/");
  await tablet.save("tablet");
  await tablet.fill("#code", invitation.qrCode);
  await tablet.keyboard.press("Enter");
  await tablet.getByText("No photos.").waitFor();
  assert.deepEqual(office.mailbox.all(NINA), [], "the host is asked after the signature");
  await sign("Zoë O'Neill");
  await tablet.getByText("We have sent Nina Park a message").waitFor();
  await tablet.save("waiting");
  assert.deepEqual(await rollCall(office.operator, "soho"), ["Zoë O'Neill"]);

  const phone = await office.page("soho", PHONE);
  await phone.goto((await office.mailbox.read(NINA, /^Zoë O'Neill is at reception$/)).link);
  await phone.fill("#comment", "I am on my way down");
  await phone.keyboard.press("Enter");
  await phone.save("question");
  assert.ok(await phone.getByRole("button", { name: "Send them up" }).isVisible(), "Enter decides nothing");
  await phone.press("Send them up");
  await tablet.getByText("you are admitted").waitFor();
  await tablet.save("admitted");
  const pass = await office.mailbox.read(guest, /^Your pass/);
  await phone.goto(pass.link);
  await phone.save("pass");
  assert.equal(readQrCode(await phone.locator(".pass svg").first().screenshot()), pass.qrCode);
  await phone.goto("about:blank");
  await phone.setContent(pass.html.replace("cid:code.png", `data:image/png;base64,${pass.attachments[0].content.toString("base64")}`));
  await phone.save("pass-mail");
  assert.deepEqual(office.openings, {}, "no door opens without somebody at it");
  await office.opens("soho/loft", pass.qrCode);

  await tablet.follow("Done");
  await tablet.goBack();
  await tablet.locator("#code").waitFor();
  assert.equal(await tablet.locator(".pass").count(), 0, "Back does not show the pass to the next visitor");
  await tablet.follow("Check out");
  await tablet.fill("#code", "zoe oneill");
  await tablet.press("Check out");
  await tablet.getByText("Goodbye").waitFor();
  assert.deepEqual(await rollCall(office.operator, "soho"), []);
  await office.staysClosed("soho/front", pass.qrCode, nina);
  await nina.shows(/House rules, version 1, signed/);
  await nina.shows("I am on my way down");
  await nina.save("visit");
});

test("a courier gets an answer, and no pass", async () => {
  await tablet.open("/kiosk");
  await tablet.follow("Delivery");
  await tablet.fill("#name", "Speedy Parcels");
  await tablet.fill("#host", "omar");
  await tablet.keyboard.press("Enter");
  const phone = await office.page("soho", PHONE);
  await phone.goto((await office.mailbox.read(OMAR, /Speedy Parcels has a delivery/)).link);
  await phone.press("Leave it at the entrance");
  await tablet.getByText("Please leave it at the entrance").waitFor();
  assert.equal(await tablet.locator(".pass").count(), 0);
  assert.deepEqual(await rollCall(office.operator, "soho"), []);
});

test("the host of a walk-in does not answer, and a colleague says no", async () => {
  const openings = office.openings;
  await tablet.open("/kiosk");
  await tablet.follow("I have no code");
  await tablet.fill("#name", "Walt {{ 7*7 }} spalla-link-0123456789abcdef");
  await tablet.fill("#host", "Nobody Here");
  await tablet.keyboard.press("Enter");
  await tablet.locator("#host[aria-invalid]").waitFor();
  await tablet.fill("#host", "Nina Park");
  await tablet.keyboard.press("Enter");
  await sign("Walt");
  await office.mailbox.read(NINA, /^Walt \{\{ 7\*7 \}\} spalla-link-0123456789abcdef is at reception$/);
  assert.deepEqual(office.mailbox.all(OMAR, /Walt/), []);
  const question = await office.mailbox.read(OMAR, /^Walt.* is at reception$/, 120_000);
  await tablet.getByText("Nina Park has not answered").waitFor();
  await omar.goto(question.link);
  await omar.press("Reject");
  await tablet.getByText("This visit cannot take place").waitFor();
  assert.deepEqual([office.openings, await rollCall(office.operator, "soho")], [openings, []]);
  await office.operator.open("/buildings");
  await office.operator.save("buildings");
  assert.doesNotMatch(await office.operator.innerText("main"), /incident|stopped with an error/i, "a no is a normal end");
});

test("a blocked guest is sent to reception, and the host is asked only after the block is lifted", async () => {
  const [guest, operator, openings] = ["bert@client.example", office.operator, office.openings];
  await nina.open("/visits/new");
  await fill(nina, { name: "Bert Barred", email: guest });
  await nina.press("Invite");
  const invitation = await office.mailbox.read(guest, /^Invitation/);
  await nina.waitForURL((url) => url.pathname !== "/visits/new");
  const visit = new URL(nina.url()).pathname;
  const block = async () => {
    await operator.open(visit);
    await operator.more();
    await operator.getByText("Block this visitor").click();
    await operator.fill("#block_reason", "Threatened a colleague");
    await operator.save("block-visitor");
    await operator.locator("form[action='/blocks']").getByRole("button").first().click();
    await operator.waitForURL(/\/blocks/);
  };
  await block();
  await operator.open("/visits");
  await operator.shows("Blocked");
  await operator.save("blocked-desk");
  assert.equal(await operator.getByRole("button", { name: "Check in: Bert Barred" }).count(), 0);

  await tablet.open("/kiosk");
  await tablet.fill("#code", invitation.qrCode);
  await tablet.keyboard.press("Enter");
  await sign("Bert Barred");
  await tablet.getByText("Bert Barred, please go to reception").waitFor();
  const phone = await office.page("soho", PHONE);
  await phone.goto(invitation.link);
  await phone.getByText("Bert Barred, please go to reception").waitFor();
  await phone.save("blocked-phone");

  // The office has no guard, so the operator is asked. An approval lifts no block.
  const nextQuestion = (before) =>
    until("security is asked", async () => {
      await operator.open("/my-work");
      const link = await operator.locator("a.item", { hasText: "Security check: can Bert Barred visit?" }).getAttribute("href", { timeout: 1_000 });
      return link !== before && link;
    });
  const answer = async (hint, before) => {
    const question = await nextQuestion(before);
    await operator.open(question);
    await operator.shows(hint);
    await operator.save(hint.includes("lifted") ? "block-lifted-question" : "blocked-question");
    await operator.click("button[value=approve]");
    await operator.waitForURL(/done=/);
    return question;
  };
  const lift = async () => {
    await operator.open("/blocks");
    await hold(operator, operator.getByRole("button", { name: "Lift the block" }));
  };
  const first = await answer("lift the block under “Blocks” first");
  await nextQuestion(first);
  assert.deepEqual([office.openings, office.mailbox.all(guest, /^Your pass/), office.mailbox.all(NINA, /^Bert.* is at reception$/)], [openings, [], []]);

  await lift();
  const second = await answer("The block has been lifted", first);
  const question = await office.mailbox.read(NINA, /^Bert Barred is at reception$/);

  // A block that comes while the host is asked: an approval against the warning does not count.
  await block();
  await phone.goto(question.link);
  await phone.getByText("Blocked: do not let Bert Barred in").waitFor();
  assert.doesNotMatch(await phone.innerText("body"), /Threatened/);
  await phone.press("Send them up");
  const third = await answer("lift the block under “Blocks” first", second);
  await nextQuestion(third);
  assert.deepEqual([office.openings, office.mailbox.all(guest, /^Your pass/)], [openings, []]);
  await lift();
  await answer("The block has been lifted", third);
  const again = await until("the host is asked again", async () => office.mailbox.all(NINA, /^Bert.* is at reception$/).find((mail) => mail.link !== question.link));
  await phone.goto(again.link);
  await phone.press("Send them up");
  await office.mailbox.read(guest, /^Your pass/);

  await block();
  await until("the pass is hidden", async () => {
    await phone.goto(invitation.link);
    return (await phone.innerText("h1")).includes("please go to reception") && (await phone.locator(".pass").count()) === 0;
  });
});
