//! Changes of rules that wait for approval, and emergency changes that wait for a review. People vote on their work items.

use super::change_effect;
use crate::api::sight::Sight;
use crate::api::{App, Routes, pagination};
use crate::auth::Principal;
use serde_json::Value;
use spalla_api::resources::pending_changes::{ListPendingChanges, ListPendingResources, PendingChangeRow, PendingResource};
use spalla_api::{ApiError, PAGE_LEN_MAX, Page};
use spalla_engine::declare::export::{document, for_reviewers, to_document};
use spalla_engine::declare::proposal::title;
use spalla_engine::people::edits;
use spalla_engine::state::pending_change::{Change, PendingChange};
use spalla_shared::resource::{Person, Resource};

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(list_resources)
}

async fn list(
    app: App,
    principal: Principal,
    ListPendingChanges { query }: ListPendingChanges,
) -> Result<Page<PendingChangeRow>, ApiError> {
    let sight = Sight::of(&app, &principal);
    let rows = {
        let state = app.group.state().read();
        let seen = state.pending_changes_by_id().filter(|(_, change)| sight.sees_change(&state, change));
        // Keys are compared as texts.
        seen.map(|(id, change)| (format!("{:020},{id}", change.at.millis()), row(&state, id, change))).collect()
    };
    pagination::whole_by_default(&app, rows, query.limit, query.after.as_deref())
}

async fn list_resources(
    app: App,
    principal: Principal,
    ListPendingResources { id, query }: ListPendingResources,
) -> Result<Page<PendingResource>, ApiError> {
    let sight = Sight::of(&app, &principal);
    let invalid = |_| ApiError::invalid("invalid `after`; use `next` of the previous page");
    let start: usize = query.after.map_or(Ok(0), |after| after.parse()).map_err(invalid)?;
    let limit = pagination::limit(query.limit);
    let (data, total) = {
        let state = app.group.state().read();
        let missing = || ApiError::not_found(format!("no change `{id}` waits for anyone; `spalla change list` shows all"));
        let change = &state.pending_change(id.as_str()).filter(|change| sight.sees_change(&state, change)).ok_or_else(missing)?.change;
        (resources(&state, change, start, limit), len(change))
    };
    let next = Some(start.saturating_add(limit)).filter(|next| *next < total);
    Ok(pagination::page(&app, data, total, next.map(|next| next.to_string())))
}

fn len(change: &Change) -> usize {
    match change {
        Change::Flow { .. } | Change::Token(_) => 0,
        Change::Person(change) => change.edits.len(),
        Change::Deletion(_) => 1,
        Change::Members(change) => change.people().count(),
        Change::Resources(resources) => resources.len(),
    }
}

/// At most `limit`, from the position `start` on.
fn resources(state: &spalla_engine::State, change: &Change, start: usize, limit: usize) -> Vec<PendingResource> {
    match change {
        Change::Deletion(resource) if start == 0 => {
            let (kind, name) = (resource.kind.as_str(), &resource.name);
            let before = document(state, kind, name).map(|before| for_reviewers(kind, before));
            vec![PendingResource { kind: kind.into(), name: name.to_string(), before, after: None }]
        }
        Change::Flow { .. } | Change::Deletion(_) | Change::Token(_) => Vec::new(),
        Change::Members(change) => {
            let people = change.people().skip(start).take(limit).filter_map(|id| state.person(id));
            people.map(|person| of_person(state, change.applied_to(person))).collect()
        }
        Change::Person(change) => {
            edits::after(state, change).into_iter().skip(start).take(limit).map(|person| of_person(state, person)).collect()
        }
        Change::Resources(resources) => resources
            .iter()
            .skip(start)
            .take(limit)
            .map(|resource| {
                if let Resource::Person(person) = resource {
                    return of_person(state, person.with_kept_keys(state.person(&person.id)));
                }
                let (kind, name) = resource.kind_and_name();
                let (before, after) =
                    (replaced(state, kind, &name).map(|before| for_reviewers(kind, before)), for_reviewers(kind, to_document(resource)));
                PendingResource { kind: kind.into(), name, before, after: Some(after) }
            })
            .collect(),
    }
}

fn of_person(state: &spalla_engine::State, after: Person) -> PendingResource {
    let shown = |person: Person| for_reviewers("person", to_document(&person.into()));
    let (name, before) = (after.id.to_string(), state.person(&after.id).cloned().map(shown));
    PendingResource { kind: "person".into(), name, before, after: Some(shown(after)) }
}

pub(in crate::api) fn row(state: &spalla_engine::State, id: &str, pending: &PendingChange) -> PendingChangeRow {
    let mut resources = resources(state, &pending.change, 0, PAGE_LEN_MAX);
    resources.retain(|resource| resource.after.is_none() || resource.before != resource.after);
    PendingChangeRow {
        id: id.to_owned(),
        title: title(&pending.change),
        by: pending.by.clone(),
        at: pending.at.into(),
        reason: pending.reason.to_string(),
        in_effect: pending.is_in_effect,
        work_items: pending.work_items.iter().cloned().collect(),
        resources,
        resources_omitted: len(&pending.change).checked_sub(PAGE_LEN_MAX).filter(|omitted| *omitted > 0),
        effect: change_effect::of(state, pending),
    }
}

/// The resource as it is now. A new version of a flow replaces its current version.
fn replaced(state: &spalla_engine::State, kind: &str, name: &str) -> Option<Value> {
    document(state, kind, name).or_else(|| {
        let (flow, _) = name.rsplit_once(':').filter(|_| kind == "flow")?;
        let current =
            state.current_plans().map(|plan| plan.key.to_string()).find(|key| key.rsplit_once(':').is_some_and(|(key, _)| key == flow))?;
        document(state, kind, &current)
    })
}
