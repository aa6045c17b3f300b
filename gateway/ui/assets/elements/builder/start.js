// What starts a flow: the words of its first card, and the controls of its form.

import { duration, labelled, line, required, select } from "./controls.js";
import { selectionControls, selectionFacts, selectionTitle } from "./events.js";
import { isExpression } from "./expressions.js";
import { valueInWords } from "./formula-words.js";
import { NEW_SELECTION } from "./functions.js";
import { inputControl } from "./input-controls.js";
import { make, word } from "./page.js";
import { sentenceCase } from "./values.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./scope.js").Scope} Scope */
/** @typedef {import("./step-form.js").Form} Form */

/** @type {Record<string, Value>} */
const NEW_SCHEDULES = { on: NEW_SELECTION, cron: "0 8 * * *", every: "PT1H" };
const DAILY = /^(?<minute>\d\d?) (?<hour>\d\d?) \* \* (?<days>\*|1-5|[0-6])$/;
const DAYS = ["*", "1-5", "1", "2", "3", "4", "5", "6", "0"];

/** @param {Scope} scope */
export function startTitle(scope) {
  const { schedule } = scope.flow;
  const kind = kindOf(schedule);
  const daily = readDaily(schedule?.cron);
  if (kind === "on") return selectionTitle(schedule.on, scope) || word("start-on");
  if (daily) return word("start-daily", { days: daysTitle(daily.days), time: daily.time });
  if (kind === "every" || kind === "after") return word(`start-${kind}-time`, { time: scope.describe(schedule[kind], "duration") ?? word("formula") });
  return kind ? word("start-cron") : unscheduledTitle(scope);
}

/** @param {Scope} scope */
export function startSummary(scope) {
  const { schedule, input } = scope.flow;
  if (schedule?.on) return selectionFacts(schedule.on, scope);
  if (schedule?.cron) return readDaily(schedule.cron) ? "" : valueInWords(schedule.cron, scope);
  const asked = Object.entries(input?.schema?.document?.properties ?? {}).map(([name, one]) => scope.translate(one?.title ?? sentenceCase(name)));
  return asked.length > 0 ? `${word("argument-ask")}: ${asked.join(", ")}` : "";
}

/** @param {Form} form */
export function startControls(form) {
  const { scope } = form;
  const kind = kindOf(scope.flow.schedule);
  const id = "step-start";
  const write = (/** @type {string | undefined} */ chosen) => form.change((text) => {
    const former = kindOf(text.value.schedule);
    if (former === chosen) return text;
    // Only a person answers questions, and only an event has values to take.
    const unsuited = former === undefined ? "schema" : former === "on" && "from";
    return (unsuited ? text.set(["input", unsuited], undefined) : text).set(["schedule"], chosen && { [chosen]: NEW_SCHEDULES[chosen] });
  }, { triedIn: id });
  const binding = { id, label: word("starts"), value: kind, write };
  const choices = Object.keys(NEW_SCHEDULES).map((value) => ({ value, title: word(`start-${value}`) }));
  return [
    labelled(binding, select(binding, choices, { empty: unscheduledTitle(scope), current: word("start-every") })),
    ...(kind === "on" ? selectionControls(form, ["schedule", "on"]) : []),
    kind === "cron" && timeControls(required(form.bindMain(["schedule", "cron"], word("start-cron"))), scope),
    (kind === "every" || kind === "after") && duration(required(form.bindMain(["schedule", kind], word("start-interval"))), [], word("formula")),
    inputControl(form),
  ];
}

/**
 * @param {import("./controls.js").Binding} binding
 * @param {Scope} scope
 */
function timeControls(binding, scope) {
  const daily = readDaily(binding.value);
  // The times are then chosen in the settings.
  if (isExpression(binding.value)) return labelled(binding, select(binding, [], { empty: null, current: valueInWords(binding.value, scope) }));
  if (!daily) return labelled(binding, line(binding, { isCode: true }));
  const write = (/** @type {Partial<typeof daily>} */ changed) => {
    const { time, days } = Object.assign(daily, changed);
    return binding.write(`${Number(time.slice(3))} ${Number(time.slice(0, 2))} * * ${days}`, true);
  };
  const days = { id: "step-days", label: word("start-days"), value: daily.days, write: (/** @type {string} */ chosen) => write({ days: chosen }) };
  const time = make("input", { id: "step-time", type: "time", value: daily.time });
  time.addEventListener("input", () => time.value && write({ time: time.value }));
  const choices = DAYS.map((value) => ({ value, title: daysTitle(value) }));
  return make("div", { class: "two-fields" }, labelled(days, select(days, choices, { empty: null })), labelled({ id: time.id, label: word("start-time") }, time));
}

/** @param {Value} schedule */
function kindOf(schedule) {
  return ["on", "cron", "every", "after"].find((key) => schedule?.[key] !== undefined);
}

/** @param {Scope} scope */
function unscheduledTitle(scope) {
  if (scope.flow.document?.tags?.form === "visit") return word("start-visit");
  return word(scope.register ? "start-entry" : "start-by-hand");
}

/** @param {Value} cron */
function readDaily(cron) {
  const found = DAILY.exec(cron)?.groups;
  return found && { time: `${found.hour.padStart(2, "0")}:${found.minute.padStart(2, "0")}`, days: found.days };
}

/** @param {string} days One of `DAYS`. */
function daysTitle(days) {
  if (days === "*" || days === "1-5") return word(days === "*" ? "days-all" : "days-working");
  // 1 January 2023 was a Sunday.
  return new Date(2023, 0, 1 + Number(days)).toLocaleDateString(document.documentElement.lang, { weekday: "long" });
}
