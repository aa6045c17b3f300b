//! Links with which a person answers a work item without logging in.
//!
//! ```text
//! POST /work-items/{id}/link {person} -> /a/TOKEN      (or a flow puts the link into a message)
//! GET  /links/TOKEN                   -> the work item; changes nothing, because mail scanners open every link
//! POST /links/TOKEN {choice}          -> the answer of the person
//! ```

use super::work_items;
use crate::api::access::visits::rows as visits;
use crate::api::access::watch_list;
use crate::api::people::sessions;
use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::auth::work_item_link::WorkItemLink;
use axum::http::StatusCode;
use spalla_api::flows::work_item_links::{
    AnswerWorkItemLink, CreateWorkItemLink, LinkAnswer, LinkPerson, LinkedWorkItem, ShowWorkItemLink, WorkItemLinkPath,
};
use spalla_api::flows::work_items::WorkItemAnswered;
use spalla_api::{ApiError, Data, ErrorCode, Read};
use spalla_consensus::GroupRef;
use spalla_engine::flows::work_item;
use spalla_engine::people::permission;
use spalla_engine::state::work_item::WorkItem;
use spalla_history::AuditFilter;
use spalla_shared::id::{Actor, WorkItemId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;

pub fn routes() -> Routes {
    Routes::default().serve(create).serve(show).serve(answer)
}

async fn create(
    app: App,
    principal: Principal,
    CreateWorkItemLink { id, body }: CreateWorkItemLink,
) -> Result<Data<WorkItemLinkPath>, ApiError> {
    let (_, item) = find(&app, &id).ok_or_else(|| ApiError::not_found(format!("there is no open work item `{id}`")))?;
    let assignee = item.to.strip_prefix("user:").map(str::to_owned);
    let person = body.0.and_then(|body| body.person).or(assignee);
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
    Ok(Data { data: WorkItemLinkPath { path, url } })
}

async fn show(app: App, ShowWorkItemLink { token }: ShowWorkItemLink) -> Result<Read<LinkedWorkItem>, ApiError> {
    let link = verify(&app, &token)?;
    let name_of = |person: &str| {
        let state = app.group.state().read();
        state.people.get(person).map(|person| person.name.to_string()).filter(|name| !name.is_empty())
    };
    let person = LinkPerson { id: link.person.to_string(), name: name_of(&link.person) };
    let named = |by: &Actor, choice: Option<&str>, at: Timestamp| LinkAnswer {
        by: by.clone(),
        name: by.as_str().strip_prefix("user:").and_then(name_of),
        choice: choice.map(str::to_owned),
        at: at.into(),
    };
    let own_zone = spalla_engine::local_time::of_site(&app.group.state().read(), &app.config.site).name.to_string();
    let data = match find(&app, &link.work_item) {
        Some((group, item)) => {
            let own = item.votes.iter().find(|vote| vote.by == Actor::user(&link.person));
            let answer = own.map(|vote| named(&vote.by, Some(&*vote.choice), vote.at));
            let visit = item.owner.instance().and_then(|instance| visits::for_question(&app, instance));
            let site = work_items::site_of(&group.state().read(), &item);
            let lockdowns = visit.as_ref().map(|_| sessions::lockdowns(&app)).unwrap_or_default();
            let locked = lockdowns.into_iter().find(|lockdown| site.is_some() && lockdown.site == site);
            let locked_since = locked.map(|lockdown| lockdown.since);
            let watch_list = watch_list::entries_of(&app.group.state().read(), &item, Some(&link.person));
            let work_item = work_items::row(&app.group.state().read(), group.id(), site, item);
            let time_zone = visit.as_ref().map_or(own_zone, |visit| visit.time_zone.clone());
            LinkedWorkItem { person, state: "open".into(), work_item: Some(work_item), visit, watch_list, time_zone, locked_since, answer }
        }
        None => {
            let (state, answer) = match last_record(&app, &link.work_item).await? {
                Some(record) if record.action == "work-item.completed" => {
                    let choice = record.data.get("choice").and_then(Value::as_str);
                    ("answered", Some(named(&record.actor, choice, record.at)))
                }
                Some(_) => ("withdrawn", None),
                None => return Err(invalid_link()),
            };
            LinkedWorkItem {
                person,
                state: state.into(),
                work_item: None,
                visit: None,
                watch_list: Vec::new(),
                time_zone: own_zone,
                locked_since: None,
                answer,
            }
        }
    };
    Ok(app.read(data))
}

async fn answer(app: App, AnswerWorkItemLink { token, body }: AnswerWorkItemLink) -> Result<Data<WorkItemAnswered>, ApiError> {
    let link = verify(&app, &token)?;
    let answered = work_items::answer(&app, link.work_item, Actor::user(&link.person), body).await;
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
