//! Visits, as the flows that handle them have recorded them.

use super::group_selection::GroupQuery;
use super::pagination::{self, Page, TimeKey};
use super::{ApiError, App, propose_to};
use crate::auth::Principal;
use axum::Json;
use axum::extract::{Path, Query, State};
use axum::http::StatusCode;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_consensus::Freshness;
use spalla_shared::engine::state::visit::{Visit, VisitState};
use spalla_shared::engine::{self, Accepted, Command};
use spalla_shared::event::Event;
use spalla_shared::id::{InstanceId, SiteId};
use spalla_shared::permission::{Place, Sites};
use spalla_shared::time::Timestamp;
use spalla_shared::value;
use spalla_shared::verb::Verb;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
pub struct VisitQuery {
    site: Option<String>,
    /// States, separated by commas: expected, waiting, inside, gone, refused, cancelled. `overstayed`: inside for longer than booked.
    state: Option<String>,
    /// Part of the name, company or number plate of the visitor, of the host or of the room.
    search: Option<String>,
    /// Default 100, at most 1,000.
    limit: Option<usize>,
    /// `next` of the previous page.
    after: Option<String>,
}

#[derive(Serialize, utoipa::ToSchema)]
pub struct VisitRow {
    /// The same as `instance`.
    id: String,
    /// The flow instance that handles the visit.
    instance: String,
    site: Option<String>,
    /// expected, waiting, inside, gone, refused or cancelled
    state: &'static str,
    /// Inside for longer than booked.
    overstayed: bool,
    /// For example why the visitor was refused.
    reason: Option<String>,
    visitor: VisitorRow,
    host: Option<HostRow>,
    room: Option<String>,
    from: Option<String>,
    until: Option<String>,
    /// When the visitor was first there: waiting or inside.
    arrived_at: Option<String>,
    left_at: Option<String>,
    /// Id of the credential that opens the doors.
    credential: Option<String>,
    changed_at: String,
}

/// `email` and `phone` are null for callers without the permission `start` at the site.
#[derive(Serialize, utoipa::ToSchema)]
pub struct VisitorRow {
    name: String,
    company: Option<String>,
    email: Option<String>,
    phone: Option<String>,
    plate: Option<String>,
}

#[derive(Serialize, utoipa::ToSchema)]
pub struct HostRow {
    id: String,
    /// Null if no such person is declared.
    name: Option<String>,
}

#[derive(Serialize, utoipa::ToSchema)]
pub struct VisitResponse {
    data: VisitRow,
    #[schema(value_type = Object)]
    freshness: Freshness,
}

/// Visits in the order of their booked start. `totals`: the number of visits in each state, and `overstayed`. A visit is removed a week after
/// its end; the trace of its instance remains.
#[utoipa::path(get, path = "/api/v1/visits", params(VisitQuery), responses((status = 200, description = "Visits", body = Page<VisitRow>)))]
pub async fn list(State(app): State<App>, principal: Principal, Query(query): Query<VisitQuery>) -> Result<Json<Page<VisitRow>>, ApiError> {
    let states = query.state.as_deref().map(parse_states).transpose()?;
    let site = query.site.as_deref().map(SiteId::new);
    let now = app.group.now();
    let visible = Visible::to(&app, &principal);
    let matches = |visit: &Visit| site.is_none() || visit.site == site;
    let mut visits = all(&app, |visit| matches(visit) && visible.visits.contains(visit.site.as_ref()));
    let mesh = app.group.state().read();
    if let Some(search) = query.search.as_deref().map(str::to_lowercase) {
        visits.retain(|(_, visit)| is_match(&mesh, visit, &search));
    }
    let mut totals: BTreeMap<&'static str, usize> = VisitState::ALL.into_iter().map(|state| (state.as_str(), 0)).collect();
    totals.insert(OVERSTAYED, 0);
    for (_, visit) in &visits {
        *totals.entry(visit.state.as_str()).or_default() += 1;
        *totals.entry(OVERSTAYED).or_default() += usize::from(visit.is_overstayed(now));
    }
    if let Some(states) = states {
        visits.retain(|(_, visit)| states.contains(visit.state.as_str()) || visit.is_overstayed(now) && states.contains(OVERSTAYED));
    }
    let total = visits.len();
    let key = |id: &InstanceId, visit: &Visit| TimeKey { at: visit.from.unwrap_or(visit.created_at), id: id.to_string() };
    let visits = visits.into_iter().map(|(id, visit)| (key(&id, &visit), (id, visit))).collect();
    let (visits, next) = pagination::cut(visits, query.after.as_deref(), pagination::limit(query.limit))?;
    let rows = visits.iter().map(|(id, visit)| row(&mesh, &visible, id, visit, now)).collect();
    drop(mesh);
    Ok(Json(Page { totals: Some(totals), ..Page::new(&app, rows, total, next) }))
}

