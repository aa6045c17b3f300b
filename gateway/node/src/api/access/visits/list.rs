//! The list of visits, and one visit with its steps.

use super::input;
use super::rights::{self, Rights};
use super::rows::{self, recipient_name};
use crate::api::pagination::{self, TimeKey};
use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::visits::parse_code;
use spalla_api::access::visits::list::{ListVisits, ShowVisit, VisitQuery, VisitQuestion, VisitResponse};
use spalla_api::access::visits::rows::VisitRow;
use spalla_api::search_text::folded;
use spalla_api::{ApiError, Page};
use spalla_engine::core::local_time;
use spalla_engine::core::permission;
use spalla_engine::record::InstanceStatus;
use spalla_engine::state::journey::VisitKind;
use spalla_engine::state::visit::name_key;
use spalla_engine::state::visit::{Visit, VisitState};
use spalla_engine::state::work_item::{WorkItem, WorkItemKind};
use spalla_shared::id::{InstanceId, PersonId, SiteId};
use spalla_shared::resource::Person;
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

const OVERSTAYED: &str = "overstayed";
const BACK: &str = "back";

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(show)
}

async fn list(app: App, principal: Principal, ListVisits { query }: ListVisits) -> Result<Page<VisitRow>, ApiError> {
    let rights = Rights::of(&app, &principal);
    let Selection { keys, totals } = select(&app, &rights, &query)?;
    let total = keys.len();
    let (ids, next) = pagination::cut(keys, query.after.as_deref(), pagination::limit(query.limit))?;
    let totals = totals.into_iter().map(|(state, count)| (state.to_owned(), count)).collect();
    let register = app.visits();
    let row = |id| {
        let visit = register.find(id)?;
        let (may_change, may_receive) = (Some(rights.changes(&visit)), Some(rights.receives(&visit)));
        Some(VisitRow { may_change, may_receive, ..rows::row(&app, &rights, id, &visit) })
    };
    Ok(Page { totals: Some(totals), ..pagination::page(&app, ids.iter().filter_map(row).collect(), total, next) })
}

pub(super) struct Selection {
    pub keys: Vec<(TimeKey, InstanceId)>,
    totals: BTreeMap<&'static str, usize>,
}

pub(super) fn select(app: &App, rights: &Rights, query: &VisitQuery) -> Result<Selection, ApiError> {
    let states = query.state.as_deref().map(parse_states).transpose()?;
    let now = app.group.time_of_day().now;
    let filter = Filter::new(&app.group.state().read(), query, now)?;
    let newest = query.returning.as_deref().map(|name| newest_of_visitors(app, rights, name));
    let found = app.visits().select(|id, visit| {
        let is_selected = rights.sees(visit)
            && (!query.mine || rights.is_host(visit))
            && filter.matches(visit)
            && newest.as_ref().is_none_or(|newest| newest.contains(id));
        is_selected.then(|| (visit.from.unwrap_or(visit.created_at), id.clone(), visit.state, irregularity(visit, now)))
    });
    let mut totals: BTreeMap<&'static str, usize> = VisitState::ALL.map(VisitState::as_str).into_iter().map(|state| (state, 0)).collect();
    totals.insert(OVERSTAYED, 0);
    let mut keys = Vec::new();
    for (at, id, state, irregularity) in found {
        *totals.entry(state.as_str()).or_default() += 1;
        if let Some(name) = irregularity {
            *totals.entry(name).or_default() += 1;
        }
        if states.as_ref().is_none_or(|states| states.contains(state.as_str()) || irregularity.is_some_and(|name| states.contains(name))) {
            keys.push((TimeKey { at, id: id.to_string() }, id));
        }
    }
    Ok(Selection { keys, totals })
}

fn irregularity(visit: &Visit, now: Timestamp) -> Option<&'static str> {
    if visit.is_back() { Some(BACK) } else { visit.is_overstayed(now).then_some(OVERSTAYED) }
}

