//! The tablet at the entrance, where visitors check in and out by themselves. It needs a login of its own, with the role `kiosk`.

use crate::client::Client;
use crate::error::ApiRefusal;
use crate::session::{SetCookie, language_cookie, set_cookie};
use crate::visits::visit_form::{VisitForm, VisitRefusal};
use crate::{PageError, Ui, qr};
use ::cookie::{Cookie, SameSite};
use axum::Router;
use axum::extract::{Form, Query};
use axum::http::HeaderMap;
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_api::access::visits::buildings::OfferedKind;
use spalla_api::access::visits::guests::{GuestResponse, NewVisitorSignature, ShowGuestVisit, SignAsGuest};
use spalla_api::access::visits::kiosk::{
    AddVisitorPhoto, CheckInAtKiosk, CheckOutAtKiosk, CodeCheckIn, KioskArrival, KioskDeparture, KioskRegistration, NewVisitorPhoto,
    RegisterAtKiosk, ShowKiosk,
};
use spalla_service::cookies::cookie;

/// The token of the visitor at the tablet. Not in the address: “Back” would show the pass to the next visitor.
const VISIT_COOKIE: &str = "spalla_visit";
const FIRST_PAGE: &str = "/kiosk";
const VISIT_PAGE: &str = "/kiosk/welcome";

pub fn routes() -> Router<Ui> {
    Router::new()
        .route(FIRST_PAGE, get(show).post(submit))
        .route(VISIT_PAGE, get(welcome).post(sign))
        .route("/kiosk/photo", post(add_photo))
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
    host_key: String,
    /// Not empty: the visitor names no host.
    ask_reception: String,
    #[serde(flatten)]
    visit: VisitForm,
}

#[derive(Deserialize)]
struct KioskQuery {
    #[serde(default)]
    step: String,
    #[serde(default)]
    visit_kind: String,
}

async fn show(client: Client, Query(KioskQuery { step, visit_kind }): Query<KioskQuery>) -> Result<Response, PageError> {
    let form = KioskForm { step, visit: VisitForm { visit_kind, ..VisitForm::default() }, ..KioskForm::default() };
    Ok((visit_cookie(""), form_page(&client, &form, None).await?).into_response())
}

fn visit_cookie(token: &str) -> SetCookie {
    set_cookie(Cookie::build((VISIT_COOKIE, token)).path(FIRST_PAGE).http_only(true).same_site(SameSite::Strict).build())
}

fn visit_token(headers: &HeaderMap) -> Option<String> {
    cookie(headers, VISIT_COOKIE).filter(|token| !token.is_empty())
}

async fn form_page(client: &Client, form: &KioskForm, refused: Option<VisitRefusal>) -> Result<Response, PageError> {
    let mut values = VisitRefusal::values(refused);
    values["form"] = json!(form);
    let kinds = kinds(client, form).await;
    let kind = form.visit.kind(&kinds);
    (values["kind"], values["controls"]) = (json!(kind), json!(form.visit.controls(kind)));
    page(client, "pages/kiosk.html", values).await
}

/// Those that the tablet offers, if the form names one.
async fn kinds(client: &Client, form: &KioskForm) -> Vec<OfferedKind> {
    if form.visit.visit_kind.is_empty() {
        return Vec::new();
    }
    client.call(ShowKiosk {}).await.map(|kiosk| kiosk.data.kinds).unwrap_or_default()
}

/// If the building takes no visits, the page says so in a visitor's words.
async fn page(client: &Client, template: &str, mut values: Value) -> Result<Response, PageError> {
    match client.call(ShowKiosk {}).await {
        Ok(kiosk) => (values["zone"], values["kiosk"]) = (json!(kiosk.data.building.time_zone), json!(kiosk.data)),
        Err(refusal) if matches!(refusal.status, 401 | 403) => return Err(refusal.into()),
        Err(_) => values["kiosk"] = Value::Null,
    }
    client.page(template, values).await
}

