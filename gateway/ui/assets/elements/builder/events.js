// The events that start a flow, or that a step waits for: in words, and as controls.

import { conditionControl } from "./conditions.js";
import { duration, grouped, labelled, newName, removable, required, select } from "./controls.js";
import { readParts, sourceOf, writeParts } from "./expressions.js";
import { conditionInWords, namesIn } from "./formula-words.js";
import { knownWord, make, word } from "./page.js";
import { WITHOUT_TEXT } from "./text-control.js";
import { isObject, sentenceCase, valueAt } from "./values.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./values.js").Path} Path */
/** @typedef {import("./scope.js").Scope} Scope */
/** @typedef {import("./step-form.js").Form} Form */

/** Events of Spalla itself that the form offers. */
const OWN_EVENTS = ["monitor.raised", "monitor.cleared", "connection.lost", "connection.restored", "entry.changed", "visit.arrived", "visit.changed"];
const OF_DEVICE = /^spalla\.(device|changed|telemetry)\.(.+)$/;

/**
 * @param {Value} selection `schedule.on` or `listen.to`.
 * @returns {{ path: Path, filter: Value }[]}
 */
export function filtersOf(selection) {
  const listed = ["any", "all"].flatMap((key) => (Array.isArray(selection?.[key]) ? selection[key].map((/** @type {Value} */ _, /** @type {number} */ index) => [key, index]) : []));
  const paths = selection?.one === undefined ? listed : [["one"]];
  return paths.map((path) => ({ path, filter: valueAt(selection, path) })).filter(({ filter }) => isObject(filter));
}

/**
 * Empty while no event is chosen.
 * @param {Value} selection
 * @param {Scope} scope
 */
export function selectionTitle(selection, scope) {
  const titles = filtersOf(selection).map(({ filter }) => eventTitle(filter.with?.type, scope));
  return [...new Set(titles)].filter(Boolean).join(` ${word(selection?.all ? "and" : "or")} `);
}

/**
 * @param {Value} selection
 * @param {Scope} scope
 */
export function selectionFacts(selection, scope) {
  const facts = filtersOf(selection).flatMap(({ filter }) => {
    const { subject, source, data, lasted } = filter.with ?? {};
    const device = subject ?? /^\/sites\/(.+)\/devices\/(.+)$/.exec(source)?.slice(1).join("/");
    return [
      scope.describe(device, "device") ?? namesIn(device, scope),
      typeof data === "string" && conditionInWords(data, scope),
      lasted && `${word("lasted")}: ${scope.describe(lasted, "duration") ?? namesIn(lasted, scope)}`,
      isObject(filter.correlate) && word("same", { names: Object.keys(filter.correlate).map(sentenceCase).join(", ") }),
    ];
  });
  return [...new Set(facts)].filter(Boolean).join(" · ");
}

/**
 * @param {Value} type
 * @param {Scope} scope
 * @returns {string}
 */
export function eventTitle(type, scope) {
  const [, kind, name] = OF_DEVICE.exec(type) ?? [];
  if (kind === "device") return scope.translate(scope.installation.abilities(undefined, "events")[name]?.title ?? sentenceCase(name));
  if (kind) return word(`event-${kind}`, { reading: sentenceCase(name) });
  const plain = scope.describe(type)?.replace(/^spalla\./, "");
  return plain === undefined ? word("formula") : (knownWord(`event-${plain}`) ?? sentenceCase(plain));
}

/**
 * @param {Form} form
 * @param {Path} path Of the selection, below the task.
 */
export function selectionControls(form, path) {
  const filters = filtersOf(valueAt(form.step.main, path));
  const groups = filters.map((one) => [
    ...filterControls(form, [...path, ...one.path, "with"], one.filter.with ?? {}),
    form.step.kind === "listen" && correlationControl(form, [...path, ...one.path, "correlate"]),
  ]);
  return groups.length === 1 ? groups[0] : groups.map((controls) => make("div", { class: "stack nested" }, ...controls));
}

