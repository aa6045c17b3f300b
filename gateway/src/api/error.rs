//! Error responses: `{error: {code, message, details?}}` with the matching HTTP status.

use crate::deploy::DeployError;
use axum::Json;
use axum::extract::Request;
use axum::http::{HeaderValue, StatusCode, Uri, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use futures::StreamExt;
use serde_json::json;
use spalla_consensus::ProposeError;
use spalla_engine::Rejection;
use std::time::Duration;

#[derive(Debug)]
pub struct ApiError {
    pub(super) status: StatusCode,
    pub(super) code: String,
    message: String,
    details: serde_json::Value,
}

impl ApiError {
    pub fn new(status: StatusCode, code: &str, message: impl Into<String>) -> Self {
        Self { status, code: code.into(), message: message.into(), details: serde_json::Value::Null }
    }
    pub fn message(&self) -> &str {
        &self.message
    }
    pub fn invalid(message: impl Into<String>) -> Self {
        Self::new(StatusCode::BAD_REQUEST, "invalid", message)
    }
    pub fn not_found(message: impl Into<String>) -> Self {
        Self::new(StatusCode::NOT_FOUND, "not-found", message)
    }
    pub fn internal(message: impl Into<String>) -> Self {
        Self::new(StatusCode::INTERNAL_SERVER_ERROR, "internal", message)
    }
    pub fn with_details(mut self, details: serde_json::Value) -> Self {
        self.details = details;
        self
    }
}

impl From<ProposeError> for ApiError {
    fn from(error: ProposeError) -> Self {
        let (status, code) = match &error {
            ProposeError::NoQuorum(_) => (StatusCode::SERVICE_UNAVAILABLE, "no-quorum"),
            ProposeError::Unknown => (StatusCode::GATEWAY_TIMEOUT, "unknown-outcome"),
            ProposeError::Busy(_) => (StatusCode::TOO_MANY_REQUESTS, "busy"),
            ProposeError::TooLarge { .. } => (StatusCode::PAYLOAD_TOO_LARGE, "too-large"),
            ProposeError::Stopping => (StatusCode::SERVICE_UNAVAILABLE, "stopping"),
            ProposeError::Halted(_) => (StatusCode::SERVICE_UNAVAILABLE, "halted"),
            ProposeError::Unsupported(_) => (StatusCode::CONFLICT, "unsupported"),
        };
        Self::new(status, code, error.to_string())
    }
}

impl From<DeployError> for ApiError {
    fn from(error: DeployError) -> Self {
        match error {
            DeployError::Rejected(rejection) => rejection.into(),
            DeployError::Propose(error) => error.into(),
        }
    }
}

impl From<Rejection> for ApiError {
    fn from(rejection: Rejection) -> Self {
        let status = match &*rejection.code {
            "not-found" => StatusCode::NOT_FOUND,
            "conflict" | "stale" | "unsupported" => StatusCode::CONFLICT,
            "forbidden" => StatusCode::FORBIDDEN,
            "limit" => StatusCode::TOO_MANY_REQUESTS,
            _ => StatusCode::BAD_REQUEST,
        };
        Self::new(status, &rejection.code, &*rejection.message)
    }
}

impl From<crate::members::MembershipError> for ApiError {
    fn from(refusal: crate::members::MembershipError) -> Self {
        let status = match refusal.code.as_str() {
            "not-found" => StatusCode::NOT_FOUND,
            "conflict" => StatusCode::CONFLICT,
            "forbidden" => StatusCode::FORBIDDEN,
            "limit" | "busy" => StatusCode::TOO_MANY_REQUESTS,
            "invalid" => StatusCode::BAD_REQUEST,
            "unknown-outcome" => StatusCode::GATEWAY_TIMEOUT,
            "no-quorum" | "stopping" | "halted" | "not-leader" => StatusCode::SERVICE_UNAVAILABLE,
            _ => StatusCode::INTERNAL_SERVER_ERROR,
        };
        Self::new(status, &refusal.code, refusal.message)
    }
}

impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        let mut error = json!({ "code": self.code, "message": self.message });
        if !self.details.is_null() {
            error["details"] = self.details;
        }
        (self.status, Json(json!({ "error": error }))).into_response()
    }
}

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
            (status, "too-large", format!("the request body exceeds {} bytes; split it into several requests", super::BODY_SIZE_MAX))
        }
        StatusCode::METHOD_NOT_ALLOWED => {
            (status, "method-not-allowed", "this path does not support the method; see /api/v1/openapi.json".into())
        }
        // Axum distinguishes invalid JSON (400) from invalid fields (422); this API does not.
        StatusCode::UNPROCESSABLE_ENTITY => (StatusCode::BAD_REQUEST, "invalid", invalid_field_message(&text)),
        _ if status.is_client_error() => (status, "invalid", text.into_owned()),
        _ => (status, "internal", text.into_owned()),
    };
    let mut normalized = ApiError::new(status, code, message).into_response();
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
