//! The editor of the floor plans of a building: a picture for each floor, and the places of its doors.

use crate::client::{Client, ROWS_PER_REQUEST};
use crate::words::translations;
use crate::{PageError, Ui, segment, settings};
use axum::body::Bytes;
use axum::extract::{Form, FromRequest, Path, Query, Request};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, put};
use axum::{Json, Router};
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::content::{File, Yaml};
use spalla_api::devices::floors::{ListFloors, UploadFloorPicture};
use spalla_api::devices::list::{DeviceQuery, ListDevices};
use spalla_api::devices::sites::ShowBuilding;
use spalla_api::resources::declarations::ShowResource;
use spalla_api::{PICTURE_SIZE_MAX, PageQuery};

pub fn routes() -> Router<Ui> {
    Router::new().route("/floors/{site}", get(show).post(save)).route("/floors/{site}/floor-pictures", put(upload))
}

#[derive(Deserialize)]
struct FloorQuery {
    /// Its number from 0, or `new`. Default: the lowest.
    floor: Option<String>,
}

async fn show(client: Client, Path(site): Path<String>, Query(query): Query<FloorQuery>) -> Result<Response, PageError> {
    // Plans are part of the declaration of a building, which needs a time zone.
    if !client.me().await?.sites.iter().any(|known| known.name == site && known.time_zone.is_some()) {
        // Refused if there is no such building.
        client.call(ShowBuilding { site: site.clone() }).await?;
        return Ok(Redirect::to(&format!("/settings/buildings/{}", segment(&site))).into_response());
    }
    page(&client, &site, query.floor.as_deref().unwrap_or("0"), None).await
}

/// Shows one floor. `refused`: a form with its reason, to show it again as it was filled.
async fn page(client: &Client, site: &str, floor: &str, refused: Option<(Option<&FloorForm>, Value)>) -> Result<Response, PageError> {
    let version = settings::version(client, "site", site).await;
    let floors = client.call(ListFloors { site: site.into(), query: PageQuery::default() }).await?.data;
    let number = floor.parse::<usize>().ok().filter(|number| *number < floors.len());
    let stored = number.and_then(|number| floors.get(number));
    let (typed, problem) = refused.unwrap_or_default();
    let form = json!({
        "title": typed.map(|typed| &*typed.title).or(stored.map(|floor| &*floor.title)).unwrap_or_default(),
        // The editor reads the places as JSON.
        "places": typed.map(|typed| typed.places.clone()).or(stored.map(|floor| json!(floor.places).to_string())).unwrap_or_default(),
        "picture": typed.map_or("", |typed| &*typed.picture),
        "address": stored.map(|floor| &floor.picture),
    });
    let floors: Vec<Value> = floors.iter().map(|floor| json!({ "title": floor.title, "doors": floor.places.len() })).collect();
    let query = DeviceQuery { site: Some(site.into()), kind: Some("door".into()), limit: Some(ROWS_PER_REQUEST), ..DeviceQuery::default() };
    let doors = client.all(|after| ListDevices { query: DeviceQuery { after, ..query.clone() } }).await?.data;
    let doors: Vec<Value> = doors.iter().map(|door| json!({ "id": door.id, "title": door.title })).collect();
    let values = json!({
        "site": site, "floors": floors, "number": number, "form": form, "doors": doors, "problem": problem, "version": version,
        "size_max": PICTURE_SIZE_MAX,
    });
    client.page("pages/floors.html", values).await
}

/// For the script of the editor: `{picture}` for the form, or `{problem}`.
async fn upload(client: Client, Path(site): Path<String>, request: Request) -> Result<Response, PageError> {
    // Before the body is read.
    client.me().await?;
    let Ok(content) = Bytes::from_request(request, &()).await else { return Ok(StatusCode::PAYLOAD_TOO_LARGE.into_response()) };
    Ok(match client.call(UploadFloorPicture { site, body: File(content) }).await {
        Ok(uploaded) => Json(uploaded.data).into_response(),
        Err(refusal) => {
            let status = StatusCode::from_u16(refusal.status).unwrap_or(StatusCode::BAD_REQUEST);
            (status, Json(json!({ "problem": refusal.message }))).into_response()
        }
    })
}

