// A control plane for a company. Each gateway reaches it through a link that `company.cut` also cuts.

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../demo.mjs";
import { freePorts } from "../ports.mjs";
import { Link } from "./link.mjs";

// Connects the mesh, and returns the browser of an operator. Restarts the gateways, so call it before devices connect.
export async function connectControlPlane(company) {
  const [port, data] = [await freePorts(2), join(company.folder, "cloud")];
  const gateways = Object.entries(company.sites);
  const password = (await company.command("cloud", "operator", "carla", "--data", data)).match(/[0-9a-f]{24}/)[0];
  company.sites.cloud = { url: `http://127.0.0.1:${port}` };
  company.launch("cloud", ["cloud", "run", "--data", data, "--listen", `127.0.0.1:${port}`, "--mqtt", `127.0.0.1:${port + 1}`]);

  const page = await company.page("cloud");
  await until("the control plane is ready", () => page.open("/login"), 60_000);
  page.logIn = async () => {
    await page.fill("#person", "carla");
    await page.fill("#password", password);
    await page.press("Log in");
    await page.waitForURL((url) => url.pathname !== "/login");
  };
  await page.logIn();
  await page.open("/meshes");
  await page.locator("main form button.primary").first().click();
  const code = await until("the page shows a code", async () => (await page.content()).match(/http:[^\s"<]+\/claim\/\w+/)?.[0]);
  await company.command("cloud", "claim", code);

  for (const [name, site] of gateways) {
    const link = await Link.open(port + 1, 0);
    company.links.push(Object.assign(link, { ends: [name] }));
    writeFileSync(site.config, readFileSync(site.config, "utf8").replace(`127.0.0.1:${port + 1}`, `127.0.0.1:${link.port}`));
    await company.kill(name, "SIGTERM");
    company.launch(name);
    await company.ready(name);
  }
  await until("the mesh allows lockdowns", () => company.command("token", "create", "cloud", "--allow", "view", "--allow", "lockdown"));
  return page;
}
