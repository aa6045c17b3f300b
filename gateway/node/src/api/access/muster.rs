//! The roll call of a site after an evacuation: everybody who may be inside, and the marks of the fire wardens.
//!
//! ```text
//! mesh group: last passages, visits -----------------------------.
//! site group: marks, and the same while the mesh is unreachable --+--> one row for each person
//! ```

use super::evacuation::{Warning, left_since_alarm, released_since};
use crate::api::{App, Routes, pagination, propose_and_apply};
use crate::auth::Principal;
use crate::ingress::log_offset::{LogOffset, log_time_at};
use crate::visits::people_inside::Known;
use crate::visits::person_name;
use spalla_api::access::muster::{
    FinishRollCall, LabelRollCall, ListNotReached, MarkInRollCall, MarkRequest, MusterDoor, MusterLinks, MusterList, MusterMark,
    MusterMessage, MusterPerson, MusterTotals, NotReachedPerson, RollCallChanged, ShowRollCall,
};
use spalla_api::search_text::folded;
use spalla_api::{ApiError, Data, Page, Read, Time};
use spalla_broker::clock::wall_now;
use spalla_consensus::GroupRef;
use spalla_engine::command::{MusterCommand, NewMark};
use spalla_engine::core::permission::Place;
use spalla_engine::emergencies::muster;
use spalla_engine::state::journey::StepKind;
use spalla_engine::state::muster::{Mark, MarkState, NotSeen, RollCall};
use spalla_engine::state::presence::LastSeen;
use spalla_engine::state::visit::{Visit, VisitState};
use spalla_engine::{Accepted, Command};
use spalla_shared::freshness::Freshness;
use spalla_shared::id::{Actor, DeviceId, GroupId, SiteId};
use spalla_shared::semantics::DOORS;
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;
use std::sync::Arc;

/// People in one response. More than in other lists, because wardens keep the whole list on their phones.
const PEOPLE_LEN_MAX: usize = 5_000;
/// The `state` that undoes a mark.
const UNDONE: &str = "none";

pub fn routes() -> Routes {
    Routes::default().serve(show).serve(not_reached).serve(mark).serve(label).serve(finish)
}

async fn show(app: App, principal: Principal, ShowRollCall { site, query }: ShowRollCall) -> Result<Read<MusterList>, ApiError> {
    if let Some(unknown) = query.state.as_deref().filter(|state| *state != "open" && MarkState::parse(state).is_none()) {
        let known = MarkState::ALL.map(MarkState::as_str).join(", ");
        return Err(ApiError::invalid(format!("invalid `state` `{unknown}`; use {known} or open")));
    }
    let site = SiteId::new(site);
    let may_mark = principal.decide(&app.group.state().read(), Verb::Approve, &Place::Site(site.clone())).is_ok();
    let Read { data: mut list, freshness } = whole_list(&app, &site).or_else(|error| list_of_mesh(&app, &site).ok_or(error))?;
    let matching = list.people.into_iter().filter(|person| query.matches(person));
    let people = matching.map(|person| (position(&person), MusterPerson { phone: person.phone.filter(|_| may_mark), ..person })).collect();
    (list.people, list.next) =
        pagination::cut(people, query.after.as_deref(), query.limit.unwrap_or(PEOPLE_LEN_MAX).clamp(1, PEOPLE_LEN_MAX))?;
    list.may_mark = may_mark && !list.is_without_marks && !principal.is_responder();
    Ok(Read { data: list, freshness })
}