/// One visit.
#[utoipa::path(get, path = "/api/v1/visits/{id}", params(("id" = String, Path)),
    responses((status = 200, description = "The visit", body = VisitResponse), (status = 404, description = "No such visit")))]
pub async fn show(State(app): State<App>, principal: Principal, Path(id): Path<String>) -> Result<Json<VisitResponse>, ApiError> {
    let id = InstanceId::new(id);
    let visible = Visible::to(&app, &principal);
    let found = app.local_groups().iter().find_map(|group| group.state().read().visits.get(&id).cloned());
    let found = found.filter(|visit| visible.visits.contains(visit.site.as_ref()));
    let visit = found.ok_or_else(|| ApiError::not_found(format!("visit `{id}` does not exist, or it ended more than a week ago")))?;
    let now = app.group.now();
    let data = row(&app.group.state().read(), &visible, &id, &visit, now);
    Ok(Json(VisitResponse { data, freshness: app.group.freshness() }))
}

/// Records by hand that a visitor has left. While the flow of the visit runs, it receives the event `spalla.visit.left` and ends the visit.
#[utoipa::path(post, path = "/api/v1/visits/{id}/left", params(("id" = String, Path)),
    responses((status = 200, description = "{index, duplicate}", body = serde_json::Value), (status = 404, description = "No such visit"),
        (status = 409, description = "The visitor is not inside, or the flow does not listen to the event")))]
pub async fn left(State(app): State<App>, principal: Principal, Path(id): Path<String>) -> Result<Json<Value>, ApiError> {
    let instance = InstanceId::new(id);
    let group = app.find_group(&GroupQuery::default(), |state| state.visits.contains_key(&instance))?;
    let visit = group.state().read().visits.get(&instance).cloned();
    let is_inside = visit.as_ref().is_some_and(|visit| visit.state == VisitState::Inside);
    principal.require(&app, Verb::Start, &visit.and_then(|visit| visit.site).map_or(Place::Everywhere, Place::Site))?;
    let running = group.state().read().instances.get(&instance).filter(|_| is_inside).cloned();
    let command = match running {
        Some(running) if running.is_listening(LEFT_EVENT) => {
            Command::Event { event: left_event(&instance, &principal, group.now()), historical: false }
        }
        Some(running) => {
            let message = format!(
                "the flow `{}` itself records when this visitor leaves; to record it by hand, the flow must listen to the event `{LEFT_EVENT}`",
                running.flow
            );
            return Err(ApiError::new(StatusCode::CONFLICT, "conflict", message));
        }
        None => Command::VisitorLeft { instance, by: principal.actor },
    };
    let (receipt, accepted) = propose_to(&group, command).await?;
    Ok(Json(json!({ "data": { "index": receipt.index, "duplicate": accepted == Accepted::Duplicate } })))
}

fn left_event(instance: &InstanceId, principal: &Principal, now: Timestamp) -> Event {
    let data = [("visit", value::Value::from(instance.as_str())), ("by", value::Value::from(principal.actor.as_str()))];
    Event {
        // A second click is a duplicate.
        id: format!("left-{instance}").into(),
        source: "/visits".into(),
        kind: LEFT_EVENT.into(),
        subject: Some(instance.as_str().into()),
        time: now,
        data: value::Value::object(data),
        extensions: BTreeMap::new(),
    }
}

