// Starts the demo, and opens pages as its people.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { collectProblems, launch, newPage } from "./browser.mjs";

// `SPALLA` names another program than that of the last build.
export const PROGRAM = process.env.SPALLA ?? new URL("../../target/debug/spalla", import.meta.url).pathname;
const START_TIME_MAX = 240_000;
const HISTORY_DAY_TIME_MAX = 10_000;
const CALM_TIME_MAX = 120_000;
const PAUSE_MIN = 100;
const PAUSE_MAX = 1_000;

export class Demo {
  // `env`: settings of all gateways, such as `SPALLA_API__URL`. `timing`: the default has the fewest heartbeats, and the slowest failover.
  // `history`: the days for which the company has worked. `whileStarting` gets the demo before it is ready.
  static async start(env = {}, timing = "wan", history = 0, whileStarting = undefined) {
    const demo = new this();
    demo.folder = mkdtempSync(join(tmpdir(), "spalla-browser-"));
    demo.process = spawn(PROGRAM, ["demo", "--timing", timing, "--history", String(history), "--keep", join(demo.folder, "demo")], {
      stdio: ["ignore", "pipe", "pipe"],
      env: { ...process.env, ...env },
    });
    let output = "";
    for (const stream of [demo.process.stdout, demo.process.stderr]) stream.on("data", (text) => (output += text));
    const waitFor = async (what, check) => {
      const hasEnded = () => demo.process.exitCode !== null;
      await until(what, async () => hasEnded() || check(), START_TIME_MAX + history * HISTORY_DAY_TIME_MAX);
      if (hasEnded()) throw new Error(`the demo ended with code ${demo.process.exitCode}`);
    };
    // A demo that keeps running would keep the test from ending.
    try {
      await waitFor("the demo has an address", () => (demo.address = output.match(/Open (http:\S+) in a browser/)?.[1]));
      demo.browser = await demo.launch();
      await whileStarting?.(demo);
      await waitFor("the demo is ready", async () => (await fetch(`${demo.address}/state`)).ok);
    } catch (error) {
      await demo.stop();
      throw new Error(`cannot start the demo:\n${output}`, { cause: error });
    }
    return demo;
  }

  launch() {
    return launch();
  }

  async stop() {
    await this.browser?.close();
    const ended = new Promise((resolve) => this.process.on("exit", resolve));
    if (this.process.kill("SIGINT")) await ended;
    rmSync(this.folder, { recursive: true, force: true });
  }

  // A browser without a login. `page.problems` collects errors of scripts and violations of the content policy.
  async page(options = {}) {
    const page = await newPage(this.browser, options);
    page.problems = [];
    collectProblems(page, page.problems);
    page.interface = this.interface;
    page.open = (path) => page.goto(page.interface + path);
    return page;
  }

  // Logs a person in with a one-time code. Carla works at the control plane.
  async as(person, options) {
    const page = await this.page(options);
    if (person === "carla") {
      await page.goto((await this.state()).control_plane);
      return Object.assign(page, { interface: new URL(page.url()).origin });
    }
    const login = await fetch(`${this.address}/as/${person}@example.com`, { method: "POST", redirect: "manual" });
    if (!login.headers.has("location")) throw new Error(`cannot log in as ${person}: ${await login.text()}`);
    await page.goto(login.headers.get("location"));
    await page.click("main button.big");
    await page.waitForURL((url) => url.pathname !== "/login");
    this.interface = new URL(page.url()).origin;
    page.interface = this.interface;
    return page;
  }

  // What the start page shows.
  async state() {
    return (await fetch(`${this.address}/state`)).json();
  }

  // What the page of a story shows.
  async story(name) {
    return (await fetch(`${this.address}/stories/${name}/view`)).json();
  }

  // Presses the button of a step, and returns when that is done.
  async press(story, step) {
    const response = await fetch(`${this.address}/stories/${story}/steps/${step}`, { method: "POST" });
    if (!response.ok) throw new Error(`${story}, ${step}: ${await response.text()}`);
  }

  // The web interface of the first gateway. Unlike `interface`, it has a name, which passkeys and single sign-on need.
  get named() {
    return `http://localhost:${this.portOf("hq")}`;
  }

  // `door`, `kill`, `kill-SITE`, `cut`, `cloud` or `restore`.
  async cause(fault) {
    const response = await fetch(`${this.address}/fault/${fault}`, { method: "POST" });
    if (!response.ok) throw new Error(await response.text());
  }

