// The dialog of the search. What it finds for which role is tested over HTTP.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { screenshot } from "./screenshot.mjs";
import { Gateway } from "./single-gateway.mjs";

let gateway;
let page;

before(async () => {
  gateway = await Gateway.start();
  await gateway.api("/apply", "{ kind: person, id: mei, name: Mei Chen }\n---\n{ kind: person, id: max, name: Max Müller }");
  page = await gateway.as("olga@example.com");
});
after(() => gateway?.stop());

const field = () => page.getByRole("combobox", { name: "Search" });

test("/ opens the search, except in a field and in a scanned code", async () => {
  await page.goto("/people");
  await page.locator("main input[type=search]").press("/");
  await page.locator("main h1").click();
  await page.keyboard.type("https://example.com/pass");
  assert.equal(await field().count(), 0);
  await page.reload();
  await page.locator("main h1").click();
  await page.keyboard.press("/");
  await field().waitFor();
  await page.keyboard.press("Escape");
  await field().waitFor({ state: "hidden" });
});

test("Enter leads to the result for the whole text, also if an earlier answer is late", async () => {
  await page.goto("/settings");
  const late = Promise.withResolvers();
  await page.route("**/find?text=mei&*", (route) => late.resolve(route));
  await page.keyboard.press("Control+k");
  await field().fill("mei");
  const held = await late.promise;
  await field().fill("mueller");
  await page.getByRole("option", { name: "Max Müller", selected: true }).waitFor();
  await held.continue();
  await screenshot(page, "search");
  assert.equal(await page.getByRole("option", { name: "Mei Chen" }).count(), 0);
  await field().fill("chen mei");
  await page.keyboard.press("Enter");
  await page.waitForURL("**/people/mei");
});

test("a search that fails leaves no results of an earlier text", async () => {
  await page.keyboard.press("Control+k");
  await field().fill("max");
  await page.getByRole("option", { name: "Max Müller" }).waitFor();
  await page.route("**/find?*", (route) => route.abort());
  await field().fill("chen");
  await page.getByText("The search has failed").waitFor();
  assert.equal(await page.getByRole("option").count(), 0);
});
