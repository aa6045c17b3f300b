// Three buildings and a control plane: a central lockdown while one building is cut off and five doors are offline, and a fire during it.

import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { Company, PHONE } from "./company/company.mjs";
import { connectControlPlane } from "./company/control-plane.mjs";
import { decide, giveAllClear } from "./company/emergency.mjs";
import { savePlan, setUpFire } from "./company/plans.mjs";
import { until } from "./demo.mjs";

const OFFLINE = ["Stairs 1", "Stairs 2", "Stairs 3", "Stairs 4", "Stairs 5"];
const TIME = 90_000;
let company, centre, gus, wendy;

before(async () => {
  company = await Company.start("enterprise", ["tower", "works", "depot"]);
  centre = await connectControlPlane(company);
  await company.describe("tower", { title: "The Tower", zone: "Europe/London", address: "1 High Street" });
  for (const site of ["tower", "works", "depot"]) await company.addDevice(`${site}/entrance`, `Entrance of the ${site}`, "shelly-strike");
  for (const [number, title] of OFFLINE.entries()) {
    await company.addDevice(`tower/stairs-${number}`, title, "room-lock");
    await company.devices[`tower/stairs-${number}`].stop();
  }
  for (const site of ["tower", "works"]) await company.addDevice(`${site}/panel`, "Fire panel", "fire-panel");
  for (const site of ["tower", "works"]) {
    await setUpFire(company, site, "Car park");
    await savePlan(company.operator, { approvals: "1" }, `${site}/fire`);
  }
  gus = await company.hire("tower", "Gus Guard", "gus", "guard");
  wendy = await company.hire("works", "Wendy Warden", "wendy", "guard", PHONE);
});
after(() => company?.stop());
afterEach(() => assert.deepEqual(company.problems.splice(0), []));

// Waits until the newest lockdown of the control plane shows this about a building.
function reports(site, expected) {
  const row = centre.locator("article").first().locator("li", { hasText: new RegExp(`^\\s*${site === "tower" ? "The Tower" : site}`) });
  return until(`${site} is shown as ${expected}`, async () => (await centre.open("/lockdowns"), expected.test(await row.textContent())), TIME);
}

// In `window.tones`. The click makes the browser allow sound.
async function countTones(page) {
  await page.click("h1");
  await page.evaluate(() => {
    window.tones = 0;
    const { start } = OscillatorNode.prototype;
    OscillatorNode.prototype.start = function (time) {
      window.tones++;
      start.call(this, time);
    };
  });
}

async function lockAll(reason) {
  await centre.open("/lockdowns");
  await centre.getByLabel(reason).check();
  await centre.getByRole("button", { name: "Lock down" }).hover();
  await centre.mouse.down();
  await centre.getByRole("heading", { name: reason }).waitFor();
  await centre.mouse.up();
}

test("every page says which doors have confirmed a central lockdown, also after a fire in the middle of it", async () => {
  await centre.open("/fleet");
  await until("all buildings have reported", async () => (await centre.reload(), (await centre.getByText("Connected", { exact: true }).count()) === 3), TIME);
  company.cut("depot");
  await lockAll("Threat");
  await reports("works", /Locked down[^]*1 of 1 door confirmed/);
  await reports("tower", /Lockdown not confirmed[^]*1 of 6 doors confirmed[^]*Stairs 1 \(no connection\)[^]*Stairs 5/);
  await reports("depot", /Unknown[^]*Last report[^]*No lockdown/);
  await centre.shows("1 of 3 buildings locked");
  await centre.save("lockdowns");
  await centre.open("/fleet");
  assert.match(await centre.locator("#buildings tbody tr").first().innerText(), /The Tower[^]*1 of 6 doors confirmed/, "the building with open doors is first");
  await centre.save("fleet");
  for (const address of ["/visits", "/buildings", "/doors", "/doors/modes?site=tower"]) {
    await gus.open(address);
    assert.match(await gus.innerText("#emergency"), /^LOCKDOWN · The Tower[^]*5 doors not confirmed/);
    await gus.save(address.match(/(\w+)(\?|$)/)[1]);
  }
  await gus.click(".emergency-bar");
  const situation = await gus.innerText("#situation");
  assert.ok(situation.includes("1 of 6 doors confirmed.") && OFFLINE.every((door) => situation.includes(door)), situation);

  await company.devices["tower/panel"].event("fire-confirmed", { id: "fire" });
  await reports("tower", /Fire release[^]*1 of 6 doors confirmed/);
  await gus.open("/");
  await gus.shows("The fire release has priority");
  await gus.save("fire");
  await gus.open("/muster/tower");
  await gus.shows("No message is known to have reached anybody");
  await giveAllClear(gus, "All clear in The Tower?");
  await reports("tower", /Lockdown not confirmed[^]*1 of 6 doors confirmed/);

  company.cut("depot", false);
  await reports("depot", /Locked down/);
  assert.deepEqual(Object.keys(company.openings), ["tower/entrance"], "only the fire has opened a door");
});