/// The visit of `instance` as its host sees it.
pub(super) fn for_host(app: &App, instance: &InstanceId) -> Option<VisitRow> {
    let visit = app.local_groups().iter().find_map(|group| group.state().read().visits.get(instance).cloned())?;
    let visible = Visible { visits: Sites::All, contacts: Sites::Some(BTreeSet::new()) };
    let now = app.group.now();
    let mesh = app.group.state().read();
    Some(row(&mesh, &visible, instance, &visit, now))
}

const OVERSTAYED: &str = "overstayed";
/// Somebody has recorded by hand that a visitor has left. Data: `{visit: INSTANCE, by: ACTOR}`.
const LEFT_EVENT: &str = "spalla.visit.left";

/// Where the caller sees visits, and the contact data of visitors.
struct Visible {
    visits: Sites,
    contacts: Sites,
}

impl Visible {
    fn to(app: &App, principal: &Principal) -> Self {
        let state = app.group.state().read();
        Self { visits: principal.sites(&state, Verb::View), contacts: principal.sites(&state, Verb::Start) }
    }
}

/// The matching visits of all groups with a replica on this gateway.
fn all(app: &App, matches: impl Fn(&Visit) -> bool) -> Vec<(InstanceId, Visit)> {
    let of_group = |group: &spalla_consensus::GroupRef| {
        let state = group.state().read();
        let matching = state.visits.iter().filter(|(_, visit)| matches(visit));
        matching.map(|(id, visit)| (id.clone(), visit.clone())).collect::<Vec<_>>()
    };
    app.local_groups().iter().flat_map(of_group).collect()
}

fn parse_states(text: &str) -> Result<BTreeSet<&str>, ApiError> {
    let states: BTreeSet<&str> = text.split(',').map(str::trim).filter(|state| !state.is_empty()).collect();
    match states.iter().find(|state| **state != OVERSTAYED && VisitState::parse(state).is_none()) {
        Some(unknown) => {
            let known = VisitState::ALL.map(VisitState::as_str).join(", ");
            Err(ApiError::invalid(format!("invalid `state` `{unknown}`; use {known} or {OVERSTAYED}, separated by commas")))
        }
        None => Ok(states),
    }
}

/// `search` is in lower case.
fn is_match(mesh: &engine::State, visit: &Visit, search: &str) -> bool {
    let host_name = visit.host.as_ref().and_then(|host| mesh.people.get(host)).map(|host| &host.name);
    let texts = [Some(&visit.visitor.name), visit.visitor.company.as_ref(), visit.host.as_ref(), host_name, visit.room.as_ref()];
    // People write number plates with and without spaces.
    let compact = |text: &str| text.to_lowercase().replace([' ', '-'], "");
    texts.into_iter().flatten().any(|text| text.to_lowercase().contains(search))
        || visit.visitor.plate.as_ref().is_some_and(|plate| compact(plate).contains(&compact(search)))
}

fn row(mesh: &engine::State, visible: &Visible, id: &InstanceId, visit: &Visit, now: Timestamp) -> VisitRow {
    let text = |text: &Option<std::sync::Arc<str>>| text.as_ref().map(ToString::to_string);
    let time = |at: Option<Timestamp>| at.map(|at| at.to_rfc3339());
    let sees_contacts = visible.contacts.contains(visit.site.as_ref());
    let contact = |value: &Option<std::sync::Arc<str>>| text(value).filter(|_| sees_contacts);
    let visitor = &visit.visitor;
    VisitRow {
        id: id.to_string(),
        instance: id.to_string(),
        site: visit.site.as_ref().map(ToString::to_string),
        state: visit.state.as_str(),
        overstayed: visit.is_overstayed(now),
        reason: text(&visit.reason),
        visitor: VisitorRow {
            name: visitor.name.to_string(),
            company: text(&visitor.company),
            email: contact(&visitor.email),
            phone: contact(&visitor.phone),
            plate: text(&visitor.plate),
        },
        host: visit.host.as_ref().map(|host| HostRow {
            id: host.to_string(),
            name: mesh.people.get(host).map(|person| person.name.to_string()).filter(|name| !name.is_empty()),
        }),
        room: text(&visit.room),
        from: time(visit.from),
        until: time(visit.until),
        arrived_at: time(visit.arrived_at),
        left_at: time(visit.left_at),
        credential: text(&visit.credential),
        changed_at: visit.changed_at.to_rfc3339(),
    }
}
