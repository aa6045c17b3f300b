//! Runs emergency plans. The group of a building does all of it, so a plan needs nothing else to be reachable.
//!
//! ```text
//! button, event of a device, lockdown -> `lifecycle`: orders to the doors, roll call
//!                                                     `announcement`: `messages`, outputs, the question for the all-clear
//! event of a device, in the mesh group -> `stand_in`: waits for the building, and releases its doors if it does not answer
//! ```
//! Only people end a plan, and only when its `inputs` are reset.

mod announcement;
pub(crate) mod doors;
mod inputs;
mod lifecycle;
pub mod messages;
pub(crate) mod outputs;
pub mod queries;
pub(crate) mod stand_in;

use super::orders::REASON_LEN_MAX;
use crate::Rejection;
use crate::command::{Accepted, EmergencyCommand, Reply};
use crate::core::context::ApplyContext;
use crate::core::dedupe;
use crate::state::emergency::Purpose;
use lifecycle::Start;
use spalla_shared::event::Event;
use spalla_shared::id::{Actor, SiteId, WorkItemId};
use spalla_shared::resource::EmergencyPlan;
use spalla_shared::time::Timestamp;
use std::sync::Arc;

pub(crate) use lifecycle::follow_orders;

/// The mesh group and the building get the same alarm up to this far apart.
const SAME_ALARM_MS: u64 = 5_000;

/// Rejected with `not-found`, `invalid`, and `conflict` for a drill during a real emergency.
pub(crate) fn handle(context: &mut ApplyContext, command: &EmergencyCommand) -> Reply {
    match command {
        EmergencyCommand::Start { plan, reason, is_drill, by, key } => {
            let key = dedupe::start_key(key);
            if dedupe::find(context, &key).is_some() {
                return Ok(Accepted::Duplicate);
            }
            let purpose = if *is_drill { Purpose::Drill } else { Purpose::Real };
            start_by_button(context, plan, purpose, by, reason)?;
            dedupe::insert(context, key, None);
            Ok(Accepted::Applied)
        }
        EmergencyCommand::End { plan, reason, by } => end_by_button(context, plan, reason, by),
        EmergencyCommand::Level { input, is_in_alarm } => Ok(inputs::record_level(context, input, *is_in_alarm)),
        EmergencyCommand::TakeOver { plan, alarm_at, by } => take_over(context, plan, *alarm_at, by),
        EmergencyCommand::HandOver { id, is_in_force } => Ok(stand_in::hand_over(context, id, *is_in_force)),
        EmergencyCommand::Report { site, in_force } => Ok(stand_in::record_report(context, site, in_force)),
    }
}

/// Starts the plans that name a current event of a device. `is_relayed`: the group of the device's building has had it.
pub(crate) fn handle_event(context: &mut ApplyContext, event: &Event, is_relayed: bool) {
    let Some(device) = event.source_device() else { return };
    for (site, plan) in context.state.plans_started_by(event) {
        let input = inputs::input_of(context.state, event);
        let start = Start { site, plan, purpose: Purpose::Real, by: Actor::device(&device), reason: None, input };
        if context.state.group.site().is_some() {
            lifecycle::start_by_alarm(context, start);
        } else if !is_relayed || start.site != device.site() {
            stand_in::begin(context, start, dedupe::event_key(event));
        }
    }
}

/// Ends the plan whose all-clear the answer has decided.
pub(crate) fn work_item_answered(context: &mut ApplyContext, item: &WorkItemId, by: &Actor) {
    if context.state.work_items.contains_key(item) {
        return;
    }
    let asking = context.state.emergencies.running.iter().find(|running| running.all_clear.as_ref() == Some(item));
    let Some(running) = asking else { return };
    let id = running.id.clone();
    if running.stand_in.is_some() {
        stand_in::end(context, &id, by);
    } else {
        lifecycle::end(context, &id, by, None);
    }
}

fn start_by_button(context: &mut ApplyContext, name: &str, purpose: Purpose, by: &Actor, reason: &Arc<str>) -> Result<(), Rejection> {
    check_reason(reason)?;
    let (site, plan) = find_plan(context, name)?;
    if purpose == Purpose::Drill && lifecycle::has_real_emergency(context.state) {
        return Err(Rejection::new("conflict", "a drill cannot start during a real emergency; end that first"));
    }
    lifecycle::start(context, Start { site, plan, purpose, by: by.clone(), reason: Some(reason.clone()), input: None });
    Ok(())
}

fn end_by_button(context: &mut ApplyContext, name: &str, reason: &Arc<str>, by: &Actor) -> Reply {
    check_reason(reason)?;
    let site = own_site(context)?;
    let Some(running) = context.state.emergencies.find(&site, name) else { return Ok(Accepted::Duplicate) };
    if running.follows_lockdown() {
        return Err(Rejection::new("invalid", "policies apply to the end of a lockdown; use its own button"));
    }
    if let Some(input) = inputs::in_alarm(context.state, running).first() {
        let title = context.state.device_title(input).unwrap_or(input.as_str());
        return Err(Rejection::new("conflict", format!("“{title}” still reports the fire; reset the panel first")));
    }
    if running.plan.ended_by.is_some() && running.purpose != Purpose::Drill {
        return Err(Rejection::new("invalid", "this plan ends with its all-clear; answer that work item"));
    }
    let id = running.id.clone();
    lifecycle::end(context, &id, by, Some(reason));
    Ok(Accepted::Applied)
}

fn take_over(context: &mut ApplyContext, name: &str, alarm_at: Timestamp, by: &Actor) -> Reply {
    let (site, plan) = find_plan(context, name)?;
    let running = context.state.emergencies.find(&site, name).filter(|running| running.purpose != Purpose::Drill);
    let is_known = running.is_some_and(|running| alarm_at.since(running.alarm_at) <= SAME_ALARM_MS);
    if is_known || context.state.has_plan_ended_since(name, alarm_at) {
        return Ok(Accepted::Duplicate);
    }
    lifecycle::start_by_alarm(context, Start { site, plan, purpose: Purpose::Real, by: by.clone(), reason: None, input: None });
    Ok(Accepted::Applied)
}

fn own_site(context: &ApplyContext) -> Result<SiteId, Rejection> {
    context.state.group.site().ok_or_else(|| Rejection::new("invalid", "only the group of a building runs its emergency plans"))
}

fn find_plan(context: &ApplyContext, name: &str) -> Result<(SiteId, Arc<EmergencyPlan>), Rejection> {
    let site = own_site(context)?;
    let plan = context.state.plan_at(&site, name).cloned();
    let unknown = || Rejection::new("not-found", format!("`{site}` has no emergency plan `{name}`; see `spalla emergency plans {site}`"));
    Ok((site.clone(), plan.ok_or_else(unknown)?))
}

fn check_reason(reason: &str) -> Result<(), Rejection> {
    if reason.trim().is_empty() || reason.chars().count() > REASON_LEN_MAX {
        return Err(Rejection::new("invalid", format!("the reason must have 1 to {REASON_LEN_MAX} characters; say what has happened")));
    }
    Ok(())
}
