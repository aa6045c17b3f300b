//! Monitors: conditions over readings that are levels, not edges. They run in the group of their building.
//!
//! ```text
//! gateway: current readings -> queries::monitor_reports: only what changes a verdict -> Command::ReportReadings
//!       -> the condition has lasted, or a reading has been silent -> excursions: raise, watch who deals with it, raise again, clear
//! ```
//! A silent reading keeps its last value for the condition, so a sensor that fails while it is too warm clears nothing.

mod excursions;
pub mod queries;

use crate::command::{Accepted, Reply};
use crate::core::context::ApplyContext;
use crate::core::dedupe;
use crate::flows::interpreter::Interpreter;
use crate::state::changes::Topic;
use crate::state::monitor::{Cause, DaySeal, KnownReading, MonitorReport, MonitorState};
use crate::state::{Timer, TimerKind};
use excursions::Ending;
use spalla_shared::audit::AuditAction;
use spalla_shared::id::Actor;
use spalla_shared::resource::Monitor;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// How often the group checks that somebody still deals with an open excursion.
const REVIEW_INTERVAL_MS: u64 = 60_000;

/// Reports about monitors that were deleted or paused in the meantime are ignored.
pub(crate) fn handle_reports(interpreter: &mut Interpreter, reports: &[MonitorReport]) -> Reply {
    for report in reports {
        let context = &mut *interpreter.context;
        let Some(monitor) = context.state.monitors.get(&report.monitor).filter(|monitor| !monitor.paused).cloned() else { continue };
        let mut known = context.state.monitor_states.remove(&monitor.name).unwrap_or_default();
        record_readings(&monitor, &mut known, report, context.now);
        review(interpreter, &monitor, known);
        interpreter.context.changed(Topic::Devices);
    }
    Ok(Accepted::Applied)
}

pub(crate) fn handle_due(interpreter: &mut Interpreter, name: &Arc<str>) {
    let state = &mut *interpreter.context.state;
    if let Some(monitor) = state.monitors.get(name).cloned()
        && let Some(known) = state.monitor_states.remove(name)
    {
        review(interpreter, &monitor, known);
    }
}

/// Writes the hash into the audit trail. Each gateway that has the day may send it.
pub(crate) fn handle_seal(context: &mut ApplyContext, seal: &DaySeal) -> Reply {
    if !dedupe::insert_if_new(context, dedupe::event_key_of("/readings", &format!("{} {} {}", seal.day, seal.gateway, seal.hash))) {
        return Ok(Accepted::Duplicate);
    }
    let data = Value::object([
        ("gateway", Value::from(seal.gateway.to_string())),
        ("readings", Value::Int(seal.readings.into())),
        ("sha256", Value::String(seal.hash.clone())),
    ]);
    context.audit(Actor::system(), AuditAction::ReadingsSealed, &seal.day, data);
    Ok(Accepted::Applied)
}

/// To be called after the declaration `before` was replaced or deleted. Open excursions outlast a change, until readings clear them.
pub(crate) fn declaration_changed(context: &mut ApplyContext, before: &Monitor) {
    let Some(mut known) = context.state.monitor_states.remove(&before.name) else { return };
    match context.state.monitors.get(&before.name).cloned() {
        Some(monitor) if !monitor.paused => {
            if monitor.when != before.when {
                // The stored values are those at which the old comparisons changed.
                known.readings.clear();
                known.holds_since = None;
            }
            let now = context.now;
            set_timer(context, &monitor, &mut known, Some(now));
            context.state.monitor_states.insert(monitor.name.clone(), known);
        }
        paused => {
            set_timer(context, before, &mut known, None);
            let ending = if paused.is_some() { Ending::Paused } else { Ending::Deleted };
            for (cause, excursion) in std::mem::take(&mut known.excursions) {
                excursions::clear(context, before, &known, (cause, &excursion), ending);
            }
        }
    }
}

fn record_readings(monitor: &Monitor, known: &mut MonitorState, report: &MonitorReport, now: Timestamp) {
    known.readings.resize(monitor.when.len(), KnownReading::default());
    for (row, reading) in monitor.when.iter().zip(&mut known.readings) {
        let series = row.series();
        match report.readings.iter().find(|(reported, value)| *reported == series && row.holds(value).is_some()) {
            Some((_, value)) => *reading = KnownReading { value: value.clone(), silent_since: None },
            None => reading.silent_since = reading.silent_since.or(Some(now)),
        }
    }
    let holds = monitor.when.iter().zip(&known.readings).all(|(row, reading)| row.holds(&reading.value) == Some(true));
    known.holds_since = if holds { known.holds_since.or(Some(now)) } else { None };
    known.reported_at = now;
}

/// Whether current readings show that the cause has ended.
fn has_ended(monitor: &Monitor, known: &MonitorState, cause: Cause) -> bool {
    let mut rows = monitor.when.iter().zip(&known.readings);
    match cause {
        Cause::Condition => rows.any(|(row, reading)| reading.silent_since.is_none() && row.holds(&reading.value) == Some(false)),
        Cause::Silence => !known.readings.is_empty() && known.silent_since().is_none(),
    }
}

/// Raises and clears what is due, and puts `known` back into the state with its next timer.
fn review(interpreter: &mut Interpreter, monitor: &Monitor, mut known: MonitorState) {
    let now = interpreter.context.now;
    let mut due_times = Vec::new();
    let causes =
        [(Cause::Condition, known.holds_since, monitor.lasts_ms()), (Cause::Silence, known.silent_since(), monitor.silent_after_ms())];
    for (cause, since, patience_ms) in causes {
        let excursion = match (known.excursions.remove(&cause), since) {
            (Some(open), _) if has_ended(monitor, &known, cause) => {
                excursions::clear(interpreter.context, monitor, &known, (cause, &open), Ending::Normal);
                continue;
            }
            (Some(open), _) => excursions::follow(interpreter, monitor, &known, cause, open),
            (None, Some(since)) if since.plus(patience_ms) <= now => excursions::open(interpreter, monitor, &known, cause, since),
            (None, since) => {
                due_times.extend(since.map(|since| since.plus(patience_ms)));
                continue;
            }
        };
        known.excursions.insert(cause, excursion);
        due_times.push(now.plus(REVIEW_INTERVAL_MS));
    }
    set_timer(interpreter.context, monitor, &mut known, due_times.into_iter().min());
    interpreter.context.state.monitor_states.insert(monitor.name.clone(), known);
}

fn set_timer(context: &mut ApplyContext, monitor: &Monitor, known: &mut MonitorState, due: Option<Timestamp>) {
    let timer = |due| Timer { due, kind: TimerKind::MonitorDue { monitor: monitor.name.clone() } };
    if let Some(earlier) = std::mem::replace(&mut known.due, due) {
        context.state.timers.remove(&timer(earlier));
    }
    context.state.timers.extend(due.map(timer));
}

#[cfg(test)]
mod tests;
