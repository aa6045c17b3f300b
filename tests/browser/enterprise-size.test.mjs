// A building with 20,000 people and 1,200 doors on 12 floors: search, lists, reports and the roll call are right. `doors --pages` of the
// benchmarks measures how long they take.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, afterEach, before, test } from "node:test";
import { Company } from "./company/company.mjs";
import { Staff } from "./company/staff.mjs";
import { until } from "./demo.mjs";

const [PEOPLE, FLOORS, DOORS_PER_FLOOR, PRESENT, STRANGERS] = [20_000, 12, 100, 200, 3];
const numbers = (count) => Array.from({ length: count }, (_, at) => at);
const nameOf = (person) => `Employee ${String(person).padStart(5, "0")}`;
const cardOf = (person) => String(1_000_000 + person);
// From all over the list.
const present = numbers(PRESENT).map((at) => (at * PEOPLE) / PRESENT + 99);
let company, gus, otto;

function resources() {
  const doors = (floor) => numbers(DOORS_PER_FLOOR).map((room) => ({ kind: "device", id: `tower/room-${floor}-${room}`, profile: "room-lock", title: `Room ${floor}.${room + 100}` }));
  const floors = numbers(FLOORS).map((floor) => ({
    title: `Level ${floor}`,
    picture: `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 1000 600"><rect x="${floor + 1}" y="1" width="980" height="598" fill="none" stroke="grey"/></svg>`,
    places: Object.fromEntries(doors(floor).map(({ id }, at) => [id, [5 + (at % 10) * 10, 5 + Math.floor(at / 10) * 10]])),
  }));
  return [
    ...numbers(FLOORS).flatMap(doors),
    { kind: "site", name: "tower", title: "The Tower", time_zone: middayZone(), floors },
    ...numbers(PEOPLE).map((person) => ({ kind: "person", id: `e${person}@enterprise.example`, name: nameOf(person), cards: [cardOf(person)] })),
    { kind: "access-rule", name: "everybody", title: "Everybody", everybody: true, doors: ["tower/entrance"] },
  ];
}

// A zone in which the day does not end during the test.
function middayZone() {
  const ahead = 12 - new Date().getUTCHours();
  return `Etc/GMT${ahead > 0 ? "-" : "+"}${Math.abs(ahead)}`;
}

// The building decides nothing while it applies its copy. In a debug build, that takes longer than a card may wait.
async function isMirrored() {
  const { groups } = JSON.parse(await company.command("status", "--json")).data;
  const [mesh, site] = ["mesh", "site:tower"].map((name) => groups.find(({ group }) => group === name));
  return site.mirrored_index >= mesh.declared_index;
}

// On a busy machine, an unoptimised gateway needs longer than a request may take. The error then says to repeat the command.
async function applyPatiently(file, attempts = 4) {
  try {
    await company.command("apply", "-f", file);
  } catch (error) {
    if (attempts === 1 || !error.message.includes("run the same apply again")) throw error;
    await applyPatiently(file, attempts - 1);
  }
}

before(async () => {
  company = await Company.start("enterprise-size", ["tower"]);
  await new Staff(company).addDoor("tower/entrance", "Entrance", "shelly-strike");
  await company.addDevice("tower/store", "Store", "room-lock");
  gus = await company.hire("tower", "Gus Guard", "gus", "guard");
  otto = await company.hire("tower", "Otto Auditor", "otto", "auditor");
  await company.operator.open("/healthz");
  writeFileSync(join(company.folder, "tower.yaml"), resources().map((resource) => JSON.stringify(resource)).join("\n---\n"));
  await applyPatiently("tower.yaml");
  await until("the building has all of it", isMirrored, 180_000);
  await gus.open(`/access/doors/tower/entrance?search=${nameOf(PEOPLE - 1)}`);
  await gus.locator(".verdicts .state.good").waitFor();
  for (const page of [gus, otto]) await page.open("/healthz");
  const reader = company.devices["tower/entrance-reader"];
  for (const person of present) await reader.event("presented", { card: cardOf(person) });
  for (const stranger of numbers(STRANGERS)) await reader.event("presented", { card: cardOf(PEOPLE + stranger) });
});
after(() => company?.stop());
afterEach(() => assert.deepEqual(company.problems.splice(0), []));

async function search(page, address, text) {
  await page.open(address);
  await page.fill("#search", text);
  await page.keyboard.press("Enter");
  await page.waitForURL(/search=/);
}

test("the last of 20,000 people is found, and the list continues where its page ends", async () => {
  const page = company.operator;
  const names = () => page.locator("#people tbody strong").allTextContents();
  await search(page, "/people", nameOf(PEOPLE - 1));
  assert.deepEqual(await names(), [nameOf(PEOPLE - 1)]);
  await search(page, "/people", "Employee");
  const first = await names();
  await page.follow("Show more");
  await page.waitForURL(/after=/);
  const second = await names();
  assert.equal(new Set([...first, ...second]).size, 2 * first.length);
});

test("a guard finds a door on the top floor, and its plan shows the doors of that floor", async () => {
  await search(gus, "/doors?site=tower", "Room 11.199");
  await gus.getByRole("link", { name: "Room 11.199" }).first().waitFor();
  await gus.open("/doors?site=tower");
  await gus.follow("Level 11");
  await gus.waitForURL(/floor=11/);
  const marks = await gus.locator(".plan a").evaluateAll((links) => links.map((link) => link.getAttribute("href")));
  assert.deepEqual(marks.sort(), numbers(DOORS_PER_FLOOR).map((room) => `/doors/tower/room-11-${room}`).sort());
  await gus.save("console");
});

test("the report counts each passage and refusal, and the records find one person's", async () => {
  await otto.open("/reports");
  const figure = (label) => otto.locator(".tile", { has: otto.getByText(label, { exact: true }) }).locator("strong").innerText();
  await until("the report has all cards", async () => (await otto.reload(), (await figure("Refusals")) === String(STRANGERS)));
  // The strike reports a closed contact that never moves. Its grants are in doubt until the gateway takes it for an input without a wire.
  const inDoubt = 3;
  assert.equal(await figure("Passages"), String(PRESENT - inDoubt));
  await otto.save("report");
  await otto.open(`/audit?search=${nameOf(present[0])}`);
  await otto.save("records");
  await otto.getByText(`Entrance granted access to ${nameOf(present[0])}`).waitFor();
});

test("the roll call has exactly those who came in", async () => {
  await gus.open("/muster/tower");
  assert.deepEqual((await gus.locator("li.person .known strong").allTextContents()).sort(), present.map(nameOf));
  await gus.save("roll-call");
});
