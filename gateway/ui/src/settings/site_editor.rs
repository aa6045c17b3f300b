//! Title, time zone and address of a building, also of one that is not declared yet.

use crate::client::Client;
use crate::{PageError, Ui, concurrent_edits, segment, settings};
use axum::Router;
use axum::extract::{Form, Path};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_api::devices::sites::{Building, BuildingChange, ChangeBuilding, ShowBuilding};
use spalla_shared::resource::Site;
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;

/// The first parts of the names of time zones that stand for places. The others are abbreviations, and names from before 1993.
const REGIONS: [&str; 10] = ["Africa", "America", "Antarctica", "Arctic", "Asia", "Atlantic", "Australia", "Europe", "Indian", "Pacific"];

pub fn routes() -> Router<Ui> {
    Router::new().route("/settings/buildings/{site}", get(show).post(save))
}

#[derive(Deserialize, Serialize)]
struct BuildingForm {
    title: String,
    time_zone: String,
    address: String,
    #[serde(default)]
    opened: String,
}

impl BuildingForm {
    fn of(building: &Building) -> Self {
        let shown = json!(building);
        let text = |key: &str| shown[key].as_str().unwrap_or_default().to_owned();
        let form = Self { title: text("title"), time_zone: text("time_zone"), address: text("address"), opened: String::new() };
        Self { opened: concurrent_edits::opened(&form), ..form }
    }
}

async fn show(client: Client, Path(site): Path<String>) -> Result<Response, PageError> {
    page(&client, &site, None).await
}

/// `refused`: what was typed, and why it was not saved.
async fn page(client: &Client, site: &str, refused: Option<(Value, Value)>) -> Result<Response, PageError> {
    let building = client.call(ShowBuilding { site: site.into() }).await?.data;
    let (form, problem) = refused.unwrap_or_else(|| (json!(BuildingForm::of(&building)), Value::Null));
    let zones = time_zones(building.time_zone.as_deref());
    let may_save = settings::may_change(client, "site", Some(site), &[Verb::Devices]).await?;
    let values = json!({
        "building": building, "form": form, "problem": problem, "zones": zones, "address_len_max": Site::ADDRESS_LEN_MAX,
        "may_save": may_save,
    });
    client.page("pages/building.html", values).await
}

async fn save(client: Client, Path(site): Path<String>, Form(mut form): Form<BuildingForm>) -> Result<Response, PageError> {
    if !form.opened.is_empty() {
        let current = BuildingForm::of(&client.call(ShowBuilding { site: site.clone() }).await?.data);
        if let Some(conflict) = concurrent_edits::merge(&client, &mut form, &current)? {
            return page(&client, &site, Some((json!(form), conflict))).await;
        }
    }
    let typed = json!(form);
    let body = BuildingChange { title: Some(form.title), time_zone: Some(form.time_zone), address: Some(form.address) };
    match client.call(ChangeBuilding { site: site.clone(), body }).await {
        Ok(_) => Ok(Redirect::to(&format!("/settings/buildings/{}?done=settings-applied", segment(&site))).into_response()),
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => page(&client, &site, Some((typed, refusal.problem()))).await,
    }
}

/// The zones of places, UTC, and the current one.
pub fn time_zones(current: Option<&str>) -> BTreeSet<String> {
    let all = jiff::tz::db().available().map(|zone| zone.to_string());
    let of_places = all.filter(|zone| zone.split_once('/').is_some_and(|(region, _)| REGIONS.contains(&region)));
    of_places.chain(current.into_iter().chain(["UTC"]).map(str::to_owned)).collect()
}
