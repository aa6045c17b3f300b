// An operator sets up a new gateway in the browser, and invites a person.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { edit } from "./edit.mjs";
import { screenshot } from "./screenshot.mjs";
import { Gateway, startMailServer } from "./single-gateway.mjs";

const PASSWORD = "of the mail server";
const LOGO = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 80 40"><rect width="80" height="40" rx="8" fill="teal"/><script>document.title = "ran"</script></svg>`;

let gateway, mail, page;
before(async () => {
  mail = await startMailServer(PASSWORD);
  gateway = await Gateway.start();
  page = await gateway.as("olga@example.com");
});
after(async () => {
  await gateway?.stop();
  mail?.stop();
});

test("a new building gets a name, a time zone and an address", async () => {
  await page.waitForURL("**/setup");
  await screenshot(page, "setup-checklist");
  await page.goto("/buildings");
  await screenshot(page, "setup-buildings");
  await page.getByRole("link", { name: "Choose a time zone" }).click();
  await page.getByLabel("Name").fill("Soho office");
  await page.getByLabel("Time zone").selectOption("America/New York");
  await page.getByLabel("Address").fill("12 Greene Street\nNew York, NY 10013");
  await screenshot(page, "setup-building");
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByRole("heading", { name: "Soho office" }).waitFor();
  const saved = { name: "soho", title: "Soho office", time_zone: "America/New_York", address: "12 Greene Street\nNew York, NY 10013" };
  assert.deepEqual(await gateway.api("/sites/soho"), saved);
});

test("name and logo are shown before the login, and the logo runs no script", async () => {
  await page.goto("/settings");
  await screenshot(page, "setup-settings");
  await page.getByRole("link", { name: "Organisation" }).click();
  await page.getByLabel("Name").fill("Greene & Co");
  await page.getByRole("button", { name: "Save" }).click();
  await page.waitForURL(/done=/);
  const upload = async (text) => {
    await edit(page);
    await page.setInputFiles("#logo", { name: "logo.svg", mimeType: "image/svg+xml", buffer: Buffer.from(text) });
    await page.getByRole("button", { name: "Upload logo" }).click();
  };
  await upload("<html></html>");
  await page.getByRole("alert").getByText("not a picture").waitFor();
  await upload(LOGO);
  await page.getByRole("img", { name: "Logo" }).first().waitFor();
  await screenshot(page, "setup-organisation");

  const visitor = await gateway.page();
  await visitor.goto("/login");
  await visitor.getByText("Greene & Co").waitFor();
  assert.ok(await visitor.locator("img.logo").evaluate((image) => image.naturalWidth > 0));
  await visitor.goto(await visitor.locator("img.logo").getAttribute("src"));
  assert.equal(await visitor.title(), "");
});

test("a test message shows what the mail server has answered", async () => {
  await page.goto("/settings/mail");
  await page.getByText("There is no mail server").waitFor();
  await page.getByLabel("Encryption").selectOption("none");
  for (const [name, text] of Object.entries({ host: "127.0.0.1", port: `${mail.port}`, sender: "desk@example.com", user: "spalla" })) await page.fill(`#${name}`, text);
  for (const [password, answer] of [["mistyped", "5.7.8 wrong password"], [PASSWORD, "250 2.0.0 queued as 4F2A"]]) {
    await edit(page);
    await page.fill("#password", password);
    await page.getByRole("button", { name: "Save" }).click();
    await page.waitForURL(/done=mail-saved/);
    await page.getByRole("button", { name: "Send test message" }).click();
    await page.getByText(answer).waitFor();
  }
  await screenshot(page, "setup-mail");
  assert.ok(!(await page.content()).includes(PASSWORD) && (await page.inputValue("#password")) === "");
  await edit(page);
  await page.fill("#host", "localhost");
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByRole("alert").getByText("enter the password").waitFor();
});

test("an invited person chooses a password from the mail, and another one after forgetting it", async () => {
  await gateway.api("/apply", "{ kind: person, id: rita@example.com, name: Rita, roles: [ reception ] }");
  for (const password of ["the first of two passwords", "the second of two passwords"]) {
    await page.goto("/people/rita%40example.com?tab=cards");
    await page.getByRole("button", { name: "Send a login link to rita@example.com" }).click();
    await page.getByText("has accepted the message to rita@example.com").waitFor();
    await screenshot(page, "setup-person");
    assert.match(mail.messages.at(-1), /Subject: Your login at Greene & Co/);
    const rita = await gateway.page({ javaScriptEnabled: false, locale: "de-DE" });
    await rita.goto(mail.messages.at(-1).match(/http:\S+/)[0]);
    await screenshot(rita, "setup-login-link-german");
    // A refused password does not use up the link.
    await rita.fill("#password", "short");
    await rita.keyboard.press("Enter");
    await rita.getByRole("alert").waitFor();
    await rita.fill("#password", password);
    await rita.keyboard.press("Enter");
    await rita.waitForURL((url) => url.pathname !== "/login");
    assert.equal((await gateway.api("/login", { person: "rita@example.com", password })).person, "rita@example.com");
  }
});
