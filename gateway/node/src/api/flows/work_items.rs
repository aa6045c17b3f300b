//! Work items: approvals and checklists that flows assign to people.

use super::versions;
use crate::api::access::visits::rows::{self as visits, recipient_name};
use crate::api::access::watch_list;
use crate::api::group_selection::ask_elsewhere;
use crate::api::pagination::{self, TimeKey};
use crate::api::resources::{change_effect, pending_changes};
use crate::api::sight::{Sight, own_sites};
use crate::api::{App, Routes, field_values, propose_to};
use crate::auth::Principal;
use crate::declare::change_control;
use spalla_api::flows::GroupQuery;
use spalla_api::flows::work_items::{
    CompleteWorkItem, ListWorkItems, ShowWorkItem, WorkItemAnswered, WorkItemCheck, WorkItemCompletion, WorkItemCovers, WorkItemField,
    WorkItemRecipient, WorkItemResponse, WorkItemRow, WorkItemVote,
};
use spalla_api::{ApiError, Data, ErrorCode, Page};
use spalla_consensus::GroupRef;
use spalla_engine::command::{Answer, WorkItemAction};
use spalla_engine::core::local_time;
use spalla_engine::core::permission::{self, Place};
use spalla_engine::state::approval::Covers;
use spalla_engine::state::work_item::{WorkItem, WorkItemKind};
use spalla_engine::work::form;
use spalla_engine::{Accepted, Command, State};
use spalla_history::AuditFilter;
use spalla_shared::field::{Field, FieldType, Locale};
use spalla_shared::form_field::FormField;
use spalla_shared::id::{Actor, DeviceId, GroupId, SiteId, WorkItemId};
use spalla_shared::recipient;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;
use std::sync::Arc;

/// A work item with its group and site, and who added its entry.
type Found = (GroupId, Option<SiteId>, WorkItem, Option<Actor>);

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(show).serve(complete)
}

async fn list(app: App, principal: Principal, ListWorkItems { query }: ListWorkItems) -> Result<Page<WorkItemRow>, ApiError> {
    let is_claimed = match query.state.as_deref() {
        None => None,
        Some("open") => Some(false),
        Some("claimed") => Some(true),
        Some(other) => return Err(ApiError::invalid(format!("invalid `state` `{other}`; use open or claimed"))),
    };
    let sight = Sight::of(&app, &principal);
    let search = query.search.as_deref().map(spalla_api::names::Search::new);
    let flows = query.form.as_deref().map(|form| versions::with_form(&app, form));
    let mut totals = BTreeMap::from([("open", 0), ("claimed", 0)]);
    let mut items: Vec<(TimeKey, Found)> = Vec::new();
    let group_query = GroupQuery { group: query.group, site: None };
    let without_sites = app.sites_missing_in_list(&group_query, |site| sight.views(Some(site)));
    for group in app.requested_groups(&group_query)? {
        let state = group.state().read();
        let is_of_flow =
            |item: &&WorkItem| flows.as_ref().is_none_or(|flows| state.flow_of_work_item(item).is_some_and(|flow| flows.contains(flow)));
        let matching = state
            .open_work_items()
            .filter(|item| query.to.as_deref().is_none_or(|to| item.recipients().any(|own| **own == *to)))
            .filter(|item| query.instance.as_deref().is_none_or(|id| item.owner.instance().is_some_and(|own| own.as_str() == id)))
            .filter(is_of_flow)
            .filter(|item| search.as_ref().is_none_or(|search| search.finds(item.title())));
        for item in matching {
            let site = state.building_of_work_item(item);
            let is_listed =
                (!query.mine && sight.views_work_item(&state, item, site.as_ref())) || sight.is_asked(&state, item, site.as_ref());
            if !is_listed || query.site.as_deref().is_some_and(|wanted| site.as_ref().is_none_or(|site| site.as_str() != wanted)) {
                continue;
            }
            *totals.entry(state_of(item)).or_default() += 1;
            if is_claimed.is_none_or(|claimed| claimed == item.claimed_by.is_some()) {
                items.push((position(item), (group.id().clone(), site, item.clone(), requester(&state, item))));
            }
        }
    }
    let total = items.len();
    let (items, next) = pagination::cut(items, query.after.as_deref(), pagination::limit(query.limit))?;
    let mesh = app.group.state().read();
    let rows = items.into_iter().map(|found| row_with_requester(&mesh, found)).collect();
    drop(mesh);
    let totals = totals.into_iter().map(|(state, count)| (state.to_owned(), count)).collect();
    Ok(Page { totals: Some(totals), without_sites, ..pagination::page(&app, rows, total, next) })
}

