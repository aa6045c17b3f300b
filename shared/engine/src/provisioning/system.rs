//! An access control system as a building knows it: its doors, its levels, and what its records can hold.

use crate::state::State;
use spalla_shared::card_format::CardFormats;
use spalla_shared::connector::{AccessCapabilities, Connection};
use spalla_shared::id::{DeviceId, SiteId};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

#[derive(Clone)]
pub struct System {
    pub connection: Arc<Connection>,
    pub site: SiteId,
    /// `None`: its connector writes no records.
    pub capabilities: Option<AccessCapabilities>,
    /// Empty if the connection has no key `access`.
    pub doors: BTreeSet<DeviceId>,
    /// The doors that each level opens.
    pub levels: BTreeMap<Arc<str>, BTreeSet<DeviceId>>,
    pub card_format: Option<CardFormats>,
}

impl System {
    /// `state`: that of a site group.
    pub fn find(state: &State, name: &str) -> Option<Self> {
        let (connection, site) = (state.connections.get(name)?.clone(), state.group.site()?);
        let doors: BTreeSet<DeviceId> = doors_of(state, name).filter(|door| door.site() == site).cloned().collect();
        let mut levels: BTreeMap<Arc<str>, BTreeSet<DeviceId>> = BTreeMap::new();
        for (place, level) in connection.access.iter().flat_map(|access| &access.levels) {
            let of_area = state.areas.get(&**place).into_iter().flat_map(|area| area.doors.iter().cloned());
            for door in of_area.chain([DeviceId::new(place)]).filter(|door| doors.contains(door)) {
                levels.entry(level.clone()).or_default().insert(door);
            }
        }
        let of_door = doors.iter().find_map(|door| state.devices.get(door)?.device.card_format.clone());
        let card_format = of_door.or_else(|| state.sites.get(site.as_str())?.card_format.clone());
        let capabilities = state.connector(&connection.connector).and_then(|connector| connector.access_capabilities());
        Some(Self { connection, site, capabilities, doors, levels, card_format })
    }

    /// The card as the system writes it. `None`: it does not fit the card format.
    pub(super) fn number_of(&self, card: &str) -> Option<String> {
        let number = self.card_format.as_ref().map_or_else(|| Some(card.trim().to_owned()), |format| format.as_reported(card))?;
        // A system would store `10-44840`, but its readers report one number, in a notation that only `reported` can tell.
        let has_facility =
            number.split_once('-').is_some_and(|(facility, rest)| [facility, rest].iter().all(|part| part.parse::<u64>().is_ok()));
        let is_reported =
            self.card_format.iter().flat_map(|formats| &formats.0).any(|one| one.reported.is_some() && one.as_reported(card).is_some());
        (!has_facility || is_reported).then_some(number)
    }

    /// The connections to which this site group writes, or has written.
    pub fn names(state: &State) -> BTreeSet<Arc<str>> {
        let site = state.group.site();
        let has_door = |name: &&Arc<str>| doors_of(state, name).any(|door| Some(door.site()) == site);
        state.connections.keys().filter(has_door).chain(state.ledgers.keys()).cloned().collect()
    }
}

/// The doors for which a connection gets records.
pub fn doors_of<'a>(state: &'a State, connection: &'a str) -> impl Iterator<Item = &'a DeviceId> {
    let devices = gets_records(state, connection).then_some(&state.devices).into_iter().flatten();
    devices.filter(move |(_, known)| known.device.connection.as_deref() == Some(connection)).map(|(id, _)| id)
}

/// Whether the door opens for the records that Spalla writes to another system.
pub fn has_door(state: &State, door: &DeviceId) -> bool {
    state.devices.get(door).and_then(|known| known.device.connection.as_deref()).is_some_and(|name| gets_records(state, name))
}

fn gets_records(state: &State, connection: &str) -> bool {
    state.connections.get(connection).is_some_and(|connection| connection.access.is_some())
}
