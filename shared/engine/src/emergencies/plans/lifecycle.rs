//! The start and the end of a plan in the group of its building.

use super::{announcement, doors, messages};
use crate::core::context::ApplyContext;
use crate::doors::modes::DoorMode;
use crate::emergencies::orders::{self, Target};
use crate::emergencies::{drill, muster, safe_marks};
use crate::state::State;
use crate::state::door_mode::ModeOrder;
use crate::state::emergency::{FireMeanwhile, Purpose, RunningPlan};
use spalla_shared::id::{Actor, AreaName, DeviceId, SiteId};
use spalla_shared::resource::EmergencyPlan;
use std::collections::BTreeSet;
use std::sync::Arc;

/// So long after the end of a fire, people may still be outside.
const RETURN_TIME_MS: u64 = 5 * 60_000;

pub(crate) struct Start {
    pub site: SiteId,
    pub plan: Arc<EmergencyPlan>,
    pub purpose: Purpose,
    pub by: Actor,
    pub reason: Option<Arc<str>>,
    /// The device whose level has raised the alarm.
    pub input: Option<DeviceId>,
}

impl Start {
    pub(super) fn into_running(self, context: &mut ApplyContext) -> RunningPlan {
        RunningPlan {
            id: context.new_id("emergency").into(),
            site: self.site,
            plan: self.plan,
            purpose: self.purpose,
            area: None,
            since: context.now,
            alarm_at: context.now,
            by: self.by,
            reason: self.reason,
            present: BTreeSet::new(),
            inputs: self.input.into_iter().map(|input| (input, true)).collect(),
            fire: None,
            all_clear: None,
            messages: Vec::new(),
            stand_in: None,
        }
    }
}

/// The alarm of a device belongs to a drill only if a warden has announced one. During any other emergency or drill, it is real.
pub(super) fn start_by_alarm(context: &mut ApplyContext, alarm: Start) {
    let state = &*context.state;
    // The level is raised again with each connection.
    if let Some(input) = &alarm.input
        && let Some(running) = state.emergencies.find(&alarm.site, alarm.plan.short_name())
        && running.inputs.get(input) == Some(&true)
    {
        let id = running.id.clone();
        return repeat(context, &id, alarm.input);
    }
    let is_alone = state.emergencies.running.iter().all(|running| running.purpose == Purpose::AnnouncedDrill);
    let is_announced = alarm.plan.fire && is_alone && state.roll_call.expects_alarm(context.now);
    start(context, Start { purpose: if is_announced { Purpose::AnnouncedDrill } else { Purpose::Real }, ..alarm });
}

pub(super) fn start(context: &mut ApplyContext, start: Start) {
    let was_drill = context.state.emergencies.running.iter().any(|running| running.purpose != Purpose::Real);
    match start.purpose {
        Purpose::Real => end_drill_label(context, &start.plan),
        Purpose::AnnouncedDrill => {}
        Purpose::Drill => drill::set(context, true, start.by.clone()),
    }
    if start.plan.is_lockdown() && start.purpose != Purpose::Drill {
        let target = Target { mode: DoorMode::LockedDown, site: start.site, area: None };
        return orders::start_without_flow(context, target, start.by, start.reason);
    }
    let same = context.state.emergencies.find(&start.site, start.plan.short_name());
    match same.map(|running| (running.id.clone(), running.purpose)) {
        Some((id, Purpose::Real | Purpose::AnnouncedDrill)) => repeat(context, &id, start.input),
        Some((_, Purpose::Drill)) if start.purpose == Purpose::Drill => {}
        Some((_, Purpose::Drill)) | None => {
            let running = start.into_running(context);
            begin(context, running, was_drill);
        }
    }
}

/// The orders come first: nothing else may delay the doors.
fn begin(context: &mut ApplyContext, mut running: RunningPlan, was_drill: bool) {
    if !running.follows_lockdown() {
        let orders = doors::orders_of(context.state, &running);
        if orders.is_empty() && running.plan.roll_call.is_some() {
            renew_roll_call(context, &running);
        }
        for order in orders {
            orders::begin(context, order);
        }
    }
    running.present = context.state.people_in_areas(&running.site, &running.roll_call_areas());
    let id = running.id.clone();
    let is_drill = running.purpose == Purpose::Drill;
    if !running.plan.fire {
        running.fire = fire_at_start(context);
    }
    context.state.emergencies.running.push(running);
    messages::stop_end_messages(context);
    if !is_drill {
        end_drills(context);
    }
    announcement::announce_start(context, &id, was_drill);
}

fn fire_at_start(context: &ApplyContext) -> Option<FireMeanwhile> {
    let state = &*context.state;
    if has_real_fire(state) {
        return Some(FireMeanwhile::InForce);
    }
    let has_fire_drill = state.emergencies().iter().any(|emergency| emergency.is_fire);
    let has_just_ended = state.emergencies.fire_ended_at.is_some_and(|at| context.now.since(at) <= RETURN_TIME_MS);
    (has_fire_drill || has_just_ended).then_some(FireMeanwhile::Ended)
}

fn has_real_fire(state: &State) -> bool {
    state.emergencies().iter().any(|emergency| emergency.is_fire && !emergency.is_drill)
}

/// An order to the doors does this by itself.
fn renew_roll_call(context: &mut ApplyContext, running: &RunningPlan) {
    let target = Target { mode: DoorMode::Released, site: running.site.clone(), area: None };
    let before = context.state.roll_call.clone();
    safe_marks::order_begins(context, &target.order(context.now, running.by.clone()));
    muster::split_at_emergency(context, &before);
}