async fn show(app: App, principal: Principal, ShowWorkItem { id }: ShowWorkItem) -> Result<WorkItemResponse, ApiError> {
    let sight = Sight::of(&app, &principal);
    let found = app.local_groups().into_iter().find_map(|group| {
        let state = group.state().read();
        let mut item = state.open_work_item(&id).filter(|item| sight.sees_work_item(&state, item))?.clone();
        let site = state.building_of_work_item(&item);
        if item.form.show.is_empty() && sight.is_asked(&state, &item, site.as_ref()) {
            item.form.show = entry_values(&state, &item);
        }
        let requested_by = requester(&state, &item);
        Some((group.id().clone(), site, item, requested_by))
    });
    if found.is_none() {
        require_known(&app, &id, |site| own_sites(&app, &principal).contains(Some(site))).await?;
    }
    let mesh = app.group.state().read();
    let (group, site, item, requested_by) = found.ok_or_else(|| {
        ApiError::not_found("this was answered or withdrawn in the meantime; list open work items with `spalla work-item list`")
    })?;
    let instance = item.owner.instance().cloned();
    let watch_list = watch_list::entries_of(&mesh, &item, site.as_ref(), principal.person().map(AsRef::as_ref));
    let change = mesh.change_of(&id).filter(|(_, change)| sight.sees_change(&mesh, change));
    let change = change.map(|(id, change)| pending_changes::row(&mesh, id, change));
    let may_answer = sight.may_answer(&mesh, &item, site.as_ref());
    let data = row_with_requester(&mesh, (group, site, item, requested_by));
    drop(mesh);
    let visit = instance.and_then(|instance| visits::for_question(&app, &instance));
    Ok(WorkItemResponse { data, visit, watch_list, change, may_answer, freshness: app.group.state_freshness() })
}

/// What a work item shows that names no fields. An approval is about all values of its entry. A checklist has those that are not personal.
/// Files stay on the page of the entry.
fn entry_values(state: &State, item: &WorkItem) -> Vec<FormField> {
    let is_approval = matches!(item.kind, WorkItemKind::Approval { .. });
    let has_checklist = matches!(&item.kind, WorkItemKind::Task { checklist, .. } if !checklist.is_empty());
    let instance = item.owner.instance().filter(|_| is_approval || has_checklist || !item.form.checks.is_empty());
    let Some((_, entry)) = instance.and_then(|instance| state.entry_of_instance(instance)) else { return Vec::new() };
    let fields = state.declared_registers().get(&entry.register).into_iter().flat_map(|register| &register.fields);
    let is_file = |field: &Field| matches!(field.kind, FieldType::Photo | FieldType::Signature | FieldType::File);
    let filled = fields.filter(|field| !is_file(field) && !entry.value(&field.name).is_null());
    let shown = filled.filter(|field| is_approval || !field.personal);
    shown.map(|field| FormField { field: field.clone(), value: entry.value(&field.name).clone() }).collect()
}

/// What has a due time comes before everything else.
fn position(item: &WorkItem) -> TimeKey {
    let at = item.due().map_or(item.created_at, |due| Timestamp(due.millis().saturating_add(i64::MIN / 2)));
    TimeKey { at, id: item.id.to_string() }
}

fn state_of(item: &WorkItem) -> &'static str {
    if item.claimed_by.is_some() { "claimed" } else { "open" }
}

