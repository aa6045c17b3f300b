//! What a change would do to who may open which door, before it is saved.

use super::effects::{self, Names};
use super::titles::{self, position, titled};
use crate::api::{App, Routes, pagination};
use crate::auth::Principal;
use crate::declare::deploy::in_background;
use spalla_api::access::answers::{AccessChangeRow, AccessPreview, AccessPreviewQuery, PreviewAccess, PreviewGroupMembers};
use spalla_api::access::rules::Titled;
use spalla_api::content::Yaml;
use spalla_api::{ApiError, Read};
use spalla_engine::core::permission;
use spalla_engine::declare::change_control::required_approvals;
use spalla_engine::declare::{references, validation};
use spalla_engine::doors::rules::members;
use spalla_engine::evaluator::preview::{self, Difference, Doors, Preview};
use spalla_engine::state::access_rules::MembersChange;
use spalla_engine::state::pending_change::Change;
use spalla_engine::{Command, State};
use spalla_shared::id::{Actor, PersonId};
use spalla_shared::resource::policy::PolicyMode;
use spalla_shared::resource::{self, BadgeKind, Resource, ResourceKey, ResourceKind};
use std::collections::BTreeSet;
use std::sync::Arc;
use tokio::sync::Semaphore;

/// Each has a copy of the state, and takes a processor.
static PREVIEWS: Semaphore = Semaphore::const_new(2);

pub fn routes() -> Routes {
    Routes::default().serve(show).serve(show_members)
}

async fn show(
    app: App,
    principal: Principal,
    PreviewAccess { query, body: Yaml(text) }: PreviewAccess,
) -> Result<Read<AccessPreview>, ApiError> {
    let (by, delete) = (principal.actor.clone(), query.delete.clone());
    let keeps_pins = query.keep_pins;
    work_out(app, by, query, move |mesh| match &delete {
        Some(_) if !text.trim().is_empty() => Err(ApiError::invalid("give documents or `delete`, not both")),
        Some(resource) => deletion(mesh, resource),
        None => declaration(mesh, &principal, &text, keeps_pins),
    })
    .await
}

async fn show_members(
    app: App,
    principal: Principal,
    PreviewGroupMembers { name, body }: PreviewGroupMembers,
) -> Result<Read<AccessPreview>, ApiError> {
    let [add, remove] = [body.add, body.remove].map(|ids| ids.iter().map(|id| PersonId::from(id.trim())).collect());
    let change = MembersChange { group: name.into(), add, remove };
    work_out(app, principal.actor, AccessPreviewQuery::default(), move |mesh| {
        members::check(mesh, &change)?;
        Ok(Change::Members(change))
    })
    .await
}

async fn work_out(
    app: App,
    by: Actor,
    query: AccessPreviewQuery,
    read_change: impl FnOnce(&State) -> Result<Change, ApiError> + Send + 'static,
) -> Result<Read<AccessPreview>, ApiError> {
    let permit = PREVIEWS.acquire().await.ok();
    in_background(move || -> Result<Read<AccessPreview>, ApiError> {
        let _permit = permit;
        let mesh = app.group.state().read();
        let change = read_change(&mesh)?;
        let preview = preview::of_change(&mesh, &change, &by, app.group.time_of_day().now);
        Ok(app.read(answer(&mesh, &change, &preview, &query)?))
    })
    .await
}

fn declaration(mesh: &State, principal: &Principal, text: &str, keeps_pins: bool) -> Result<Change, ApiError> {
    let mut resources = resource::read(text).map_err(crate::api::resources::apply::unreadable)?;
    let is_pin = |resource: &Resource| matches!(resource, Resource::Badge(badge) if badge.kind() == BadgeKind::Pin);
    let mut pins: Vec<Resource> = resources.extract_if(.., |resource| keeps_pins && is_pin(resource)).collect();
    pins.retain(|pin| matches!(pin, Resource::Badge(badge) if mesh.declared_badge(&badge.id()).is_none()));
    spalla_library::add_missing(mesh, &mut resources)?;
    // The command has what the gateway adds, such as the rules of a time zone.
    if let Command::Deploy { resources: complete, .. } = validation::deploy(mesh, resources.clone(), principal.actor.clone())? {
        resources = complete;
    }
    resources.extend(pins);
    Ok(Change::Resources(resources))
}

fn deletion(mesh: &State, text: &str) -> Result<Change, ApiError> {
    let resource = text.split_once('/').and_then(|(kind, name)| Some(ResourceKey::new(ResourceKind::parse(kind)?, name)));
    let resource =
        resource.ok_or_else(|| ApiError::invalid(format!("invalid `delete` `{text}`; write KIND/NAME, such as access-rule/night")))?;
    references::check_unused(mesh, &resource)?;
    Ok(Change::Deletion(resource))
}

fn answer(mesh: &State, change: &Change, preview: &Preview, query: &AccessPreviewQuery) -> Result<AccessPreview, ApiError> {
    let count = |doors: fn(&Difference) -> &Doors| preview.people.values().filter(|difference| doors(difference).total > 0).count();
    let names = Names::after(mesh, change);
    let found = preview.people.iter().filter_map(|(id, difference)| {
        let person = names.of(id);
        Some((position(&person, query.search.as_deref())?, (person, difference)))
    });
    let found: Vec<_> = found.collect();
    let total = found.len();
    let (found, next) = pagination::cut(found, query.after.as_deref(), pagination::limit(query.limit))?;
    let some = |doors: &Doors| effects::some_doors(mesh, doors);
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
        unlocked: some(&preview.unlocked),
        effects: effects::describe(preview, &names),
        effects_left_out: preview.effects_left_out,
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
