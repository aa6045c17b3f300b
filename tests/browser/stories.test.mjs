// The demo as a newcomer sees it: a month of history, three stories that end with their proof, and a process that its owner changes.
// With WRITE_DOCS=1, it writes the pictures of the README.

import assert from "node:assert/strict";
import { statSync, writeFileSync } from "node:fs";
import { after, before, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { Demo, until } from "./demo.mjs";
import { animate, withPalette } from "./palette-png.mjs";
import { screenshot, TAKES_SCREENSHOTS, WRITES_DOCS } from "./screenshot.mjs";

/** @typedef {import("playwright-core").Page} Page */

// All of `gateway/docs` is part of the program, which does not show these pictures.
const IMAGES = new URL("../../.github/images/", import.meta.url);
const HISTORY_DAYS = 30;
const DAY = 86_400_000;
const STEP_TIME_MAX = 120_000;
const PICTURE_SIZE_MAX = 1_000_000;
// The screens of a story follow a step by their own streams.
const SETTLE_TIME = 2_500;
const PROOF = /^[1-9]\d* steps, [1-9]\d* systems, \d+ s without a network, nothing lost\.$/;

/** @type {Demo} */
let demo;
/** @type {Page} Opened while the demo starts. */
let early;

before(async () => {
  demo = await Demo.start({}, "wan", HISTORY_DAYS, async (/** @type {Demo} */ starting) => {
    early = await starting.page();
    early.setDefaultTimeout(2 * STEP_TIME_MAX);
    await early.goto(starting.address);
    await early.getByRole("status").getByText(`working through the last ${HISTORY_DAYS} days`).waitFor();
    await early.locator("progress[value]").waitFor();
    await screenshot(early, "demo-starting");
  });
});
after(() => demo?.stop());

/**
 * @param {string} name
 * @param {() => Promise<Buffer>} draw Is called only with `WRITE_DOCS=1`.
 */
async function writePicture(name, draw) {
  const file = new URL(`${name}.png`, IMAGES);
  if (WRITES_DOCS) writeFileSync(file, await draw());
  const { size } = statSync(file);
  assert.ok(size < PICTURE_SIZE_MAX, `${name} has ${size} bytes`);
}

/** @param {string} link Its words on the start page. */
async function openStory(link) {
  const page = await demo.page({ viewport: { width: 1360, height: 760 } });
  page.setDefaultTimeout(STEP_TIME_MAX);
  await page.goto(demo.address);
  await page.getByRole("link", { name: link }).click();
  await page.locator("[data-step]").first().waitFor();
  return page;
}

/**
 * Presses each button, and returns the entries of the strip.
 * @param {Page} page
 * @param {(step: string) => Promise<void>} [afterStep]
 */
async function play(page, afterStep) {
  for (const button of await page.locator("[data-step]").all()) {
    const step = (await button.getAttribute("data-step")) ?? "";
    const [response] = await Promise.all([page.waitForResponse((own) => own.url().endsWith(`/steps/${step}`)), button.click()]);
    assert.ok(response.ok(), `${step}: ${response.ok() || (await response.text())}`);
    await page.locator(`.done[data-step=${step}]`).waitFor();
    await afterStep?.(step);
  }
  await page.locator(".proof").waitFor();
  assert.match(await page.innerText(".proof b"), PROOF);
  assert.match(await page.innerText(".proof span"), /verified/);
  return (await page.locator(".strip li").allInnerTexts()).map((text) => text.replace("\n", ": "));
}

/** @param {string} path */
const readAtPlant = async (path) => (await demo.api(path, undefined, undefined, ["plant"])).data;

test("a page that was opened during the start becomes the start page", async () => {
  await early.getByRole("link", { name: "Follow a visitor" }).waitFor();
  await early.context().close();
});

test("the cold store has a month without gaps, and one excursion where its curve is above the limit", async () => {
  const [from, end] = [Date.now() - (HISTORY_DAYS - 1) * DAY, Date.now() - 3_600_000].map((time) => new Date(time).toISOString());
  const { curves, excursions } = await readAtPlant(`/monitors/plant/cold-store/curves?from=${from}&until=${end}`);
  /** @type {{at: string, max: number, missing: number}[]} */
  const slices = curves[0].slices;
  assert.deepEqual(slices.filter(({ missing }) => missing > 5), []);
  assert.equal(excursions.length, 1);
  const distances = slices.filter(({ max }) => max > 8).map(({ at }) => Math.abs(Date.parse(at) - Date.parse(excursions[0].from)));
  assert.ok(distances.length > 0 && distances.every((distance) => distance < DAY / 8), String(distances));
  const page = await demo.page();
  await page.goto(`${demo.address}/seat/olga@plant?/monitors/plant/cold-store`);
  await page.getByRole("link", { name: "30 days" }).click();
  await page.waitForURL(/days=30/);
  if (TAKES_SCREENSHOTS) await sleep(SETTLE_TIME);
  await screenshot(page, "demo-cold-store");
  await page.context().close();
});

test("the company has a month of history that verifies, and no problem", async () => {
  const [first] = (await demo.api("/audit?after=0&limit=1")).data;
  assert.equal(Math.round((Date.now() - first.at) / DAY), HISTORY_DAYS);
  assert.equal((await demo.api("/audit/verify")).data.result, "verified");
  const closed = (await demo.api("/registers/lorry/entries?site=plant&state=closed")).data;
  assert.ok(closed.length >= 10, `${closed.length} lorries`);
  const mailbox = await demo.page();
  await mailbox.goto(`${demo.address}/mailbox.html`);
  await mailbox.locator("summary", { hasText: "@example." }).first().waitFor();
  await demo.assertCalm();
});

test("a visitor parks, enters and leaves while her building is cut off, and can come again", async () => {
  const page = await openStory("Follow a visitor");
  /** @type {{file: Buffer, seconds: number}[]} */
  const frames = [];
  const strip = await play(page, async (step) => {
    if (step === "leave") assert.ok((await demo.state()).buildings.hq.is_cut_off);
    if (!WRITES_DOCS) return;
    await sleep(SETTLE_TIME);
    frames.push({ file: await page.screenshot(), seconds: step === "proof" ? 5 : 2.5 });
  });
  const doors = ["Car park barrier", "Turnstile 1", "Stairs (Hikvision)", "Meeting room Orion", "Turnstile 2"];
  assert.deepEqual(strip.filter((entry) => entry.endsWith(": opened")), doors.map((door) => `${door}: opened`));
  assert.ok(strip.includes("Hikvision: deleted the pass"), String(strip));
  const visit = await demo.api(`/visits/${(await demo.story("visitor")).view.visit.id}`);
  assert.deepEqual([visit.data.state, visit.data.journey.pass], ["gone", null]);
  assert.match(await page.innerText(".proof b"), new RegExp(`^${visit.steps.length} steps, 5 systems`));
  await writePicture("visit-cut-off", async () => animate(frames));
  assert.deepEqual((await play(page)).toSorted(), strip.toSorted());
  await demo.assertCalm();
  await page.context().close();
});

test("a lorry goes through camera, scale, ERP and ticket", async () => {
  const page = await openStory("Follow a lorry");
  const strip = await play(page);
  const answers = ["ERP system: has the order", "ERP system: booked the goods", "Service desk: opened a ticket"];
  for (const entry of [...answers, "Goods gate, in: opened", "Goods gate, out: opened"]) assert.ok(strip.includes(entry), String(strip));
  assert.deepEqual((await play(page)).toSorted(), strip.toSorted());
  await demo.assertCalm();
  await page.context().close();
});

test("a lorry that is abandoned at any step leaves no driver inside, no dock taken and no work", async () => {
  const left = async () => ({
    visitors: (await readAtPlant("/visits?site=plant&state=waiting,inside,away")).length,
    work: (await readAtPlant("/work-items?site=plant")).length,
    docks: (await readAtPlant("/pools/plant-docks")).usage.in_use,
    lorries: (await readAtPlant("/registers/lorry/entries?site=plant&state=open")).length,
  });
  const atFirst = await left();
  const steps = ["book", "cut", "arrive", "sign", "weigh", "unload", "leave"];
  for (const last of ["book", "arrive", "sign", "weigh", "unload", "leave"]) {
    for (const step of steps.slice(0, steps.indexOf(last) + 1)) await demo.press("lorry", step);
    await demo.press("visitor", "invite");
    await until("nothing is left", async () => isDeepStrictEqual(await left(), atFirst)).catch(() => {});
    assert.deepEqual(await left(), atFirst, last);
  }
  await demo.assertCalm();
});

test("a fire releases the doors, and ends with a roll call and the all-clear", async () => {
  const page = await openStory("Follow a fire");
  const strip = await play(page);
  for (const entry of ["Office: released", "Office: locked again"]) assert.ok(strip.includes(entry), String(strip));
  assert.equal((await play(page)).length, strip.length);
  assert.equal((await demo.api("/muster/plant")).data.started_at, null);
  await demo.assertCalm();
  await page.context().close();
});

test("the owner of a process adds a step in the builder, and the next entry has it", async () => {
  const start = await demo.page({ viewport: { width: 1200, height: 680 } });
  await start.goto(demo.address);
  /** @type {[Page, void]} */
  const [page] = await Promise.all([start.context().waitForEvent("page"), start.getByRole("link", { name: "Change a process" }).click()]);
  await page.locator("flow-builder:not([aria-busy])").waitFor();
  await page.getByRole("button", { name: "Add before “Inspect the instrument”" }).click();
  await page.locator("dialog[open]").getByRole("button", { name: "Ask somebody" }).click();
  const form = page.locator(".builder-panel");
  await form.getByLabel("What to do", { exact: true }).fill("Take a photo of the damage");
  await form.getByLabel("Who", { exact: true }).selectOption({ label: "Workshop" });
  await writePicture("process-builder", async () => {
    await sleep(SETTLE_TIME);
    await page.locator(".flow-bar").evaluate((bar) => scrollBy(0, bar.getBoundingClientRect().top - 16));
    return withPalette(await page.screenshot());
  });
  await page.locator("button[name=deploy]").click();
  await page.waitForURL(/done=flow-deployed/);

  const seat = new URL(page.url()).origin;
  await page.goto(`${seat}/registers/repair`);
  await writePicture("process-board", async () => withPalette(await page.screenshot()));
  await page.goto(`${seat}/registers/repair/new?site=hq`);
  await page.getByLabel("Serial number").fill("HO-9000");
  await page.locator("main button.primary").click();
  await page.waitForURL(/done=entry-added/);
  await page.goto(`${seat}/my-work`);
  await page.getByText("Take a photo of the damage (HO-9000)").waitFor();

  await start.goto(demo.address + (await start.getByRole("link", { name: "Change a process" }).getAttribute("href")));
  await start.locator("flow-builder:not([aria-busy])").getByText("Take a photo of the damage").first().waitFor();
});