/// Who added the entry that the item is about.
fn requester(state: &State, item: &WorkItem) -> Option<Actor> {
    let (entry, _) = state.entry_of_instance(item.owner.instance()?)?;
    Some(state.instance(entry)?.started_by.clone())
}

/// For callers with a login. A link can reach somebody outside the company, and does not name the requester.
fn row_with_requester(mesh: &State, (group, site, item, requester): Found) -> WorkItemRow {
    let person = requester.filter(|actor| actor.as_str().starts_with("user:"));
    let requested_by = person.and_then(|actor| crate::plain_text::name_of(mesh, actor.as_str()));
    WorkItemRow { requested_by, ..row(mesh, &group, site, item) }
}

/// `mesh` has the names of people and roles.
pub(crate) fn row(mesh: &State, group: &GroupId, site: Option<SiteId>, item: WorkItem) -> WorkItemRow {
    let texts = |texts: &[Arc<str>]| Some(texts.iter().map(ToString::to_string).collect());
    let (kind, choices, quorum, checklist, form) = match &item.kind {
        WorkItemKind::Approval { choices, quorum, .. } => ("approval", texts(choices), Some(*quorum), None, None),
        WorkItemKind::Task { checklist, form, .. } => ("task", None, None, texts(checklist), Some(form.into())),
    };
    let zone = site.as_ref().map_or_else(|| local_time::of_flow(mesh, None), |site| local_time::of_site(mesh, site));
    let votes = item.votes.iter().map(|vote| WorkItemVote {
        by: vote.by.clone(),
        choice: vote.choice.to_string(),
        comment: vote.comment.as_deref().map(str::to_owned),
        at: vote.at,
        by_link: (!vote.via.is_login()).then_some(true),
    });
    let locale = Locale::in_zone(&zone.rules);
    let field = |FormField { field, value }: &FormField| {
        let text = match (field.kind, value.as_str()) {
            (FieldType::Person, Some(id)) => mesh.person_name(id),
            (FieldType::Device, Some(id)) => mesh.place_title(id),
            _ => field.text(value, &locale),
        };
        WorkItemField { field: field.clone(), value: value.into(), text }
    };
    let has_checks = mesh.takes_answered_checks() || !item.form.checks.is_empty();
    let checks = if has_checks { item.checks() } else { Vec::new() };
    WorkItemRow {
        time_zone: zone.name.to_string(),
        id: item.id.clone(),
        group: group.clone(),
        site,
        to: if item.outside_address().is_some() { recipient::LINK.into() } else { item.to.to_string() },
        to_name: recipient_name(mesh, &item.to),
        state: state_of(&item).into(),
        claimed_by: item.claimed_by.as_ref().map(ToString::to_string),
        created_at: item.created_at.into(),
        instance: item.owner.instance().cloned(),
        requested_by: None,
        kind: kind.into(),
        title: item.title().to_string(),
        plain_title: crate::plain_text::with_names(mesh, item.title()),
        choices,
        quorum,
        checklist,
        form,
        covers: covers(mesh, &item),
        data: data(mesh, &item),
        votes: votes.collect(),
        due_at: item.due().map(Into::into),
        is_overdue: item.is_overdue(),
        added: item.added.iter().map(|to| WorkItemRecipient { to: to.to_string(), to_name: recipient_name(mesh, to) }).collect(),
        not_by: item.not_by.iter().map(ToString::to_string).collect(),
        round: item.rounds().map(|rounds| rounds.done.saturating_add(1)),
        show: item.form.show.iter().map(field).collect(),
        ask: item.form.ask.iter().map(field).collect(),
        checks: checks.iter().map(|check| WorkItemCheck { text: check.text.to_string(), needs_photo: check.needs_photo }).collect(),
    }
}

/// That of a change also gets `names`, and how many `more` there are: what the change is about, for a title in any language.
fn data(mesh: &State, item: &WorkItem) -> serde_json::Value {
    let mut data: serde_json::Value = (&item.data).into();
    let pending = item.data.get("change").and_then(Value::as_str).and_then(|id| mesh.pending_change(id));
    if let Some((pending, fields)) = pending.filter(|pending| pending.work_items.contains(&item.id)).zip(data.as_object_mut()) {
        fields.insert("names".into(), change_effect::names(mesh, &pending.change).into());
        fields.insert("more".into(), change_effect::names_omitted(&pending.change).into());
    }
    data
}

