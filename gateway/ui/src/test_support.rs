//! Pages with an API that answers as a test needs it.

use axum::body::Body;
use axum::extract::Request;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::{MethodRouter, get};
use axum::{Json, Router};
use serde_json::{Value, json};
use spalla_service::cookies::SESSION_COOKIE;
use tower::ServiceExt;

/// The answer to a `GET` request.
pub fn answer(data: Value) -> MethodRouter {
    get(async move || Json(json!({ "data": data, "totals": {}, "next": null, "unreachable": [], "freshness": { "stale": false } })))
}

pub fn refuse(message: &str) -> Response {
    (StatusCode::BAD_REQUEST, Json(json!({ "error": { "code": "invalid", "message": message } }))).into_response()
}

/// The pages for a person at headquarters, where a door was forced, with these permissions.
pub fn with_api(api: Router, permissions: &[&str]) -> Router {
    let sites = json!([{ "name": "hq", "title": "R&D", "time_zone": "Europe/Berlin", "is_local": true }, { "name": "depot", "title": null, "is_local": false, "gateway": "https://depot.example.com" }]);
    let me = json!({
        "actor": "user:olga", "name": "Olga", "organisation": "Acme", "site": "hq", "sites": sites, "permissions": permissions, "lockdowns": [],
        "open_alarms": [{ "site": "hq", "count": 1 }], "roles": [],
    });
    super::router(api.route("/api/v1/whoami", answer(me)), true)
}

/// Status, address to which it leads, and text.
pub async fn send(pages: &Router, session: &str, form: Option<(&str, &str)>, path: &str) -> (u16, String, String) {
    let mut request = Request::builder().uri(path).header(header::COOKIE, format!("{SESSION_COOKIE}={session}"));
    if let Some((page, _)) = form {
        request = request.method("POST").header("sec-fetch-site", "same-origin").header("sec-fetch-mode", "navigate");
        let kind = "application/x-www-form-urlencoded";
        request = request.header(header::REFERER, format!("https://hq.example.com{page}")).header(header::CONTENT_TYPE, kind);
    }
    let body = form.map_or_else(Body::empty, |(_, body)| Body::from(body.to_owned()));
    let response = pages.clone().oneshot(request.body(body).unwrap()).await.unwrap();
    let location = response.headers().get(header::LOCATION).map(|address| address.to_str().unwrap().to_owned()).unwrap_or_default();
    let status = response.status().as_u16();
    let text = axum::body::to_bytes(response.into_body(), usize::MAX).await.unwrap();
    (status, location, String::from_utf8(text.to_vec()).unwrap())
}
