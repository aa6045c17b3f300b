// One new gateway in an empty folder, and a mail server for it.

import { execFileSync, spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { collectProblems, launch, newPage } from "./browser.mjs";
import { PROGRAM, until } from "./demo.mjs";
import { freePorts } from "./ports.mjs";

export class Gateway {
  // The machine runs in UTC, so the building `soho` has no time zone. `env`: settings, such as `SPALLA_API__URL`.
  static async start(env = {}) {
    const gateway = new Gateway();
    gateway.folder = mkdtempSync(join(tmpdir(), "spalla-browser-"));
    const first = await freePorts(3);
    gateway.address = `http://127.0.0.1:${first + 2}`;
    execFileSync(PROGRAM, ["init", join(gateway.folder, "mesh"), "--site", "soho", "--ports", [0, 1, 2].map((offset) => first + offset).join()]);
    const config = join(gateway.folder, "mesh/soho/spalla.toml");
    gateway.process = spawn(PROGRAM, ["run", "--config", config], { stdio: "ignore", env: { ...process.env, TZ: "UTC", ...env } });
    gateway.ended = new Promise((resolve) => gateway.process.on("exit", resolve));
    try {
      await until("the gateway starts", () => gateway.api("/apply", "{ kind: person, id: olga@example.com, name: Olga, roles: [ operator ] }"), 60_000);
      gateway.browser = await launch();
    } catch (error) {
      await gateway.stop();
      throw error;
    }
    return gateway;
  }

  async stop() {
    await this.browser?.close();
    this.process.kill("SIGINT");
    await this.ended;
    rmSync(this.folder, { recursive: true, force: true });
  }

  // A text is sent as YAML.
  async api(path, body) {
    const token = readFileSync(join(this.folder, "mesh/soho/api.token"), "utf8").trim();
    const isYaml = typeof body === "string";
    const headers = { authorization: `Bearer ${token}`, "content-type": isYaml ? "application/yaml" : "application/json" };
    const response = await fetch(`${this.address}/api/v1${path}`, { method: body ? "POST" : "GET", headers, body: isYaml ? body : body && JSON.stringify(body) });
    const answer = await response.json();
    if (!response.ok) throw new Error(`${path}: ${answer.error.message}`);
    return answer.data;
  }

  // A browser without a login. `page.problems` collects errors of scripts and violations of the content policy.
  async page(options = {}) {
    const page = await newPage(this.browser, { baseURL: this.address, ...options });
    page.problems = [];
    collectProblems(page, page.problems);
    return page;
  }

  async as(person, options) {
    const page = await this.page(options);
    await page.goto(`/login?code=${(await this.api(`/people/${person}/login-code`, {})).code}`);
    await page.click("main button.big");
    await page.waitForURL((url) => url.pathname !== "/login");
    return page;
  }
}

// Accepts mail after a login with `password`. `messages` has the text of each, with quoted-printable decoded.
export async function startMailServer(password) {
  const messages = [];
  const server = createServer(async (socket) => {
    socket.on("error", () => {});
    socket.write("220 test\r\n");
    let content = null;
    for await (const line of createInterface({ input: socket, crlfDelay: Infinity })) {
      if (content && line !== ".") content.push(line);
      else if (content) {
        messages.push(content.join("\n").replaceAll("=\n", "").replaceAll("=3D", "="));
        content = null;
        socket.write("250 2.0.0 queued as 4F2A\r\n");
      } else if (line.startsWith("EHLO")) socket.write("250-test\r\n250 AUTH PLAIN\r\n");
      else if (line.startsWith("AUTH")) socket.write(atob(line.split(" ")[2]).endsWith(`\0${password}`) ? "235 welcome\r\n" : "535 5.7.8 wrong password\r\n");
      else if (line === "DATA") (content = []), socket.write("354 go on\r\n");
      else socket.write("250 ok\r\n");
    }
  });
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  return { port: server.address().port, messages, stop: () => server.close() };
}
