// The food plant, set up in the pages from an empty folder. Sam works in the stores, Gus is the guard, and Mia manages the plant.

import assert from "node:assert/strict";
import { until } from "../demo.mjs";
import { Company, PHONE, rollCall } from "./company.mjs";
import { addTwilio, twilioService } from "./desk.mjs";
import { addConnection, erpNext, zammad } from "./erp.mjs";
import { addPool, addRole, setOwner, useFlow } from "./processes.mjs";
import { CAMERA, SCALE, WAY_IN, WAY_OUT, Yard, ZONE } from "./yard.mjs";

const BUILDINGS = {
  office: { title: "Office", zone: ZONE, address: "Marktplatz 2\n80331 München" },
  plant: { title: "Plant", zone: ZONE, address: "Mühlweg 9\n84453 Mühldorf" },
};

export class Plant {
  // The operator works at the first of `sites`. `name` begins the names of the screenshots.
  async start(name, sites = ["plant"]) {
    this.twilio = await twilioService();
    const company = (this.company = await Company.start(name, sites, {}, "\n[http_calls]\nallow_local = true\n"));
    for (const site of sites) await company.describe(site, BUILDINGS[site]);
    await addRole(company.operator, "Stores", ["view", "start", "approve"]);
    await addRole(company.operator, "Manager", ["view", "approve"]);
    this.sam = await company.hire("plant", "Sam Stone", "sam@mill.example", "stores", PHONE);
    this.gus = await company.hire("plant", "Gus Gerber", "gus@mill.example", "guard", PHONE);
    this.mia = await company.hire("plant", "Mia Maurer", "mia@mill.example", "manager");
    await addTwilio(company.operator, company.sites[sites[0]].url, this.twilio);
    return this;
  }

  // Switches the ready flow `lorry` on. `settings` replace those of a gate with a weighbridge that sends events, and four docks.
  async openYard(settings = {}) {
    const { company, twilio, sam } = this;
    const olive = company.operator;
    [this.erp, this.helpdesk] = await Promise.all([erpNext(), zammad()]);
    await company.addDevice(CAMERA, "Camera at the gate", "plate-camera");
    if (!settings.scale) await company.addDevice(SCALE, "Weighbridge", "weighbridge");
    await company.addDevice(WAY_IN, "Entrance", "parking-barrier");
    await company.addDevice(WAY_OUT, "Exit", "parking-barrier");
    await addPool(olive, "Docks", "plant", "D1", 4);
    await addConnection(olive, "erpnext", "erpnext", { url: this.erp.url });
    await addConnection(olive, "zammad", "helpdesk", { url: this.helpdesk.url, customer: "stores@mill.example" });
    const gate = { camera: CAMERA, entry_barrier: WAY_IN, exit_barrier: WAY_OUT, scale: SCALE, docks: "docks" };
    await useFlow(olive, "lorry", "plant", { ...gate, erp: "erpnext", tickets: "helpdesk", stores_staff: "stores", managers: "manager", ...settings });
    await setOwner(olive, "Lorries", "stores");
    this.yard = new Yard({ company, erp: this.erp, twilio, stores: sam, phone: await company.page("plant", PHONE) });
    await sam.open("/registers");
    await sam.shows("Lorries");
    return this;
  }

  async assertRollCall(names) {
    await until("the roll call", async () => String(await rollCall(this.gus, "plant")) === String(names)).catch(() => {});
    assert.deepEqual(await rollCall(this.gus, "plant"), names);
  }

  // No page has failed, and no barrier has opened out of turn.
  assertNoProblems() {
    assert.deepEqual(this.company.problems.splice(0), []);
    this.yard?.assertBarriers();
  }

  stop() {
    return Promise.all([this.company, this.erp, this.helpdesk, this.twilio].map((part) => part?.stop()));
  }
}
