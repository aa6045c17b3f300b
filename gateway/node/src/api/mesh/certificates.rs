//! Certificates of the gateways, and the secrets of this one.

use crate::api::{App, with_freshness};
use crate::auth::{Principal, RotationError};
use crate::mesh::members::CertificateAction;
use axum::Json;
use axum::extract::{Path, State};
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::{ApiError, ErrorCode};
use spalla_shared::id::NodeId;

/// The public certificates of all gateways, and the authorities that each of them trusts.
#[utoipa::path(get, path = "/api/v1/mesh/certificates", responses((status = 200, description = "Certificates of each gateway", body = serde_json::Value)))]
pub async fn list(State(app): State<App>) -> Json<Value> {
    let certificates = app.members.certificates().await;
    with_freshness(&app, json!(certificates))
}

/// Requests or installs a certificate of a gateway, or changes the authorities that it trusts. Returns the certificate request, if any.
#[utoipa::path(post, path = "/api/v1/mesh/members/{node}/certificates", params(("node" = u64, Path)), request_body = CertificateAction,
    responses((status = 200, description = "{certificate, proof} or null", body = serde_json::Value), (status = 409, description = "Refused by the gateway")))]
pub async fn change(State(app): State<App>, Path(node): Path<u64>, Json(action): Json<CertificateAction>) -> Result<Json<Value>, ApiError> {
    let request = app.members.change_certificates(NodeId(node), action).await?;
    Ok(with_freshness(&app, json!(request)))
}

#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RotateSecrets {
    /// End all credentials and sessions that this gateway signed before.
    #[serde(default)]
    revoke: bool,
}

/// Replaces the API token and the signing key of the gateway that receives the request.
#[utoipa::path(post, path = "/api/v1/credentials/rotate", request_body = RotateSecrets,
    responses((status = 200, description = "{token_file, key_file, revoked}", body = serde_json::Value)))]
pub async fn rotate_secrets(
    State(app): State<App>,
    principal: Principal,
    Json(RotateSecrets { revoke }): Json<RotateSecrets>,
) -> Result<Json<Value>, ApiError> {
    let (token_file, key_file) = (&app.config.api.token_file, &app.config.credentials.key_file);
    let rotation = app.authenticator.rotate(token_file, key_file, revoke, principal.actor).await.map_err(|error| match error {
        RotationError::File(message) => ApiError::internal(message),
        RotationError::Rejected(rejection) => rejection.into(),
        RotationError::Propose(error) => error.into(),
        RotationError::Busy => ApiError::new(ErrorCode::Busy, error.to_string()).with_status(axum::http::StatusCode::CONFLICT),
    })?;
    Ok(with_freshness(&app, json!(rotation)))
}
