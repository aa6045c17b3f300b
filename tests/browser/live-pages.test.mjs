// A page stays current without a reload, and nothing moves under a finger.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { until } from "./demo.mjs";
import { Gateway } from "./single-gateway.mjs";

let gateway;
before(async () => {
  gateway = await Gateway.start();
  await name("Door");
});
after(() => gateway?.stop());

const name = (title) => gateway.api("/apply", `{ kind: device, id: soho/door, profile: room-lock, title: ${title} }`);
const row = (page, title) => page.locator("#devices tr", { hasText: title });

// The clock of the page stands still, so that a touch stays recent on a slow machine too.
async function openDevices(context, query = "") {
  const page = await gateway.as("olga@example.com");
  context.after(() => page.context().close());
  await page.clock.setFixedTime(Date.now());
  await page.goto(`/devices${query}`);
  await settled(page);
  return page;
}

const settled = (page) => until("no request is under way", () => page.locator("live-page").evaluate((live) => live.heard && !live.loading));

async function touchList(page) {
  await page.hover("#devices tbody tr");
  await settled(page);
}

test("a change waits behind a button while its list is in use", async (context) => {
  const page = await openDevices(context);
  await touchList(page);
  const place = await page.locator("#devices").boundingBox();
  await name("Store");
  await page.locator(".waiting-changes").waitFor();
  assert.deepEqual(await page.locator("#devices").boundingBox(), place);
  assert.equal(await row(page, "Store").count(), 0);
  await page.click(".waiting-changes");
  await row(page, "Store").waitFor();
  // The group of the site can report the same change later than the mesh group.
  await page.locator("live-page").evaluate((live) => live.refresh(null));
  assert.equal(await page.locator(".waiting-changes").count(), 0);
});

test("a change that has waited is shown when the mouse rests", async (context) => {
  const page = await openDevices(context);
  await touchList(page);
  await name("Kitchen");
  await page.locator(".waiting-changes").waitFor();
  // The clock runs on. After a leap, the page would take itself for old and read everything.
  await page.clock.setSystemTime(await page.evaluate(() => Date.now()));
  await row(page, "Kitchen").waitFor();
});

for (const [query, title] of [["", "Archive"], ["?online=no", "Cellar"]]) {
  test(`what is saved in the side panel is shown at once in /devices${query}`, async (context) => {
    const page = await openDevices(context, query);
    await page.locator("#devices").getByRole("link", { name: "Edit" }).click();
    await page.fill("side-panel #title", title);
    await page.click("side-panel button.primary");
    await row(page, title).waitFor();
  });
}

for (const [failure, title, answer] of [["an error", "Garage", (route) => route.fulfill({ status: 503 })], ["no response", "Attic", (route) => route.abort()]]) {
  test(`a change is read again after ${failure}`, async (context) => {
    const page = await openDevices(context);
    let failedAt;
    // One change can cause several requests in a row.
    await page.route("**/devices", (route) => (Date.now() - (failedAt ??= Date.now()) < 1000 ? answer(route) : route.continue()));
    await name(title);
    await row(page, title).waitFor();
    assert.ok(failedAt);
  });
}

for (const [failure, answer] of [["fail", (route) => route.fulfill({ status: 502 })], ["hang", () => {}]]) {
  test(`a page says that it is old while its reads ${failure}, and keeps its buttons`, async (context) => {
    const page = await openDevices(context);
    const held = [];
    await page.route("**/devices", (route) => (held.push(route), answer(route)));
    await name(`Reads ${failure}`);
    await until("the page reads", async () => held.length > 0);
    await page.clock.setFixedTime(Date.now() + 60_000);
    const notice = page.getByText("No current data. As of");
    await notice.waitFor();
    assert.equal(await page.locator(".is-stale").count(), 0);
    await page.route("**/devices", (route) => route.continue());
    await Promise.allSettled(held.map((route) => route.continue()));
    await row(page, `Reads ${failure}`).waitFor();
    await notice.waitFor({ state: "hidden" });
  });
}

// Each way in which a page reads its changes: the address that it reads, how it is opened, and where it shows a change.
const readers = {
  "the side panel": ["/doors/soho/door", (page) => page.locator("side-panel").evaluate((panel) => panel.open("/doors/soho/door")), 'id="door-state"'],
  "the roll call": ["/muster/soho", (page) => page.goto("/muster/soho"), 'data-part="notes"'],
};
for (const [reader, [path, open, part]] of Object.entries(readers)) {
  test(`${reader} repeats a failed request, and polls for what no stream reports`, async (context) => {
    const page = await openDevices(context);
    await open(page);
    await settled(page);
    let [failedAt, version] = [undefined, 1];
    await page.route(`**${path}`, async (route) => {
      if (Date.now() - (failedAt ??= Date.now()) < 2000) return route.fulfill({ status: 503 });
      const response = await route.fetch();
      return route.fulfill({ response, body: (await response.text()).replace(part, `${part} data-poll data-version="${version}"`) });
    });
    await page.locator("live-page").evaluate((live) => live.refresh(null));
    await page.locator("[data-version='1']").waitFor({ state: "attached" });
    version = 2;
    await page.locator("[data-version='2']").waitFor({ state: "attached" });
    await page.unrouteAll({ behavior: "ignoreErrors" });
  });
}

test("the side panel does not cover the notice of a lost connection", async (context) => {
  const page = await openDevices(context);
  await page.locator("side-panel").evaluate((panel) => panel.open("/doors/soho/door"));
  await page.locator("live-page").evaluate((live) => live.stream.close());
  await page.clock.setFixedTime(Date.now() + 60_000);
  const notice = page.locator("live-page > .lost");
  await notice.waitFor();
  // A hover waits until nothing covers its target.
  await notice.evaluate((element) => (element.style.pointerEvents = "auto"));
  await notice.hover();
});
