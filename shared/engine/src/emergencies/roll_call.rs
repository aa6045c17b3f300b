//! Who is on the roll call of a site, and which of their marks still count.

use super::people_inside::Known;
use crate::state::State;
use crate::state::journey::StepKind;
use crate::state::muster::{Mark, MarkState, RollCall};
use crate::state::presence::LastSeen;
use crate::state::visit::{Visit, VisitState};
use spalla_shared::id::{DeviceId, PersonId, SiteId};
use spalla_shared::time::Timestamp;
use std::collections::BTreeSet;
use std::sync::Arc;

/// One person on a roll call.
pub struct Entry {
    pub person: PersonId,
    pub name: String,
    pub kind: PersonKind,
    pub phone: Option<Arc<str>>,
    pub company: Option<Arc<str>>,
    /// The id of a visitor's host.
    pub host: Option<PersonId>,
    /// Where the person came in, or went out if they have left.
    pub device: Option<DeviceId>,
    /// The time of that passage, or else of a visitor's arrival.
    pub since: Option<Timestamp>,
    pub has_left: bool,
    /// `None` also if the person came in again after the mark.
    pub mark: Option<Mark>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PersonKind {
    Visitor,
    Employee,
    Other,
}

impl PersonKind {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Visitor => "visitor",
            Self::Employee => "employee",
            Self::Other => "other",
        }
    }
}

/// Everybody who may be inside, has a mark, or is in `left`: those who have left since the alarm.
pub(super) fn list_entries(mesh: &State, site: &SiteId, roll_call: &RollCall, known: &Known, left: &BTreeSet<PersonId>) -> Vec<Entry> {
    let marked = roll_call.marks.iter().filter(|(_, mark)| mark.state.is_some()).map(|(person, _)| person);
    let all: BTreeSet<&PersonId> = known.people_at(site).chain(&known.unrecorded).chain(marked).chain(left).collect();
    let entries = all.into_iter().map(|person| {
        let visit = known.visits.get(person).map(AsRef::as_ref);
        let employee = mesh.person(person);
        let inside = known.inside(person, site);
        let is_signed_out = visit.is_some_and(|visit| matches!(visit.state, VisitState::Gone | VisitState::Away));
        let has_left = left.contains(person) || (is_signed_out && inside.is_none());
        let exit = known.seen.get(person).filter(|seen| !visit.is_some_and(|visit| is_sign_out(seen, visit)));
        let passage = if has_left { exit } else { inside };
        let newest_mark = roll_call.marks.get(person);
        let phone = visit.and_then(|visit| visit.visitor.phone.as_ref()).or_else(|| employee?.contact.get("phone"));
        Entry {
            person: person.clone(),
            name: name_of(mesh, person, visit, newest_mark),
            kind: match (visit, employee) {
                (Some(_), _) => PersonKind::Visitor,
                (None, Some(_)) => PersonKind::Employee,
                (None, None) => PersonKind::Other,
            },
            // A calendar may have put an e-mail address there.
            phone: phone.filter(|phone| !phone.contains('@')).cloned(),
            company: visit.and_then(|visit| visit.visitor.company.clone()),
            host: visit.and_then(|visit| visit.host.clone()),
            device: passage.map(|seen| seen.device.clone()),
            since: passage.map(|seen| seen.at).or(visit.and_then(last_arrival)),
            has_left,
            mark: newest_mark.filter(|mark| still_counts(mark, inside, visit)).cloned(),
        }
    });
    entries.collect()
}

/// The first name that the visit, the person or the mark has, or else the id.
pub(super) fn name_of(mesh: &State, person: &str, visit: Option<&Visit>, mark: Option<&Mark>) -> String {
    let names = [visit.map(|visit| &*visit.visitor.name), mesh.known_name(person), mark.and_then(|mark| mark.name.as_deref())];
    names.into_iter().flatten().find(|name| !name.is_empty()).unwrap_or(person).to_owned()
}

/// Whoever came in again after the mark has to be found again. A call for help stays.
fn still_counts(mark: &Mark, inside: Option<&LastSeen>, visit: Option<&Visit>) -> bool {
    let present = visit.filter(|visit| visit.state.is_present());
    let came_at = inside.map(|seen| seen.at).max(present.and_then(|visit| visit.journey.as_ref()?.moved_at));
    mark.state == Some(MarkState::NeedsHelp) || came_at.is_none_or(|at| at <= mark.at)
}

/// Whether `seen` has the time at which a visitor was signed out, and not that of a passage through its door.
fn is_sign_out(seen: &LastSeen, visit: &Visit) -> bool {
    let steps = visit.journey.iter().flat_map(|journey| &journey.steps);
    let last_exit = steps.rev().find(|step| matches!(step.kind, StepKind::CheckedOut | StepKind::Left));
    !seen.inside && visit.left_at == Some(seen.at) && last_exit.is_none_or(|step| !step.by.as_str().starts_with("device:"))
}

