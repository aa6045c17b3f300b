//! A fire does not end while the input that has started it is in alarm. The gateway of the input reports its level.

use crate::command::Accepted;
use crate::core::context::ApplyContext;
use crate::state::DeviceState;
use crate::state::State;
use crate::state::changes::Topic;
use crate::state::emergency::RunningPlan;
use spalla_shared::event::{DEVICE_EVENTS, Event};
use spalla_shared::id::DeviceId;
use spalla_shared::resource::EmergencyPlan;

/// The device of the event, if its gateway has raised the fire from a level. Only the group of its building learns of the reset.
pub(super) fn input_of(state: &State, event: &Event) -> Option<DeviceId> {
    let device = event.source_device().filter(|device| state.group.site() == Some(device.site()))?;
    let profile = state.profile(&state.device(&device)?.profile)?;
    let is_fire = event.kind.strip_prefix(DEVICE_EVENTS) == Some(EmergencyPlan::FIRE_EVENT);
    (is_fire && profile.is_level(EmergencyPlan::FIRE_EVENT)).then_some(device)
}

pub(super) fn record_level(context: &mut ApplyContext, input: &DeviceId, is_in_alarm: bool) -> Accepted {
    for running in &mut context.state.emergencies.running {
        if let Some(level) = running.inputs.get_mut(input) {
            *level = is_in_alarm;
        }
    }
    context.changed(Topic::Devices);
    Accepted::Applied
}

/// An input that is reported as lost does not count: the fire may have destroyed it, and no one could report its reset.
pub(super) fn in_alarm(state: &State, running: &RunningPlan) -> Vec<DeviceId> {
    let is_expected = |known: &DeviceState| known.attached.is_some() || known.outage.as_ref().is_some_and(|outage| !outage.is_reported);
    not_reset(running).filter(|input| state.devices.get(*input).is_some_and(is_expected)).cloned().collect()
}

/// The inputs whose last known level is the alarm.
pub(super) fn not_reset(running: &RunningPlan) -> impl Iterator<Item = &DeviceId> {
    running.inputs.iter().filter(|(_, is_in_alarm)| **is_in_alarm).map(|(input, _)| input)
}

impl State {
    /// Whether a plan in force has another level for this input.
    pub fn lacks_level(&self, input: &DeviceId, is_in_alarm: bool) -> bool {
        self.emergencies.running.iter().any(|running| running.inputs.get(input) == Some(&!is_in_alarm))
    }
}