/// Everybody on the roll call, with their phone numbers.
pub(super) fn whole_list(app: &App, site: &SiteId) -> Result<Read<MusterList>, ApiError> {
    let site = site.clone();
    let group = app.local_group(&GroupId::of_site(&site))?;
    let is_updated = group.state().read().semantics >= DOORS;
    let can_send_links = app.members.mail.in_force().is_some() && is_updated;
    let isolated = app.group.state_freshness().stale;
    // One lock at a time.
    let (roll_call, local, released_since) = {
        let state = group.state().read();
        (state.roll_call.clone(), Known::of(&state, &site), released_since(&state))
    };
    let (now, offset) = (group.now(), LogOffset::between(&group, &app.group));
    let mesh = app.group.state().read();
    let (known, warning) =
        (Known::of(&mesh, &site).merge(local, offset), Warning::of(&mesh, &roll_call, &site, released_since, now, offset));
    let missed = warning.missed(&mesh, &known, &site);
    let left = left_since_alarm(&mesh, &known, &site, released_since, offset);
    let (mut people, totals) = list(&mesh, &site, &roll_call, known, &left);
    for person in &mut people {
        person.not_reached = missed.get(person.id.as_str()).map(|reason| (*reason).into());
    }
    let is_message_missing = warning.is_missing;
    let message = warning.message.map(|message| MusterMessage {
        at: message.at.into(),
        recipients: message.recipients.saturating_add(u32::try_from(missed.len() - message.not_reached.len()).unwrap_or(u32::MAX)),
        reached: message.reached,
        to_everybody: message.is_to_everybody,
        is_drill: message.is_drill,
    });
    drop(mesh);
    let doors_offline_since = doors_offline_since(&group.state().read(), &site).map(Time);
    let data = MusterList {
        site: site.to_string(),
        started_at: roll_call.started_at.map(Time),
        last_finished_at: roll_call.last_finished_at.filter(|at| Some(*at) >= released_since).map(Time),
        may_mark: false,
        is_without_marks: false,
        isolated,
        doors_offline_since,
        people,
        next: None,
        totals,
        message,
        is_message_missing,
        links: roll_call.links.map(|sent| MusterLinks { at: sent.at.into(), recipients: sent.recipients, reached: sent.reached }),
        can_send_links,
        is_drill: is_updated.then_some(roll_call.drill_since.is_some()),
    };
    Ok(Read { data, freshness: app.site_freshness(&group) })
}

/// For a gateway without a replica of the building, whose own gateway may have burnt. `None`: there is no such building.
fn list_of_mesh(app: &App, site: &SiteId) -> Option<Read<MusterList>> {
    let freshness = app.group.state_freshness();
    let mesh = app.group.state().read();
    mesh.roster.incarnations.get(site)?;
    let (people, totals) = list(&mesh, site, &RollCall::default(), Known::of(&mesh, site), &BTreeSet::new());
    let data =
        MusterList { site: site.to_string(), is_without_marks: true, isolated: freshness.stale, people, totals, ..MusterList::default() };
    Some(Read { data, freshness: Freshness { stale: true, ..freshness } })
}

/// The beginning of the longest outage among the devices that report passages.
fn doors_offline_since(state: &spalla_engine::State, site: &SiteId) -> Option<Timestamp> {
    let offline = state.devices_at(site).filter(|known| known.attached.is_none());
    let at_doors = offline.filter(|known| {
        let reports = |name: &str| {
            let profile = state.profiles.get(&known.device.profile);
            profile.is_some_and(|profile| profile.capabilities.iter().any(|capability| capability.events.contains_key(name)))
        };
        known.device.opens.is_some() || reports("admitted") || reports("passed")
    });
    at_doors.filter_map(|known| Some(known.outage.as_ref()?.since)).min()
}

/// The row of one person, also if they have left. Thousands ask for theirs at once, so it does not build the list. `None`: nothing is
/// known about them, as after their erasure.
pub(super) fn own_row(app: &App, site: &SiteId, person: &Arc<str>) -> Result<Option<MusterPerson>, ApiError> {
    let group = app.local_group(&GroupId::of_site(site))?;
    // One lock at a time.
    let (mark, local) = {
        let state = group.state().read();
        (state.roll_call.marks.get(person).cloned(), Known::of_person(&state, site, person))
    };
    let offset = LogOffset::between(&group, &app.group);
    let mesh = app.group.state().read();
    let known = Known::of_person(&mesh, site, person).merge(local, offset);
    if mark.is_none() && known.seen.is_empty() && known.visits.is_empty() && !mesh.people.contains_key(person) {
        return Ok(None);
    }
    let roll_call = RollCall { marks: mark.map(|mark| (person.clone(), mark)).into_iter().collect(), ..RollCall::default() };
    Ok(list(&mesh, site, &roll_call, known, &BTreeSet::from([person.clone()])).0.into_iter().next())
}

