//! Joins the announcements of one piece of hardware into the proposal that a person sees and admits.
//!
//! Only sensors join. Access rules and door states name devices, so two locks of one controller, or a lock and its restart button, must
//! never become one.

use super::discovered_devices::{Proposals, ProposedDevice};
use spalla_engine::State;
use spalla_shared::device::convention::{DISCOVERY_PARAMETER, PARAMETERS_MAX, Parameter};
use spalla_shared::device::{Capability, CapabilityKind};
use spalla_shared::id::DeviceId;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The proposals whose device is not declared yet.
pub fn all(proposals: &Proposals, state: &State) -> Vec<ProposedDevice> {
    let (mut joined, mut by_hardware) = (Vec::new(), BTreeMap::<_, Vec<ProposedDevice>>::new());
    for proposed in proposals.undeclared(state) {
        match proposed.hardware.clone() {
            Some(hardware) => by_hardware.entry((proposed.bridge.clone(), hardware)).or_default().push(proposed),
            None => joined.push(proposed),
        }
    }
    for mut parts in by_hardware.into_values() {
        if let Some(at) = main_part(&parts) {
            let mut main = parts.remove(at);
            parts.retain(|part| add_sensor(&mut main, part).is_none());
            joined.push(main);
        }
        joined.extend(parts);
    }
    joined
}

/// A sensor can also be admitted alone, by its own name.
pub fn find(proposals: &Proposals, state: &State, id: &DeviceId) -> Option<ProposedDevice> {
    all(proposals, state).into_iter().find(|proposed| proposed.id == *id).or_else(|| proposals.get(id))
}

/// The barrier, lock, reader or switch. If there are several of that kind, it is unknown whose the sensors are, and they stay together.
fn main_part(parts: &[ProposedDevice]) -> Option<usize> {
    let with = |kind: CapabilityKind| -> Vec<usize> {
        (0..parts.len()).filter(|at| capabilities(&parts[*at]).iter().any(|capability| capability.kind == kind)).collect()
    };
    let kinds = [CapabilityKind::Barrier, CapabilityKind::Lock, CapabilityKind::Reader, CapabilityKind::Switch];
    match kinds.into_iter().map(with).find(|found| !found.is_empty()).as_deref() {
        Some([only]) => Some(*only),
        _ => parts.iter().position(|part| sensor(part).is_some()),
    }
}

/// `None`: the part stays a proposal of its own.
fn add_sensor(main: &mut ProposedDevice, part: &ProposedDevice) -> Option<()> {
    let (sensor, source) = (sensor(part)?, part.declares.as_ref()?.convention.as_ref()?);
    let (spec, mappings) = (sensor.state.get(&sensor.id)?, source.state.get(&sensor.id)?);
    let topic = part.parameters.get(DISCOVERY_PARAMETER)?;
    let names: [Arc<str>; 2] = [sensor.id.clone(), format!("{:.50}-sensor", sensor.id).into()];
    let name = names.into_iter().find(|name| capabilities(main).iter().all(|known| known.id != *name))?;
    let profile = main.declares.as_mut()?;
    let convention = Arc::make_mut(profile.convention.as_mut()?);
    if convention.availability != source.availability || convention.parameters.len() >= PARAMETERS_MAX {
        return None;
    }
    let parameter: Arc<str> = format!("sensor{}", convention.parameters.len()).into();
    convention.parameters.insert(
        parameter.clone(),
        Parameter { title: "Announcement of a sensor".into(), default: Some(topic.clone()), choices: Vec::new() },
    );
    convention.state.insert(name.clone(), mappings.clone());
    profile.capabilities.push(Capability { id: name.clone(), state: [(name, spec.clone())].into(), ..sensor.clone() });
    main.parameters.insert(parameter, topic.clone());
    main.findings.extend(part.findings.iter().cloned());
    Some(())
}

fn sensor(part: &ProposedDevice) -> Option<&Capability> {
    let [only] = capabilities(part) else { return None };
    (only.kind == CapabilityKind::Sensor && only.commands.is_empty() && only.events.is_empty()).then_some(only)
}

fn capabilities(part: &ProposedDevice) -> &[Capability] {
    part.declares.as_ref().map(|profile| profile.capabilities.as_slice()).unwrap_or_default()
}
