//! Links with which a person answers a work item without logging in.
//!
//! ```text
//! POST /work-items/{id}/link {person} -> /a/TOKEN      (or a flow puts the link into a message)
//! GET  /links/TOKEN                   -> the work item; changes nothing, because mail scanners open every link
//! POST /links/TOKEN {choice}          -> the answer of the person
//! ```

use super::work_items::{self, last_record};
use crate::api::access::visits::rows as visits;
use crate::api::access::watch_list;
use crate::api::people::sessions;
use crate::api::sight::Sight;
use crate::api::{App, Routes, propose_to};
use crate::auth::Principal;
use crate::auth::work_item_link::{Question, WorkItemLink};
use axum::http::StatusCode;
use spalla_api::flows::work_item_links::{
    AnswerWorkItemLink, CreateWorkItemLink, LinkAnswer, LinkPerson, LinkedWorkItem, ShowWorkItemLink, WorkItemLinkPath,
};
use spalla_api::flows::work_items::WorkItemAnswered;
use spalla_api::{ApiError, Data, ErrorCode, Read};
use spalla_consensus::GroupRef;
use spalla_engine::Command;
use spalla_engine::command::WorkItemAction;
use spalla_engine::core::permission::{self, Place};
use spalla_engine::people::{identity, lifecycle};
use spalla_engine::state::effect::Owner;
use spalla_engine::state::work_item::WorkItem;
use spalla_shared::audit::{AuditAction, WorkItemData};
use spalla_shared::id::{Actor, SiteId, WorkItemId};
use spalla_shared::recipient;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;

pub fn routes() -> Routes {
    Routes::default().serve(create).serve(show).serve(answer)
}

async fn create(
    app: App,
    principal: Principal,
    CreateWorkItemLink { id, body }: CreateWorkItemLink,
) -> Result<Data<WorkItemLinkPath>, ApiError> {
    let not_found = || ApiError::not_found(format!("there is no open work item `{id}`"));
    let sight = Sight::of(&app, &principal);
    let (group, question) = find(&app, &id).ok_or_else(not_found)?;
    let assignee = question.item.to.strip_prefix("user:").map(str::to_owned);
    let person = body.0.and_then(|body| body.person).or(assignee).or_else(|| principal.person().map(ToString::to_string));
    let is_handed = principal.person().is_none();
    // Before anything that names the assignee.
    if !is_handed && !sight.sees_work_item(&group.state().read(), &question.item) {
        return Err(not_found());
    }
    let person = check_creation(&app, &principal, &question, person)?;
    let by = principal.actor.clone();
    let key = format!("{id}/{by}/link/{}", Actor::user(&person)).into();
    let action = WorkItemAction::RecordLinks { people: vec![person.as_str().into()], is_handed };
    propose_to(&group, Command::WorkItem { id: id.clone(), action, by, key }).await?;
    let link = WorkItemLink { work_item: id, person: person.into() };
    let path = app.authenticator.work_item_link(&link).ok_or_else(|| ApiError::internal("the link cannot be encoded"))?;
    let url = format!("{}{path}", app.config.public_url());
    Ok(Data { data: WorkItemLinkPath { path, url } })
}

/// Returns the person. People get only their own link. A program gets that of a person whose permissions it has itself.
fn check_creation(app: &App, principal: &Principal, question: &Question, person: Option<String>) -> Result<String, ApiError> {
    let (mesh, to) = (app.group.state().read(), &question.item.to);
    principal.require_in(app, &mesh, Verb::Approve, &question.place(&mesh))?;
    let person = person.ok_or_else(|| ApiError::invalid(format!("the work item is assigned to `{to}`; name a `person`")))?;
    match principal.person() {
        Some(own) if **own == *person => {}
        Some(_) => return Err(ApiError::new(ErrorCode::Forbidden, "a link answers for its person, so you can create only your own")),
        None => {
            principal.require_in(app, &mesh, Verb::People, &Place::Everywhere)?;
            let roles = mesh.person(person.as_str()).map_or(&[][..], |person| &person.roles);
            roles.iter().try_for_each(|role| principal.require_role(app, &mesh, &permission::role(&mesh, role)))?;
        }
    }
    if mesh.change_of(&question.item.id).is_some() {
        return Err(ApiError::new(ErrorCode::Forbidden, "a change of rules cannot be decided by link; log in to vote on it"));
    }
    if !question.is_open_to(&mesh, &person) {
        let message = format!("`{person}` cannot answer this work item; that needs an active person who is `{to}` and may `approve`");
        return Err(ApiError::invalid(message));
    }
    Ok(person)
}

