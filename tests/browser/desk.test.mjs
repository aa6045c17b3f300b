// What only a browser shows of a scanner that types: its keys reach no field and press no button.

import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { Company } from "./company/company.mjs";
import { addPrinter, addTwilio, atFrenchComputer, labelPrinter, passport, printBadge, scan, scanPassport, twilioService } from "./company/desk.mjs";

const LICENCE = readFileSync(new URL("../fuzz/seeds/scan/licence", import.meta.url), "utf8").replace("\x1e", "");
const ANNA = { surname: "MUELLER", given: "ANNA" };
const RESOURCES = `
{ kind: device, id: hq/gate, profile: turnstile }
---
{ kind: area, name: main-entrance, doors: [ hq/gate ] }
---
{ kind: settings, flow: spalla/visitor, values: { id_check: reception, reception: operator, approval: never } }`;

test("reception scans documents wherever the focus is, and the visitor gets a badge and a text", async (context) => {
  const company = await Company.start("desk", ["hq"], {}, "\n[http_calls]\nallow_local = true\n");
  const [printer, twilio] = [await labelPrinter(), await twilioService()];
  context.after(() => Promise.all([company.stop(), printer.stop(), twilio.stop()]));
  const [page, base] = [company.operator, company.sites.hq.url];
  writeFileSync(`${company.folder}/desk.yaml`, RESOURCES);
  await company.command("apply", "-f", "desk.yaml");
  await addPrinter(page, base, printer);
  await addTwilio(page, base, twilio);
  for (const [name, phone] of [["Anna Müller", "0151 23456789"], ["Mandy Adams", ""]]) {
    await page.open("/visits/new?here=yes");
    for (const [field, value] of Object.entries({ name, phone, host: "olive@operator.example" })) await page.fill(`#${field}`, value);
    await page.getByRole("button", { name: "Arrived, without a document" }).click();
    await page.waitForURL(/done=/);
  }

  await page.open("/visits");
  await page.getByRole("button", { name: "ID checked: Mandy Adams" }).focus();
  await scan(page, passport({ ...ANNA, expires: "200131" }), atFrenchComputer);
  await page.getByText("This document has expired").waitFor();
  await page.save("expired");

  await page.open("/visits");
  await page.follow("Mandy Adams");
  await page.locator("side-panel #comment").focus();
  await scan(page, LICENCE);
  await page.getByText("the document has another name").waitFor();
  await page.save("other-name");
  await page.press("It is the same person");
  await page.getByText("Driving licence: other name accepted").first().waitFor();

  await page.open("/visits");
  await page.locator("main #search:focus").waitFor();
  await page.keyboard.type("mull");
  await page.locator(".visitor", { hasText: "Mandy Adams" }).waitFor({ state: "hidden" });
  assert.deepEqual(await page.locator(".visitor:visible strong").allInnerTexts(), ["Anna Müller"]);
  await page.open("/visits");
  await page.locator("main #search:focus").waitFor();
  await scanPassport(page, ANNA);
  assert.doesNotMatch(await page.evaluate(() => JSON.stringify(sessionStorage)), /C7KX|W550/);
  assert.equal((await twilio.next(/Your pass/)).to, "+4915123456789");
  await printBadge(page);
  const code = await printer.code();
  await page.shows("Badge sent to Front desk");
  await page.save("journey");
  await page.open("/scan");
  await page.fill("#code", code);
  await page.keyboard.press("Enter");
  await page.locator(".scanned.good", { hasText: "Anna Müller" }).waitFor();
  assert.deepEqual(company.problems, []);
});
