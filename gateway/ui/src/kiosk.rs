//! The page of a tablet at the entrance, where visitors register themselves. It needs a login of its own, with a role that allows
//! only `start`.

use super::client::Client;
use super::session::language_cookie;
use super::visits::{VisitForm, VisitRefusal, start_visit};
use super::{PageError, Ui, segment, times};
use axum::Router;
use axum::extract::{Form, Path};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde::Deserialize;
use serde_json::json;

/// How long a visit lasts that a visitor registers.
const VISIT_HOURS: i64 = 4;

pub fn routes() -> Router<Ui> {
    Router::new().route("/kiosk", get(show).post(register)).route("/kiosk/welcome", get(welcome)).route("/pass/{token}", get(pass))
}

async fn show(client: Client) -> Result<Response, PageError> {
    page(&client, &VisitForm::default(), None).await
}

async fn page(client: &Client, form: &VisitForm, refused: Option<VisitRefusal>) -> Result<Response, PageError> {
    let field = refused.as_ref().map(|refused| refused.field);
    let reason = refused.map(|refused| refused.reason);
    client.page("pages/kiosk.html", json!({ "form": form, "field": field, "problem": reason, "welcome": false })).await
}

#[derive(Deserialize)]
struct KioskForm {
    /// Not empty: show the form in this language, as it is filled.
    #[serde(default)]
    language: String,
    #[serde(flatten)]
    visit: VisitForm,
}

async fn register(mut client: Client, Form(KioskForm { language, visit: mut form }): Form<KioskForm>) -> Result<Response, PageError> {
    if !language.is_empty() {
        let cookie = language_cookie(language.clone());
        client.language = language;
        return Ok((cookie, page(&client, &form, None).await?).into_response());
    }
    let zone = client.zone(None).await?;
    let hour = |hours: i64| {
        let at = jiff::Timestamp::now() + jiff::SignedDuration::from_hours(hours);
        times::form_time(&minijinja::Value::from(at.to_string()), &zone)
    };
    (form.from, form.until) = (hour(0), hour(VISIT_HOURS));
    match start_visit(&client, &form).await? {
        Ok(()) => Ok(Redirect::to("/kiosk/welcome").into_response()),
        Err(refused) => page(&client, &form, Some(refused)).await,
    }
}

async fn welcome(client: Client) -> Result<Response, PageError> {
    client.page("pages/kiosk.html", json!({ "form": VisitForm::default(), "field": null, "welcome": true })).await
}

/// The pass on the phone of a visitor. The link contains the code, so it needs no login and shows nothing else.
async fn pass(client: Client, Path(token): Path<String>) -> Result<Response, PageError> {
    let pass = match client.get(&format!("/passes/{}", segment(&token))).await {
        Ok(mut found) => found["data"].take(),
        Err(refusal) if refusal.status == 400 => json!({ "state": "unknown" }),
        Err(refusal) => return Err(refusal.into()),
    };
    // A pass for tomorrow is shown, so that people can save it.
    let code = if matches!(pass["state"].as_str(), Some("valid" | "not-yet")) { super::qr::picture(&token) } else { None };
    client.public_page("pages/phone_pass.html", json!({ "code": code, "pass": pass })).await
}
