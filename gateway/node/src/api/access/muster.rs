//! The roll call of a site after an evacuation: everybody who may be inside, and the marks of the fire wardens.

use super::emergencies::in_force;
use crate::api::{App, Routes, pagination, propose_and_apply};
use crate::auth::Principal;
use crate::effects::messenger::Route;
use crate::gravest_emergency;
use crate::ingress::log_offset::offset_between;
use spalla_api::access::muster::{
    FinishRollCall, LabelRollCall, ListNotReached, ListRollCalls, MarkInRollCall, MarkRequest, MusterArea, MusterDoor, MusterLinks,
    MusterList, MusterMark, MusterMessage, MusterPerson, MusterTotals, NotReachedPerson, RollCallChanged, RollCallSummary, ShowRollCall,
};
use spalla_api::names::tell_apart;
use spalla_api::search_text::folded;
use spalla_api::{ApiError, Data, Page, Read, Time};
use spalla_consensus::GroupRef;
use spalla_engine::command::{MusterCommand, NewMark};
use spalla_engine::core::log_offset::log_time_at;
use spalla_engine::core::permission::Place;
use spalla_engine::emergencies::muster;
use spalla_engine::emergencies::queries::{Missed, RollCallList};
use spalla_engine::emergencies::roll_call::Entry;
use spalla_engine::state::muster::{MarkState, NotSeen};
use spalla_engine::state::reach::Channel;
use spalla_engine::{Accepted, Command};
use spalla_shared::freshness::Freshness;
use spalla_shared::id::{Actor, DeviceId, GroupId, PersonId, SiteId};
use spalla_shared::resource::Area;
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;

/// People in one response. More than in other lists, because wardens keep the whole list on their phones.
const PEOPLE_LEN_MAX: usize = 5_000;
/// People who are sought, in the summary of one roll call.
const NAMES_MAX: usize = 3;
/// The `state` that undoes a mark.
const UNDONE: &str = "none";

pub fn routes() -> Routes {
    Routes::default().serve(summaries).serve(show).serve(not_reached).serve(mark).serve(label).serve(finish)
}

async fn summaries(app: App, principal: Principal, _: ListRollCalls) -> Result<Data<Vec<RollCallSummary>>, ApiError> {
    let viewed = principal.sites(&app.group.state().read(), Verb::View);
    let mut data = Vec::new();
    for (site, emergency) in gravest_emergency::by_site(in_force(&app)) {
        let Ok(group) = app.loaded_group(&GroupId::of_site(&site)) else { continue };
        if !viewed.contains(Some(&site)) {
            continue;
        }
        let roll_call = read_roll_call(&app, &group, &site);
        if !emergency.has_roll_call && roll_call.started_at.is_none() {
            continue;
        }
        let totals = totals(&roll_call.entries);
        let mut sought = roll_call.entries;
        if totals.needs_help + totals.missing > 0 {
            tell_apart(sought.iter_mut().map(|entry| (&mut entry.name, entry.person.as_str())));
        }
        sought.retain(|entry| matches!(state_of(entry), Some(MarkState::NeedsHelp | MarkState::Missing)));
        sought.sort_by_key(state_of);
        let mesh = app.group.state().read();
        let names = sought.into_iter().take(NAMES_MAX).map(|entry| MusterPerson { phone: None, ..row(&mesh, entry) }).collect();
        data.push(RollCallSummary { site, people: totals.people, safe: totals.safe, sought: totals.needs_help + totals.missing, names });
    }
    Ok(Data { data })
}

async fn show(app: App, principal: Principal, ShowRollCall { site, query }: ShowRollCall) -> Result<Read<MusterList>, ApiError> {
    if let Some(unknown) = query.state.as_deref().filter(|state| *state != "open" && MarkState::parse(state).is_none()) {
        let known = MarkState::ALL.map(MarkState::as_str).join(", ");
        return Err(ApiError::invalid(format!("invalid `state` `{unknown}`; use {known} or open")));
    }
    if let Some(unknown) = query.only.as_deref().filter(|only| *only != "not-reached" && !only.starts_with("area:")) {
        return Err(ApiError::invalid(format!("invalid `only` `{unknown}`; use not-reached or area:TITLE")));
    }
    let site = SiteId::new(site);
    let may_mark = principal.decide(&app.group.state().read(), Verb::Muster, &Place::Site(site.clone())).is_ok();
    let Read { data: mut list, freshness } = whole_list(&app, &site).or_else(|error| list_of_mesh(&app, &site).ok_or(error))?;
    let matching = list.people.into_iter().filter(|person| query.matches(person));
    let people = matching
        .map(|person| (position(&person.name, &person.id), MusterPerson { phone: person.phone.filter(|_| may_mark), ..person }))
        .collect();
    (list.people, list.next) =
        pagination::cut(people, query.after.as_deref(), query.limit.unwrap_or(PEOPLE_LEN_MAX).clamp(1, PEOPLE_LEN_MAX))?;
    list.may_mark = may_mark && !list.is_without_marks;
    Ok(Read { data: list, freshness })
}

