//! Changes of what is sent to an access control system. Spalla cannot see what a level or a request opens there, so each of them counts.

use crate::state::State;
use crate::state::gain::{Gain, GainKind, Named};
use spalla_shared::connector::{Connection, Connector};
use spalla_shared::resource::{Area, Device, Resource, Variant};
use std::collections::BTreeMap;

pub(super) fn of(state: &State, resources: &[Resource]) -> Vec<Gain> {
    let all = state.connections.values().map(|known| &**known).chain(resources.iter().filter_map(Connection::of));
    let all: BTreeMap<&str, &Connection> = all.map(|connection| (&*connection.name, connection)).collect();
    let gain = |connection: &Connection| {
        let devices = state.devices.values().map(|known| &known.device).chain(resources.iter().filter_map(Device::of));
        let doors = devices.filter(|device| device.connection.as_ref() == Some(&connection.name)).map(|device| &device.id);
        Gain::new(GainKind::Wiring, Named::Connection(connection.name.clone())).at(doors)
    };
    let is_changed = |connection: &&Connection| is_rewired(state, resources, connection) || has_other_levels(state, resources, connection);
    all.into_values().filter(is_changed).filter_map(gain).collect()
}

/// Whether other requests are sent, or to another place. That includes the commands of doors, so it needs no levels.
fn is_rewired(state: &State, resources: &[Resource], connection: &Connection) -> bool {
    let Some(known) = state.connections.get(&connection.name) else { return false };
    let is_new = |connector: &Connector| state.connector(&connector.name).is_none_or(|known| **known != *connector);
    (&known.connector, &known.parameters) != (&connection.connector, &connection.parameters)
        || resources.iter().filter_map(Connector::of).any(|connector| connector.name == connection.connector && is_new(connector))
}

fn has_other_levels(state: &State, resources: &[Resource], connection: &Connection) -> bool {
    let Some(access) = connection.access.as_ref().filter(|access| !access.levels.is_empty()) else { return false };
    let known = state.connections.get(&connection.name).and_then(|known| known.access.as_ref());
    // Its level would go to people who may not open the door that it still opens.
    let loses_door =
        |area: &Area| state.areas.get(&area.name).is_some_and(|known| known.doors.iter().any(|door| !area.doors.contains(door)));
    known.is_none_or(|known| known.levels != access.levels)
        || resources.iter().filter_map(Area::of).any(|area| access.levels.contains_key(area.name.as_str()) && loses_door(area))
}
