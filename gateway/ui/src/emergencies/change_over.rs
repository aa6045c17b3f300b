//! The offer to change from the ready flows for emergencies to emergency plans.

use crate::client::Client;
use crate::{PageError, Ui};
use axum::Router;
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde_json::{Value, json};
use spalla_api::access::change_over::{DeclineChangeOver, MakeChangeOver, ShowChangeOver};
use spalla_api::resources::library::LibraryDeploy;

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/settings/emergency-plans/change-over", get(show).post(make))
        .route("/settings/emergency-plans/change-over/decline", post(decline))
}

async fn show(client: Client) -> Result<Response, PageError> {
    page(&client, Value::Null).await
}

async fn page(client: &Client, problem: Value) -> Result<Response, PageError> {
    let change = client.call(ShowChangeOver {}).await?.data;
    if !change.is_due {
        return Ok(Redirect::to("/settings/emergency-plans").into_response());
    }
    client.page("pages/change_over.html", json!({ "change": change, "problem": problem })).await
}

async fn make(client: Client) -> Result<Response, PageError> {
    match client.call(MakeChangeOver { body: LibraryDeploy::default() }).await {
        Ok(result) if result.data.pending.is_empty() => Ok(Redirect::to("/settings/emergency-plans?done=changed-to-plans").into_response()),
        Ok(_) => Ok(Redirect::to("/settings?done=settings-pending").into_response()),
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => page(&client, refusal.problem()).await,
    }
}

async fn decline(client: Client) -> Result<Response, PageError> {
    client.call(DeclineChangeOver {}).await?;
    Ok(Redirect::to("/settings/emergency-plans?done=flows-kept").into_response())
}
