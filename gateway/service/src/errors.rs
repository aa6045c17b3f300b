//! Gives the errors of the framework the format of all other errors.

use axum::http::{HeaderValue, StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use spalla_api::BODY_SIZE_MAX;
use spalla_api::{ApiError, ErrorCode};

/// How much of an error text from the framework is passed on, bytes.
const FRAMEWORK_ERROR_LEN_MAX: usize = 16 * 1024;

/// Converts errors that the framework returns as plain text (invalid JSON, oversized body, wrong method) to the format of all
/// other errors. Pages stay as they are.
pub async fn normalize_error(response: Response) -> Response {
    let status = response.status();
    let is_done = |kind: &HeaderValue| {
        [&b"application/json"[..], b"application/scim+json", b"text/html"].iter().any(|known| kind.as_bytes().starts_with(known))
    };
    if response.headers().get(header::CONTENT_TYPE).is_some_and(is_done) || !(status.is_client_error() || status.is_server_error()) {
        return response;
    }
    let (parts, body) = response.into_parts();
    let text = axum::body::to_bytes(body, FRAMEWORK_ERROR_LEN_MAX).await.unwrap_or_default();
    let text = String::from_utf8_lossy(&text);
    let (status, code, message) = match status {
        StatusCode::PAYLOAD_TOO_LARGE => {
            (status, ErrorCode::TooLarge, format!("the request body exceeds {} bytes; split it into several requests", BODY_SIZE_MAX))
        }
        StatusCode::METHOD_NOT_ALLOWED => {
            (status, ErrorCode::MethodNotAllowed, "this path does not support the method; see /api/v1/openapi.json".into())
        }
        // Axum distinguishes invalid JSON (400) from invalid fields (422); this API does not.
        StatusCode::UNPROCESSABLE_ENTITY => (StatusCode::BAD_REQUEST, ErrorCode::Invalid, invalid_field_message(&text)),
        _ if status.is_client_error() => (status, ErrorCode::Invalid, text.into_owned()),
        _ => (status, ErrorCode::Internal, text.into_owned()),
    };
    let mut normalized = ApiError::new(code, message).with_status(status).into_response();
    if let Some(allow) = parts.headers.get(header::ALLOW) {
        normalized.headers_mut().insert(header::ALLOW, allow.clone());
    }
    normalized
}

/// Rewrites the message of Axum about an invalid field in plain words. Drops line and column, because the message names the field.
fn invalid_field_message(text: &str) -> String {
    let text = text.strip_prefix("Failed to deserialize the JSON body into the target type: ").unwrap_or(text);
    let text = text.rsplit_once(" at line ").map_or(text, |(message, _position)| message);
    format!("invalid request: {}", text.replace("unknown variant", "unknown value"))
}

pub async fn unknown_path(uri: Uri) -> ApiError {
    ApiError::not_found(format!("unknown path {}; see /api/v1/openapi.json", uri.path()))
}
