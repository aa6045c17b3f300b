//! The routes and fields of the first release, as two layers around today's API. Permissions are those of the current route.

use crate::fields::{self, Fields};
use axum::body::{Body, Bytes, to_bytes};
use axum::extract::{FromRequest, Request, State};
use axum::http::{Method, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use futures::TryStreamExt;
use serde_json::Value;
use spalla_api::{ApiError, ErrorCode};

/// Translates the path and extends the response. Must run before a route is chosen. The state is [`crate::uses_old_names`].
pub async fn routes(State(uses_old_names): State<bool>, mut request: Request, next: Next) -> Response {
    if request.headers().contains_key("x-spalla-actor") {
        let message = "X-Spalla-Actor is refused, because no one may act in another's name; log in as that person with \
            POST /api/v1/login or `spalla login`, or use a token from `spalla token create`";
        return ApiError::new(ErrorCode::Forbidden, message).into_response();
    }
    let uri = request.uri().clone();
    let steps = steps(uri.path());
    // Pages use a cookie, and today's commands name themselves.
    let is_old_client = uses_old_names
        && request.headers().contains_key(header::AUTHORIZATION)
        && request.headers().get(header::USER_AGENT).is_none_or(|agent| agent != spalla_api::Client::USER_AGENT);
    let mut query = uri.query().unwrap_or_default().to_owned();
    let current = match steps[..] {
        // `site` chose the trail of that building; today it filters the trail of the mesh.
        ["audit"] if is_old_client && !query.contains("group=") => {
            query = format!("&{query}").replace("&site=", "&group=site:").split_off(1);
            Some("audit".to_owned())
        }
        ["tasks"] => Some("work-items".to_owned()),
        ["tasks", id, "complete"] => Some(format!("work-items/{id}/complete")),
        ["instances", id, "picture"] => Some(format!("instances/{id}/diagram")),
        ["flows", namespace, name, version, "picture"] => Some(format!("flows/{namespace}/{name}/{version}/diagram")),
        _ => None,
    };
    if let Some(Ok(current)) = current.map(|path| format!("/api/v1/{path}?{query}").parse()) {
        *request.uri_mut() = current;
    }
    let added: Fields = match steps[..] {
        ["status" | "mesh"] => fields::STATUS,
        ["mesh", "status" | "transfer"] => fields::MESH,
        ["areas"] | ["areas", _] => fields::AREAS,
        ["clients", ..] => fields::CLIENTS,
        ["devices", _, _] => fields::DEVICE,
        ["instances", _] => fields::TRACE,
        ["instances", _, "trace"] => fields::TRACE_PAGE,
        ["audit", "verify"] => fields::VERIFICATION,
        _ => &[],
    };
    let replaced: Fields = match steps[..] {
        ["areas" | "resources"] | ["areas", _] if is_old_client => fields::ANTI_PASSBACK,
        _ => &[],
    };
    let response = next.run(request).await;
    if is_old_client && response.status().is_success() && matches!(steps[..], ["devices", "watch"] | ["instances", _, "trace", "stream"]) {
        // Each chunk is one event.
        let translate = |chunk: Bytes| edit_text(chunk, |text| crate::streams::translate(&text));
        return response.map(|body| Body::from_stream(body.into_data_stream().map_ok(translate)));
    }
    let is_json = response.headers().get(header::CONTENT_TYPE).is_some_and(|kind| kind == "application/json");
    let is_extended = uri.path() == "/metrics" || is_json && !(added.is_empty() && replaced.is_empty());
    if !is_extended || !response.status().is_success() {
        return response;
    }
    let (mut parts, body) = response.into_parts();
    let bytes = match to_bytes(body, usize::MAX).await {
        Ok(bytes) => bytes,
        Err(error) => return ApiError::internal(error).into_response(),
    };
    parts.headers.remove(header::CONTENT_LENGTH);
    let bytes = if is_json {
        edit_json(bytes, |body| {
            fields::add(body, added);
            fields::replace(body, replaced);
        })
    } else {
        edit_text(bytes, |text| fields::add_metrics(&text))
    };
    Response::from_parts(parts, Body::from(bytes))
}

/// Translates the body of a request. Must run after the login is checked, because it reads the body.
pub async fn bodies(request: Request, next: Next) -> Response {
    if request.method() != Method::POST {
        return next.run(request).await;
    }
    let translate: Option<fn(Bytes) -> Bytes> = match steps(request.uri().path())[..] {
        ["apply"] | ["flows", "check"] => Some(|body| edit_text(body, crate::documents::resources)),
        ["areas", _, "forgive"] => Some(|body| rename(body, "everybody", "all")),
        ["clients"] => Some(|body| rename(body, "speaks_for", "publish_as")),
        ["mesh", "invitations"] => Some(|body| rename(body, "duty", "voting")),
        _ => None,
    };
    let Some(translate) = translate else { return next.run(request).await };
    let (mut parts, body) = request.into_parts();
    // The parts carry the limit for the size of the body.
    let bytes = match Bytes::from_request(Request::from_parts(parts.clone(), body), &()).await {
        Ok(bytes) => bytes,
        Err(rejection) => return rejection.into_response(),
    };
    parts.headers.remove(header::CONTENT_LENGTH);
    match tokio::task::spawn_blocking(move || translate(bytes)).await {
        Ok(bytes) => next.run(Request::from_parts(parts, Body::from(bytes))).await,
        Err(error) => ApiError::internal(error).into_response(),
    }
}

fn steps(path: &str) -> Vec<&str> {
    path.strip_prefix("/api/v1/").map(|path| path.split('/').collect()).unwrap_or_default()
}

/// A body with both names stays as it is, and its endpoint rejects it.
fn rename(bytes: Bytes, old: &str, new: &str) -> Bytes {
    let Ok(Value::Object(mut fields)) = serde_json::from_slice(&bytes) else { return bytes };
    let Some(value) = fields.remove(old).filter(|_| !fields.contains_key(new)) else { return bytes };
    fields.insert(new.into(), value);
    Value::Object(fields).to_string().into()
}

fn edit_json(bytes: Bytes, edit: impl FnOnce(&mut Value)) -> Bytes {
    let Ok(mut body) = serde_json::from_slice::<Value>(&bytes) else { return bytes };
    edit(&mut body);
    body.to_string().into()
}

fn edit_text(bytes: Bytes, edit: impl FnOnce(String) -> String) -> Bytes {
    String::from_utf8(bytes.into()).map_or_else(|invalid| invalid.into_bytes().into(), |text| edit(text).into())
}