async fn show(app: App, ShowWorkItemLink { token }: ShowWorkItemLink) -> Result<Read<LinkedWorkItem>, ApiError> {
    let (link, open) = verify(&app, &token)?;
    if link.is_for_outsider() {
        return Ok(app.read(show_to_outsider(&app, &link, open).await?));
    }
    let name_of = |person: &str| {
        let state = app.group.state().read();
        state.known_name(person).map(str::to_owned)
    };
    let person = LinkPerson { id: link.person.to_string(), name: name_of(&link.person) };
    let named = |by: &Actor, choice: Option<&str>, at: Timestamp| LinkAnswer {
        by: by.clone(),
        name: by.as_str().strip_prefix("user:").and_then(name_of),
        choice: choice.map(str::to_owned),
        at: at.into(),
    };
    let own_zone = spalla_engine::core::local_time::of_site(&app.group.state().read(), &app.config.site).name.to_string();
    let data = match open {
        Some((group, Question { item, site, .. })) => {
            let own = item.votes.iter().find(|vote| vote.by == Actor::user(&link.person));
            let answer = own.map(|vote| named(&vote.by, Some(&*vote.choice), vote.at));
            let visit = item.owner.instance().and_then(|instance| visits::for_question(&app, instance));
            let lockdowns = visit.as_ref().map(|_| sessions::lockdowns(&app)).unwrap_or_default();
            let locked = lockdowns.into_iter().find(|lockdown| site.is_some() && lockdown.site == site);
            let locked_since = locked.map(|lockdown| lockdown.since);
            let emergency = site.as_ref().and_then(|site| crate::visits::emergency_at(&app.group, &app.local_groups(), site));
            let is_evacuated = visit.is_some() && emergency == Some("evacuation");
            let is_locked_down = visit.is_some() && emergency == Some("lockdown");
            let watch_list = watch_list::entries_of(&app.group.state().read(), &item, site.as_ref(), Some(&link.person));
            let work_item = work_items::row(&app.group.state().read(), group.id(), site, item);
            let time_zone = visit.as_ref().map_or(own_zone, |visit| visit.time_zone.clone());
            LinkedWorkItem {
                person,
                state: "open".into(),
                work_item: Some(work_item),
                visit,
                watch_list,
                time_zone,
                locked_since,
                is_evacuated,
                is_locked_down,
                answer,
                guidance: None,
            }
        }
        None => {
            let (state, answer) = match last_record(&app, &link.work_item).await? {
                Some(record) if record.known_action() == Some(AuditAction::WorkItemCompleted) => {
                    let choice = WorkItemData::read(record.fields()).choice;
                    ("answered", Some(named(&record.actor, choice.as_deref(), record.at)))
                }
                Some(_) => ("withdrawn", None),
                None => {
                    require_known(&app, &link).await?;
                    return Err(invalid_link());
                }
            };
            LinkedWorkItem {
                person,
                state: state.into(),
                work_item: None,
                visit: None,
                watch_list: Vec::new(),
                time_zone: own_zone,
                locked_since: None,
                is_evacuated: false,
                is_locked_down: false,
                answer,
                guidance: None,
            }
        }
    };
    Ok(app.read(data))
}

/// Only the form, and afterwards whether it was answered: no names of our people, and none of the flow's data.
async fn show_to_outsider(app: &App, link: &WorkItemLink, open: Option<(GroupRef, Question)>) -> Result<LinkedWorkItem, ApiError> {
    let mut address = open.as_ref().and_then(|(_, question)| question.item.outside_address()).map(str::to_owned);
    let work_item = open.map(|(group, Question { item, site, .. })| {
        let item = WorkItem { data: Value::Null, added: Vec::new(), not_by: Vec::new(), claimed_by: None, owner: Owner::Detached, ..item };
        work_items::row(&app.group.state().read(), group.id(), site, item)
    });
    let state = match &work_item {
        Some(_) => "open",
        None => match last_record(app, &link.work_item).await? {
            Some(record) if record.known_action() == Some(AuditAction::WorkItemCompleted) => {
                address = record.actor.as_str().strip_prefix(recipient::LINK).map(str::to_owned);
                "answered"
            }
            Some(_) => "withdrawn",
            None => return require_known(app, link).await.and(Err(invalid_link())),
        },
    };
    Ok(LinkedWorkItem {
        person: LinkPerson { id: String::new(), name: None },
        state: state.into(),
        time_zone: work_item.as_ref().map_or_else(|| "UTC".into(), |item| item.time_zone.clone()),
        work_item,
        visit: None,
        watch_list: Vec::new(),
        locked_since: None,
        is_evacuated: false,
        is_locked_down: false,
        answer: None,
        guidance: address.and_then(|address| crate::api::access::guidance::of_outsider(app, &address)),
    })
}

