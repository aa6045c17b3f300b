// A company that has nothing but the program: `spalla init` and `spalla run` in an empty folder, and people who use the pages.
// The forms of the set-up that all companies share are sent over HTTP; setup.test.mjs and journeys.test.mjs fill them in in the browser.

import assert from "node:assert/strict";
import { execFile, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { collectProblems, launch, newPage } from "../browser.mjs";
import { PROGRAM, until } from "../demo.mjs";
import { freePorts } from "../ports.mjs";
import { screenshot } from "../screenshot.mjs";
import { Device } from "./devices.mjs";
import { press, read, submit, textOf } from "./http.mjs";
import { Link } from "./link.mjs";
import { Mailbox } from "./mailbox.mjs";
import { openSetting } from "./processes.mjs";

const PASSWORD = "a long password for the tests";
export const PHONE = { viewport: { width: 390, height: 844 } };
export const TABLET = { viewport: { width: 820, height: 1100 } };

export class Company {
  sites = {};
  links = [];
  devices = {};
  // Errors of scripts, violations of the content policy, and pages with an error of the server.
  problems = [];
  effort = { clicks: 0, fields: 0 };

  // `distant`: a site, and the time of a round trip to it in milliseconds. `settings`: more text for each `spalla.toml`.
  static async start(name, sites, distant = {}, settings = "") {
    const company = Object.assign(new Company(), { name, settings, folder: mkdtempSync(join(tmpdir(), "spalla-company-")) });
    try {
      await company.#start(sites, distant, settings);
    } catch (error) {
      await company.stop();
      throw error;
    }
    return company;
  }

  async #start(sites, distant, settings) {
    const first = await freePorts(3 * sites.length);
    const ports = [0, 1, 2].map((kind) => first + kind * sites.length);
    const args = ["init", "mesh", "--organisation", this.name, "--ports", ports.join(), ...sites.flatMap((site) => ["--site", site])];
    const setupLink = execFileSync(PROGRAM, args, { cwd: this.folder, encoding: "utf8" }).match(/http\S+login\?code=\S+/)[0];
    for (const [index, site] of sites.entries()) {
      const config = join(this.folder, "mesh", site, "spalla.toml");
      let text = readFileSync(config, "utf8");
      for (const [other, to] of [...sites.entries()].filter(([other]) => other !== index)) {
        const link = await Link.open(ports[1] + other, (distant[site] ?? distant[to] ?? 0) / 2);
        this.links.push(Object.assign(link, { ends: [site, to] }));
        text = text.replace(`address = "127.0.0.1:${ports[1] + other}"`, `address = "127.0.0.1:${link.port}"`);
      }
      writeFileSync(config, text + settings);
      const own = ports.map((port) => port + index);
      this.sites[site] = { config, ports: own, mqtt: own[0], url: `http://127.0.0.1:${own[2]}` };
      this.launch(site);
    }
    this.mailbox = await Mailbox.start();
    this.browser = await launch();
    for (const site of sites) await this.ready(site);
    this.operator = await this.#logIn(setupLink, "olive@operator.example", sites[0]);
  }

  // Adds the clicks and the filled fields of a page to `effort`.
  async countEffort(page) {
    await page.exposeFunction("count", (kind) => this.effort[kind]++);
    await page.addInitScript(() => {
      /* global count */
      addEventListener("click", () => count("clicks"), true);
      const counted = new WeakSet();
      addEventListener("input", ({ target }) => !target.matches("[type=checkbox], [type=radio]") && !counted.has(target) && (counted.add(target), count("fields")), true);
    });
    await page.reload();
  }

  launch(site, args = ["run", "--config", this.sites[site].config]) {
    const log = openSync(join(this.folder, `${site}.log`), "a");
    this.sites[site].process = spawn(PROGRAM, args, { cwd: this.folder, stdio: ["ignore", log, log] });
  }

  ready(site) {
    return until(`the gateway of ${site} is ready`, async () => (await fetch(`${this.sites[site].url}/readyz`)).ok, 60_000);
  }

  async kill(site, signal = "SIGKILL") {
    const { process } = this.sites[site];
    if (process.kill(signal)) await once(process, "exit");
  }

  // Runs a command at the first gateway, and returns its output. The links between the gateways run in this process, so it must not block.
  async command(...args) {
    const env = { ...process.env, SPALLA_CONFIG: Object.values(this.sites)[0].config };
    return (await promisify(execFile)(PROGRAM, args, { cwd: this.folder, env, maxBuffer: Infinity })).stdout;
  }

  // Follows "Replacing a gateway" of the manual. The new gateway has the addresses of the dead one, so devices need no change.
  async replaceDead(site) {
    const dead = readFileSync(this.sites[site].config, "utf8").match(/^node = (\d+)/m)[1];
    await this.command("mesh", "remove", dead);
    const { token } = JSON.parse(await this.command("mesh", "invite", "--site", site, "--json"));
    const options = ["--token", token, "--site", site, "--ca", "mesh/mesh-ca", "--ports", this.sites[site].ports.join()];
    await this.command("mesh", "join", `new-${site}`, ...options);
    this.sites[site].config = join(this.folder, `new-${site}`, "spalla.toml");
    this.launch(site);
    await this.ready(site);
  }

  // Follows "Build the pair" of the manual, without the shared address. The spare gets the settings of the first gateway.
  async addSpare(site) {
    const [name, first] = [`${site}-spare`, await freePorts(3)];
    const ports = [first, first + 1, first + 2];
    const { token } = JSON.parse(await this.command("mesh", "invite", "--site", site, "--json"));
    await this.command("mesh", "join", name, "--token", token, "--site", site, "--ca", "mesh/mesh-ca", "--ports", ports.join());
    const config = join(this.folder, name, "spalla.toml");
    appendFileSync(config, this.settings);
    this.sites[name] = { config, ports, mqtt: ports[0], url: `http://127.0.0.1:${ports[2]}` };
    this.launch(name);
    await this.ready(name);
  }

  // Kills the first gateway of a pair. Loopback has no address that moves, so pages and devices are pointed at the spare.
  async failOver(site) {
    const spare = this.sites[`${site}-spare`];
    await this.kill(site);
    Object.assign(this.sites[site], { url: spare.url, mqtt: spare.mqtt });
    await until("the spare opens doors", async () => (await fetch(`${spare.url}/readyz/doors`)).ok, 60_000);
    await Promise.all(Object.values(this.devices).filter(({ id }) => id.startsWith(`${site}/`)).map((device) => device.moveTo(spare.mqtt)));
  }

  // Why pages have failed, from the logs of the gateways.
  pageErrors() {
    const logs = Object.keys(this.sites).map((site) => join(this.folder, `${site}.log`));
    return logs.filter(existsSync).flatMap((log) => readFileSync(log, "utf8").match(/cannot show .*/g) ?? []).join("\n");
  }

  async stop() {
    await this.browser?.close();
    await Promise.all(Object.values(this.devices).map((device) => device.stop()));
    await Promise.all(Object.keys(this.sites).map((site) => this.kill(site)));
    for (const link of this.links) link.stop();
    await this.mailbox?.stop();
    rmSync(this.folder, { recursive: true, force: true });
  }

  // A browser of its own, without a login. `page.open` uses the gateway of `site`.
  async page(site, options = {}) {
    const page = await newPage(this.browser, options);
    collectProblems(page, this.problems);
    page.reportFailure = (address) => this.problems.push(`500: ${address}\n${this.pageErrors()}`);
    page.on("response", (response) => response.status() === 500 && page.reportFailure(response.url()));
    page.addressOf = (path) => this.sites[site].url + path;
    page.open = (path) => open(page, page.addressOf(path));
    page.press = (name, within = page) => within.getByRole("button", { name }).first().click();
    page.follow = (name, within = page) => within.getByRole("link", { name }).first().click();
    page.more = () => page.locator(".visit-menu:not([open]) > summary").first().click();
    // Chromium refuses a reload at the moment when the answer to an earlier click replaces the page.
    const reload = page.reload.bind(page);
    page.reload = () => until("the page reloads", () => reload().then(() => true));
    // The same holds for Back, which must not be repeated.
    const goBack = page.goBack.bind(page);
    page.goBack = async () => (await page.waitForLoadState(), await page.evaluate("new Promise(requestAnimationFrame)"), goBack());
    // Reloads, because live updates wait while a page is being used.
    const isShown = async (text) => {
      const log = page.locator("main #visit-progress:not([open]) > summary");
      if (await log.isVisible()) await log.click();
      return page.locator("main").getByText(text).first().isVisible();
    };
    page.shows = (text, time) =>
      until(`the page shows ${text}`, async () => (await isShown(text)) || void (await page.reload()), time).catch(async (error) => {
        throw new Error(`${error.message}\n${await page.innerText("body")}`);
      });
    page.save = (name) => screenshot(page, `${this.name}-${name}`);
    return page;
  }

  async #logIn(link, person, site, options) {
    const page = await this.page(site, options);
    await page.goto(this.sites[site].url + link.replace(/^https?:\/\/[^/]+/, ""));
    if (await page.isVisible("#person")) await page.fill("#person", person);
    await page.fill("#password", PASSWORD);
    await page.press("Log in");
    await page.waitForURL((url) => url.pathname !== "/login");
    return page;
  }

  // Follows a login link, and chooses a password.
  accept(link, site, options) {
    return this.#logIn(link, new URL(link).searchParams.get("person"), site, options);
  }

  // For somebody who has a password.
  logIn(site, person, options) {
    return this.#logIn("/login", person, site, options);
  }

  async #save(path, values) {
    const $ = await submit(this.operator, path, values);
    assert.ok($(".banner.good").length > 0, textOf($("main")));
  }

  describe(site, { title, zone, address }) {
    return this.#save(`/settings/buildings/${site}`, { title, time_zone: zone, address });
  }

  async nameAndMail(title, sender) {
    await this.#save("/settings/organisation", { title });
    await this.#save("/settings/mail", { host: "127.0.0.1", encryption: "none", port: String(this.mailbox.port), sender });
  }

  // Adds a person, and returns their browser after the first login at the gateway of `site`.
  async hire(site, name, id, role, options) {
    const roles = role.split(", ");
    const values = { name, id, role: roles.map((one) => one.split("@")[0]), limit: roles.filter((one) => one.includes("@")) };
    if (id.includes("@")) values.email = id;
    // The link on the page is used instead of one by mail.
    let $ = await submit(this.operator, "/people/new", { ...values, invite: [] });
    if ($("copy-text input").length === 0) $ = await press(this.operator, $, "Create a login link");
    return this.#logIn($("copy-text input").val(), id, site, options);
  }

  async addDevice(id, title, profile, opens = "") {
    const [site, name] = id.split("/");
    const $ = await submit(this.operator, "/devices/new", { title, site, profile, opens }, { name });
    const password = $("dl.facts code").eq(1).text();
    assert.ok(password, textOf($("main")));
    this.devices[id] = await until(`${id} connects`, () => Device.connect({ id, profile, password, port: this.sites[site].mqtt }));
  }

  async addDoor(id, title, profile) {
    await this.addDevice(id, title, profile);
    await this.addDevice(`${id}-reader`, `Reader at ${title}`, "qr-reader", id);
  }

  // Fills in the settings of the flow `visitor` for a building. An array ticks boxes.
  async receiveAt(site, values) {
    const page = this.operator;
    await page.open(`/flows/settings/spalla/visitor?site=${site}`);
    for (const [name, value] of Object.entries(values)) {
      const field = await openSetting(page, name);
      if (Array.isArray(value) || typeof value === "boolean") for (const one of [value].flat()) await field.and(page.locator(`[value='${one}']`)).check();
      else if (await field.evaluate((element) => element.tagName === "SELECT")) await field.selectOption(value);
      else await field.fill(value);
    }
    await page.save(`settings-${site}`);
    await page.press("Save");
    await page.locator(".banner.good").first().waitFor();
  }

  cut(site, isCut = true) {
    for (const link of this.links.filter(({ ends }) => ends.includes(site))) link.cut(isCut);
  }

  // How often each door has opened; only those that have.
  get openings() {
    return Object.fromEntries(Object.values(this.devices).filter((door) => door.openings).map((door) => [door.id, door.openings]));
  }

  async opens(door, token, reader = `${door}-reader`) {
    await this.devices[door].readyFor(token);
    const expected = { ...this.openings, [door]: this.devices[door].openings + 1 };
    await this.devices[reader].show(token);
    await until(`${door} opens`, async () => this.devices[door].openings >= expected[door]);
    this.devices[door].openedAt.set(token, Date.now());
    assert.deepEqual(this.openings, expected);
  }

  // `page` shows the visit, and with it the refusal; by then, an opening would have arrived.
  async staysClosed(door, token, page, reader = `${door}-reader`) {
    const refusals = () => page.locator(".timeline li", { hasText: "Pass refused" }).count();
    await page.reload();
    const [before, openings] = [await refusals(), this.openings];
    await this.devices[reader].show(token);
    await until(`${door} refuses the pass`, async () => (await page.reload(), (await refusals()) > before));
    assert.deepEqual(this.openings, openings);
  }
}

