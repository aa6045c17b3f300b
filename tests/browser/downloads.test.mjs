// A download saves the right file, or says why it saves none.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, before, test } from "node:test";
import { Gateway } from "./single-gateway.mjs";

let gateway;
before(async () => (gateway = await Gateway.start()));
after(() => gateway?.stop());

// The first two files come from pages, and the last one from the API.
for (const [address, name, content, missing] of [
  ["/people/olga@example.com?tab=details", /^personal-data\.json$/, /olga@example\.com/, "/devices/soho/nemo"],
  ["/reports", /\.csv$/, /,/, "/devices/soho/nemo"],
  ["/visits", /^visits\.csv$/, /host/i, "/api/v1/people/nemo"],
]) {
  test(`${address} saves its file, but neither an error nor the login page`, async (context) => {
    const page = await gateway.as("olga@example.com");
    context.after(() => page.context().close());
    const saved = [];
    page.on("download", (download) => saved.push(download));
    // A live update would restore the link, or lead to the login by itself.
    await page.route("**/live-page.js", (route) => route.abort());
    await page.goto(address);
    const link = page.locator("main a[download]").last();
    const href = await link.getAttribute("href");
    const click = (target) => link.evaluate((link, href) => Object.assign(link, { href }).click(), target);

    await click(missing);
    await page.getByRole("alert").getByText(/No file was saved: .*nemo/).waitFor();
    await page.context().setOffline(true);
    await click(href);
    await page.getByRole("alert").getByText("the connection was interrupted").waitFor();
    await page.context().setOffline(false);

    const [file] = await Promise.all([page.waitForEvent("download"), click(href)]);
    assert.match(file.suggestedFilename(), name);
    assert.match(readFileSync(await file.path(), "utf8"), content);
    assert.equal(await page.getByText("No file was saved").count(), 0);

    await page.context().clearCookies();
    await click(href);
    await page.waitForURL(/\/login/);
    assert.equal(saved.length, 1);
  });
}
