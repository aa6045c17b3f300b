// The pictures of the guides for access managers, operators, site engineers, integrators and control centres.

import { edit } from "../edit.mjs";

/** @param {import("playwright-core").Page} page */
async function addSpareCard(page) {
  await page.fill("#number", "7700900");
  await page.getByRole("button", { name: "Add spare card" }).click();
  await page.locator("#spare-cards").waitFor();
}

/** @type {Record<string, import("../pictures.test.mjs").Picture>} */
export default {
  "access-rule": { as: "olga", at: "/access/rules/meeting-rooms" },
  "person": { as: "olga", at: "/people/anna%40example.com?tab=cards" },
  "stop-access": {
    as: "olga",
    at: "/people/anna%40example.com",
    steps: (page) => page.getByRole("button", { name: "Stop access…" }).click(),
    of: "#stop-access",
    height: 760,
  },
  "card-format": { as: "olga", at: "/access/card-formats/hq" },
  "spare-cards": { as: "olga", at: "/spare-cards", steps: addSpareCard },
  "door-control": { as: "olga", at: "/doors/hq/lock-orion/control" },
  "holidays": { as: "olga", at: "/access/holidays", height: 760 },
  "who-could-enter": { as: "olga", at: "/access/doors/hq/stairs/history?search=Anna+Host", height: 1000 },
  "people": { as: "olga", at: "/people", height: 480 },
  "privacy-request": { as: "olga", at: "/erasure" },
  "import-people": { as: "olga", at: "/people/import" },
  "access-system": { as: "olga", at: "/access/systems/stairs" },
  "policy": { as: "olga", at: "/settings/policies/new?example=four-eyes", values: { title: "A second operator approves changes" } },
  "area": {
    as: "olga",
    at: "/settings/areas/new",
    values: { title: "Meeting rooms", doors: ["hq/lock-lyra", "hq/lock-orion", "hq/lock-vega"] },
  },

  "checklist": { as: "olga", at: "/setup" },
  "organisation": { as: "olga", at: "/settings/organisation", steps: edit, of: "#edit" },
  "mail-server": {
    as: "olga",
    at: "/settings/mail",
    steps: edit,
    values: { host: "smtp.example.com", port: "587", encryption: "starttls", user: "spalla" },
    of: "#edit",
  },
  "buildings": { as: "olga", at: "/buildings" },
  "backups": { as: "olga", at: "/settings/backups" },
  "single-sign-on": {
    as: "olga",
    at: "/settings/single-sign-on",
    values: { issuer: "https://login.example.com", client_id: "spalla" },
    of: "form.sections",
  },

  "add-door": { as: "emil", at: "/doors/new", values: { title: "Server room", profile: "shelly-strike", reader: "tasmota-wiegand" } },
  "new-device": { as: "emil", at: "/devices/new", values: { title: "Side entrance" } },
  "fire-input": { as: "olga", at: "/setup/fire" },

  "new-connection": { as: "olga", at: "/connections/new" },
  "connection": { as: "olga", at: "/connections/hrms" },
  "calendar-connection": { as: "olga", at: "/connections/new?connector=microsoft-calendar" },
  "webhook": { as: "olga", at: "/settings/webhooks/new", values: { title: "Visits" } },
  "api-tokens": {
    as: "olga",
    at: "/settings/tokens",
    steps: (page) => page.locator("#new-token").evaluate((form) => form.setAttribute("open", "")),
  },

  "control-plane": { as: "carla", at: "/fleet" },
  "installations": { as: "carla", at: "/meshes" },
  "escalation": { as: "carla", at: "/operators", values: { after_minutes: "5", url: "mailto:duty@example.com" }, of: "#escalation" },
  "cloud-lockdown": { as: "carla", at: "/lockdowns", values: { reason: "Police warning for the district" } },
  "rollout": {
    as: "carla",
    at: "/rollouts",
    values: { title: "Night guard", allows: ["view", "open"], reason: "A role for the night shift" },
    height: 900,
  },
};
