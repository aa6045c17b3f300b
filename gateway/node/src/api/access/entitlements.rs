//! Who may open a door, and which doors a person may open: by access rules, and by the passes that flows have granted.

use super::titles::{self, position};
use super::visits::namesakes::tell_visitors_apart;
use super::visits::rights::Rights;
use crate::api::{App, Routes, pagination};
use crate::auth::Principal;
use crate::declare::deploy::in_background;
use spalla_api::access::answers::{AccessVerdict, Entitlement, EntitlementQuery, ListDoorsOfPerson, ListPeopleOfDoor};
use spalla_api::access::rules::Titled;
use spalla_api::{ApiError, Page};
use spalla_engine::State;
use spalla_engine::core::local_time;
use spalla_engine::doors::restrictions;
use spalla_engine::doors::rules::policies::is_granted;
use spalla_engine::doors::rules::{self, Decision};
use spalla_engine::evaluator::readers::DoorFormats;
use spalla_shared::id::{DeviceId, PersonId, SiteId};
use spalla_shared::time::Timestamp;
use spalla_shared::time_zone::WallTime;
use spalla_shared::verb::Verb;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

/// When passes open, by holder and door.
type Passes = BTreeMap<(PersonId, DeviceId), Vec<Range<Timestamp>>>;

/// What holds for one person at one door. Only the rows of a page get their titles.
struct Found {
    /// What the rows differ in: the person, or the door.
    listed: Titled,
    person: PersonId,
    door: DeviceId,
    verdict: AccessVerdict,
    rule: Option<Arc<str>>,
    policy: Option<Arc<str>>,
    pass_until: Option<Timestamp>,
    has_unreadable_cards: bool,
}

pub fn routes() -> Routes {
    Routes::default().serve(people_of_door).serve(doors_of_person)
}

async fn people_of_door(
    app: App,
    principal: Principal,
    ListPeopleOfDoor { site, name, query }: ListPeopleOfDoor,
) -> Result<Page<Entitlement>, ApiError> {
    // It decides once for each person, which must not hold up the log.
    in_background(move || -> Result<Page<Entitlement>, ApiError> {
        let (mesh, door) = (app.group.state().read(), DeviceId::new(format!("{site}/{name}")));
        if !mesh.has_device(&door) {
            return Err(ApiError::not_found(format!("there is no door `{door}`; list devices with `spalla device list`")));
        }
        let at = time(&app, &mesh, &query, &door)?;
        let passes = passes(&app, |_, granted| *granted == door);
        let mut decisions = rules::decide_for_all(&mesh, &door, at);
        let guests = passes.keys().map(|(holder, _)| holder).filter(|holder| !mesh.has_person(holder));
        for holder in guests {
            let denial = restrictions::find_denial(&mesh, holder, &door, at);
            decisions.push((holder, denial.map_or(Decision::NoRule, |rule| Decision::Denied { rule })));
        }
        let formats = DoorFormats::of(&mesh);
        let mut rows: Vec<Found> = Vec::new();
        for (person, decision) in decisions {
            rows.extend(find(&passes, &formats, (person, &door), decision, at, || titles::person(&mesh, person)));
        }
        name_visitors(&app, &principal, rows.iter_mut().map(|row| &mut row.listed).collect());
        let listed = page(&app, rows, &query, |row| Entitlement { person: row.listed.clone(), ..describe(&mesh, row) })?;
        Ok(Page { without_sites: app.sites_missing(|site| *site == door.site()), ..listed })
    })
    .await
}

