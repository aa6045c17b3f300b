// One journey for each kind of person, with wrong input, a double click, a lost link, and a gateway that is killed meanwhile.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, afterEach, before, test } from "node:test";
import { launch } from "./browser.mjs";
import { Demo, hold, persist, until } from "./demo.mjs";
import * as menu from "./menu.mjs";

let demo;
let pages = [];
before(async () => (demo = await Demo.start({}, "metro")));
after(() => demo?.stop());

async function as(person, options) {
  const page = await demo.as(person, options);
  pages.push(page);
  return page;
}

afterEach(async () => {
  const problems = pages.flatMap((page) => page.problems);
  await Promise.all(pages.map((page) => page.context().close()));
  pages = [];
  await demo.repair();
  assert.deepEqual(problems, []);
});

// Presses a button while the leader is dead, again if the page asks for it.
async function pressWithoutLeader(page, button, done, spared) {
  await demo.killLeader(spared);
  await persist(`the page continues to ${done}`, () => page.click(button, { timeout: 5_000 }), async () => page.url().includes(done));
}

// The simulated Anna answers by herself after 20 seconds, so an old question can disappear.
async function newQuestionForAnna() {
  const questions = async () => (await demo.api("/work-items?to=user:anna@example.com")).data;
  const known = new Set((await questions()).map((one) => one.id));
  await demo.addVisitor();
  return until("a question for the host", async () => (await questions()).find((one) => !known.has(one.id)), 60_000);
}

async function fillVisit(page, name) {
  await page.fill("#name", name);
  await page.fill("#phone", "+49 170 1234567");
  await page.selectOption("#room", "orion");
}

async function isListedOnce(page, name) {
  await page.open("/visits?state=all");
  await until("the visit is listed", async () => (await page.locator("a.item", { hasText: name }).count()) === 1);
}

test("a receptionist registers a visit, also while the leader is killed", async () => {
  const page = await as("rita");
  await page.open("/visits/new");
  await fillVisit(page, "Vera Visitor");
  await page.fill("#host", "Somebody");
  await page.click("form.card button.primary");
  assert.match(await page.textContent("#host-hint"), /Choose one from the list/);
  const isKept = async () => assert.equal(await page.inputValue("#name"), "Vera Visitor", "a refused form keeps what was typed");
  await isKept();
  await page.click("nav >> text=Visitors");
  await page.goBack();
  await isKept();
  assert.match(await page.textContent("#host-hint"), /Choose one from the list/);
  await page.goBack();
  await isKept();
  await page.goForward();
  await page.fill("#host", "Anna Host (anna@example.com)");
  await page.dblclick("form.card button.primary");
  await page.waitForURL(/done=visit-created/);
  await isListedOnce(page, "Vera Visitor");
  await page.open("/");
  await page.locator(".visitor .who", { hasText: "Vera Visitor" }).click();
  await page.locator("side-panel").getByRole("link", { name: "Edit" }).click();
  await page.fill("side-panel #name", "Vera Lindt");
  await page.click("side-panel button.primary");
  await page.locator("side-panel h1", { hasText: "Vera Lindt" }).waitFor();

  // The worst case: the leader is also the only gateway of the receptionist's building.
  await until("the gateway of hq leads", async () => {
    const { leader } = (await demo.api("/status")).data;
    if (leader !== 1) await demo.api("/mesh/transfer", { to: 1 });
    return leader === 1;
  });
  await demo.killLeader();
  // Without a building, the form is for that of the gateway that answers, which has other rooms.
  await until("the page reaches another gateway", async () => (await page.open("/visits/new?site=hq")).ok());
  await until("the mesh accepts a visit again", async () => {
    await fillVisit(page, "Walter Visitor");
    await page.fill("#host", "anna@example.com");
    await page.click("form.card button.primary");
    return /done=visit-(created|unconfirmed)/.test(page.url());
  });
  await isListedOnce(page, "Walter Visitor");
});

