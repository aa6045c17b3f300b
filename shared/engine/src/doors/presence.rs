//! Where people are: the last passage of each person, and who is inside the areas with an anti-passback rule.
//!
//! ```text
//! `doors::passage` ---------------> last passage per person, and per area and person
//! device event `presented` -------> anti-passback: allowed | warned (granted, and recorded in the audit trail) | denied
//!                          -------> door opened: counts as the entry until the passage is reported, or the door is closed again
//! SiteUnreachable, SiteCaughtUp --> which sites are unreachable: the passages of an area with doors there may be out of date
//! ```
//! Passages are ordered by their own time, because events of an isolated site arrive late.
//!
//! Anti-passback: a person who is inside an area cannot enter it again, so that two people cannot use one card. Only entries are denied. A
//! person can always leave, whatever the recorded state.

mod passage_time;

pub(crate) use passage_time::PassageTime;

use super::interlock;
use crate::Rejection;
use crate::command::{Accepted, AntiPassbackCommand, Reply};
use crate::core::context::ApplyContext;
use crate::core::relay::{self, Receivers};
use crate::state::State;
use crate::state::admission::Presentation;
use crate::state::changes::Topic;
use crate::state::credential::Credential;
use crate::state::presence::{AreaSnapshot, Evidence, LastSeen, Opening, Passage};
use crate::state::shared_map::SharedMap;
use spalla_shared::audit::AuditAction;
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::device::PASSED;
use spalla_shared::event::{Event, OwnEvent};
use spalla_shared::id::{Actor, AreaName, CredentialId, DeviceId, PersonId, SiteId};
use spalla_shared::resource::{AntiPassback, Area, Device, Direction, PassbackRule, WhenUnreachable};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Longest name of a person that is accepted from a device, bytes.
const NAME_LEN_MAX: usize = 256;
/// People recorded in a group, and in each area. Past the limit, a new person is not added to the group, and an alarm is raised; in an
/// area, the new person replaces the one whose last passage is the oldest, who can then enter again.
pub const PEOPLE_MAX: usize = 50_000;
/// People who left are removed each time the number of people reaches a multiple of this.
const SWEEP_EVERY: usize = 1024;
/// Time between two such alarms.
const LIST_FULL_INTERVAL_MS: u64 = 10 * 60 * 1000;
/// How long an exit is kept, so that an older passage that arrives late cannot put the person back inside.
pub(crate) const EXIT_RETENTION_MS: u64 = 24 * 60 * 60 * 1000;
/// A passage that is older when it is reported belongs to an earlier opening than the last one.
pub(crate) const PASSAGE_AGE_MAX_MS: u64 = 10_000;

