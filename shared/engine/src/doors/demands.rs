//! What a door demands at a moment besides a right: the PIN of the holder, a second person, or both. Exits demand nothing.
//!
//! `identification` asks for the PIN, and `control` for the second person.

use super::rules::{self, view::View};
use crate::core::local_time;
use crate::core::schedules::Hours;
use crate::state::State;
use crate::state::gain::{Gain, GainKind, Named};
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::resource::{DemandTimes, Device};
use spalla_shared::time::Timestamp;

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Demanded {
    pub pin: bool,
    pub two_people: bool,
}

/// Whether whoever enters at `reader` types their PIN after the card.
pub(crate) fn asks_for_pin(state: &State, reader: &DeviceId, at: Timestamp) -> bool {
    let Some(reader) = state.device(reader) else { return false };
    reader.requires_pin || reader.opens.as_ref().is_some_and(|door| of_door(state, door, at).pin)
}

/// What the key `demands` of the door says. Like a denial, a demand does not pause on holidays, nor while its schedule has not reached this
/// building.
pub(crate) fn of_door(state: &State, door: &DeviceId, at: Timestamp) -> Demanded {
    let Some(device) = state.device(door) else { return Demanded::default() };
    let holds = |times: &DemandTimes| {
        let site = door.site();
        let wall = || local_time::of_site(state, &site).rules.to_wall(at);
        times.schedule.as_ref().is_none_or(|schedule| rules::is_scheduled(state, schedule, &site, true, wall()))
    };
    let [pin, two_people] = device.demands.each().map(|times| times.is_some_and(holds));
    Demanded { pin, two_people }
}

/// The doors that demand less at some time, because they, their schedule or their building change. `doors`: each as it is, if it is
/// declared, and as it will be.
pub(crate) fn weakened<'a>(views: [&View; 2], doors: impl Iterator<Item = (Option<&'a Device>, &'a Device)>) -> Vec<Gain> {
    let mut gains = Vec::new();
    for (known, door) in doors {
        let Some(known) = known else { continue };
        let is_weaker = |(old, new): (Option<&DemandTimes>, Option<&DemandTimes>)| {
            old.is_some_and(|old| !new.is_some_and(|new| still_holds(views, [old, new], &door.id.site())))
        };
        if known.demands.each().into_iter().zip(door.demands.each()).any(is_weaker) {
            gains.extend(Gain::new(GainKind::Demand, Named::Device(door.id.clone())).at([&door.id]));
        }
    }
    gains
}

fn still_holds([before, after]: [&View; 2], [old, new]: [&DemandTimes; 2], site: &SiteId) -> bool {
    let Some(new) = &new.schedule else { return true };
    let old = old.schedule.as_ref().and_then(|old| before.unlocked_hours(old, site));
    let (Some((old, old_zone)), Some((new, new_zone))) = (old, after.unlocked_hours(new, site)) else { return false };
    old_zone == new_zone && Hours { keeps_weekday: true, ..new }.contain(&Hours { keeps_weekday: true, ..old })
}
