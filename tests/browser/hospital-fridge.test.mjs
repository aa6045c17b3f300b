// The vaccine fridge of a hospital, in a night in which the gateway of its clinic is off. It gets warm, and the power fails and returns.

import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { Company, PHONE, localTime } from "./company/company.mjs";
import { addTwilio, twilioService } from "./company/desk.mjs";
import { MINUTE, Sensor, addMonitor, addRota, exportReadings, withinMinutes } from "./company/monitors.mjs";
import { addRole, openWork, send, setPhone, useFlow } from "./company/processes.mjs";
import { until } from "./demo.mjs";

const ZONE = "America/Los_Angeles";
const PAGE = "/monitors/hospital/vaccine-fridge";
const NIGHT_PHONE = "+12135550142";
// Nora is the night nurse. Phil, the pharmacist, releases the vaccines.
let company, twilio, fridge, nora, phil;

before(async () => {
  twilio = await twilioService();
  company = await Company.start("hospital", ["hospital", "clinic"], {}, "\n[http_calls]\nallow_local = true\n");
  const olive = company.operator;
  await addRole(olive, "Nurse", ["view", "approve"]);
  await addRole(olive, "Pharmacist", ["view", "approve", "export"]);
  await company.addDevice("hospital/fridge", "Fridge", "temperature-sensor");
  fridge = new Sensor(company.devices["hospital/fridge"]);
  await fridge.reports({ temperature: 5 });
  await addMonitor(olive, "Vaccine fridge", [["Fridge, temperature (°C)", "above", "8"]], { for: "", team: "nurse", review: "pharmacist" });
  await company.describe("hospital", { title: "Hospital", zone: ZONE, address: "1 Mercy Way\nLos Angeles, CA 90012" });
  await company.describe("clinic", { title: "Clinic", zone: "America/Phoenix", address: "20 Palm Lane\nPhoenix, AZ 85004" });
  nora = await company.hire("hospital", "Nora Diaz", "nora", "nurse", PHONE);
  phil = await company.hire("hospital", "Phil Okafor", "phil", "pharmacist");
  await setPhone(olive, "nora", NIGHT_PHONE);
  // Her twelve hours began two hours ago, whenever the test runs.
  await addRota(olive, "Nurse", [[...[-120, 600].map((minutes) => localTime(ZONE, minutes).slice(11)), "Nora Diaz"]]);
  await addTwilio(olive, company.sites.hospital.url, twilio);
  await useFlow(olive, "excursion", "hospital", { facility_staff: "nurse", stores_staff: "nurse", managers: "pharmacist" });
  await reaches(nora, "Fine");
  await company.kill("clinic");
});
after(() => Promise.all([company, twilio].map((part) => part?.stop())));
afterEach(() => assert.deepEqual(company.problems.splice(0), []));

async function stateOn(page) {
  await page.open(PAGE);
  const [state] = await page.locator("#monitor-now .state").allInnerTexts();
  return state?.trim();
}

// Waits until the page of the fridge has this state. It must not say that the fridge is fine on the way to another state.
async function reaches(page, state) {
  const shown = [];
  const hasState = async () => (shown.push(await stateOn(page)), shown.at(-1) === state);
  await until(`the fridge is "${state}"`, hasState, MINUTE, 50).catch((error) => assert.fail(`${error.message}, but "${shown.at(-1)}"`));
  if (state !== "Fine") assert.ok(!shown.includes("Fine"), String(shown));
}

// A reading is on the curve ten seconds after its minute has ended. `scale` has the highest and the lowest value.
function curveShows(scale) {
  return withinMinutes(`the curve shows ${scale}`, async () => (await phil.open(PAGE), phil.locator(".course .scale", { hasText: scale }).isVisible()));
}

test("the fridge gets warm while the clinic is off: the night nurse gets a message, and shuts its door", async () => {
  await fridge.reports({ temperature: 11.5 });
  await reaches(nora, "Out of limits");
  await nora.save("warm");
  assert.equal((await twilio.next(/Check Vaccine fridge: temperature 11\.5 °C/)).to, NIGHT_PHONE);
  await openWork(nora, "Check Vaccine fridge");
  await nora.getByRole("group", { name: "It is within its limits" }).getByLabel("Yes").check();
  await send(nora, "Done");
  await openWork(phil, "Release the goods of Vaccine fridge");
  assert.equal(await stateOn(nora), "Out of limits", "her word does not make it fine");
  await fridge.reports({ temperature: 5 });
  await reaches(nora, "Fine");
});

test("the power fails and returns: the page is not fine without a reading, and the curve has a gap", async () => {
  await curveShows("°C");
  await reaches(nora, "Fine");
  await fridge.reports();
  await company.kill("hospital");
  const sensorReturnsAt = (Math.floor(Date.now() / MINUTE) + 1) * MINUTE;
  // The page that she has left open.
  await nora.locator("live-page > .lost").waitFor();
  await nora.save("power-cut");

  company.launch("hospital");
  await reaches(nora, "Waits for readings");
  await nora.save("no-reading");
  // The sensor takes longer to start than the gateway: until the minute of the power cut has ended.
  const meanwhile = new Set();
  await withinMinutes("the sensor has started", async () => (meanwhile.add(await stateOn(nora)), Date.now() > sensorReturnsAt));
  assert.deepEqual([...meanwhile], ["Waits for readings"]);
  await fridge.reports({ temperature: 14 });
  await reaches(nora, "Out of limits");
  assert.equal((await twilio.next(/Check Vaccine fridge: temperature 14 °C/)).to, NIGHT_PHONE);
  await openWork(phil, "Release the goods of Vaccine fridge", "checked by hand");

  await curveShows("14 °C");
  const legend = await phil.locator(".legend .gap").innerText();
  await phil.save("curve");
  const minutes = [...(await exportReadings(phil)).matchAll(/:00,([\d.]+|gap)\r$/gm)].map(([, value]) => value);
  assert.match(minutes.join(" "), /\d( gap)+( 14)+$/);
  assert.equal(legend, `${minutes.filter((value) => value === "gap").length} minutes without a reading`);
});

test("in the morning the clinic sees the warm fridge, and does not call it fine while the hospital is off", async () => {
  company.launch("clinic");
  await company.ready("clinic");
  const atClinic = await company.logIn("clinic", "phil");
  await reaches(atClinic, "Out of limits");
  await fridge.reports({ temperature: 5 });
  await reaches(atClinic, "Fine");
  await company.kill("hospital");
  await reaches(atClinic, "Not known here");
  await atClinic.save("from-the-clinic");
});
