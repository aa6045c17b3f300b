// The steps of gateway/docs/getting-started.md. With `SPALLA=PROGRAM`, it tests an installed program.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { after, test } from "node:test";
import { Company, fill } from "./company/company.mjs";
import { Setup } from "./company/setup.mjs";
import { PROGRAM } from "./demo.mjs";

let company;
after(() => company?.stop());

test("one person with the program alone takes a visitor from the invitation to the exit, without a mail server", async () => {
  company = await Company.start("first", ["soho"]);
  const page = company.operator;
  const setup = new Setup(company);
  await company.countEffort(page);
  await setup.organisation("Our company");
  await setup.buildings({ soho: { title: "Our office", zone: "Australia/Sydney", address: "1 Harbour St" } });
  await setup.skip();
  await setup.doors([["soho/front", "Front", "room-lock"]]);
  await setup.skip();
  await setup.skip();
  await setup.visitors({ entrances: ["soho/front"] });
  await page.follow("Visitors", page.locator("nav"));
  await page.follow("Invite a visitor");
  await fill(page, { host: "olive@operator.example", name: "Vera Vogel", email: "vera@guest.example" });
  await page.press("Invite");
  await page.shows("The last message did not reach the visitor");
  await page.press("Check in");
  await page.shows("Admit Vera Vogel?");
  await page.press("Send them up");
  await page.shows("Pass issued");
  const id = new URL(page.url()).pathname.split("/").pop();
  const pass = execFileSync(PROGRAM, ["visit", "pass", id, "--config", company.sites.soho.config], { encoding: "utf8" }).trimEnd();
  await company.opens("soho/front", pass);
  await page.shows("Pass accepted at");
  await page.press("Check out");
  await company.staysClosed("soho/front", pass, page);
  console.log(`getting started: ${company.effort.clicks} clicks, ${company.effort.fields} fields`);
  assert.deepEqual(company.problems, []);
});