async fn not_reached(app: App, _: Principal, ListNotReached { site, query }: ListNotReached) -> Result<Page<NotReachedPerson>, ApiError> {
    let site = SiteId::new(site);
    let group = app.local_group(&GroupId::of_site(&site))?;
    // One lock at a time.
    let (roll_call, local, released_since) = {
        let state = group.state().read();
        (state.roll_call.clone(), Known::of(&state, &site), released_since(&state))
    };
    let (now, offset) = (group.now(), LogOffset::between(&group, &app.group));
    let mesh = app.group.state().read();
    let known = Known::of(&mesh, &site).merge(local, offset);
    let missed = Warning::of(&mesh, &roll_call, &site, released_since, now, offset).missed(&mesh, &known, &site);
    let people: Vec<(String, NotReachedPerson)> = missed
        .iter()
        .map(|(person, reason)| {
            let row = row(&mesh, person, None, known.visits.get(person).map(AsRef::as_ref), None, None);
            (position(&row), NotReachedPerson { id: row.id, name: row.name, reason: (*reason).into() })
        })
        .collect();
    drop(mesh);
    pagination::whole_by_default(&app, people, query.limit, query.after.as_deref())
}

/// Everybody who may be at the site, by name.
pub(crate) fn people_at(mesh: &spalla_engine::State, site: &SiteId) -> Vec<MusterPerson> {
    let people = list(mesh, site, &RollCall::default(), Known::of(mesh, site), &BTreeSet::new()).0;
    people.into_iter().map(|person| MusterPerson { phone: None, ..person }).collect()
}

/// The rows, sorted by name, and the totals. `left`: who has left since the alarm.
fn list(
    mesh: &spalla_engine::State,
    site: &SiteId,
    roll_call: &RollCall,
    known: Known,
    left: &BTreeSet<Arc<str>>,
) -> (Vec<MusterPerson>, MusterTotals) {
    let marked = roll_call.marks.iter().filter(|(_, mark)| mark.state.is_some()).map(|(person, _)| person);
    let all: BTreeSet<&Arc<str>> = known.people_at(site).chain(marked).chain(left).collect();
    let mut totals = MusterTotals { people: all.len(), ..MusterTotals::default() };
    let mut people: Vec<MusterPerson> = Vec::with_capacity(all.len());
    for person in all {
        let seen = known.inside(person, site);
        // Who came in again after the mark has to be found again. A call for help stays.
        let present = known.visits.get(person).filter(|visit| visit.state.is_present());
        let came_at = seen.map(|seen| seen.at).max(present.and_then(|visit| visit.journey.as_ref()?.moved_at));
        let mark =
            roll_call.marks.get(person).filter(|mark| mark.state == Some(MarkState::NeedsHelp) || came_at.is_none_or(|at| at <= mark.at));
        match mark.and_then(|mark| mark.state) {
            None => totals.open += 1,
            Some(MarkState::Safe) => totals.safe += 1,
            Some(MarkState::NeedsHelp) => totals.needs_help += 1,
            Some(MarkState::Missing) => totals.missing += 1,
        }
        let is_signed_out = known.visits.get(person).is_some_and(|visit| matches!(visit.state, VisitState::Gone | VisitState::Away));
        let has_left = left.contains(person) || (is_signed_out && seen.is_none());
        let exit = known.seen.get(person).filter(|seen| !known.visits.get(person).is_some_and(|visit| is_sign_out(seen, visit)));
        let seen = if has_left { exit } else { seen };
        people.push(MusterPerson {
            has_left,
            ..row(mesh, person, seen, known.visits.get(person).map(AsRef::as_ref), roll_call.marks.get(person), mark)
        });
    }
    people.sort_by_cached_key(position);
    (people, totals)
}