/// A further alarm. Whoever has voted for the all-clear did not know of it.
fn repeat(context: &mut ApplyContext, id: &str, input: Option<DeviceId>) {
    let now = context.now;
    if let Some(running) = context.state.emergencies.get_mut(id) {
        running.alarm_at = now;
        running.inputs.extend(input.map(|input| (input, true)));
    }
    announcement::ask_for_all_clear(context, id);
}

pub(super) fn end(context: &mut ApplyContext, id: &str, by: &Actor, reason: Option<&Arc<str>>) {
    let Some(running) = context.state.emergencies.take(id) else { return };
    if running.purpose != Purpose::Drill {
        context.state.emergencies.ended_at.insert(running.plan.short_name().into(), context.now);
    }
    if running.plan.fire {
        context.state.emergencies.fire_ended_at = Some(context.now);
    }
    orders::end(context, by, |order| order.is_of_emergency(id));
    context.state.roll_call.emergency_ended_at = Some(context.now);
    announcement::announce_end(context, &running, by, reason);
}

/// To be called at the end of each entry: buttons and flows give orders to doors without knowing of plans. Returns whether it has raised
/// an event.
pub(crate) fn follow_orders(context: &mut ApplyContext) -> bool {
    messages::send_all_clears(context);
    let state = &*context.state;
    let is_idle = state.emergencies.running.is_empty() && (state.door_modes.orders.is_empty() || state.emergency_plans.is_empty());
    if is_idle {
        return false;
    }
    let Some(site) = state.group.site() else { return false };
    let had_drill = !drills(state).is_empty();
    if had_drill && state.door_modes.orders.iter().any(|order| order.plan.is_none()) {
        remove_drill_label(context);
        end_drills(context);
    }
    follow_lockdowns(context, &site, had_drill);
    if !context.state.is_drill() {
        correct_announced_drills(context);
    }
    follow_fires(context);
    announcement::fit_questions(context);
    !context.events.is_empty()
}

/// Every other plan gives way to a fire. If it outlasts the fire, people must learn of it before they go back in.
fn follow_fires(context: &mut ApplyContext) {
    if context.state.emergencies.running.iter().all(|running| running.plan.fire) {
        return;
    }
    let is_burning = has_real_fire(context.state);
    let mut outlasting = Vec::new();
    for running in context.state.emergencies.running.iter_mut().filter(|running| !running.plan.fire) {
        if is_burning {
            running.fire = Some(FireMeanwhile::InForce);
        } else if running.fire == Some(FireMeanwhile::InForce) {
            running.fire = Some(FireMeanwhile::Ended);
            outlasting.push(running.id.clone());
        }
    }
    for id in outlasting {
        messages::send(context, &id, false);
    }
}

fn follow_lockdowns(context: &mut ApplyContext, site: &SiteId, was_drill: bool) {
    let state = &*context.state;
    let followers = state.emergencies.running.iter().filter(|running| running.follows_lockdown());
    let followed: Vec<(Arc<str>, Option<AreaName>)> = followers.map(|running| (running.id.clone(), running.area.clone())).collect();
    let mut lockdowns: Vec<ModeOrder> = Vec::new();
    for order in state.door_modes.orders.iter().filter(|order| order.is_lockdown_of_flow()) {
        if lockdowns.iter().all(|earlier| earlier.area != order.area) {
            lockdowns.push(order.clone());
        }
    }
    for (id, area) in &followed {
        if lockdowns.iter().all(|order| order.area != *area) {
            end(context, id, &Actor::system(), None);
        }
    }
    let Some(plan) = context.state.plan_at(site, EmergencyPlan::LOCKDOWN).cloned() else { return };
    for order in lockdowns.into_iter().filter(|order| followed.iter().all(|(_, area)| *area != order.area)) {
        end_drill_label(context, &plan);
        let start =
            Start { site: site.clone(), plan: plan.clone(), purpose: Purpose::Real, by: order.by, reason: order.reason, input: None };
        let running = RunningPlan { area: order.area, since: order.since, ..start.into_running(context) };
        begin(context, running, was_drill);
    }
}

/// The label of the drill is gone, so people must learn that it is none. Not because its roll call was finished: that ends the label too.
fn correct_announced_drills(context: &mut ApplyContext) {
    let finished_at = context.state.roll_call.last_finished_at;
    let mut corrected = Vec::new();
    for running in &mut context.state.emergencies.running {
        if running.purpose == Purpose::AnnouncedDrill && finished_at < Some(running.alarm_at) {
            running.purpose = Purpose::Real;
            corrected.push(running.id.clone());
        }
    }
    for id in corrected {
        messages::send(context, &id, true);
    }
}

pub(super) fn has_real_emergency(state: &State) -> bool {
    let has_real_plan = state.emergencies.running.iter().any(|running| running.purpose != Purpose::Drill);
    has_real_plan || state.door_modes.orders.iter().any(|order| order.plan.is_none())
}

fn drills(state: &State) -> Vec<Arc<str>> {
    let drills = state.emergencies.running.iter().filter(|running| running.purpose == Purpose::Drill);
    drills.map(|running| running.id.clone()).collect()
}

fn end_drills(context: &mut ApplyContext) {
    for id in drills(context.state) {
        end(context, &id, &Actor::system(), None);
    }
}

/// `real` begins. Only a fire makes an announced fire drill real.
fn end_drill_label(context: &mut ApplyContext, real: &EmergencyPlan) {
    if real.fire || context.state.emergencies.running.iter().all(|running| running.purpose != Purpose::AnnouncedDrill) {
        remove_drill_label(context);
    }
}

/// Whoever was safe in the drill has to be found again.
fn remove_drill_label(context: &mut ApplyContext) {
    if context.state.is_drill() {
        drill::set(context, false, Actor::system());
        context.state.roll_call.end_safe_marks(|_| true);
    }
}
