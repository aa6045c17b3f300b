// The control of each type of field, on a phone: by a link without a login, with a photo, a signature and a file.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { PNG } from "pngjs";
import { until } from "./demo.mjs";
import { screenshot } from "./screenshot.mjs";
import { Gateway } from "./single-gateway.mjs";

const PHONE = { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true };
const FLOW = `
document: { dsl: '1.0.3', namespace: it, name: goods, version: '1.0.0' }
do:
  - check:
      call: human.task
      with:
        to: 'user:olga@example.com'
        title: Check the goods
        form:
          type: object
          required: [ plate, gross, seal, signed ]
          properties:
            plate: { type: string, format: plate }
            gross: { type: number }
            seal: { type: object, format: photo }
            signed: { type: object, format: signature }
            note: { type: object, format: file }
            insured: { type: string, format: date }
            slot: { type: object, format: period }
            damages: { type: array, items: { type: object, properties: { what: { type: string }, picture: { type: object, format: photo } } } }
`;
const photo = (width, height) => ({ name: "IMG_1.png", mimeType: "image/png", buffer: PNG.sync.write(new PNG({ width, height })) });

let gateway;
before(async () => {
  gateway = await Gateway.start();
  await gateway.api("/apply", FLOW);
});
after(() => gateway?.stop());

async function ask() {
  const { instance } = await gateway.api("/instances", { flow: "it/goods", input: {} });
  const item = await until("the flow asks", async () => (await gateway.api(`/work-items?instance=${instance}`))[0]);
  const answers = () => until("the flow ends", async () => (await gateway.api(`/instances/${instance}`)).output?.answers);
  return { item, answers };
}

test("a form by link takes a photo and a drawn signature, and loses neither when a number is refused", async () => {
  const { item, answers } = await ask();
  const page = await gateway.page(PHONE);
  await page.goto((await gateway.api(`/work-items/${item.id}/link`, {})).path);
  await page.getByLabel("Plate").fill("mu-l 305");
  await page.getByLabel("Gross").fill("18.400");
  await page.getByLabel("Insured").fill("2027-12-31");
  await page.getByLabel("From").fill("2027-03-31T08:00");
  await page.getByLabel("Until").fill("2027-03-31T12:00");
  await page.getByLabel("Seal").setInputFiles({ name: "seal.jpg", mimeType: "image/jpeg", buffer: Buffer.from("no picture") });
  await page.getByText("This is not a picture").waitFor();
  await page.getByLabel("Seal").setInputFiles(photo(2000, 1000));
  await page.getByLabel("Note").setInputFiles({ name: "note.pdf", mimeType: "application/pdf", buffer: Buffer.alloc(5 << 20) });
  await page.getByText("This file is too large").waitFor();
  await page.getByLabel("Note").setInputFiles({ name: "note.pdf", mimeType: "application/pdf", buffer: Buffer.from("%PDF-1.7") });
  await page.locator("[name='field.damages.what.0']").fill("Dent");
  await page.locator("#field-damages input[type=file]").setInputFiles(photo(30, 20));
  await page.getByRole("button", { name: "Add a row" }).click();
  assert.equal(await page.locator("[name='field.damages.picture.1']").inputValue(), "");
  assert.equal(await page.getByLabel("Signed").evaluate((input) => input.validationMessage), "Please fill this in.");

  const pad = page.getByRole("img", { name: "Box for your signature" });
  await pad.scrollIntoViewIfNeeded();
  const { x, y } = await pad.boundingBox();
  await page.mouse.move(x + 20, y + 60);
  await page.mouse.down();
  for (const step of [1, 2, 3, 4]) await page.mouse.move(x + 20 + 40 * step, y + (step % 2 ? 20 : 70));
  await page.mouse.up();
  await screenshot(page, "fields-phone");
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), PHONE.viewport.width);
  // At once: the form waits for the upload.
  await page.getByRole("button", { name: "Done" }).click();

  await page.locator("#field-gross-hint").getByText("thousands or decimals").waitFor();
  await page.getByLabel("Gross").fill("18 400,5");
  await page.getByRole("button", { name: "Done" }).click();
  const { seal, signed, note, damages, ...others } = await answers();
  const slot = { from: "2027-03-31T08:00:00.000Z", until: "2027-03-31T12:00:00.000Z" };
  assert.deepEqual(others, { plate: "MU-L 305", gross: 18400.5, insured: "2027-12-31", slot });
  const types = [seal, signed, note, ...damages.map(({ picture }) => picture)].map(({ type }) => type);
  assert.deepEqual(types, ["image/jpeg", "image/png", "application/pdf", "image/jpeg"]);

  const olga = await gateway.as("olga@example.com");
  const drawn = PNG.sync.read(await (await olga.request.get(`/api/v1/attachments/${signed.file}`)).body());
  assert.ok(drawn.data.filter((value) => value < 100).length > 1000, "the signature has ink");
  const size = async (address) => (({ width, height }) => [width, height])(await createImageBitmap(await (await fetch(address)).blob()));
  assert.deepEqual(await olga.evaluate(size, `/api/v1/attachments/${seal.file}`), [1600, 800]);
});

test("somebody who cannot draw types their signature, also in the side panel", async () => {
  const { item, answers } = await ask();
  const page = await gateway.as("olga@example.com");
  await page.goto("/my-work");
  await page.locator(`main a[href^="/my-work/${item.id}"]`).first().click();
  await page.getByLabel("Plate").fill("M 1");
  await page.getByLabel("Gross").fill("-20");
  await page.waitForFunction(() => customElements.get("attachment-field"));
  await page.getByLabel("Seal").setInputFiles(photo(30, 20));
  await page.getByLabel("Signed").fill("Olga Operator");
  await page.getByRole("button", { name: "Done" }).click();
  const { gross, signed } = await answers();
  assert.deepEqual([gross, signed.type], [-20, "image/png"]);
});
