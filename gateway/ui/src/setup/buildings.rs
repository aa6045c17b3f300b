//! Title, time zone and address of all buildings, in one form.

use super::steps::{self, Step};
use crate::access::editor::Typed;
use crate::client::Client;
use crate::settings::site_editor::time_zones;
use crate::{PageError, Ui};
use axum::Router;
use axum::extract::Form;
use axum::response::Response;
use axum::routing::get;
use serde_json::{Value, json};
use spalla_api::devices::sites::{BuildingChange, ChangeBuilding};
use spalla_api::resources::setup::{BuildingProgress, SetupProgress};
use spalla_shared::resource::Site;
use std::collections::BTreeMap;

pub fn routes() -> Router<Ui> {
    Router::new().route("/setup/buildings", get(show).post(save))
}

async fn show(client: Client) -> Result<Response, PageError> {
    let progress = steps::progress(&client).await?;
    page(&client, &progress, &progress.buildings, BTreeMap::new()).await
}

/// `problems`: by building.
async fn page(
    client: &Client,
    progress: &SetupProgress,
    buildings: &[BuildingProgress],
    problems: BTreeMap<String, Value>,
) -> Result<Response, PageError> {
    let mut zones = time_zones(None);
    zones.extend(progress.buildings.iter().filter_map(|building| building.time_zone.clone()));
    let values = json!({ "buildings": buildings, "problems": problems, "zones": zones, "address_len_max": Site::ADDRESS_LEN_MAX });
    steps::page(client, progress, Step::Buildings, "pages/setup_buildings.html", values).await
}

/// Fields: `title.SITE`, `time_zone.SITE` and `address.SITE`.
async fn save(client: Client, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    let progress = steps::progress(&client).await?;
    let (mut buildings, mut problems) = (progress.buildings.clone(), BTreeMap::new());
    for building in &mut buildings {
        let [title, zone, address] = ["title", "time_zone", "address"].map(|field| typed.text(&format!("{field}.{}", building.name)));
        // It was added after the form was opened.
        if zone.is_empty() {
            continue;
        }
        let body = BuildingChange { title: Some(title.clone()), time_zone: Some(zone.clone()), address: Some(address.clone()) };
        (building.title, building.time_zone, building.address) = (title, Some(zone), address);
        if let Err(refusal) = client.call(ChangeBuilding { site: building.name.clone(), body }).await {
            problems.insert(building.name.clone(), steps::problem(refusal)?);
        }
    }
    if problems.is_empty() {
        return steps::onward(&client, Step::Buildings, "settings-applied").await;
    }
    page(&client, &progress, &buildings, problems).await
}
