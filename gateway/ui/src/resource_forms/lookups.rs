//! What the mesh has that forms offer and lists name: buildings, doors and documents.

use super::field::Choice;
use crate::client::{Client, ROWS_PER_REQUEST};
use crate::error::ApiRefusal;
use serde_json::Value;
use spalla_api::PageQuery;
use spalla_api::devices::list::{DeviceQuery, DeviceRow, ListDevices};
use spalla_api::resources::declarations::ListDocuments;
use spalla_shared::diagram::sentence_case;
use spalla_shared::resource::Area;

pub async fn sites(client: &Client) -> Result<Vec<Choice>, ApiRefusal> {
    let sites = client.me().await?.sites.into_iter().map(|site| {
        let title = site.title.filter(|title| !title.is_empty()).unwrap_or_else(|| site.name.to_string());
        Choice::titled(site.name.to_string(), title)
    });
    Ok(sites.collect())
}

pub async fn doors(client: &Client) -> Result<Vec<DeviceRow>, ApiRefusal> {
    let query = |after| DeviceQuery { kind: Some("door".into()), limit: Some(ROWS_PER_REQUEST), after, ..DeviceQuery::default() };
    Ok(client.all(|after| ListDevices { query: query(after) }).await?.data)
}

pub fn door_title(door: &DeviceRow) -> String {
    if door.title.is_empty() { sentence_case(door.id.name()) } else { door.title.clone() }
}

pub async fn documents(client: &Client, kind: &str) -> Result<Vec<Value>, ApiRefusal> {
    let query = |after| PageQuery { limit: Some(ROWS_PER_REQUEST), after };
    Ok(client.all(|after| ListDocuments { kind: kind.into(), query: query(after) }).await?.data)
}

/// The title of a document, or else its name in words.
pub fn shown_title(document: &Value) -> String {
    let name = document["name"].as_str().unwrap_or_default();
    let title = document["title"].as_str().filter(|title| !title.is_empty());
    title.map_or_else(|| sentence_case(name.strip_prefix(Area::ROOM_PREFIX).unwrap_or(name)), str::to_owned)
}
