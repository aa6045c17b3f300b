// Forms: Enter decides nothing, a live update cancels no answer, and a scanner works again and again.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { until } from "./demo.mjs";
import { screenshot } from "./screenshot.mjs";
import { Gateway } from "./single-gateway.mjs";

const OLGA = "olga@example.com";
const FLOWS = `
{ kind: site, name: soho, time_zone: America/New_York }
---
document: { dsl: '1.0.3', namespace: test, name: approve, version: '1.0.0' }
do: [ { ask: { call: human.approval, with: { to: 'user:${OLGA}', question: 'Admit Vera?' } } } ]
---
document: { dsl: '1.0.3', namespace: test, name: check, version: '1.0.0' }
do:
  - ask:
      call: human.task
      with:
        to: 'user:${OLGA}'
        title: Check the delivery
        form:
          type: object
          required: [ complete, dock, until ]
          properties:
            complete: { type: boolean, title: Everything is there }
            dock: { type: integer, enum: [ 1, 2 ] }
            until: { type: string, format: date-time }
            damage: { type: array, items: { enum: [ wet, torn ] } }
            pallets: { type: integer, minimum: 0, default: 0 }
---
document: { dsl: '1.0.3', namespace: test, name: issue, version: '1.0.0' }
do:
  - issue:
      call: credential.issue
      with: { holder: '\${ .holder }', kind: qr, validFrom: '2020-01-01T00:00:00Z', validUntil: '2099-01-01T00:00:00Z' }
      export: { as: . }
  - stay: { wait: { hours: 1 } }
`;

let gateway;
before(async () => {
  gateway = await Gateway.start();
  await gateway.api("/apply", FLOWS);
});
after(() => gateway?.stop());

async function start(flow) {
  const { instance } = await gateway.api("/instances", { flow });
  const item = await until("a work item", async () => (await gateway.api("/work-items")).find((item) => item.instance === instance));
  const output = () => until("the end of the flow", async () => (await gateway.api(`/instances/${instance}`)).output);
  return { item, output };
}

for (const javaScriptEnabled of [true, false]) {
  test(`Enter in the comment does not approve, ${javaScriptEnabled ? "with" : "without"} scripts`, async () => {
    const page = await gateway.as(OLGA, { javaScriptEnabled });
    for (const isLink of [true, false]) {
      const { item, output } = await start("test/approve");
      await page.goto(isLink ? (await gateway.api(`/work-items/${item.id}/link`, { person: OLGA })).path : `/my-work/${item.id}`);
      await page.fill("#comment", "Not today");
      await page.keyboard.press("Enter");
      await screenshot(page, isLink ? "approval-link" : "approval");
      await page.getByRole("button", { name: "Reject" }).click();
      const { choice, comment } = await output();
      assert.deepEqual({ choice, comment }, { choice: "reject", comment: "Not today" });
    }
  });
}

test("a live update does not cancel an answer whose response is slow", async () => {
  const page = await gateway.as(OLGA);
  const { item } = await start("test/approve");
  await page.goto(`/my-work/${item.id}`);
  const gone = page.waitForResponse(/done=work-gone/);
  await page.route(page.url(), async (route) => {
    if (route.request().method() !== "POST") return route.continue();
    const response = await route.fetch({ maxRedirects: 0 });
    await gone;
    // Time for the page to act on the update.
    await new Promise((resume) => setTimeout(resume, 500));
    await route.fulfill({ response });
  });
  await Promise.all([page.waitForURL(/done=/), page.getByRole("button", { name: "Approve" }).click()]);
  assert.match(page.url(), /done=work-completed/);
});

test("a required yes or no can be answered with no, and each answer has its type", async () => {
  const page = await gateway.as(OLGA, { javaScriptEnabled: false });
  const { item, output } = await start("test/check");
  await page.goto(`/my-work/${item.id}`);
  await page.getByLabel("No", { exact: true }).check();
  await page.getByLabel("Dock").selectOption("2");
  await page.getByLabel("Until").fill("2027-07-01T10:00");
  await page.getByLabel("Pallets").press("Enter");
  await page.getByLabel("torn").check();
  await screenshot(page, "task");
  await page.click("main button.primary");
  assert.deepEqual((await output()).answers, { complete: false, dock: 2, until: "2027-07-01T14:00:00Z", damage: ["torn"], pallets: 0 });
});

test("a scanner works for one pass after the other, whatever it sends after the code", async () => {
  const passes = [];
  for (const holder of ["Vera", "Victor"]) {
    const { instance } = await gateway.api("/instances", { flow: "test/issue", input: { holder } });
    const id = await until("a pass", async () => (await gateway.api(`/instances/${instance}`)).context.credentialId);
    passes.push({ holder, token: (await gateway.api(`/credentials/${id}/token`, {})).token });
  }
  const scan = async (page, keys, change = (token) => token) => {
    const { holder, token } = passes.reverse()[0];
    await page.keyboard.type(change(token));
    for (const key of keys) await page.keyboard.press(key);
    await page.locator(".scanned.good", { hasText: holder }).waitFor();
    await page.waitForLoadState();
  };
  for (const options of [{}, { isMobile: true, hasTouch: true }]) {
    const page = await gateway.as(OLGA, options);
    await page.goto("/scan");
    for (const keys of [["Enter"], ["Enter"], ["Tab"], ["Enter", "Enter"], ["Enter", "Control+j"], ["Control+j"]]) await scan(page, keys);
    await scan(page, ["Enter"], (token) => token.toLowerCase());
    await page.click("h1");
    await scan(page, ["Enter"]);
    await screenshot(page, "scan-result");
  }
  const plain = await gateway.as(OLGA, { javaScriptEnabled: false });
  await plain.goto("/scan");
  for (let count = 0; count < 2; count++) {
    await plain.locator("#code:focus").waitFor();
    await scan(plain, ["Enter"]);
  }
});