/// `arrived_at` stays that of the first check-in.
fn last_arrival(visit: &Visit) -> Option<Timestamp> {
    visit.journey.as_ref().filter(|_| visit.state.is_present()).and_then(|journey| journey.moved_at).or(visit.arrived_at)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::core::log_offset::LogOffset;
    use crate::state::journey::{Journey, Pass, Step};
    use serde_json::json;
    use spalla_shared::id::{Actor, GroupId};

    const SITE: &str = "hq";

    fn at(minute: i64) -> Timestamp {
        Timestamp(minute * 60_000)
    }

    fn seen(site: &str, inside: bool, minute: i64) -> LastSeen {
        LastSeen { inside, site: site.into(), zone: None, device: DeviceId::new(format!("{site}/door")), at: at(minute), offset_ms: 0 }
    }

    fn names(known: Known, roll_call: &RollCall) -> Vec<String> {
        let mesh = State::new(GroupId::mesh());
        let entries = list_entries(&mesh, &SITE.into(), roll_call, &known, &BTreeSet::new());
        let state = |entry: &Entry| entry.mark.as_ref().and_then(|mark| mark.state).map_or("open", MarkState::as_str);
        entries.iter().map(|entry| format!("{} {}", entry.name, state(entry))).collect()
    }

    fn known(seen: &[(&str, LastSeen)]) -> Known {
        Known { seen: seen.iter().map(|(person, seen)| ((*person).into(), seen.clone())).collect(), ..Known::default() }
    }

    fn marked(person: &str, state: Option<MarkState>, minute: i64) -> (PersonId, Mark) {
        (person.into(), Mark { id: "1".into(), state, name: None, by: Actor::user("gus"), at: at(minute) })
    }

    #[test]
    fn the_newest_passage_of_both_groups_decides_who_is_inside() {
        let mesh = known(&[("anna", seen("hq", true, 1)), ("ben", seen("hq", true, 5)), ("cem", seen("plant", true, 1))]);
        let site = known(&[("anna", seen("hq", false, 2)), ("ben", seen("hq", false, 4)), ("dora", seen("hq", true, 3))]);
        assert_eq!(names(mesh.merge(site, LogOffset::default()), &RollCall::default()), ["ben open", "dora open"]);
    }

    #[test]
    fn whoever_has_entered_last_is_on_the_list_whichever_log_is_ahead() {
        for (mesh_ahead, site_ahead) in [(0, 0), (60, 0), (0, 60), (60, 60)] {
            let of_mesh = |site, inside, minute| seen(site, inside, minute + mesh_ahead);
            let of_site = |inside, minute| seen(SITE, inside, minute + site_ahead);
            let mesh = known(&[("anna", of_mesh("hq", false, 1)), ("ben", of_mesh("plant", true, 1)), ("cem", of_mesh("hq", true, 3))]);
            let site =
                known(&[("anna", of_site(true, 2)), ("ben", of_site(true, 2)), ("cem", of_site(false, 2)), ("dora", of_site(false, 2))]);
            let all = mesh.merge(site, LogOffset::of_times(at(site_ahead), at(mesh_ahead)));
            assert_eq!(
                names(all, &RollCall::default()),
                ["anna open", "ben open", "cem open"],
                "{mesh_ahead} and {site_ahead} minutes ahead"
            );
        }
    }

    #[test]
    fn a_marked_person_stays_on_the_list_until_they_come_in_again() {
        let marks = [marked("anna", Some(MarkState::Safe), 3), marked("ben", Some(MarkState::Safe), 3), marked("cem", None, 3)];
        let roll_call = RollCall { marks: marks.into(), ..RollCall::default() };
        let all = known(&[("anna", seen("hq", false, 4)), ("ben", seen("hq", true, 4)), ("cem", seen("hq", false, 1))]);
        assert_eq!(names(all, &roll_call), ["anna safe", "ben open"]);
    }

    #[test]
    fn an_entry_that_the_mesh_has_recorded_ends_only_earlier_marks_whichever_log_is_ahead() {
        let log = |lead: i64, minute: i64| if lead == 0 { minute } else { lead + minute * 9 / 10 };
        for (mesh_lead, site_lead) in [(0, 0), (600, 0), (0, 600)] {
            for (now, before) in [40, 300].into_iter().flat_map(|now| [None, Some(false), Some(true)].map(|before| (now, before))) {
                for (marked_at, expected) in [(10, "anna open"), (30, "anna safe")] {
                    let mesh = known(&[("anna", seen(SITE, true, log(mesh_lead, 20)))]);
                    let site = known(before.map(|inside| ("anna", seen(SITE, inside, log(site_lead, 0)))).as_slice());
                    let all = mesh.merge(site, LogOffset::of_times(at(log(site_lead, now)), at(log(mesh_lead, now))));
                    let marks = [marked("anna", Some(MarkState::Safe), log(site_lead, marked_at))].into();
                    let shown = names(all, &RollCall { marks, ..RollCall::default() });
                    assert_eq!(shown, [expected], "{mesh_lead} {site_lead} {now} {before:?}");
                }
            }
        }
    }

    #[test]
    fn an_arrival_and_an_exit_in_the_mesh_keep_their_order_while_the_log_of_the_site_is_ahead() {
        for (exit, expected) in [(10, 1), (30, 0)] {
            let visit = Visit { state: VisitState::Inside, arrived_at: Some(at(20)), ..Visit::new(at(0)) };
            let mesh = Known { visits: [("vera".into(), Arc::new(visit))].into(), ..known(&[("vera", seen(SITE, false, exit))]) };
            let all = mesh.merge(Known::default(), LogOffset::of_times(at(640), at(40)));
            assert_eq!(names(all, &RollCall::default()).len(), expected, "{exit}");
        }
    }

    #[test]
    fn a_call_for_help_outlasts_an_entry() {
        let roll_call = RollCall { marks: [marked("ben", Some(MarkState::NeedsHelp), 3)].into(), ..RollCall::default() };
        assert_eq!(names(known(&[("ben", seen("hq", true, 4))]), &roll_call), ["ben needs-help"]);
    }

    #[test]
    fn a_visitor_is_on_the_list_from_the_arrival_until_the_exit() {
        let visit = |state, arrived: Option<i64>| {
            let visit = json!({ "state": state, "site": SITE, "visitor": { "name": "", "company": null, "email": null, "phone": null, "plate": null },
                "host": null, "room": null, "from": null, "until": null, "credential": null, "created_at": 0, "arrived_at": arrived.map(at), "left_at": null,
                "changed_at": 0, "remove_at": 0 });
            serde_json::from_value::<Visit>(visit).unwrap()
        };
        let visits = [
            ("expected", visit("expected", None)),
            ("waiting", visit("waiting", Some(2))),
            ("left", visit("inside", Some(2))),
            ("again", visit("inside", Some(6))),
        ];
        let visits = visits.into_iter().map(|(person, visit)| (PersonId::from(person), Arc::new(visit))).collect();
        let known = Known { visits, ..known(&[("left", seen("hq", false, 5)), ("again", seen("hq", false, 5))]) };
        assert_eq!(names(known, &RollCall::default()), ["again open", "waiting open"]);
    }

    #[test]
    fn a_visitor_whom_another_system_lets_in_after_the_check_out_is_on_the_list() {
        for state in [VisitState::Gone, VisitState::Away] {
            for (minute, barrier, expected) in [(6, "hq/barrier", 1), (4, "hq/barrier", 0), (6, "hq/door", 0)] {
                let journey = Journey { pass: Some(Pass { barriers: vec![barrier.into()], ..Pass::default() }), ..Journey::default() };
                let visit = Visit { state, left_at: Some(at(5)), journey: Some(Box::new(journey)), ..Visit::new(at(0)) };
                let mut known = known(&[("vera", seen("hq", true, minute))]);
                known.visits.insert("vera".into(), Arc::new(visit));
                known.system_doors.insert("hq/door".into());
                assert_eq!(names(known, &RollCall::default()).len(), expected, "{state:?} {minute} {barrier}");
            }
        }
    }

    #[test]
    fn a_visitor_who_is_checked_in_again_is_inside_since_then() {
        let journey = Some(Box::new(Journey { moved_at: Some(at(7)), ..Journey::default() }));
        let visit = Visit { state: VisitState::Inside, arrived_at: Some(at(1)), journey, ..Visit::new(at(0)) };
        let known = Known { visits: [("vera".into(), Arc::new(visit))].into(), ..known(&[("vera", seen("hq", false, 5))]) };
        let people = list_entries(&State::new(GroupId::mesh()), &SITE.into(), &RollCall::default(), &known, &BTreeSet::new());
        assert_eq!(people[0].since, Some(at(7)));
    }

    #[test]
    fn a_sign_out_is_shown_as_no_passage() {
        let mesh = State::new(GroupId::mesh());
        for (by, has_door) in [(Actor::user("rita"), false), (Actor::system(), false), (Actor::device(&DeviceId::new("hq/door")), true)] {
            let journey = Journey { steps: vec![Step::new(StepKind::CheckedOut, at(5), by.clone())], ..Journey::default() };
            let visit = Visit { state: VisitState::Gone, left_at: Some(at(5)), journey: Some(Box::new(journey)), ..Visit::new(at(0)) };
            let known = Known { visits: [("vera".into(), Arc::new(visit))].into(), ..known(&[("vera", seen("hq", false, 5))]) };
            let people = list_entries(&mesh, &SITE.into(), &RollCall::default(), &known, &["vera".into()].into());
            assert_eq!((people[0].has_left, people[0].device.is_some()), (true, has_door), "{by}");
        }
    }
}
