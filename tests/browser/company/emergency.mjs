// What guards and operators do in a lockdown and a fire.

import { hold } from "../demo.mjs";
import { openSetting } from "./processes.mjs";

// Switches a ready flow on with its default settings and `values`, also one that plans have replaced and that no list offers.
export async function switchOn(company, flow, values = {}, site = Object.keys(company.sites)[0]) {
  const page = company.operator;
  await page.open(`/flows/settings/spalla/${flow}?site=${site}`);
  for (const [name, value] of Object.entries(values)) await (await openSetting(page, name)).fill(value);
  await page.locator("main button.primary").first().click();
  await page.locator(".banner.good").first().waitFor();
}

// Holds a button of the lockdown on its page.
export async function decide(guard, site, button, reason, hours) {
  await guard.open(`/doors/lockdown?site=${site}`);
  if (hours) await guard.selectOption("#hours", hours);
  await guard.locator("#lockdown-reason").fill(reason);
  // What is chosen must outlast a live update.
  await guard.locator("live-page").evaluate(async (page) => page.show(["lockdown-button"], new DOMParser().parseFromString(await (await fetch(location.href)).text(), "text/html")));
  await hold(guard, guard.locator("#lockdown").getByRole("button", { name: button }));
}

// Gives the all-clear on the page My work. Returns the text of its page.
export async function giveAllClear(guard, question) {
  await guard.open("/my-work");
  await guard.shows(question);
  await guard.follow(question);
  await guard.save("all-clear");
  const text = await guard.innerText("main");
  await guard.press("All clear");
  return text;
}
