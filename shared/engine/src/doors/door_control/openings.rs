//! What explains an open door: opening commands of any group, exit requests, and keys. Each keeps the alarm `forced` off for a time.

use crate::core::context::ApplyContext;
use crate::core::relay;
use crate::state::door_control::DoorWatch;
use crate::state::effect::{Effect, EffectClass, Request};
use crate::state::relay::RelayPayload;
use crate::state::{State, Timer, TimerKind};
use spalla_shared::device::CommandSpec;
use spalla_shared::event::{Event, OwnEvent};
use spalla_shared::id::{DeviceId, GroupId};
use spalla_shared::resource::DoorAlarms;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;

/// How much later than the contact's report its explanation may arrive: they come from different devices.
pub const FORCED_DELAY_MS: u64 = 2_000;
/// How long a door may be opened after an exit request, or after its own controller or a key has unlocked it.
pub const PASSAGE_MS: u64 = 10_000;

/// Somebody was entitled to open the door `at` that time.
pub(super) fn expect_passage(context: &mut ApplyContext, door: &DeviceId, at: Timestamp) {
    let until = at.plus(PASSAGE_MS);
    update(context, door, |watch| {
        watch.expected_until = watch.expected_until.max(until);
        watch.forced_at.take_if(|_| watch.reported_at <= until);
    });
}

/// An opening command is being sent. One that the device does not end by itself lasts until another command has succeeded.
pub(crate) fn record_opening(context: &mut ApplyContext, door: &DeviceId, spec: &CommandSpec) {
    let until = spec.opening_ms().map_or(Timestamp::MAX, |millis| context.now.plus(millis + FORCED_DELAY_MS));
    set_unlocked(context, door, Some(until));
}

pub(crate) fn command_ended(context: &mut ApplyContext, effect: &Effect, succeeded: bool) {
    if let (Request::DeviceCommand { device, .. }, EffectClass::Securing, true) = (&effect.request, effect.class, succeeded) {
        set_unlocked(context, device, None);
    }
}

/// An opening that a flow of the mesh group has sent, or its end.
pub(crate) fn receive_opening(context: &mut ApplyContext, event: &Event) {
    let Some(door) = event.subject.as_deref().map(DeviceId::new).filter(|_| context.state.group.site().is_some()) else { return };
    let until = if let Some(Value::Int(millis)) = event.data.get("until") { Some(Timestamp(*millis)) } else { None };
    set_unlocked(context, &door, until);
}

/// `until`: `None` if a command has locked the door. The mesh group passes this on to the group of the door.
fn set_unlocked(context: &mut ApplyContext, door: &DeviceId, until: Option<Timestamp>) {
    if !alarms_of(context.state, door).forced {
        return;
    }
    let now = context.now;
    if context.state.group.site().is_none() {
        let data = Value::object([("until", until.map_or(Value::Null, |until| Value::Int(until.millis())))]);
        let event = new_event(context, OwnEvent::DoorOpening, door, door, data);
        relay::enqueue(context, &GroupId::of_site(&door.site()), RelayPayload::FlowEvent { event });
        return;
    }
    update(context, door, |watch| {
        if watch.expected_until == Timestamp::MAX {
            watch.expected_until = now.plus(FORCED_DELAY_MS);
        }
        if let Some(until) = until {
            watch.expected_until = watch.expected_until.max(until);
            watch.forced_at.take_if(|_| watch.reported_at <= until);
        }
    });
}

pub(super) fn alarms_of(state: &State, door: &DeviceId) -> DoorAlarms {
    state.devices.get(door).and_then(|declared| declared.device.alarms).unwrap_or_default()
}

/// Changes the watch of a door, if it has one, and moves its timer.
pub(super) fn update(context: &mut ApplyContext, door: &DeviceId, change: impl FnOnce(&mut DoorWatch)) {
    let Some(watch) = context.state.door_control.watches.get_mut(door) else { return };
    let before = watch.due();
    change(watch);
    let after = watch.due();
    let timer = |due| Timer { due, kind: TimerKind::DoorAlarm { door: door.clone() } };
    if let Some(due) = before {
        context.state.timers.remove(&timer(due));
    }
    context.state.timers.extend(after.map(timer));
}

pub(crate) fn new_event(context: &mut ApplyContext, kind: OwnEvent, source: &DeviceId, door: &DeviceId, data: Value) -> Event {
    context.new_event(kind, format!("/sites/{}/devices/{}", source.site(), source.name()), Some(door.as_str().into()), data)
}
