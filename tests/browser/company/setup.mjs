// The guided set-up, as the first operator goes through it. Each method begins on the page to which the one before has led.

import assert from "node:assert/strict";
import { until } from "../demo.mjs";
import { postName } from "../posted-name.mjs";
import { Device } from "./devices.mjs";

const LOGO = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 40 40"><circle cx="20" cy="20" r="18" fill="teal"/></svg>`;

export class Setup {
  constructor(company) {
    this.company = company;
    this.page = company.operator;
  }

  // A choice from a list and a file count as clicks, although the page sees none.
  choose(name, value) {
    this.company.effort.clicks++;
    return this.page.selectOption(`[name='${name}']`, value);
  }

  #attach(id, name, mimeType, text) {
    this.company.effort.clicks++;
    return this.page.setInputFiles(`#${id}`, { name, mimeType, buffer: Buffer.from(text) });
  }

  // Presses a button, and waits for the page that has answered.
  async #send(name = "Save and continue") {
    const before = this.page.url();
    await this.page.press(name);
    await this.page.waitForURL((url) => url.href !== before);
    assert.equal(await this.page.locator("main .banner.bad, main .why").count(), 0, await this.page.innerText("main"));
  }

  async #at(path) {
    await until(`the set-up is at ${path}`, async () => new URL(this.page.url()).pathname === path).catch((error) => assert.fail(`${error.message}: ${this.page.url()}`));
  }

  async skip() {
    const before = this.page.url();
    await this.page.follow("Skip this step");
    await this.page.waitForURL((url) => url.href !== before);
  }

  async organisation(title) {
    await this.#at("/setup");
    await this.page.save("checklist");
    await this.page.getByRole("link", { name: "Start", exact: true }).click();
    await this.page.fill("#title", title);
    await this.#attach("logo", "logo.svg", "image/svg+xml", LOGO);
    await this.#send();
  }

  // `{site: {title, zone, address}}`
  async buildings(all) {
    await this.#at("/setup/buildings");
    for (const [site, { title, zone, address }] of Object.entries(all)) {
      await this.page.fill(`[name='title.${site}']`, title);
      await this.choose(`time_zone.${site}`, zone);
      await this.page.fill(`[name='address.${site}']`, address);
    }
    await this.#send();
  }

  async mail(sender) {
    await this.#at("/setup/mail");
    await this.choose("encryption", "none");
    for (const [name, text] of Object.entries({ host: "127.0.0.1", port: String(this.company.mailbox.port), sender })) await this.page.fill(`#${name}`, text);
    await this.#send();
    await this.company.mailbox.read("olive@operator.example");
  }

  // Each door is `[id, title, profile]`. The devices get nothing but what the page shows. With `card`, it is held to each reader.
  async doors(all, card) {
    const { page, company } = this;
    for (const [index, [id, title, profile]] of all.entries()) {
      const [site, name] = id.split("/");
      await this.#at("/doors/new");
      await page.fill("#title", title);
      await postName(page, name);
      if (await page.isVisible("select#site")) await this.choose("site", site);
      await this.choose("profile", profile);
      await this.choose("reader", { label: "QR reader" });
      await this.#send("Add the door");
      assert.equal(await page.locator("door-checks").getByText("Not connected yet").count(), 2);
      for (const [device, type] of [[id, profile], [`${id}-reader`, "qr-reader"]]) {
        const [host, port, user, password] = await Promise.all(["host", "port", "user", "password"].map((value) => page.inputValue(`[data-device='${device}'] [data-value=${value}]`)));
        assert.deepEqual([host, Number(port), user], ["127.0.0.1", company.sites[site].mqtt, device]);
        company.devices[device] = await until(`${device} connects`, () => Device.connect({ id: user, profile: type, password, port: Number(port) }));
      }
      await page.locator("door-checks").getByText("Connected", { exact: true }).nth(1).waitFor();
      if (card) {
        await company.devices[`${id}-reader`].event("presented", { card });
        await page.locator("door-checks").getByText(`Card ${card}`).waitFor();
      }
      await page.save("door");
      await page.check(`[name=egress][value=${profile.endsWith("barrier") ? "none" : "mechanical"}]`);
      await this.#send(index + 1 < all.length ? "Save and add another door" : "Save and continue");
    }
  }

  // They become hosts, and get their invitations.
  async people(lines) {
    await this.#at("/people/import");
    await this.#attach("file", "people.csv", "text/csv", lines.join("\r\n"));
    await this.#send("Read the file");
    await this.page.save("import");
    await this.#send(`Import ${lines.length - 1} people`);
    await this.#send("Send the invitations");
  }

  // The browser of somebody who has followed their invitation. They delete it afterwards.
  async join(site, person, options) {
    const { mailbox } = this.company;
    const invitation = await mailbox.read(person, /^Your login/);
    mailbox.messages.splice(mailbox.messages.indexOf(invitation), 1);
    return this.company.accept(invitation.link, site, options);
  }

  async rule(doors) {
    await this.#at("/setup/rules");
    for (const title of doors) await this.page.getByLabel(title, { exact: true }).check();
    await this.#send();
  }

  // An array ticks boxes.
  async visitors(values) {
    await this.#at("/setup/visitors");
    for (const [name, value] of Object.entries(values)) {
      const field = `[name='value.${name}']`;
      if (Array.isArray(value)) for (const one of value) await this.page.check(`${field}[value='${one}']`);
      else if (await this.page.isVisible(`select${field}`)) await this.choose(`value.${name}`, value);
      else await this.page.fill(field, value);
    }
    await this.page.save("visitors");
    await this.#send();
  }

  // Returns the browser of the tablet.
  async tablet(site, options) {
    await this.#at("/setup/tablet");
    await this.#send("Show the code for a tablet");
    const tablet = await this.company.accept(await this.page.inputValue("[data-value=link]"), site, options);
    await this.page.follow("Continue");
    await this.#at("/setup/fire");
    await this.page.follow("Finish");
    await this.#at("/setup");
    return tablet;
  }
}
