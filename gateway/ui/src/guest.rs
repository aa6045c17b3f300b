//! The pages of a visitor, without a login: their visit with the agreement and the pass, on their phone or on the tablet.

use super::client::Client;
use super::visit_form::VisitRefusal;
use super::{PageError, Ui, qr, segment};
use axum::Router;
use axum::extract::{Form, Path};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde::Deserialize;
use serde_json::json;

pub fn routes() -> Router<Ui> {
    Router::new().route("/guest/{token}", get(show).post(sign)).route("/pass/{token}", get(pass))
}

async fn show(client: Client, Path(token): Path<String>) -> Result<Response, PageError> {
    page(&client, &token, false, None).await
}

pub(super) async fn page(client: &Client, token: &str, is_kiosk: bool, refused: Option<VisitRefusal>) -> Result<Response, PageError> {
    let mut found = client.get(&format!("/guests/{}", segment(token))).await?;
    let guest = found["data"].take();
    let mut values = VisitRefusal::values(refused);
    let pictures = [&guest["pass"]["token"], &guest["code"], &found["link"]].map(|text| json!(text.as_str().and_then(qr::picture)));
    [values["code"], values["check_in_code"], values["link_code"]] = pictures;
    (values["token"], values["is_kiosk"]) = (json!(token), json!(is_kiosk));
    (values["zone"], values["guest"]) = (guest["building"]["time_zone"].clone(), guest);
    client.public_page("pages/guest.html", values).await
}

#[derive(Deserialize)]
pub(super) struct SignatureForm {
    name: String,
    hash: String,
}

async fn sign(client: Client, Path(token): Path<String>, Form(form): Form<SignatureForm>) -> Result<Response, PageError> {
    sign_at(&client, &token, &form, false).await
}

pub(super) async fn sign_at(client: &Client, token: &str, form: &SignatureForm, is_kiosk: bool) -> Result<Response, PageError> {
    let encoded = segment(token);
    let next = if is_kiosk { "/kiosk/welcome".into() } else { format!("/guest/{encoded}?done=signed") };
    match client.post(&format!("/guests/{encoded}/signature"), &json!({ "name": form.name, "hash": form.hash })).await {
        Ok(_) => Ok(Redirect::to(&next).into_response()),
        Err(refusal) => page(client, token, is_kiosk, Some(VisitRefusal::of(refusal)?)).await,
    }
}

/// The pass that a flow has issued by itself. The link contains the code, so it needs no login and shows nothing else.
async fn pass(client: Client, Path(token): Path<String>) -> Result<Response, PageError> {
    let pass = match client.get(&format!("/passes/{}", segment(&token))).await {
        Ok(mut found) => found["data"].take(),
        Err(refusal) if refusal.status == 400 => json!({ "state": "unknown" }),
        Err(refusal) => return Err(refusal.into()),
    };
    // A pass for tomorrow is shown, so that people can save it.
    let code = if matches!(pass["state"].as_str(), Some("valid" | "not-yet")) { qr::picture(&token) } else { None };
    client.public_page("pages/phone_pass.html", json!({ "code": code, "pass": pass })).await
}
