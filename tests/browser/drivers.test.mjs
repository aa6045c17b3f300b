// An installer adds a door with an OSDP reader, and an alarm panel, without leaving the browser.

import assert from "node:assert/strict";
import { createSocket } from "node:dgram";
import { after, before, test } from "node:test";
import { addOsdpDoor, osdpReader } from "./company/osdp.mjs";
import { until } from "./demo.mjs";
import { screenshot } from "./screenshot.mjs";
import { Gateway } from "./single-gateway.mjs";

let gateway, page, reader;
before(async () => {
  reader = await osdpReader();
  gateway = await Gateway.start();
  page = await gateway.as("olga@example.com");
});
after(async () => {
  await gateway?.stop();
  reader?.stop();
});

test("a door with an OSDP reader gets its key, reads a card, and changes its baud rate as a whole", async () => {
  await addOsdpDoor(page, "", "Side", reader, "wiegand-34");
  reader.card(123, 4567);
  await page.locator("door-checks a[href*=card-formats]").waitFor();
  await screenshot(page, "drivers-door");
  await page.goto("/access/card-formats/soho/side-reader");
  assert.equal(await page.inputValue("#encoding"), "wiegand-34");
  await page.selectOption("#encoding", "wiegand-26");
  await page.getByRole("button", { name: "Save" }).click();
  await page.waitForURL(/done=/);
  await page.goto("/doors/soho/side/connect");
  reader.card(123, 4567);
  await page.getByText("Card 123-4567").waitFor();

  await page.goto("/devices/soho/side/edit");
  await page.getByLabel("Baud rate").fill("115200");
  await page.getByRole("button", { name: "Save" }).click();
  await page.waitForURL(/done=/);
  assert.equal((await gateway.api("/devices/soho/side-reader")).parameters.baud, "115200");
});

test("the page of a new alarm panel says what is missing, and never shows its key", async () => {
  await page.goto("/devices/new");
  await page.fill("#title", "Panel");
  await page.selectOption("#profile", "sia-panel");
  await page.locator("main button.primary").click();
  await page.getByLabel("Account number").fill("1234");
  await page.getByLabel("IP address of the panel").fill("127.0.0.1");
  await page.locator("main button.primary").click();
  await page.getByText("Enter this gateway as a receiver").waitFor();
  for (const [key, answer] of [["c0ffee11", "must have 32, 48 or 64"], ["c0ffee11".repeat(4), "Stored, and never shown."]]) {
    await page.fill("[name=key]", key);
    await page.getByRole("button", { name: "Save" }).click();
    await page.getByText(answer).waitFor();
    assert.ok(!(await page.content()).includes("c0ffee11"));
  }
  await screenshot(page, "drivers-panel");
});

test("a guard reads the reports of a panel, for which no one has edited a file", async () => {
  await page.goto("/devices/soho/panel/edit");
  await page.getByLabel("Encryption").selectOption({ label: "Not encrypted" });
  await page.getByRole("button", { name: "Save" }).click();
  await page.waitForURL(/done=/);
  await gateway.api("/apply", "{ kind: person, id: gus@example.com, name: Gus, roles: [ guard ] }");
  const [guard, panel] = [await gateway.as("gus@example.com"), createSocket("udp4").unref()];
  await until("the report is shown", async () => {
    panel.send('\n4D550020"SIA-DCS"0001L0#1234[#1234|NBA1]\r', 12300, "127.0.0.1");
    await guard.goto("/devices/soho/panel");
    return (await guard.innerText("#device-events")).includes("Burglary");
  });
});

test("an installer gives an unknown code of the panel a meaning", async () => {
  const panel = createSocket("udp4").unref();
  await until("the code is shown", async () => {
    panel.send('\nFD650020"SIA-DCS"0002L0#1234[#1234|NQZ1]\r', 12300, "127.0.0.1");
    await page.goto("/devices/soho/panel");
    return (await page.innerText("#device-codes")).includes("QZ");
  });
  await page.getByLabel("Treat QZ as").selectOption({ label: "Tampering" });
  await screenshot(page, "drivers-codes");
  await page.getByRole("button", { name: "Set meaning" }).first().click();
  await page.getByText("Treated as: Tampering").waitFor();
  await page.getByRole("button", { name: "Take back" }).click();
  await page.getByLabel("Treat QZ as").waitFor();
});
