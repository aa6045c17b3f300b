//! Links with which a person answers a work item without logging in.
//!
//! ```text
//! POST /work-items/{id}/link {person} -> /a/TOKEN      (or a flow puts the link into a message)
//! GET  /links/TOKEN                   -> the work item; changes nothing, because mail scanners open every link
//! POST /links/TOKEN {choice}          -> the answer of the person
//! ```

use super::work_items::{self, Completion, WorkItemRow};
use crate::api::App;
use crate::api::access::visits::rows as visits;
use crate::api::access::visits::rows::VisitRow;
use crate::api::access::watch_list::{self, WatchRow};
use crate::api::people::sessions;
use crate::auth::Principal;
use crate::auth::work_item_link::WorkItemLink;
use axum::Json;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_api::{ApiError, ErrorCode};
use spalla_consensus::GroupRef;
use spalla_engine::flows::work_item;
use spalla_engine::people::permission;
use spalla_engine::state::work_item::WorkItem;
use spalla_history::AuditFilter;
use spalla_shared::freshness::Freshness;
use spalla_shared::id::{Actor, WorkItemId};

#[derive(Default, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewLink {
    /// Default: the person to whom the work item is assigned.
    person: Option<String>,
}

#[derive(Serialize, utoipa::ToSchema)]
pub struct NewLinkResponse {
    data: LinkPath,
}

#[derive(Serialize, utoipa::ToSchema)]
pub struct LinkPath {
    /// `/a/TOKEN`, the same at all gateways.
    path: String,
    /// The path with the address of this gateway.
    url: String,
}

#[derive(Serialize, utoipa::ToSchema)]
pub struct LinkResponse {
    data: LinkedWorkItem,
    #[schema(value_type = Object)]
    freshness: Freshness,
}

/// What the holder of a link sees.
#[derive(Serialize, utoipa::ToSchema)]
pub struct LinkedWorkItem {
    person: LinkPerson,
    /// `open`, `answered` or `withdrawn`
    state: &'static str,
    /// Null once it is answered or withdrawn.
    work_item: Option<WorkItemRow>,
    /// The visit that it is about.
    visit: Option<VisitRow>,
    /// The entries of the watch list that it asks about.
    watch_list: Vec<WatchRow>,
    /// Of the building of the visit, else of this gateway.
    time_zone: String,
    /// The building of the visit is locked down since this time: the visitor cannot come in.
    locked_since: Option<String>,
    /// Who answered what: `{by, name, choice, at}`. Also set if the person has voted and others have not yet.
    #[schema(value_type = Option<Object>)]
    answer: Option<Value>,
}

#[derive(Serialize, utoipa::ToSchema)]
pub struct LinkPerson {
    id: String,
    name: Option<String>,
}

/// Creates the link for one person. Whoever has it can answer as that person, so callers need the permission `people` to create one for
/// somebody else.
#[utoipa::path(post, path = "/api/v1/work-items/{id}/link", params(("id" = String, Path)), request_body = Option<NewLink>,
    responses((status = 200, description = "The link", body = NewLinkResponse), (status = 404, description = "No such open work item")))]
pub async fn create(
    State(app): State<App>,
    principal: Principal,
    Path(id): Path<String>,
    body: Option<Json<NewLink>>,
) -> Result<Json<NewLinkResponse>, ApiError> {
    let id = WorkItemId::new(id);
    let (_, item) = find(&app, &id).ok_or_else(|| ApiError::not_found(format!("there is no open work item `{id}`")))?;
    let assignee = item.to.strip_prefix("user:").map(str::to_owned);
    let person = body.and_then(|Json(body)| body.person).or(assignee);
    let person = person.ok_or_else(|| ApiError::invalid(format!("the work item is assigned to `{}`; name a `person`", item.to)))?;
    {
        let state = app.group.state().read();
        if !work_item::is_assigned(&state, &item, &person) {
            return Err(ApiError::invalid(format!("the work item is assigned to `{}`, so `{person}` cannot answer it", item.to)));
        }
        let is_own = principal.person().is_some_and(|own| **own == *person);
        if !is_own && state.change_of(&id).is_some() {
            // Four-eyes control: otherwise one operator could vote as two.
            let message = "only the person themselves can create a link to vote on a change";
            return Err(ApiError::new(ErrorCode::Forbidden, message));
        }
        if !is_own {
            let roles = state.people.get(person.as_str()).map_or(&[][..], |person| &person.roles);
            principal.require_in(&app, &state, spalla_shared::verb::Verb::People, &permission::Place::Everywhere)?;
            roles.iter().try_for_each(|role| principal.require_role(&app, &state, &permission::role(&state, role)))?;
        }
    }
    let link = WorkItemLink { work_item: id, person: person.into() };
    let path = app.authenticator.work_item_link(&link).ok_or_else(|| ApiError::internal("the link cannot be encoded"))?;
    let url = format!("{}{path}", app.config.public_url());
    Ok(Json(NewLinkResponse { data: LinkPath { path, url } }))
}