/// Of each visitor with this in their name, the visit that was entered last.
fn newest_of_visitors(app: &App, rights: &Rights, name: &str) -> BTreeSet<InstanceId> {
    let key = name_key(name);
    let mut found = app.visits().select(|id, visit| {
        let journey = visit.journey.as_ref().filter(|journey| journey.kind != VisitKind::Delivery && rights.sees(visit))?;
        let is_named = !key.is_empty() && key.split(' ').all(|word| journey.name_key.contains(word));
        is_named.then(|| (visit.created_at, journey.visitor_id.clone(), id.clone()))
    });
    found.sort_unstable();
    found.into_iter().map(|(_, visitor, id)| (visitor, id)).collect::<BTreeMap<_, _>>().into_values().collect()
}

pub(super) fn rows_of(app: &App, rights: &Rights, ids: &[InstanceId]) -> Vec<VisitRow> {
    let register = app.visits();
    let row = |id| register.find(id).map(|visit| rows::row(app, rights, id, &visit));
    ids.iter().filter_map(row).collect()
}

/// The conditions of a query, with all that they need from the mesh group.
struct Filter<'a> {
    query: &'a VisitQuery,
    /// In lower case.
    search: Option<String>,
    /// `search` as the code of an invitation.
    code: Option<String>,
    /// `query.code`, as it is stored. Empty if it is no code.
    wanted_code: Option<String>,
    /// The people whose names contain `search`.
    hosts: BTreeSet<PersonId>,
    /// Start and end of the days at each building; `None` is for visits at no known one.
    days: BTreeMap<Option<SiteId>, (Timestamp, Timestamp)>,
}

impl<'a> Filter<'a> {
    fn new(mesh: &spalla_engine::State, query: &'a VisitQuery, now: Timestamp) -> Result<Self, ApiError> {
        let search = query.search.as_deref().map(|search| folded(search.trim())).filter(|search| !search.is_empty());
        let named = search.iter().flat_map(|search| mesh.all_people().filter(move |person| folded(&person.name).contains(search)));
        let hosts = named.map(|person| person.id.clone()).collect();
        let mut days = BTreeMap::new();
        if let Some(day) = &query.day {
            let of_sites = mesh.declared_sites().map(|site| (Some(SiteId::new(&site.name)), site.rules.clone()));
            for (site, rules) in of_sites.chain([(None, local_time::of_flow(mesh, None).rules)]) {
                let (start, _) = input::day("day", day, &rules, now)?;
                let (_, end) = input::day("last_day", query.last_day.as_ref().unwrap_or(day), &rules, now)?;
                if end <= start {
                    return Err(input::refusal("last_day", "last-day-before-first", "`last_day` is before `day`"));
                }
                days.insert(site, (start, end));
            }
        }
        let wanted_code = query.code.as_deref().map(|text| parse_code(text).unwrap_or_default());
        Ok(Self { query, code: search.as_deref().and_then(parse_code), wanted_code, search, hosts, days })
    }

    fn matches(&self, visit: &Visit) -> bool {
        let Self { query, .. } = self;
        let visitor_id = visit.journey.as_ref().map(|journey| &*journey.visitor_id);
        let is_on_days = self.days.get(&visit.site).or_else(|| self.days.get(&None)).is_none_or(|(start, end)| {
            let from = visit.from.unwrap_or(visit.created_at);
            let is_booked = from < *end && visit.until.unwrap_or(from) > *start;
            let has_come = visit.arrived_at.is_some_and(|at| (*start..*end).contains(&at));
            is_booked || has_come || (visit.state.is_present() || visit.is_back()) && query.day.as_deref() == Some(input::TODAY)
        });
        query.site.as_deref().is_none_or(|site| visit.site.as_ref().is_some_and(|own| own.as_str() == site))
            && query.visitor.as_deref().is_none_or(|visitor| visitor_id == Some(visitor))
            && self.wanted_code.as_deref().is_none_or(|code| visit.journey.as_ref().is_some_and(|own| own.code.as_deref() == Some(code)))
            && is_on_days
            && self.search.as_deref().is_none_or(|search| self.is_found(visit, search))
    }

    fn is_found(&self, visit: &Visit, search: &str) -> bool {
        let texts =
            [Some(&visit.visitor.name), visit.visitor.company.as_ref(), visit.host.as_ref().map(PersonId::as_text), visit.room.as_ref()];
        // People write number plates with and without spaces.
        let compact = |text: &str| folded(text).replace([' ', '-'], "");
        texts.into_iter().flatten().any(|text| folded(text).contains(search))
            || visit.host.as_ref().is_some_and(|host| self.hosts.contains(host))
            || visit.visitor.plate.as_ref().is_some_and(|plate| compact(plate).contains(&compact(search)))
            || self.code.is_some() && visit.journey.as_ref().is_some_and(|journey| journey.code.as_deref() == self.code.as_deref())
    }
}

