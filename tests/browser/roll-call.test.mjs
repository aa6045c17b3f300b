// Two guards in one fire: no step and no live update lets a person slip from the roll call.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { after, afterEach, before, test } from "node:test";
import { Company, PHONE } from "./company/company.mjs";
import { switchOn } from "./company/emergency.mjs";
import { until } from "./demo.mjs";

let company, gus, greta;
before(async () => {
  company = await Company.start("roll-call", ["mill"]);
  writeFileSync(`${company.folder}/door.yaml`, "{ kind: device, id: mill/door, profile: room-lock }");
  await company.command("apply", "-f", "door.yaml");
  await company.addDevice("mill/panel", "Fire panel", "fire-panel");
  await switchOn(company, "evacuation", { approvals: "1" });
  gus = await company.hire("mill", "Gus Guard", "gus", "guard", PHONE);
  greta = await company.hire("mill", "Greta Guard", "greta", "guard");
  await company.operator.open("/healthz");
});
after(() => company?.stop());
afterEach(() => assert.deepEqual(company.problems.splice(0), []));

const row = (page, name, state = "") => page.locator(`.person${state && `[data-state=${state}]`}`, { hasText: name });
const finish = (page) => page.getByRole("button", { name: "Finish the roll call" });

async function add(page, name, state) {
  await page.click("text=Somebody is not on the list");
  await page.fill("#name", name);
  await page.click(`.tools [value=${state}]`);
}

test("an open page counts new work, and a suspected fire does not hide a confirmed one", async () => {
  await gus.open("/muster/mill");
  assert.ok(await gus.isHidden("#work-count"));
  await company.devices["mill/panel"].event("fire-confirmed", { id: "fire" });
  await gus.locator("#work-count").waitFor();
  await gus.locator(".alarm-bar[data-title=Fire]").waitFor();
  await company.devices["mill/panel"].event("fire-suspected", { id: "smoke" });
  await greta.open("/doors");
  await greta.shows("Fire suspected");
  assert.equal(await greta.innerText(".alarm-bar strong"), "Fire");
  assert.doesNotMatch(await greta.locator(".alarm").first().innerText(), /suspected/);
});

test("somebody whom another guard adds is counted at once, and moves no row", async () => {
  await greta.open("/muster/mill");
  await add(greta, "Victor Vale", "missing");
  await row(gus, "Victor").locator("[value=safe]").hover();
  await add(greta, "Dora Down", "needs-help");
  await row(gus, "Dora", "needs-help").waitFor();
  // No door of the mill has seen its staff.
  const staff = ["Greta Guard", "Gus Guard", "olive@operator.example"];
  assert.deepEqual(await gus.locator(".person .name strong").allTextContents(), [...staff, "Victor Vale", "Dora Down"]);
  assert.equal(await gus.innerText(".counts [data-show=needs-help] strong"), "1");
  await gus.click("[data-apply]");
  assert.deepEqual(await gus.locator(".person .name strong").allTextContents(), ["Dora Down", "Victor Vale", ...staff]);
});

test("Undo asks before it removes somebody who was added", async () => {
  const asked = gus.waitForEvent("dialog").then((dialog) => dialog.dismiss().then(() => dialog.message()));
  await row(gus, "Dora").locator("[value=none]").click();
  assert.match(await asked, /^Remove Dora Down from the roll call\?/);
  assert.equal(await row(gus, "Dora", "needs-help").count(), 1);
});

test("the roll call is not finished during the fire, and the open page of the all-clear names who is not safe", async () => {
  for (const name of ["Victor", "Dora", "Greta", "Gus", "olive"]) await gus.locator(".person", { has: gus.locator(".name", { hasText: name }) }).locator("[value=safe]").click();
  await until("all are safe", async () => (await gus.reload(), (await gus.innerText(".counts [data-show=safe] strong")) === "5"));
  await gus.getByText("You can finish it after the all-clear").waitFor();
  assert.equal(await finish(gus).count(), 0);
  await gus.save("not-finished");

  await greta.open("/my-work");
  await greta.shows("All clear for re-entry?");
  await greta.follow("All clear for re-entry?");
  await greta.getByRole("button", { name: "All clear" }).waitFor();
  const names = () => greta.textContent("#roll-calls");
  assert.equal(await names(), "");
  await row(gus, "Dora").locator("[value=needs-help]").click();
  await until("the page names her", async () => (await names()).includes("Dora Down"));
  await greta.save("all-clear");
});

test("a mark that the phone sent in an earlier roll call does not show anybody as safe", async () => {
  await until("the list has all marks of the phone", () => gus.locator("muster-list").evaluate((list) => list.marks.length === 0));
  await row(gus, "Dora").evaluate((shown) => {
    const mark = { id: "drill", person: shown.dataset.person, state: "safe", at: new Date(Date.now() - 86_400_000), sent: true };
    shown.closest("muster-list").store(mark);
  });
  // A weak connection: the page arrives, and the next reading of the list does not.
  await gus.addInitScript(() => (window.fetch = () => new Promise(() => {})));
  await gus.reload();
  await gus.locator("muster-list:defined").waitFor();
  assert.equal(await row(gus, "Dora").getAttribute("data-state"), "needs-help");
});
