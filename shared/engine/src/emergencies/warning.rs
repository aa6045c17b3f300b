//! What an evacuation adds to the roll call: who has left since the alarm, and whom the message has missed.
//!
//! Times are compared in the log of the site. `offset` is from that log to the one of the mesh group.

use super::people_inside::Known;
use crate::State;
use crate::core::log_offset::{LogOffset, SKEW_MAX_MS};

use crate::emergencies::evacuation::{evacuations, inside_at_alarm};
use crate::emergencies::muster::IDLE_MAX_MS;
use crate::state::muster::{EvacuationMessage, RollCall};
use crate::state::provenance::{Departure, departures};
use spalla_shared::id::{PersonId, SiteId};
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

/// The reason for somebody on the roll call who was no recipient.
const NOT_KNOWN: &str = "not-known";

fn alarm_at(mesh: &State, site: &SiteId, released_since: Option<Timestamp>, offset: LogOffset) -> Option<Timestamp> {
    released_since.into_iter().chain(evacuations(mesh).remove(site).map(|since| offset.significant().convert_back(since))).min()
}

/// People who were in the building at the alarm or since, and are no longer. The evacuation waits for them, so the roll call keeps them.
pub(super) fn left_since_alarm(
    mesh: &State,
    known: &Known,
    site: &SiteId,
    released_since: Option<Timestamp>,
    offset: LogOffset,
) -> BTreeSet<PersonId> {
    let Some(alarm_at) = alarm_at(mesh, site, released_since, offset) else { return BTreeSet::new() };
    let mut people = inside_at_alarm(mesh, site);
    people.extend(known.exits_since(site, alarm_at).cloned());
    for person in known.people_at(site) {
        people.remove(person);
    }
    people
}

/// What the roll call of a site shows about the evacuation message.
pub(super) struct Warning<'a> {
    /// The newest one of either group, unless it belongs to an earlier emergency or to a roll call that is finished.
    pub message: Option<&'a EvacuationMessage>,
    /// There is an emergency, and no message about it has reached anybody.
    pub is_missing: bool,
}

impl<'a> Warning<'a> {
    /// `of_site`: the roll call in the group of the site.
    pub fn of(
        mesh: &'a State,
        of_site: &'a RollCall,
        site: &SiteId,
        released_since: Option<Timestamp>,
        now: Timestamp,
        offset: LogOffset,
    ) -> Self {
        let began = alarm_at(mesh, site, released_since, offset);
        let of_mesh = mesh.roll_call.messages.get(site).map(|sent| (offset.significant().convert_back(sent.at), sent));
        let newest = of_mesh.into_iter().chain(of_site.messages.get(site).map(|sent| (sent.at, sent))).max_by_key(|(at, _)| *at);
        // A lockdown sends no message, and must not show that of the fire before it.
        let from = began.or(of_site.safe_from);
        let sent = newest.filter(|(at, _)| now.since(*at) <= IDLE_MAX_MS && from.is_none_or(|from| from <= at.plus(SKEW_MAX_MS)));
        let message = sent.filter(|(at, _)| of_site.last_finished_at.is_none_or(|finished| finished < *at)).map(|(_, sent)| sent);
        let has_failed = message.is_some_and(|message| message.recipients > 0 && message.reached == 0);
        Self { message, is_missing: has_failed || began.is_some() && sent.is_none() }
    }

    /// Whom the message has not reached, with the reason: recipients, and people at the site who were none.
    pub fn missed(&self, mesh: &State, known: &Known, site: &SiteId) -> BTreeMap<PersonId, &'static str> {
        let Some(message) = self.message else { return BTreeMap::new() };
        let is_later = |departure: &Departure| departure.at.is_some_and(|at| message.at < at);
        let was_staff = |person: &str| mesh.people.contains_key(person) && departures(mesh, person).iter().all(is_later);
        let is_sent = |person: &str| message.sent_to.contains(person) || message.is_to_everybody && was_staff(person);
        let mut missed: BTreeMap<PersonId, &'static str> =
            known.people_at(site).filter(|person| !is_sent(person)).map(|person| (person.clone(), NOT_KNOWN)).collect();
        missed.extend(message.not_reached.iter().map(|(person, reason)| (person.clone(), reason.as_str())));
        missed
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::muster::NotReached;
    use crate::state::visit::{Visit, VisitState};
    use spalla_shared::id::GroupId;

    const SENT_AT: Timestamp = Timestamp(100_000);

    fn mesh_with_message() -> State {
        let (not_reached, sent_to) = ([("cem".into(), NotReached::NoAddress)].into(), ["anna".into()].into());
        let message =
            EvacuationMessage { at: SENT_AT, recipients: 2, reached: 1, is_to_everybody: false, not_reached, sent_to, is_drill: false };
        let mut mesh = State::new(GroupId::mesh());
        mesh.roll_call.messages.insert("hq".into(), message);
        mesh
    }

    #[test]
    fn the_message_of_an_earlier_fire_does_not_count() {
        let mesh = mesh_with_message();
        for (site, released_since, finished_at, expected) in [
            ("hq", Some(99_000), None, (true, false)),
            ("hq", Some(200_000), None, (false, true)),
            ("hq", Some(99_000), Some(150_000), (false, false)),
            ("hq", None, None, (true, false)),
            ("plant", Some(99_000), None, (false, true)),
            ("plant", None, None, (false, false)),
        ] {
            for lead in [0, 3_600_000, -3_600_000] {
                let at = |millis: i64| Timestamp(millis + lead);
                let offset = LogOffset::of_times(at(0), Timestamp(0));
                let roll_call = RollCall { last_finished_at: finished_at.map(at), ..RollCall::default() };
                let warning = Warning::of(&mesh, &roll_call, &site.into(), released_since.map(at), at(300_000), offset);
                assert_eq!((warning.message.is_some(), warning.is_missing), expected, "{site} {released_since:?} {finished_at:?} {lead}");
            }
        }
    }

    #[test]
    fn a_later_lockdown_does_not_show_the_message_of_a_fire() {
        let mesh = mesh_with_message();
        for (emergency_since, is_shown) in [(99_000, true), (200_000, false)] {
            let roll_call = RollCall { safe_from: Some(Timestamp(emergency_since)), ..RollCall::default() };
            let warning = Warning::of(&mesh, &roll_call, &"hq".into(), None, Timestamp(300_000), LogOffset::default());
            assert_eq!((warning.message.is_some(), warning.is_missing), (is_shown, false), "{emergency_since}");
        }
    }

    #[test]
    fn somebody_inside_who_was_no_recipient_is_named() {
        let (mesh, roll_call, site) = (mesh_with_message(), RollCall::default(), SiteId::new("hq"));
        let inside = |name: &str| (PersonId::from(name), Visit { state: VisitState::Inside, ..Visit::new(Timestamp(0)) }.into());
        let known = Known { visits: ["anna", "ben", "cem"].map(inside).into(), ..Known::default() };
        let missed = Warning::of(&mesh, &roll_call, &site, None, SENT_AT, LogOffset::default()).missed(&mesh, &known, &site);
        assert_eq!(missed, BTreeMap::from([(PersonId::from("ben"), NOT_KNOWN), (PersonId::from("cem"), "no-address")]));
    }
}
