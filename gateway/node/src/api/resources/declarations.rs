//! Declared resources as documents that `apply` accepts, and their versions.
//!
//! A client that changes a resource sends the version that it has read. If someone else has changed the resource since, nothing happens:
//!
//! ```text
//! GET /resources/device/hq%2Fdoor-1      -> ETag: "5f1c…"
//! POST /apply   If-Match: "5f1c…"        -> 200, or 412 if the device has another version by now
//! ```

use crate::api::{App, Routes};
use crate::auth::Principal;
use axum::http::{HeaderMap, HeaderName, header};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use spalla_api::resources::declarations::{ShowResource, VersionedDocument};
use spalla_api::{ApiError, ErrorCode};
use spalla_engine::people::permission::Place;
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::outside_text::{Texts, mark};
use spalla_shared::resource::{FlowDocument, Resource, ResourceKey, ResourceKind};
use spalla_shared::verb::Verb;

pub fn routes() -> Routes {
    Routes::default().serve(show)
}

async fn show(app: App, principal: Principal, ShowResource { kind, name }: ShowResource) -> Result<VersionedDocument, ApiError> {
    // The same permissions as for `/devices/{site}/{name}`, `/clients/{name}` and `/webhooks`.
    match kind.as_str() {
        "device" => principal.require(&app, Verb::View, &Place::Site(DeviceId::new(&name).site()))?,
        "settings" => {
            let site = name.split_once('@').map(|(_, site)| SiteId::new(site));
            principal.require(&app, Verb::View, &site.map_or(Place::Everywhere, Place::Site))?;
        }
        "organisation" => principal.require(&app, Verb::Mesh, &Place::Everywhere)?,
        "person" => principal.require(&app, Verb::People, &Place::Anywhere)?,
        "client" | "webhook" | "connection" | "connector" => principal.require(&app, Verb::Connections, &Place::Everywhere)?,
        _ => {}
    }
    let declared = document(&app.group.state().read(), &kind, &name);
    let declared = declared.ok_or_else(|| ApiError::not_found(format!("{kind} `{name}` is not declared")))?;
    Ok(VersionedDocument { version: Some(etag(&declared)), document: app.read(declared) })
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

/// Titles of the resources that an `apply` would change.
pub(crate) fn differing(state: &spalla_engine::State, resources: &[Resource]) -> Vec<String> {
    let mut differing = Vec::new();
    for resource in resources {
        let mut stored = resource.clone();
        stored.edit_texts(&mark);
        let ((kind, name), mut wanted) = (resource.kind_and_name(), to_document(&stored));
        // What a file leaves out here stays as it is.
        let kept: &[&str] = match resource {
            Resource::Person(_) => &["active"],
            Resource::Site(_) => &["address", "floors"],
            _ => &[],
        };
        let declared = document(state, kind, &name);
        for key in kept {
            if let Some(value) = declared.as_ref().and_then(|declared| declared.get(key)).filter(|_| wanted.get(key).is_none()) {
                wanted[key] = value.clone();
            }
        }
        if declared != Some(wanted) {
            differing.push(format!("{kind} {name}"));
        }
    }
    differing
}

pub(crate) fn document(state: &spalla_engine::State, kind: &str, name: &str) -> Option<Value> {
    let resource = if kind == "flow" {
        let (_, flow) = state.flows.iter().find(|(key, _)| key.to_string() == name)?;
        Resource::Flow(FlowDocument { document: flow.document.clone() })
    } else {
        state.declared(&ResourceKey::new(ResourceKind::parse(kind)?, name))?
    };
    Some(to_document(&resource))
}

pub(crate) fn to_document(resource: &Resource) -> Value {
    if let Resource::Flow(flow) = resource {
        return json!(flow.document);
    }
    let mut document = json!(resource);
    if let Some(fields) = document.as_object_mut() {
        // Not part of a file: the gateway adds them.
        fields.remove("password_hash");
        fields.remove("rules");
        fields.retain(|_, value| !value.is_null());
    }
    if matches!(resource, Resource::Profile(_) | Resource::Webhook(_)) {
        remove_absent(&mut document);
    }
    document
}

/// Removes the fields that were left out in the file, at all levels. In other resources than profiles a null can be a value of the user.
fn remove_absent(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.retain(|_, value| !value.is_null());
            fields.values_mut().for_each(remove_absent);
        }
        Value::Array(items) => items.iter_mut().for_each(remove_absent),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::resource;

    #[test]
    fn a_document_declares_the_resource_that_it_was_made_from() {
        let config = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../config");
        let (mut folders, mut count) = (vec![config], 0);
        while let Some(folder) = folders.pop() {
            for path in folder.read_dir().unwrap().map(|entry| entry.unwrap().path()) {
                // Files for other programs, or for tests.
                let declares_nothing = ["scenarios", "monitoring"].into_iter().any(|name| path.ends_with(name));
                if path.is_dir() && !declares_nothing {
                    folders.push(path);
                } else if path.extension().is_some_and(|extension| extension == "yaml") {
                    for declared in resource::read(&std::fs::read_to_string(&path).unwrap()).unwrap() {
                        let document = to_document(&declared).to_string();
                        let read = resource::read(&document).unwrap_or_else(|errors| panic!("{}: {errors:?}\n{document}", path.display()));
                        assert_eq!(read, [declared], "{}", path.display());
                        count += 1;
                    }
                }
            }
        }
        assert!(count > 50, "{count} resources");
    }
}
