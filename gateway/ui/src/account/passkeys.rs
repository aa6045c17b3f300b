//! Passkeys. The element `passkey-button` sends and receives JSON, because only scripts can reach the passkeys of a browser.

use crate::client::Client;
use crate::error::ApiRefusal;
use crate::session::{local_path, session_cookie};
use crate::{PageError, Ui};
use axum::extract::Form;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::post;
use axum::{Json, Router};
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::Data;
use spalla_api::people::passkeys::{
    AddPasskey, LogInWithPasskey, NewPasskey, PasskeyLogin, RemovePasskey, StartPasskeyLogin, StartPasskeyRegistration,
};

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/login/passkey/options", post(login_options))
        .route("/login/passkey", post(log_in))
        .route("/account/passkeys/options", post(registration_options))
        .route("/account/passkeys", post(add))
        .route("/account/passkeys/remove", post(remove))
}

/// What the element sends.
#[derive(Deserialize)]
struct Answer {
    credential: Value,
    #[serde(default)]
    name: String,
    #[serde(default)]
    next: String,
}

async fn login_options(client: Client) -> Response {
    options(client.call(StartPasskeyLogin {}).await)
}

async fn registration_options(client: Client) -> Response {
    options(client.call(StartPasskeyRegistration {}).await)
}

fn options(answer: Result<Data<Value>, ApiRefusal>) -> Response {
    answer.map_or_else(|refusal| refused(&refusal), |answer| Json(answer.data).into_response())
}

async fn log_in(client: Client, Json(answer): Json<Answer>) -> Response {
    match client.call(LogInWithPasskey { body: PasskeyLogin { credential: answer.credential } }).await {
        Ok(login) => (session_cookie(&client, login.data), Json(json!({ "next": local_path(&answer.next) }))).into_response(),
        Err(refusal) => refused(&refusal),
    }
}

async fn add(client: Client, Json(answer): Json<Answer>) -> Response {
    match client.call(AddPasskey { body: NewPasskey { name: answer.name, credential: answer.credential } }).await {
        Ok(_) => Json(json!({ "next": "/account?done=passkey-added" })).into_response(),
        Err(refusal) => refused(&refusal),
    }
}

fn refused(refusal: &ApiRefusal) -> Response {
    let status = StatusCode::from_u16(refusal.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    (status, Json(json!({ "problem": refusal.message }))).into_response()
}

#[derive(Deserialize)]
struct Chosen {
    id: String,
}

async fn remove(client: Client, Form(form): Form<Chosen>) -> Result<Response, PageError> {
    client.call(RemovePasskey { id: form.id }).await?;
    Ok(Redirect::to("/account?done=passkey-removed").into_response())
}
