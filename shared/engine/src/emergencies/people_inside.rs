//! Who is at a site, as doors and reception know it. Both the mesh group and the group of the site see people pass.

use crate::State;
use crate::core::log_offset::LogOffset;
use crate::core::permission::is_only_kiosk;
use crate::state::presence::LastSeen;
use crate::state::shared_map::SharedMap;
use crate::state::visit::Visit;
use spalla_shared::id::{CredentialId, DeviceId, InstanceId, PersonId, SiteId};
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

const RECENT_MS: u64 = 7 * 24 * 60 * 60 * 1000;

/// What one group knows about the people at a site.
#[derive(Default)]
pub struct Known {
    /// The last passage of each person, at any site.
    pub seen: SharedMap<PersonId, LastSeen>,
    /// Visits at this site, by the person in `seen`.
    pub visits: BTreeMap<PersonId, Arc<Visit>>,
    /// Doors of other access control systems, which can admit a visitor who has checked out.
    pub system_doors: BTreeSet<DeviceId>,
    /// Employees who may be inside although no door has seen them there.
    pub unrecorded: BTreeSet<PersonId>,
}

/// The guest may have come in without checking in.
pub fn is_due(visit: &Visit, now: Timestamp) -> bool {
    !visit.state.has_ended() && visit.from.is_some_and(|from| from <= now) && visit.until.is_none_or(|until| now <= until)
}

/// The id under which the visitor is on the roll call.
pub fn person_of_visit(state: &State, id: &InstanceId, visit: &Visit) -> PersonId {
    let credential = visit.credential.as_ref().and_then(|id| state.credentials.get(&CredentialId::new(id)));
    let holder = visit.journey.as_ref().map(|journey| &journey.visitor_id).or(credential.map(|credential| &credential.holder));
    holder.cloned().unwrap_or_else(|| PersonId::from(format!("visit:{id}")))
}

impl Known {
    pub fn of(state: &State, site: &SiteId) -> Self {
        Self::new(state, state.presence.clone(), Self::visits_at(state, site, |_| true))
    }

    /// Only what is about this person.
    pub fn of_person(state: &State, site: &SiteId, person: &PersonId) -> Self {
        let seen = state.presence.get(person).map(|seen| (person.clone(), seen.clone()));
        Self::new(state, seen.into_iter().collect(), Self::visits_at(state, site, |other| other == person))
    }

    fn new(state: &State, seen: SharedMap<PersonId, LastSeen>, visits: BTreeMap<PersonId, Arc<Visit>>) -> Self {
        let doors = visits.keys().filter_map(|visitor| state.devices.get(&seen.get(visitor)?.device));
        let system_doors = doors.filter(|door| door.device.connection.is_some()).map(|door| door.device.id.clone()).collect();
        Self { seen, visits, system_doors, unrecorded: BTreeSet::new() }
    }

    fn visits_at(state: &State, site: &SiteId, is_wanted: impl Fn(&PersonId) -> bool) -> BTreeMap<PersonId, Arc<Visit>> {
        // Older visits neither put anybody on the list nor give a name to a mark.
        let is_recent = |visit: &Visit| !visit.state.has_ended() || state.time_of_day().since(visit.changed_at) < RECENT_MS;
        let of_site = state.visits.shared().filter(|(_, visit)| visit.site.as_ref() == Some(site) && is_recent(visit));
        let mut visits: Vec<(PersonId, &Arc<Visit>)> =
            of_site.map(|(id, visit)| (person_of_visit(state, id, visit), visit)).filter(|(person, _)| is_wanted(person)).collect();
        // If somebody visits again, the visit counts for which they are here, else the one that is due, else the last one.
        visits.sort_by_key(|(_, visit)| (visit.state.is_present(), is_due(visit, state.time_of_day()), visit.changed_at));
        visits.into_iter().map(|(person, visit)| (person, in_log_time(state, visit))).collect()
    }

    /// Adds what the site group knows to what the mesh group knows. Passages then have the time of the site's log. `offset`: from that log to
    /// the one of the mesh.
    pub fn merge(mut self, mut other: Self, offset: LogOffset) -> Self {
        for (person, seen) in &mut self.seen {
            *seen = last_passage(seen, other.seen.remove(person), offset);
        }
        self.seen.extend(other.seen);
        // The arrivals that flows record are compared with exits. The later time keeps the visitor on the list.
        for visit in self.visits.values_mut().filter(|visit| visit.journey.is_none() && visit.state.is_present()) {
            Arc::make_mut(visit).arrived_at = visit.arrived_at.map(|at| at.max(offset.convert_back_with_drift(at)));
        }
        self.visits.extend(other.visits);
        self.system_doors.extend(other.system_doors);
        self
    }

