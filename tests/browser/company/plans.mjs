// How an operator sets up fire inputs and emergency plans.

import { until } from "../demo.mjs";
import { edit } from "../edit.mjs";
import { Device } from "./devices.mjs";
import { enter, send } from "./processes.mjs";

/**
 * Adds a normally open contact on a Shelly in the step of the set-up, as the device `SITE/fire-panel`.
 * @param {import("./company.mjs").Company} company
 * @param {string} site
 */
export async function addFireInput(company, site) {
  const [page, id, profile] = [company.operator, `${site}/fire-panel`, "shelly-fire-input"];
  await page.open("/setup/fire");
  const form = page.locator(`form:has([name=site][value='${site}'])`);
  await form.getByLabel("Fire panel contact on a Shelly input").check();
  await page.press("Add the fire alarm panel", form);
  await page.getByLabel("Contact of the panel").selectOption({ label: "Normally open: closes in a fire" });
  await page.press("Add the device");
  const password = await page.locator("dl.facts code").nth(1).textContent();
  company.devices[id] = await until(`${id} connects`, () => Device.connect({ id, profile, password, port: company.sites[site].mqtt }));
}

/**
 * Sets up the plan `fire` of a building that has a panel.
 * @param {import("./company.mjs").Company} company
 * @param {string} site
 * @param {string} musterPoint
 */
export async function setUpFire(company, site, musterPoint) {
  const page = company.operator;
  await page.open("/setup/fire");
  const form = page.locator(`form:has([name=site][value='${site}'])`);
  await form.getByLabel("Muster point").fill(musterPoint);
  await Promise.all([page.waitForEvent("load"), page.press("Set up the plan for a fire", form)]);
  await page.locator(".banner.good").waitFor();
}

/**
 * Fills in the form of a plan, without saving it. A value of a list can be `{ label }`.
 * @param {any} page
 * @param {Record<string, unknown>} values
 * @param {string} [name] Of the plan to change.
 */
export async function enterPlan(page, values, name) {
  await page.open(name ? `/settings/emergency-plans/edit?name=${encodeURIComponent(name)}` : "/settings/emergency-plans/new");
  await edit(page);
  for (const part of await page.locator("form.sections > details:not([open]) > summary").elementHandles()) await part.click();
  await enter(page, values);
}

/**
 * @param {any} page
 * @param {Record<string, unknown>} values
 * @param {string} [name] Of the plan to change.
 */
export async function savePlan(page, values, name) {
  await enterPlan(page, values, name);
  await send(page, "Save");
}
