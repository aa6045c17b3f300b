//! Deletes declared resources.

use super::declarations::Precondition;
use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::declare::change_control::{self, Reason};
use axum::http::HeaderMap;
use spalla_api::resources::deletions::{DeleteResource, DeletedResource};
use spalla_api::{ApiError, Data};
use spalla_engine::command::FlowAction;
use spalla_engine::core::permission::Place;
use spalla_engine::declare::deletion::{in_use, running_users, site_with_users};
use spalla_engine::declare::kinds::permission_to_read;
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::GroupId;
use spalla_shared::resource::{ResourceKey, ResourceKind};
use spalla_shared::verb::Verb;

pub fn routes() -> Routes {
    Routes::default().serve(delete)
}

async fn delete(
    app: App,
    (principal, headers): (Principal, HeaderMap),
    DeleteResource { kind, name, query }: DeleteResource,
) -> Result<Data<DeletedResource>, ApiError> {
    if kind == "flow" {
        return delete_flow(&app, &principal, &name).await;
    }
    let resource = ResourceKind::parse(&kind).map(|kind| ResourceKey::new(kind, name.as_str()));
    let resource = resource.ok_or_else(|| {
        let kinds: Vec<&str> = ResourceKind::ALL.into_iter().map(ResourceKind::as_str).collect();
        ApiError::invalid(format!("there is no kind of resource `{kind}`; use flow, {}", kinds.join(", ")))
    })?;
    let not_found = || ApiError::not_found(format!("{resource} is not declared"));
    {
        let state = app.group.state().read();
        let declared = state.declared(&resource);
        // Without this permission, the answer must not show which resources exist.
        match &declared {
            Some(declared) => principal.require_declaration(&app, &state, declared)?,
            None => {
                let place = permission_to_read(&resource).map_or(Place::Anywhere, |(_, place)| place);
                principal.require_in(&app, &state, Verb::View, &place)?;
            }
        }
        declared.ok_or_else(not_found)?;
    }
    check_site(&app, &resource)?;
    if query.emergency.as_ref().is_some_and(|reason| reason.trim().is_empty()) {
        return Err(ApiError::invalid("`override` needs a reason, which the people who review the change read"));
    }
    let reason = Reason { is_emergency: query.emergency.is_some(), text: query.emergency.unwrap_or(query.reason).into() };
    let precondition = Precondition::of(&headers)?;
    let check = |state: &spalla_engine::State| match (&precondition, state.declared(&resource)) {
        (Some(required), Some(declared)) => required.check(state, &[declared]),
        _ => Ok(()),
    };
    let deleted = change_control::delete(&app.group, &resource, &principal.actor, &reason, check).await?;
    Ok(Data { data: DeletedResource { deleted: resource.to_string(), pending: deleted.pending, index: deleted.index } })
}

async fn delete_flow(app: &App, principal: &Principal, name: &str) -> Result<Data<DeletedResource>, ApiError> {
    principal.require(app, Verb::Flows, &Place::Everywhere)?;
    let parts = name.split_once(':').and_then(|(path, version)| Some((path.split_once('/')?, version)));
    let Some(((namespace, name), version)) = parts else {
        return Err(ApiError::invalid(format!("`{name}` is not a version of a flow; use NAMESPACE/NAME:VERSION")));
    };
    let flow = FlowKey { namespace: namespace.into(), name: name.into(), version: version.into() };
    let deleted = change_control::change_flow(&app.group, &flow, FlowAction::Remove, &principal.actor).await?;
    Ok(Data { data: DeletedResource { deleted: format!("flow {flow}"), pending: deleted.pending, index: deleted.index } })
}

/// Rejects the deletion of what is in use at a site, which only the group of the site knows.
fn check_site(app: &App, resource: &ResourceKey) -> Result<(), ApiError> {
    let Some(site) = site_with_users(&app.group.state().read(), resource) else { return Ok(()) };
    let has_gateways = app.group.state().read().has_member_at(&site);
    if !has_gateways {
        return Ok(());
    }
    let group = app.loaded_group(&GroupId::of_site(&site))?;
    let users = running_users(&group.state().read(), resource);
    if users.is_empty() { Ok(()) } else { Err(in_use(resource, &users).into()) }
}
