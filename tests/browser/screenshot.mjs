// Pictures that a journey leaves in target/screenshots, for people to look at.

import { errors } from "playwright-core";

const FOLDER = new URL("../../target/screenshots/", import.meta.url).pathname;

// On a busy machine, Chromium may not draw the page in time. The picture checks nothing, so the journey goes on without it.
export async function screenshot(page, name, { fullPage = true } = {}) {
  if (process.env.NO_SCREENSHOTS) return;
  try {
    await page.screenshot({ path: `${FOLDER}${name}.png`, fullPage });
  } catch (error) {
    if (!(error instanceof errors.TimeoutError)) throw error;
    console.log(`no screenshot ${name}: Chromium has not drawn it in time`);
  }
}
