//! The pages of a visitor, without a login: their visit with the agreement and the pass, on their phone.

use crate::client::Client;
use crate::visits::visit_form::VisitRefusal;
use crate::{PageError, Ui, qr, segment};
use axum::Router;
use axum::extract::{Form, Path};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde::Deserialize;
use serde_json::json;
use spalla_api::access::credentials::ShowPass;
use spalla_api::access::visits::guests::{GuestResponse, NewVisitorSignature, ShowGuestVisit, SignAsGuest};

pub fn routes() -> Router<Ui> {
    Router::new().route("/guest/{token}", get(show).post(sign)).route("/pass/{token}", get(pass))
}

async fn show(client: Client, Path(token): Path<String>) -> Result<Response, PageError> {
    page(&client, &token, None).await
}

async fn page(client: &Client, token: &str, refused: Option<VisitRefusal>) -> Result<Response, PageError> {
    let GuestResponse { data: guest, system_codes, .. } = client.call(ShowGuestVisit { token: token.into() }).await?;
    let mut values = VisitRefusal::values(refused);
    let texts = [guest.pass.as_ref().and_then(|pass| pass.token.as_deref()), guest.code.as_deref()];
    let pictures = texts.map(|text| json!(text.and_then(qr::picture)));
    [values["code"], values["check_in_code"]] = pictures;
    values["token"] = json!(token);
    values["system_codes"] = json!(system_codes);
    (values["zone"], values["guest"]) = (json!(guest.building.time_zone), json!(guest));
    client.public_page("pages/guest.html", values).await
}

#[derive(Deserialize)]
struct SignatureForm {
    name: String,
    hash: String,
}

async fn sign(client: Client, Path(token): Path<String>, Form(form): Form<SignatureForm>) -> Result<Response, PageError> {
    let body = NewVisitorSignature { name: form.name, hash: Some(form.hash) };
    match client.call(SignAsGuest { token: token.clone(), body }).await {
        Ok(_) => Ok(Redirect::to(&format!("/guest/{}?done=signed", segment(&token))).into_response()),
        Err(refusal) => page(&client, &token, Some(VisitRefusal::of(refusal)?)).await,
    }
}

/// The pass that a flow has issued by itself. The link contains the code, so it needs no login and shows nothing else.
async fn pass(client: Client, Path(token): Path<String>) -> Result<Response, PageError> {
    let (state, guidance) = match client.call(ShowPass { token: token.clone() }).await {
        Ok(found) => (found.data.state, found.data.guidance),
        Err(refusal) if refusal.status == 400 => ("unknown".to_owned(), None),
        Err(refusal) => return Err(refusal.into()),
    };
    // A pass for tomorrow is shown, so that people can save it.
    let code = if matches!(&*state, "valid" | "not-yet" | "unconfirmed") { qr::picture(&token) } else { None };
    client.public_page("pages/phone_pass.html", json!({ "code": code, "pass": { "state": state }, "guidance": guidance })).await
}
