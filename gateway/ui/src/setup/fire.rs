//! What a fire does with the doors of each building: a panel reports it, and the ready flows release the doors and warn the people.

use super::steps::{self, Step};
use crate::client::Client;
use crate::{PageError, Ui};
use axum::Router;
use axum::extract::Form;
use axum::response::Response;
use axum::routing::get;
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::flows::settings::{ChangeFlowSettings, SettingsChange};

/// The release comes first: it needs no other flow.
const FLOWS: [&str; 2] = ["fire-release", "evacuation"];

pub fn routes() -> Router<Ui> {
    Router::new().route("/setup/fire", get(show).post(switch_on))
}

async fn show(client: Client) -> Result<Response, PageError> {
    page(&client, Value::Null).await
}

async fn page(client: &Client, problem: Value) -> Result<Response, PageError> {
    steps::page(client, &steps::progress(client).await?, Step::Fire, "pages/setup_fire.html", json!({ "problem": problem })).await
}

#[derive(Deserialize)]
struct Building {
    site: String,
}

async fn switch_on(client: Client, Form(Building { site }): Form<Building>) -> Result<Response, PageError> {
    let mut is_pending = false;
    for name in FLOWS {
        // The mesh may have kept a version of the evacuation that releases the doors of all buildings by default.
        let texts = (name == "evacuation").then(|| ("buildings".to_owned(), site.clone())).into_iter().collect();
        let body = SettingsChange { site: Some(site.clone()), enabled: Some(true), texts, ..SettingsChange::default() };
        match client.call(ChangeFlowSettings { namespace: "spalla".into(), name: name.into(), body }).await {
            Ok(result) => is_pending |= !result.data.pending.is_empty(),
            Err(refusal) => return page(&client, steps::problem(refusal)?).await,
        }
    }
    Ok(steps::with_notice("/setup/fire", if is_pending { "settings-pending" } else { "settings-applied" }))
}
