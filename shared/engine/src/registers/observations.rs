//! What a device sees or measures goes to one entry at most. If it is not clear which, a person chooses.
//!
//! | observation | goes to |
//! |---|---|
//! | an arrival | the only waiting entry that has this value and is due. No one, if such an entry has arrived already |
//! | a measurement that names its entry | the only waiting entry that has this value |
//! | any other measurement | the only waiting entry, unless another one may still be on the device |

use super::{questions, values, waiting};
use crate::core::context::ApplyContext;
use crate::entry_budget::EntryBudget;
use crate::record::InstanceStatus;
use crate::state::State;
use crate::state::interests::matches_statically;
use crate::state::register::{LEAVING_TIME_MS, Question, RegisterEntry};
use spalla_shared::event::{CHANGED, Event};
use spalla_shared::field::{Field, Locale};
use spalla_shared::flow::plan::{ARRIVAL, Plan, Task};
use spalla_shared::id::{Actor, DeviceId, InstanceId, SiteId};
use spalla_shared::resource::Register;
use spalla_shared::time::{Timestamp, parse_duration_ms};
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Default of `early` and `late`.
const TOLERANCE_MS: u64 = 30 * 60_000;

/// A task for which an event is a signal.
struct Watcher<'a> {
    plan: &'a Plan,
    task: &'a Task,
    function: &'a str,
}

/// An entry that waits for the device.
struct Candidate<'a> {
    id: &'a InstanceId,
    entry: &'a RegisterEntry,
    task: &'a Task,
    is_named: bool,
    /// How far the present is outside of its booked time.
    distance_ms: u64,
}

enum Verdict {
    Nobody,
    Entry(InstanceId, Arc<str>, Question),
    Ask(Arc<str>, Question),
}

pub(crate) fn event_delivered(context: &mut ApplyContext, event: &Event) {
    let Some(device) = event.source_device() else { return };
    let registers: Vec<Arc<Register>> = context.state.registers.values().cloned().collect();
    for register in registers {
        match judge(context.state, &register, &device, event) {
            Verdict::Nobody => {}
            Verdict::Entry(id, task, observed) => {
                _ = questions::deliver(context, &id, &task, &observed, &Actor::new(format!("device:{device}")))
            }
            Verdict::Ask(to, question) => questions::ask(context, &register, to, question),
        }
    }
}

fn judge(state: &State, register: &Register, device: &DeviceId, event: &Event) -> Verdict {
    let watchers = watchers(state, register, event);
    // The newest version decides what the observation is.
    let Some(watcher) = watchers.iter().find(|watcher| state.current_flows.contains(&watcher.plan.key)).or(watchers.first()) else {
        return Verdict::Nobody;
    };
    let site = state.group.site().or_else(|| Some(device.site()));
    let argument = |name: &str| waiting::argument(state, watcher.plan, watcher.task, site.as_ref(), name);
    let is_arrival = watcher.function == ARRIVAL;
    let value = argument("value").as_str().map(|name| measured(state, device, event, name)).unwrap_or_default();
    let is_too_low = argument("above").as_f64().is_some_and(|limit| value.as_f64().is_none_or(|value| value <= limit));
    if !is_arrival && (value.is_null() || is_too_low) {
        return Verdict::Nobody;
    }
    let seen = argument("match").as_str().and_then(|name| register.field(name)).and_then(|field| {
        let typed = event.data.get(&field.name)?;
        // What the field refuses, such as a plate that was half read, is still an arrival.
        let parsed =
            field.parse(typed, &Locale::plain()).unwrap_or_else(|_| Value::from(typed.to_text().chars().take(40).collect::<String>()));
        (!parsed.is_null()).then_some((field, parsed))
    });
    let mut candidates = candidates(state, register, &watchers, site.as_ref(), seen.as_ref());
    candidates.sort_by_key(|candidate| (!candidate.is_named, candidate.distance_ms, candidate.entry.opened_at));
    let mut question = Question {
        flow: watcher.plan.key.clone(),
        function: watcher.function.into(),
        device: device.clone(),
        site: site.clone(),
        seen: seen.as_ref().map(|(field, value)| (field.name.clone(), value.clone())),
        value,
        choices: Vec::new(),
        expires_at: state.clock.plus(questions::LIFETIME_MS),
    };
    let waiting: BTreeSet<&InstanceId> = candidates.iter().map(|candidate| candidate.id).collect();
    let is_elsewhere = |(id, entry): (&InstanceId, &Arc<RegisterEntry>)| {
        let has_arrived = !is_arrival || entry.run.as_ref().is_some_and(|run| run.has_arrived);
        has_arrived && !waiting.contains(id) && is_named(entry, seen.as_ref())
    };
    let is_known_elsewhere = state.entries_of(&register.name).any(is_elsewhere);
    // A camera reads a vehicle many times while it stands at the gate. That must not use up its next booking.
    if is_arrival && (is_known_elsewhere || seen.is_none()) {
        return Verdict::Nobody;
    }
    let last = state.entries.last_measured.get(device).filter(|(_, at)| state.clock.since(*at) < LEAVING_TIME_MS);
    let fits = |candidate: &&Candidate| match seen {
        Some(_) => candidate.is_named && candidate.distance_ms == 0,
        None => last.is_none(),
    };
    if let [only] = candidates.iter().filter(fits).collect::<Vec<_>>()[..] {
        return Verdict::Entry(only.id.clone(), only.task.name.clone(), question);
    }
    let can_start = is_arrival && state.current_flows.contains(&question.flow) && state.is_switched_on(&question.flow, site.as_ref());
    if (candidates.is_empty() && !can_start) || (is_known_elsewhere && candidates.iter().all(|candidate| !candidate.is_named)) {
        return Verdict::Nobody;
    }
    let zone = values::zone_of(state, site.as_ref());
    let booked = argument("during").as_str().and_then(|name| register.field(name));
    for candidate in candidates.iter().take(questions::ENTRIES_MAX) {
        let time = booked.map(|field| field.text(candidate.entry.value(&field.name), &Locale::in_zone(&zone.rules)));
        let label = [&*candidate.entry.label, time.as_deref().unwrap_or_default()].join(" ");
        question.offer(label.trim(), candidate.id, &candidate.task.name);
    }
    Verdict::Ask(argument("otherwise").as_str().unwrap_or_default().into(), question)
}