test("reception imports visits, and corrects only the refused rows", async () => {
  const page = await as("rita");
  await page.open("/visits/import");
  const day = `${new Date().getFullYear() + 1}-06-15`;
  const row = (name, host) => `${name}\t+49 170 1234567\t${host}\torion\t${day} 09:00\t11:00`;
  const header = "Name\tPhone\tHost\tRoom\tFrom\tUntil";
  await page.fill("#cells", [header, row("Paula Berg", "anna@example.com"), row("Ben Adler", "Somebody")].join("\n"));
  await page.click("form.card button.primary");
  await page.locator("#import-preview", { hasText: "Paula Berg" }).waitFor();
  await page.getByRole("button", { name: "Register one visit" }).click();
  await page.locator(".banner.good").waitFor();
  await page.locator("li.why", { hasText: "Ben Adler" }).waitFor();
  const left = await page.inputValue("#cells");
  assert.ok(left.includes("Ben Adler") && !left.includes("Paula Berg"), left);
});

test("a host answers once, and others see it", async () => {
  const page = await as("anna");
  let item;
  // On a slow machine, the simulated Anna can be first.
  for (let attempt = 0; attempt < 3 && !page.url().includes("done=work-completed"); attempt++) {
    await demo.repair();
    item = page.locator(`a.item[href$="/${(await newQuestionForAnna()).id}"]`);
    await page.open("/my-work");
    await item.click();
    assert.match(await page.textContent("dl.facts"), /Room/, "the host sees more than a name");
    await pressWithoutLeader(page, "button[value=approve]", "done=work-", "hq");
  }
  assert.match(page.url(), /done=work-completed/);
  assert.equal(await item.count(), 0);
});

test("an approval link answers without a login, and only by a click", async () => {
  const operator = await as("olga");
  const item = await newQuestionForAnna();
  const { path } = (await demo.api(`/work-items/${item.id}/link`, {})).data;
  const context = await demo.browser.newContext({ viewport: { width: 390, height: 844 }, javaScriptEnabled: false });
  const page = await context.newPage();
  // As a mail scanner does.
  for (let time = 0; time < 2; time++) await page.goto(demo.interface + path);
  assert.equal((await demo.api(`/work-items/${item.id}`)).data.votes.length, 0);
  await page.click("button[value=approve]");
  await page.goto(demo.interface + path);
  assert.match(await page.textContent("h1"), /recorded/);
  await context.close();
  await operator.open("/");
});

test("a guard opens a door by holding a button, never with an old page", async () => {
  const page = await as("gus");
  await page.open("/doors?site=hq");
  await page.locator("html:not(.is-stale)").waitFor();
  const open = () => page.locator("#doors li", { hasText: "Meeting room Orion" }).locator("button").click();
  await open();
  const button = page.locator("dialog[open] button[value=Delivery]");
  await button.click();
  assert.ok(!page.url().includes("opening="), "a click is not enough");
  await hold(page, button);
  await page.getByText("Meeting room Orion has opened").waitFor();

  const live = page.locator("live-page");
  await live.evaluate((element) => element.stream.close());
  await page.locator("html.is-stale").waitFor();
  assert.match(await page.textContent(".lost"), /No connection/);
  const events = await page.locator("#doors button").first().evaluate((element) => getComputedStyle(element).pointerEvents);
  assert.equal(events, "none");
  await live.evaluate((element) => element.connect());
  await page.locator("html:not(.is-stale)").waitFor();

  // The doors of the other buildings work while the mesh has no leader.
  const dead = await demo.killLeader();
  await page.open(`/doors?site=${dead === "plant" ? "depot" : "plant"}`);
  await page.locator("html:not(.is-stale)").waitFor();
  await page.locator("#doors li", { hasText: "Turnstile" }).locator("button").click();
  await page.fill("#open-door-reason", "A parcel");
  await hold(page, page.locator("dialog[open] .open-other button"));
  await page.getByText("Turnstile at the entrance has opened").waitFor();
});