  // Ends the leading gateway without warning, and returns its site. `spared`: a site whose only gateway is still needed.
  async killLeader(spared) {
    const devices = (await this.api("/devices?online=true")).data;
    const site = await until("a leader at another site", async () => {
      const { leader } = (await this.api("/status")).data;
      const site = ["hq", "plant", "depot"][leader - 1];
      if (site === spared) await this.api("/mesh/transfer", {});
      return site !== spared && site;
    });
    await this.cause(`kill-${site}`);
    this.killed = { site, devices: devices.filter((device) => device.site === site) };
    return site;
  }

  // Starts a killed gateway, and returns when all three can replace each other again and its devices are back.
  async repair() {
    if (!this.killed) return;
    await this.cause("restore");
    await until("all gateways have caught up", async () => {
      const { groups, members } = (await this.api("/mesh/status")).data;
      return groups[0].leader && members.length === 3 && members.every((member) => member.node_status && (member.lag ?? 0) < 100);
    }, START_TIME_MAX);
    const { site, devices } = this.killed;
    this.killed = null;
    // The connections to the killed process are listed until the new one has registered.
    await until(`the devices of ${site} have connected again`, async () => {
      const connected = (await this.api(`/devices?site=${site}&online=true`, undefined, undefined, [site])).data;
      return devices.every((old) => connected.some(({ id, since }) => id === old.id && since !== old.since));
    }, START_TIME_MAX);
  }

  // Returns when the guards have the alarm.
  async forceDoor() {
    await this.cause("door");
    await until("an alarm", async () => (await this.api("/work-items?form=alarm")).data.length > 0);
  }

  // No problem, emergency or alarm stands.
  async assertCalm() {
    // The demo has no say in how full the disk of this machine is.
    const problems = async () => (await this.api("/problems")).data.filter(({ kind }) => kind !== "disk-low");
    await until("no problem stands", async () => (await problems()).length === 0, CALM_TIME_MAX).catch(() => {});
    assert.deepEqual(await problems(), []);
    assert.deepEqual((await this.api("/emergencies")).data, []);
    assert.deepEqual((await this.api("/work-items?form=alarm")).data, []);
  }

  async addVisitor() {
    await fetch(`${this.address}/visitor`, { method: "POST" });
  }

  declare(yaml) {
    return this.api("/apply", yaml, "application/yaml");
  }

  // A request to the first gateway that runs, for what the tests need besides the pages. Each one has a token of its own.
  async api(path, body, type = "application/json", sites = ["hq", "plant", "depot"]) {
    const text = typeof body === "string" ? body : body && JSON.stringify(body);
    let problem;
    for (const site of sites) {
      const token = readFileSync(join(this.folder, `demo/mesh/${site}/api.token`), "utf8").trim();
      const headers = { authorization: `Bearer ${token}`, "content-type": type };
      try {
        const response = await fetch(`http://127.0.0.1:${this.portOf(site)}/api/v1${path}`, { method: body ? "POST" : "GET", headers, body: text });
        const answer = await response.json();
        if (!response.ok) throw new Error(`${path}: ${answer.error.message}`);
        return answer;
      } catch (error) {
        // `fetch failed`: this gateway was killed.
        if (error.name !== "TypeError") throw error;
        problem = error;
      }
    }
    throw problem;
  }

  portOf(site) {
    return readFileSync(join(this.folder, `demo/mesh/${site}/spalla.toml`), "utf8").match(/\[api\]\nlisten = "[^"]*:(\d+)"/)[1];
  }
}

// Holds a button for something that opens or locks doors.
export async function hold(page, button) {
  // The button does nothing if it moves away from the pointer, or if the page is without a sign of life at that moment.
  for (let attempt = 0; attempt < 5; attempt++) {
    await button.hover();
    const sent = page.waitForRequest((request) => request.method() === "POST", { timeout: 10_000 }).catch(() => null);
    await page.mouse.down();
    if (await sent) break;
    await page.mouse.up();
  }
  await page.waitForURL((url) => url.searchParams.has("opening") || url.searchParams.has("done"));
  await page.mouse.up();
}

// Does something until it has worked, as people do while a page reports that it did not.
export async function persist(what, act, hasWorked) {
  await until(what, async () => {
    await act().catch(() => {});
    return hasWorked();
  }, 60_000);
}

// Waits until `check` returns something. Without `pause`, the pauses grow: a check that loads a page takes the processor from the gateway
// that it waits for.
export async function until(what, check, time = 30_000, pause = undefined) {
  for (const start = Date.now(); Date.now() < start + time; ) {
    const found = await check().catch(() => null);
    if (found) return found;
    const grown = Math.min(PAUSE_MIN + (Date.now() - start) / 4, PAUSE_MAX);
    await new Promise((resolve) => setTimeout(resolve, pause ?? grown));
  }
  throw new Error(`not within ${time / 1000} s: ${what}`);
}
