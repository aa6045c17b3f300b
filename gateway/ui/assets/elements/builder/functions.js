// What the schemas of functions do not say: on which card a function is offered, which picker an argument takes, and what a call returns.
//
// A function that is missing here still gets a form, from its schema alone.

import { REFUSAL } from "./refusals.js";

/** @typedef {import("./values.js").Value} Value */

/** @type {Record<string, { symbol: string, calls: string[] }>} The cards that "+" offers, with their actions: see `Step`. The first is the default. */
export const CARDS = {
  ask: { symbol: "user-check", calls: ["human.task", "human.approval"] },
  wait: { symbol: "hourglass", calls: ["entry.wait-for-arrival", "entry.wait-for-measurement", "entry.wait-until", "listen", "wait"] },
  operate: { symbol: "door-open", calls: ["device.command", "device.read"] },
  // After the operations of connections.
  system: { symbol: "plug", calls: ["entry.save-values", "entry.find-one", "visit.update", "audit.note", "sheet.appendRow", "http", "run", "emit"] },
  reserve: { symbol: "square-parking", calls: ["resource.allocate", "resource.release", "resource.releaseAll"] },
  access: { symbol: "key-round", calls: ["credential.issue", "access.grant", "access.revoke", "credential.revoke", "access.addMember", "access.removeMember", "credential.endBadges"] },
  message: { symbol: "send", calls: ["notify.send", "notify.broadcast"] },
  decide: { symbol: "split", calls: ["switch", "refuse", "raise", "fork", "for"] },
};

/** @type {Record<string, string>} For the other functions, by the first part of their names. */
export const SYMBOLS = { entry: "database", visit: "id-card", audit: "scroll-text", sheet: "file-spreadsheet", access: "lock", device: "cpu" };

/** @type {Record<string, string[]>} The arguments that a form begins with. Others follow if they are required or set, or else under "More". */
export const MAIN_ARGUMENTS = {
  "human.task": ["title", "to", "checks", "continueIfNotOk", "show", "ask", "due", "escalate"],
  "human.approval": ["question", "to", "show", "due", "escalate"],
  "entry.wait-for-arrival": ["device", "when", "match", "during", "otherwise"],
  "entry.wait-for-measurement": ["device", "when", "value", "save", "match", "above", "otherwise"],
  "entry.wait-until": ["until", "plus"],
  "device.command": ["target", "command"],
  "device.read": ["target", "property"],
  "resource.allocate": ["pool", "period", "queue"],
  "credential.issue": ["holder", "validFrom", "validUntil"],
  "access.grant": ["area", "credential"],
  "access.revoke": ["credential"],
  "notify.send": ["to", "data"],
  "notify.broadcast": ["audience", "data"],
  "visit.update": ["state", "visitor"],
};

/** @type {Record<string, string>} By `function/argument`, or else by argument. They do not apply to the operations of connectors. */
const PICKERS = {
  to: "recipient", otherwise: "recipient", escalate: "recipients", show: "fields", ask: "fields", checks: "lines",
  due: "duration", escalateAfter: "duration", callAfter: "duration", every: "duration", early: "duration", late: "duration", plus: "duration",
  maxAge: "duration", "human.task/until": "duration", within: "duration",
  target: "device", device: "device", doors: "doors", targets: "doors", "device.list/doors": "", command: "command", when: "event",
  value: "reading", property: "reading", match: "field", save: "field", during: "time-field", "entry.wait-until/until": "time-field",
  validFrom: "time", validUntil: "time", "access.grant/from": "time", "access.grant/until": "time",
  pool: "pool", area: "area", register: "register", person: "person", period: "period", credential: "pass",
  "entry.save-values/values": "pairs", "entry.find-one/where": "pairs", "entry.find-all/where": "pairs",
};

/** @type {Record<string, string[]>} The parts of results that are of use in a field or a condition. */
export const RESULTS = {
  "human.task": ["ok", "notOk", "by"],
  "human.approval": ["choice", "comment", "by"],
  "device.read": ["value"],
  "resource.allocate": ["unit"],
  "credential.issue": ["credentialId"],
  "entry.find-one": ["found", "id"],
  "access.findPerson": ["id", "name", "active"],
  "notify.send": ["delivered"],
  "sheet.appendRow": ["row"],
};

/** The schema allows any `data`, but mails and text messages are made of these two. */
export const MESSAGE = { type: "object", properties: { subject: { type: "string" }, text: { type: "string" } } };

/** A selection of one event that the user has yet to choose. */
export const NEW_SELECTION = { one: { with: { type: "" } } };

/** The card "give access" keeps its pass here, for later steps. */
export const PASS = "$context.pass";

/**
 * @param {string} call
 * @param {string} argument
 */
export function pickerOf(call, argument) {
  return PICKERS[`${call}/${argument}`] ?? PICKERS[argument] ?? "";
}

/** @param {string} call */
export function cardOf(call) {
  return Object.keys(CARDS).find((card) => CARDS[card].calls.includes(call)) ?? "system";
}

/**
 * A new task for a function. The user fills in the rest.
 * @param {string} call
 * @returns {Value}
 */
export function newTask(call) {
  if (call === "wait") return { wait: "PT10M" };
  // The empty values keep the flow from being deployed until its author has chosen them.
  if (call === "switch") return { switch: [{ case1: { when: "", then: "" } }, { otherwise: { then: "continue" } }] };
  if (call === "listen") return { listen: { to: NEW_SELECTION } };
  if (call === "fork") return { fork: { branches: [] } };
  if (call === "for") return { for: { in: "" }, do: [] };
  if (call === "emit") return { emit: { event: { with: { type: "" } } } };
  if (call === "run") return { run: { workflow: { namespace: "", name: "", version: "latest" } } };
  if (call === "http") return { call, with: { method: "post", endpoint: "" } };
  if (call === "raise") return { raise: { error: { type: "https://spalla.dev/errors/stopped", status: 409, title: "" } } };
  if (call === "refuse") return { set: REFUSAL, then: "end" };
  if (call === "credential.issue") return { call, with: { holder: "" }, export: { as: "$context + { pass: . }" } };
  if (call === "access.grant") return { call, with: { credential: `\${ ${PASS}.credentialId }` } };
  if (call === "resource.allocate") return { call, with: { queue: "fifo" } };
  return call.startsWith("notify.") ? { call, with: { template: "message" } } : { call };
}

/**
 * @param {string} card
 * @param {boolean} hasRegister
 * @returns {Value[]}
 */
export function newTasks(card, hasRegister) {
  // Arrivals and measurements are those of entries.
  if (card === "wait" && !hasRegister) return [newTask("listen")];
  if (card === "system") return [newTask("")];
  const [first, second] = CARDS[card].calls;
  // A pass alone opens nothing.
  return (card === "access" ? [first, second] : [first]).map(newTask);
}
