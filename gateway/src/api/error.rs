//! Gives the errors of the framework the format of all other errors.

use axum::extract::Request;
use axum::http::{HeaderValue, StatusCode, Uri, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use futures::StreamExt;
use spalla_api::{ApiError, ErrorCode};
use std::time::Duration;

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
        StatusCode::PAYLOAD_TOO_LARGE => (
            status,
            ErrorCode::TooLarge,
            format!("the request body exceeds {} bytes; split it into several requests", super::BODY_SIZE_MAX),
        ),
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

/// How much of an oversized body is read and discarded, bytes. A client whose connection is closed while it is still sending
/// never reads the response.
const DISCARDED_LEN_MAX: usize = 16 * super::BODY_SIZE_MAX;
/// How long discarding may take.
const DISCARD_TIME_MAX: Duration = Duration::from_secs(10);

/// Rejects a request whose `Content-Length` exceeds the limit.
pub async fn reject_oversized_body(request: Request, next: Next) -> Response {
    let length = request.headers().get(header::CONTENT_LENGTH).and_then(|value| value.to_str().ok()?.parse::<usize>().ok());
    if length.is_none_or(|length| length <= super::BODY_SIZE_MAX) {
        return next.run(request).await;
    }
    let mut body = request.into_body().into_data_stream();
    let discard = async {
        let mut discarded = 0;
        while let Some(Ok(chunk)) = body.next().await {
            discarded += chunk.len();
            if discarded > DISCARDED_LEN_MAX {
                break;
            }
        }
    };
    // The response is the same whether or not the whole body was read.
    let _ = tokio::time::timeout(DISCARD_TIME_MAX, discard).await;
    StatusCode::PAYLOAD_TOO_LARGE.into_response()
}

pub async fn unknown_path(uri: Uri) -> ApiError {
    ApiError::not_found(format!("unknown path {}; see /api/v1/openapi.json", uri.path()))
}