async fn submit(mut client: Client, Form(mut form): Form<KioskForm>) -> Result<Response, PageError> {
    if form.step.is_empty() {
        form.step = "register".into();
    }
    if !form.language.is_empty() {
        let cookie = language_cookie(form.language.clone());
        client.language.clone_from(&form.language);
        return Ok((cookie, form_page(&client, &form, None).await?).into_response());
    }
    // The link to a visitor's page has small letters.
    let code = if form.code.contains("/guest/") { form.code.clone() } else { crate::visits::scan::pass_of(&form.code) };
    let next = match &*form.step {
        "code" => client.call(CheckInAtKiosk { body: CodeCheckIn { code } }).await.map(|arrival| arrived(arrival.data)),
        "out" => {
            let left = client.call(CheckOutAtKiosk { body: KioskDeparture { visitor: code, returns: !form.returns.is_empty() } }).await;
            left.map(|left| Redirect::to(if left.data.can_return { "/kiosk?step=away" } else { "/kiosk?step=gone" }).into_response())
        }
        step => {
            let visit_kind = crate::forms::given(&form.visit.visit_kind);
            let body = KioskRegistration {
                values: form.visit.values(form.visit.kind(&kinds(&client, &form).await)),
                language: visit_kind.as_ref().map(|_| client.language.clone()),
                visit_kind,
                visitor: form.visit.visitor(),
                host: form.visit.host.clone(),
                host_key: Some(form.host_key.clone()).filter(|key| !key.is_empty()),
                ask_reception: !form.ask_reception.is_empty(),
                delivery: step == "delivery",
                key: Some(form.visit.key.clone()),
            };
            client.call(RegisterAtKiosk { body }).await.map(|arrival| arrived(arrival.data))
        }
    };
    match next {
        Ok(next) => Ok(next),
        Err(refusal) => {
            // A scanner types behind what is in the field.
            form.code.clear();
            form_page(&client, &form, Some(VisitRefusal::of(refusal)?)).await
        }
    }
}

fn arrived(arrival: KioskArrival) -> Response {
    let next = if arrival.asks_photo { "/kiosk/welcome?step=photo" } else { VISIT_PAGE };
    match arrival.token {
        Some(token) => (visit_cookie(&token), Redirect::to(next)).into_response(),
        // The flow keeps its visits by itself.
        None => Redirect::to("/kiosk/welcome?step=registered").into_response(),
    }
}

async fn welcome(client: Client, headers: HeaderMap, Query(query): Query<KioskQuery>) -> Result<Response, PageError> {
    match visit_token(&headers) {
        _ if query.step == "registered" => show(client, Query(query)).await,
        Some(token) => visit_page(&client, token, query.step == "photo", None).await,
        None => Ok(Redirect::to(FIRST_PAGE).into_response()),
    }
}

async fn visit_page(client: &Client, token: String, asks_photo: bool, refused: Option<VisitRefusal>) -> Result<Response, PageError> {
    let GuestResponse { data: guest, link, system_codes } = match client.call(ShowGuestVisit { token }).await {
        // The token ends after half an hour.
        Err(refusal) if refusal.status == 404 => return Ok(Redirect::to(FIRST_PAGE).into_response()),
        found => found?,
    };
    let mut values = VisitRefusal::values(refused);
    let texts = [guest.pass.as_ref().and_then(|pass| pass.token.as_deref()), link.as_deref()];
    [values["code"], values["link_code"]] = texts.map(|text| json!(text.and_then(qr::picture)));
    (values["guest"], values["asks_photo"]) = (json!(guest), json!(asks_photo));
    values["system_codes"] = json!(system_codes);
    page(client, "pages/kiosk_visit.html", values).await
}

#[derive(Deserialize)]
struct SignatureForm {
    name: String,
    hash: String,
}

async fn sign(client: Client, headers: HeaderMap, Form(form): Form<SignatureForm>) -> Result<Response, PageError> {
    let Some(token) = visit_token(&headers) else { return Ok(Redirect::to(FIRST_PAGE).into_response()) };
    let body = NewVisitorSignature { name: form.name, hash: Some(form.hash) };
    let refusal = client.call(SignAsGuest { token: token.clone(), body }).await.err();
    continue_visit(&client, token, false, refusal).await
}

#[derive(Deserialize)]
struct PhotoForm {
    picture: String,
}

async fn add_photo(client: Client, headers: HeaderMap, Form(PhotoForm { picture }): Form<PhotoForm>) -> Result<Response, PageError> {
    let Some(token) = visit_token(&headers) else { return Ok(Redirect::to(FIRST_PAGE).into_response()) };
    let refusal = client.call(AddVisitorPhoto { body: NewVisitorPhoto { token: token.clone(), picture } }).await.err();
    continue_visit(&client, token, true, refusal).await
}

async fn continue_visit(client: &Client, token: String, is_photo: bool, refusal: Option<ApiRefusal>) -> Result<Response, PageError> {
    match refusal {
        None => Ok(Redirect::to(VISIT_PAGE).into_response()),
        Some(refusal) => visit_page(client, token, is_photo, Some(VisitRefusal::of(refusal)?)).await,
    }
}
