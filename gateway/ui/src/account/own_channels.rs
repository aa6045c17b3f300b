//! The forms about messages on the page of the account, and the worker that shows push messages.

use crate::client::Client;
use crate::session::account_page;
use crate::{PageError, Ui, assets};
use axum::extract::{Form, Path};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use serde::Deserialize;
use serde_json::json;
use spalla_api::people::messages::{
    AddPushDevice, ChannelChoice, ChooseChannels, NewPushDevice, RemovePushDevice, StartPushSubscription, TestOwnChannels,
};

pub fn routes() -> Router<Ui> {
    Router::new()
        // At the root, so that the whole installed app is in its scope. The worker of the roll call has `/muster/`.
        .route("/push-worker.js", get(worker))
        .route("/account/messages", post(choose))
        .route("/account/messages/test", post(test))
        .route("/account/messages/key", post(key))
        .route("/account/messages/devices", post(add_device))
        .route("/account/messages/devices/remove", post(remove_device))
}

async fn worker(headers: HeaderMap) -> Response {
    assets::serve(Path("elements/push-worker.js".to_owned()), headers).await
}

/// Messages get the language of the page.
async fn choose(client: Client, Form(fields): Form<Vec<(String, String)>>) -> Result<Response, PageError> {
    let channels = fields.into_iter().filter(|(name, _)| name == "channel").map(|(_, channel)| channel).collect();
    client.call(ChooseChannels { body: ChannelChoice { channels, language: Some(client.language.clone()) } }).await?;
    Ok(Redirect::to("/account?done=channels-chosen").into_response())
}

async fn test(client: Client) -> Result<Response, PageError> {
    let results = client.call(TestOwnChannels {}).await?.data;
    account_page(&client, None, Some(results)).await
}

/// The element `push-button` sends and receives JSON.
async fn key(client: Client) -> Response {
    as_json(client.call(StartPushSubscription {}).await.map(|key| json!(key.data)))
}

async fn add_device(client: Client, Json(device): Json<NewPushDevice>) -> Response {
    let body = NewPushDevice { language: Some(client.language.clone()), ..device };
    as_json(client.call(AddPushDevice { body }).await.map(|device| json!(device.data)))
}

fn as_json(result: Result<serde_json::Value, crate::ApiRefusal>) -> Response {
    match result {
        Ok(value) => Json(value).into_response(),
        Err(refusal) => {
            let status = StatusCode::from_u16(refusal.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
            (status, Json(json!({ "problem": refusal.message }))).into_response()
        }
    }
}

#[derive(Deserialize)]
struct Chosen {
    id: String,
}

async fn remove_device(client: Client, Form(form): Form<Chosen>) -> Result<Response, PageError> {
    client.call(RemovePushDevice { id: form.id }).await?;
    Ok(Redirect::to("/account?done=push-device-removed").into_response())
}
