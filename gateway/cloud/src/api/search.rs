//! Searches devices and people in all buildings. The control plane has no list of them: it asks the meshes, which decide whether it may.

use super::{Answer, App, Routes, Session, data};
use crate::GroupName;
use crate::endpoints::search::{FoundInMesh, SearchMeshes, SearchQuery, SearchResults};
use crate::store::{Member, Role};
use futures::StreamExt;
use serde_json::Value;
use spalla_api::ApiError;
use spalla_shared::cloud_messages::CloudRequest;

/// Meshes that are asked at the same time.
const CONCURRENT_MAX: usize = 100;
/// Meshes that one search asks.
const MESHES_MAX: usize = 2_000;
/// Results of each kind.
const RESULTS_MAX: usize = 200;
const FORBIDDEN: u16 = 403;

pub fn routes() -> Routes {
    Routes::default().serve(search)
}

async fn search(app: App, session: Session, SearchMeshes { query: SearchQuery { text } }: SearchMeshes) -> Answer<SearchResults> {
    if text.trim().chars().count() < 2 {
        return Err(ApiError::invalid("`text` needs at least 2 characters"));
    }
    let mut meshes = app.control_plane.store.members(&session.operator.name).await?;
    meshes.retain(|mesh| session.operator.has_role(Role::Responder, &mesh.organisation));
    if !session.operator.roles.values().any(|role| *role >= Role::Responder) {
        session.require(Role::Responder, "")?;
    }
    let is_cut = meshes.len() > MESHES_MAX;
    meshes.truncate(MESHES_MAX);
    let encoded: String = form_urlencoded::byte_serialize(text.trim().as_bytes()).collect();
    let request = CloudRequest {
        by: session.operator.name.clone(),
        method: "GET".into(),
        path: format!("/search?text={encoded}"),
        ..CloudRequest::default()
    };
    let ask = |Member { organisation, mesh, .. }: Member| {
        let (requests, request) = (app.control_plane.requests.clone(), request.clone());
        async move {
            let target = GroupName { organisation, mesh, site: None };
            let answer = requests.call(&target, request).await;
            (target, answer)
        }
    };
    let mut answers = futures::stream::iter(meshes.into_iter().map(ask)).buffer_unordered(CONCURRENT_MAX);
    let mut found = SearchResults::default();
    while let Some((GroupName { organisation, mesh, .. }, answer)) = answers.next().await {
        let name = format!("{organisation}/{mesh}");
        let answer = match answer {
            Ok(answer) if answer.status < 300 => serde_json::from_str::<Value>(&answer.body).unwrap_or_default(),
            Ok(answer) if answer.status == FORBIDDEN => {
                found.refused.push(name);
                continue;
            }
            _ => {
                found.unreachable.push(name);
                continue;
            }
        };
        for (kind, results) in [("devices", &mut found.devices), ("people", &mut found.people)] {
            for result in answer["data"][kind].as_array().into_iter().flatten().filter_map(Value::as_object) {
                if results.len() < RESULTS_MAX {
                    // A mesh does not decide where its results are from.
                    let fields = result.clone().into_iter().filter(|(name, _)| name != "organisation" && name != "mesh").collect();
                    results.push(FoundInMesh { organisation: organisation.clone(), mesh: mesh.clone(), fields });
                }
            }
        }
    }
    found.unreachable.sort();
    found.refused.sort();
    found.is_cut = is_cut || found.devices.len().max(found.people.len()) >= RESULTS_MAX;
    data(found)
}