async fn doors_of_person(
    app: App,
    principal: Principal,
    ListDoorsOfPerson { person, query }: ListDoorsOfPerson,
) -> Result<Page<Entitlement>, ApiError> {
    let mut rows = Vec::new();
    {
        let mesh = app.group.state().read();
        let missing = || ApiError::not_found(format!("there is no person `{person}`; list people with `spalla person list`"));
        let person = mesh.person(person.as_str()).ok_or_else(missing)?;
        // A flow can also issue a pass to their address or user name.
        let own = passes(&app, |holder, _| mesh.find_person(holder).is_some_and(|found| found.id == person.id));
        let mut passes = Passes::new();
        for ((_, door), times) in own {
            passes.entry((person.id.clone(), door)).or_default().extend(times);
        }
        let sites = principal.sites(&mesh, Verb::View);
        let formats = DoorFormats::of(&mesh);
        let of_rules = rules::rules_of(&mesh, person).flat_map(|rule| rules::doors_of(&mesh, rule));
        let doors: BTreeSet<&DeviceId> = of_rules.chain(passes.keys().map(|(_, door)| door)).collect();
        for door in doors.into_iter().filter(|door| sites.contains(Some(&door.site()))) {
            let at = time(&app, &mesh, &query, door)?;
            let decision = rules::decide(&mesh, &person.id, door, at);
            rows.extend(find(&passes, &formats, (&person.id, door), decision, at, || titles::door(&mesh, door)));
        }
    }
    let listed = page(&app, rows, &query, |row| describe(&app.group.state().read(), row))?;
    let viewed = principal.sites(&app.group.state().read(), Verb::View);
    Ok(Page { without_sites: app.sites_missing(|site| viewed.contains(Some(site))), ..listed })
}

fn time(app: &App, mesh: &State, query: &EntitlementQuery, door: &DeviceId) -> Result<Timestamp, ApiError> {
    query.at.as_deref().map_or_else(|| Ok(app.group.time_of_day().now), |text| instant(mesh, "at", text, Some(&door.site())))
}

/// Reads the parameter `name`: RFC 3339, or the local time of `site`.
pub(super) fn instant(mesh: &State, name: &str, text: &str, site: Option<&SiteId>) -> Result<Timestamp, ApiError> {
    let local = || Some(local_time::of_site(mesh, site?).rules.first_instant(WallTime::parse(text)?));
    Timestamp::parse_rfc3339(text).or_else(local).ok_or_else(|| {
        ApiError::invalid(format!(
            "invalid `{name}` `{text}`; use 2026-11-23T09:00:00Z, or for one building its local time, 2026-11-23T09:00"
        ))
    })
}

/// Of all groups on this gateway. `is_wanted` gets the holder and the door.
fn passes(app: &App, is_wanted: impl Fn(&str, &DeviceId) -> bool) -> Passes {
    let mut passes = Passes::new();
    for group in app.local_groups() {
        let state = group.state().read();
        for grant in state.all_grants() {
            let Some(credential) = state.credential(&grant.credential).filter(|known| known.revoked_at.is_none()) else { continue };
            let holder = credential.holder.strip_prefix("user:").unwrap_or(&credential.holder);
            let doors = state.doors_of_grant(grant);
            for door in doors.iter().filter(|door| is_wanted(holder, door) && is_granted(&state, grant, door)) {
                let times = grant.from.max(credential.valid_from)..grant.until.min(credential.valid_until);
                passes.entry((holder.into(), door.clone())).or_default().push(times);
            }
        }
    }
    passes
}

/// `None`: neither a rule nor a pass is about the person and the door.
fn find(
    passes: &Passes,
    formats: &DoorFormats,
    (person, door): (&PersonId, &DeviceId),
    decision: Decision,
    at: Timestamp,
    listed: impl FnOnce() -> Titled,
) -> Option<Found> {
    let granted = passes.get(&(person.clone(), door.clone()));
    let pass_until = granted.into_iter().flatten().filter(|times| times.contains(&at)).map(|times| times.end).max();
    let has_right = matches!(decision, Decision::Allowed { .. } | Decision::OutsideSchedule { .. });
    let has_unreadable_cards = has_right && granted.is_none() && formats.shut_out(person.as_str(), door, at);
    let (verdict, rule, policy) = match decision {
        Decision::Denied { rule } => (AccessVerdict::Denied, Some(rule), None),
        Decision::Allowed { rule } => (AccessVerdict::Allowed, Some(rule), None),
        _ if pass_until.is_some() => (AccessVerdict::Allowed, None, None),
        Decision::UnmetPolicy { rule, policy } => (AccessVerdict::Policy, Some(rule), Some(policy)),
        Decision::OutsideSchedule { rule } => (AccessVerdict::OutsideSchedule, Some(rule), None),
        Decision::NoRule => granted.map(|_| (AccessVerdict::OutsideSchedule, None, None))?,
    };
    let verdict = if has_unreadable_cards { AccessVerdict::Denied } else { verdict };
    Some(Found { listed: listed(), person: person.clone(), door: door.clone(), verdict, rule, policy, pass_until, has_unreadable_cards })
}