    /// Whoever no door has ever seen may be inside, unless the building records who comes and goes, and its staff have used its doors
    /// before the alarm.
    pub fn add_unrecorded_staff(&mut self, mesh: &State, site: &SiteId, alarm_at: Timestamp) {
        let has_seen_staff = self.seen.iter().any(|(person, seen)| seen.site == *site && seen.at < alarm_at && mesh.has_person(person));
        if has_seen_staff && mesh.records_presence(site) {
            return;
        }
        let unseen = mesh.active_people().filter(|person| !self.seen.contains_key(&person.id) && !is_only_kiosk(mesh, &person.id));
        self.unrecorded = unseen.map(|person| person.id.clone()).collect();
    }

    /// Where the person was seen last, if that was on the way in at `site`.
    pub fn inside(&self, person: &str, site: &SiteId) -> Option<&LastSeen> {
        let seen = self.seen.get(person).filter(|seen| seen.inside && seen.site == *site)?;
        let is_let_in = |visit: &Visit| self.system_doors.contains(&seen.device) && visit.is_overtaken_by(seen);
        // A visitor who has passed only the barrier is not in the building.
        let is_absent =
            self.visits.get(person).is_some_and(|visit| visit.journey.is_some() && !visit.state.is_present() && !is_let_in(visit));
        (!is_absent).then_some(seen)
    }

    /// Whether a visitor has arrived and was not seen anywhere else since.
    fn is_visitor_here(&self, person: &str, visit: &Visit, site: &SiteId) -> bool {
        let has_moved = |seen: &LastSeen| seen.site != *site || !seen.inside;
        let moved_at = self.seen.get(person).filter(|seen| has_moved(seen)).map(|seen| seen.at);
        visit.state.is_present() && (visit.journey.is_some() || moved_at.is_none_or(|at| Some(at) < visit.arrived_at))
    }

    /// People whose last passage was out of the building, at `since` or later.
    pub fn exits_since(&self, site: &SiteId, since: Timestamp) -> impl Iterator<Item = &PersonId> {
        self.seen.iter().filter(move |(_, seen)| !seen.inside && seen.site == *site && since <= seen.at).map(|(person, _)| person)
    }

    /// People whose last passage was inwards, and visitors who have arrived. Each person once.
    pub fn people_at(&self, site: &SiteId) -> impl Iterator<Item = &PersonId> {
        let inside = self.seen.keys().filter(|person| self.inside(person, site).is_some());
        let is_only_visitor =
            |person: &str, visit: &Visit| self.inside(person, site).is_none() && self.is_visitor_here(person, visit, site);
        let visitors = self.visits.iter().filter(move |(person, visit)| is_only_visitor(person, visit)).map(|(person, _)| person);
        inside.chain(visitors)
    }
}

/// A visit has times of day, but the passages and marks with which its movements are compared have the time of the log.
fn in_log_time(state: &State, visit: &Arc<Visit>) -> Arc<Visit> {
    let mut visit = visit.clone();
    if state.civil_clock.lead_ms > 0 {
        Arc::make_mut(&mut visit).map_movements(|at| state.civil_clock.log_time(at));
    }
    visit
}

/// If the order of the two is in doubt, the person counts as inside, and as having entered at the later time.
fn last_passage(of_mesh: &LastSeen, of_site: Option<LastSeen>, offset: LogOffset) -> LastSeen {
    let converted = LastSeen { at: offset.convert_passage_back(of_mesh), offset_ms: 0, ..of_mesh.clone() };
    let Some(of_site) = of_site else { return converted };
    let is_site_later = if of_site.inside == of_mesh.inside && of_site.site == of_mesh.site {
        // With equal times, the mesh group has a copy.
        of_mesh.at == of_site.at || converted.at < of_site.at
    } else {
        let times_of_mesh = [of_mesh.at, converted.at, offset.significant().convert_back(of_mesh.converted_at())];
        let is_earlier = |at: &Timestamp| *at < of_site.at;
        if of_site.inside { times_of_mesh.iter().any(is_earlier) } else { times_of_mesh.iter().all(is_earlier) }
    };
    if is_site_later { of_site } else { converted }
}