test("a guard acknowledges an alarm on the floor plan, with a note", async () => {
  await demo.forceDoor();
  const page = await as("gus");
  // A headless browser shows no notifications, and always has the focus.
  await page.addInitScript(() => {
    document.hasFocus = () => false;
    window.Notification = class extends EventTarget {
      static permission = "granted";
      constructor(title) {
        super();
        window.notified = title;
      }
      close() {}
    };
  });
  await page.open("/doors?site=plant");
  const alarm = page.locator(".alarm", { hasText: "Opened by force" });
  await alarm.waitFor();
  await until("the picture of the camera", () => alarm.locator(".alarm-picture img").evaluate((image) => image.naturalWidth > 0));
  assert.match(await page.title(), /^⚠ /);
  assert.ok(await page.evaluate(() => document.title.startsWith(`⚠ ${window.notified} `)));
  await alarm.getByRole("button", { name: "Forward to Greta Guard" }).click();
  await alarm.getByText("Forwarded to Greta Guard").waitFor();
  await alarm.locator("input[name=note]").fill("A delivery in a hurry");
  await pressWithoutLeader(page, ".alarm:has-text('Opened by force') button.acknowledge", "done=alarm-acknowledged", "plant");
  assert.equal(await alarm.count(), 0);
  await until("it is in the list of past alarms", async () => {
    await page.open("/alarms?site=plant");
    return (await page.locator("tr", { hasText: "A delivery in a hurry" }).filter({ hasText: "Gus Guard" }).count()) === 1;
  });
  // The killed leader may have been the gateway of hq.
  await demo.repair();
  await page.open("/doors?site=hq");
  await until("no name on the plan covers another", () => page.locator(".plan text:not(.is-crowded)").evaluateAll((labels) => {
    const boxes = labels.map((label) => label.getBoundingClientRect());
    const covers = (a, b) => a !== b && a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
    return boxes.length > 3 && !boxes.some((a) => boxes.some((b) => covers(a, b)));
  }));
  await page.locator(".plan a", { hasText: "Meeting room Orion" }).click();
  await page.locator("side-panel h1", { hasText: "Meeting room Orion" }).waitFor();
  await page.locator("side-panel #open-form button:enabled").first().waitFor();
});

test("a site engineer draws a floor plan", async () => {
  const page = await as("emil");
  await page.open("/floors/depot");
  const svg = `<?xml version="1.0"?><svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 200 100" width="200" height="100"><script>alert(1)</script><path d="M0 0h200v100z"/></svg>`;
  await page.setInputFiles("input[type=file]", { name: "plan.svg", mimeType: "image/svg+xml", buffer: Buffer.from(svg) });
  await page.fill("input[name=title]", "Ground floor");
  await page.selectOption("select", "depot/turnstile-1");
  await page.locator(".plan img").waitFor();
  await page.locator(".plan svg").first().click({ position: { x: 50, y: 50 } });
  await pressWithoutLeader(page, "button.primary", "done=settings-applied");
  await page.open("/doors?site=depot");
  assert.equal(await page.locator(".plan a").count(), 1);
  const picture = await page.request.get(demo.interface + (await page.locator(".plan img").getAttribute("src")));
  assert.match(picture.headers()["content-security-policy"], /default-src 'none'.*sandbox/);
});

test("reception records a visitor who left through an open gate", async () => {
  const page = await as("rita");
  const visit = await until("somebody is inside", async () => (await demo.api("/visits?state=inside")).data[0], 90_000);
  await page.open(`/visits/${visit.id}`);
  await page.getByRole("button", { name: "Check out" }).click();
  await page.waitForURL(/done=visit-check-out/);
  assert.equal((await demo.api(`/visits/${visit.id}`)).data.state, "gone");
  await until("its flow has ended", async () => (await demo.api(`/instances/${visit.instance}`)).data.ended_at);
});

