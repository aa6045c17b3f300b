//! Whether the readers through which people enter at a door can read a card. In doubt, they can.

use crate::people::badges::lookup;
use crate::state::State;
use spalla_shared::card_format::CardFormats;
use spalla_shared::id::DeviceId;
use spalla_shared::resource::{Badge, BadgeKind, BadgeState, Device, Direction};
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;

/// The card formats of each door, for a question about one instant.
pub struct DoorFormats<'a> {
    state: &'a State,
    by_door: BTreeMap<&'a DeviceId, Vec<&'a CardFormats>>,
}

impl<'a> DoorFormats<'a> {
    pub fn of(state: &'a State) -> Self {
        let mut readers: BTreeMap<&'a DeviceId, Vec<&'a Device>> = BTreeMap::new();
        for device in state.all_devices() {
            if let Some(door) = &device.opens {
                readers.entry(door).or_default().push(device);
            }
        }
        let by_door = readers.into_iter().map(|(door, own)| (door, formats(state, &entries(state, door, &own)))).collect();
        Self { state, by_door }
    }

    /// Whether the person has valid cards, of which the door can read none, and nothing else that opens it.
    pub fn shut_out(&self, person: &str, door: &DeviceId, at: Timestamp) -> bool {
        let Some(formats) = self.by_door.get(door).filter(|formats| !formats.is_empty()) else { return false };
        let has_spare = lookup::spare_of(self.state, person, at).is_some();
        let opens_alone = |badge: &Badge| match badge.kind() {
            BadgeKind::Card => badge.spare || !has_spare,
            BadgeKind::Plate => true,
            BadgeKind::Pin => badge.alone,
        };
        let mut badges = lookup::of_person(self.state, person);
        badges.retain(|(_, badge)| badge.state_at(at) == BadgeState::Active && opens_alone(badge));
        !badges.is_empty() && badges.iter().all(|(_, badge)| formats.iter().all(|format| rules_out(format, badge)))
    }
}

/// Those of the door's readers that are not for leaving.
pub(super) fn entries<'a>(state: &State, door: &DeviceId, readers: &[&'a Device]) -> Vec<&'a Device> {
    let of_door = state.device(door).and_then(|door| door.direction);
    readers.iter().copied().filter(|reader| reader.direction.or(of_door) != Some(Direction::Out)).collect()
}

/// Beside a reader with a format of its own, one without is for codes or plates. Empty: any card can be read.
pub(super) fn formats<'a>(state: &'a State, readers: &[&Device]) -> Vec<&'a CardFormats> {
    let has_own_formats = readers.iter().any(|reader| reader.card_format.is_some());
    let for_cards = readers.iter().filter(|reader| reader.card_format.is_some() || !has_own_formats);
    for_cards.filter_map(|reader| lookup::format_of(state, &reader.id)).collect()
}

pub(super) fn rules_out(format: &CardFormats, badge: &Badge) -> bool {
    badge.card.as_deref().is_some_and(|card| format.rules_out(card))
}
