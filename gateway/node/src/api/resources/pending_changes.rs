//! Changes of rules that wait for approval, and emergency changes that wait for a review. People vote on their work items.

use super::declarations::{document, to_document};
use crate::api::{App, with_freshness};
use axum::Json;
use axum::extract::State;
use serde_json::{Value, json};
use spalla_engine::declare::pending_change::title;
use spalla_engine::state::pending_change::{Change, PendingChange};
use std::sync::Arc;

/// All changes that wait for someone, oldest first, with each resource as it is now and as it will be.
#[utoipa::path(get, path = "/api/v1/pending-changes",
    responses((status = 200, description = "{id, title, by, at, reason, in_effect, work_items, resources: [{kind, name, before, after}]}", body = serde_json::Value)))]
pub async fn list(State(app): State<App>) -> Json<Value> {
    let data = {
        let state = app.group.state().read();
        let mut changes: Vec<(&Arc<str>, &PendingChange)> = state.pending_changes.iter().collect();
        changes.sort_by_key(|(_, change)| change.at);
        changes.into_iter().map(|(id, change)| to_json(&state, id, change)).collect()
    };
    with_freshness(&app, data)
}

fn to_json(state: &spalla_engine::State, id: &str, pending: &PendingChange) -> Value {
    let resources: Vec<Value> = match &pending.change {
        Change::Flow { .. } => Vec::new(),
        Change::Deletion(resource) => {
            let (kind, name) = (resource.kind.as_str(), &resource.name);
            vec![
                json!({ "kind": kind, "name": name, "before": document(state, kind, name).map(|before| shown(kind, before)), "after": null }),
            ]
        }
        Change::Resources(resources) => resources
            .iter()
            .map(|resource| {
                let (kind, name) = resource.kind_and_name();
                let (before, after) = (replaced(state, kind, &name).map(|before| shown(kind, before)), shown(kind, to_document(resource)));
                json!({ "kind": kind, "name": name, "before": before, "after": after })
            })
            .filter(|resource| resource["before"] != resource["after"])
            .collect(),
    };
    json!({
        "id": id, "title": title(&pending.change), "by": pending.by, "at": pending.at.to_rfc3339(), "reason": pending.reason,
        "in_effect": pending.is_in_effect, "work_items": pending.work_items, "resources": resources,
    })
}

/// The resource as it is now. A new version of a flow replaces its current version.
fn replaced(state: &spalla_engine::State, kind: &str, name: &str) -> Option<Value> {
    document(state, kind, name).or_else(|| {
        let (flow, _) = name.rsplit_once(':').filter(|_| kind == "flow")?;
        let current =
            state.current_flows.iter().map(ToString::to_string).find(|key| key.rsplit_once(':').is_some_and(|(key, _)| key == flow))?;
        document(state, kind, &current)
    })
}

/// Without what only people with the permission `people` or `connections` see.
fn shown(kind: &str, mut document: Value) -> Value {
    if let Some(fields) = document.as_object_mut() {
        match kind {
            "person" => fields.retain(|key, _| !matches!(key.as_str(), "contact" | "cards")),
            "client" | "webhook" => fields.retain(|key, _| matches!(key.as_str(), "kind" | "name" | "title")),
            _ => {}
        }
    }
    document
}
