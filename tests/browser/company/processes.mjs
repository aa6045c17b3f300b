// What people do with processes: the set-up of roles, pools and owners, entries, and the work items that they cause.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { until } from "../demo.mjs";
import { edit } from "../edit.mjs";
import { read, textOf } from "./http.mjs";

function assertNoIsoDate(address, text) {
  assert.doesNotMatch(text, /\b\d{4}-\d\d-\d\d/, `${address} has a date that is not written for its reader`);
}

async function assertReadable(page) {
  assertNoIsoDate(page.url(), await page.innerText("main"));
}

// Reads a page over HTTP until `find` returns something for it.
async function readUntil(what, page, path, find) {
  let $;
  const isThere = async () => (($ = await read(page, path)), find($));
  const found = await until(what, isThere).catch((error) => assert.fail(`${error.message}\n${$ && textOf($("main"))}`));
  return { $, found };
}

// Presses a button, and waits for the page that confirms it.
export async function send(page, name) {
  await Promise.all([page.waitForEvent("load"), page.press(name, page.locator("main"))]);
  assert.match(page.url(), /done=/, await page.innerText("main"));
}

// By the label or the name of each control. `true` ticks a box, and an array several.
export async function enter(page, values) {
  for (const [name, value] of Object.entries(values)) {
    const field = page.locator(`main [name='${name}']`).or(page.locator("main").getByLabel(name)).first();
    if (Array.isArray(value)) for (const one of value) await page.check(`main [name^='${name}'][value='${one}']`);
    else if (value === true) await field.check();
    else if (await field.evaluate((element) => element.tagName === "SELECT")) await field.selectOption(value);
    else await field.fill(value);
  }
}

export async function addRole(page, title, allows) {
  await page.open("/settings/roles/new");
  await enter(page, { title, allows });
  await send(page, "Save");
}

// The page counts on from the first unit.
export async function addPool(page, title, site, first, count) {
  await page.open("/settings/parking/new");
  await enter(page, { title, site, "unit.0": first });
  for (let row = 1; row < count; row++) await page.locator("[data-add-row]").click();
  await send(page, "Save");
}

export async function addArea(page, title, doors) {
  await page.open("/settings/areas/new");
  await enter(page, { title, doors });
  await send(page, "Save");
}

// Opens the step that has a setting, and returns its controls.
export async function openSetting(page, name) {
  await page.locator("flow-settings:not([aria-busy])").waitFor({ state: "attached" });
  const controls = page.locator(`[name='value.${name}']`);
  if (!(await page.isVisible(`[data-setting='${name}']`))) await page.locator(`[data-settings~='${name}'] > summary`).first().click();
  return controls;
}

export async function useFlow(page, flow, site, values) {
  await page.open("/flows/library");
  await page.locator(`a[href='/flows/settings/spalla/${flow}'], a[href^='/flows/settings/spalla/${flow}?']`).first().click();
  await page.waitForURL(/flows\/settings/);
  // A company with one building has no switch.
  const tab = await page.locator(`#building-switch a[data-site='${site}']`).evaluateAll(([link]) => link?.href);
  if (tab) await page.goto(tab);
  for (const [name, value] of Object.entries(values)) {
    await openSetting(page, name);
    await enter(page, { [`value.${name}`]: value });
  }
  await page.save(`settings-${flow}`);
  await Promise.all([page.waitForEvent("load"), page.locator("main button.primary").first().click()]);
  assert.ok(await page.isVisible(".banner.good"), await page.innerText("main"));
}

// Applies the next version of a ready flow, in which each text of `changes` is replaced. Returns what the command prints.
export async function changeFlow(company, name, changes) {
  let text = await company.command("library", "show", `spalla/${name}`);
  for (const [old, changed] of changes) {
    assert.ok(text.includes(old), old);
    text = text.replace(old, () => changed);
  }
  writeFileSync(`${company.folder}/${name}.yaml`, text.replace(/(\n {2}version: '\d+\.\d+)\.0'/, "$1.1'"));
  return company.command("apply", "-f", `${name}.yaml`);
}

export async function setPhone(page, person, phone) {
  await page.open(`/people/${encodeURIComponent(person)}?tab=edit`);
  await page.fill("#phone", phone);
  await send(page, "Save");
}

export async function setOwner(page, register, owner) {
  await page.open("/settings/registers");
  await page.follow(register);
  await edit(page);
  await enter(page, { owner });
  await send(page, "Save");
}

// Returns the path of its page.
export async function addEntry(page, register, values) {
  await page.open(`/registers/${register}/new?site=plant`);
  await enter(page, values);
  await send(page, /^Add$/);
  return new URL(page.url()).pathname;
}

// Waits until the page of an entry has this stage or outcome in its heading. The browser stays where it is.
export async function reaches(page, entry, state) {
  const hasState = ($) => $(".entry-head .marks *").toArray().some((mark) => textOf($(mark)) === state);
  const { $ } = await readUntil(`the entry is at ${state}`, page, entry, hasState);
  $("details:not([open]) > :not(summary)").remove();
  assertNoIsoDate($.url, $("main *").contents().toArray().map((node) => node.data ?? "").join(" "));
}

// Opens the page of an entry when it has this stage or outcome.
export async function openEntry(page, entry, state) {
  await reaches(page, entry, state);
  await page.open(entry);
  await page.locator(".entry-head .marks").getByText(state, { exact: true }).waitFor();
  await assertReadable(page);
}

// The values on the page of an entry, by their titles.
export function values(page) {
  return page.locator("#values dt").evaluateAll((titles) => Object.fromEntries(titles.map((title) => [title.innerText, title.nextElementSibling.innerText])));
}

// The keys of the entries on a board, by stage; only stages that have some.
export async function board(page, register) {
  await page.open(`/registers/${register}`);
  await assertReadable(page);
  const keysOf = (stage) => [stage.querySelector("h2").textContent, [...stage.querySelectorAll(".entry-card > strong")].map((key) => key.textContent)];
  const stages = await Promise.all((await page.locator("section.stage:not(.is-empty)").all()).map((stage) => stage.evaluate(keysOf)));
  return Object.fromEntries(stages);
}

// The rows of the list that the page shows, each by the headings.
export async function rows(page) {
  await assertReadable(page);
  return page.locator("#entries tbody tr").evaluateAll((all) => {
    const headings = [...document.querySelectorAll("#entries thead th")].map((heading) => heading.textContent);
    return all.map((row) => Object.fromEntries([...row.cells].map((cell, at) => [headings[at], cell.innerText.trim()])));
  });
}

// Opens the work item whose title has all these parts.
export async function openWork(page, ...parts) {
  const fits = (text) => parts.every((part) => text.toLowerCase().includes(part.toLowerCase()));
  const link = ($) => $("#work a.item").filter((_, item) => fits(textOf($(item)))).attr("href");
  await page.open((await readUntil(`there is work: ${parts}`, page, "/my-work", link)).found);
  await assertReadable(page);
}

// Answers each line of a checklist with OK, except those in `notOk`.
export async function check(page, notOk = []) {
  for (const line of await page.locator("fieldset.checked-line").all()) {
    const isOk = !notOk.includes(await line.locator("legend").first().innerText());
    await line.getByLabel(isOk ? "OK" : "Not OK", { exact: true }).check();
  }
}
