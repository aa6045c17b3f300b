// A process on a wall screen and on the phone of its owner, whose role has no permissions.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import jsQR from "jsqr";
import { PNG } from "pngjs";
import { fillWorkshop, WORKSHOP } from "./company/workshop.mjs";
import { screenshot } from "./screenshot.mjs";
import { Gateway } from "./single-gateway.mjs";

let gateway, entries, phone;
before(async () => {
  gateway = await Gateway.start();
  await gateway.api("/apply", `${WORKSHOP}---\n{ kind: person, id: sven, name: Sven Stores, roles: [ stores ] }`);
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
