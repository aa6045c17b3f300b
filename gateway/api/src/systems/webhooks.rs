//! Webhooks: the calls of other systems, and the list of declared webhooks.

use crate::Access::{Needs, Public};
use crate::content::RequestBody;
use crate::operation::Operation;
use crate::{Data, Page, PageQuery, Scope, Time, endpoints};
use axum::body::{Body, Bytes};
use axum::extract::Request;
use axum::response::Response;
use serde::{Deserialize, Serialize};
use spalla_shared::id::SiteId;
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// Receives a call of another system. The response is sent after the event is committed. The webhook defines how the caller
    /// authenticates; this path does not use the API token.
    CallWebhook {
        route: POST "/hooks/{name}",
        path: {
            /// Name of the webhook.
            name: String,
        },
        body: WebhookBody,
        response: Data<WebhookReceipt>,
        errors: {
            401: "The secret or the signature is wrong",
            429: "Too many calls; repeat it later",
            503: "Not committed; repeat the call",
        },
        // Authenticated as the webhook defines it.
        access: Public,
    }

    /// All webhooks, with what this gateway has received since its start.
    ListWebhooks {
        route: GET "/api/v1/webhooks",
        query: PageQuery,
        response: Page<WebhookRow>,
        access: Needs(Verb::Connections, Scope::Mesh),
    }
}

/// As the webhook expects it.
pub enum WebhookBody {
    /// What a client sends.
    Whole(Bytes),
    /// What the server gets. It reads the body only after it has admitted the call, and with limits of its own.
    Unread(Body),
}

impl From<WebhookBody> for Body {
    fn from(body: WebhookBody) -> Self {
        match body {
            WebhookBody::Whole(bytes) => bytes.into(),
            WebhookBody::Unread(body) => body,
        }
    }
}

impl RequestBody for WebhookBody {
    fn describe(operation: &mut Operation) {
        operation.text_body("text/plain");
    }

    fn encode(self) -> Option<(&'static str, Bytes)> {
        let Self::Whole(bytes) = self else { return None };
        Some(("text/plain", bytes))
    }

    async fn extract(request: Request) -> Result<Self, Response> {
        Ok(Self::Unread(request.into_body()))
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct WebhookReceipt {
    pub status: WebhookCallStatus,
    /// Null if the call was ignored.
    pub event: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum WebhookCallStatus {
    Accepted,
    Duplicate,
    Ignored,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct WebhookRow {
    pub name: String,
    pub title: String,
    pub path: String,
    pub site: Option<SiteId>,
    /// The types of its events.
    pub types: Vec<String>,
    /// How callers authenticate, such as `bearer`.
    pub authentication: String,
    /// The name of the secret.
    pub secret: String,
    /// Why this gateway cannot read the secret.
    pub secret_problem: Option<String>,
    pub accepted: u64,
    pub refused: u64,
    pub last_refusal: Option<WebhookRefusal>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct WebhookRefusal {
    pub at: Time,
    pub reason: String,
}