fn describe(mesh: &State, row: &Found) -> Entitlement {
    let schedule = row.rule.as_ref().and_then(|rule| mesh.access_rule(rule)?.schedule.as_ref());
    Entitlement {
        person: titles::person(mesh, &row.person),
        department: mesh.person(&row.person).and_then(|person| person.department()).map(str::to_owned),
        door: titles::door(mesh, &row.door),
        site: titles::site(mesh, &row.door.site()),
        verdict: row.verdict,
        schedule: schedule.map(|name| titles::schedule(mesh, name)),
        rule: row.rule.as_ref().map(|name| titles::rule(mesh, name)),
        policy: row.policy.as_ref().map(|name| titles::titled(name, mesh.policy(name).map(|policy| policy.description()))),
        pass_until: row.pass_until.map(Into::into),
        has_unreadable_cards: row.has_unreadable_cards,
    }
}

/// Gives the holders who have no name yet those of their visits, as far as the caller may see these.
pub(super) fn name_visitors(app: &App, principal: &Principal, mut holders: Vec<&mut Titled>) {
    holders.retain(|holder| holder.id == holder.title);
    if holders.is_empty() {
        return;
    }
    let (wanted, rights) = (holders.iter().map(|holder| holder.id.clone()).collect::<BTreeSet<_>>(), Rights::of(app, principal));
    let names = app.visits().select_with(&Vec::from_iter(wanted.iter().map(String::as_str)), |_, visit| {
        let id = &visit.journey.as_ref()?.visitor_id;
        (wanted.contains(&**id) && rights.sees(visit)).then(|| (id.clone(), visit.visitor.name.to_string()))
    });
    let mut names: BTreeMap<PersonId, String> = names.into_iter().collect();
    tell_visitors_apart(app, &rights, names.iter_mut().map(|(id, name)| (name, id)).collect());
    for holder in holders {
        if let Some(name) = names.get(holder.id.as_str()) {
            holder.title.clone_from(name);
        }
    }
}

fn page(
    app: &App,
    mut rows: Vec<Found>,
    query: &EntitlementQuery,
    complete: impl Fn(&Found) -> Entitlement,
) -> Result<Page<Entitlement>, ApiError> {
    for group in app.local_groups() {
        let (state, site) = (group.state().read(), group.id().site());
        if state.all_blocks().next().is_none() {
            continue;
        }
        for row in rows.iter_mut().filter(|row| site.as_ref().is_none_or(|site| *site == row.door.site())) {
            if restrictions::find_block(&state, Some(&*row.person), None).is_some() {
                row.verdict = AccessVerdict::Blocked;
                row.has_unreadable_cards = false;
            }
        }
    }
    let mut rows: Vec<(String, &Found)> =
        rows.iter().filter_map(|row| Some((position(&row.listed, query.search.as_deref())?, row))).collect();
    let mut totals = BTreeMap::<String, usize>::new();
    rows.iter().for_each(|(_, row)| *totals.entry(row.verdict.as_str().into()).or_default() += 1);
    rows.retain(|(_, row)| query.all || row.verdict == AccessVerdict::Allowed);
    let total = rows.len();
    let (rows, next) = pagination::cut(rows, query.after.as_deref(), pagination::limit(query.limit))?;
    let rows: Vec<Entitlement> = rows.into_iter().map(complete).collect();
    Ok(Page { totals: Some(totals), ..pagination::page(app, rows, total, next) })
}
