//! Which meshes may connect, and how they get their login.

use super::{Answer, App, Routes, Session, data, rows};
use crate::endpoints::Done;
use crate::endpoints::enrolment::{
    ClaimMesh, ClaimRequest, CreateCode, EventCounts, ListMeshes, MeshRow, MeshTotals, NewCode, RevokeMesh, ShowMeshTotals,
};
use crate::store::{ClaimResult, Member, Role, Totals};
use crate::{GroupName, digest, username};
use axum::http::{HeaderMap, Uri, header};
use spalla_api::{ApiError, ErrorCode};
use spalla_broker::clock::wall_now;
use spalla_service::random_secret::new_secret;
use spalla_service::uplink::event_sequence::Counts;
use spalla_shared::cloud_messages::MeshLogin;
use spalla_shared::topic::{NAME_RULE, is_name};

const CODE_TIME_MS: u64 = 3_600_000;

pub fn routes() -> Routes {
    Routes::default().serve(meshes).serve(totals).serve(revoke).serve(create_code).serve(claim)
}

async fn meshes(app: App, Session { operator, .. }: Session, _: ListMeshes) -> Answer<Vec<MeshRow>> {
    data(rows(app.control_plane.store.members(&operator.name).await?))
}

async fn totals(app: App, session: Session, ShowMeshTotals { organisation, mesh }: ShowMeshTotals) -> Answer<MeshTotals> {
    session.require(Role::Viewer, &organisation)?;
    let group = GroupName::parse(&organisation, &mesh).ok_or_else(|| ApiError::not_found("there is no such mesh"))?;
    data(app.control_plane.store.totals(group).await?.into())
}

async fn revoke(app: App, session: Session, RevokeMesh { organisation, mesh }: RevokeMesh) -> Answer<Done> {
    session.require(Role::Administrator, &organisation)?;
    if !app.control_plane.revoke(&organisation, &mesh).await? {
        return Err(ApiError::not_found(format!("the mesh {organisation}/{mesh} has no login")));
    }
    tracing::info!(organisation, mesh, operator = session.operator.name, "login of a mesh revoked");
    data(Done {})
}

async fn create_code(app: App, (session, uri, headers): (Session, Uri, HeaderMap), CreateCode { body }: CreateCode) -> Answer<NewCode> {
    session.require(Role::Administrator, &body.organisation)?;
    let (secret, expires_at) = (hex::encode(rand::random::<[u8; 16]>()), wall_now().plus(CODE_TIME_MS));
    app.control_plane.store.add_code(digest(&secret), &body.organisation, expires_at).await?;
    let scheme = if app.has_tls || headers.get("x-forwarded-proto").is_some_and(|scheme| scheme == "https") { "https" } else { "http" };
    data(NewCode { code: format!("{scheme}://{}/claim/{secret}", host(&uri, &headers)?), expires_at: expires_at.into() })
}

async fn claim(app: App, (uri, headers): (Uri, HeaderMap), ClaimMesh { body }: ClaimMesh) -> Answer<MeshLogin> {
    let ClaimRequest { code, organisation, mesh } = body;
    if !is_name(&organisation) || !is_name(&mesh) {
        return Err(ApiError::invalid(format!("invalid name of the organisation or the mesh; {NAME_RULE}")));
    }
    let url = match &app.mqtt.url {
        Some(url) => url.clone(),
        None => {
            let host = host(&uri, &headers)?;
            let name = host.rsplit_once(':').filter(|(_, port)| port.parse::<u16>().is_ok()).map_or(host, |(name, _)| name);
            format!("{}://{name}:{}", if app.has_tls { "mqtts" } else { "mqtt" }, app.mqtt.port)
        }
    };
    let password = new_secret("");
    let member = Member { organisation: organisation.clone(), mesh: mesh.clone(), claimed_at: wall_now() };
    match app.control_plane.store.claim(digest(&code), member, digest(&password)).await? {
        ClaimResult::Claimed => {}
        ClaimResult::InvalidCode => {
            let message = "the code is invalid, was used already, is older than an hour, or belongs to another organisation; create a new one on the \
                page Installations";
            return Err(ApiError::new(ErrorCode::Forbidden, message));
        }
        ClaimResult::NameTaken => {
            let message = format!("the mesh {organisation}/{mesh} has a login already; revoke it on the page Installations first");
            return Err(ApiError::new(ErrorCode::Conflict, message));
        }
    }
    tracing::info!(organisation, mesh, "mesh enrolled");
    data(MeshLogin { url, username: username(&organisation, &mesh), password, ca: app.mqtt.ca_pem.lock().clone() })
}

/// The name and port under which the caller has reached this server. HTTP/2 has them in the address.
fn host<'r>(uri: &'r Uri, headers: &'r HeaderMap) -> Result<&'r str, ApiError> {
    let host = headers.get(header::HOST).and_then(|host| host.to_str().ok()).or_else(|| Some(uri.authority()?.as_str()));
    host.ok_or_else(|| ApiError::invalid("the request has no `Host` header"))
}

impl From<Member> for MeshRow {
    fn from(stored: Member) -> Self {
        let Member { organisation, mesh, claimed_at } = stored;
        Self { organisation, mesh, claimed_at: claimed_at.0 }
    }
}

impl From<Totals> for MeshTotals {
    fn from(stored: Totals) -> Self {
        let Totals { counts, stored_twice, sites } = stored;
        Self { counts: counts.into(), stored_twice, sites }
    }
}

impl From<Counts> for EventCounts {
    fn from(stored: Counts) -> Self {
        let Counts { received, dropped, lost, duplicates, stale_epoch } = stored;
        Self { received, dropped, lost, duplicates, stale_epoch }
    }
}
