//! Webhooks: receives the calls of other systems, and lists the declared webhooks.

use crate::api::{App, Routes, pagination};
use crate::webhooks::{WebhookCall, WebhookError, WebhookOutcome};
use axum::body::to_bytes;
use axum::http::header;
use axum::http::request::Parts;
use spalla_api::content::Raw;
use spalla_api::systems::webhooks::{
    CallWebhook, CheckWebhookAddress, ListWebhooks, WebhookCallStatus, WebhookReceipt, WebhookRefusal, WebhookResponse, WebhookRow,
};
use spalla_api::{ApiError, ErrorCode, Page};
use spalla_broker::clock::wall_now;
use spalla_shared::webhook::Webhook;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

/// Time for the body of a call, which occupies one of a few places.
const BODY_TIME_MAX: Duration = Duration::from_secs(10);

pub fn routes() -> Routes {
    Routes::default().serve(receive).serve(check_address).serve(list)
}

async fn receive(app: App, parts: Parts, CallWebhook { name, body }: CallWebhook) -> Result<WebhookResponse, ApiError> {
    let content_type = parts.headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
    let (_permit, len_max) = app.webhooks.reserve(&name, content_type.unwrap_or_default())?;
    let body = tokio::time::timeout(BODY_TIME_MAX, to_bytes(body.into(), len_max)).await;
    let body = body.map_err(|_| ApiError::new(ErrorCode::Timeout, "the body did not arrive in time"))?.map_err(|_| {
        let message = format!("the body is incomplete, or larger than {len_max} bytes");
        ApiError::new(ErrorCode::TooLarge, message)
    })?;
    let (call, from) = call_of(&parts, &body);
    let (status, event) = match app.webhooks.receive(&name, &call, from).await? {
        WebhookOutcome::Accepted { event } => (WebhookCallStatus::Accepted, Some(event.to_string())),
        WebhookOutcome::Duplicate { event } => (WebhookCallStatus::Duplicate, Some(event.to_string())),
        WebhookOutcome::Ignored => (WebhookCallStatus::Ignored, None),
        WebhookOutcome::AddressChecked(proof) => return Ok(WebhookResponse::Proof(proof)),
    };
    Ok(WebhookResponse::Receipt(WebhookReceipt { status, event }))
}

async fn check_address(app: App, parts: Parts, CheckWebhookAddress { name }: CheckWebhookAddress) -> Result<Raw, ApiError> {
    let (call, from) = call_of(&parts, &[]);
    Ok(Raw::new(app.webhooks.check_address(&name, &call, from).await?))
}

fn call_of<'c>(parts: &'c Parts, body: &'c [u8]) -> (WebhookCall<'c>, Option<IpAddr>) {
    let call = WebhookCall { headers: &parts.headers, query: parts.uri.query().unwrap_or_default(), body, received_at: wall_now() };
    (call, parts.extensions.get::<SocketAddr>().map(SocketAddr::ip))
}

async fn list(app: App, ListWebhooks { query }: ListWebhooks) -> Result<Page<WebhookRow>, ApiError> {
    let webhooks: Vec<Webhook> = app.group.state().read().all_webhooks().cloned().collect();
    let mut rows = Vec::with_capacity(webhooks.len());
    for webhook in webhooks {
        let (scheme, secret) = webhook.authentication.scheme_and_secret();
        let activity = app.webhooks.activity(&webhook.name);
        let row = WebhookRow {
            name: webhook.name.to_string(),
            title: webhook.title.to_string(),
            path: format!("/hooks/{}", webhook.name),
            site: webhook.site.as_deref().map(Into::into),
            types: webhook.events.iter().map(|rule| rule.kind.to_string()).collect(),
            authentication: scheme.into(),
            secret: secret.to_string(),
            secret_problem: app.webhooks.secret_problem(&webhook).await,
            accepted: activity.accepted,
            refused: activity.refused,
            last_refusal: activity.last_refusal.map(|(at, reason)| WebhookRefusal { at: at.into(), reason }),
        };
        rows.push((row.name.clone(), row));
    }
    pagination::whole_by_default(&app, rows, query.limit, query.after.as_deref())
}

impl From<WebhookError> for ApiError {
    fn from(error: WebhookError) -> Self {
        let code = match error {
            WebhookError::Rejected(rejection) => return rejection.into(),
            WebhookError::NotCommitted(error) => return error.into(),
            WebhookError::Unknown(_) | WebhookError::OtherSite(_) => ErrorCode::NotFound,
            WebhookError::Unauthorized(_) => ErrorCode::Unauthorized,
            WebhookError::Invalid(_) => ErrorCode::Invalid,
            WebhookError::TooLarge(_) => ErrorCode::TooLarge,
            WebhookError::TooManyCalls => ErrorCode::Busy,
        };
        Self::new(code, error.to_string())
    }
}
