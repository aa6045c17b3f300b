//! What keeps a visitor out whatever the flow of the visit does: the hours, heads and papers of its kind, and the restrictions of a declared
//! person whose address the visitor gives. The check-in, the doors and the pages ask the same functions.

use super::hours::{self, Hours};
use crate::Rejection;
use crate::core::schedules;
use crate::doors::{blocks, restrictions};
use crate::state::State;
use crate::state::block::Block;
use crate::state::journey::Journey;
use crate::state::visit::Visit;
use spalla_shared::field::FieldType;
use spalla_shared::id::{DeviceId, PersonId};
use spalla_shared::resource::KindOfVisit;
use spalla_shared::time::{DAY_MS, Timestamp};
use spalla_shared::value::Value;
use std::collections::BTreeSet;

/// Periods of a visit and of its schedule that are compared: two for each of its days.
const PERIODS_MAX: u64 = 2 * hours::DAYS_MAX + 2;

/// Why a visitor cannot be checked in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Obstacle {
    Closed,
    Full,
    Papers,
}

impl Obstacle {
    const ALL: [Self; 3] = [Self::Closed, Self::Full, Self::Papers];

    /// Also the reason of a denial at a door.
    pub fn code(self) -> &'static str {
        match self {
            Self::Closed => "no-visiting-hours",
            Self::Full => "no-place-free",
            Self::Papers => "no-valid-papers",
        }
    }

    fn message(self) -> &'static str {
        match self {
            Self::Closed => "there are no visiting hours during this visit; choose another time",
            Self::Full => "as many visitors are there as this kind of visit allows; one of them has to check out first",
            Self::Papers => "a paper that this kind of visit needs is missing or has expired; enter it in its register first",
        }
    }

    /// The one that a command was rejected for.
    pub fn of_message(message: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|obstacle| obstacle.message() == message)
    }
}

impl From<Obstacle> for Rejection {
    fn from(obstacle: Obstacle) -> Self {
        Self::new("conflict", obstacle.message())
    }
}

/// `state`: that of the building, which has the papers.
pub fn obstacle(state: &State, visit: &Visit, now: Timestamp) -> Option<Obstacle> {
    match kind_of(state, visit) {
        Err(obstacle) => Some(obstacle),
        Ok(None) => None,
        Ok(Some(_)) if next_opening(state, visit, now).is_none() => Some(Obstacle::Closed),
        Ok(Some(_)) if missing_paper(state, visit, now).is_some() => Some(Obstacle::Papers),
        Ok(Some(_)) => is_full(state, visit).then_some(Obstacle::Full),
    }
}

/// As [`obstacle`], for pages and for security: only what would keep the visitor out when they come, or keeps them out now.
pub fn current_obstacle(state: &State, visit: &Visit, now: Timestamp) -> Option<Obstacle> {
    let at = now.max(visit.start());
    obstacle(state, visit, at).filter(|obstacle| match obstacle {
        Obstacle::Papers => true,
        // The check-in of a visitor who is late moves the end.
        Obstacle::Closed => visit.until > Some(now),
        Obstacle::Full => !visit.state.is_present() && at == now,
    })
}

/// The first instant from `now` on at which the booked time and the visiting hours both let the visitor in.
pub fn next_opening(state: &State, visit: &Visit, now: Timestamp) -> Option<Timestamp> {
    let schedule = kind_of(state, visit).ok()?.and_then(|kind| kind.schedule.as_deref().zip(visit.site.as_ref()));
    let early_ms = visit.journey.as_ref().and_then(|journey| journey.pass.as_ref()).map_or(0, |pass| pass.early_ms);
    let hours = Hours::of(state, visit);
    let mut at = now;
    for _ in 0..PERIODS_MAX {
        let (start, _) = hours.period(at)?;
        at = at.max(Timestamp(start.millis().saturating_sub_unsigned(early_ms)));
        match schedule {
            Some((schedule, site)) if !schedules::is_on(state, schedule, site, at) => {
                at = schedules::next_change(state, schedule, site, at)?
            }
            _ => return Some(at),
        }
    }
    None
}

/// The booked time without what lies before the first visiting hours in it, and after the last. `None`: there are none, or they differ by day.
pub fn within_visiting_hours(state: &State, visit: &Visit) -> Option<(Timestamp, Timestamp)> {
    let (schedule, site) = kind_of(state, visit).ok()??.schedule.as_deref().zip(visit.site.as_ref())?;
    let hours = Hours::of(state, visit);
    let mut openings = Vec::new();
    let mut at = visit.start();
    for _ in 0..PERIODS_MAX {
        let Some(start) = next_opening(state, visit, at) else { break };
        let (booked_start, booked_end) = hours.period(start)?;
        at = schedules::next_change(state, schedule, site, start).map_or(booked_end, |closing| closing.min(booked_end));
        if booked_start < at {
            openings.push((start.max(booked_start), at));
        }
    }
    let from = openings.first()?.0;
    let until = openings.last()?.1;
    // For a daily visit, the two also stand for the hours of each day.
    let zone = hours::time_zone(state, visit).rules;
    let of_day = |at: Timestamp| zone.to_wall(at).0.rem_euclid(DAY_MS.cast_signed());
    let fits_each_day = openings.iter().all(|(start, end)| [of_day(from), of_day(*start), of_day(*end), of_day(until)].is_sorted());
    (fits_each_day || !visit.journey.as_ref()?.is_daily).then_some((from, until))
}

