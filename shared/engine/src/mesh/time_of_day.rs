//! The leader of a group reports the time of day when it differs from what the state has. Schedules, validity and records then follow it.

use crate::command::{Accepted, Command, Reply};
use crate::core::context::ApplyContext;
use crate::core::log_offset::SKEW_MAX_MS;
use crate::doors::door_control;
use crate::flows::schedule;
use crate::people::ended;
use crate::state::State;
use crate::state::civil_clock::CivilClock;
use crate::visits;
use spalla_shared::audit::AuditAction;
use spalla_shared::id::Actor;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;

/// What the leader must propose, if anything. `log_time` and `time_of_day` are of the same moment.
pub fn plan_report(state: &State, log_time: Timestamp, time_of_day: Timestamp, is_in_doubt: bool) -> Option<Command> {
    let known = state.civil_clock;
    let error_ms = known.time_of_day(log_time).millis().abs_diff(time_of_day.min(log_time).millis());
    let is_outdated = known.is_in_doubt != is_in_doubt || error_ms > SKEW_MAX_MS;
    let lead_ms = log_time.since(time_of_day);
    (state.rules().has_time_of_day() && is_outdated).then_some(Command::ReportTimeOfDay { lead_ms, is_in_doubt })
}

/// Handles `Command::ReportTimeOfDay`.
pub(crate) fn handle(context: &mut ApplyContext, lead_ms: u64, is_in_doubt: bool) -> Reply {
    let before = context.time_of_day();
    let was_trusted = !context.state.civil_clock.is_in_doubt;
    let clock = CivilClock { lead_ms, since: context.now, is_in_doubt };
    context.state.civil_clock = if lead_ms == 0 && !is_in_doubt { CivilClock::default() } else { clock };
    // The times in the trail can go back here, and its readers need the reason.
    let data = Value::object([("time", Value::from(clock.time_of_day(context.now).to_rfc3339())), ("inDoubt", Value::Bool(is_in_doubt))]);
    let group = context.state.group.clone();
    context.audit(Actor::system(), AuditAction::LogTimeOfDay, group.as_str(), data);
    if was_trusted {
        ended::keep_ended(context, before);
    }
    visits::clock::move_back(context);
    door_control::refresh(context);
    schedule::remove_cron_timers(context.state, context.now);
    schedule::refresh(context);
    Ok(Accepted::Applied)
}