/// Whether `seen` has the time at which a visitor was signed out, and not that of a passage through its door.
fn is_sign_out(seen: &LastSeen, visit: &Visit) -> bool {
    let steps = visit.journey.iter().flat_map(|journey| &journey.steps);
    let last_exit = steps.rev().find(|step| matches!(step.kind, StepKind::CheckedOut | StepKind::Left));
    !seen.inside && visit.left_at == Some(seen.at) && last_exit.is_none_or(|step| !step.by.as_str().starts_with("device:"))
}

/// A tab sorts before every letter and the space, so `Anna` comes before `Anna Berg`.
fn position(person: &MusterPerson) -> String {
    format!("{}\t{}", folded(&person.name), person.id)
}

/// `newest` may be outdated; `mark` is what counts.
fn row(
    mesh: &spalla_engine::State,
    person: &Arc<str>,
    seen: Option<&LastSeen>,
    visit: Option<&Visit>,
    newest: Option<&Mark>,
    mark: Option<&Mark>,
) -> MusterPerson {
    let employee = mesh.people.get(person);
    let names = [
        visit.map(|visit| &visit.visitor.name),
        employee.map(|employee| &employee.name),
        newest.and_then(|mark| mark.name.as_ref()),
        Some(person),
    ];
    let kind = match (visit, employee) {
        (Some(_), _) => "visitor",
        (None, Some(_)) => "employee",
        (None, None) => "other",
    };
    let name = names.into_iter().flatten().find(|name| !name.is_empty()).map(ToString::to_string).unwrap_or_default();
    let phone = visit.and_then(|visit| visit.visitor.phone.as_ref()).or_else(|| employee?.contact.get("phone"));
    MusterPerson {
        id: person.to_string(),
        // A calendar may have put an e-mail address there.
        phone: phone.filter(|phone| !phone.contains('@')).map(ToString::to_string),
        kind: kind.into(),
        company: visit.and_then(|visit| visit.visitor.company.as_ref()).map(ToString::to_string),
        host: visit.and_then(|visit| visit.host.as_ref()).map(|host| person_name(mesh, host)),
        door: seen.map(|seen| door(mesh, &seen.device)),
        since: seen.map(|seen| seen.at).or(visit.and_then(last_arrival)).map(Time),
        has_left: false,
        mark: mark.and_then(|mark| {
            let by_name = if mark.by == Actor::user(person) { name.clone() } else { mark_author(mesh, &mark.by) };
            Some(MusterMark { state: mark.state?.as_str().into(), by: mark.by.to_string(), by_name, at: mark.at.into() })
        }),
        not_reached: None,
        name,
    }
}

/// `arrived_at` stays that of the first check-in.
fn last_arrival(visit: &Visit) -> Option<Timestamp> {
    visit.journey.as_ref().filter(|_| visit.state.is_present()).and_then(|journey| journey.moved_at).or(visit.arrived_at)
}

pub(super) fn mark_author(mesh: &spalla_engine::State, by: &Actor) -> String {
    match by.as_str().split_once(':') {
        Some(("user", person)) => person_name(mesh, person),
        Some(("device", device)) => door(mesh, &DeviceId::new(device)).title,
        _ => by.to_string(),
    }
}

/// The door that a reader opens, or the device itself.
fn door(mesh: &spalla_engine::State, device: &DeviceId) -> MusterDoor {
    let opens = mesh.devices.get(device).and_then(|reader| reader.device.opens.as_ref()).unwrap_or(device);
    let title = mesh.devices.get(opens).map(|door| &*door.device.title).filter(|title| !title.is_empty());
    MusterDoor { id: opens.to_string(), title: title.unwrap_or(opens.as_str()).to_owned() }
}

