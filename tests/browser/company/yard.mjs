// The gate, the weighbridge and the docks of a plant, and a lorry on its way through them.

import assert from "node:assert/strict";
import { PNG } from "pngjs";
import { until } from "../demo.mjs";
import { localTime } from "./company.mjs";
import { addEntry, check, openEntry, openWork, reaches, send } from "./processes.mjs";

export const ZONE = "Europe/Berlin";
export const [CAMERA, SCALE, WAY_IN, WAY_OUT] = ["camera", "weighbridge", "barrier-in", "barrier-out"].map((name) => `plant/${name}`);
const EMPTY_KG = 14_000;

function photo() {
  const picture = new PNG({ width: 320, height: 240 });
  picture.data.fill(Buffer.from([200, 60, 40, 255]));
  return { name: "seal.png", mimeType: "image/png", buffer: PNG.sync.write(picture) };
}

export class Yard {
  lorries = [];
  // How often each barrier should have opened.
  passages = {};

  // `stores` and `phone` are browsers: that of the stores, and one without a login, which stands for the phone of each driver.
  constructor(parts) {
    Object.assign(this, parts);
  }

  // A lorry with an order in the ERP system. Spalla does not know it yet.
  lorry(plate, driver, tonnes = 24) {
    const phone = `+49151234567${String(this.lorries.length).padStart(2, "0")}`;
    this.lorries.push(Object.assign(new Lorry(), { yard: this, plate, driver, phone, tonnes, order: this.erp.order("Stone Mill", tonnes) }));
    return this.lorries.at(-1);
  }

  // No barrier has opened except for a lorry whose turn it was.
  assertBarriers() {
    assert.deepEqual(this.company.openings, this.passages);
  }

  // `act` opens this barrier once.
  async opens(barrier, act) {
    this.assertBarriers();
    this.passages[barrier] = (this.passages[barrier] ?? 0) + 1;
    await act();
    await until(`${barrier} opens`, async () => this.company.openings[barrier] >= this.passages[barrier]);
    this.assertBarriers();
  }
}

class Lorry {
  // Its slot begins in some minutes, and lasts an hour.
  async book(minutes = 0) {
    const slot = { "field.slot.from": localTime(ZONE, minutes), "field.slot.until": localTime(ZONE, minutes + 60) };
    this.entry = await addEntry(this.yard.stores, "lorry", { "Number plate": this.plate, ...slot, ...this.papers });
  }

  get papers() {
    return { "field.order": this.order, "field.driver": this.driver, "field.phone": this.phone };
  }

  reaches(state, page = this.yard.stores) {
    return reaches(page, this.entry, state);
  }

  isShown(state, page = this.yard.stores) {
    return openEntry(page, this.entry, state);
  }

  isSeen(plate = this.plate) {
    return this.yard.company.devices[CAMERA].event("plate-seen", { plate, score: 0.93 });
  }

  // The first text message to its driver with this text.
  async message(pattern) {
    const found = async () => this.yard.twilio.messages.find(({ to, body }) => to === this.phone && pattern.test(body));
    return (await until(`${this.driver} has a message with ${pattern}`, found)).body;
  }

  // The driver follows the link in the message, and signs with a finger.
  async signsAndEnters() {
    const { phone } = this.yard;
    await phone.goto((await this.message(/walking pace/)).match(/http\S+/)[0]);
    const { x, y } = await phone.locator("attachment-field canvas").boundingBox();
    await phone.mouse.move(x + 20, y + 60);
    await phone.mouse.down();
    for (const [right, down] of [[70, 20], [120, 70], [200, 30]]) await phone.mouse.move(x + right, y + down);
    await phone.mouse.up();
    if (this === this.yard.lorries[0]) await phone.save("driver");
    await this.yard.opens(WAY_IN, () => phone.press("Done"));
    await phone.getByText("Your answer is recorded").waitFor();
  }

  weighs(kg) {
    return this.yard.company.devices[SCALE].event("weight-stable", { plate: this.plate, kg });
  }

  async weighsIn(netKg = 1000 * this.tonnes) {
    await this.reaches("Weighing in");
    await this.weighs(EMPTY_KG + netKg);
  }

  async isUnloaded(notOk = []) {
    const { stores } = this.yard;
    await openWork(stores, "Check and unload", this.plate);
    await check(stores, notOk);
    await stores.getByLabel("Photo of the seal").setInputFiles(photo());
    if (this === this.yard.lorries[0]) await stores.save("unloading");
    await send(stores, "Done");
  }

  async leaves() {
    await this.reaches("Weighing out");
    await this.yard.opens(WAY_OUT, () => this.weighs(EMPTY_KG));
  }

  // From the signature to the exit.
  async delivers(netKg) {
    await this.signsAndEnters();
    await this.weighsIn(netKg);
    await this.isUnloaded();
    await this.leaves();
  }
}
