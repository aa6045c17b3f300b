//! Why a page cannot be shown.

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use serde_json::{Map, Value, json};
use spalla_api::ErrorCode;

/// A refusal of the API.
#[derive(Clone, Debug)]
pub struct ApiRefusal {
    pub status: u16,
    pub code: ErrorCode,
    pub message: String,
    /// `error.details` of the API; null if it has none.
    pub details: Value,
}

impl ApiRefusal {
    pub fn new(code: ErrorCode, message: impl Into<String>) -> Self {
        Self { status: code.status(), code, message: message.into(), details: Value::Null }
    }

    /// The buildings to ask, if the gateway has refused because it lacks their data.
    pub fn sites_elsewhere(&self) -> Option<&Value> {
        self.details.get("sites_elsewhere")
    }

    /// For the macro `problem` of the templates, which adds a link to the manual. `fields` has the reason for each refused field by its
    /// path; `parts/form.html` finds them in the variable `problem` of its page.
    pub fn problem(&self) -> Value {
        let refused = self.details["fields"].as_array().into_iter().flatten().filter(|one| one["reason"] != "unknown");
        let fields: Map<_, _> = refused.filter_map(|one| Some((one["field"].as_str()?.to_owned(), one["reason"].clone()))).collect();
        json!({ "message": self.message, "code": self.code.name(), "fields": fields, "sites_elsewhere": self.sites_elsewhere() })
    }
}

#[derive(Clone, Debug)]
pub enum PageError {
    Api(ApiRefusal),
    /// A mistake in a template or in this module.
    Internal(String),
}

impl From<ApiRefusal> for PageError {
    fn from(refusal: ApiRefusal) -> Self {
        Self::Api(refusal)
    }
}

impl IntoResponse for PageError {
    /// Only the status; `error_page::show` adds the page, because it knows the language.
    fn into_response(self) -> Response {
        let status = match &self {
            Self::Api(refusal) => StatusCode::from_u16(refusal.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR),
            Self::Internal(_) => StatusCode::INTERNAL_SERVER_ERROR,
        };
        let mut response = status.into_response();
        response.extensions_mut().insert(self);
        response
    }
}
