//! What the emergency plans in force add to a locked door: whose rights still count, and whether an exit is an alarm.

use super::DoorMode;
use super::wanted::wanted;
use crate::core::context::ApplyContext;
use crate::core::permission;
use crate::core::relay::{self, Receivers};
use crate::state::State;
use spalla_shared::audit::AuditAction;
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::event::{Event, OwnEvent};
use spalla_shared::id::{Actor, DeviceId, PersonId};
use spalla_shared::resource::EmergencyPlan;
use spalla_shared::value::Value;

/// Whether every order that locks the door admits the person. It gives no one a right to the door.
pub(crate) fn admits(state: &State, door: &DeviceId, holder: Option<&PersonId>) -> bool {
    let Some(person) = holder.and_then(|holder| state.people.get(holder)) else { return false };
    let site = door.site();
    let is_named = |name: &str| match name.strip_prefix("group:") {
        Some(group) => person.groups().any(|own| **own == *group),
        None => permission::is_recipient(state, person, name, Some(&site)),
    };
    let mut plans = locking_plans(state, door).peekable();
    plans.peek().is_some() && plans.all(|plan| plan.is_some_and(|plan| plan.admits.iter().any(|name| is_named(name))))
}

/// Somebody has left through the door, or is about to. `holder`: whose card has opened it.
pub(crate) fn record_exit(context: &mut ApplyContext, door: &DeviceId, holder: Option<&PersonId>) {
    let state = &*context.state;
    let Some(plan) = locking_plans(state, door).flatten().find(|plan| plan.exit_alarm) else { return };
    if wanted(state, door, context.now) != DoorMode::LockedDown {
        return;
    }
    let data = Value::object([
        ("door", Value::from(door.as_str())),
        ("plan", Value::from(plan.short_name())),
        ("holder", holder.cloned().map_or(Value::Null, Value::from)),
    ]);
    context.audit(Actor::device(door), AuditAction::DoorExitInEmergency, door.as_str(), data.clone());
    let source = format!("/sites/{}/devices/{}", door.site(), door.name());
    let mut event = context.new_event(OwnEvent::ExitInEmergency, source, Some(door.as_str().into()), data);
    event.extensions.insert(Event::ALARM.into(), Value::Bool(true));
    relay::raise(context, event, Receivers::All(OutboxClass::Alarm));
}

/// The plan of each order that locks the door. `None`: a lockdown in a building without the plan `lockdown`.
fn locking_plans<'a>(state: &'a State, door: &'a DeviceId) -> impl Iterator<Item = Option<&'a EmergencyPlan>> {
    state.door_modes.orders_for(door, DoorMode::LockedDown).map(|order| {
        let running = match &order.plan {
            Some(of_plan) => state.emergencies.get(&of_plan.emergency),
            None => state.emergencies.running.iter().find(|running| running.follows_lockdown() && running.area == order.area),
        };
        running.map(|running| &*running.plan)
    })
}
