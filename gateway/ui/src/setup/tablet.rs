//! A login for the tablet at an entrance, as a QR code that the tablet scans.

use super::steps::{self, Step};
use crate::client::Client;
use crate::words::translations;
use crate::{ApiRefusal, PageError, Ui, qr, settings};
use axum::Router;
use axum::extract::Form;
use axum::response::Response;
use axum::routing::get;
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::ErrorCode;
use spalla_api::content::Yaml;
use spalla_api::people::list::{ListPeople, PersonQuery};
use spalla_api::people::login_links::{CreateLoginCode, LoginLink};
use spalla_api::resources::setup::BuildingProgress;

pub fn routes() -> Router<Ui> {
    Router::new().route("/setup/tablet", get(show).post(create))
}

async fn show(client: Client) -> Result<Response, PageError> {
    page(&client, json!({ "link": null })).await
}

async fn page(client: &Client, values: Value) -> Result<Response, PageError> {
    steps::page(client, &steps::progress(client).await?, Step::Tablet, "pages/setup_tablet.html", values).await
}

#[derive(Deserialize)]
struct Building {
    site: String,
}

async fn create(client: Client, Form(Building { site }): Form<Building>) -> Result<Response, PageError> {
    let building = steps::progress(&client).await?.buildings.into_iter().find(|building| building.name == site);
    let building = building.ok_or_else(|| ApiRefusal::new(ErrorCode::NotFound, "there is no such building; choose another one"))?;
    match login(&client, &building).await {
        Ok(Some(link)) => page(&client, json!({ "code": qr::picture(&link.url), "link": link, "site": site })).await,
        Ok(None) => Ok(steps::with_notice("/setup/tablet", "settings-pending")),
        Err(refusal) => page(&client, json!({ "link": null, "problem": steps::problem(refusal)? })).await,
    }
}

/// Each tablet has a login of its own, so that a new one does not log out another. One that was never used is offered again. `None`: the
/// new login waits for an approval.
async fn login(client: &Client, building: &BuildingProgress) -> Result<Option<LoginLink>, ApiRefusal> {
    let (stem, role) = (format!("tablet-{}", building.name), format!("kiosk@{}", building.name));
    let known =
        client.all(|after| ListPeople { query: PersonQuery { search: Some(stem.clone()), after, ..PersonQuery::default() } }).await?.data;
    let unused =
        known.iter().find(|one| one.id.starts_with(&stem) && one.roles == [role.as_str()] && one.has_login == Some(false) && !one.has_left);
    let person = match unused {
        Some(unused) => unused.id.clone(),
        None => {
            let numbered = (2..=known.len() + 1).map(|number| format!("{stem}-{number}"));
            let id = std::iter::once(stem.clone()).chain(numbered).find(|id| known.iter().all(|one| one.id != *id)).unwrap_or_default();
            let place = if building.title.is_empty() { &building.name } else { &building.title };
            let name = translations::text(&client.language, "setup-tablet-name", &[("building", place.clone())]);
            let document = json!({ "kind": "person", "id": id, "name": name, "roles": [role] });
            if settings::is_pending(&client.apply_version(Yaml::of(&document).0, None).await?) {
                return Ok(None);
            }
            id
        }
    };
    Ok(Some(client.call(CreateLoginCode { person }).await?.data))
}
