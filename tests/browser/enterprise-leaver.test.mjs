// Three buildings with people from an HRMS and an identity provider at once: a dismissal, a faulty answer of the HRMS, and a rehire.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { after, afterEach, before, test } from "node:test";
import { Company } from "./company/company.mjs";
import { Staff } from "./company/staff.mjs";
import { until } from "./demo.mjs";

const SITES = ["tower", "works", "depot"];
const DANA = "dana@enterprise.example";
const TIME = 90_000;
const EMPLOYEES = [[DANA, "Dana Dunn"], ...Array.from({ length: 9 }, (_, at) => [`clerk${at}@enterprise.example`, `Clerk ${at}`])];
const dismissed = new Set();
let company, staff, page, hrms, token, dana;

before(async () => {
  hrms = createServer((request, response) => {
    if (request.headers.authorization !== "Bearer test") return void response.writeHead(401).end();
    const Resources = EMPLOYEES.map(([userName, displayName]) => ({ userName, displayName, active: !dismissed.has(userName) }));
    response.setHeader("content-type", "application/scim+json");
    response.end(JSON.stringify({ totalResults: Resources.length, startIndex: 1, itemsPerPage: Resources.length, Resources }));
  });
  await once(hrms.listen(0, "127.0.0.1"), "listening");
  company = await Company.start("enterprise-leaver", SITES, {}, "\n[http_calls]\nallow_local = true\n");
  [staff, page] = [new Staff(company), company.operator];
  for (const site of SITES) {
    await staff.addDoor(`${site}/entrance`, `Entrance of the ${site}`, "shelly-strike");
  }
  dana = await company.hire("works", "Dana", DANA, "guard");
  await staff.import(["Work Email,Card No", `${DANA},7001`]);
  await staff.addGroup("Employees", [DANA]);
  await staff.addRule("All entrances", ["Employees", ...SITES.map((site) => `Entrance of the ${site}`)]);
  await page.open("/connections/new?connector=scim");
  for (const [name, value] of [["parameter-url", `http://127.0.0.1:${hrms.address().port}`], ["secret-token", "test"]]) {
    await page.fill(`[name='${name}']`, value);
  }
  await page.check("[name='feed-people']");
  await page.locator("form[action='/connections'] button.primary").click();
  await page.shows("10 records", TIME);
  ({ token } = JSON.parse(await company.command("token", "create", "entra", "--allow", "people", "--service", "--json")));
});
after(async () => (await company?.stop(), hrms?.close()));
afterEach(() => assert.deepEqual(company.problems.splice(0), []));

// The identity provider changes Dana. Returns the user.
async function provide(value) {
  const response = await fetch(`${company.sites.works.url}/scim/v2/Users/${DANA}`, {
    method: "PATCH",
    headers: { authorization: `Bearer ${token}`, "content-type": "application/scim+json" },
    body: JSON.stringify({ Operations: [{ op: "replace", value }] }),
  });
  assert.equal(response.status, 200);
  return response.json();
}

async function readHrms() {
  const button = page.getByRole("button", { name: "Read now" });
  await until("the last run has ended", async () => (await page.open("/connections/hrms"), button.isEnabled()), TIME);
  await button.click();
  await page.waitForURL(/done=/);
}

test("a dismissal in the HRMS ends every access, and the person's page shows which building has confirmed it", async () => {
  await provide({ phoneNumbers: [{ value: "+44 20 1" }] });
  await page.open(`/people/${DANA}?tab=details`);
  const sources = await page.innerText("#sources");
  for (const line of [/Dana Dunn\s+connection hrms/, /\+44 20 1\s+identity provider/, /7001\s+form, file or import/, /Employees\s+by hand/]) {
    assert.match(sources, line);
  }
  for (const site of SITES) await staff.opens(`${site}/entrance`, "7001", "Dana Dunn");
  company.cut("depot");
  try {
    dismissed.add(DANA);
    await until("the HRMS is read", async () => (await readHrms(), true), TIME);
    await page.open(`/people/${DANA}`);
    await page.shows("Deactivated: connection hrms", TIME);
    await page.shows(/Confirmed.*tower.*works/i, TIME);
    assert.match(await page.innerText("#revocations .banner.warn"), /depot/i);
    await page.save("dismissed");
  } finally {
    company.cut("depot", false);
  }
  await until("the depot has confirmed", async () => (await page.reload(), !(await page.isVisible("#revocations .banner.warn"))), TIME);
  await dana.open("/");
  assert.equal(new URL(dana.url()).pathname, "/login");

  // Neither the identity provider nor an old list knows of it.
  assert.equal((await provide({ active: true })).active, false);
  await staff.import(["Work Email,Status", `${DANA},Active`]);
  const openings = company.openings;
  for (const site of SITES) await staff.show(`${site}/entrance`, "7001", /Refused: Dana Dunn · 7001\s+The person is deactivated/);
  assert.deepEqual(company.openings, openings);
});

test("an answer that dismisses everybody asks first, and a rehire in the HRMS opens the doors again", async () => {
  for (const [id] of EMPLOYEES) dismissed.add(id);
  await readHrms();
  await page.shows("People whom the other system reports as deactivated: 9", TIME);
  await page.save("question");
  await page.open("/people/clerk0@enterprise.example");
  assert.match(await page.innerText("#person-state"), /Active/);
  dismissed.clear();
  await readHrms();
  await until("the question is gone", async () => (await page.reload(), !(await page.isVisible("form[action$='/confirm']"))), TIME);
  await staff.opens("tower/entrance", "7001", "Dana Dunn");
});

test("a building that is cut off cannot deactivate, says so, and blocks the person instead", async () => {
  const olive = await company.logIn("depot", "olive@operator.example");
  await staff.opens("depot/entrance", "7001", "Dana Dunn", olive);
  company.cut("depot");
  try {
    await olive.open(`/people/${DANA}`);
    await Promise.all([olive.waitForURL(/shown=/, { timeout: TIME }), olive.locator("form[action$='/leave']").evaluate((form) => form.submit())]);
    assert.match(await olive.innerText("main"), /The person may still have access/);
    await olive.save("cut-off");
    await olive.press("Stop access…");
    await olive.fill("#block_reason", "Dismissed");
    await olive.locator("form[action='/blocks'] button").click();
    await olive.waitForURL(/done=/);
    await staff.show("depot/entrance", "7001", /Refused: Dana Dunn/, olive);
  } finally {
    company.cut("depot", false);
  }
});