/// Why the pass does not let the visitor through this door at a time of the visit. The number of heads is not known ahead, so it is left out.
pub(crate) fn denial(state: &State, visit: &Visit, door: &DeviceId, at: Timestamp) -> Option<&'static str> {
    if let Some(restriction) = restrictions::find(state, &state.people_with_address_of(visit), door, at) {
        return Some(restriction.reason());
    }
    let obstacle = match kind_of(state, visit) {
        Err(obstacle) => obstacle,
        // The visitor parks before the hours begin.
        Ok(Some(_)) if is_barrier(visit, door) => return None,
        Ok(Some(_)) if next_opening(state, visit, at) != Some(at) => Obstacle::Closed,
        Ok(Some(_)) if missing_paper(state, visit, at).is_some() => Obstacle::Papers,
        Ok(_) => return None,
    };
    Some(obstacle.code())
}

pub(super) fn is_barrier(visit: &Visit, door: &DeviceId) -> bool {
    let pass = visit.journey.as_ref().and_then(|journey| journey.pass.as_ref());
    pass.is_some_and(|pass| pass.barriers.contains(door) && !pass.entrances.contains(door) && !pass.rooms.contains(door))
}

/// Whether the other visitors who are in the building have taken all places.
pub(super) fn is_full(state: &State, visit: &Visit) -> bool {
    let Some((kind, journey)) = kind_of(state, visit).ok().flatten().zip(visit.journey.as_deref()) else { return false };
    let Some(heads) = kind.heads else { return false };
    let field = kind.heads_per.as_deref().and_then(|name| kind.field(name));
    let place = |journey: &Journey| field.map(|field| field.search_form(journey.values.get(&field.name).unwrap_or(&Value::Null)));
    let own = place(journey);
    let present = state.open_journeys().filter(|(_, other, _)| other.state.is_present() && other.site == visit.site);
    let alike = present.map(|(.., other)| other).filter(|other| other.visit_kind == journey.visit_kind && place(other) == own);
    let others: BTreeSet<&PersonId> = alike.map(|other| &other.visitor_id).filter(|id| **id != journey.visitor_id).collect();
    others.len() >= heads as usize
}

/// The first paper that is missing, or over on the day of `at`: the titles of its register and its field.
pub fn missing_paper(state: &State, visit: &Visit, at: Timestamp) -> Option<String> {
    let kind = kind_of(state, visit).ok()??;
    let today = hours::time_zone(state, visit).rules.to_wall(at).to_iso8601();
    kind.paper_fields().find_map(|(name, field)| {
        let Some(register) = state.registers.get(name) else { return Some(name.to_owned()) };
        let key = register.field(&register.key)?;
        let given = if key.kind == FieldType::Email { visit.visitor.email.clone() } else { Some(visit.visitor.name.clone()) };
        let given = given.map_or(Value::Null, Value::String);
        let form = key.search_form(&given);
        // The entry of a process may not be approved yet.
        let mut entries = state.entries_of(name).map(|(_, entry)| entry).filter(|entry| entry.site == visit.site && entry.run.is_none());
        let own = entries.find(|entry| entry.search.contains(&form) && key.compare(entry.value(&key.name), &given).is_eq());
        let is_valid = own.and_then(|entry| entry.value(field).as_str()).is_some_and(|last_day| Some(last_day) >= today.get(..10));
        (!is_valid).then(|| format!("{}: {}", register.label(), register.field(field).map_or(field, |field| field.label())))
    })
}

/// A block of the visitor, or of a declared person whose address they give.
pub fn block<'a>(state: &'a State, visit: &Visit) -> Option<&'a Block> {
    let declared = state.people_with_address_of(visit).into_iter().map(|person| &person.id);
    visit.journey.iter().map(|journey| &journey.visitor_id).chain(declared).find_map(|id| blocks::find(state, Some(id), None))
}

/// Whether the visitor has given the address of somebody who is kept out at each entrance of the pass.
pub fn is_kept_out(state: &State, visit: &Visit, at: Timestamp) -> bool {
    let Some(pass) = visit.journey.as_ref().and_then(|journey| journey.pass.as_ref()) else { return false };
    let doors = if pass.entrances.is_empty() { &pass.rooms } else { &pass.entrances };
    let people = state.people_with_address_of(visit);
    !doors.is_empty() && doors.iter().all(|door| restrictions::find(state, &people, door, at).is_some())
}

/// A kind that this group does not know lets no one in.
fn kind_of<'a>(state: &'a State, visit: &Visit) -> Result<Option<&'a KindOfVisit>, Obstacle> {
    let name = visit.journey.as_ref().and_then(|journey| journey.visit_kind.as_deref());
    name.map(|name| state.visit_kind(name).ok_or(Obstacle::Closed)).transpose()
}
