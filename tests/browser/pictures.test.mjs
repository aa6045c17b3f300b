// Finds the subject of each picture of the manual in one demo. With `WRITE_DOCS=1`, it writes the pictures to gateway/docs/images; install
// the font Inter first. `PICTURES=desk,backups` takes only these.

import assert from "node:assert/strict";
import { readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { after, before, test } from "node:test";
import { enter } from "./company/processes.mjs";
import { FurnishedDemo } from "./furnished-demo.mjs";
import { withPalette } from "./palette-png.mjs";
import operators from "./pictures/operators.mjs";
import staff from "./pictures/staff.mjs";
import { WRITES_DOCS } from "./screenshot.mjs";

/**
 * A row of the tables in the folder `pictures`.
 * @typedef {object} Picture
 * @property {string} as The person of the demo who opens the page.
 * @property {string | ((demo: FurnishedDemo) => Promise<string>)} at The address of the page.
 * @property {(page: import("playwright-core").Page, demo: FurnishedDemo) => Promise<unknown>} [steps] What they do there.
 * @property {Record<string, unknown>} [values] What they then enter, by the name or the label of each control. Nothing is sent.
 * @property {string} [of] The selector of the element that the picture shows; default: `main`.
 * @property {number} [height] Pixels after which the picture is cut off.
 * @property {keyof SCREENS} [screen] Default: `desktop`.
 * @property {boolean} [last] Leaves something that would show in other pictures, such as an alarm.
 */

const MANUAL = new URL("../../gateway/docs/", import.meta.url);
// The program contains the manual with its pictures.
const PICTURE_LEN_MAX = 60_000;
const SCREENS = { desktop: { width: 1200, height: 900 }, tablet: { width: 960, height: 720 }, phone: { width: 390, height: 844 } };
const HEIGHT_DEFAULT = 640;
const MARGIN = 12;
// The rules and the monitor come with the first day. The others only fill lists and figures.
const HISTORY_DAYS = WRITES_DOCS ? 7 : 1;
const STEP_TIME_MAX = 20_000;
// emergency-screens.test.mjs and hospital-emergency.test.mjs take these.
const OF_EMERGENCIES = ["fire-employee", "fire-guard", "fire-warden", "start-emergency", "emergency-plan"];

/** @type {Record<string, Picture>} */
const PICTURES = { ...staff, ...operators };
const wanted = process.env.PICTURES?.split(",") ?? Object.keys(PICTURES);

/** @type {FurnishedDemo} */
let demo;
before(async () => {
  assert.deepEqual(wanted.filter((name) => !PICTURES[name]), [], "PICTURES has unknown names");
  demo = await FurnishedDemo.start({}, "wan", HISTORY_DAYS);
  await demo.furnish();
});
after(() => demo?.stop());

/**
 * Runs in the page: the part of the document that an element covers, without the empty space below its content.
 * @param {Element} element
 */
function measure(element) {
  const box = element.getBoundingClientRect();
  const isWholePage = element.matches("main");
  const bottom = isWholePage ? Math.max(...[...element.children].map((child) => child.getBoundingClientRect().bottom)) : box.bottom;
  return { x: box.x + scrollX, y: box.y + scrollY, width: box.width, height: bottom - box.y, isWholePage };
}

/**
 * @param {import("playwright-core").Page} page
 * @param {Record<string, unknown>} values
 */
async function fillIn(page, values) {
  await enter(page, values);
  await page.locator(":focus").evaluateAll((controls) => controls.forEach((control) => control.blur()));
  await page.evaluate(() => scrollTo(0, 0));
}

/**
 * @param {import("playwright-core").Page} page
 * @param {Picture} picture
 */
async function findClip(page, { of = "main", height = HEIGHT_DEFAULT }) {
  const element = page.locator(of).first();
  await element.waitFor();
  await page.evaluate(() => document.fonts.ready);
  const box = await element.evaluate(measure);
  const margin = box.isWholePage ? 0 : MARGIN;
  return {
    x: Math.max(box.x - margin, 0),
    y: Math.max(box.y - margin, 0),
    width: box.width + 2 * margin,
    height: Math.min(box.height + margin + MARGIN, height),
  };
}

for (const name of wanted.toSorted((one, other) => Number(PICTURES[one]?.last ?? false) - Number(PICTURES[other]?.last ?? false))) {
  test(`the picture ${name}`, async (context) => {
    const picture = PICTURES[name];
    const page = await demo.as(picture.as, { viewport: SCREENS[picture.screen ?? "desktop"] });
    context.after(() => page.context().close());
    page.setDefaultTimeout(STEP_TIME_MAX);
    const response = await page.open(typeof picture.at === "string" ? picture.at : await picture.at(demo));
    assert.equal(response.status(), 200);
    await picture.steps?.(page, demo);
    if (picture.values) await fillIn(page, picture.values);
    const clip = await findClip(page, picture);
    assert.ok(clip.width > 0 && clip.height > 0, JSON.stringify(clip));
    const file = new URL(`images/${name}.png`, MANUAL);
    if (WRITES_DOCS) writeFileSync(file, withPalette(await page.screenshot({ clip, fullPage: true, animations: "disabled" })));
    const { size } = statSync(file);
    assert.ok(size <= PICTURE_LEN_MAX, `${size} bytes`);
    assert.deepEqual(page.problems, []);
  });
}

test("the manual has these pictures and no others, and shows each", () => {
  const files = readdirSync(MANUAL, { recursive: true, encoding: "utf8" });
  const expected = [...Object.keys(staff), ...Object.keys(operators), ...OF_EMERGENCIES].map((name) => `images/${name}.png`);
  assert.deepEqual(files.filter((file) => file.endsWith(".png")).sort(), expected.sort());
  const pages = files.filter((file) => file.endsWith(".md")).map((file) => readFileSync(new URL(file, MANUAL), "utf8"));
  assert.deepEqual(expected.filter((picture) => !pages.some((text) => text.includes(picture))), []);
});
