//! Where a person allows the login of a machine without a browser.
//!
//! The code must be typed: no link can lead straight to the question, so that a link in a message is not enough to deceive somebody
//! (RFC 8628, section 5.4).

use crate::client::Client;
use crate::{PageError, Ui};
use axum::Router;
use axum::extract::Form;
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::Deserialize;
use serde_json::json;
use spalla_api::people::machine_logins::{AnswerMachineLogin, MachineLoginAnswer, ShowMachineLogin, WaitingMachine};

pub fn routes() -> Router<Ui> {
    Router::new().route("/machine", get(show).post(find)).route("/machine/answer", post(answer))
}

async fn show(client: Client) -> Result<Response, PageError> {
    page(&client, "", None, None).await
}

async fn page(client: &Client, code: &str, machine: Option<WaitingMachine>, problem: Option<String>) -> Result<Response, PageError> {
    client.page("pages/machine.html", json!({ "code": code, "machine": machine, "problem": problem })).await
}

#[derive(Deserialize)]
struct TypedCode {
    code: String,
}

async fn find(client: Client, Form(form): Form<TypedCode>) -> Result<Response, PageError> {
    match client.call(ShowMachineLogin { code: form.code.clone() }).await {
        Ok(machine) => page(&client, &form.code, Some(machine.data), None).await,
        Err(refusal) if refusal.status == 401 || refusal.status >= 500 => Err(refusal.into()),
        Err(refusal) => page(&client, "", None, Some(refusal.message)).await,
    }
}

#[derive(Deserialize)]
struct Answer {
    code: String,
    allow: bool,
}

async fn answer(client: Client, Form(form): Form<Answer>) -> Result<Response, PageError> {
    match client.call(AnswerMachineLogin { code: form.code, body: MachineLoginAnswer { allow: form.allow } }).await {
        Ok(_) => {
            let done = if form.allow { "machine-allowed" } else { "machine-refused" };
            Ok(Redirect::to(&format!("/account?done={done}")).into_response())
        }
        Err(refusal) if refusal.status == 401 || refusal.status >= 500 => Err(refusal.into()),
        Err(refusal) => page(&client, "", None, Some(refusal.message)).await,
    }
}
