// An author builds flows from cards, and the builder leaves the rest of their text alone.

import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { json } from "node:stream/consumers";
import { after, afterEach, before, test } from "node:test";
import { Builder } from "./company/builder.mjs";
import { Company, PHONE } from "./company/company.mjs";
import { addConnection, zammad } from "./company/erp.mjs";
import { addEntry, check, enter, openSetting, openWork, reaches, send } from "./company/processes.mjs";
import { until } from "./demo.mjs";
import { screenshot } from "./screenshot.mjs";

const ROOT = new URL("../../", import.meta.url).pathname;
const AXE = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");
const LAPTOP = { viewport: { width: 1366, height: 768 } };
const HEAD = "document: { dsl: '1.0.3', namespace: mill, name: sample, version: '1.0.0' }\n";

// Ada is an engineer who writes flows; Gus is a guard.
let company, helpdesk, ada, gus, builder;

before(async () => {
  helpdesk = await zammad();
  company = await Company.start("builder", ["plant"], {}, "\n[http_calls]\nallow_local = true\n");
  await addConnection(company.operator, "zammad", "helpdesk", { url: helpdesk.url, customer: "stores@mill.example" });
  ada = await company.hire("plant", "Ada Author", "ada@mill.example", "author", LAPTOP);
  gus = await company.hire("plant", "Gus Gerber", "gus@mill.example", "guard");
  ada.on("dialog", (dialog) => dialog.accept());
  builder = new Builder(ada);
});
after(() => Promise.all([company?.stop(), helpdesk?.stop()]));
afterEach(async () => {
  await ada.evaluate(() => localStorage.clear());
  assert.deepEqual(company.problems.splice(0), []);
});

async function start(flow) {
  await ada.open(`/flows/start?flow=${encodeURIComponent(flow)}`);
  assert.ok(await ada.locator("#input").isHidden(), "a flow without input asks for none");
  await Promise.all([ada.waitForEvent("load"), ada.locator("main button.primary").click()]);
}

async function assertAccessible(page, name) {
  await screenshot(page, `builder-${name}`, { fullPage: false });
  // The policy of the pages forbids scripts of others, so axe runs outside of it.
  if (await page.evaluate("!window.axe")) await page.evaluate(`(() => { ${AXE}; })()`);
  const { violations } = await page.evaluate(`axe.run(document, { runOnly: ["wcag2a", "wcag2aa", "wcag21aa", "wcag22aa"], resultTypes: ["violations"] })`);
  assert.deepEqual(violations.map(({ id, nodes }) => `${name}: ${id}: ${nodes[0].html}`), []);
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), `${name} is wider than the screen`);
}