/// What the approval allows at most, with the names that people know.
fn covers(mesh: &State, item: &WorkItem) -> Option<WorkItemCovers> {
    let is_of_flow = item.owner.instance().is_some() && matches!(item.kind, WorkItemKind::Approval { .. });
    let covers = Some(Covers::of(&item.data)).filter(|covers| is_of_flow && *covers != Covers::default())?;
    let named = |id: &Arc<str>, name: Option<&Arc<str>>| name.filter(|name| !name.is_empty()).unwrap_or(id).to_string();
    let person = |id: &Arc<str>| mesh.distinct_name(id.strip_prefix("user:").unwrap_or(id)).unwrap_or_else(|| id.to_string());
    let door = |id: &Arc<str>| named(id, mesh.device_state(&DeviceId::new(id)).map(|door| &door.device.title));
    Some(WorkItemCovers {
        holders: covers.holders.iter().map(person).collect(),
        areas: covers.areas.iter().map(|name| named(name, mesh.area(name).and_then(|area| area.title.as_ref()))).collect(),
        doors: covers.doors.iter().map(door).collect(),
        until: covers.until.map(Into::into),
    })
}

pub(crate) async fn complete(
    app: App,
    principal: Principal,
    CompleteWorkItem { id, body }: CompleteWorkItem,
) -> Result<Data<WorkItemAnswered>, ApiError> {
    require_approve(&app, &principal, &id)?;
    super::remote_answers::require_answerer(&app, &principal, &id)?;
    let answered = answer(&app, id.clone(), (principal.actor.clone(), false), body).await;
    if answered.as_ref().is_err_and(|error| error.code == ErrorCode::NotFound) {
        require_known(&app, &id, |site| own_sites(&app, &principal).contains(Some(site))).await?;
    }
    answered
}

/// Whose work item it is, `apply` decides. It also recognises a repeated answer to one that is no longer open.
fn require_approve(app: &App, principal: &Principal, id: &WorkItemId) -> Result<(), ApiError> {
    let sight = Sight::of(app, principal);
    let found = app.local_groups().into_iter().find_map(|group| {
        let state = group.state().read();
        let item = state.open_work_item(id)?;
        let site = state.building_of_work_item(item);
        Some((sight.recipient_in(&state, item, site.as_ref()).unwrap_or(&item.to).clone(), site))
    });
    let mesh = app.group.state().read();
    let unknown = if principal.person().is_some() { Place::Anywhere } else { Place::Everywhere };
    let place = found.map_or(unknown, |(to, site)| permission::place_of_answer(&mesh, &to, site.as_ref()));
    principal.require_in(app, &mesh, Verb::Approve, &place)
}