/// The work item of a link. Changes nothing. No login: the token in the path authenticates the request.
#[utoipa::path(get, path = "/api/v1/links/{token}", params(("token" = String, Path)),
    responses((status = 200, description = "The work item, or what became of it", body = LinkResponse), (status = 404, description = "The link is not valid")))]
pub async fn show(State(app): State<App>, Path(token): Path<String>) -> Result<Json<LinkResponse>, ApiError> {
    let link = verify(&app, &token)?;
    let name_of = |person: &str| {
        let state = app.group.state().read();
        state.people.get(person).map(|person| person.name.to_string()).filter(|name| !name.is_empty())
    };
    let person = LinkPerson { id: link.person.to_string(), name: name_of(&link.person) };
    let named = |by: &str, choice: Value, at: String| json!({ "by": by, "name": by.strip_prefix("user:").and_then(name_of), "choice": choice, "at": at });
    let own_zone = spalla_engine::local_time::of_site(&app.group.state().read(), &app.config.site).name.to_string();
    let data = match find(&app, &link.work_item) {
        Some((group, item)) => {
            let own = item.votes.iter().find(|vote| vote.by == Actor::user(&link.person));
            let answer = own.map(|vote| named(vote.by.as_str(), json!(vote.choice), vote.at.to_rfc3339()));
            let visit = item.owner.instance().and_then(|instance| visits::for_question(&app, instance));
            let site = work_items::site_of(&group.state().read(), &item);
            let lockdowns = visit.as_ref().map(|_| sessions::lockdowns(&app)).unwrap_or_default();
            let locked = lockdowns.into_iter().find(|lockdown| site.as_ref().is_some_and(|site| lockdown["site"] == site.as_str()));
            let locked_since = locked.and_then(|lockdown| Some(lockdown["since"].as_str()?.to_owned()));
            let watch_list = watch_list::entries_of(&app.group.state().read(), &item, Some(&link.person));
            let work_item = work_items::row(&app.group.state().read(), group.id(), site, item);
            let time_zone = visit.as_ref().map_or(own_zone, |visit| visit.time_zone.clone());
            LinkedWorkItem { person, state: "open", work_item: Some(work_item), visit, watch_list, time_zone, locked_since, answer }
        }
        None => {
            let (state, answer) = match last_record(&app, &link.work_item).await? {
                Some(record) if record.action == "work-item.completed" => {
                    let choice = record.data.get("choice").map(|choice| json!(choice)).unwrap_or_default();
                    ("answered", Some(named(record.actor.as_str(), choice, record.at.to_rfc3339())))
                }
                Some(_) => ("withdrawn", None),
                None => return Err(invalid_link()),
            };
            LinkedWorkItem {
                person,
                state,
                work_item: None,
                visit: None,
                watch_list: Vec::new(),
                time_zone: own_zone,
                locked_since: None,
                answer,
            }
        }
    };
    Ok(Json(LinkResponse { data, freshness: app.group.freshness() }))
}

/// Answers the work item of a link as its person. A repeated answer changes nothing.
#[utoipa::path(post, path = "/api/v1/links/{token}", params(("token" = String, Path)), request_body = Completion,
    responses((status = 200, description = "{index, duplicate}: the answer is committed", body = serde_json::Value),
        (status = 404, description = "The link is not valid"), (status = 409, description = "Somebody else has answered, or the work item was withdrawn")))]
pub async fn answer(
    State(app): State<App>,
    Path(token): Path<String>,
    Json(completion): Json<Completion>,
) -> Result<Json<Value>, ApiError> {
    let link = verify(&app, &token)?;
    let answered = work_items::answer(&app, link.work_item, Actor::user(&link.person), completion).await;
    answered.map_err(|error| match error.status {
        // The link is valid, so the work item existed.
        StatusCode::NOT_FOUND => ApiError::new(ErrorCode::Conflict, "this was answered or withdrawn in the meantime; nothing was changed"),
        _ => error,
    })
}

fn verify(app: &App, token: &str) -> Result<WorkItemLink, ApiError> {
    WorkItemLink::verify(token, &app.group.state().read()).ok_or_else(invalid_link)
}

fn invalid_link() -> ApiError {
    ApiError::not_found("this link is not valid: it is incomplete, or too old; ask reception")
}

fn find(app: &App, id: &WorkItemId) -> Option<(GroupRef, WorkItem)> {
    app.local_groups().into_iter().find_map(|group| {
        let item = group.state().read().work_items.get(id).cloned()?;
        Some((group, item))
    })
}

/// The newest record about a work item in the audit trail.
async fn last_record(app: &App, id: &WorkItemId) -> Result<Option<spalla_history::AuditRow>, ApiError> {
    for group in app.local_groups() {
        let filter = AuditFilter { group: Some(group.id().clone()), subject: Some(id.to_string()), limit: 1, ..AuditFilter::default() };
        let page = app.history.audit(filter).await.map_err(|error| ApiError::internal(error.to_string()))?;
        if let Some(record) = page.rows.into_iter().next() {
            return Ok(Some(record));
        }
    }
    Ok(None)
}
