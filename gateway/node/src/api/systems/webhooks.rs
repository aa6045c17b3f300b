//! Webhooks: receives the calls of other systems, and lists the declared webhooks.

use crate::api::{App, with_freshness};
use crate::devices::ingress::{BODY_LEN_MAX, WebhookCall, WebhookError, WebhookOutcome};
use axum::Json;
use axum::body::to_bytes;
use axum::extract::{Path, Request, State};
use serde_json::{Value, json};
use spalla_api::{ApiError, ErrorCode};
use spalla_broker::clock::wall_now;
use spalla_shared::webhook::Webhook;
use std::net::SocketAddr;
use std::time::Duration;

/// Time for the body of a call, which occupies one of a few places.
const BODY_TIME_MAX: Duration = Duration::from_secs(10);

/// Receives a call of another system. The response is sent after the event is committed. The webhook defines how the caller
/// authenticates; this path does not use the API token.
#[utoipa::path(post, path = "/hooks/{name}", params(("name" = String, Path, description = "Name of the webhook")),
    request_body(content = String, description = "As the webhook expects it"),
    responses((status = 200, description = "`status`: `accepted`, `duplicate` or `ignored`", body = serde_json::Value),
        (status = 401, description = "The secret or the signature is wrong"), (status = 429, description = "Too many calls; repeat it later"),
        (status = 503, description = "Not committed; repeat the call")))]
pub async fn receive(State(app): State<App>, Path(name): Path<String>, request: Request) -> Result<Json<Value>, ApiError> {
    let _permit = app.webhooks.reserve(&name)?;
    let (parts, body) = request.into_parts();
    let body = tokio::time::timeout(BODY_TIME_MAX, to_bytes(body, BODY_LEN_MAX)).await;
    let body = body.map_err(|_| ApiError::new(ErrorCode::Timeout, "the body did not arrive in time"))?.map_err(|_| {
        let message = format!("the body is incomplete, or larger than {BODY_LEN_MAX} bytes");
        ApiError::new(ErrorCode::TooLarge, message)
    })?;
    let call = WebhookCall { headers: &parts.headers, body: &body, received_at: wall_now() };
    let from = parts.extensions.get::<SocketAddr>().map(SocketAddr::ip);
    let (status, event) = match app.webhooks.receive(&name, &call, from).await? {
        WebhookOutcome::Accepted { event } => ("accepted", Some(event)),
        WebhookOutcome::Duplicate { event } => ("duplicate", Some(event)),
        WebhookOutcome::Ignored => ("ignored", None),
    };
    Ok(Json(json!({ "data": { "status": status, "event": event } })))
}

/// All webhooks, with what this gateway has received since its start.
#[utoipa::path(get, path = "/api/v1/webhooks", responses((status = 200, description = "Webhooks", body = serde_json::Value)))]
pub async fn list(State(app): State<App>) -> Json<Value> {
    let webhooks: Vec<Webhook> = app.group.state().read().webhooks.values().cloned().collect();
    let mut data = Vec::with_capacity(webhooks.len());
    for webhook in webhooks {
        let (scheme, secret) = webhook.authentication.scheme_and_secret();
        let activity = app.webhooks.activity(&webhook.name);
        data.push(json!({
            "name": webhook.name, "title": webhook.title, "path": format!("/hooks/{}", webhook.name), "site": webhook.site,
            "types": webhook.events.iter().map(|rule| &rule.kind).collect::<Vec<_>>(),
            "authentication": scheme, "secret": secret, "secret_problem": app.webhooks.secret_problem(secret).await,
            "accepted": activity.accepted, "refused": activity.refused,
            "last_refusal": activity.last_refusal.map(|(at, reason)| json!({ "at": at.to_rfc3339(), "reason": reason })),
        }));
    }
    with_freshness(&app, json!(data))
}

impl From<WebhookError> for ApiError {
    fn from(error: WebhookError) -> Self {
        let code = match error {
            WebhookError::Rejected(rejection) => return rejection.into(),
            WebhookError::NotCommitted(error) => return error.into(),
            WebhookError::Unknown(_) | WebhookError::OtherSite(_) => ErrorCode::NotFound,
            WebhookError::Unauthorized(_) => ErrorCode::Unauthorized,
            WebhookError::Invalid(_) => ErrorCode::Invalid,
            WebhookError::TooManyCalls => ErrorCode::Busy,
        };
        Self::new(code, error.to_string())
    }
}
