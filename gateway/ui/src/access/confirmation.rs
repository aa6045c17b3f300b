//! Shows who would lose and gain which doors before any form takes effect. No form needs code for it.
//!
//! ```text
//! POST -> its handler -> `Client` would declare or delete something -> the effects are noted, and the call is refused
//!      -> this layer answers with the effects, and with the same fields in a form -> POST, confirmed -> its handler -> saved
//! ```

use crate::client::{Client, Confirmation};
use axum::body::Body;
use axum::extract::Request;
use axum::http::{StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use serde_json::json;

/// The field with which a form is sent again.
const CONFIRMED: &str = "effects_confirmed";
/// As for the extractor of forms. A larger one is an import, which has a preview of its own.
const FORM_LEN_MAX: usize = 2 * 1024 * 1024;

pub async fn ask(client: Client, request: Request, next: Next) -> Response {
    if !is_form_of_page(&request) {
        return next.run(request).await;
    }
    let (mut parts, body) = request.into_parts();
    let Ok(body) = axum::body::to_bytes(body, FORM_LEN_MAX).await else { return StatusCode::PAYLOAD_TOO_LARGE.into_response() };
    let mut fields: Vec<(String, String)> = form_urlencoded::parse(&body).into_owned().collect();
    if fields.extract_if(.., |(name, _)| name == CONFIRMED).count() > 0 {
        let body = form_urlencoded::Serializer::new(String::new()).extend_pairs(&fields).finish();
        parts.headers.remove(header::CONTENT_LENGTH);
        return next.run(Request::from_parts(parts, Body::from(body))).await;
    }
    let confirmation = Confirmation::default();
    parts.extensions.insert(confirmation.clone());
    let action = parts.uri.path_and_query().map(ToString::to_string);
    let response = next.run(Request::from_parts(parts, Body::from(body))).await;
    let Some(effects) = confirmation.get() else { return response };
    client.page("pages/access_confirm.html", json!({ "effects": effects, "fields": fields, "action": action })).await.into_response()
}

fn is_form_of_page(request: &Request) -> bool {
    let text = |name: &str| request.headers().get(name).and_then(|value| value.to_str().ok());
    let is_form = text("content-type").is_some_and(|kind| kind.starts_with("application/x-www-form-urlencoded"));
    let is_small = text("content-length").and_then(|len| len.parse().ok()).is_none_or(|len: usize| len <= FORM_LEN_MAX);
    // Scripts read their answers themselves.
    let is_page = text("sec-fetch-mode").is_none_or(|mode| mode == "navigate");
    !request.method().is_safe() && is_form && is_small && is_page
}