#[derive(Deserialize)]
struct FloorForm {
    /// Number of the floor, from 0; empty: a new one.
    #[serde(default)]
    floor: String,
    title: String,
    /// As in the declaration, usually the id of an upload. Empty: keep the current one.
    #[serde(default)]
    picture: String,
    /// JSON: `{device: [x, y]}`.
    #[serde(default)]
    places: String,
    /// Not empty: remove the floor.
    #[serde(default)]
    remove: String,
    /// `up` or `down`: also change places with the next floor.
    #[serde(default)]
    shift: String,
    /// Of the site when the page was opened.
    version: Option<String>,
}

async fn save(client: Client, Path(site): Path<String>, Form(form): Form<FloorForm>) -> Result<Response, PageError> {
    let found = client.call(ShowResource { kind: "site".into(), name: site.clone() }).await?;
    // The number can be that of another floor by now.
    if !form.floor.is_empty() && form.version.is_some() && form.version != found.version {
        let problem = json!(translations::text(&client.language, "floor-changed-meanwhile", &[]));
        return page(&client, &site, &form.floor, Some((None, problem))).await;
    }
    let mut declared = found.document.data;
    let number = change(&mut declared, &form);
    match client.apply_version(Yaml::of(&declared).0, found.version.as_deref()).await {
        Ok(result) if settings::is_pending(&result) => Ok(Redirect::to("/settings?done=settings-pending").into_response()),
        Ok(_) => Ok(Redirect::to(&format!("/floors/{}?floor={number}&done=settings-applied", segment(&site))).into_response()),
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => page(&client, &site, &form.floor, Some((Some(&form), refusal.problem()))).await,
    }
}

/// `declared` is the document of the site. Returns the number of the floor to show next.
fn change(declared: &mut Value, form: &FloorForm) -> usize {
    let mut floors = declared["floors"].as_array().cloned().unwrap_or_default();
    let number = form.floor.parse::<usize>().ok().filter(|number| *number < floors.len());
    let shown = match number {
        Some(number) if !form.remove.is_empty() => {
            floors.remove(number);
            number.saturating_sub(1)
        }
        _ => {
            let before = number.map(|number| floors[number].take()).unwrap_or_default();
            let picture = if form.picture.is_empty() { before["picture"].clone() } else { json!(form.picture.trim_start()) };
            let places = serde_json::from_str(&form.places).unwrap_or_else(|_| before["places"].clone());
            let places = if places.is_object() { places } else { json!({}) };
            let floor = json!({ "title": form.title.trim(), "picture": picture, "places": places });
            match number {
                Some(number) => floors[number] = floor,
                None => floors.push(floor),
            }
            let from = number.unwrap_or(floors.len() - 1);
            let to = match form.shift.as_str() {
                "up" => (from + 1).min(floors.len() - 1),
                "down" => from.saturating_sub(1),
                _ => from,
            };
            floors.swap(from, to);
            to
        }
    };
    declared["floors"] = json!(floors);
    shown
}

#[cfg(test)]
mod tests {
    use super::*;

    fn form(floor: &str, title: &str, picture: &str, places: &str) -> FloorForm {
        let [floor, title, picture, places, remove] = [floor, title, picture, places, ""].map(str::to_owned);
        FloorForm { floor, title, picture, places, remove, shift: String::new(), version: None }
    }

    #[test]
    fn a_floor_keeps_what_the_form_does_not_change() {
        let mut site = json!({ "kind": "site", "name": "hq" });
        change(&mut site, &form("", "Ground floor", "<svg />", "{}"));
        change(&mut site, &form("0", "Ground floor", "", r#"{"hq/door-1": [10, 20]}"#));
        assert_eq!(site["floors"], json!([{ "title": "Ground floor", "picture": "<svg />", "places": { "hq/door-1": [10, 20] } }]));
        change(&mut site, &form("0", "Lobby", "", ""));
        assert_eq!(site["floors"][0]["places"]["hq/door-1"], json!([10, 20]));
        assert_eq!(change(&mut site, &FloorForm { shift: "down".into(), ..form("", "Cellar", "<svg />", "") }), 0);
        assert_eq!(site["floors"][1]["title"], "Lobby");
        change(&mut site, &FloorForm { remove: "yes".into(), ..form("0", "Cellar", "", "") });
        change(&mut site, &FloorForm { remove: "yes".into(), ..form("0", "Lobby", "", "") });
        assert_eq!(site["floors"], json!([]));
    }
}
