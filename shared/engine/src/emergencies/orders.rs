//! Starts, extends and ends lockdowns and fire releases.
//!
//! An order outlasts its flow: cancelling an instance ends no lockdown. The exception are flows whose tag implies a lockdown
//! (`Effects::lockdown`): it lasts until they resume their doors or end.

use super::safe_marks;
use crate::Rejection;
use crate::core::context::ApplyContext;
use crate::core::effect_lifecycle;
use crate::doors::modes::wanted::{Door, has_modes, wanted};
use crate::doors::modes::{DoorMode, alerts, sync};
use crate::flows::interpreter::NewInstance;
use crate::state::State;
use crate::state::door_mode::ModeOrder;
use crate::state::effect::{Effect, EffectClass, Request};
use crate::state::precedence::{self, Priority};
use spalla_shared::audit::{AuditAction, ModeData};
use spalla_shared::event::{Event, OwnEvent};
use spalla_shared::id::{Actor, AreaName, DeviceId, EffectId, InstanceId, SiteId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Characters of a reason.
pub const REASON_LEN_MAX: usize = 500;

/// What an order is about. A building has one order for each, besides implied ones, so there are at most two for each area.
#[derive(Clone, Debug)]
pub(crate) struct Target {
    pub mode: DoorMode,
    pub site: SiteId,
    pub area: Option<AreaName>,
}

impl Target {
    pub fn find<'a>(&self, state: &'a State) -> Option<&'a ModeOrder> {
        state.door_modes.orders.iter().find(|order| self.matches(order))
    }

    pub fn matches(&self, order: &ModeOrder) -> bool {
        !order.is_implied && self.includes(order)
    }

    /// Also true for an implied order.
    pub fn includes(&self, order: &ModeOrder) -> bool {
        order.plan.is_none() && order.mode == self.mode && order.site == self.site && order.area == self.area
    }

    /// Without doors of an area, a flow or an end.
    pub(super) fn order(self, since: Timestamp, by: Actor) -> ModeOrder {
        ModeOrder {
            mode: self.mode,
            site: self.site,
            area: self.area,
            area_doors: BTreeSet::new(),
            since,
            by,
            reason: None,
            until: None,
            instance: None,
            is_implied: false,
            extensions: 0,
            extended_at: None,
            end_requested_by: None,
            plan: None,
        }
    }
}

#[derive(Clone, Debug)]
pub(crate) struct OrderRequest {
    pub target: Target,
    pub instance: InstanceId,
    pub reason: Option<Arc<str>>,
    pub until: Option<Timestamp>,
}

/// Starts the order, or changes the one that is in force: its own instance sets the end, any other one can only postpone it. An order whose
/// instance was cancelled has no end, and gets none from the instance that takes it over.
pub(crate) fn start(context: &mut ApplyContext, request: OrderRequest) {
    let Some(order) = context.state.door_modes.orders.iter_mut().find(|order| request.target.matches(order)) else {
        let order = new_order(context, request, false);
        return begin(context, order);
    };
    let is_own = order.instance.as_ref() == Some(&request.instance);
    order.instance.get_or_insert_with(|| request.instance.clone());
    order.until = if is_own { request.until } else { order.until.zip(request.until).map(|(current, new)| current.max(new)) };
    order.end_requested_by = None;
    if !is_own {
        (order.extensions, order.extended_at) = (order.extensions.saturating_add(1), Some(context.now));
    }
    let order = ModeOrder { reason: request.reason, ..order.clone() };
    audit(context, starter(context.state, &request.instance), if is_own { Step::Changed } else { Step::Extended }, &order);
}

/// As [`start`], for a request without a planned end.
pub(super) fn start_without_flow(context: &mut ApplyContext, target: Target, by: Actor, reason: Option<Arc<str>>) {
    let Some(order) = context.state.door_modes.orders.iter_mut().find(|order| target.matches(order)) else {
        let order = ModeOrder { reason, ..target.order(context.now, by) };
        return begin(context, order);
    };
    order.until = None;
    order.end_requested_by = None;
    order.extensions = order.extensions.saturating_add(1);
    order.extended_at = Some(context.now);
    let order = ModeOrder { reason, ..order.clone() };
    audit(context, by, Step::Extended, &order);
}

fn new_order(context: &ApplyContext, request: OrderRequest, is_implied: bool) -> ModeOrder {
    let OrderRequest { target, instance, reason, until } = request;
    let by = starter(context.state, &instance);
    let mut order = ModeOrder { reason, until, instance: Some(instance), is_implied, ..target.order(context.now, by) };
    order.area_doors = area_doors(context.state, &order);
    order
}

fn starter(state: &State, instance: &InstanceId) -> Actor {
    state.instances.get(instance).map_or_else(|| Actor::flow(instance), |instance| instance.started_by.clone())
}