/// Commits the answer of `by`, who was authenticated: by a link if `by_link`, else by a login.
pub(crate) async fn answer(
    app: &App,
    id: WorkItemId,
    (by, by_link): (Actor, bool),
    completion: WorkItemCompletion,
) -> Result<Data<WorkItemAnswered>, ApiError> {
    let comment: Option<Arc<str>> = completion.comment.map(Arc::from);
    let is_change = app.group.state().read().change_of(&id).is_some();
    let client_key = completion.key.as_deref();
    let vote_key = completion.choice.as_ref().map(|choice| format!("{id}/{by}/{choice}/{}", client_key.unwrap_or_default()));
    if let (true, Some(choice), Some(key)) = (is_change, &completion.choice, &vote_key) {
        let voted = change_control::vote(&app.group, &id, &choice.as_str().into(), comment, &by, &key.as_str().into()).await?;
        let changed = voted.changed.iter().map(ToString::to_string).collect();
        return Ok(Data { data: WorkItemAnswered { index: voted.index, duplicate: voted.is_duplicate, changed: Some(changed) } });
    }
    // Of a work item that is closed, only the keys of its answers show where and what it was.

    let repeated_vote = vote_key.filter(|key| app.group.state().read().has_answer_with_key(key));
    // Another choice is another answer, not a repetition.
    let key = repeated_vote.unwrap_or_else(|| format!("{id}/{by}/{}", client_key.or(completion.choice.as_deref()).unwrap_or_default()));
    let group = app.find_group(&GroupQuery::default(), |state| state.is_work_item_open(&id) || state.has_answer_with_key(&key))?;
    let choice: Option<Arc<str>> = completion.choice.map(Arc::from);
    let typed = completion.answers.as_ref().map(Value::from);
    let answers = parse_answers(app, &group, &id, choice.as_deref(), typed)?;
    let checks = completion.checks.map_or(Value::Null, |checks| Value::array(checks.iter().map(Value::from).collect()));
    check_photos(app, &checks)?;
    let action = WorkItemAction::from(Answer { choice, answers, checks, comment, is_by_link: by_link });
    let (receipt, accepted) = propose_to(&group, Command::WorkItem { id, action, by, key: key.into() }).await?;
    Ok(Data { data: WorkItemAnswered { index: receipt.index, duplicate: accepted == Accepted::Duplicate, changed: None } })
}

/// Reads the values of a form as people write them in the building. `apply` knows no spellings that differ between places.
fn parse_answers(app: &App, group: &GroupRef, id: &WorkItemId, choice: Option<&str>, typed: Option<Value>) -> Result<Value, ApiError> {
    let open = {
        let state = group.state().read();
        state.open_work_item(id).map(|item| (item.clone(), state.building_of_work_item(item)))
    };
    match (open, typed) {
        (Some((item, site)), typed) if !item.form.ask.is_empty() => {
            field_values::parse(app, site.as_ref(), &form::asked_fields(&item, choice), &typed.unwrap_or_default(), None)
        }
        (Some(_), Some(_)) if choice.is_some() => {
            Err(ApiError::invalid("use either `choice` (for an approval) or `answers` (for a form), not both"))
        }
        (Some((WorkItem { kind: WorkItemKind::Task { form, .. }, .. }, site)), Some(typed)) => {
            field_values::parse_by_schema(app, site.as_ref(), &form, &typed)
        }
        (_, None) if choice.is_some() => Ok(Value::Null),
        (_, typed) => Ok(typed.unwrap_or_else(Value::empty_object)),
    }
}

/// Refuses a photo that was not uploaded. `apply` checks everything else.
fn check_photos(app: &App, checks: &Value) -> Result<(), ApiError> {
    let field = [Field::new("photo", FieldType::Photo)];
    for photo in checks.as_array().unwrap_or_default().iter().filter_map(|line| line.get("photo")).filter(|photo| !photo.is_null()) {
        field_values::parse(app, None, &field, &Value::object([("photo", photo.clone())]), None)?;
    }
    Ok(())
}

/// For a work item that is not open here: fails if it may be open in a building without a replica at this gateway.
pub(super) async fn require_known(app: &App, id: &WorkItemId, may_name: impl Fn(&SiteId) -> bool) -> Result<(), ApiError> {
    let mut sites = app.sites_elsewhere(|_| true);
    if sites.is_empty() || last_record(app, id).await?.is_some() {
        return Ok(());
    }
    sites.retain(|site| may_name(&site.name));
    Err(ask_elsewhere(
        ErrorCode::NotFound,
        "this gateway cannot show or answer this work item, which may be open in another building",
        &sites,
    ))
}

/// The newest record about a work item in the audit trail.
pub(super) async fn last_record(app: &App, id: &WorkItemId) -> Result<Option<spalla_history::AuditRow>, ApiError> {
    for group in app.local_groups() {
        let filter = AuditFilter { group: Some(group.id().clone()), subject: Some(id.to_string()), limit: 1, ..AuditFilter::default() };
        let page = app.history.audit(filter).await.map_err(ApiError::internal)?;
        if let Some(record) = page.rows.into_iter().next() {
            return Ok(Some(record));
        }
    }
    Ok(None)
}
