// Every page on a phone and on a desktop, light and dark, in English and German: no accessibility problem, small, and quick.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { after, before, test } from "node:test";
import { launch } from "./browser.mjs";
import { until } from "./demo.mjs";
import { FurnishedDemo, WAIT_TIME_MAX } from "./furnished-demo.mjs";
import { Reader } from "./reader.mjs";
import { screenshot } from "./screenshot.mjs";

const AXE = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");
const PAGE_LEN_MAX = 100_000;
const DESKTOP = { width: 1280, height: 860 };
const PHONE = { width: 390, height: 844 };
const WCAG = ["wcag2a", "wcag2aa", "wcag21aa", "wcag22aa"];
// The pages of each person; words in capitals stand for ids.
const SCREENS = {
  rita: ["/visits", "/visits#menu", "/visits?day=today", "/visits/figures", "/visits/new", "/visits/new?here=yes", "/visits/import", "/visits/VISIT", "/visits#panel", "/visits/VISIT/change", "/visits/VISIT/edit", "/visits/VISIT/pass", "/scan", "/id-check"],
  tablet: ["/kiosk", "/kiosk?step=register", "/kiosk?step=delivery", "/kiosk/welcome?step=photo", "/kiosk/welcome?agreement", "/kiosk/welcome?waiting", "/kiosk/welcome?pass", "/kiosk?step=out", "/kiosk?step=gone"],
  visitor: ["/guest/GUEST", "/a/APPROVAL"],
  anna: ["/visits", "/my-work", "/requests", "/requests/new?flow=spalla%2Fmaterial-pass", "/requests/new?flow=spalla%2Fgroup-visit", "/account", "/login"],
  gus: ["/doors?site=hq", "/doors?site=plant", "/doors/plant/turnstile-1", "/alarms?site=plant", "/alarms/ALARM?site=plant", "/pools", "/pools/goods-docks", "/muster", "/muster/hq/message", "/muster/hq/reports", "/blocks", "/doors/lockdown?site=hq", "/doors/hq/lock-orion/hold"],
  wanda: ["/muster/hq"],
  otto: ["/audit", "/reports", "/access", "/audit/passages"],
  ada: ["/flows", "/flows/new", "/flows/library", "/flows/settings/spalla/visitor", "/flows/edit", "/flows/edit?flow=spalla%2Fvisitor%3A2.1.0", "/flows/start?flow=spalla%2Fvisitor", "/flows/instances", "/flows/instances/RUN"],
  emil: ["/find", "/find?text=or", "/devices", "/devices/hq/temperature-1", "/devices/hq/lock-orion", "/devices/hq/lock-orion/edit", "/devices/new", "/doors/new", "/floors/hq"],
  carla: ["/fleet", "/lockdowns", "/events", "/reports", "/rollouts", "/rollouts?tab=copy", "/meshes", "/operators"],
  olga: [
    "/buildings", "/buildings#search", "/setup", "/setup/organisation", "/setup/mail", "/setup/rules", "/setup/visitors", "/setup/buildings/new", "/setup/tablet", "/setup/fire", "/my-work?all=yes", "/watch-list", "/spare-cards", "/people", "/people/anna%40example.com", ...["access", "cards", "details", "edit"].map((tab) => `/people/anna%40example.com?tab=${tab}`), "/people/anna%40example.com#stop", "/people/new", "/people/import", "/connections", "/connections/new", "/connections/new?connector=roundup",
    "/settings", "/settings/organisation", "/settings/mail", "/settings/buildings/hq", "/settings/rooms", "/settings/areas/new", "/settings/parking/new", "/settings/printers/new", "/monitors", "/monitors/new", "/monitors/hq/office", "/settings/emergency-plans", "/settings/emergency-plans/new", "/settings/roles/new", "/settings/policies/new", "/settings/single-sign-on", "/settings/backups", "/settings?edit=site%2Fhq",
    "/registers", "/registers/tools", "/registers/tools/list?state=all", "/registers/tools/figures", "/registers/tools/new", "/registers/tools/import", "/registers/suppliers",
    "/entries/ENTRY", "/entries/ENTRY/correct", "/entries/ENTRY/back", "/entries/ENTRY/pass", "/settings/registers", "/settings/registers/edit?name=tools",
    "/access/rules/mornings", "/access/schedules/mornings", "/access/groups/cleaners", "/access/holidays/closed", "/doors/hq/lock-orion/control", "/settings/tokens",
    "/duty", "/duty/new", "/duty/rotas/host",
    "/access/systems/stairs", "/access/systems/stairs/levels", "/machine", "/help", "/help/devices", "/help/reference/errors", "/help/reference/commands", "/style",
  ],
};
// `PAGES=settings` checks only the addresses that match.
const WANTED = new RegExp(process.env.PAGES ?? ".");
// These load an editor, the cards of the builder, or a diagram.
const HAS_PICTURE = /^\/flows\/(edit|settings|instances\/RUN)/;