async fn answer(app: App, AnswerWorkItemLink { token, body }: AnswerWorkItemLink) -> Result<Data<WorkItemAnswered>, ApiError> {
    let (link, open) = verify(&app, &token)?;
    let too_late = || ApiError::new(ErrorCode::Conflict, "this was answered or withdrawn in the meantime; nothing was changed");
    if open.is_none() {
        require_known(&app, &link).await?;
    }
    // `apply` recognises a repeated answer, but it would also accept one to a work item that this replica does not have yet.
    let by = match open {
        Some((_, question)) if link.is_for_outsider() => Actor::new(&*question.item.to),
        None if link.is_for_outsider() => {
            let record = last_record(&app, &link.work_item).await?;
            record.map(|record| record.actor).filter(|actor| actor.as_str().starts_with(recipient::LINK)).ok_or_else(too_late)?
        }
        None if !may_repeat(&app, &link).await? => return Err(too_late()),
        _ => Actor::user(&link.person),
    };
    let answered = work_items::answer(&app, link.work_item, (by, true), body).await;
    answered.map_err(|error| match error.status {
        // The link is valid, so the work item existed.
        StatusCode::NOT_FOUND => too_late(),
        _ => error,
    })
}

async fn require_known(app: &App, link: &WorkItemLink) -> Result<(), ApiError> {
    let may_approve = |site: &SiteId| app.group.state().read().roles_allow(&link.person, Verb::Approve, &Place::Site(site.clone()));
    work_items::require_known(app, &link.work_item, may_approve).await
}

/// Whether the person may approve at all, or has completed the work item.
async fn may_repeat(app: &App, link: &WorkItemLink) -> Result<bool, ApiError> {
    let may_approve = app.group.state().read().roles_allow(&link.person, Verb::Approve, &Place::Anywhere);
    if may_approve {
        return Ok(true);
    }
    let record = last_record(app, &link.work_item).await?;
    Ok(record
        .is_some_and(|record| record.known_action() == Some(AuditAction::WorkItemCompleted) && record.actor == Actor::user(&link.person)))
}

/// The link, and its question if that is open. Checks the rights that its person, and a program that has received it, have now.
fn verify(app: &App, token: &str) -> Result<(WorkItemLink, Option<(GroupRef, Question)>), ApiError> {
    let link = WorkItemLink::verify(token, &app.group.state().read()).ok_or_else(invalid_link)?;
    let open = find(app, &link.work_item);
    let mesh = app.group.state().read();
    let works = match &open {
        Some((_, question)) if link.is_for_outsider() => question.item.outside_address().is_some(),
        Some((_, question)) => {
            question.is_open_to(&mesh, &link.person)
                && question.item.holder_of_link(&link.person).is_none_or(|program| identity::has_standing(&mesh, program))
        }
        None => !lifecycle::has_left(&mesh, &link.person),
    };
    if works { Ok((link, open)) } else { Err(invalid_link()) }
}

/// The work item of a valid link, while it is open.
pub(crate) fn open_item(app: &App, token: &str) -> Result<spalla_engine::state::work_item::WorkItem, ApiError> {
    let (_, open) = verify(app, token)?;
    open.map(|(_, question)| question.item).ok_or_else(invalid_link)
}

fn invalid_link() -> ApiError {
    ApiError::not_found("this link is not valid: it is incomplete, too old or no longer for you; log in, or ask reception")
}

fn find(app: &App, id: &WorkItemId) -> Option<(GroupRef, Question)> {
    app.local_groups().into_iter().find_map(|group| {
        let question = {
            let state = group.state().read();
            Question::of(&state, state.open_work_item(id)?)
        };
        Some((group, question))
    })
}
