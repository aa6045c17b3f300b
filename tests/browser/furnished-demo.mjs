// The demo with what it lacks for some pages, for the tests that go through all of them.

import { labelPrinter } from "./company/desk.mjs";
import { Mailbox } from "./company/mailbox.mjs";
import { fillWorkshop, workshop } from "./company/workshop.mjs";
import { Demo, until } from "./demo.mjs";

// For what takes a second on an idle machine.
export const WAIT_TIME_MAX = 180_000;
const ADDED = [
  "{ kind: person, id: tablet@example.com, name: Entrance, roles: [ kiosk ] }",
  "{ kind: access-group, name: cleaners, title: Cleaners }",
  "{ kind: schedule, name: mornings, title: Mornings, hours: [ { days: [ mon, tue, wed, thu, fri, sat, sun ], from: '06:00', until: '09:00' } ] }",
  "{ kind: access-rule, name: mornings, title: Mornings, everybody: true, doors: [ depot/lock-office ], schedule: mornings }",
  `{ kind: holiday-calendar, name: closed, title: Closed, holidays: [ { date: '${new Date(Date.now() + 3 * 86_400_000).toISOString().slice(0, 10)}', title: Outing } ] }`,
  "{ kind: rota, name: host, shifts: [ { days: [ mon, tue, wed, thu, fri ], from: '07:00', until: '19:00', people: [ anna@example.com ] } ] }",
  "{ kind: monitor, name: hq/office, title: Office, when: [ { device: hq/temperature-1, property: temperature, is: above, value: 60 } ], keep: { days: 30 } }",
  "{ kind: client, name: dashboard, title: Dashboard }",
];

export class FurnishedDemo extends Demo {
  async furnish() {
    [this.mailbox, this.printer] = [await Mailbox.start(), await labelPrinter()];
    const printer = `{ kind: printer, name: desk, title: Front desk, site: hq, address: "zpl://127.0.0.1:${this.printer.port}", width_mm: 100, length_mm: 50 }`;
    await this.declare([...ADDED, printer, workshop("tools", "Tool repairs")].join("\n---\n"));
    await this.api("/watch-list", { names: ["Boris Banned"], reason: "Took photos of the lab" });
    this.entries = await fillWorkshop(async (path, body) => (await this.api(path, body)).data, "hq", "tools");
  }

  async stop() {
    await super.stop();
    await this.mailbox?.stop();
    await this.printer?.stop();
  }

  // Logs in without drawing a page.
  async as(person, options) {
    const page = await this.page(options);
    page.setDefaultTimeout(WAIT_TIME_MAX);
    page.interface = this.named;
    if (person === "carla") {
      const entry = await page.request.get((await this.state()).control_plane, { maxRedirects: 0 });
      page.interface = new URL(entry.headers().location).origin;
    } else if (person !== "visitor") {
      const login = await fetch(`${this.address}/as/${person}@example.com`, { method: "POST", redirect: "manual" });
      const form = { ...Object.fromEntries(new URL(login.headers.get("location")).searchParams), password: "", next: "/" };
      const answer = await page.request.post(`${this.named}/login`, { form, headers: { origin: this.named }, maxRedirects: 0 });
      if (answer.status() !== 303) throw new Error(`cannot log in as ${person}: ${await answer.text()}`);
    }
    return page;
  }

  // Simulated staff leave alone what a person has opened.
  async keep(path) {
    await (await fetch(`${this.address}/seat/gus?${path}`)).text();
  }

  // The id of an open alarm at the plant.
  async alarm() {
    await this.cause("door");
    const isForced = ({ data }) => data.alarm === "forced";
    const { id } = await until("an alarm", async () => (await this.api("/work-items?form=alarm")).data.find(isForced), WAIT_TIME_MAX);
    await this.keep(`/alarms/${id}?site=plant`);
    return id;
  }

  // The id of a new visit to Anna.
  async invite(name, terms = {}) {
    return (await this.api("/visits", { site: "hq", visitor: { name }, host: "anna@example.com", ...terms })).data.id;
  }

  visit(id, isReady) {
    return until(`visit ${id}: ${isReady}`, async () => [(await this.api(`/visits/${id}`)).data].find(isReady), WAIT_TIME_MAX);
  }

  // The path of the link in the question to Anna.
  async approvalLink(id) {
    const question = await until("the host is asked", async () => {
      const { instance } = (await this.api(`/visits/${id}`)).data;
      return (await this.api(`/work-items?to=user:anna@example.com&instance=${instance}`)).data[0];
    }, WAIT_TIME_MAX);
    return (await this.api(`/work-items/${question.id}/link`, {})).data.path;
  }

  // Plays a step of the story of a visitor, with the network repaired, and returns her visit.
  async follow(step, isDone) {
    if (step === "scan") {
      await this.press("visitor", "cut");
      await this.cause("restore");
      await this.press("visitor", "park");
    }
    if (step) await this.press("visitor", step);
    return until(`the visit after ${step}`, async () => [(await this.story("visitor")).view.visit].find(isDone), WAIT_TIME_MAX);
  }
}
