//! Error responses: `{error: {code, message, details?}}` with the status of the code.

use axum::Json;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use spalla_shared::error_code::{Coded, ErrorCode};
use utoipa::ToSchema;

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema, thiserror::Error)]
#[error("{message}")]
pub struct ApiError {
    #[serde(skip)]
    pub status: StatusCode,
    pub code: ErrorCode,
    /// For people. It may change, so programs must read `code` and `details`.
    pub message: String,
    /// Depends on the endpoint, such as the refused field, or the findings in a document.
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub details: Value,
    /// The caller is a person, and none of their roles has the permission.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_missing_role: bool,
}

/// The details of an error about one of several resources.
#[derive(Serialize, Deserialize)]
pub struct RefusedResource {
    /// Kind and name.
    pub resource: String,
}

/// The body of an error response.
#[derive(Serialize, Deserialize, ToSchema)]
pub struct ErrorBody {
    pub error: ApiError,
}

impl ApiError {
    pub fn new(code: ErrorCode, message: impl Into<String>) -> Self {
        let status = StatusCode::from_u16(code.status()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        Self { status, code, message: message.into(), details: Value::Null, is_missing_role: false }
    }

    pub fn invalid(message: impl Into<String>) -> Self {
        Self::new(ErrorCode::Invalid, message)
    }

    pub fn not_found(message: impl Into<String>) -> Self {
        Self::new(ErrorCode::NotFound, message)
    }

    pub fn internal(cause: impl std::fmt::Display) -> Self {
        Self::new(ErrorCode::Internal, cause.to_string())
    }

    /// A successful response does not have its declared type.
    pub fn unreadable(error: &serde_json::Error) -> Self {
        let message = format!("cannot read the response: {error}; check the address, and that both sides have the same version");
        Self::new(ErrorCode::Failed, message)
    }

    /// For the few responses whose status is not that of their code.
    pub fn with_status(self, status: StatusCode) -> Self {
        Self { status, ..self }
    }

    pub fn with_details(self, details: impl Serialize) -> Self {
        Self { details: serde_json::to_value(details).unwrap_or_default(), ..self }
    }

    /// `None`: the error has no details of this type.
    pub fn details<T: DeserializeOwned>(&self) -> Option<T> {
        T::deserialize(&self.details).ok()
    }

    /// Reads a response that is no success. It may come from a proxy.
    pub fn read(status: StatusCode, body: &[u8]) -> Self {
        let foreign = |_| Self::new(ErrorCode::Failed, format!("HTTP {status}: {}", Value::from(String::from_utf8_lossy(body))));
        serde_json::from_slice(body).map_or_else(foreign, |ErrorBody { error }| error).with_status(status)
    }
}

impl<E: Coded> From<E> for ApiError {
    fn from(error: E) -> Self {
        let converted = Self::new(error.error_code(), error.to_string());
        match error.resource() {
            Some(resource) => converted.with_details(RefusedResource { resource: resource.into() }),
            None => converted,
        }
    }
}

impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        (self.status, Json(ErrorBody { error: self })).into_response()
    }
}