test("reception checks a pass by its code", async () => {
  const page = await as("rita");
  const visit = await until("a pass", async () => (await demo.api("/visits?state=waiting,inside")).data.find((visit) => visit.credential), 90_000);
  const { token } = (await demo.api(`/credentials/${visit.credential}/token`, {})).data;
  await page.open("/scan");
  // As a USB scanner types it.
  await page.fill("#code", token);
  await page.keyboard.press("Enter");
  await page.locator(".scanned", { hasText: visit.visitor.name }).waitFor();
  await page.fill("#code", "https://example.com");
  await page.keyboard.press("Enter");
  await page.locator(".scanned.bad", { hasText: "not one of our passes" }).waitFor();

  // The camera sees the pass on the phone of the visitor.
  const phone = await page.context().newPage();
  await phone.setViewportSize({ width: 640, height: 480 });
  await phone.goto(`${demo.interface}/pass/${encodeURIComponent(token)}`);
  const code = await phone.locator("main svg").first().screenshot();
  await phone.setContent(`<body style="margin:0;display:grid;place-items:center;height:100vh;background:#ddd"><img height="360" src="data:image/png;base64,${code.toString("base64")}">`);
  const video = join(demo.folder, "pass.mjpeg");
  writeFileSync(video, await phone.screenshot({ type: "jpeg", quality: 95 }));
  const camera = await launch({ flags: ["--use-fake-device-for-media-stream", "--use-fake-ui-for-media-stream", `--use-file-for-fake-video-capture=${video}`] });
  try {
    const context = await camera.newContext({ storageState: await page.context().storageState() });
    const scanner = await context.newPage();
    await scanner.goto(`${demo.interface}/scan`);
    await scanner.click("[data-camera]");
    await scanner.locator(".scanned", { hasText: visit.visitor.name }).waitFor();
  } finally {
    await camera.close();
  }
});

test("a lockdown is shown on every page until it ends", async () => {
  const page = await as("gus");
  const reception = await as("rita");
  await page.open("/doors?site=depot");
  await page.locator("#lockdown-link a").click();
  const form = page.locator("form[action='/doors/lockdown']");
  const other = await as("gus");
  await other.open("/doors/lockdown?site=depot");
  await other.fill("#lockdown-reason", "Somebody shouts");
  await form.getByLabel("Threat").check();
  await hold(page, form.locator("button[value=lockdown]"));
  await other.locator("button[value=end-lockdown]").waitFor();
  assert.equal(await other.inputValue("#lockdown-reason"), "Somebody shouts", "a page that changes keeps what was typed");
  await until("reception sees it", async () => {
    await reception.open("/visits");
    return (await reception.locator(".emergency-bar", { hasText: "Lockdown" }).count()) === 1;
  });
  await page.open("/doors?site=depot");
  await page.locator("#situation").getByRole("link", { name: "End" }).click();
  await hold(page, form.locator("button[value=end-lockdown]"));
  await until("it has ended", async () => {
    await reception.open("/visits");
    return (await reception.locator(".emergency-bar").count()) === 0;
  });
});

test("a site engineer renames, tests, watches and adds devices", async () => {
  const page = await as("emil");
  await page.locator("tr:has(a[href='/devices/hq/temperature-2'])").getByRole("link", { name: "Edit" }).click();
  await page.fill("side-panel #title", "Server room");
  await page.click("side-panel button.primary");
  await page.locator("#devices tr", { hasText: "Server room" }).waitFor();
  await page.keyboard.press("Escape");
  await page.getByRole("button", { name: "Test “" }).first().click();
  await page.locator("#tested .state").waitFor();
  await page.open("/devices/hq/temperature-1");
  await page.click("#messages > summary");
  await page.locator("device-messages .message").first().waitFor();
  await page.open("/devices/new");
  await page.fill("#title", "Side+door");
  await page.selectOption("#profile", "room-lock");
  await page.click("form.card button.primary");
  await page.getByText("The password is not shown again").waitFor();
  assert.match(page.url(), /\/devices\/hq\/side-door\?/);
});