// The size of a page counts what the gateway sends for its scripts and styles.
class MeasuredDemo extends FurnishedDemo {
  launch() {
    return launch({ asksForFiles: true });
  }
}

let demo, ids;
before(async () => {
  demo = await MeasuredDemo.start();
  await demo.furnish();
  await demo.api("/flows/spalla/group-visit/settings", { starters: ["host"] });
  const visit = await until("a visitor", async () => (await demo.api("/visits")).data.find((visit) => visit.state === "inside"), WAIT_TIME_MAX);
  await demo.keep(`/visits/${visit.id}`);
  const guest = await demo.follow("invite", ({ page }) => page);
  await demo.follow("scan", ({ has_id }) => has_id);
  const token = (path) => path.split("/").pop();
  ids = { ENTRY: demo.entries.stopped, VISIT: visit.id, RUN: visit.instance, GUEST: token(guest.page), APPROVAL: token(await demo.approvalLink(guest.id)) };
});
after(() => demo?.stop());

// What leads to each step of a visit at the tablet. The page ignores a query other than `step`.
const TABLET_STEPS = {
  "/kiosk/welcome?step=photo": async (page) => {
    await demo.api("/flows/spalla/visitor/settings", { site: "hq", values: { agreement_text: "Wear your pass visibly.\nDo not take photos." } });
    await (await Reader.of(page)).send("/kiosk?step=register", { name: "Kim Kiosk", host: "Anna Host" }, /kiosk/);
    ids.KIM = await until("the visit is listed", async () => (await demo.api("/visits?search=Kiosk")).data[0].id);
    await demo.keep(`/visits/${ids.KIM}`);
  },
  "/kiosk/welcome?agreement": (page) => until("the tablet asks for the agreement", () => shows(page, ".agreement")),
  "/kiosk/welcome?waiting": async (page) => {
    await (await Reader.of(page)).send("/kiosk/welcome", { name: "Kim Kiosk" }, /welcome/);
    await until("the visitor waits", () => shows(page, ".kiosk-sign.waits"));
    await demo.api("/flows/spalla/visitor/settings", { site: "hq", reset: ["agreement_text"] });
  },
  "/kiosk/welcome?pass": async (page) => {
    await demo.api(`/visits/${ids.KIM}/id-check`, { valid: true });
    await (await Reader.of(page)).send(await demo.approvalLink(ids.KIM), { choice: "approve" }, /\/a\//);
    await until("the tablet shows the pass", () => shows(page, "section:has(.lucide-qr-code) .pass > svg"));
  },
};

// What is opened on a page whose address ends with this word.
const OPENERS = {
  menu: (page) => page.click("#desk-menu > summary"),
  panel: async (page) => {
    await page.locator(".visitor .who").first().click();
    await page.locator("side-panel #visit-facts").waitFor();
  },
  search: async (page) => {
    await page.click("quick-search > a");
    await page.fill("#find-text", "an");
    await page.locator("#find-options [role=option]").first().waitFor();
  },
  stop: (page) => page.click("[data-dialog=stop-access]"),
};

async function shows(tablet, selector) {
  await tablet.open("/kiosk/welcome");
  return tablet.locator(selector).first().isVisible();
}

// Runs in the page: the bytes that were transferred to load it, with headers. Live updates, which use `fetch`, are not part of that.
// Nor are the rows of a list or a choice after the twentieth, whose number depends on the company and on how long the demo has run.
function loadedBytes() {
  const [navigation] = performance.getEntriesByType("navigation");
  const files = performance.getEntriesByType("resource").filter((file) => file.initiatorType !== "fetch" && file.startTime <= navigation.loadEventStart);
  const laterRows = [...document.querySelectorAll("main :is(tbody, .timeline, .list, [data-rows], select) > :nth-child(n + 21)")].map((row) => row.outerHTML);
  const isCompressed = navigation.encodedBodySize < navigation.decodedBodySize;
  return [navigation, ...files].reduce((sum, entry) => sum + entry.transferSize, 0) - (isCompressed ? 0 : new Blob(laterRows).size);
}

// Runs in the page: the labels that touch the edge of their button.
function tightLabels() {
  const isTight = (button) => {
    const [box, texts, range] = [button.getBoundingClientRect(), document.createTreeWalker(button, NodeFilter.SHOW_TEXT), new Range()];
    while (texts.nextNode()) {
      range.selectNode(texts.currentNode);
      const text = range.getBoundingClientRect();
      const gap = Math.min(text.left - box.left, box.right - text.right, text.top - box.top, box.bottom - text.bottom);
      if (text.width > 0 && texts.currentNode.parentElement.offsetWidth > 1 && gap < 3) return true;
    }
    return false;
  };
  return [...document.querySelectorAll(":is(button, .button):not(.plain, .switch)")].filter(isTight).map((button) => button.textContent.trim());
}

// Runs in the page: ends when scripts have reacted to a new size or colour scheme.
function nextFrame() {
  return new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
}

// Runs in the page. The whole result of axe takes long to leave the browser, and its selectors take long to compute.
async function findViolations(runOnly) {
  const { violations } = await axe.run(document, { runOnly, resultTypes: ["violations"], selectors: false });
  return violations.map(({ id, nodes }) => `${id}: ${nodes.slice(0, 3).map((node) => node.html.slice(0, 150)).join(" | ")}`);
}

async function check(page, name, rules) {
  await page.evaluate(nextFrame);
  await screenshot(page, name);
  const violations = rules ? (await page.evaluate(findViolations, rules)).map((violation) => `${name}: ${violation}`) : [];
  violations.push(...(await page.evaluate(tightLabels)).map((label) => `${name}: no room around "${label}"`));
  const isTooWide = (await page.evaluate("document.documentElement.scrollWidth")) > page.viewportSize().width;
  return isTooWide ? [...violations, `${name}: wider than the screen`] : violations;
}

// One page in all views. The dark one differs only in its colours.
async function checkViews(page, devtools, address, name) {
  const open = async (language) => {
    await page.context().addCookies([{ name: "spalla_language", value: language, url: page.interface }]);
    // Any page can be the first one that a person opens, so the one that is measured has no cache.
    await devtools.send("Network.setCacheDisabled", { cacheDisabled: language === "en" });
    const [path, opened] = address.split("#");
    const response = await page.open(path);
    assert.ok(response.ok(), `${address}: ${response.status()}`);
    await page.waitForFunction(() => !document.querySelector(":is(flow-builder, flow-settings)[aria-busy]"));
    if (opened) await OPENERS[opened](page);
  };
  await page.setViewportSize(DESKTOP);
  await open("en");
  const size = await page.evaluate(loadedBytes);
  // The policy of the pages forbids scripts of others, so axe runs outside of it.
  await devtools.send("Runtime.evaluate", { expression: `${AXE}; null` });
  const violations = await check(page, `${name}-desktop`, WCAG);
  await page.emulateMedia({ colorScheme: "dark" });
  violations.push(...(await check(page, `${name}-dark`, ["color-contrast", "link-in-text-block"])));
  await page.emulateMedia({ colorScheme: "light" });
  await page.setViewportSize(PHONE);
  violations.push(...(await check(page, `${name}-phone`, WCAG)));
  await open("de");
  violations.push(...(await check(page, `${name}-german`)));
  const entry = page.locator(".side nav [aria-current]");
  if (await entry.evaluateAll((all) => all.some((one) => one.getBoundingClientRect().right > innerWidth + 1))) violations.push(`${name}: its menu entry is out of view`);
  return { size, violations };
}

test("the manual shows its screenshots", async () => {
  const page = await demo.as("olga");
  await page.open("/help/visits");
  assert.ok((await page.locator(".manual img").first().evaluate((picture) => picture.naturalWidth)) > 0);
  await page.context().close();
});

test("a list in a request gets more rows, and comes back with a mistake at its cell", async (t) => {
  const page = await demo.as("anna");
  t.after(() => page.context().close());
  const field = (name) => page.locator(`[name='field.${name}']`);
  const day = new Date(Date.now() + 2 * 86_400_000).toISOString().slice(0, 10);
  await page.open("/requests/new?flow=spalla%2Fgroup-visit");
  const typed = { group: "University", host: "Anna Host", from: `${day}T10:00`, until: `${day}T12:00`, "visitors.name.0": "Uma Roth" };
  for (const [name, text] of Object.entries(typed)) await field(name).fill(text);
  await page.click("[data-add-row]");
  await field("visitors.email.1").fill("udo@example.org");
  await page.click("main button.primary");
  await field("visitors.name.1").and(page.locator("[aria-invalid]")).fill("Udo Kern");
  await page.click("main button.primary");
  await page.click("#request a.primary");
  await page.click("button[value=approve]");
  await until("both are invited", async () => (await demo.api("/visits?search=University")).data.length === 2);
});

test("with reduced motion, the numbers of the editor's lines stand beside the text", async () => {
  const page = await demo.as("ada", { reducedMotion: "reduce" });
  await page.open("/flows/edit");
  await page.click("[data-view=code]");
  const number = await page.locator(".CodeMirror-code .CodeMirror-linenumber").first().boundingBox();
  const line = await page.locator(".CodeMirror-code .CodeMirror-line").first().boundingBox();
  await page.context().close();
  assert.ok(number.x + number.width <= line.x + 1, JSON.stringify({ number, line }));
});

test("a new alarm neither covers nor moves a control of the console", async () => {
  const page = await demo.as("olga", { viewport: { width: 1280, height: 720 } });
  await page.open("/doors?site=hq");
  const controls = () => page.locator(".console-head > a, #lockdown-link a").evaluateAll((links) => links.map((link) => {
    const { x, y, width, height } = link.getBoundingClientRect();
    return { x, y, isFree: link.contains(document.elementFromPoint(x + width / 2, y + height / 2)) };
  }));
  // The bar floats as long as the pointer moves.
  await page.evaluate(() => setInterval(() => document.dispatchEvent(new Event("pointermove")), 100));
  const earlier = await controls();
  await demo.alarm();
  await page.locator(".alarm-bar").waitFor();
  await page.evaluate(nextFrame);
  await screenshot(page, "new-alarm", { fullPage: false });
  const later = await controls();
  await page.context().close();
  assert.deepEqual([later, later.map(({ isFree }) => isFree)], [earlier, [true, true]]);
});

test("daily tasks need no tab and no menu", async (t) => {
  const as = async (person, path) => {
    const page = await demo.as(person, { viewport: PHONE });
    t.after(() => page.context().close());
    await page.open(path);
    return page;
  };
  const hidden = async (page, labels) => {
    const shown = await page.locator(":is(main, .side) :is(a, button):visible").allTextContents();
    return labels.filter((label) => !shown.some((text) => text.includes(label)));
  };
  await demo.declare(`{ kind: person, id: kai@example.com, name: Kai Key, cards: [ "880011" ] }`);
  const olga = await as("olga", "/people?search=Kai+Key");
  await olga.getByRole("link", { name: "Kai Key" }).click();
  await olga.locator("#person-tabs").waitFor();
  assert.deepEqual(await hidden(olga, ["Report lost", "Create a login link"]), []);
  assert.deepEqual(await hidden(await as("gus", "/visits"), ["Roll call"]), []);

  const visitor = { name: "Dora Daily", email: "dora@example.org" };
  const id = await demo.invite(visitor.name, { visitor });
  await demo.keep(`/visits/${id}`);
  const rita = await as("rita", `/visits/${id}`);
  assert.deepEqual(await hidden(rita, ["Cancel the visit", "Move or extend", "Send the invitation again"]), []);
  await demo.api(`/visits/${id}/check-in`, { id_checked: true });
  await (await Reader.of(await demo.as("visitor"))).send(await demo.approvalLink(id), { choice: "approve" });
  await demo.visit(id, ({ journey }) => journey.can_resend_pass);
  await rita.open(`/visits/${id}`);
  assert.deepEqual(await hidden(rita, ["Check out", "Print the badge", "Out, back later", "One hour longer", "Move or extend", "Show the pass", "Send the pass again"]), []);
});

for (const [person, paths] of Object.entries(SCREENS)) {
  test(`the pages of ${person}`, async (t) => {
    // Without a graphics card, the pulse of an alarm keeps a core busy.
    const page = await demo.as(person, { reducedMotion: "reduce" });
    t.after(() => page.context().close());
    if (person === "gus") ids.ALARM = await demo.alarm();
    const devtools = await page.context().newCDPSession(page);
    await devtools.send("Network.enable");
    const [violations, sizes] = [[], []];
    for (const path of paths.filter((path) => WANTED.test(path))) {
      if (path in TABLET_STEPS) {
        await page.context().clearCookies({ name: "spalla_language" });
        await TABLET_STEPS[path](page);
      }
      const name = `${person}${path.toLowerCase().replace(/%\w\w|\W+/g, "-").replace(/-+$/, "")}`;
      const address = path.replace(/[A-Z]{3,}/, (key) => ids[key]);
      const result = await checkViews(page, devtools, address, name).catch((error) => ({ size: 0, violations: [`${name}: ${error.message}`] }));
      // At once, because a run that is ended early has no summary.
      result.violations.forEach((violation) => console.log(violation));
      violations.push(...result.violations);
      if (!HAS_PICTURE.test(path)) sizes.push({ size: result.size, text: `${path} loads ${result.size} bytes` });
    }
    sizes.sort((one, other) => other.size - one.size);
    t.diagnostic(sizes.slice(0, 2).map(({ text }) => text).join("; "));
    violations.push(...sizes.filter(({ size }) => size >= PAGE_LEN_MAX).map(({ text }) => text));
    assert.deepEqual([...violations, ...page.problems], []);
  });
}

test("the journey of a visit in the demo has the existing system of the headquarters", async () => {
  const isConfirmed = ({ system, state }) => system.title === "Hikvision" && ["confirmed", "removed"].includes(state);
  await until("the system has confirmed a pass", async () => {
    const visits = (await demo.api("/visits?site=hq&state=inside,gone")).data;
    const details = await Promise.all(visits.map(({ id }) => demo.api(`/visits/${id}`)));
    return details.some(({ systems }) => systems.some(isConfirmed));
  }, 60_000);
});