/// Everybody on the roll call, with their phone numbers.
pub(super) fn whole_list(app: &App, site: &SiteId) -> Result<Read<MusterList>, ApiError> {
    let site = site.clone();
    let group = app.local_group(&GroupId::of_site(&site))?;
    let is_updated = crate::legacy::roll_calls_have_reports(&group.state().read());
    let can_send_links = has_channel(app) && is_updated;
    let isolated = app.group.state_freshness().stale;
    let roll_call = read_roll_call(app, &group, &site);
    let (mut people, totals) = list(&app.group.state().read(), roll_call.entries);
    for person in &mut people {
        person.not_reached = roll_call.missed.get(person.id.as_str()).map(|missed| missed.reason.into());
    }
    let message = roll_call.message.map(|message| {
        let overlooked = u32::try_from(roll_call.missed.len() - message.not_reached.len()).unwrap_or(u32::MAX);
        MusterMessage {
            at: message.at.into(),
            recipients: message.recipients.saturating_add(overlooked),
            reached: message.reached,
            to_everybody: message.is_to_everybody,
            is_drill: message.is_drill,
        }
    });
    let doors_offline_since = group.state().read().doors_offline_since(&site).map(Time);
    let data = MusterList {
        site: site.to_string(),
        started_at: roll_call.started_at.map(Time),
        last_finished_at: roll_call.last_finished_at.map(Time),
        may_mark: false,
        is_without_marks: false,
        isolated,
        doors_offline_since,
        areas: areas(&people),
        people,
        next: None,
        totals,
        message,
        is_message_missing: roll_call.is_message_missing,
        links: roll_call.links.map(|sent| MusterLinks { at: sent.at.into(), recipients: sent.recipients, reached: sent.reached }),
        can_send_links,
        is_drill: is_updated.then_some(roll_call.is_drill),
    };
    Ok(Read { data, freshness: app.site_freshness(&group) })
}

/// Whether a message can reach anybody.
pub(super) fn has_channel(app: &App) -> bool {
    let ways = app.messenger.ways(&app.group, Route::ALL);
    [Channel::Mail, Channel::Text, Channel::Chat].into_iter().any(|channel| ways.offers(channel))
        || app.group.state().read().has_push_devices()
}

/// `group`: that of the site.
fn read_roll_call(app: &App, group: &GroupRef, site: &SiteId) -> RollCallList {
    let of_site = group.state().read().site_roll_call(site);
    let now = group.now();
    let offset = offset_between(group, &app.group);
    app.group.state().read().roll_call_list(of_site, now, offset)
}

/// For a gateway without a replica of the building, whose own gateway may have burnt. `None`: there is no such building.
fn list_of_mesh(app: &App, site: &SiteId) -> Option<Read<MusterList>> {
    let freshness = app.group.state_freshness();
    let mesh = app.group.state().read();
    if !mesh.has_incarnation_of(site) {
        return None;
    }
    let (people, totals) = list(&mesh, mesh.people_at(site));
    let data =
        MusterList { site: site.to_string(), is_without_marks: true, isolated: freshness.stale, people, totals, ..MusterList::default() };
    Some(Read { data, freshness: Freshness { stale: true, ..freshness } })
}

/// The row of one person, also if they have left. Thousands ask for theirs at once, so it does not build the list. `None`: nothing is
/// known about them, as after their erasure.
pub(in crate::api) fn own_row(app: &App, site: &SiteId, person: &PersonId) -> Result<Option<MusterPerson>, ApiError> {
    let group = app.local_group(&GroupId::of_site(site))?;
    let of_site = group.state().read().site_roll_call_of(site, person);
    let offset = offset_between(&group, &app.group);
    let mesh = app.group.state().read();
    Ok(mesh.roll_call_entry(of_site, person, offset).map(|entry| row(&mesh, entry)))
}

async fn not_reached(app: App, _: Principal, ListNotReached { site, query }: ListNotReached) -> Result<Page<NotReachedPerson>, ApiError> {
    let site = SiteId::new(site);
    let group = app.local_group(&GroupId::of_site(&site))?;
    let mut roll_call = read_roll_call(&app, &group, &site);
    roll_call.entries.retain(|entry| !roll_call.missed.contains_key(entry.person.as_str()));
    let reached = roll_call.entries.iter_mut().map(|entry| (&mut entry.name, entry.person.as_str()));
    tell_apart(roll_call.missed.iter_mut().map(|(person, missed)| (&mut missed.name, person.as_str())).chain(reached));
    let missed = roll_call.missed.into_iter().map(|(person, Missed { name, reason })| {
        (position(&name, &person), NotReachedPerson { id: person.to_string(), name, reason: reason.into() })
    });
    let people = missed.collect();
    pagination::whole_by_default(&app, people, query.limit, query.after.as_deref())
}