fn area_doors(state: &State, order: &ModeOrder) -> BTreeSet<DeviceId> {
    let doors = order.area.as_ref().and_then(|area| state.areas.get(area)).into_iter().flat_map(|area| &area.doors);
    doors.filter(|door| door.site() == order.site).cloned().collect()
}

/// The doors that the order covers now.
pub(crate) fn doors_of(state: &State, order: &ModeOrder) -> Vec<DeviceId> {
    Door::all_at(state, &order.site).map(Door::id).filter(|door| order.covers(door)).cloned().collect()
}

pub(super) fn begin(context: &mut ApplyContext, order: ModeOrder) {
    audit(context, order.by.clone(), Step::Started, &order);
    let roll_call = context.state.roll_call.clone();
    super::drill::handle_emergency(context);
    safe_marks::order_begins(context, &order);
    super::muster::split_at_emergency(context, &roll_call);
    let doors = doors_of(context.state, &order);
    context.state.door_modes.orders.push(order);
    doors.iter().for_each(|door| sync::reconcile(context, door));
    refuse_overruled(context);
}

/// Refuses commands that were not sent yet and would act against the mode that their door has now.
fn refuse_overruled(context: &mut ApplyContext) {
    let state = &*context.state;
    let overruled = |effect: &Effect| {
        let Request::DeviceCommand { device, command, .. } = &effect.request else { return None };
        let is_own = state.door_modes.doors.get(device)?.sending.is_some_and(|sending| sending.effect == effect.id);
        let reason = match wanted(state, device, context.now) {
            _ if is_own || effect.attempt.is_some() => return None,
            DoorMode::Released if effect.class == EffectClass::Securing || precedence::is_release(command) => "released",
            DoorMode::LockedDown if effect.class == EffectClass::Opening && effect.priority(state) < Priority::Lockdown => "locked down",
            _ => return None,
        };
        Some((effect.id, format!("{device} is now {reason}")))
    };
    let overruled: Vec<(EffectId, String)> = state.effects.values().filter_map(overruled).collect();
    overruled.iter().for_each(|(effect, reason)| effect_lifecycle::refuse(context, *effect, reason));
}

/// Remembers who has started `instance`, if its event asks for the end of a lockdown. The instance that then ends the lockdown was started by
/// whoever began it.
pub(crate) fn event_emitted(state: &mut State, instance: &InstanceId, event: &Event) {
    if !has_modes(state) || !matches!(event.own_kind(), Some(OwnEvent::LockdownEnded | OwnEvent::AreaLockdownEnded)) {
        return;
    }
    let text = |key: &str| event.data.get(key).and_then(Value::as_str);
    let Some(site) = text("site").map(SiteId::new).or_else(|| state.group.default_site()) else { return };
    let target = Target { mode: DoorMode::LockedDown, site, area: text("area").map(AreaName::from) };
    let by = text("until").is_none().then(|| starter(state, instance));
    if let Some(order) = state.door_modes.orders.iter_mut().find(|order| target.matches(order)) {
        order.end_requested_by = by;
    }
}

/// Whom the audit trail names if `instance` ends the order now.
pub(crate) fn ended_by(state: &State, order: &ModeOrder, instance: &InstanceId) -> Actor {
    if order.instance.as_ref() != Some(instance) {
        return starter(state, instance);
    }
    order.end_requested_by.clone().unwrap_or_else(|| Actor::flow(instance))
}

/// Ends the orders that match.
pub(crate) fn end(context: &mut ApplyContext, by: &Actor, matches: impl Fn(&ModeOrder) -> bool) {
    let ended: Vec<ModeOrder> = context.state.door_modes.orders.extract_if(.., |order| matches(order)).collect();
    for order in &ended {
        audit(context, by.clone(), Step::Ended, order);
        let assignees = &mut context.state.door_modes.assignees;
        if let Some(to) = assignees.get(&order.mode).cloned() {
            assignees.insert(DoorMode::Normal, to);
        }
        doors_of(context.state, order).iter().for_each(|door| sync::reconcile(context, door));
    }
    if !ended.is_empty() {
        context.state.roll_call.emergency_ended_at = Some(context.now);
        refuse_overruled(context);
        alerts::review(context);
    }
}

/// What has happened to an order.
enum Step {
    Started,
    Changed,
    Extended,
    Ended,
}