// A tablet returns to its first page by itself. If it does so at the same moment, `goto` fails or has no response, and is repeated.
async function open(page, address) {
  for (let attempt = 1; attempt < 3; attempt++) {
    const response = await page.goto(address).catch((error) => {
      if (!/ERR_ABORTED|interrupted by another navigation/.test(error.message)) throw error;
    });
    if (response) return response;
    // An interrupted `goto` can still arrive, and would interrupt the next one.
    await page.waitForTimeout(500 * attempt);
  }
  return page.goto(address);
}

// The names on the roll call of a building.
export async function rollCall(page, site) {
  const $ = await read(page, `/muster/${site}`);
  assert.equal($.status, 200, textOf($("main")));
  return $("li.person .known strong").toArray().map((name) => $(name).text()).sort();
}

// Fills in a form by the ids of its fields, opening the parts that are folded.
export async function fill(page, values) {
  for (const [name, value] of Object.entries(values)) {
    const field = page.locator(`form.card [name='${name}']`);
    await field.waitFor({ state: "attached" });
    if (!(await field.isVisible())) await page.locator("details", { has: page.locator(`[name='${name}']`) }).locator("summary").click();
    if (value === true) await field.check();
    else if (name === "site") await Promise.all([page.waitForEvent("load"), field.selectOption(value)]);
    else if (await field.evaluate((element) => element.tagName === "SELECT")) await field.selectOption(value);
    else await field.fill(value);
  }
}

// The local date and time in some minutes, as a form takes it.
export function localTime(zone, minutes = 0) {
  return new Date(Date.now() + minutes * 60_000).toLocaleString("sv-SE", { timeZone: zone }).replace(" ", "T").slice(0, 16);
}