/**
 * The values by which an event belongs to this run, and not to another one.
 * @param {Form} form
 * @param {Path} path
 */
function correlationControl(form, path) {
  const { scope, step } = form;
  const all = form.bindMain(path, word("correlation"));
  // The result of the step before is not known to a filter.
  const references = scope.references(step).filter(({ reference, type }) => reference.startsWith("$") && !WITHOUT_TEXT.includes(type));
  const choices = references.map(({ reference, title, group }) => ({ value: reference, title, group }));
  const rows = Object.keys(isObject(all.value) ? all.value : {}).map((name) => {
    const expected = required(form.bindMain([...path, name, "expect"], word("correlation-row", { name: sentenceCase(name) })));
    const value = typeof expected.value === "string" ? sourceOf(expected.value) : expected.value;
    const control = select({ ...expected, value }, choices, { current: namesIn(value, scope) || String(value) });
    return removable(labelled(expected, control), sentenceCase(name), () => form.bindMain([...path, name], name).write(undefined));
  });
  const add = (/** @type {string} */ name) => !all.value?.[name] && form.bindMain([...path, name], name).write({ from: `.data${accessOf(name)}`, expect: "" });
  return grouped(all.label, make("div", { class: "stack nested" }, ...rows, newName(`${all.id}-new`, word("event-value"), add)));
}

/**
 * Reads the value with this name, whatever characters it has.
 * @param {string} name
 */
export function accessOf(name) {
  return /^[A-Za-z_]\w*$/.test(name) ? `.${name}` : `[${JSON.stringify(name)}]`;
}

/**
 * @param {Form} form
 * @param {Path} path
 * @param {Value} given The attributes that the event must have.
 */
function filterControls(form, path, given) {
  const { scope, step } = form;
  const bind = (/** @type {string} */ name, /** @type {string} */ label) => form.bindMain([...path, name], word(label));
  const [, kind, name] = OF_DEVICE.exec(given.type) ?? [];
  const abilities = (/** @type {"events" | "state"} */ part) => scope.installation.abilities(scope.device(given.subject), part);

  const subject = bind("subject", "argument-device");
  const settings = scope.references(step).filter(({ reference, type }) => reference.startsWith("$settings.") && ["device", "door"].includes(type));
  const devices = [...scope.things("device"), ...settings.map(({ reference, title, group }) => ({ value: writeParts([{ reference }]), title, group }))];
  const current = readParts(given.subject) ? scope.describe(given.subject) : namesIn(given.subject, scope) || word("formula");

  const type = required(bind("type", "event"));
  const types = [
    ...Object.keys(abilities("events")).map((one) => `spalla.device.${one}`),
    ...Object.keys(abilities("state")).map((one) => `spalla.changed.${one}`),
    ...OWN_EVENTS.filter((one) => given.subject === undefined || one.startsWith("connection.")).map((one) => `spalla.${one}`),
  ];

  const data = bind("data", "only-if");
  const writeData = (/** @type {string | undefined} */ condition, isTyping = false) => data.write(condition && !condition.includes("${") ? `\${ ${condition} }` : condition, isTyping);
  const reading = { reference: ".value", title: word("result-value"), type: abilities("state")[name]?.unit ? "number" : "reading", group: "" };
  const isReading = kind === "changed" || kind === "telemetry";
  return [
    labelled(subject, select(subject, devices, { empty: word("any-device"), current })),
    labelled(type, select(type, types.map((value) => ({ value, title: eventTitle(value, scope) })), { current: eventTitle(given.type, scope) })),
    (isReading || given.data !== undefined) && conditionControl({ ...data, label: word("event-condition"), write: writeData }, scope, isReading ? [reading] : [], word("always")),
    (kind === "changed" || given.lasted !== undefined) && duration(bind("lasted", "lasted"), [], word("formula")),
  ];
}
