//! The deployed flows, and the runs that need help.

pub mod flow_editor;
pub mod flow_runs;
pub mod flow_start;
pub mod flow_steps;
pub mod flow_text;
pub mod library;
mod predecessor;
mod ready_register;

use crate::client::Client;
use crate::error::ApiRefusal;
use crate::work::work_item_sketch;
use crate::{PageError, Ui, settings};
use axum::Router;
use axum::response::Response;
use axum::routing::get;
use serde_json::{Value, json};
use spalla_api::Page;
use spalla_api::flows::instances::{InstanceItem, InstanceQuery, ListInstances};
use spalla_api::flows::versions::{FlowQuery, FlowRow, ListFlows};
use spalla_api::resources::library::{LibraryQuery, ListLibrary};

pub fn routes() -> Router<Ui> {
    Router::new().route("/flows", get(list)).merge(flow_editor::routes()).merge(flow_runs::routes()).merge(work_item_sketch::routes())
}

async fn list(client: Client) -> Result<Response, PageError> {
    let versions = client.call(ListFlows { query: FlowQuery::default() }).await?.data;
    let flows: Vec<Value> = versions.chunk_by(|a, b| (&a.namespace, &a.name) == (&b.namespace, &b.name)).map(row).collect();
    let (incidents, pending) = (incidents(&client).await?, settings::pending(&client).await);
    let query = LibraryQuery { newer: true, ..LibraryQuery::default() };
    let newer = client.call(ListLibrary { query }).await?.data.iter().filter(|item| !item.is_kept).count();
    client.page("pages/flows.html", json!({ "newer": newer, "flows": flows, "incidents": incidents, "pending": pending })).await
}

/// Newest first.
async fn versions(client: &Client, name: &str) -> Result<Vec<FlowRow>, ApiRefusal> {
    let mut versions = client.call(ListFlows { query: FlowQuery { flow: Some(name.into()), ..FlowQuery::default() } }).await?.data;
    versions.sort_by_key(|row| std::cmp::Reverse(flow_text::rank(&row.version)));
    Ok(versions)
}

/// The version in use, or else the newest one, with the runs of all versions.
fn row(versions: &[FlowRow]) -> Value {
    let mut row = json!(versions.iter().max_by_key(|row| (row.current, flow_text::rank(&row.version))));
    row["running"] = json!(versions.iter().map(|row| row.running).sum::<usize>());
    row
}

/// The newest instances that need an operator, for the macro `incidents` of `parts/ui.html`.
pub async fn incidents(client: &Client) -> Result<Page<InstanceItem>, ApiRefusal> {
    let query = InstanceQuery { status: Some("incident".into()), limit: Some(flow_runs::PAGE_LEN), ..InstanceQuery::default() };
    client.call(ListInstances { query }).await
}
