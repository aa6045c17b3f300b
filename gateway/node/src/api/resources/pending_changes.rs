//! Changes of rules that wait for approval, and emergency changes that wait for a review. People vote on their work items.

use super::declarations::{document, to_document};
use crate::api::{App, Routes, pagination};
use serde_json::Value;
use spalla_api::resources::pending_changes::{ListPendingChanges, PendingChangeRow, PendingResource};
use spalla_api::{ApiError, Page};
use spalla_engine::declare::pending_change::title;
use spalla_engine::state::pending_change::{Change, PendingChange};

pub fn routes() -> Routes {
    Routes::default().serve(list)
}

async fn list(app: App, ListPendingChanges { query }: ListPendingChanges) -> Result<Page<PendingChangeRow>, ApiError> {
    let rows = {
        let state = app.group.state().read();
        // Keys are compared as texts.
        state.pending_changes.iter().map(|(id, change)| (format!("{:020},{id}", change.at.millis()), row(&state, id, change))).collect()
    };
    pagination::whole_by_default(&app, rows, query.limit, query.after.as_deref())
}

fn row(state: &spalla_engine::State, id: &str, pending: &PendingChange) -> PendingChangeRow {
    let resources = match &pending.change {
        Change::Flow { .. } => Vec::new(),
        Change::Deletion(resource) => {
            let (kind, name) = (resource.kind.as_str(), &resource.name);
            let before = document(state, kind, name).map(|before| shown(kind, before));
            vec![PendingResource { kind: kind.into(), name: name.to_string(), before, after: None }]
        }
        Change::Resources(resources) => resources
            .iter()
            .map(|resource| {
                let (kind, name) = resource.kind_and_name();
                let (before, after) = (replaced(state, kind, &name).map(|before| shown(kind, before)), shown(kind, to_document(resource)));
                PendingResource { kind: kind.into(), name, before, after: Some(after) }
            })
            .filter(|resource| resource.before != resource.after)
            .collect(),
    };
    PendingChangeRow {
        id: id.to_owned(),
        title: title(&pending.change),
        by: pending.by.clone(),
        at: pending.at.into(),
        reason: pending.reason.to_string(),
        in_effect: pending.is_in_effect,
        work_items: pending.work_items.iter().cloned().collect(),
        resources,
    }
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