fn parse_states(text: &str) -> Result<BTreeSet<&str>, ApiError> {
    let states: BTreeSet<&str> = text.split(',').map(str::trim).filter(|state| !state.is_empty()).collect();
    match states.iter().find(|state| **state != OVERSTAYED && **state != BACK && VisitState::parse(state).is_none()) {
        Some(unknown) => {
            let known = VisitState::ALL.map(VisitState::as_str).join(", ");
            Err(ApiError::invalid(format!("invalid `state` `{unknown}`; use {known}, {BACK} or {OVERSTAYED}, separated by commas")))
        }
        None => Ok(states),
    }
}

async fn show(app: App, principal: Principal, ShowVisit { id }: ShowVisit) -> Result<VisitResponse, ApiError> {
    let (id, rights, register) = (InstanceId::new(id), Rights::of(&app, &principal), app.visits());
    let visit = rights::visible(&app, &rights, &id)?;
    let instance = visit.journey.as_ref().map_or(Some(&id), |journey| journey.instance.as_ref());
    let (mut items, mut has_incident, mut instance_status) = (Vec::<WorkItem>::new(), false, None);
    for group in app.local_groups() {
        let state = group.state().read();
        let Some(running) = instance.and_then(|instance| state.instance(instance)) else { continue };
        has_incident = running.incident.is_some();
        instance_status = Some(if running.status == InstanceStatus::Suspended { "suspended" } else { "running" }.to_owned());
        items.extend(state.open_work_items_of(&running.id).cloned());
    }
    if let (None, Some(instance)) = (&instance_status, instance) {
        // Reception must see the visit also while the history is busy or broken.
        let stored = app.history.instance(instance.clone()).await.ok().flatten();
        instance_status = stored.filter(|stored| stored.ended_at.is_some()).map(|stored| stored.status);
    }
    let mut others = visit.journey.as_ref().map(|journey| register.of_visitor(&journey.visitor_id)).unwrap_or_default();
    others.retain(|(other, of)| *other != id && rights.sees(of));
    let (is_cut_off, freshness) = (register.is_cut_off(visit.site.as_ref()), app.group.state_freshness());
    let (data, is_pass_revoked) = (rows::row(&app, &rights, &id, &visit), register.is_pass_revoked(&visit));
    let systems = crate::api::access::systems::of_visit(&app, &visit);
    let printers = super::printing::choices(&app, &principal, &visit);
    let mesh = app.group.state().read();
    let questions = items.iter().map(|item| question(&mesh, &principal, item, visit.site.as_ref()));
    Ok(VisitResponse {
        data,
        steps: rows::steps(&mesh, &rights, &visit),
        questions: questions.filter(|question| question.is_mine || rights.is_staff(&visit)).collect(),
        has_incident,
        instance_status,
        is_pass_revoked,
        systems,
        other_visits: others.len(),
        is_cut_off,
        may_change: rights.changes(&visit),
        may_receive: rights.receives(&visit),
        printers,
        freshness,
    })
}

fn question(mesh: &spalla_engine::State, principal: &Principal, item: &WorkItem, site: Option<&SiteId>) -> VisitQuestion {
    let is_asked = |person: &Person| permission::is_recipient(mesh, person, &item.to, site);
    let (title, choices) = match &item.kind {
        WorkItemKind::Approval { question, choices, .. } => (question, choices.iter().map(ToString::to_string).collect()),
        WorkItemKind::Task { title, .. } => (title, Vec::new()),
    };
    VisitQuestion {
        id: item.id.to_string(),
        title: title.to_string(),
        to_name: recipient_name(mesh, &item.to),
        choices,
        has_details: item.data.get("watchList").is_some(),
        is_mine: principal.person().and_then(|person| mesh.person(person)).is_some_and(is_asked),
        is_unassigned: !mesh.all_people().any(is_asked),
    }
}
