//! Changes of `treat_as` after which other reports count as a passage or a fire, or an alarm is no longer raised.

use crate::state::State;
use crate::state::gain::{Gain, GainKind, Named};
use spalla_shared::device::codes::{EXIT, Meaning};
use spalla_shared::device::{ADMITTED, PASSED};
use spalla_shared::resource::{Device, Resource, Variant};
use std::collections::BTreeSet;
use std::sync::Arc;

pub(super) fn of(state: &State, resources: &[Resource]) -> Vec<Gain> {
    resources.iter().filter_map(Device::of).filter_map(|device| of_device(state, device)).collect()
}

fn of_device(state: &State, device: &Device) -> Option<Gain> {
    let known = state.devices.get(&device.id).map(|known| &known.device);
    let before = |code: &str| known.and_then(|known| known.treat_as.get(code));
    let codes: BTreeSet<&Arc<str>> = known.into_iter().chain([device]).flat_map(|one| one.treat_as.keys()).collect();
    let mut changed = Vec::new();
    for code in codes {
        let (old, new) = (before(code), device.treat_as.get(code));
        let names = |treatment: Option<&Arc<str>>| treatment.map_or_else(|| listed(state, device, code), |name| Meaning::of(name)).names;
        let (old_names, new_names) = (names(old), names(new));
        let is_alarm = |name: &str| state.profiles.get(&device.profile).is_some_and(|profile| profile.is_alarm(name));
        let is_silenced = old_names.iter().any(|name| is_alarm(name) && !new_names.contains(name));
        if old != new && (is_silenced || old_names.iter().chain(&new_names).any(|name| is_decisive(state, device, name))) {
            changed.push(Named::Plain(new.map_or_else(|| code.clone(), |name| format!("{code} → {name}").into())));
        }
    }
    (!changed.is_empty()).then(|| Gain::new(GainKind::Codes, Named::Device(device.id.clone())).with(changed))
}

/// What the code means without `treat_as`.
fn listed(state: &State, device: &Device, code: &str) -> Meaning {
    let doors = device.connection.as_ref().and_then(|connection| state.connector_of(connection)?.doors.as_ref());
    let Some(profile) = state.profiles.get(&device.profile) else { return Meaning::default() };
    match (doors, &profile.driver) {
        (Some(doors), _) => doors.meaning(code),
        (None, Some(driver)) => driver.meaning(code),
        (None, None) => Meaning::default(),
    }
}

/// Whether the event changes who is on the roll call, or can start an emergency.
fn is_decisive(state: &State, device: &Device, event: &str) -> bool {
    let mut triggers = state.emergency_plans.values().flat_map(|plan| &plan.started_by);
    [ADMITTED, PASSED, EXIT].contains(&event)
        || event.split('-').any(|word| ["fire", "smoke", "evacuate", "evacuation", "lockdown"].contains(&word))
        || triggers.any(|trigger| trigger.device == device.id && *trigger.event == *event)
}