async fn mark(app: App, principal: Principal, MarkInRollCall { site, body }: MarkInRollCall) -> Result<Data<RollCallChanged>, ApiError> {
    let (now, wall_now) = (app.local_group(&GroupId::of_site(&SiteId::new(&*site)))?.now(), wall_now());
    let marks = body.marks.into_iter().map(|mark| new_mark(mark, wall_now, now)).collect::<Result<_, _>>()?;
    commit(&app, &site, MusterCommand::Mark { marks, by: principal.actor }).await
}

/// `now`: in the log of the site, which also has the passages and the other marks.
fn new_mark(request: MarkRequest, wall_now: Timestamp, now: Timestamp) -> Result<NewMark, ApiError> {
    let MarkRequest { id, person, name, state, at } = request;
    let id = id.unwrap_or_else(|| format!("{:032x}", rand::random::<u128>()));
    let given = |text: Option<String>| text.map(|text| text.trim().to_owned()).filter(|text| !text.is_empty());
    let (person, name) = (given(person), given(name));
    if person.is_none() && name.is_none() {
        return Err(ApiError::invalid(format!(
            "mark `{id}` does not name a person; send `person` (an `id` of the list), or `name` to add somebody"
        )));
    }
    let state = match MarkState::parse(&state) {
        None if state != UNDONE => {
            let known = MarkState::ALL.map(MarkState::as_str).join(", ");
            return Err(ApiError::invalid(format!("invalid `state` `{state}` in mark `{id}`; use {known} or {UNDONE}")));
        }
        state => state,
    };
    let at = at.map_or(Ok(now), |at| {
        let message = format!("invalid `at` `{at}` in mark `{id}`; use an RFC 3339 timestamp, e.g. 2026-11-23T09:00:00Z");
        Timestamp::parse_rfc3339(&at).map(|at| log_time_at(at, wall_now, now)).ok_or_else(|| ApiError::invalid(message))
    })?;
    let person = person.unwrap_or_else(|| format!("added:{id}"));
    Ok(NewMark { id: id.into(), person: person.into(), name: name.map(Into::into), state, at })
}

async fn label(app: App, principal: Principal, LabelRollCall { site, body }: LabelRollCall) -> Result<Data<RollCallChanged>, ApiError> {
    commit(&app, &site, MusterCommand::Label { is_drill: body.is_drill, by: principal.actor }).await
}

async fn finish(app: App, principal: Principal, FinishRollCall { site, body }: FinishRollCall) -> Result<Data<RollCallChanged>, ApiError> {
    let started_at = body.started_at;
    let message = || format!("invalid `started_at` `{started_at}`; use the value of GET /api/v1/muster/{site}");
    let started_at = Timestamp::parse_rfc3339(&started_at).ok_or_else(|| ApiError::invalid(message()))?;
    let id = SiteId::new(&*site);
    let list = whole_list(&app, &id)?.data;
    let unmarked = list.people.iter().filter(|person| person.mark.is_none());
    let people = unmarked.take(muster::MARKS_PER_COMMAND_MAX).map(|person| person.id.as_str().into()).collect();
    let is_known = app.local_group(&GroupId::of_site(&id))?.state().read().semantics >= DOORS;
    let not_seen = is_known.then(|| NotSeen { count: u32::try_from(list.totals.open).unwrap_or(u32::MAX), people });
    commit(&app, &site, MusterCommand::Finish { started_at, by: principal.actor, not_seen }).await
}

