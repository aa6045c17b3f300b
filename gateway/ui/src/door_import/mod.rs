//! Doors with their locks and readers from an installer's list. The page carries the list along, and all devices are one deploy.
//!
//! ```text
//! file -> sheet -> what its columns and its types mean -> problems by row, or the new doors -> the same choices again -> declared
//! ```

mod plan;

use crate::access::editor::digest;
use crate::client::{Client, ROWS_PER_REQUEST};
use crate::upload::Upload;
use crate::words::translations::text;
use crate::{PageError, Ui, door_assistant, settings};
use axum::Router;
use axum::extract::{DefaultBodyLimit, Multipart};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use plan::{Installation, Plan};
use serde_json::json;
use spalla_api::BODY_SIZE_MAX;
use spalla_api::access::site_lists::{DOOR_COLUMNS, ReadDoorSheet};
use spalla_api::content::{File, Yaml};
use spalla_api::devices::declared::ShowDevice;
use spalla_api::devices::list::{DeviceQuery, ListDevices};
use spalla_api::lists::Sheet;
use spalla_shared::id::DeviceId;
use std::collections::{BTreeMap, BTreeSet};

const PAGE: &str = "pages/door_import.html";

pub fn routes() -> Router<Ui> {
    Router::new().route("/doors/import", get(show).post(submit).layer(DefaultBodyLimit::max(2 * BODY_SIZE_MAX)))
}

async fn show(client: Client) -> Result<Response, PageError> {
    client.page(PAGE, json!({ "plan": null, "problem": null })).await
}

async fn submit(client: Client, upload: Multipart) -> Result<Response, PageError> {
    let upload = Upload::read(upload).await?;
    let sheet = match upload.file("file") {
        Some(file) => match client.call(ReadDoorSheet { body: File(file) }).await {
            Ok(sheet) => sheet.data,
            Err(refusal) if refusal.status == 401 => return Err(refusal.into()),
            Err(refusal) => return client.page(PAGE, json!({ "plan": null, "problem": refusal.problem() })).await,
        },
        None => {
            let Ok(mut sheet) = serde_json::from_str::<Sheet>(&upload.text("sheet")) else {
                return client.page(PAGE, json!({ "plan": null, "problem": text(&client.language, "entries-import-no-file", &[]) })).await;
            };
            for (at, column) in sheet.columns.iter_mut().enumerate() {
                column.field = upload.exact_text(&format!("column.{at}"));
            }
            sheet
        }
    };
    let installation = installation(&client).await?;
    let plan =
        Plan::new(&sheet, &installation, &|field| upload.text(field), &|key, door| text(&client.language, key, &[("door", door.into())]));
    let documents = plan.devices.iter().map(|device| Yaml::of(device).0).collect::<Vec<_>>().join("\n---\n");
    let (checked, mut problem) = (digest(&documents), None);
    let is_ready = plan.is_complete() && !plan.devices.is_empty();
    if is_ready {
        let is_confirmed = upload.text("action") == "import" && upload.text("checked") == checked;
        match client.apply(documents, !is_confirmed).await {
            Ok(result) if is_confirmed => {
                let done = if settings::is_pending(&result) { "settings-pending" } else { "doors-imported" };
                return Ok(Redirect::to(&format!("/devices?done={done}")).into_response());
            }
            Ok(_) => {}
            Err(refusal) if refusal.status == 401 => return Err(refusal.into()),
            Err(refusal) => problem = Some(refusal.problem()),
        }
    }
    let values = json!({
        "is_ready": is_ready && problem.is_none(), "problem": problem, "checked": checked, "types": installation.types,
        "fields": DOOR_COLUMNS.map(|(field, _)| field), "remarks": sheet.remarks, "carried": json!(sheet).to_string(),
        "plan": plan, "sheet": sheet,
    });
    client.page(PAGE, values).await
}

async fn installation(client: &Client) -> Result<Installation, PageError> {
    let mut types = door_assistant::types(client).await?;
    // The doors of another access control system come with its connection.
    types.retain(|kind| kind.connections.is_none());
    types.sort_by_cached_key(|kind| kind.title.to_lowercase());
    let query = |after| ListDevices { query: DeviceQuery { limit: Some(ROWS_PER_REQUEST), after, ..DeviceQuery::default() } };
    let devices = client.all(query).await?.data.into_iter().map(|device| device.id.to_string()).collect();
    let mut bridges = BTreeMap::new();
    let ids: BTreeSet<DeviceId> = types.iter().filter_map(|kind| kind.bridge.as_ref()).flat_map(|bridge| bridge.devices.clone()).collect();
    for id in ids {
        let bridge = client.call(ShowDevice { site: id.site().to_string(), name: id.name().into() }).await?.data;
        bridges.insert(id.to_string(), bridge.parameters);
    }
    let buildings = client.me().await?.sites.into_iter().filter(|site| !site.is_witness && !site.is_off_limits);
    Ok(Installation { types, devices, bridges, buildings: buildings.map(|site| (site.name, site.title.unwrap_or_default())).collect() })
}