/// Reason of a denial or warning: the person is already inside (or outside) the area.
pub const REASON_REPEATED: &str = "anti-passback";
/// Reason of a denial or warning: the area has doors at an unreachable site, so it is unknown who is inside.
pub const REASON_UNREACHABLE: &str = "anti-passback-unreachable";

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EntryCheck {
    Allowed,
    /// Granted, with the reason and the area in the audit trail.
    Warned(&'static str, AreaName),
    Denied(&'static str, AreaName),
}

/// Records where a person was seen. If the direction is unknown, the person stays inside or outside, as before.
pub(crate) fn record_last_seen(context: &mut ApplyContext, device: &DeviceId, person: &PersonId, inside: Option<bool>, time: PassageTime) {
    let now = context.now;
    let Some(known) = context.state.devices.get(device) else { return };
    // Whoever leaves a room is in the building, in a zone that the door does not tell.
    let leaves_room = inside == Some(false) && is_inner(context.state, &known.device);
    // A reader can open a door of another building, and the person is where the door is.
    let far_door =
        known.device.opens.as_ref().filter(|door| context.state.rules().locates_people_at_the_door() && door.site() != device.site());
    let device = &far_door.unwrap_or(device).clone();
    let zone = context.state.devices.get(device).and_then(|known| known.device.zone.clone());
    let (inside, zone) = if leaves_room { (Some(true), None) } else { (inside, zone) };
    let all = &mut context.state.presence;
    let last = all.get(person);
    if last.is_some_and(|last| !time.follows(last, &device.site(), now)) {
        return;
    }
    let Some(inside) = inside.or(last.map(|last| last.inside)) else { return };
    if all.len() % SWEEP_EVERY == SWEEP_EVERY - 1 || all.len() >= PEOPLE_MAX {
        all.retain(|_, person| person.inside || now < person.at.plus(EXIT_RETENTION_MS));
    }
    if all.len() < PEOPLE_MAX || all.contains_key(person) {
        let (at, offset_ms) = (time.reported, time.offset_ms());
        all.insert(person.clone(), LastSeen { inside, site: device.site(), zone, device: device.clone(), at, offset_ms });
    } else if inside {
        raise_list_full(context, device);
    }
}

/// Whether the device is an inner door, or opens one.
pub fn is_inner(state: &State, device: &Device) -> bool {
    device.inner || device.opens.as_ref().and_then(|door| state.devices.get(door)).is_some_and(|door| door.device.inner)
}

/// People who are missing from the list would not be searched for in an evacuation, so operators and the cloud must know.
fn raise_list_full(context: &mut ApplyContext, device: &DeviceId) {
    let now = context.now;
    if context.state.presence_full_at.is_some_and(|last| now.since(last) < LIST_FULL_INTERVAL_MS) {
        return;
    }
    context.state.presence_full_at = Some(now);
    let data = Value::object([("limit", Value::Int(PEOPLE_MAX as i64)), ("device", Value::from(device.as_str()))]);
    context.audit(Actor::system(), AuditAction::PresenceListFull, device.as_str(), data.clone());
    let alarm = context.new_event(OwnEvent::PresenceListFull, format!("/groups/{}/presence", context.state.group), None, data);
    relay::raise(context, alarm, Receivers::GroupAndCloud(OutboxClass::Alarm));
}

/// Counts the presentation as the entry into the areas of its door, until the passage is reported or the time is over.
pub(crate) fn await_entry(context: &mut ApplyContext, presentation: &Presentation, until: Timestamp) {
    let Some(person) = presentation.holder.as_ref().filter(|_| !presentation.is_exit()) else { return };
    let (now, door) = (context.now, &presentation.door);
    let areas: Vec<AreaName> = areas_with_rule(context.state, door).map(|(_, area)| area.name.clone()).collect();
    let openings = &mut context.state.anti_passback.openings;
    openings.retain(|opening| now < opening.until && !(opening.person == *person && opening.door == *door));
    let credential = CredentialId::new(presentation.medium());
    let of_area = |area| Opening { area, person: person.clone(), credential: credential.clone(), door: door.clone(), until };
    openings.extend(areas.into_iter().map(of_area));
}

pub(crate) fn direction_name(is_entry: bool) -> &'static str {
    if is_entry { "in" } else { "out" }
}

pub(crate) fn reports_passages(state: &State, door: &DeviceId, reader: &DeviceId) -> bool {
    let profile = |device: &DeviceId| state.profiles.get(&state.devices.get(device)?.device.profile);
    [door, reader].into_iter().filter_map(profile).any(|profile| profile.declares_event(PASSED))
}

/// The person has left `site` at `left_at`, whether or not a door has seen it. Their next entry is allowed.
pub(crate) fn record_absence(context: &mut ApplyContext, person: &PersonId, site: Option<&SiteId>, left_at: Timestamp) {
    let at = context.now;
    if let Some(seen) = context.state.presence.get_mut(person).filter(|seen| site.is_none_or(|site| seen.site == *site)) {
        // The mesh group may learn of it late, and a later entry that follows must still count.
        (seen.inside, seen.at) = (false, seen.at.max(left_at));
    }
    let passages = context.state.anti_passback.passages.values_mut().filter_map(|people| people.get_mut(person));
    passages.filter(|passage| passage.inside == Some(true)).for_each(|passage| *passage = Passage::new(None, at));
    context.changed(Topic::Areas);
}

/// The door did not open, so the person can use another one at once.
pub(crate) fn cancel_opening(context: &mut ApplyContext, door: &DeviceId, credential: &str) {
    let is_cancelled = |opening: &Opening| opening.door == *door && opening.credential.as_str() == credential;
    context.state.anti_passback.openings.retain(|opening| !is_cancelled(opening));
}

/// Records a passage for the areas of `door`.
pub(crate) fn record_in_areas(state: &mut State, door: &DeviceId, person: &PersonId, enters: bool, evidence: Evidence, time: PassageTime) {
    let is_in_doubt = evidence == Evidence::InDoubt;
    let passage = Passage { inside: Some(enters || is_in_doubt), at: time.reported, evidence };
    let State { areas, anti_passback, .. } = state;
    for area in areas.values().filter(|area| area.anti_passback.is_some() && area.doors.contains(door)) {
        let last = anti_passback.last_passage(&area.name, person);
        // By the clock of a device, a passage can be older than its grant.
        let tolerance_ms = if last.is_some_and(|last| last.is_in_doubt()) { PASSAGE_AGE_MAX_MS } else { 0 };
        if last.is_some_and(|last| last.at > time.reported.max(time.converted).plus(tolerance_ms)) {
            continue;
        }
        if is_in_doubt {
            // An unused grant does not undo a reported entry, and one for the way out puts no one inside.
            let changes_position = match last {
                Some(Passage { inside: Some(true), evidence, .. }) => evidence != Evidence::Reported,
                _ => enters,
            };
            if !changes_position {
                continue;
            }
        } else {
            anti_passback.openings.retain(|opening| opening.area != area.name || opening.person != *person);
        }
        update_passage(anti_passback.passages.entry(area.name.clone()).or_default(), person, passage);
    }
}

/// Sets the last passage of a person and returns the previous one.
fn update_passage(people: &mut SharedMap<PersonId, Passage>, person: &PersonId, passage: Passage) -> Option<Passage> {
    if people.len() % SWEEP_EVERY == SWEEP_EVERY - 1 || people.len() >= PEOPLE_MAX {
        people.retain(|_, known| known.inside == Some(true) || passage.at < known.at.plus(EXIT_RETENTION_MS));
    }
    if people.len() >= PEOPLE_MAX && !people.contains_key(person) {
        let oldest = people.iter().min_by_key(|(_, known)| known.at).map(|(person, _)| person.clone());
        oldest.map(|oldest| people.remove(&oldest));
    }
    people.insert(person.clone(), passage)
}

/// Whether the event is an entry (`true`) or an exit. Without a `direction` the one of the device applies, else it is an entry. `None` if the
/// direction is neither `in` nor `out`.
pub(crate) fn is_entry(state: &State, event: &Event) -> Option<bool> {
    match event.data.get("direction") {
        None | Some(Value::Null) => {
            let device = event.source_device().and_then(|device| state.devices.get(&device));
            let door = device.and_then(|reader| state.devices.get(reader.device.opens.as_ref()?));
            let declared = device.and_then(|device| device.device.direction).or(door.and_then(|door| door.device.direction));
            Some(declared != Some(Direction::Out))
        }
        Some(Value::String(direction)) if direction.eq_ignore_ascii_case("in") => Some(true),
        Some(Value::String(direction)) if direction.eq_ignore_ascii_case("out") => Some(false),
        Some(_) => None,
    }
}

/// Keys under which a device can name a person, the most reliable one first. Controllers often know only the number of the card or the user.
const PERSON_KEYS: [&str; 5] = ["holder", "personId", "name", "user", "card"];

/// The holder of the credential `credentialId`, from this group or from `received`, else the person that the device names.
pub(crate) fn person(context: &ApplyContext, data: &Value, received: Option<&Credential>) -> Option<PersonId> {
    let text = |name: &str| match data.get(name) {
        Some(Value::String(text)) => Some(text.clone()),
        Some(Value::Int(number)) => Some(Arc::from(number.to_string())),
        _ => None,
    };
    let holder = text("credentialId").map(|id| CredentialId::new(&*id)).and_then(|id| {
        let own = context.state.credentials.get(&id);
        let of_building = || Some(context.state.kept_visit_of_pass(&id)?.journey.as_ref()?.visitor_id.clone());
        own.or(received.filter(|credential| credential.id == id)).map(|credential| credential.holder.clone()).or_else(of_building)
    });
    let fits = |name: &Arc<str>| !name.is_empty() && name.len() <= NAME_LEN_MAX;
    let named = || PERSON_KEYS.iter().filter_map(|key| text(key)).find(fits).map(PersonId::from);
    holder.or_else(named)
}

/// People who are inside, optionally only at a site or in a zone, sorted by name.
pub fn people_inside(context: &ApplyContext, site: Option<&str>, zone: Option<&str>) -> Vec<Value> {
    let matches = |present: &LastSeen| {
        present.inside
            && site.is_none_or(|site| present.site.as_str() == site)
            && zone.is_none_or(|zone| present.zone.as_deref() == Some(zone))
    };
    let mut people: BTreeSet<&PersonId> =
        context.state.presence.iter().filter(|(_, seen)| matches(seen)).map(|(person, _)| person).collect();
    // The register knows better than the doors whether a visitor is in the building, but other systems open theirs without it.
    let visits = || {
        context
            .state
            .open_journeys()
            .filter(|(_, visit, _)| site.is_none_or(|site| visit.site.as_ref().is_some_and(|own| own.as_str() == site)))
    };
    let present: BTreeSet<&PersonId> =
        visits().filter(|(_, visit, _)| visit.state.is_present()).map(|(.., journey)| &journey.visitor_id).collect();
    let is_at_system = |seen: &LastSeen| context.state.devices.get(&seen.device).is_some_and(|door| door.device.connection.is_some());
    for (_, visit, journey) in visits().filter(|(.., journey)| !present.contains(&journey.visitor_id)) {
        if !context.state.presence.get(&journey.visitor_id).is_some_and(|seen| is_at_system(seen) && visit.is_overtaken_by(seen)) {
            people.remove(&journey.visitor_id);
        }
    }
    people.extend(present.into_iter().filter(|_| zone.is_none()));
    people.into_iter().cloned().map(Value::from).collect()
}

/// Rejected with `not-found`, or `invalid` in a site group.
pub(crate) fn handle(context: &mut ApplyContext, command: &AntiPassbackCommand) -> Reply {
    if context.state.group.site().is_some() {
        return Err(Rejection::new("invalid", "anti-passback is managed by the mesh group, not by a site group"));
    }
    match command {
        AntiPassbackCommand::SiteUnreachable { site } => {
            if !context.state.nodes.values().any(|node| node.site == *site) {
                return Err(Rejection::new("not-found", format!("there is no site `{site}` with a gateway")));
            }
            if !context.state.anti_passback.unreachable_sites.insert(site.clone()) {
                return Ok(Accepted::Duplicate);
            }
            context.audit(Actor::system(), AuditAction::SiteUnreachable, site.as_str(), Value::Null);
        }
        AntiPassbackCommand::SiteCaughtUp { site } => {
            if !context.state.anti_passback.unreachable_sites.remove(site) {
                return Ok(Accepted::Duplicate);
            }
            interlock::site_caught_up(context, site);
            context.audit(Actor::system(), AuditAction::SiteCaughtUp, site.as_str(), Value::Null);
        }
        AntiPassbackCommand::Forgive { area, person, by } => {
            if context.state.areas.get(area).is_none_or(|area| area.anti_passback.is_none()) {
                return Err(Rejection::new("not-found", format!("there is no area `{area}` with an anti-passback rule")));
            }
            let now = context.now;
            let is_forgiven = |opening: &Opening| opening.area == *area && person.as_ref().is_none_or(|person| opening.person == *person);
            context.state.anti_passback.openings.retain(|opening| !is_forgiven(opening));
            let people = context.state.anti_passback.passages.entry(area.clone()).or_default();
            let had_passage = |known: &Passage| known.inside.is_some();
            let forgiven = match person {
                None => {
                    context.state.anti_passback.forgiven.insert(area.clone(), now);
                    std::mem::take(people).values().filter(|known| had_passage(known)).count()
                }
                // Kept with its time, so that passages before it that arrive later are ignored.
                Some(person) => usize::from(update_passage(people, person, Passage::new(None, now)).as_ref().is_some_and(had_passage)),
            };
            let person = person.as_ref().map_or(Value::Null, |person| Value::String(person.to_text()));
            let data = Value::object([("person", person), ("forgiven", Value::from(i64::try_from(forgiven).unwrap_or(i64::MAX)))]);
            context.audit(by.clone(), AuditAction::AreaForgiven, &**area, data);
            remove_stale_areas(context.state);
            return Ok(Accepted::Forgiven { people: forgiven as u64 });
        }
        AntiPassbackCommand::Confirm { area, by } => {
            if !context.state.areas.get(area).is_some_and(has_hard_rule) {
                return Err(Rejection::new("not-found", format!("there is no area `{area}` with a hard anti-passback rule")));
            }
            if !context.state.anti_passback.confirmed.insert(area.clone()) {
                return Ok(Accepted::Duplicate);
            }
            context.changed(Topic::Areas);
            context.audit(by.clone(), AuditAction::AreaConfirmed, &**area, Value::Null);
        }
    }
    Ok(Accepted::Applied)
}

pub(crate) fn has_hard_rule(area: &Area) -> bool {
    area.anti_passback.is_some_and(|rule| rule.rule == PassbackRule::Hard)
}

/// To be called before `area` is stored. Whoever makes a rule hard wants it enforced. Declaring it again unchanged confirms nothing, because
/// programs do that.
pub(crate) fn confirm_new_rule(state: &mut State, area: &Area) {
    let is_new = has_hard_rule(area) && !state.areas.get(&area.name).is_some_and(has_hard_rule);
    if is_new && state.rules().has_one_passage() && state.group.site().is_none() {
        state.anti_passback.confirmed.insert(area.name.clone());
    }
}

/// Removes areas that no longer have a rule or any people.
pub(crate) fn remove_stale_areas(state: &mut State) {
    let State { areas, anti_passback, .. } = state;
    let has_rule = |name: &AreaName| areas.get(name).is_some_and(|area| area.anti_passback.is_some());
    anti_passback.passages.retain(|name, people| !people.is_empty() && has_rule(name));
    anti_passback.forgiven.retain(|name, _| has_rule(name));
    anti_passback.openings.retain(|opening| has_rule(&opening.area));
    anti_passback.confirmed.retain(|name| areas.get(name).is_some_and(has_hard_rule));
}

/// Checks the anti-passback rules for a person who may pass the door. `known`: the areas of the door as last seen by the mesh group, when a site
/// group decides.
pub(crate) fn check_entry(context: &ApplyContext, presentation: &Presentation, known: Option<&[AreaSnapshot]>) -> EntryCheck {
    let Presentation { door, holder: Some(person), .. } = presentation else { return EntryCheck::Allowed };
    let state = &*context.state;
    let last_passage = |area: &AreaName| state.anti_passback.last_passage(area, person);
    let entering = !presentation.is_exit();
    // The door that was opened before may be opened again: the person has not gone through it yet.
    let enters_elsewhere =
        |opening: Option<&Opening>| entering && opening.is_some_and(|opening| opening.door != *door && context.now < opening.until);
    // The result for all areas: a denial in one of them, else a warning.
    let mut result = EntryCheck::Allowed;
    let own_areas = if known.is_none() { own_snapshots(state, door) } else { Vec::new() };
    for area in known.unwrap_or(&own_areas) {
        let own = state.anti_passback.awaited_entry(&area.name, person, context.now);
        let last = if enters_elsewhere(own) || enters_elsewhere(area.opening.as_ref()) {
            Some(Passage::new(Some(true), context.now))
        } else {
            last_passage(&area.name).into_iter().chain(area.passage).max_by_key(|passage| (passage.at, !passage.is_in_doubt()))
        };
        let of_area = check_area(area, entering, last.filter(|last| !last.is_in_doubt()));
        if !matches!(result, EntryCheck::Denied(..)) && of_area != EntryCheck::Allowed {
            result = of_area;
        }
    }
    result
}

/// The areas of `door` for a group that decides without another one, and so has the passages itself.
fn own_snapshots(state: &State, door: &DeviceId) -> Vec<AreaSnapshot> {
    let snapshot = |(rule, area): (AntiPassback, &Area)| AreaSnapshot {
        name: area.name.clone(),
        rule,
        passage: None,
        opening: None,
        spans_sites: area.doors.iter().any(|door| state.anti_passback.unreachable_sites.contains(&door.site())),
        is_shared: false,
        is_confirmed: state.anti_passback.confirmed.contains(&area.name),
    };
    areas_with_rule(state, door).map(snapshot).collect()
}

fn check_area(snapshot: &AreaSnapshot, entering: bool, last: Option<Passage>) -> EntryCheck {
    let AreaSnapshot { name: area, rule, spans_sites: unreachable, is_confirmed, .. } = snapshot.clone();
    let denies = entering && rule.rule == PassbackRule::Hard;
    // A rule from before such passages counted has never denied after one, so its people may not use the readers on their way out.
    let is_enforced = is_confirmed || last.is_some_and(|last| last.evidence == Evidence::Reported);
    match last.and_then(|last| last.inside) {
        _ if unreachable && denies && rule.when_unreachable == WhenUnreachable::Deny => EntryCheck::Denied(REASON_UNREACHABLE, area),
        _ if unreachable && entering => EntryCheck::Warned(REASON_UNREACHABLE, area),
        // Exits are not recorded as violations while the area's state is unknown.
        _ if unreachable => EntryCheck::Allowed,
        Some(inside) if inside == entering && denies && is_enforced => EntryCheck::Denied(REASON_REPEATED, area),
        Some(inside) if inside == entering => EntryCheck::Warned(REASON_REPEATED, area),
        _ => EntryCheck::Allowed,
    }
}

/// The areas of `door` that have a rule, with the last passage of `holder`, from a replica of the mesh group.
pub(crate) fn area_snapshots(mesh: &State, holder: Option<&PersonId>, door: &DeviceId, is_connected: bool) -> Vec<AreaSnapshot> {
    let site_decides = mesh.rules().site_decides_its_doors();
    let unreachable = &mesh.anti_passback.unreachable_sites;
    // A question would wait behind all that the site has not delivered yet.
    let is_connected = is_connected && !(site_decides && unreachable.contains(&door.site()));
    let snapshot = |(rule, area): (AntiPassback, &Area)| {
        let others: BTreeSet<SiteId> = area.doors.iter().map(DeviceId::site).filter(|other| *other != door.site()).collect();
        AreaSnapshot {
            name: area.name.clone(),
            rule,
            passage: holder.and_then(|holder| mesh.anti_passback.last_passage(&area.name, holder)),
            opening: holder.and_then(|holder| mesh.anti_passback.awaited_entry(&area.name, holder, mesh.clock)).cloned(),
            spans_sites: others.iter().any(|other| !is_connected || unreachable.contains(other)),
            is_shared: site_decides && !others.is_empty(),
            is_confirmed: mesh.anti_passback.confirmed.contains(&area.name),
        }
    };
    areas_with_rule(mesh, door).map(snapshot).collect()
}

fn areas_with_rule<'a>(state: &'a State, door: &'a DeviceId) -> impl Iterator<Item = (AntiPassback, &'a Area)> {
    state.areas.values().filter_map(|area| Some((area.anti_passback?, area))).filter(|(_, area)| area.doors.contains(door))
}

/// Sites that share an area with an anti-passback rule, and those with doors of an interlock. The mesh group tracks whether these are
/// reachable.
pub fn sites_sharing_areas(state: &State) -> BTreeSet<SiteId> {
    let sites = |area: &Area| area.doors.iter().map(DeviceId::site).collect::<BTreeSet<_>>();
    let areas = state.areas.values().filter(|area| area.interlock || area.anti_passback.is_some());
    areas.filter(|area| area.interlock || sites(area).len() > 1).flat_map(sites).collect()
}

#[cfg(test)]
mod tests;
