//! Floor plans of a site: the places of its doors, and the pictures.

use crate::api::resources::pictures;
use crate::api::{App, with_freshness};
use axum::Json;
use axum::extract::{Path, State};
use axum::response::IntoResponse;
use serde_json::{Value, json};
use spalla_api::ApiError;
use spalla_shared::resource::{Floor, Picture};

fn floors(app: &App, site: &str) -> Vec<Floor> {
    app.group.state().read().sites.get(site).and_then(|site| site.floors.clone()).unwrap_or_default()
}

/// The floors of a site, lowest first. `places`: percent from the left and from the top of the picture.
#[utoipa::path(get, path = "/api/v1/sites/{site}/floors", params(("site" = String, Path)),
    responses((status = 200, description = "[{title, picture, places}]; `picture` is an address", body = serde_json::Value)))]
pub async fn list(State(app): State<App>, Path(site): Path<String>) -> Json<Value> {
    let row = |(number, floor): (usize, &Floor)| {
        let version = pictures::version(&floor.picture);
        json!({ "title": floor.title, "places": floor.places, "picture": format!("/api/v1/sites/{site}/floors/{number}/picture?version={version}") })
    };
    let data: Vec<Value> = floors(&app, &site).iter().enumerate().map(row).collect();
    with_freshness(&app, json!(data))
}

/// The picture of a floor.
#[utoipa::path(get, path = "/api/v1/sites/{site}/floors/{number}/picture", params(("site" = String, Path), ("number" = usize, Path, description = "From 0")),
    responses((status = 200, description = "The picture", content_type = "image/svg+xml", body = String), (status = 404, description = "No such floor")))]
pub async fn picture(State(app): State<App>, Path((site, number)): Path<(String, usize)>) -> Result<impl IntoResponse, ApiError> {
    let floor = floors(&app, &site).into_iter().nth(number);
    let picture = floor.ok_or_else(|| ApiError::not_found(format!("{site} has no floor {number}")))?.picture;
    let picture = Picture::decode(&picture).ok_or_else(|| ApiError::internal("the picture is not valid base64"))?;
    Ok(pictures::response(picture, true))
}
