//! The page on which people choose their PIN and their duress code.

use crate::client::Client;
use crate::forms::given;
use crate::people::badges::in_words;
use crate::words::translations;
use crate::{PageError, Ui};
use axum::Router;
use axum::extract::Form;
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde::Deserialize;
use serde_json::json;
use spalla_api::access::pins::{ChooseOwnPin, ChosenPin, ShowOwnPin};

pub fn routes() -> Router<Ui> {
    Router::new().route("/account/pin", get(show).post(choose))
}

async fn show(client: Client) -> Result<Response, PageError> {
    page(&client, None).await
}

/// What was typed is never sent back.
async fn page(client: &Client, problem: Option<String>) -> Result<Response, PageError> {
    let pin = client.call(ShowOwnPin {}).await?.data;
    client.page("pages/own_pin.html", json!({ "pin": pin, "problem": problem })).await
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct PinForm {
    pin: String,
    pin_again: String,
    duress_code: String,
    duress_code_again: String,
}

async fn choose(client: Client, Form(form): Form<PinForm>) -> Result<Response, PageError> {
    if form.pin != form.pin_again || form.duress_code != form.duress_code_again {
        return page(&client, Some(translations::text(&client.language, "own-pin-differs", &[]))).await;
    }
    let body = ChosenPin { pin: given(&form.pin), duress_code: given(&form.duress_code) };
    match in_words(&client, client.call(ChooseOwnPin { body }).await) {
        Ok(change) if change.pending.is_empty() => Ok(Redirect::to("/account?done=own-pin").into_response()),
        Ok(_) => Ok(Redirect::to("/account?done=settings-pending").into_response()),
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => page(&client, Some(refusal.message)).await,
    }
}
