//! The functions that lock a building or an area down, release its doors, end either, and tell what is in force.
//!
//! None of them waits for doors: the engine sends the commands, and gives a person the doors that do not confirm.

use super::arguments::{Arguments, invalid_argument};
use crate::core::caller::CallOutcome;
use crate::core::caller::Caller;
use crate::core::context::ApplyContext;
use crate::doors::modes::{DoorMode, summary};
use crate::emergencies::evacuation_release;
use crate::emergencies::orders::{self, OrderRequest, REASON_LEN_MAX, Target};
use crate::flows::policy::{self, Lockdown, Subject};
use crate::flows::reach;
use crate::state::State;
use crate::state::door_mode::ModeOrder;
use crate::state::effect::Owner;
use spalla_shared::id::{Actor, AreaName, SiteId};
use spalla_shared::problem::Problem;
use spalla_shared::resource::policy::PolicyAction;
use spalla_shared::value::Value;

pub fn lockdown(context: &mut ApplyContext, _owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    start(context, caller, with, DoorMode::LockedDown)
}

pub fn release(context: &mut ApplyContext, _owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    require_life_safety(context.state, caller)?;
    let outcome = start(context, caller, with, DoorMode::Released)?;
    evacuation_release::ask_again(context);
    Ok(outcome)
}

fn start(context: &mut ApplyContext, caller: &Caller, with: Arguments, mode: DoorMode) -> Result<CallOutcome, Problem> {
    let target = target(context, caller, with, mode)?;
    let (reason, until, to) = (with.text_or_none("reason")?, with.instant("until")?, with.text_or_none("to")?);
    if reason.as_ref().is_some_and(|reason| reason.chars().count() > REASON_LEN_MAX) {
        return Err(invalid_argument("reason", &format!("is longer than {REASON_LEN_MAX} characters")));
    }
    if to.as_ref().is_some_and(|to| !matches!(to.split_once(':'), Some(("role" | "user", name)) if !name.is_empty())) {
        return Err(invalid_argument("to", "must be `user:<id>` or `role:<name>`"));
    }
    if let Some(area) = target.area.as_ref().filter(|_| target.find(context.state).is_none()) {
        let mut doors = context.state.areas.get(area).into_iter().flat_map(|area| &area.doors);
        if !doors.any(|door| door.site() == target.site) {
            let detail = format!("`{}` has no doors in an area `{area}`; `spalla area list` shows the names", target.site);
            return Err(Problem::spalla("not-found", 404, detail));
        }
    }
    context.state.door_modes.assignees.extend(to.map(|to| (mode, to)));
    orders::start(context, OrderRequest { target: target.clone(), instance: caller.instance.clone(), reason, until });
    Ok(CallOutcome::Done(Ok(target.find(context.state).map_or(Value::Null, describe))))
}

pub fn end_lockdown(context: &mut ApplyContext, _owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let target = target(context, caller, with, DoorMode::LockedDown)?;
    let Some(order) = target.find(context.state) else { return Ok(ended(true)) };
    // Whoever decided on the end did not know of a later request.
    if with.count("extensions", order.extensions, 0..=u32::MAX)? != order.extensions {
        policy::forget_approvals(context, &caller.instance);
        return Ok(ended(false));
    }
    let (doors, lockdown) = (orders::doors_of(context.state, order), Some(Lockdown::of(order)));
    let by = orders::ended_by(context.state, order, &caller.instance);
    let subject = Subject { doors, area: target.area.clone(), lockdown, ..Subject::default() };
    policy::check(context, caller, PolicyAction::EndLockdown, with.0, subject, false)?;
    orders::end(context, &by, |order| target.matches(order));
    Ok(ended(true))
}

pub fn end_release(context: &mut ApplyContext, _owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    require_life_safety(context.state, caller)?;
    let target = target(context, caller, with, DoorMode::Released)?;
    orders::end(context, &Actor::flow(&caller.instance), |order| target.matches(order));
    Ok(ended(true))
}

pub fn modes(context: &mut ApplyContext, _owner: Owner, _caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let summary = summary::summary(context.state, &site(context.state, with)?);
    let list = |orders: &[ModeOrder]| {
        Value::array(orders.iter().filter(|order| !order.is_implied && order.plan.is_none()).map(describe).collect())
    };
    let count = |count: usize| Value::Int(i64::try_from(count).unwrap_or(i64::MAX));
    Ok(CallOutcome::Done(Ok(Value::object([
        ("lockdowns", list(&summary.lockdowns)),
        ("releases", list(&summary.releases)),
        ("doors", count(summary.doors)),
        ("confirmed", count(summary.confirmed)),
        ("isEvacuated", Value::Bool(context.state.door_modes.evacuation.in_force.is_some())),
    ]))))
}

fn ended(is_ended: bool) -> CallOutcome {
    CallOutcome::Done(Ok(Value::object([("ended", Value::Bool(is_ended))])))
}

fn describe(order: &ModeOrder) -> Value {
    Value::object([
        ("area", order.area.clone().map_or(Value::Null, Value::from)),
        ("since", Value::from(order.since.to_rfc3339())),
        ("until", order.until.map_or(Value::Null, |until| Value::from(until.to_rfc3339()))),
        ("instance", order.instance.as_ref().map_or(Value::Null, |instance| Value::from(instance.as_str()))),
        ("extensions", Value::Int(order.extensions.into())),
    ])
}

fn target(context: &mut ApplyContext, caller: &Caller, with: Arguments, mode: DoorMode) -> Result<Target, Problem> {
    let site = site(context.state, with)?;
    reach::require(context, &caller.instance, [site.clone()], || "change the mode of doors".into())?;
    Ok(Target { mode, site, area: with.text_or_none("area")?.map(AreaName::from) })
}

fn site(state: &State, with: Arguments) -> Result<SiteId, Problem> {
    let site = SiteId::new(with.text("site")?);
    match state.group.site() {
        Some(own) if own != site => Err(invalid_argument("site", &format!("is `{site}`, but the flow runs at `{own}`; use `$site`"))),
        None if !state.group.is_flow_test() => {
            Err(Problem::standard("configuration", 400, "a building keeps the modes of its doors: give the flow `spalla/scope: site`"))
        }
        _ => Ok(site),
    }
}

/// No policy can deny a release, so only flows that four-eyes control treats as life safety may start and end one.
fn require_life_safety(state: &State, caller: &Caller) -> Result<(), Problem> {
    if state.plans.get(&caller.flow).is_some_and(|plan| plan.life_safety) {
        return Ok(());
    }
    Err(Problem::standard("authorization", 403, "only a flow with `spalla/priority: life-safety` can start or end a fire release"))
}
