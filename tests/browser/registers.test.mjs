// A process on a wall screen and on the phone of its owner, whose role has no permissions.

import assert from "node:assert/strict";
import { readFileSync, readdirSync } from "node:fs";
import { after, before, test } from "node:test";
import jsQR from "jsqr";
import { PNG } from "pngjs";
import { fillWorkshop, workshop } from "./company/workshop.mjs";
import { screenshot } from "./screenshot.mjs";
import { Gateway } from "./single-gateway.mjs";

let gateway, entries, phone;
before(async () => {
  gateway = await Gateway.start();
  await gateway.api("/apply", `${workshop()}---\n{ kind: person, id: sven, name: Sven Stores, roles: [ stores ] }`);
  entries = await fillWorkshop((path, body) => gateway.api(path, body), "soho");
  phone = await gateway.as("sven", { viewport: { width: 390, height: 844 }, hasTouch: true });
});
after(() => gateway?.stop());

test("the board follows a repair on a phone", async () => {
  const wall = await gateway.as("sven", { viewport: { width: 1920, height: 1080 } });
  await wall.goto("/registers/repair");
  const card = (stage) => wall.locator(".stage", { has: wall.getByRole("heading", { name: stage }) }).locator(".entry-card", { hasText: "GM 7" });
  await card("Being priced").getByText("Stopped").waitFor();
  await screenshot(wall, "board-wall");

  await phone.getByRole("link", { name: "Processes" }).click();
  await phone.waitForURL("/registers");
  await phone.getByRole("link", { name: "Repairs" }).click();
  await phone.getByRole("link", { name: "GM 7" }).click();
  await phone.getByRole("link", { name: "Correct" }).click();
  await phone.getByLabel("Weight").fill("12.5");
  await phone.getByLabel("Reason").fill("Weighed by hand");
  await phone.getByRole("button", { name: "Save" }).click();
  await phone.getByRole("button", { name: "Try again" }).click();
  await card("In the workshop").waitFor();
  const { changes, values } = await gateway.api(`/entries/${entries.stopped}`);
  assert.deepEqual(changes.flatMap((change) => change.values.map(({ field }) => field)), ["weight"]);
  assert.equal(values.cost, 25);
});

test("the code on a pass opens its entry", async () => {
  await phone.goto(`/entries/${entries.waiting}/pass`);
  const { data, width, height } = PNG.sync.read(await phone.locator(".pass svg").screenshot());
  await phone.goto(jsQR(new Uint8ClampedArray(data), width, height).data);
  assert.equal(await phone.locator("main h1").textContent(), "SW 214");
});

const FOR_READY_FLOWS = `
{ kind: person, id: olga@example.com, name: Olga, roles: [ operator, reception ] }
---
{ kind: device, id: soho/gate, profile: parking-barrier }
---
{ kind: area, name: yard, doors: [ soho/gate ] }
---
{ kind: connection, name: erp, connector: erpnext, parameters: { url: 'http://127.0.0.1:29499' }, secrets: { key: erp } }
`;

// Runs in the page. Fills in what the form requires, and the name in a row of a table.
function fillRequired(form) {
  const texts = { date: "2099-01-01", tel: "+4915123456789", email: "sven@example.com", number: "1" };
  let hour = 10;
  for (const control of form.querySelectorAll("input, select, textarea")) {
    const isName = control.labels?.[0]?.textContent.trim() === "Name";
    if (control.value || !(control.required || isName)) continue;
    if (control.tagName === "SELECT") control.selectedIndex = control.length - 1;
    else if (control.type === "datetime-local") control.value = `2099-01-01T${hour++}:00`;
    else control.value = texts[control.type] ?? "Sven Stores";
  }
}

test("the form of each ready flow with a register adds an entry", async () => {
  const folder = new URL("../../config/library/flows/", import.meta.url);
  const olga = await gateway.as("olga@example.com");
  await olga.goto("/flows/settings/spalla/key-loan?site=soho");
  await olga.getByText("Still missing: a pool").waitFor();
  await screenshot(olga, "settings-off");
  await olga.getByRole("button", { name: "Save, and switch it on" }).click();
  await olga.getByText("Switch it off", { exact: true }).click();
  await olga.getByRole("button", { name: "Save, and switch it off" }).click();
  await olga.getByText("This flow is off at").waitFor();
  await gateway.api("/apply", `${FOR_READY_FLOWS}---\n{ kind: pool, name: vault-key, title: Key of the vault, site: soho, units: [ { name: K1 } ] }`);
  const refused = [];
  for (const file of readdirSync(folder)) {
    const text = readFileSync(new URL(file, folder), "utf8");
    const register = /spalla\/register: (\S+)/.exec(text)?.[1];
    // An event gives the values of these.
    if (!register || /^schedule:\n {2}on:/m.test(text)) continue;
    const address = `/flows/spalla/${file.replace(".yaml", "")}/settings`;
    const missing = (await gateway.api(`${address}?site=soho`)).settings.filter(({ is_required, value }) => is_required && (value ?? []).length === 0);
    const texts = Object.fromEntries(missing.map(({ name, kind, choices }) => [name, choices?.[0].value ?? (kind === "time" ? "03:00" : "Example")]));
    await gateway.api(address, { site: "soho", enabled: true, texts });
    await olga.goto(`/registers/${register}/new`);
    await olga.locator("main form").evaluate(fillRequired);
    await Promise.all([olga.waitForEvent("load"), olga.getByRole("button", { name: "Add", exact: true }).click()]);
    if (!olga.url().includes("done=entry-added")) refused.push(`${file}: ${await olga.innerText("main")}`);
  }
  assert.deepEqual(refused, []);

  await olga.goto("/registers/key-loan");
  await olga.locator(".entry-card", { hasText: "Sven Stores" }).waitFor();
  await olga.goto("/my-work");
  await olga.getByRole("link", { name: "Give K1" }).first().click();
  await olga.getByText("Key of the vault").waitFor();
  await screenshot(olga, "key-loan-task");
  await olga.goto("/my-work");
  await olga.getByRole("link", { name: "take this out" }).first().click();
  await olga.locator(".facts.shown").waitFor();
  const labels = await olga.locator(".facts dt").allInnerTexts();
  assert.deepEqual(labels, [...new Set(labels)]);
});
