// Monitors, the sensors that they read, and the rota of the team that they send.

import { readFileSync } from "node:fs";
import { until } from "../demo.mjs";
import { send } from "./processes.mjs";
import * as menu from "../menu.mjs";

export const MINUTE = 60_000;
const REPORT_INTERVAL = 2_000;

// For what takes a minute of the clock, such as a kept reading. It looks rarely, and so leaves the processor to other tests.
export function withinMinutes(what, check) {
  return until(what, check, 2 * MINUTE, 2_000);
}

// Repeats the readings of a device, as its firmware does.
export class Sensor {
  readings = {};

  constructor(device) {
    this.device = device;
    this.timer = setInterval(() => this.#publish().catch(() => {}), REPORT_INTERVAL).unref();
  }

  // Returns when the gateway has them. They replace all earlier readings, so without any the sensor is silent.
  reports(readings = {}) {
    this.readings = readings;
    return this.#publish();
  }

  // What it measures without a connection is lost.
  async #publish() {
    const { client, id } = this.device;
    if (!client.connected) return;
    for (const [property, value] of Object.entries(this.readings)) await client.publishAsync(`spalla/v1/${id}/state/${property}`, JSON.stringify({ value }), { qos: 1 });
  }
}

// Each row of `when` has the labels of a reading and a comparison, and a value. `choices` are by the ids of their lists.
export async function addMonitor(page, title, when, choices) {
  await menu.open(page, "Monitors");
  await page.follow("New monitor");
  await page.fill("#title", title);
  for (const [row, [reading, is, value]] of when.entries()) {
    await page.selectOption(`[name='reading.${row}']`, { label: reading });
    await page.selectOption(`[name='is.${row}']`, { label: is });
    await page.fill(`[name='value.${row}']`, value);
  }
  for (const [id, value] of Object.entries(choices)) await page.selectOption(`#${id}`, value);
  await page.save("monitor-form");
  await send(page, "Save");
}

// Each shift is `[from, until, name]`, on all days.
export async function addRota(page, role, shifts) {
  await page.open("/my-work");
  await page.follow("On duty");
  await page.follow("New rota");
  await page.getByLabel("Role").selectOption({ label: role });
  for (const [row, [begin, end, name]] of shifts.entries()) {
    if (!(await page.isVisible(`[name='from.${row}']`))) await Promise.all([page.waitForEvent("load"), page.locator("button[value=more]").click()]);
    for (const day of await page.locator(`[name='days.${row}']`).all()) await day.check();
    for (const [field, text] of Object.entries({ [`from.${row}`]: begin, [`until.${row}`]: end, [`person.${row}.0`]: name })) await page.fill(`[name='${field}']`, text);
  }
  await send(page, "Save");
}

// The text of the file for an inspector, from the page of a monitor.
export async function exportReadings(page) {
  const [download] = await Promise.all([page.waitForEvent("download"), page.follow("Export")]);
  return readFileSync(await download.path(), "utf8");
}
