// Takes the pictures of the README and the manual in the demo. They go to target/screenshots, or with `WRITE_DOCS=1` to
// gateway/docs/images. For those, install the font Inter first.

import assert from "node:assert/strict";
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { after, before, test } from "node:test";
import { Demo, until } from "./demo.mjs";
import { withPalette } from "./palette-png.mjs";

const IMAGES = new URL("../../gateway/docs/images/", import.meta.url);
const FOLDER = process.env.WRITE_DOCS === "1" ? IMAGES : new URL("../../target/screenshots/", import.meta.url);
// The program contains the manual with its pictures.
const PICTURE_LEN_MAX = 90_000;
const WIDTH = 1280;
// The sidebar needs this much.
const HEIGHT_MIN = 520;
const MARGIN = 20;

// emergency-screens.test.mjs takes these.
const OF_EMERGENCIES = ["fire-employee.png", "fire-guard.png", "fire-warden.png", "start-emergency.png"];
// hospital-emergency.test.mjs takes this one.
const OF_PLAN = "emergency-plan.png";

// Each opens its page, and returns the element with which the picture ends.
const PICTURES = {
  "visit.png": async (page) => {
    await until("a visitor whose pass has opened a door", async () => {
      for (const visit of (await demo.api("/visits")).data) {
        await page.open(`/visits/${visit.id}`);
        const text = await page.locator("main").innerText();
        if (text.includes("In the building") && text.includes("Pass accepted at")) return true;
      }
      await page.waitForTimeout(2000);
    }, 180_000);
    return page.locator("main .visit-story");
  },
  // Last, because its alarm shows on every page.
  "doors.png": async (page) => {
    await demo.forceDoor();
    await page.open("/doors?site=plant");
    await page.locator("#plan .mark-alarm").waitFor();
    await until("the picture of the alarm", () => page.locator(".alarm-picture img").evaluate((image) => image.naturalWidth > 0));
    // Allows the sound, so that the bar has no button for that.
    await page.click("h1");
    return page.locator(".console");
  },
};

let demo;
before(async () => {
  mkdirSync(FOLDER, { recursive: true });
  demo = await Demo.start();
});
after(() => demo?.stop());

// The sidebar is as high as the window, so the window is fitted to the content.
async function fitWindow(page, last) {
  const box = await last.boundingBox();
  await page.setViewportSize({ width: WIDTH, height: Math.max(Math.ceil(box.y + box.height) + MARGIN, HEIGHT_MIN) });
}

for (const [name, open] of Object.entries(PICTURES)) {
  test(`the picture ${name}`, async () => {
    const page = await demo.as(name === "doors.png" ? "gus" : "rita");
    await fitWindow(page, await open(page));
    const account = await page.locator(".side a[href='/account']").boundingBox();
    assert.ok(account.y + account.height <= page.viewportSize().height, "the sidebar is cut off");
    const picture = withPalette(await page.screenshot({ animations: "disabled" }));
    writeFileSync(new URL(name, FOLDER), picture);
    assert.ok(picture.length <= PICTURE_LEN_MAX, `${picture.length} bytes`);
    assert.deepEqual(page.problems, []);
    await page.context().close();
  });
}

test("the manual has these pictures and no others", () => {
  const found = readdirSync(new URL("..", IMAGES), { recursive: true }).filter((file) => file.endsWith(".png"));
  assert.deepEqual(found.sort(), [...Object.keys(PICTURES), ...OF_EMERGENCIES, OF_PLAN].map((name) => `images/${name}`).sort());
});
