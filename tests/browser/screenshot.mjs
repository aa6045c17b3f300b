// With `SCREENSHOTS=1`, journeys leave pictures in target/screenshots, for people to look at.

import { errors } from "playwright-core";

export const TAKES_SCREENSHOTS = process.env.SCREENSHOTS === "1";
export const WRITES_DOCS = process.env.WRITE_DOCS === "1";
const FOLDER = new URL("../../target/screenshots/", import.meta.url).pathname;

// On a busy machine, Chromium may not draw the page in time. The picture checks nothing, so the journey goes on without it.
export async function screenshot(page, name, { fullPage = true } = {}) {
  if (!TAKES_SCREENSHOTS) return;
  try {
    await page.screenshot({ path: `${FOLDER}${name}.png`, fullPage, animations: "disabled" });
  } catch (error) {
    if (!(error instanceof errors.TimeoutError)) throw error;
    console.log(`no screenshot ${name}: Chromium has not drawn it in time`);
  }
}
