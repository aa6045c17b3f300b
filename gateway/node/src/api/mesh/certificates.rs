//! Certificates of the gateways, and the secrets of this one.

use crate::api::{App, Routes, pagination};
use crate::auth::{Principal, RotationError};
use spalla_api::mesh::certificates::{
    ChangeCertificates, ListCertificates, MemberCertificates, RenewalRequest, RotateSecrets, RotatedSecrets,
};
use spalla_api::{ApiError, ErrorCode, Page, Read};

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(change).serve(rotate_secrets)
}

async fn list(app: App, ListCertificates { query }: ListCertificates) -> Result<Page<MemberCertificates>, ApiError> {
    let certificates = app.members.certificates().await;
    // Keys are ordered as texts.
    let rows = certificates.into_iter().map(|member| (format!("{:020}", member.node.0), member)).collect();
    pagination::whole_by_default(&app, rows, query.limit, query.after.as_deref())
}

async fn change(app: App, ChangeCertificates { node, body }: ChangeCertificates) -> Result<Read<Option<RenewalRequest>>, ApiError> {
    let request = app.members.change_certificates(node, body).await?;
    Ok(app.read(request.map(|request| RenewalRequest { certificate: request.certificate, proof: request.proof })))
}

async fn rotate_secrets(app: App, principal: Principal, RotateSecrets { body }: RotateSecrets) -> Result<Read<RotatedSecrets>, ApiError> {
    let (token_file, key_file) = (&app.config.api.token_file, &app.config.credentials.key_file);
    let rotation = app.authenticator.rotate(token_file, key_file, body.revoke, principal.actor).await.map_err(|error| match error {
        RotationError::File(message) => ApiError::internal(message),
        RotationError::Rejected(rejection) => rejection.into(),
        RotationError::Propose(error) => error.into(),
        RotationError::Busy => ApiError::new(ErrorCode::Busy, error.to_string()).with_status(axum::http::StatusCode::CONFLICT),
    })?;
    let (token_file, key_file) = (rotation.token_file.display().to_string(), rotation.key_file.display().to_string());
    Ok(app.read(RotatedSecrets { token_file, key_file, revoked: rotation.revoked }))
}