test("a flow author sees mistakes and the picture while typing", async () => {
  const page = await as("ada");
  const write = (text) => page.locator(".source .CodeMirror").evaluate((editor, text) => editor.CodeMirror.setValue(text), text);
  await page.locator("li:has(a[href*='flow=spalla%2Fvisitor%3A'])").getByRole("link", { name: "Last run" }).click();
  await page.locator("#step-1 pre").first().waitFor();
  await page.open("/flows/edit");
  await page.click("[data-view=code]");
  const text = (await page.inputValue("#text")).replace("do: []", `# Asks a guard, and records the answer.
do:
  - askGuard:
      call: human.approval
      with: { to: 'role:guard', question: Is everything in order?, choices: [ yes, no ] }
  - record:
      call: audit.note
      with: { subject: patrol, text: '\${ "answer: " + .choice }' }`);
  await write(text);
  await page.locator(".picture svg").waitFor();
  await write(text.replace("human.approval", "human.aproval"));
  await page.locator(".findings .bad", { hasText: "human.approval" }).waitFor();
  await page.click(".findings .bad button");
  await page.keyboard.press("Shift+End");
  await page.keyboard.type("human.ap");
  await page.locator(".CodeMirror-hint", { hasText: "human.approval" }).click();
  await page.locator(".findings .good").waitFor();
  assert.equal(await page.inputValue("#text"), text);
  await page.click("[data-task='/do/1/record']");
  assert.match(await page.locator("div:has(> .in-task)").first().innerText(), /- record:/);
  await page.locator("summary", { hasText: "Try it with a scenario" }).click();
  await page.locator(".results .good", { hasText: "runs to its end" }).waitFor();
  await page.click("[data-test=faults]");
  await page.locator(".results .good", { hasText: "every fault" }).waitFor();
  await pressWithoutLeader(page, "button[name=deploy]", "done=flow-deployed");
  await page.locator("a.item[href$='flow=my-company%2Fmy-flow%3A1.0.0']").waitFor();
  await page.open("/flows/edit?flow=my-company%2Fmy-flow%3A1.0.0");
  assert.equal(await page.inputValue("#text"), text, "with its comment");
  await write(text.replace("in order", "locked"));
  await page.locator(".compared", { hasText: "Changes since my-company/my-flow:1.0.0" }).waitFor();
  await page.locator("button[name=deploy]", { hasText: "1.0.1" }).waitFor();
  const asked = page.waitForEvent("dialog").then((dialog) => dialog.accept().then(() => dialog.type()));
  await page.click(".source .CodeMirror");
  await page.click("a.back");
  assert.equal(await asked, "beforeunload");
});

test("an auditor searches and verifies the records, and changes nothing", async () => {
  const page = await as("otto");
  await page.open("/audit?search=turnstile");
  await page.locator(".record").first().waitFor();
  await demo.killLeader();
  const verified = page.locator(".banner.good", { hasText: "complete and unchanged" }).first();
  await persist("the records are verified", () => page.click("text=Verify", { timeout: 5_000 }), () => verified.waitFor({ timeout: 10_000 }).then(() => true));
  const [download] = await Promise.all([page.waitForEvent("download"), page.click("text=Export with proof")]);
  assert.match(download.suggestedFilename(), /^records-.*\.html$/);
  await page.open("/devices/new");
  await page.fill("#title", "Mine");
  await page.selectOption("#profile", "room-lock");
  await page.click("form.card button.primary");
  assert.match(await page.textContent("main [role=alert]"), /You do not have the permission/);
});

