//! Declared resources as documents that `apply` accepts, and their versions.
//!
//! A client that changes a resource sends the version that it has read. If someone else has changed the resource since, nothing happens:
//!
//! ```text
//! GET /resources/device/hq%2Fdoor-1      -> ETag: "5f1c…"
//! POST /apply   If-Match: "5f1c…"        -> 200, or 412 if the device has another version by now
//! ```

use crate::api::{App, Routes, pagination};
use crate::auth::Principal;
use axum::http::{HeaderMap, HeaderName, header};
use serde_json::Value;
use sha2::{Digest, Sha256};
use spalla_api::resources::declarations::{
    ListDocuments, ResourceRights, ShowResource, ShowResourceRights, VersionedDocument, document_name,
};
use spalla_api::{ApiError, ErrorCode, Page, Read};
use spalla_engine::declare::export::{document, documents};
use spalla_engine::declare::kinds::permission_to_read;
use spalla_shared::resource::{Resource, ResourceKey, ResourceKind};

/// The kinds that a mesh has few of, unlike people and devices.
const LISTED_KINDS: [&str; 18] = [
    "area",
    "pool",
    "monitor",
    "printer",
    "register",
    "visit-kind",
    "emergency-plan",
    "role",
    "rota",
    "policy",
    "webhook",
    "client",
    "connection",
    "schedule",
    "holiday-calendar",
    "access-group",
    "access-rule",
    "settings",
];

pub fn routes() -> Routes {
    Routes::default().serve(show).serve(rights).serve(list)
}

async fn list(app: App, principal: Principal, ListDocuments { kind, query }: ListDocuments) -> Result<Page<Value>, ApiError> {
    let listed = ResourceKind::parse(&kind).filter(|_| LISTED_KINDS.contains(&kind.as_str()));
    let kind =
        listed.ok_or_else(|| ApiError::invalid(format!("`{kind}` cannot be listed here; use one of {}", LISTED_KINDS.join(", "))))?;
    if let Some((verb, place)) = permission_to_read(&ResourceKey::new(kind, "")) {
        principal.require(&app, verb, &place)?;
    }
    let found = documents(&app.group.state().read(), kind);
    let rows = found.into_iter().map(|document| (document_name(&document), document)).collect();
    pagination::whole_by_default(&app, rows, query.limit, query.after.as_deref())
}

async fn show(app: App, principal: Principal, ShowResource { kind, name }: ShowResource) -> Result<VersionedDocument, ApiError> {
    let resource = ResourceKind::parse(&kind).map(|kind| ResourceKey::new(kind, name.as_str()));
    if let Some((verb, place)) = resource.as_ref().and_then(permission_to_read) {
        principal.require(&app, verb, &place)?;
    }
    let declared = document(&app.group.state().read(), &kind, &name);
    let declared = declared.ok_or_else(|| ApiError::not_found(format!("{kind} `{name}` is not declared")))?;
    Ok(VersionedDocument { version: Some(etag(&declared)), document: app.read(declared) })
}

async fn rights(
    app: App,
    mut principal: Principal,
    ShowResourceRights { kind, name }: ShowResourceRights,
) -> Result<Read<ResourceRights>, ApiError> {
    let not_found = || ApiError::not_found(format!("{kind} `{name}` is not declared"));
    let resource = ResourceKey::new(ResourceKind::parse(&kind).ok_or_else(not_found)?, name.as_str());
    if let Some((verb, place)) = permission_to_read(&resource) {
        principal.require(&app, verb, &place)?;
    }
    let state = app.group.state().read();
    let declared = state.declared(&resource).ok_or_else(not_found)?;
    // A question is no attempt.
    principal.records_refusals = false;
    Ok(app.read(ResourceRights { may_change: principal.require_declaration(&app, &state, &declared).is_ok() }))
}

/// The versions that a request requires, from its headers `If-Match` and `If-None-Match`.
pub struct Precondition {
    /// `*`: any version.
    matches: Option<String>,
    /// The resource must not exist yet.
    is_new: bool,
}

impl Precondition {
    /// None if the request requires nothing.
    pub fn of(headers: &HeaderMap) -> Result<Option<Self>, ApiError> {
        let text = |name: &HeaderName| headers.get(name).map(|value| value.to_str().unwrap_or_default().to_owned());
        let (matches, none_match) = (text(&header::IF_MATCH), text(&header::IF_NONE_MATCH));
        if none_match.as_deref().is_some_and(|versions| versions.trim() != "*") {
            return Err(ApiError::invalid("`If-None-Match` supports only `*`, which declares a resource only if it does not exist yet"));
        }
        let is_new = none_match.is_some();
        Ok((matches.is_some() || is_new).then_some(Self { matches, is_new }))
    }

    /// Fails with 412 unless each of `resources` has a required version. Several versions are separated by commas.
    pub fn check(&self, state: &spalla_engine::State, resources: &[Resource]) -> Result<(), ApiError> {
        for resource in resources {
            let (kind, name) = resource.kind_and_name();
            let version = document(state, kind, &name).map(|declared| etag(&declared));
            let failure = match (&self.matches, version) {
                (_, Some(_)) if self.is_new => "exists already",
                (Some(_), None) => "does not exist",
                (Some(matches), Some(version)) if matches.trim() != "*" && !matches.split(',').any(|one| one.trim() == version) => {
                    "was changed since it was read"
                }
                _ => continue,
            };
            let message = format!("{kind} {name} {failure}; nothing was applied. Read it again, repeat the change and send its new `ETag`");
            return Err(ApiError::new(ErrorCode::PreconditionFailed, message));
        }
        Ok(())
    }
}

/// The version of a declared resource. It changes with each change of the document.
fn etag(document: &Value) -> String {
    let digest = Sha256::digest(document.to_string());
    format!("\"{}\"", hex::encode(&digest[..16]))
}
