// A process and a list with a bad day: one entry has stopped, and one is late.

import { until } from "../demo.mjs";

export const workshop = (name = "repair", title = "Repairs") => `
kind: register
name: ${name}
title: ${title}
owner: stores
key: serial
form: [ serial, tool, weight, customer, supplier, parts, photo ]
target: { within: PT2H }
fields:
  - { name: serial, title: Serial number }
  - { name: tool, type: choice, choices: [ Drill, Saw, Gear motor ] }
  - { name: weight, type: number, unit: kg }
  - { name: customer, personal: true }
  - { name: supplier, type: entry, register: suppliers }
  - { name: parts, type: rows, columns: [ { name: part }, { name: count, type: number } ] }
  - { name: photo, type: photo }
  - { name: cost, type: number, unit: EUR }
---
{ kind: register, name: suppliers, title: Suppliers, owner: stores, key: company, fields: [ { name: company }, { name: valid_until, type: day } ] }
---
document: { dsl: '1.0.3', namespace: shop, name: repair, version: '1.0.0', title: Repair, metadata: { spalla/register: ${name}, spalla/scope: site } }
do:
  - accept: { call: human.task, with: { to: 'role:stores', title: Accept the tool }, metadata: { spalla/milestone: { title: At the counter, target: PT30M } } }
  - price: { call: entry.save-values, with: { values: { cost: '\${ $entry.weight * 2 }' } }, metadata: { spalla/milestone: Being priced } }
  - mend: { call: human.task, with: { to: 'role:stores', title: Mend the tool }, metadata: { spalla/milestone: { title: In the workshop, target: PT1S } } }
  - handOver: { call: human.task, with: { to: 'role:stores', title: Hand the tool over }, metadata: { spalla/milestone: Waits for its owner } }
`;

// `api` returns the `data` of a response. Returns the ids of the entries.
export async function fillWorkshop(api, site, name = "repair") {
  const add = async (register, values) => (await api(`/registers/${register}/entries`, { site, values })).id;
  const supplier = await add("suppliers", { company: "Kern Motors", valid_until: "2030-03-31" });
  const repair = async (serial, steps, values) => {
    const id = await add(name, { serial, tool: "Drill", customer: "Carl Kunde", ...values });
    for (let step = 0; step < steps; step++) {
      await until("the entry waits", async () => (await api(`/entries/${id}`)).actions.includes("go-on"));
      await api(`/entries/${id}`, { action: "go-on", reason: "Done at the bench" });
    }
    return id;
  };
  const entries = {
    done: await repair("DR 100", 3, { weight: 2 }),
    waiting: await repair("SW 214", 0, { tool: "Saw", weight: 4.5 }),
    stopped: await repair("GM 7", 1, { tool: "Gear motor", supplier, parts: [{ part: "Bearing", count: 2 }] }),
    late: await repair("DR 305", 1, { weight: 3, supplier }),
  };
  await until("an entry is late", async () => (await api(`/entries/${entries.late}`)).is_late);
  return entries;
}
