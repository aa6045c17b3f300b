// Access management of a company through its pages, and employees who show their cards.

import assert from "node:assert/strict";
import { until } from "../demo.mjs";
import * as menu from "../menu.mjs";

export const WEEKDAYS = ["Mon", "Tue", "Wed", "Thu", "Fri"];
export const ALL_DAYS = [...WEEKDAYS, "Sat", "Sun", "Holidays"];

export class Staff {
  constructor(company) {
    this.company = company;
    this.page = company.operator;
  }

  async addDoor(id, title, profile) {
    await this.company.addDevice(id, title, profile);
    await this.company.addDevice(`${id}-reader`, `Reader at ${title}`, "card-reader", id);
  }

  // New people get no role. `meanings`: the fields of columns that are not guessed, by heading.
  async import(lines, meanings = {}) {
    const { page } = this;
    await page.follow("People", page.locator("nav"));
    await page.follow("Import people");
    await page.setInputFiles("#file", { name: "people.csv", mimeType: "text/csv", buffer: Buffer.from(lines.join("\n")) });
    await page.press("Read the file");
    await page.selectOption("#role", "");
    for (const [heading, field] of Object.entries(meanings)) await page.getByLabel(heading, { exact: true }).selectOption(field);
    const before = page.url();
    await page.press("Update the preview");
    await page.waitForURL((url) => url.href !== before);
    await page.save("import");
    await page.press(/^Import /);
    await this.saved();
  }

  async tab(name) {
    await menu.open(this.page, name);
  }

  async saved() {
    await this.page.locator(".banner.good, .banner.bad, .why").first().waitFor();
    assert.ok(await this.page.isVisible(".banner.good"), await this.page.innerText("main"));
  }

  // Replaces the first hours of the form.
  async fillHours(days, from, end) {
    for (const day of ALL_DAYS) await this.page.getByLabel(day, { exact: true }).first().setChecked(days.includes(day));
    await this.page.fill("[name='from.0']", from);
    await this.page.fill("[name='until.0']", end);
  }

  async addSchedule(title, days, from, end) {
    await this.tab("Schedules");
    await this.page.follow("New schedule");
    await this.page.fill("#title", title);
    await this.fillHours(days, from, end);
    await this.page.press("Save");
    await this.saved();
  }

  async addGroup(title, members) {
    await this.tab("Groups");
    await this.page.fill("#title", title);
    await this.page.press("Create the group");
    await this.page.follow(title, this.page.locator("main"));
    await this.page.fill("#names", members.join("; "));
    await this.page.press("Add to the group");
    await this.saved();
  }

  // `ticks`: the labels of who and where. Returns the text of the preview.
  async addRule(title, ticks, schedule) {
    await this.tab("Access rules");
    await this.page.follow("New rule");
    await this.page.fill("#title", title);
    for (const label of ticks) await this.page.getByLabel(label, { exact: true }).check();
    if (schedule) await this.page.selectOption("#schedule", { label: schedule });
    await this.page.press("Show what would change");
    const preview = await this.page.innerText("#preview");
    await this.page.save("rule");
    await this.page.press("Save");
    await this.saved();
    return preview;
  }

  // What the page says about a person at a door, at a local time.
  async verdict(door, name, at) {
    await this.page.open(`/access/doors/${door}`);
    await this.page.fill("#search", name);
    await this.page.fill("#at", at);
    await this.page.press("Search");
    await this.page.waitForURL(/search=/);
    return (await this.page.locator(".verdicts .state").allInnerTexts()).join() || "no rule";
  }

  // Shows a card until the page of the door has the `expected` line on top: a change takes a moment to reach the building. `guard` is at a
  // gateway of that building.
  async show(door, card, expected, guard = this.page) {
    const [lock, reader] = [this.company.devices[door], this.company.devices[`${door}-reader`]];
    let newest, openings;
    await until(`${door} decides ${expected}`, async () => {
      openings = lock.openings;
      await reader.event("presented", { card });
      await guard.open(`/doors/${door}`);
      [newest = ""] = await guard.locator("#passages li").allInnerTexts();
      return expected.test(newest);
    }).catch((error) => assert.fail(`${error.message}: ${newest}`));
    if (newest.includes("Refused")) assert.equal(lock.openings, openings);
  }

  async opens(door, card, name, guard) {
    const lock = this.company.devices[door];
    await lock.readyFor(card);
    const before = lock.openings;
    await this.show(door, card, new RegExp(`Admitted: ${name}`), guard);
    await until(`${door} opens`, async () => lock.openings > before);
    lock.openedAt.set(card, Date.now());
  }
}