fn audit(context: &mut ApplyContext, by: Actor, step: Step, order: &ModeOrder) {
    let (of_release, of_lockdown) = match step {
        Step::Started => (AuditAction::ReleaseStarted, AuditAction::LockdownStarted),
        Step::Changed => (AuditAction::ReleaseChanged, AuditAction::LockdownChanged),
        Step::Extended => (AuditAction::ReleaseExtended, AuditAction::LockdownExtended),
        Step::Ended => (AuditAction::ReleaseEnded, AuditAction::LockdownEnded),
    };
    let action = if order.mode == DoorMode::Released { of_release } else { of_lockdown };
    let instance = order.instance.as_ref().map(|instance| instance.as_str().into());
    let data = ModeData { area: order.area.clone(), reason: order.reason.clone(), until: order.until, instance };
    context.audit(by, action, order.site.as_str(), data.to_value());
}

/// Gives doors that were declared or changed their mode, and forgets deleted ones. To be called after resources have changed.
pub(crate) fn resources_changed(context: &mut ApplyContext) {
    let added: Vec<_> = context.state.door_modes.orders.iter().map(|order| area_doors(context.state, order)).collect();
    context.state.door_modes.orders.iter_mut().zip(added).for_each(|(order, doors)| order.area_doors.extend(doors));
    let modes = &context.state.door_modes;
    let ordered = modes.orders.iter().flat_map(|order| doors_of(context.state, order));
    let doors: BTreeSet<DeviceId> = ordered.chain(modes.doors.keys().cloned()).collect();
    doors.iter().for_each(|door| sync::reconcile(context, door));
}

/// Locks the building down if the flow implies that by its tag.
pub(crate) fn instance_started(context: &mut ApplyContext, id: &InstanceId) {
    let state = &*context.state;
    let Some(instance) = state.instances.get(id).filter(|_| has_modes(state)) else { return };
    if !state.effects_of_flow(&instance.flow).lockdown {
        return;
    }
    let text = |key: &str| instance.raw_input.as_ref().unwrap_or(&instance.input).get(key).and_then(Value::as_str);
    let Some(site) = state.group.default_site().or_else(|| text("site").map(SiteId::new)) else { return };
    let reason = text("reason").map(|reason| reason.chars().take(REASON_LEN_MAX).collect::<String>().into());
    let request =
        OrderRequest { target: Target { mode: DoorMode::LockedDown, site, area: None }, instance: id.clone(), reason, until: None };
    let order = ModeOrder { since: instance.started_at, ..new_order(context, request, true) };
    begin(context, order);
}

pub(crate) fn end_implied(context: &mut ApplyContext, id: &InstanceId) {
    end(context, &Actor::flow(id), |order| order.is_implied && order.instance.as_ref() == Some(id));
}

pub(crate) fn instance_ended(context: &mut ApplyContext, id: &InstanceId) {
    end_implied(context, id);
    for order in context.state.door_modes.orders.iter_mut().filter(|order| order.instance.as_ref() == Some(id)) {
        (order.instance, order.until) = (None, None);
    }
}

/// Leaves the lockdown of `holder` in force without a flow, as a cancellation does. No door opens, so no policy applies.
pub(crate) fn take_from_holder(context: &mut ApplyContext, target: &Target, holder: &InstanceId, by: &Actor) {
    // Otherwise the doors to which the flow has sent `lockdown` itself would stay shut after the end.
    let holds = &mut context.state.device_commands.holds;
    for of_door in holds.values_mut() {
        of_door.retain(|priority, hold| *priority != Priority::Lockdown || hold.by != Actor::flow(holder));
    }
    holds.retain(|_, of_door| !of_door.is_empty());
    let is_held = |order: &ModeOrder| target.includes(order) && order.instance.as_ref() == Some(holder);
    if target.find(context.state).is_some() {
        end(context, by, |order| order.is_implied && is_held(order));
    }
    for order in context.state.door_modes.orders.iter_mut().filter(|order| is_held(order)) {
        order.instance = None;
        order.until = None;
        order.is_implied = false;
    }
}

/// The lockdown that lasts until the instance resumes its doors or ends.
pub(crate) fn implied_by<'a>(state: &'a State, instance: &InstanceId) -> Option<&'a ModeOrder> {
    state.door_modes.orders.iter().find(|order| order.is_implied && order.instance.as_ref() == Some(instance))
}

/// A site flow starts or ends the lockdown of the building in which it runs, whichever one its input names.
pub(crate) fn check_site_of_start(state: &State, new: &NewInstance) -> Result<(), Rejection> {
    let is_form = state.flows.get(&new.flow).is_some_and(|flow| matches!(flow.form(), Some("lockdown" | "end-lockdown")));
    let named = new.input.get("site").and_then(Value::as_str).filter(|_| is_form && state.rules().has_door_modes());
    match state.group.site().zip(named) {
        Some((own, named)) if own.as_str() != named => {
            let message = format!("{} would act on `{own}`, but its input names `{named}`; start it with `--group site:{named}`", new.flow);
            Err(Rejection::new("invalid", message))
        }
        _ => Ok(()),
    }
}