test("a lockdown that a guard has ended is not shown as locked, and a building that is cut off is unknown", async () => {
  await decide(gus, "tower", "End the lockdown", "All clear here");
  await reports("tower", /Not locked: ended in the building/);
  for (const site of ["works", "depot"]) await reports(site, /Locked down/);
  company.cut("works");
  await reports("works", /Unknown[^]*Last report[^]*1 of 1 door confirmed/);
  await centre.shows("1 of 3 buildings locked");
  await centre.save("ended-and-unknown");
  for (const [address, text] of [
    ["/doors?site=works", "The state is unknown. Last report: 1 of 1 door confirmed."],
    ["/doors?site=works", "Lockdown not confirmed: no current report"],
    ["/doors/works/entrance", "Lockdown not confirmed: no current report"],
  ]) {
    await gus.open(address);
    await gus.shows(text);
    assert.doesNotMatch(await gus.innerText("main"), /Lockdown confirmed|Locked down/);
  }
  await gus.save("door-of-cut-off-building");
  await lockAll("Intruder");
  await reports("tower", /1 of 6 doors confirmed/);
});

test("buildings that are evacuated with another one say so, and one that is cut off says that its fire has sent no message", async () => {
  const withTower = { "trigger.0": "tower/panel fire-confirmed" };
  await savePlan(company.operator, withTower, "works/fire");
  await savePlan(company.operator, { title: "Fire", site: "depot", fire: true, ...withTower, rest: ["release"], has_roll_call: true, role: "guard" });
  await company.devices["works/panel"].event("fire-confirmed", { id: "cut off" });
  await wendy.open("/muster/works");
  await wendy.shows("No message is known to have reached anybody. Warn the people in person.");
  await wendy.save("no-message");

  const dan = await company.hire("depot", "Dan Depot", "dan", "guard@depot");
  await dan.open("/my-work");
  await countTones(dan);
  await company.devices["tower/panel"].event("fire-confirmed", { id: "second fire" });
  await until("a guard without an alarm hears the evacuation", () => dan.evaluate(() => window.tones > 0));
  assert.match(await dan.title(), /^⚠ Fire/);
  await gus.open("/");
  await gus.locator(".situation tr:has(.lucide-flame)", { hasText: "depot" }).waitFor();
  await gus.save("evacuation");
  await giveAllClear(gus, "All clear in The Tower?");
  await giveAllClear(await company.logIn("depot", "dan"), "All clear in depot?");
  await until("no building is evacuated", async () => (await gus.open("/doors"), (await gus.locator(".situation tr:has(.lucide-flame)", { hasText: /depot|Tower/ }).count()) === 0));
  // The works is cut off, and has not had its all-clear.
  await dan.locator("#emergency[data-evacuated='works']").waitFor({ state: "attached" });
  assert.ok((await dan.evaluate(() => window.tones)) <= 3, "the fire of each building sounds at most once");
  await dan.context().close();
});

test("an evacuated building keeps its doors released while it is cut off, until its own guards end that", async () => {
  const dora = await company.hire("depot", "Dora Depot", "dora", "guard");
  await company.devices["tower/panel"].event("fire-confirmed", { id: "third fire" });
  await dora.open("/doors?site=depot");
  await until("the door is released", async () => (await dora.reload(), (await dora.innerText("main")).includes("Release confirmed")), TIME);
  company.cut("depot");
  await dora.open("/my-work");
  const question = "all clear in depot?";
  await until("the guards are asked", async () => (await dora.reload(), (await dora.innerText("main")).includes(question)), TIME);
  await dora.click(".emergency-bar");
  await dora.locator(".emergency-bar", { hasText: "Fire · depot" }).waitFor();
  await dora.shows("1 of 1 door confirmed");
  await dora.open("/my-work");
  await dora.locator("main a", { hasText: question }).click();
  await dora.press("All clear");
  await dora.open("/doors?site=depot");
  await until("the release has ended", async () => (await dora.reload(), !(await dora.innerText("main")).includes("Release confirmed")), TIME);
});

test("a refused lockdown shows its reason, also below a screen full of earlier ones", async () => {
  const size = centre.viewportSize();
  await centre.setViewportSize({ width: 390, height: 400 });
  await centre.open("/lockdowns");
  await centre.fill("#reason", "Drill");
  await centre.fill("#label", "nroth");
  await centre.locator("#new").evaluate((form) => form.submit());
  const refusal = centre.getByText("nothing was locked");
  await until("the reason is on the screen", async () => (await refusal.boundingBox()).y < 300);
  await centre.setViewportSize(size);
});

test("the page of a building in the control centre keeps its mesh, and says that it is old while no gateway answers", async () => {
  const cutAll = (isCut) => ["tower", "works", "depot"].forEach((site) => company.cut(site, isCut));
  cutAll(false);
  await centre.open("/fleet");
  await centre.locator("#buildings tbody").getByRole("link", { name: "The Tower", exact: true }).click();
  await until("the mesh answers", async () => (await centre.reload(), (await centre.innerText("main")).includes("Entrance of the tower")), TIME);
  // As another tab does.
  await centre.context().request.get(new URL("/open/other/campus", centre.url()).href, { maxRedirects: 0 });
  await centre.locator("nav a[href='/buildings']").click();
  await centre.locator("main").getByRole("heading", { name: "The Tower" }).waitFor();
  await centre.context().clearCookies({ name: "spalla_session" });
  await centre.logIn();
  assert.doesNotMatch(centre.url(), /other|fleet/);
  await centre.locator("main").getByRole("heading", { name: "The Tower" }).waitFor();
  const notice = centre.getByText("No current data. As of");
  cutAll(true);
  await notice.waitFor({ timeout: TIME });
  await centre.save("mesh-away");
  cutAll(false);
  await notice.waitFor({ state: "hidden", timeout: TIME });
  await centre.close();
  assert.deepEqual(company.problems.splice(0).filter((problem) => !/50[24]/.test(problem)), []);
});