/// Everybody who may be at the site, by name.
pub(crate) fn people_at(mesh: &spalla_engine::State, site: &SiteId) -> Vec<MusterPerson> {
    let people = list(mesh, mesh.people_at(site)).0;
    people.into_iter().map(|person| MusterPerson { phone: None, ..person }).collect()
}

/// The rows, sorted by name, and the totals.
fn list(mesh: &spalla_engine::State, entries: Vec<Entry>) -> (Vec<MusterPerson>, MusterTotals) {
    let totals = totals(&entries);
    let areas = areas_by_door(mesh);
    let mut people: Vec<MusterPerson> = entries.into_iter().map(|entry| row(mesh, entry)).collect();
    for person in &mut people {
        person.area = person.door.as_ref().and_then(|door| areas.get(door.id.as_str())).map(|area| area.shown_title());
    }
    tell_apart(people.iter_mut().map(|person| (&mut person.name, person.id.as_str())));
    people.sort_by_cached_key(|person| position(&person.name, &person.id));
    (people, totals)
}

fn state_of(entry: &Entry) -> Option<MarkState> {
    entry.mark.as_ref()?.state
}

fn totals(entries: &[Entry]) -> MusterTotals {
    let count = |state| entries.iter().filter(|entry| state_of(entry) == state).count();
    MusterTotals {
        people: entries.len(),
        open: count(None),
        safe: count(Some(MarkState::Safe)),
        needs_help: count(Some(MarkState::NeedsHelp)),
        missing: count(Some(MarkState::Missing)),
    }
}

/// The smallest area of each door, which says most about where somebody is.
fn areas_by_door(mesh: &spalla_engine::State) -> BTreeMap<&str, &Area> {
    let mut areas: Vec<&Area> = mesh.all_areas().collect();
    areas.sort_by_key(|area| area.doors.len());
    let mut by_door = BTreeMap::new();
    for area in areas {
        for door in &area.doors {
            by_door.entry(door.as_str()).or_insert(area);
        }
    }
    by_door
}

fn areas(people: &[MusterPerson]) -> Vec<MusterArea> {
    let mut found = BTreeMap::new();
    for person in people {
        let Some(title) = &person.area else { continue };
        let area = found.entry(title).or_insert_with(|| MusterArea { title: title.clone(), people: 0, safe: 0 });
        area.people += 1;
        area.safe += usize::from(person.mark.as_ref().is_some_and(|mark| mark.state == MarkState::Safe.as_str()));
    }
    found.into_values().collect()
}

/// A tab sorts before every letter and the space, so `Anna` comes before `Anna Berg`.
fn position(name: &str, id: &str) -> String {
    format!("{}\t{id}", folded(name))
}

fn row(mesh: &spalla_engine::State, entry: Entry) -> MusterPerson {
    let mark = entry.mark.and_then(|mark| {
        let by_name = if mark.by == Actor::user(&entry.person) { entry.name.clone() } else { mark_author(mesh, &mark.by) };
        Some(MusterMark { state: mark.state?.as_str().into(), by: mark.by.to_string(), by_name, at: mark.at.into() })
    });
    MusterPerson {
        id: entry.person.to_string(),
        name: mesh
            .distinct_name(&entry.person)
            .filter(|_| mesh.known_name(&entry.person) == Some(entry.name.as_str()))
            .unwrap_or(entry.name),
        phone: entry.phone.as_deref().map(str::to_owned),
        kind: entry.kind.as_str().into(),
        company: entry.company.as_deref().map(str::to_owned),
        host: entry.host.map(|host| mesh.person_name(&host)),
        door: entry.device.map(|device| door(mesh, &device)),
        area: None,
        since: entry.since.map(Time),
        has_left: entry.has_left,
        mark,
        not_reached: None,
    }
}

pub(super) fn mark_author(mesh: &spalla_engine::State, by: &Actor) -> String {
    match by.as_str().split_once(':') {
        Some(("user", person)) => mesh.person_name(person),
        Some(("device", device)) => door(mesh, &DeviceId::new(device)).title,
        _ => by.to_string(),
    }
}

/// The door that a reader opens, or the device itself.
fn door(mesh: &spalla_engine::State, device: &DeviceId) -> MusterDoor {
    let opens = mesh.door_opened_by(device).unwrap_or(device);
    let title = mesh.device_title(opens);
    MusterDoor { id: opens.to_string(), title: title.unwrap_or(opens.as_str()).to_owned() }
}

async fn mark(app: App, principal: Principal, MarkInRollCall { site, body }: MarkInRollCall) -> Result<Data<RollCallChanged>, ApiError> {
    let group = app.local_group(&GroupId::of_site(&SiteId::new(&*site)))?;
    let now = group.now();
    let wall_now = group.time_of_day().now;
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
    let is_known = crate::legacy::roll_calls_have_reports(&app.local_group(&GroupId::of_site(&id))?.state().read());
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

    fn at(minute: i64) -> Timestamp {
        Timestamp(minute * 60_000)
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
