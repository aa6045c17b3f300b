//! The tablet at the entrance, where visitors check in and out by themselves. It needs a login of its own, with the role `kiosk`.

use super::client::Client;
use super::session::language_cookie;
use super::visit_form::{VisitForm, VisitRefusal};
use super::{PageError, Ui, guest, segment};
use axum::Router;
use axum::extract::{Form, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde::{Deserialize, Serialize};
use serde_json::json;

pub fn routes() -> Router<Ui> {
    Router::new().route("/kiosk", get(show).post(submit)).route("/kiosk/welcome", get(welcome))
}

#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
struct KioskForm {
    /// Which form: `code`, `register`, `delivery` or `out`.
    step: String,
    /// Not empty: show the form in this language, as it is filled.
    language: String,
    code: String,
    returns: String,
    #[serde(flatten)]
    visit: VisitForm,
}

#[derive(Deserialize)]
struct KioskQuery {
    #[serde(default)]
    step: String,
}

async fn show(client: Client, Query(KioskQuery { step }): Query<KioskQuery>) -> Result<Response, PageError> {
    page(&client, &KioskForm { step, ..KioskForm::default() }, None).await
}

async fn page(client: &Client, form: &KioskForm, refused: Option<VisitRefusal>) -> Result<Response, PageError> {
    let mut values = VisitRefusal::values(refused);
    (values["kiosk"], values["form"]) = (client.get("/kiosk").await?["data"].take(), json!(form));
    client.page("pages/kiosk.html", values).await
}

async fn submit(mut client: Client, Form(mut form): Form<KioskForm>) -> Result<Response, PageError> {
    if form.step.is_empty() {
        form.step = "register".into();
    }
    if !form.language.is_empty() {
        let cookie = language_cookie(form.language.clone());
        client.language.clone_from(&form.language);
        return Ok((cookie, page(&client, &form, None).await?).into_response());
    }
    // The link to a visitor's page has small letters.
    let code = if form.code.contains("/guest/") { form.code.clone() } else { super::scan::pass_of(&form.code) };
    let (path, body) = match &*form.step {
        "code" => ("check-in", json!({ "code": code })),
        "out" => ("check-out", json!({ "visitor": code, "returns": !form.returns.is_empty() })),
        step => (
            "register",
            json!({ "visitor": form.visit.visitor(), "host": form.visit.host, "delivery": step == "delivery", "key": form.visit.key }),
        ),
    };
    let next = match client.post(&format!("/kiosk/{path}"), &body).await {
        Ok(left) if form.step == "out" => format!("/kiosk?step={}", if left["data"]["can_return"] == true { "away" } else { "gone" }),
        Ok(arrival) => format!("/kiosk/welcome?visit={}", segment(arrival["data"]["token"].as_str().unwrap_or_default())),
        Err(refusal) => {
            // A scanner types behind what is in the field.
            form.code.clear();
            return page(&client, &form, Some(VisitRefusal::of(refusal)?)).await;
        }
    };
    Ok(Redirect::to(&next).into_response())
}

#[derive(Deserialize)]
struct WelcomeQuery {
    /// The token of the visit. Empty for a flow that keeps its visits by itself.
    #[serde(default)]
    visit: String,
}

async fn welcome(client: Client, Query(WelcomeQuery { visit }): Query<WelcomeQuery>) -> Result<Response, PageError> {
    if visit.is_empty() {
        return page(&client, &KioskForm { step: "registered".into(), ..KioskForm::default() }, None).await;
    }
    match guest::page(&client, &visit, true, None).await {
        Err(PageError::Api(refusal)) if refusal.status == 404 => Ok(Redirect::to("/kiosk").into_response()),
        page => page,
    }
}