test("a guard checks the delivery, then a ticket is created", async () => {
  const title = String.raw`Delivery "010": \(yes) costs $` + "{ 5 } # it's";
  await ada.open("/");
  await company.countEffort(ada);
  for (const link of ["New flow", "Empty flow"]) await ada.follow(link);
  await ada.locator("flow-builder:not([aria-busy])").waitFor();
  await ada.getByLabel("Title").fill("Delivery check");
  await builder.add("Ask somebody", { "What to do": "Check the delivery" });
  await builder.shows("Check the delivery", "Still missing: Who");
  await builder.fill({ Who: "Guard", Checks: "Seal intact\nyes\n010" });
  await builder.add("Call a system", { Action: "Creates a ticket", Title: title });
  assert.equal(await builder.text(), String.raw`document:
  dsl: '1.0.3'
  namespace: my-company
  name: delivery-check
  version: '1.0.0'
  title: Delivery check
do:
  - checkDelivery:
      call: human.task
      with:
        title: Check the delivery
        to: 'role:guard'
        checks: [ Seal intact, 'yes', '010' ]
  - createsTicket:
      call: helpdesk.create
      with:
        title: '${"$"}{ "Delivery \"010\": \\(yes) costs ${"$"}{ 5 } # it''s" }'
`);
  await builder.card("Check the delivery").click();
  const phone = ada.frameLocator(".builder-phone iframe");
  await phone.locator("h1", { hasText: "Check the delivery" }).waitFor();
  assert.deepEqual(await phone.locator("legend").allInnerTexts(), ["Seal intact", "yes", "010"]);
  await ada.press("Try it");
  await ada.getByText("The flow runs to its end.").waitFor();
  assert.match(await ada.innerText(".played-steps"), /Check the delivery\s+Who\s+Guard.*Creates a ticket\s+Title\s+Delivery "010"/s);
  await ada.locator(".points").getByLabel("Check the delivery").selectOption({ label: "has a check that is not OK" });
  await ada.getByText("The flow stops at an error").waitFor();
  await assertAccessible(ada, "tried");
  await builder.deploy();
  console.log(`from the start page to the deployed check of a delivery, tried twice: ${company.effort.clicks} clicks, ${company.effort.fields} fields`);
  await start("my-company/delivery-check");
  await openWork(gus, "Check the delivery");
  assert.deepEqual(await gus.locator("fieldset.checked-line > legend").allInnerTexts(), ["Seal intact", "yes", "010"]);
  assert.deepEqual(helpdesk.tickets, []);
  await check(gus);
  await send(gus, "Done");
  await until("there is a ticket", async () => helpdesk.tickets.length > 0);
  assert.deepEqual(helpdesk.tickets.map((ticket) => ticket.title.replace(/ \[.*/, "")), [title]);
});

const STEPS_AND_REFUSE = "Do the steps below its card, and end as refused";

// Tries the flow with these choices under "What if", made one right after the other.
async function whatIf(choices, end) {
  await ada.press("Try it");
  await builder.checked();
  for (const [step, label] of Object.entries(choices)) await ada.locator(".points").getByLabel(step).selectOption({ label });
  await ada.locator("flow-scenarios").evaluate((scenarios) => scenarios.queue);
  assert.match(await ada.innerText("flow-scenarios .results"), end);
  for (const [step, label] of Object.entries(choices)) assert.equal(await ada.locator(".points").getByLabel(step).locator(":checked").innerText(), label);
  return ada.innerText(".played-steps");
}

test("what happens on a no is part of the card that asks, wherever steps are added and whatever fails", async () => {
  await builder.open();
  await builder.add("Ask somebody", { "What to do": "Open the crate", Who: "Guard", Checks: "No damage" });
  await builder.card("Open the crate").getByText("Not OK → Stop, and give it to the owner").waitFor();
  await builder.fill({ "On “Not OK”": STEPS_AND_REFUSE });
  await builder.shows("Open the crate", "Still missing: Steps for “Not OK”");
  await ada.press("Add here");
  await ada.press("Call a system", ada.locator("dialog[open]"));
  assert.doesNotMatch(await builder.form.getByLabel("Action").innerText(), /lockdown|fire|visit/i);
  await builder.fill({ Action: "Creates a ticket", Title: ["Damage: ", { field: "Checks that are not OK" }] });
  await builder.card("Open the crate").click();
  await builder.fill({ "If it fails": "Do the steps below its card, then treat it as “Not OK”", "If it takes longer than": "5" });
  await builder.add("Ask somebody", { Action: "Ask for a decision", Question: "May it hang?", Who: "Guard" });
  await builder.add("Ask somebody", { "What to do": "Hang the object", Who: "Guard" });
  await builder.add("Ask somebody", { "What to do": "Fetch the ladder", Who: "Guard" }, "Hang the object");
  await builder.card("May it hang?").getByText("Reject → End as refused").waitFor();
  await builder.card("May it hang?").click();
  await assertAccessible(ada, "no");
  assert.ok((await builder.text()).includes(`
  - mayItHang:
      do:
        - mayItHangCall:
            call: human.approval
            with:
              question: May it hang?
              to: 'role:guard'
        - mayItHangDeclined:
            if: .choice != "approve"
            set: { outcome: refused }
            then: end
`), await builder.text());

  assert.match(await whatIf({}, /runs to its end/), /Hang the object\n/);
  assert.doesNotMatch(await whatIf({ "May it hang?": "the answer is “Reject”" }, /ends as refused/), /Fetch the ladder/);
  await builder.fill({ "Possible answers, the agreeing one first": "Yes\nNo" });
  await builder.card("May it hang?").getByText("No → End as refused").waitFor();
  assert.match(await builder.text(), /if: .choice != "Yes"/);
  await ada.press("Undo");
  await whatIf({ "May it hang?": "goes well", "Hang the object": "gets no answer" }, /still waiting/);
  assert.match(await whatIf({ "Open the crate": "has a check that is not OK" }, /ends as refused/), /Damage: No damage/);
  assert.doesNotMatch(await whatIf({ "Creates a ticket": "fails" }, /stops at an error/), /May it hang/);
  await ada.press(/^Run$/);
  await whatIf({}, /stops at an error/);
});

test("a flow that would pass over an answer or a result is neither checked, tried nor deployed", async () => {
  const ask = "- ask: { call: human.approval, with: { to: 'role:guard', question: Hang it? } }\n";
  const decide = `- decide: { switch: [ no: { when: '.choice == "reject"', then: end } ] }\n`;
  const look = "- look: { call: human.task, with: { to: 'role:guard', title: Look } }\n";
  const ticket = "- ticket: { call: helpdesk.create, with: { title: Broken } }\n";
  const note = "- note: { call: audit.note, with: { subject: a, text: '${ .id }' } }\n";
  const [ignored, lost] = ["The flow would ignore the answer", "does not come from the step directly before"];
  const stopped = async (button) => {
    await ada.press(button);
    await ada.getByText("A step has a mistake").waitFor();
    await ada.locator(".step-card:has([aria-current]) > .error").first().waitFor();
  };
  await builder.open();
  for (const [steps, expected] of [
    [[ask, decide, look], []],
    [[ask, "- pause: { wait: PT1M }\n", decide], []],
    [[ticket, note], []],
    [[ask, look], [ignored]],
    [[ask, look, decide], [ignored, lost]],
    [[ask, ask.replace("ask", "again"), decide], [ignored]],
    [[ask, "- tell: { emit: { event: { with: { type: asked } } } }\n", decide], [ignored, lost]],
    [[decide, look], [lost]],
    [[ticket, look, note], [lost]],
    [[look, note], [lost]],
    [[ticket, look, `- group: { do: [ ${note.slice(2, -1)} ] }\n`], [lost]],
  ]) {
    await builder.write(`${HEAD}do:\n${steps.join("")}`);
    await builder.checked();
    for (const fold of await ada.locator(".step-buttons > [aria-expanded=false]").all()) await fold.click();
    const problems = await ada.locator(".step-card > .error").allInnerTexts();
    assert.deepEqual(problems.map((text) => [ignored, lost].find((known) => text.includes(known))), expected, steps.join(""));
  }
  for (const button of [/^Check$/, "Try it", "Deploy"]) {
    await builder.write(`${HEAD}do:\n${ask}${look}${decide}# ${button}\n`);
    await stopped(button);
  }
  await ada.press(/^Code$/);
  await stopped("Deploy");
});

test("a case ends the flow as refused, and a step that takes too long leads to the steps for its failure", async () => {
  await builder.open();
  await ada.getByLabel("Title").fill("Late answer");
  await builder.add("Ask somebody", { Action: "Ask for a decision", Question: "Go ahead?", Who: "Guard", "On “Reject”": "Go on with the next step" });
  await builder.add("Decide", { If: "Answer" });
  await builder.shows("Decide", "Still missing: Then");
  await builder.fill({ Then: "End as refused", "Compared with": "Reject" });
  assert.equal(await builder.card("Decide").locator(".step-note").first().innerText(), "Answer is “Reject” → End as refused");
  const limit = { "If it takes longer than": "1", "Unit of “If it takes longer than”": "seconds", "If it fails": "Do the steps below its card, and go on" };
  await builder.add("Ask somebody", { "What to do": "Answer at once", Who: "Site engineer", ...limit });
  await ada.press("Add here");
  await ada.press("Call a system", ada.locator("dialog[open]"));
  await builder.fill({ Action: "Creates a ticket", Title: "No answer" });
  await builder.deploy();
  helpdesk.tickets.length = 0;
  for (const [answer, end, tickets] of [["Reject", "Refused", 0], ["Approve", "Completed", 1]]) {
    await start("my-company/late-answer");
    await openWork(gus, "Go ahead?");
    await send(gus, answer);
    await ada.shows(end);
    assert.equal(helpdesk.tickets.length, tickets);
  }
});

test("a procedure that is pasted from a word processor becomes work items with checks", async () => {
  await builder.open();
  await ada.press("Paste a written procedure");
  const pasted = [
    "Closing the warehouse", "", "1)\tWalk through the hall, and switch off", "the lights:", "1.1\tForklifts are charging", "\to\tGates are shut",
    "2)\u00a0\u00a0Read the cold store. It must be below", "4.5 degrees", "\uf0b7\tDoor closed", "  a) No ice", "10. Lock up",
    "Note: NEVER open a crate alone.",
  ];
  await ada.getByLabel("Numbered or bulleted list").fill(pasted.join("\r\n"));
  await ada.getByLabel("Who does these steps").selectOption({ label: "Guard" });
  assert.match(await ada.innerText(".paste-preview"), /^Title: Closing the warehouse\n.*Lock up\n+Shown in every step: Note: NEVER open a crate alone.$/s);
  await assertAccessible(ada, "paste");
  await ada.press("Add the steps");
  assert.deepEqual(await builder.titles(), ["Walk through the hall, and switch off the lights", "Read the cold store. It must be below 4.5 degrees", "Lock up"]);
  assert.match(await builder.text(), /checks: \[ Door closed, No ice \]/);
  await builder.deploy();
  await start("my-company/closing-the-warehouse");
  await openWork(gus, "Walk through the hall");
  assert.deepEqual(await gus.locator("fieldset.checked-line > legend").allInnerTexts(), ["Forklifts are charging", "Gates are shut"]);
  assert.equal(await gus.innerText(".facts.shown"), "Note\nNEVER open a crate alone.");

  await builder.open();
  await ada.getByLabel("Title").fill("Loans");
  await ada.press("Paste a written procedure");
  await ada.getByLabel("Numbered or bulleted list").fill("Incoming loan\n1. Sign the receipt.\nKeep the copy.\n\nIn the gallery\n2. Unpack");
  await ada.press("Add the steps");
  assert.deepEqual(await ada.locator(".step-list :is(h3, strong)").allInnerTexts(), ["Incoming loan", "Sign the receipt.", "In the gallery", "Unpack"]);
  assert.equal((await builder.text()).match(/value: Keep the copy./g).length, 1);

  const points = {
    "The guard approves the loan.": "human.approval role:guard",
    "Die Leitung gibt die Leihe frei.": "human.approval",
    "Approve the transport": "human.approval",
    "Use only approved crates.": "human.task role:engineer",
    "Once the guard approves, open the crate.": "human.task role:engineer",
    "Prüfen, ob die Leihe genehmigt ist.": "human.task role:engineer",
  };
  await builder.write(`${HEAD}do: []\n`);
  await ada.press("Paste a written procedure");
  await ada.getByLabel("Numbered or bulleted list").fill(Object.keys(points).map((point) => `- ${point}`).join("\n"));
  await ada.getByLabel("Who does these steps").selectOption({ label: "Site engineer" });
  await assertAccessible(ada, "paste-decisions");
  await ada.press("Add the steps");
  const calls = [...(await builder.text()).matchAll(/call: (\S+)\s+with:\s+(?:to: '(\S+)')?/g)];
  assert.deepEqual(calls.map((found) => found.slice(1).join(" ").trim()), Object.values(points));
  await builder.card("The guard approves").getByText("Reject → End as refused").waitFor();
});

test("the input of a flow, a web call, an event of this run and an error come from forms", async (t) => {
  const received = [];
  const server = createServer(async (request, response) => (received.push(await json(request)), response.end()));
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close());
  const add = async (label, name) => {
    await builder.form.getByLabel(label).first().fill(name);
    await ada.keyboard.press("Enter");
  };
  await builder.open();
  await ada.getByLabel("Title").fill("Order");
  await builder.card("By hand").click();
  await add("A further question", "Order number");
  await add("A further question", "Crates");
  await builder.fill({ "Type of “Crates”": "Number" });
  await assertAccessible(ada, "input");
  await builder.add("Call a system", { Action: "Call a web address", Address: "erp" });
  await builder.shows("Call a web address", "Address: write an address that begins with https://");
  await add("Name of another value", "crates");
  await builder.fill({ Crates: [{ field: "Crates" }], Login: "Token", "Name of the secret": "erp" });
  await assertAccessible(ada, "http");
  assert.match(await builder.text(), /secrets: \[ erp \].*bearer: \{ use: erp \}/s);
  await builder.fill({ Login: "None", Address: `http://127.0.0.1:${server.address().port}/orders` });
  assert.doesNotMatch(await builder.text(), /erp|secrets/);
  await builder.fill({ "It opens a door, so never send it twice": true, "If it fails": "Do the steps below its card, and go on" });
  assert.match(await builder.text(), /call: http\n(?: {12}.*\n)* {12}metadata:\s+(\{ )?spalla\/opens: true/, "it stays with the call");
  await builder.add("Wait for a device", { Event: "A monitor raises an alarm", "If it takes longer than": "1" });
  await add("Name of a value in the event", "monitor");
  await builder.shows("Wait for", "Still missing: Compared with");
  await builder.fill({ "Its “Monitor” equals": "Order number" });
  await assertAccessible(ada, "correlation");
  await builder.add("Decide", { Action: "Stop with an error", "What is wrong": ["Too warm: ", { field: "Order number" }] });
  await assertAccessible(ada, "raise");
  await ada.press("Try it");
  await ada.locator(".played-steps", { hasText: /Order number.*Too warm: /s }).waitFor();
  await builder.deploy();
  await ada.open("/flows/start?flow=my-company/order");
  await ada.getByLabel("Order number").fill("A7");
  await ada.getByLabel("Crates").fill("3");
  await Promise.all([ada.waitForEvent("load"), ada.locator("main button.primary").click()]);
  await until("the address is called", async () => received.length > 0);
  assert.deepEqual(received, [{ crates: 3 }]);
});

test("an entry says whom it waits for, its checklist shows its values, and its requester learns of a refusal", async () => {
  await company.nameAndMail("Mill", "spalla@mill.example");
  const fields = "[ { name: object }, { name: weight, type: number, unit: kg }, { name: lender, personal: true } ]";
  writeFileSync(`${company.folder}/loans.yaml`, `{ kind: register, name: loans, title: Loans, key: object, fields: ${fields} }`);
  await company.command("apply", "-f", "loans.yaml");
  await builder.open();
  await ada.getByLabel("Title").fill("Incoming loan");
  await ada.getByLabel("Register").selectOption({ label: "Loans" });
  await ada.locator(".step-open").first().click();
  await builder.fill({ "The flow starts": "When something happens", Event: "A monitor raises an alarm", Object: "monitor" });
  assert.match(await builder.text(), /from:\s+(\{ )?object: '?\$\{ \.\[0\]\.data\.monitor \}/);
  await assertAccessible(ada, "event-values");
  await builder.form.getByLabel("The flow starts").selectOption({ index: 0 });
  assert.doesNotMatch(await builder.text(), /input|schedule/);
  await builder.add("Ask somebody", { "What to do": "Unpack it", Who: "Guard", Checks: "No damage" });
  await builder.add("Ask somebody", { Action: "Ask for a decision", Question: "Keep it?", Who: "Guard" });
  await builder.deploy();

  const entry = await addEntry(ada, "loans", { "field.object": "Vase", "field.weight": "12", "field.lender": "Lena Lind" });
  await ada.shows("Waiting for an answer from: Guard");
  await assertAccessible(ada, "waits-for");
  await openWork(gus, "Unpack it");
  assert.equal(await gus.innerText(".facts.shown"), "Object\nVase\nWeight\n12 kg");
  await check(gus);
  await send(gus, "Done");
  await openWork(gus, "Keep it?");
  await send(gus, "Reject");
  const { link } = await company.mailbox.read("ada@mill.example", /^Refused: Incoming loan$/);
  assert.equal(new URL(link).pathname, entry.replace("entries", "requests"));
  await ada.open(new URL(link).pathname);
  await ada.shows("Refused");
});

test("a number that is left empty leaves no decision out, whichever limit it has", async () => {
  const fields = "[ { name: part }, { name: price, type: number } ]";
  writeFileSync(`${company.folder}/orders.yaml`, `{ kind: register, name: orders, title: Orders, key: part, fields: ${fields} }`);
  await company.command("apply", "-f", "orders.yaml");
  await builder.open();
  await ada.getByLabel("Title").fill("Order");
  await ada.getByLabel("Register").selectOption({ label: "Orders" });
  const limits = [["Dear?", "more than", "500"], ["Cheap?", "less than", "5"], ["Odd?", "beyond plus or minus", "900"]];
  for (const [Question, comparison, limit] of limits) {
    const onlyIf = { "Only if": "Price", Comparison: `is empty or ${comparison}`, "Compared with": limit };
    await builder.add("Ask somebody", { Action: "Ask for a decision", Question, Who: "Guard", ...onlyIf });
  }
  await builder.deploy();

  const asked = [["", ["Dear?", "Cheap?", "Odd?"]], ["100", []], ["600", ["Dear?"]], ["-950", ["Cheap?", "Odd?"]]];
  for (const [price, questions] of asked) {
    const entry = await addEntry(ada, "orders", { "field.part": `Valve ${price}`, "field.price": price });
    for (const question of questions) {
      await openWork(gus, question);
      await send(gus, "Approve");
    }
    await reaches(ada, entry, "Completed");
  }
});

test("the findings at cards are in the language of the page", async () => {
  const page = await company.page("plant", { storageState: await ada.context().storageState(), locale: "de-DE" });
  const german = new Builder(page);
  await german.open();
  await german.write(`${HEAD}do:
  - ask: { call: human.approval, with: { to: 'role:gaurd', question: Open? } }
  - hear: { listen: { to: { one: { with: { type: rang } } } }, then: end }
  - note: { call: audit.note, with: { subject: a, text: b } }
`);
  await german.checked();
  await assertAccessible(page, "findings-german");
  const problems = (await page.locator(".step-card > .step-problem").allInnerTexts()).join("\n");
  for (const expected of [/Rolle „gaurd“.*Meinten Sie „guard“/, /Antwort/, /wartet ewig/, /kommt nie hierher/]) assert.match(problems, expected);
  assert.doesNotMatch(problems, /\b(the|is|task)\b/);
  await page.context().close();
});

test("a draft survives a closed browser, ends with its deployment, and never hides a newer version", async () => {
  const drafts = () => ada.evaluate(() => Object.keys(localStorage).filter((key) => key.startsWith("spalla-draft")).length);
  await builder.open();
  await ada.getByLabel("Title").fill("Night round");
  await builder.add("Ask somebody", { "What to do": "Walk the fence", Who: "Guard" });
  const reopened = new Builder(await company.page("plant", { storageState: await ada.context().storageState() }));
  for (const page of ["/flows/new", "/flows"]) {
    await reopened.page.open(page);
    await reopened.page.getByRole("link", { name: "Night round Not deployed" }).waitFor();
  }
  await assertAccessible(reopened.page, "drafts");
  await reopened.page.follow("Night round");
  await reopened.card("Walk the fence").waitFor();
  await reopened.page.press("Discard the draft");
  assert.deepEqual(await reopened.titles(), []);

  assert.equal(await drafts(), 1);
  await builder.deploy();
  assert.equal(await drafts(), 0);
  assert.ok(await ada.locator("flow-drafts").isHidden());
  for (const [author, title] of [[builder, "Walk the yard"], [reopened, "Walk the roof"]]) {
    await author.open("?flow=my-company/night-round:1.0.0");
    await author.card("Walk the fence").click();
    await author.fill({ "What to do": title });
  }
  await reopened.deploy();
  await reopened.page.context().close();
  await builder.open("?flow=my-company/night-round:1.0.1");
  assert.deepEqual(await builder.titles(), ["Walk the roof"]);
  await builder.card("Walk the roof").click();
  await builder.fill({ "What to do": "Walk the cellar" });
  await Promise.all([ada.waitForEvent("load"), ada.press(/^Check$/)]);
  await builder.card("Walk the cellar").click();
  await builder.fill({ "What to do": "Walk the attic" });
  await ada.reload();
  await builder.card("Walk the attic").waitFor();
  await ada.getByText("You have a draft of version 1.0.0").waitFor();
  await ada.press("Open the draft");
  assert.deepEqual(await builder.titles(), ["Walk the yard"]);

  // Another login in the same browser.
  const { origins } = await ada.context().storageState();
  const { cookies } = await company.operator.context().storageState();
  const other = new Builder(await company.page("plant", { storageState: { origins, cookies } }));
  await other.open("?flow=my-company/night-round:1.0.1");
  assert.deepEqual([await other.titles(), await other.page.innerText("[data-draft]")], [["Walk the roof"], ""]);
  await other.page.context().close();
});

test("steps are added, filled in, moved, removed and brought back with the keyboard alone", async () => {
  const { keyboard } = ada;
  const tabTo = async (target) => {
    for (let presses = 0; !(await target.evaluate((element) => element === document.activeElement)); presses++) {
      assert.ok(presses < 60, `Tab does not reach ${target}`);
      await keyboard.press("Tab");
    }
  };
  await builder.open();
  for (const title of ["First", "Second"]) {
    await tabTo(ada.getByRole("button", { name: "Add a step" }));
    await keyboard.press("Enter");
    await keyboard.press("Enter");
    await tabTo(ada.getByLabel("What to do", { exact: true }));
    await keyboard.type(title);
    await tabTo(ada.getByLabel("Who", { exact: true }));
    await keyboard.press("g");
    await keyboard.press("Escape");
  }
  const built = await builder.text();
  assert.equal(built.match(/to: 'role:guard'/g).length, 2);
  await keyboard.press("Alt+ArrowUp");
  assert.deepEqual(await builder.titles(), ["Second", "First"]);
  await keyboard.press("ArrowDown");
  await keyboard.press("Delete");
  assert.deepEqual(await builder.titles(), ["Second"]);
  await keyboard.press("Control+z");
  await keyboard.press("Control+z");
  assert.equal(await builder.text(), built);
});

test("a mistake is shown at its card and its control, and every view is accessible", async () => {
  await builder.open();
  await ada.press("Add a step");
  await assertAccessible(ada, "cards");
  await ada.press("Call a system");
  await builder.fill({ Action: "Adds an internal note to a ticket", Number: "seven", Text: "Late again" });
  await builder.shows("Adds an internal note", "Number: this value is not allowed here");
  assert.equal(await builder.form.getByLabel("Number", { exact: true }).getAttribute("aria-invalid"), "true");
  await assertAccessible(ada, "mistake");
  await builder.add("Send a message", {}, "Adds an internal note to a ticket");
  await builder.card("Adds an internal note").click();
  await until("the text is checked", () => ada.locator(".findings .bad", { hasText: "notify.send" }).count());
  await ada.press("Deploy");
  await ada.getByText("A step still lacks a value").waitFor();
  assert.equal(await builder.form.locator("h2").innerText(), "Send a message");

  await builder.open("?from=spalla/visitor");
  assert.ok((await ada.locator(".stage-title").allInnerTexts()).includes("Identity check"));
  await builder.card("Needs approval").click();
  await ada.emulateMedia({ colorScheme: "dark" });
  await assertAccessible(ada, "dark");
  await ada.emulateMedia({ colorScheme: "light" });
  await ada.setViewportSize(PHONE.viewport);
  await builder.open("?from=spalla/lorry");
  await builder.card("Check and unload").click();
  await assertAccessible(ada, "phone");
  await ada.setViewportSize(LAPTOP.viewport);
});

test("moving, removing and wrapping steps keeps comments, anchors and unknown keys", async () => {
  const steps = {
    one: "# About the first.\n- one: { call: audit.note, with: &note { subject: a, text: b }, x-mine: 1 } # Beside it.\n",
    two: "- two:\n    call: human.task  # Why a task.\n    with:\n      to: role:guard\n      # Agreed wording.\n      title: >-\n        Look\n        around\n      # due: PT1H\n",
    three: "- three: { call: audit.note, with: *note }\n",
  };
  await builder.open();
  await builder.write(`${HEAD}do:\n${steps.one}\n${steps.two}${steps.three}# The end.\n`);
  await builder.card("Look around").click();
  await ada.press("Move up");
  assert.equal(await builder.text(), `${HEAD}do:\n${steps.two}\n${steps.one}${steps.three}# The end.\n`);
  await builder.fill({ "If it fails": "Do the steps below its card, and go on" });
  await builder.card("Look around").click();
  await builder.fill({ "If it fails": "Stop, and give it to the owner" });
  assert.deepEqual((await builder.text()).match(/#.*/g), ["# Why a task.", "# Agreed wording.", "# due: PT1H", "# About the first.", "# Beside it.", "# The end."]);
  await builder.card("One").click();
  await ada.press("Remove the step");
  assert.match(await builder.text(), /title: Look around\n +# due: PT1H\n\n- three: \{ call: audit.note, with: \{ subject: a, text: b \} \}\n# The end.\n$/);
});

test("the code of a step and its other controls follow each other", async () => {
  await builder.open();
  await builder.write(`${HEAD}do:\n  - ask:\n      call: human.task\n      with: { to: 'role:guard', title: Look }\n`);
  await builder.card("Look").click();
  await builder.fill({ "What to do": "Listen" });
  const code = builder.form.getByLabel("Code of this step");
  assert.match(await code.inputValue(), /title: Listen/);
  await builder.fill({ "Code of this step": "ask: [" });
  await builder.form.getByRole("alert").filter({ hasText: "This is not valid YAML yet" }).waitFor();
  assert.match(await builder.text(), /title: Listen/);
  await code.fill("ask:\n  call: human.task # Mine.\n  with: { to: 'role:host', title: Wait }");
  assert.equal(await builder.form.getByLabel("What to do", { exact: true }).innerText(), "Wait");
  assert.equal(await builder.text(), `${HEAD}do:\n  - ask:\n      call: human.task # Mine.\n      with: { to: 'role:host', title: Wait }\n`);
  await code.pressSequentially(" # Why.");
  assert.deepEqual((await builder.text()).match(/#.*/g), ["# Mine.", "# Why."]);
});

test("an emptied value keeps its step, and the actions that are passed on the way take nothing away", async () => {
  const steps = "  - pause: { wait: PT10M }\n  - ask: { call: human.task, with: { to: 'role:guard', title: Look, checks: [ Door ] }, x-mine: 1 }\n";
  await builder.open();
  await builder.write(`${HEAD}do:\n${steps}`);
  await builder.card("Wait 10 minutes").click();
  await builder.fill({ "How long": "" });
  await builder.shows("Pause", "Still missing: How long");
  await builder.fill({ "How long": "10" });
  await builder.card("Look").click();
  await builder.fill({ Action: "Ask for a decision" });
  assert.match(await builder.text(), /x-mine: 1, call: human.approval/);
  await builder.fill({ Action: "Give a task" });
  assert.equal(await builder.text(), `${HEAD}do:\n${steps}`);
});

test("a flow gets its start, an event to wait for, branches and another flow from forms", async () => {
  await builder.open();
  await ada.getByLabel("Title").fill("Morning");
  await builder.card("By hand").click();
  await builder.fill({ "The flow starts": "At set times", Days: "Monday to Friday", "Time of day": "06:30" });
  await builder.add("Wait for a device", {});
  await ada.press("Deploy");
  await ada.getByText("A step still lacks a value").waitFor();
  await builder.fill({ Event: "A monitor raises an alarm" });
  await builder.add("Decide", { Action: "Do several things at the same time" });
  await ada.press("Add here");
  await ada.press("Call a system", ada.locator("dialog[open]"));
  await builder.fill({ Action: "Run another flow", Flow: "Delivery check" });
  assert.equal((await builder.text()).split("title: Morning\n")[1], `schedule:
  cron: '30 6 * * 1-5'
do:
  - waitForMonitor:
      listen:
        to: { one: { with: { type: spalla.monitor.raised } } }
  - together:
      fork:
        branches:
          - runDeliveryCheck:
              run:
                workflow: { namespace: my-company, name: delivery-check, version: latest }
`);
  await builder.card("Monday to Friday at 06:30").waitFor();
  await builder.deploy();
});

test("a register and a connection that are added meanwhile are offered without a reload", async () => {
  await builder.open();
  await builder.add("Call a system", {});
  await addConnection(company.operator, "zammad", "workshop", { url: helpdesk.url, customer: "stores@mill.example" });
  await builder.form.locator("optgroup[label*=workshop i]").waitFor({ state: "attached" });
  await company.operator.open("/settings/registers/new");
  await enter(company.operator, { title: "Crates", "label.0": "Number", "is_key.0": true });
  await send(company.operator, "Save");
  await ada.getByLabel("Register").selectOption({ label: "Crates" });
});

test("a hand-written flow is shown in words", async () => {
  await builder.open();
  await builder.write(`document: { dsl: '1.0.3', namespace: mill, name: sample, version: '1.0.0', metadata: { spalla/settings: { properties: { limit: { type: number, title: Highest } } } } }
schedule: { on: { one: { with: { type: spalla.changed.temperature, data: '\${ .value >= $settings.limit }', lasted: PT10M } } } }
use: { functions: { tellAll: { do: [ announce: { emit: { event: { with: { type: store.too-warm } } } } ] } } }
do:
  - remember: { set: '\${ { rooms: [ "a, b" ], level } }' }
  - choose:
      switch:
        - bad: { when: '(.calm | not) and (.level == "<b>or</b>" or (.rooms | length) > 1)', then: eachRoom }
        - odd: { when: 'any(.rooms[]; . == "a.b")', then: end }
  - eachRoom: { for: { in: .rooms }, do: [ tell: { call: tellAll } ] }
`);
  assert.deepEqual((await ada.locator(".step-open").allInnerTexts()).map((text) => text.split("\n")), [
    ["“Temperature” changes", "Value is at least Highest · For at least: 10 minutes"],
    ["Remember", "Sets values: Rooms, Level"],
    ["Choose", "Calm is not set and (Level is “<b>or</b>” or Number of “Rooms” is more than 1) → Go to “Each room”", "a formula holds for: Rooms → End the flow"],
    ["Each room", "For each of “Rooms”: Tell all"],
    ["Tell all", "One after another: Announce"],
  ]);
});

test("the settings of a ready flow are at its steps, and a refused one is opened", async () => {
  const { operator: page } = company;
  await page.open("/flows/settings/spalla/visitor?site=plant");
  const minutes = await openSetting(page, "host_minutes");
  const settings = await page.locator("[data-setting]").count();
  assert.ok((await page.locator("[data-setting]:visible").count()) < settings / 4);
  await minutes.fill("0");
  await (await openSetting(page, "agreement_text")).fill("<b>No</b> photos");
  assert.ok(await page.isVisible("[name='value.agreement_title']"));
  assert.ok(!(await minutes.isVisible()));
  await Promise.all([page.waitForEvent("load"), page.press("Save")]);
  await minutes.and(page.locator("[aria-invalid]:focus")).waitFor();
  await assertAccessible(page, "settings");
  await minutes.fill("5");
  await send(page, "Save");
  await page.locator("summary", { hasText: "Text of the agreement: <b>No</b> photos" }).waitFor();
  assert.match(await company.command("flow", "settings", "spalla/visitor", "--site", "plant"), /host_minutes\s+5/);
});

test("every ready flow can be tried in a building that has no devices, pools or areas yet", async () => {
  await builder.open();
  const unfinished = [];
  for (const file of readdirSync(`${ROOT}config/library/flows`)) {
    const text = readFileSync(`${ROOT}config/library/flows/${file}`, "utf8").replace("namespace: spalla", "namespace: mill");
    const post = (address, fields) => ada.evaluate(async ([to, body]) => (await fetch(to, { method: "POST", body: new URLSearchParams(body) })).json(), [address, fields]);
    const { data, error } = await post("/flows/scenario", { text });
    const played = data && (await post("/flows/test", { text, scenarios: data.text }));
    if (data?.status !== "completed" || !played.data?.[0].ok) unfinished.push(`${file}: ${error ?? played.error ?? `${data.text}${played.data[0].trace.slice(-3).join("\n")}`}`);
  }
  assert.deepEqual(unfinished, []);
});

// Runs in the page. Changes a text in the form of each card, and returns what else has changed.
async function changeEachCard(flow) {
  const { parseDocument } = await import("/ui/vendor/yaml/index.js");
  const { CodeMirror } = document.querySelector(".source .CodeMirror");
  const differences = (one, other, path) => {
    if (typeof one !== "object" || typeof other !== "object" || !one || !other) return one === other ? [] : [path];
    return [...new Set([...Object.keys(one), ...Object.keys(other)])].flatMap((key) => differences(one[key], other[key], [...path, key]));
  };
  CodeMirror.setValue(flow);
  for (let folded; (folded = document.querySelector(".step-buttons > [aria-expanded=false]")); ) folded.click();
  let [text, original] = [flow, parseDocument(flow)];
  const cards = [...document.querySelectorAll(".step-list > li > * > .step-open")].map((card) => card.id);
  const damage = [...document.querySelectorAll(".step-card > .step-problem")].map((problem) => `${problem.parentElement.firstChild.id}: ${problem.textContent}`);
  for (const id of cards) {
    const path = JSON.parse(document.getElementById(id).dataset.at);
    const at = path.join("/");
    // A change below an anchor is meant to hold for its aliases too.
    const around = path.map((_, depth) => original.getIn(path.slice(0, depth + 1), true));
    if (around.some((node) => !node || node.anchor) || /\s[&*][a-z]/i.test(text.slice(...around.at(-1).range))) continue;
    document.getElementById(id).click();
    const box = document.querySelector(".step-form > [data-argument] > [role=textbox]");
    const control = box ?? document.querySelector("#step-stage-title");
    if (box) box.append(" it's: #1");
    else control.value += " it's: #1";
    control.dispatchEvent(new Event("input"));
    const changed = CodeMirror.getValue();
    const parsed = parseDocument(changed);
    const paths = differences(original.toJS(), parsed.toJS(), []);
    const [start, end] = original.getIn(paths[0] ?? [], true)?.range ?? [];
    const firstChange = [...Array(text.length).keys()].find((offset) => text[offset] !== changed[offset]) ?? text.length;
    // A new key is a mere insertion.
    const [head, tail] = start === undefined ? [text.slice(0, firstChange), text.slice(firstChange)] : [text.slice(0, start), text.slice(end)];
    if (paths.length !== 1 || !paths[0].join("/").startsWith(`${at}/`)) damage.push(`${at}: changed ${JSON.stringify(paths)}`);
    else if (!changed.startsWith(head) || !changed.endsWith(tail)) damage.push(`${at}: changed the text around ${paths[0].join("/")}`);
    [text, original] = [changed, parsed];
  }
  return { cards: cards.length, damage };
}

test("every flow in config opens as cards, and a changed value leaves every other byte", async (t) => {
  const files = readdirSync(`${ROOT}config`, { recursive: true }).filter((file) => file.endsWith(".yaml"));
  const flows = files.map((file) => [file, readFileSync(`${ROOT}config/${file}`, "utf8")]).filter(([, text]) => /^do:/m.test(text));
  assert.ok(flows.length > 20);
  const attempt = "try: [ { note: { call: audit.note, with: { subject: a, text: b } } } ], catch: { then: last }";
  flows.push(["a catch that jumps", `document: { dsl: '1.1.0', namespace: a, name: b, version: '1.0.0' }
do:
  - attempt: { ${attempt}, metadata: { spalla/milestone: First }, then: end }
  - last: { call: audit.note, with: { subject: a, text: c } }
`]);
  await builder.open();
  let total = 0;
  for (const [file, text] of flows) {
    const { cards, damage } = await ada.evaluate(changeEachCard, text);
    assert.ok(cards > 0, file);
    assert.deepEqual(damage, [], file);
    total += cards;
  }
  t.diagnostic(`${total} cards of ${flows.length} flows`);
});

const FOR_EMERGENCIES = /lockdown|evacuat|fire-release|open-for-responders/;

// Runs in the page. Returns what the cards of a flow leave to its code.
async function findHandWritten(flow) {
  const { FlowText } = await import("/ui/elements/builder/flow-text.js");
  const { allCards } = await import("/ui/elements/builder/steps.js");
  const { readDuration } = await import("/ui/elements/builder/expressions.js");
  const { value } = new FlowText(flow);
  const found = [...JSON.stringify(value).matchAll(/fromdate|todate|mktime|strftime|strptime|\.epoch\b|errors\/timeout/g)].map(([formula]) => formula);
  if (value.timeout || value.use?.timeouts) found.push("a timeout of the flow");
  for (const { name, kind, call, main, task, handler } of allCards(value).slice(1)) {
    const around = allCards(value).filter((outer) => JSON.stringify(outer.task).includes(JSON.stringify({ [name]: task })));
    // The rows "If it takes longer than" and "If it fails" of a call.
    const isRow = kind === "call" && readDuration(main.timeout?.after) && (handler || around.some((outer) => outer.handler));
    const isPlainTime = readDuration(main.wait) || /^\$\{ (\$[\w.]+|"PT\\\(\$settings\.\w+( \/\/ \d+)?\)[HMS]") \}$/.test(main.wait);
    const isOptional = around.concat({ task }).some((outer) => /\$settings\.workbook/.test(outer.task.if));
    if (kind === "unknown") found.push(`${name} has no card`);
    if ((main.timeout || task.timeout) && !isRow) found.push(`${name} has a timeout`);
    if (kind === "wait" && !isPlainTime) found.push(`${name} computes a time`);
    if (call.startsWith("sheet.") && !isOptional) found.push(`${name} needs a workbook`);
  }
  return found;
}

test("every current ready flow is made of cards, and needs no workbook, hand-written timeout or formula for a time", async () => {
  const texts = new Map(["flows", "site-flows", "library/flows"].flatMap((folder) => {
    return readdirSync(`${ROOT}config/${folder}`).map((file) => [file.replace(".yaml", ""), readFileSync(`${ROOT}config/${folder}/${file}`, "utf8")]);
  }));
  const current = [...texts.keys()].filter((name) => !FOR_EMERGENCIES.test(name));
  assert.ok(["visitor", "invitation", "open-door", "booked-visit"].every((name) => current.includes(name)));
  await builder.open();
  const found = [];
  for (const name of current) found.push(...(await ada.evaluate(findHandWritten, texts.get(name))).map((one) => `${name}: ${one}`));
  assert.deepEqual(found, []);
  const earlier = readFileSync(`${ROOT}tests/baseline/3/config/library/flows/delivery.yaml`, "utf8");
  assert.ok((await ada.evaluate(findHandWritten, earlier)).length > 5, "a flow of an earlier library has all of that");
});

test("every function of the catalogue has a control for each argument, and every word reaches the page", async () => {
  const functions = JSON.parse(readFileSync(`${ROOT}shared/src/flow/catalog/functions.json`, "utf8"));
  const words = readFileSync(`${ROOT}gateway/ui/assets/words/en/builder.ftl`, "utf8").match(/(?<=^builder-)\S+/gm);
  const template = ["parts/builder.html", "pages/flow_edit.html"].map((file) => readFileSync(`${ROOT}gateway/ui/assets/${file}`, "utf8")).join(" ");
  const passed = template.replaceAll("builder-", " ").split(/[\s"']+/);
  assert.deepEqual(words.filter((key) => !passed.includes(key)), []);
  await builder.open();
  for (const { name, with: { properties } } of functions) {
    await builder.write(`${HEAD}do: [ step: { call: ${name} } ]\n`);
    await ada.locator(".step-list .step-open").dispatchEvent("click");
    const shown = await builder.form.locator("[data-argument]").evaluateAll((fields) => fields.map((field) => field.dataset.argument));
    assert.deepEqual(shown.sort(), Object.keys(properties).sort(), name);
  }
});
