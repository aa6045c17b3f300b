// Work on phones: a rota, a driver who signs without an account, and an inspection that finds a broken seal.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { test } from "node:test";
import { Company, PHONE } from "./company/company.mjs";
import { addTwilio, twilioService } from "./company/desk.mjs";

const RESOURCES = `
{ kind: role, name: stores, title: Stores, allows: [ approve ] }
---
document: { dsl: '1.0.3', namespace: mill, name: unloading, version: '1.0.0', title: Unloading, metadata: { spalla/scope: site } }
do:
  - rules:
      call: human.task
      with: { to: 'link:+4915123456789', title: Sign the site rules, ask: [ { name: signed, type: signature, title: Your signature, required: true } ] }
  - unload:
      call: human.task
      with:
        to: duty:stores
        title: Unload the lorry <A&B>
        show: [ { name: gross, type: number, unit: kg, title: Weight in, value: 38420 }, { name: signed, type: signature, value: '\${ .answers.signed }' } ]
        checks: [ { text: Seal intact, photo: true }, No pests ]
        continueIfNotOk: true
        ask: [ { name: temperature, type: number, unit: °C, required: true } ]
        due: PT1S
        callAfter: PT1S
        escalate: [ 'role:operator' ]`;

test("a driver signs by link, and whoever is on duty reports a broken seal with a photo", async (context) => {
  const company = await Company.start("work-items", ["hq"], {}, "\n[http_calls]\nallow_local = true\n");
  const twilio = await twilioService();
  context.after(() => Promise.all([company.stop(), twilio.stop()]));
  const olive = company.operator;
  writeFileSync(`${company.folder}/mill.yaml`, RESOURCES);
  await company.command("apply", "-f", "mill.yaml");
  await addTwilio(olive, company.sites.hq.url, twilio);
  const sam = await company.hire("hq", "Sam Stone", "sam", "stores", PHONE);
  writeFileSync(`${company.folder}/sam.yaml`, "{ kind: person, id: sam, name: Sam Stone, roles: [ stores ], contact: { phone: '+4915123450002' } }");
  await company.command("apply", "-f", "sam.yaml");

  await olive.open("/my-work");
  await olive.follow("On duty");
  await olive.follow("New rota");
  await olive.getByLabel("Role").selectOption({ label: "Stores" });
  for (const day of await olive.locator("[name='days.0']").all()) await day.check();
  for (const [name, text] of Object.entries({ "from.0": "07:00", "until.0": "07:00", "person.0.0": "Sam Stone" })) await olive.fill(`[name='${name}']`, text);
  await olive.save("rota");
  await olive.press("Save");
  await olive.waitForURL(/done=/);
  await olive.shows("Sam Stone");
  await olive.save("duty");

  const instance = (await company.command("instance", "start", "mill/unloading")).trim();
  const driver = await company.page("hq", PHONE);
  await driver.open((await twilio.next(/Sign the site rules/)).body.match(/\/a\/\S+/)[0]);
  await driver.getByRole("textbox", { name: "Your signature" }).fill("Dan Driver");
  await driver.getByRole("textbox", { name: "Your signature" }).blur();
  await driver.waitForFunction(() => document.querySelector("[name='field.signed']").value);
  await driver.save("driver");
  await driver.press("Done");
  await driver.getByText("Your answer is recorded").waitFor();

  const call = await twilio.next(/^<Response><Say [^<]+Unload the lorry &lt;A&amp;B&gt;\.<\/Say><\/Response>$/);
  assert.equal(call.to, "+4915123450002");
  await sam.open("/my-work");
  await sam.shows("Overdue since");
  await sam.save("list");
  await sam.follow("Unload the lorry");
  const line = (name) => sam.getByRole("group", { name });
  const photo = line("Seal intact").locator("[type=file]");
  await line("No pests").getByLabel("OK", { exact: true }).check();
  assert.equal(await photo.isVisible(), false);
  await line("Seal intact").getByLabel("Not OK").check();
  await sam.getByLabel("Temperature").fill("7,25");
  await sam.press("Done");
  await sam.getByText("needs a photo").waitFor();
  await photo.setInputFiles({ name: "seal.png", mimeType: "image/png", buffer: await sam.screenshot() });
  await sam.waitForFunction(() => document.querySelector("[name='field.0-photo']").value);
  await sam.save("inspection");
  await sam.press("Done");
  await sam.waitForURL(/done=work-completed/);

  await olive.open(`/audit?case=${instance}`);
  await olive.shows(/Seal intact: Not OK \(seal.*No pests: OK.*7\.25/);
  await olive.getByText("Seal intact: Not OK").click();
  await olive.waitForFunction(() => document.querySelector("details[open] img.attached")?.naturalWidth);
  await olive.save("record");
  assert.deepEqual(company.problems, []);
});
