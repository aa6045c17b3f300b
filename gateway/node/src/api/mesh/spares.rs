//! Several gateways in one building: readiness for doors, the address of the site, and the repairs of its voters.

use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::backup::RecoveryRequest;
use spalla_api::content::Raw;
use spalla_api::mesh::spares::{
    AddressedGateways, CheckDoorReadiness, DemoteMember, Demotion, PreviewPromotion, PromoteGateway, Promotion, SetSiteAddress,
};
use spalla_api::{ApiError, Read};

pub fn routes() -> Routes {
    Routes::default().serve(check_doors).serve(set_site_address).serve(demote).serve(preview_promotion).serve(promote)
}

async fn check_doors(app: App, _: CheckDoorReadiness) -> Result<Raw, ApiError> {
    app.members.note_address_check();
    app.members.check_doors().await?;
    Ok(Raw::new("ready\n"))
}

async fn set_site_address(app: App, SetSiteAddress { body }: SetSiteAddress) -> Result<Read<AddressedGateways>, ApiError> {
    let ip = body.ip.parse().map_err(|_| ApiError::invalid("`ip` is not an IPv4 address; use e.g. 10.0.0.10"))?;
    let gateways = app.members.set_site_address(&body.site, ip).await?;
    Ok(app.read(AddressedGateways { gateways }))
}

async fn demote(app: App, DemoteMember { node }: DemoteMember) -> Result<Read<Demotion>, ApiError> {
    let groups = app.members.demote(node).await?;
    Ok(app.read(Demotion { groups }))
}

async fn preview_promotion(app: App, _: PreviewPromotion) -> Result<Read<Promotion>, ApiError> {
    let promotion = app.members.plan_promotion().await?;
    Ok(app.read(promotion))
}

async fn promote(app: App, principal: Principal, PromoteGateway { body }: PromoteGateway) -> Result<Read<Promotion>, ApiError> {
    if body.confirm != app.config.mesh {
        return Err(ApiError::invalid(format!("the confirmation does not match the name of this mesh, `{}`", app.config.mesh)));
    }
    let request = RecoveryRequest { reason: body.reason, by: principal.actor };
    let recovery = request.check().and_then(|()| request.commands(&app.config)).map_err(|error| ApiError::invalid(error.to_string()))?;
    // In a task of its own, so that a caller who disconnects does not leave it half done.
    let promotion = tokio::spawn(app.members.clone().promote(recovery)).await.map_err(ApiError::internal)??;
    Ok(app.read(promotion))
}
