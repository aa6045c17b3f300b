//! Timers of schedules: `cron`, at an interval (`every`), or some time after the last instance ended (`after`).
//! `interpreter::scheduled_start` starts the flows.

use super::cron::next_of_cron;
use super::reading_changes;
use crate::core::context::ApplyContext;
use crate::core::local_time;
use crate::state::instance::Instance;
use crate::state::{State, Timer, TimerKind};
use spalla_shared::flow::plan::{FlowKey, Plan, Schedule};
use spalla_shared::id::Actor;
use spalla_shared::time::Timestamp;
use spalla_shared::time_zone::TimeZoneRules;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Updates the interests and schedule timers after the deployed flows changed.
pub(crate) fn refresh(context: &mut ApplyContext) {
    context.state.refresh_flows();
    reading_changes::refresh(context);
    let scheduled: BTreeSet<FlowKey> = context.state.timers.iter().filter_map(scheduled_flow).collect();
    let current: BTreeMap<FlowKey, Arc<Plan>> = current_plans(context.state).map(|(key, plan)| (key.clone(), plan.clone())).collect();
    context.state.timers.retain(|timer| scheduled_flow(timer).is_none_or(|flow| current.contains_key(&flow)));
    context.state.partial_matches.retain(|flow, _| current.contains_key(flow));
    for (flow, plan) in current {
        if !scheduled.contains(&flow) && !waits_for_end(context.state, &flow, &plan) {
            set_timer(context, &flow, plan.schedule.as_ref(), None);
        }
    }
}

/// Whether an instance started by the `after` schedule is still running. The timer is set when it ends, not by a deploy in between.
fn waits_for_end(state: &State, flow: &FlowKey, plan: &Plan) -> bool {
    matches!(plan.schedule, Some(Schedule::After { .. }))
        && state.instances.values().any(|instance| instance.flow == *flow && instance.started_by == Actor::system())
}

fn scheduled_flow(timer: &Timer) -> Option<FlowKey> {
    match &timer.kind {
        TimerKind::Schedule { flow } => Some((**flow).clone()),
        _ => None,
    }
}

/// Current versions of the flows that this group runs.
pub(crate) fn current_plans(state: &State) -> impl Iterator<Item = (&FlowKey, &Arc<Plan>)> {
    state.plans.iter().filter(|(key, plan)| state.current_flows.contains(*key) && plan.runs_in(&state.group))
}

/// Sets the timer for the flow's next start. `due` is when the previous one was due.
pub(crate) fn set_timer(context: &mut ApplyContext, flow: &FlowKey, schedule: Option<&Schedule>, due: Option<Timestamp>) {
    set_timer_within(context, flow, schedule, due, 0);
}

/// As [`set_timer`], but a time of day in the last `window_ms` still counts. Its timer is due at once.
pub(crate) fn set_timer_within(
    context: &mut ApplyContext,
    flow: &FlowKey,
    schedule: Option<&Schedule>,
    due: Option<Timestamp>,
    window_ms: u64,
) {
    let now = context.now;
    let clock = context.state.civil_clock;
    let after = clock.time_of_day(Timestamp(now.millis().saturating_sub_unsigned(window_ms)));
    let next = match schedule {
        // Keeps the rhythm of the first start. Missed starts are skipped.
        Some(Schedule::Every { millis }) => {
            due.map(|due| due.plus((*millis).max(1))).filter(|next| *next > now).or(Some(now.plus((*millis).max(1))))
        }
        Some(Schedule::Cron(text)) => next_of_cron(text, &time_zone_of(context.state, flow), after).map(|at| clock.log_time(at)),
        Some(Schedule::Daily(setting)) => next_daily(context.state, flow, setting, after).map(|at| clock.log_time(at)),
        Some(Schedule::After { millis }) => Some(now.plus(*millis)),
        Some(Schedule::On(_)) | None => None,
    };
    if let Some(due) = next {
        context.state.timers.insert(Timer { due, kind: TimerKind::Schedule { flow: Box::new(flow.clone()) } });
    }
}

/// The earliest of the times of day in a setting.
fn next_daily(state: &State, flow: &FlowKey, setting: &str, now: Timestamp) -> Option<Timestamp> {
    let site = state.site_of_start(state.plans.get(flow)?, &Value::Null, None);
    let (settings, rules) = (state.flow_settings(flow, site.as_ref()), time_zone_of(state, flow));
    let times = settings.get(setting)?;
    let times = times.as_array().unwrap_or(std::slice::from_ref(times)).iter().filter_map(|time| time.as_str()?.split_once(':'));
    times.filter_map(|(hour, minute)| next_of_cron(&format!("{minute} {hour} * * *"), &rules, now)).min()
}

fn time_zone_of(state: &State, flow: &FlowKey) -> Arc<TimeZoneRules> {
    local_time::of_flow(state, state.plans.get(flow).map(AsRef::as_ref)).rules
}

/// Removes the timers of `cron` schedules, after a time zone or a setting changed. [`refresh`] sets them anew. Those that are due stay.
pub(crate) fn remove_cron_timers(state: &mut State, now: Timestamp) {
    let State { timers, plans, .. } = state;
    let is_cron =
        |flow: &FlowKey| plans.get(flow).is_some_and(|plan| matches!(plan.schedule, Some(Schedule::Cron(_) | Schedule::Daily(_))));
    timers.retain(|timer| timer.due <= now || !scheduled_flow(timer).is_some_and(|flow| is_cron(&flow)));
}

/// Sets the timer of an `after` schedule when the instance that it started ends.
pub(crate) fn instance_ended(context: &mut ApplyContext, instance: &Instance) {
    let current = context.state.current_flows.contains(&instance.flow);
    if let Some(plan) = context.state.plans.get(&instance.flow).cloned().filter(|_| current)
        && matches!(plan.schedule, Some(Schedule::After { .. }))
        && instance.started_by == Actor::system()
    {
        set_timer(context, &instance.flow, plan.schedule.as_ref(), None);
    }
}