test("an operator gives a person a door in three clicks, and has the form for Microsoft 365 in three", async () => {
  const page = await as("olga");
  await page.keyboard.press("Control+k");
  await page.keyboard.type("Otto");
  await page.locator("dialog a[href^='/people/otto'][href$='tab=access']").click();
  await page.check("#set-doors [name=doors][value='hq/lock-orion']");
  await page.getByRole("button", { name: "Save the doors" }).click();
  await page.waitForURL(/otto.*done=person-doors/);
  await menu.open(page, "Connections");
  await page.getByRole("link", { name: "Microsoft 365" }).click();
  await page.getByRole("button", { name: "Connect", exact: true }).waitFor();
  assert.ok(await page.isChecked("#feed-visits"));
});

test("an operator invites a person, who can log in", async () => {
  const page = await as("olga");
  await page.open("/people/new");
  await page.fill("#name", "Nina New");
  await page.fill("#id", "nina@example.com");
  await page.check("[name=role][value=reception]");
  if (await page.locator("[name=invite]").isVisible()) await page.uncheck("[name=invite]");
  await pressWithoutLeader(page, "form.card button.primary", "done=person-added");
  await page.click("text=Create a login link");
  const link = await page.locator("copy-text:defined input").inputValue();
  const context = await demo.browser.newContext();
  const invited = await context.newPage();
  await invited.goto(link);
  await invited.click("button.big");
  await invited.waitForURL(/visits/);
  await context.close();
});

test("a visitor registers at a tablet whose role can only start flows", async () => {
  const operator = await as("olga");
  await operator.open("/settings?edit=");
  await operator.fill("#text", "kind: role\nname: tablet\nallows: [ start ]\n---\nkind: person\nid: tablet\nname: Entrance\nroles: [ tablet ]\n");
  await operator.click("button[name=apply]");
  await operator.waitForURL(/done=settings-applied/);
  const { code } = (await demo.api("/people/tablet/login-code", {})).data;
  const context = await demo.browser.newContext();
  const page = await context.newPage();
  await page.goto(`${demo.interface}/login?code=${code}&person=tablet&next=/kiosk`);
  await page.click("main button.big");
  await page.getByRole("link", { name: "I have no code" }).click();
  await page.fill("#name", "Kim Kiosk");
  await page.fill("#host", "Nobody Known");
  await page.click("button.big");
  assert.match(await page.textContent("#host-hint"), /matches no one/);
  await page.fill("#host", "anna host");
  await pressWithoutLeader(page, "button.big", "welcome", "hq");
  assert.equal((await page.goto(`${demo.interface}/visits`)).status(), 403);
  await context.close();
});

test("what visitors type is text, not a page", async () => {
  const page = await as("rita");
  await page.open("/visits/new");
  const attack = `<img src=x onerror="document.title='attacked'"><script>document.title='attacked'</script>{{ 7 * 7 }}`;
  await fillVisit(page, attack);
  await page.fill("#company", `"><svg onload=alert(1)>`);
  await page.fill("#host", "anna@example.com");
  await page.click("form.card button.primary");
  await page.waitForURL(/done=visit-(created|unconfirmed)/);
  await until("the visit is listed", async () => (await page.getByText(attack).count()) > 0);
  await page.getByText(attack).first().click();
  await page.waitForLoadState();
  assert.ok(!(await page.title()).startsWith("attacked"));
});