/// In all versions of the register's flow.
fn watchers<'a>(state: &'a State, register: &Register, event: &Event) -> Vec<Watcher<'a>> {
    let attributes = event.to_value();
    let mut budget = EntryBudget::new();
    let mut found = Vec::new();
    for plan in state.plans.values().filter(|plan| plan.runs_in(&state.group)) {
        let Some(process) = plan.process.as_ref().filter(|process| process.register == register.name) else { continue };
        for observer in &process.observers {
            let mut filters = observer.signals.filters().iter();
            if filters.any(|filter| matches_statically(Some(state), &mut budget, filter, &attributes))
                && let Some(task) = plan.task(observer.task)
                && let Some((function, _)) = task.function_call()
            {
                found.push(Watcher { plan, task, function });
            }
        }
    }
    found
}

/// From the event, or else from the reading that the device reports beside its signal.
fn measured(state: &State, device: &DeviceId, event: &Event, name: &str) -> Value {
    let value = match event.kind.starts_with(CHANGED) {
        true => state.watched_readings.get(device).and_then(|readings| readings.get(name)).and_then(|reading| reading.data.get("value")),
        false => event.data.get(name),
    };
    value.cloned().unwrap_or_default()
}

fn candidates<'a>(
    state: &'a State,
    register: &'a Register,
    watchers: &[Watcher],
    site: Option<&SiteId>,
    seen: Option<&(&Field, Value)>,
) -> Vec<Candidate<'a>> {
    let now = state.time_of_day_at(state.clock);
    let zone = values::zone_of(state, site);
    let mut found = Vec::new();
    for (id, entry) in state.entries_of(&register.name) {
        // A suspended flow would open its gate when it is resumed, with no one there.
        if state.instances.get(id).is_none_or(|instance| instance.status != InstanceStatus::Running) {
            continue;
        }
        for wait in waiting::tasks(state, id) {
            let is_watcher = |watcher: &Watcher| watcher.plan.key == wait.plan.key && watcher.task.id == wait.task.id;
            if wait.awaited_function().is_none() || !watchers.iter().any(is_watcher) {
                continue;
            }
            let argument = |name: &str| waiting::argument(state, wait.plan, wait.task, site, name);
            let tolerance = |name: &str| argument(name).as_str().and_then(parse_duration_ms).unwrap_or(TOLERANCE_MS);
            let distance_ms = match argument("during").as_str().map(|field| values::span(entry.value(field), &zone.rules)) {
                None => 0,
                // It has no booking, so a person decides.
                Some(None) => 1,
                Some(Some(span)) => distance(span, now, tolerance("early"), tolerance("late")),
            };
            found.push(Candidate { id, entry, task: wait.task, is_named: is_named(entry, seen), distance_ms });
        }
    }
    found
}

fn is_named(entry: &RegisterEntry, seen: Option<&(&Field, Value)>) -> bool {
    seen.is_some_and(|(field, value)| field.compare(entry.value(&field.name), value).is_eq())
}

fn distance((from, until): (Timestamp, Timestamp), now: Timestamp, early_ms: u64, late_ms: u64) -> u64 {
    from.since(now.plus(early_ms)).max(now.since(until.plus(late_ms)))
}
