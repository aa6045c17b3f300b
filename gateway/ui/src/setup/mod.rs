//! The guided set-up: a checklist, and a short form for each of its steps. Doors and people have pages of their own, which show the steps
//! when they are opened from here.

mod buildings;
mod fire;
mod further_building;
mod mail;
mod organisation;
mod rules;
pub mod steps;
mod tablet;
mod visitors;

use crate::client::Client;
use crate::{PageError, Ui};
use axum::Router;
use axum::response::Response;
use axum::routing::get;
use serde_json::json;
use spalla_api::mesh::members::ShowMeshStatus;

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/setup", get(checklist))
        .merge(buildings::routes())
        .merge(fire::routes())
        .merge(further_building::routes())
        .merge(mail::routes())
        .merge(organisation::routes())
        .merge(rules::routes())
        .merge(tablet::routes())
        .merge(visitors::routes())
}

async fn checklist(client: Client) -> Result<Response, PageError> {
    let progress = steps::progress(&client).await?;
    let survival = client.call_optional(ShowMeshStatus {}).await.map(|status| status.data.survival).unwrap_or_default();
    let values =
        json!({ "progress": progress, "steps": steps::all(&progress), "is_usable": steps::is_usable(&progress), "survival": survival });
    client.page("pages/setup.html", values).await
}