test("fire wardens mark people together, also without a connection", async () => {
  const [warden, operator] = [await as("gus", { viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true }), await as("olga")];
  const row = (page, name, state = "") => page.locator(`.person${state && `[data-state=${state}]`}`, { has: page.locator("strong", { hasText: name }) });
  for (const page of [warden, operator]) await page.open("/muster/hq");
  // Rows outside the view have an estimated height, which changes when the click scrolls to them. Lay them all out first.
  await warden.evaluate(() => {
    const sheet = new CSSStyleSheet();
    sheet.replaceSync(".person { content-visibility: visible; }");
    document.adoptedStyleSheets = [sheet];
  });
  // From the touch until the mark is shown. Before the touch, visitors of the demo come and go.
  await row(warden, "Rita").evaluate((rita) => {
    window.tops = [];
    const measure = () => window.tops.push(rita.getBoundingClientRect().top + scrollY);
    for (const kind of ["pointerdown", "submit"]) addEventListener(kind, measure, { once: true });
  });
  await row(warden, "Gus Guard").locator("[value=safe]").click();
  const [touched, marked] = await warden.evaluate(() => window.tops);
  assert.ok(touched > 0);
  assert.equal(marked, touched, "a mark moves no row");
  await row(operator, "Rita").locator("[value=missing]").click();
  await row(warden, "Rita", "missing").waitFor();

  const live = warden.locator("live-page");
  await warden.context().setOffline(true);
  await live.evaluate((element) => element.stream.close());
  await row(warden, "Rita").locator("[value=safe]").click();
  await warden.click("text=Somebody is not on the list");
  await warden.fill("#name", "Bob Plumber");
  await warden.locator(".tools [value=needs-help]").click();
  await warden.getByText("No connection. List as of").waitFor();
  assert.match(await warden.textContent("[data-status]"), /send later: 2/);
  assert.equal(await row(operator, "Rita", "missing").count(), 1);
  await warden.context().setOffline(false);
  await live.evaluate((element) => element.connect());
  await row(operator, "Rita", "safe").waitFor();
  warden.once("dialog", (dialog) => dialog.accept());
  await row(warden, "Bob Plumber", "needs-help").locator("[value=none]").click();
  await until("the marks are sent", async () => warden.evaluate(() => localStorage.length === 0));

  await demo.killLeader("hq");
  await row(warden, "Anna Host").locator("[value=safe]").click();
  await row(operator, "Anna Host", "safe").waitFor();
  await demo.repair();

  const plain = await as("gus", { javaScriptEnabled: false });
  await plain.open("/muster/hq?show=safe&search=rita");
  assert.equal(await plain.locator(".person:visible").count(), 1);
  await row(plain, "Rita").locator("[value=none]").click();
  await row(operator, "Rita", "open").waitFor();
  await operator.open("/muster/hq");
  await hold(operator, operator.locator("hold-button button"));
  await row(operator, "Gus Guard", "open").waitFor();
});

test("the demo follows one visitor on three screens, each with its own login", async () => {
  const context = await demo.browser.newContext({ viewport: { width: 1440, height: 900 }, locale: "en-GB" });
  const page = await context.newPage();
  await page.goto(`${demo.address}/follow`);
  await page.click(".current[data-step=invite]");
  await page.locator(".current[data-step=cut]").waitFor();
  await page.frameLocator("[data-seat=anna]").locator("a[href='/account']", { hasText: "Anna Host" }).waitFor({ state: "attached" });
  await page.frameLocator("[data-seat=rita]").locator("a[href='/account']", { hasText: "Rita Reception" }).waitFor({ state: "attached" });
  await page.frameLocator("[data-seat=visitor]").getByText("Ida Brandt").first().waitFor();
  const own = await page.request.get(`http://127.0.0.1:${demo.portOf("hq")}/login`);
  assert.match(own.headers()["content-security-policy"], /frame-ancestors 'none'/, "only the demo lets a page frame them");
  await context.close();
});

test("a page of another address cannot send forms", async () => {
  const page = await as("olga");
  const foreign = await page.context().newPage();
  await foreign.goto(demo.address);
  await foreign.setContent(`<form method=post action="${demo.interface}/doors/lockdown"><input name=site value=hq><input name=reason value=x><input name=form value=lockdown><input name=key value=1></form>`);
  const [response] = await Promise.all([foreign.waitForNavigation(), foreign.evaluate(() => document.forms[0].submit())]);
  assert.equal(response.status(), 403);
});