pub(super) async fn commit(app: &App, site: &str, command: MusterCommand) -> Result<Data<RollCallChanged>, ApiError> {
    let group: GroupRef = app.local_group(&GroupId::of_site(&SiteId::new(site)))?;
    muster::check_supported(&group.state().read())?;
    let (receipt, accepted) = propose_and_apply(&group, Command::Muster(command)).await?;
    Ok(Data { data: RollCallChanged { index: receipt.index, group: group.id().clone(), duplicate: accepted == Accepted::Duplicate } })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use spalla_engine::state::journey::{Journey, Pass, Step};

    const SITE: &str = "hq";

    fn at(minute: i64) -> Timestamp {
        Timestamp(minute * 60_000)
    }

    fn seen(site: &str, inside: bool, minute: i64) -> LastSeen {
        LastSeen { inside, site: site.into(), zone: None, device: DeviceId::new(format!("{site}/door")), at: at(minute), offset_ms: 0 }
    }

    fn names(known: Known, roll_call: &RollCall) -> Vec<String> {
        let mesh = spalla_engine::State::new(GroupId::mesh());
        let (people, totals) = list(&mesh, &SITE.into(), roll_call, known, &BTreeSet::new());
        assert_eq!(totals.people, totals.open + totals.safe + totals.needs_help + totals.missing);
        people.iter().map(|person| format!("{} {}", person.name, person.mark.as_ref().map_or("open", |mark| &mark.state))).collect()
    }

    fn known(seen: &[(&str, LastSeen)]) -> Known {
        Known { seen: seen.iter().map(|(person, seen)| ((*person).into(), seen.clone())).collect(), ..Known::default() }
    }

    fn marked(person: &str, state: Option<MarkState>, minute: i64) -> (Arc<str>, Mark) {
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
        let visits = visits.into_iter().map(|(person, visit)| (Arc::from(person), Arc::new(visit))).collect();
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
        let (people, _) = list(&spalla_engine::State::new(GroupId::mesh()), &SITE.into(), &RollCall::default(), known, &BTreeSet::new());
        assert_eq!(people[0].since, Some(Time(at(7))));
    }

    #[test]
    fn a_sign_out_is_shown_as_no_passage() {
        let mesh = spalla_engine::State::new(GroupId::mesh());
        for (by, has_door) in [(Actor::user("rita"), false), (Actor::system(), false), (Actor::device(&DeviceId::new("hq/door")), true)] {
            let journey = Journey { steps: vec![Step::new(StepKind::CheckedOut, at(5), by.clone())], ..Journey::default() };
            let visit = Visit { state: VisitState::Gone, left_at: Some(at(5)), journey: Some(Box::new(journey)), ..Visit::new(at(0)) };
            let known = Known { visits: [("vera".into(), Arc::new(visit))].into(), ..known(&[("vera", seen("hq", false, 5))]) };
            let (people, _) = list(&mesh, &SITE.into(), &RollCall::default(), known, &["vera".into()].into());
            assert_eq!((people[0].has_left, people[0].door.is_some()), (true, has_door), "{by}");
        }
    }

    #[test]
    fn a_mark_gets_the_same_time_in_a_log_that_is_ahead_however_late_it_arrives() {
        // The minute of its arrival by the clock and in the log, and that of the mark in the log.
        for (wall, log, expected) in [(1, 1, 1), (11, 11, 1), (1, 61, 61), (11, 70, 61), (0, 61, 61)] {
            let request = serde_json::from_value(json!({ "person": "anna", "state": "missing", "at": at(1).to_rfc3339() })).unwrap();
            assert_eq!(new_mark(request, at(wall), at(log)).unwrap().at, at(expected), "{wall} {log}");
        }
    }

    #[test]
    fn a_mark_names_somebody_and_a_state() {
        let read = |text: &str| new_mark(serde_json::from_str(text).unwrap(), at(1), at(1));
        let added = read(r#"{ "id": "7", "name": " Bob ", "state": "safe" }"#).unwrap();
        assert_eq!((&*added.person, added.name.as_deref(), added.at), ("added:7", Some("Bob"), at(1)));
        assert_eq!(read(r#"{ "person": "anna", "state": "none" }"#).unwrap().state, None);
        for wrong in
            [r#"{ "state": "safe" }"#, r#"{ "person": "anna", "state": "lost" }"#, r#"{ "person": "anna", "state": "safe", "at": "now" }"#]
        {
            assert!(read(wrong).is_err(), "{wrong}");
        }
    }
}
