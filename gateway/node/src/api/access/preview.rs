//! What a change would do to who may open which door, before it is saved.

use super::titles::{self, position, titled};
use crate::api::{App, Routes, pagination};
use crate::auth::Principal;
use crate::declare::deploy::in_background;
use spalla_api::access::answers::{AccessChangeRow, AccessPreview, AccessPreviewQuery, PreviewAccess, SomeDoors};
use spalla_api::access::rules::Titled;
use spalla_api::content::Yaml;
use spalla_api::{ApiError, Read};
use spalla_engine::State;
use spalla_engine::core::permission;
use spalla_engine::declare::change_control::required_approvals;
use spalla_engine::declare::{references, validation};
use spalla_engine::doors::rules::preview::{self, Difference, Doors};
use spalla_engine::state::pending_change::Change;
use spalla_shared::id::PersonId;
use spalla_shared::resource::policy::PolicyMode;
use spalla_shared::resource::{self, Resource, ResourceKey, ResourceKind};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tokio::sync::Semaphore;

/// Each has a copy of the state, and takes a processor.
static PREVIEWS: Semaphore = Semaphore::const_new(2);

pub fn routes() -> Routes {
    Routes::default().serve(show)
}

async fn show(
    app: App,
    principal: Principal,
    PreviewAccess { query, body: Yaml(text) }: PreviewAccess,
) -> Result<Read<AccessPreview>, ApiError> {
    let permit = PREVIEWS.acquire().await.ok();
    in_background(move || -> Result<Read<AccessPreview>, ApiError> {
        let _permit = permit;
        let mesh = app.group.state().read();
        let change = match &query.delete {
            Some(_) if !text.trim().is_empty() => return Err(ApiError::invalid("give documents or `delete`, not both")),
            Some(resource) => deletion(&mesh, resource)?,
            None => declaration(&mesh, &principal, &text)?,
        };
        Ok(app.read(answer(&mesh, &change, &query)?))
    })
    .await
}

fn declaration(mesh: &State, principal: &Principal, text: &str) -> Result<Change, ApiError> {
    let mut resources = resource::read(text).map_err(crate::api::resources::apply::unreadable)?;
    spalla_library::add_missing(mesh, &mut resources)?;
    validation::deploy(mesh, resources.clone(), principal.actor.clone())?;
    Ok(Change::Resources(resources))
}

fn deletion(mesh: &State, text: &str) -> Result<Change, ApiError> {
    let resource = text.split_once('/').and_then(|(kind, name)| Some(ResourceKey::new(ResourceKind::parse(kind)?, name)));
    let resource =
        resource.ok_or_else(|| ApiError::invalid(format!("invalid `delete` `{text}`; write KIND/NAME, such as access-rule/night")))?;
    references::check_unused(mesh, &resource)?;
    Ok(Change::Deletion(resource))
}

fn answer(mesh: &State, change: &Change, query: &AccessPreviewQuery) -> Result<AccessPreview, ApiError> {
    let differences = preview::differences(mesh, change);
    let count = |doors: fn(&Difference) -> &Doors| differences.values().filter(|difference| doors(difference).total > 0).count();
    let declared = if let Change::Resources(resources) = change { resources.as_slice() } else { &[] };
    let names: BTreeMap<&PersonId, &str> = declared
        .iter()
        .filter_map(|resource| if let Resource::Person(one) = resource { Some((&one.id, &*one.name)) } else { None })
        .collect();
    let found = differences.iter().filter_map(|(id, difference)| {
        let person = names.get(id).map_or_else(|| titles::person(mesh, id), |name| titled(id, Some(name)));
        Some((position(&person, query.search.as_deref())?, (person, difference)))
    });
    let found: Vec<_> = found.collect();
    let total = found.len();
    let (found, next) = pagination::cut(found, query.after.as_deref(), pagination::limit(query.limit))?;
    let some = |doors: &Doors| SomeDoors { total: doors.total, doors: doors.named.iter().map(|door| titles::door(mesh, door)).collect() };
    let people = found.into_iter().map(|(person, difference)| AccessChangeRow {
        person,
        gains: some(&difference.gains),
        loses: some(&difference.loses),
        retimed: some(&difference.retimed),
    });
    let approvers: BTreeSet<Arc<str>> = required_approvals(mesh, change, PolicyMode::Enforce).into_iter().map(|needed| needed.to).collect();
    Ok(AccessPreview {
        gaining: count(|difference| &difference.gains),
        losing: count(|difference| &difference.loses),
        retimed: count(|difference| &difference.retimed),
        unlocked: some(&preview::retimed_unlocks(mesh, change)),
        approvers: approvers.iter().map(|to| approver(mesh, to)).collect(),
        people: people.collect(),
        total,
        next,
    })
}

fn approver(mesh: &State, to: &str) -> Titled {
    let title = match to.strip_prefix("role:") {
        Some(role) => titled(role, Some(&permission::role(mesh, role).title)).title,
        None => titles::person(mesh, to.trim_start_matches("user:")).title,
    };
    Titled { id: to.into(), title }
}
