//! The mesh: members of its groups, status, invitations, joining, removing gateways, leadership transfer, and the digest of the state.

use super::status::group_summaries;
use crate::api::auth::{bearer_token, unauthorized};
use crate::api::devices::alarms::concealed_counts;
use crate::api::sight::Sight;
use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::config::{Gateway, Timing};
use crate::mesh::members::{JoinResponse, RemoveRequest, SkipEntryRequest, as_of};
use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use spalla_api::mesh::member_status::MeshStatus;
use spalla_api::mesh::members::{
    EntryToSkip, GatewayAddress, GatewayInvitation, GroupMember, GroupMembers, InviteGateway, JoinBody, JoinMesh, JoinedMesh,
    LeadershipTransfer, MeshTiming, RemoveMember, RemovedMember, RestartTurn, ShareCloudLogin, SharedCloudLogin, ShowMesh, ShowMeshStatus,
    ShowStateDigest, SkipEntry, SkippedEntry, StateDigest, TakeRestartTurn, TransferLeadership,
};
use spalla_api::{ApiError, Read};
use spalla_broker::blocking;
use spalla_engine::state::roster::VotingPolicy;
use spalla_shared::id::{GroupId, SiteId};
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;
use std::time::Duration;

pub fn routes() -> Routes {
    Routes::default()
        .serve(show)
        .serve(status)
        .serve(invite)
        .serve(join)
        .serve(remove)
        .serve(transfer)
        .serve(share_cloud_login)
        .serve(restart_turn)
        .serve(skip_entry)
        .serve(digest)
}

async fn show(app: App, ShowMesh { query }: ShowMesh) -> Result<Read<GroupMembers>, ApiError> {
    let group = app.requested_group(&query)?;
    let (term, freshness) = (group.current_leadership().term, group.freshness());
    let leader = freshness.current_leader();
    let sites: BTreeMap<_, _> = app.config.peers.gateways.iter().map(|gateway| (gateway.node, gateway.site.clone())).collect();
    let members = group.members().into_iter().map(|member| GroupMember {
        node: member.node,
        site: sites.get(&member.node).cloned(),
        voter: member.voter,
        address: member.address,
        lag: member.lag,
        leader: leader == Some(member.node),
        is_self: member.node == app.config.node,
    });
    let data = GroupMembers {
        group: group.id().clone(),
        leader,
        last_leader: freshness.last_known_leader(),
        as_of: as_of(&freshness),
        term,
        members: members.collect(),
        groups: group_summaries(&app),
    };
    Ok(Read { data, freshness: group.state_freshness() })
}

async fn status(app: App, principal: Principal, _: ShowMeshStatus) -> Result<Read<MeshStatus>, ApiError> {
    let mut status = app.members.status().await;
    let sites = principal.sites(&app.group.state().read(), Verb::View);
    let elsewhere = status.members.iter_mut().filter(|member| !sites.contains(Some(&member.site)));
    elsewhere.filter_map(|member| member.node_status.as_mut()).for_each(|report| report.site_overview = None);
    let concealed = concealed_counts(&app, &Sight::of(&app, &principal));
    for member in &mut status.members {
        if let Some(overview) = member.node_status.as_mut().and_then(|report| report.site_overview.as_mut()) {
            overview.open_alarms = overview.open_alarms.saturating_sub(concealed.get(&member.site).copied().unwrap_or(0));
        }
    }
    status.survival.retain(|building| sites.contains(Some(&building.site)));
    Ok(app.read(status))
}

async fn invite(app: App, principal: Principal, InviteGateway { body: new }: InviteGateway) -> Result<Read<GatewayInvitation>, ApiError> {
    let by = principal.actor;
    let voting = match new.voting.as_deref() {
        None | Some("auto") => VotingPolicy::Auto,
        Some("voter") => VotingPolicy::Voter,
        Some("learner") => VotingPolicy::Learner,
        Some(other) => return Err(ApiError::invalid(format!("invalid `voting` `{other}`; use auto, voter or learner"))),
    };
    let site = new.site.map(SiteId::new);
    let invitation = app.members.invite(site, voting, new.valid_s.map(Duration::from_secs), by).await?;
    Ok(app.read(GatewayInvitation { token: invitation.token, until: invitation.until.into() }))
}

async fn join(
    app: App,
    InvitationToken(token): InvitationToken,
    JoinMesh { body: JoinBody(request) }: JoinMesh,
) -> Result<Read<JoinedMesh>, ApiError> {
    let JoinResponse { node, organisation, mesh, timing, gateways, cloud_url, site_address, survival, setup_code } =
        app.members.join(&token, &request).await?;
    let timing = match timing {
        Timing::Lan => MeshTiming::Lan,
        Timing::Metro => MeshTiming::Metro,
        Timing::Wan => MeshTiming::Wan,
    };
    let gateways = gateways.into_iter().map(|Gateway { node, site, address }| GatewayAddress { node, site, address }).collect();
    let site_address = site_address.map(|ip| ip.to_string());
    Ok(app.read(JoinedMesh { node, organisation, mesh, timing, gateways, cloud_url, site_address, survival, setup_code }))
}

/// An extractor, so that a missing invitation is reported before an invalid body.
struct InvitationToken(String);

impl FromRequestParts<App> for InvitationToken {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, _: &App) -> Result<Self, ApiError> {
        let missing = || unauthorized("missing invitation; send `Authorization: Bearer INVITATION` with a token from `spalla mesh invite`");
        bearer_token(&parts.headers).map(|token| Self(token.into())).ok_or_else(missing)
    }
}

async fn remove(app: App, principal: Principal, RemoveMember { node, query }: RemoveMember) -> Result<Read<RemovedMember>, ApiError> {
    let request = RemoveRequest { node, force: query.force, keep_credentials: query.keep_credentials, by: principal.actor };
    let survival = app.members.read_layout(&app.members.status().await).changes_without(node);
    let removed = app.members.remove(&request).await?;
    Ok(app.read(RemovedMember { survival, ..removed }))
}

async fn transfer(app: App, TransferLeadership { body }: TransferLeadership) -> Result<Read<LeadershipTransfer>, ApiError> {
    let transferred = app.members.transfer(body.to).await?;
    Ok(app.read(transferred))
}

async fn share_cloud_login(app: App, _: ShareCloudLogin) -> Result<Read<Vec<SharedCloudLogin>>, ApiError> {
    let shared = app.members.share_cloud_login().await?;
    Ok(app.read(shared))
}

async fn restart_turn(app: App, _: TakeRestartTurn) -> Result<Read<RestartTurn>, ApiError> {
    app.members.allow_restart().await?;
    Ok(app.read(RestartTurn {}))
}

async fn skip_entry(app: App, principal: Principal, SkipEntry { body }: SkipEntry) -> Result<Read<SkippedEntry>, ApiError> {
    let EntryToSkip { group, index, reason, force } = body;
    let request = SkipEntryRequest { group: GroupId::new(group), index, reason: reason.into(), force, by: principal.actor };
    app.members.skip_entry(&request).await?;
    Ok(app.read(SkippedEntry { group: request.group, index }))
}

async fn digest(app: App, ShowStateDigest { query }: ShowStateDigest) -> Result<Read<StateDigest>, ApiError> {
    // Hashing runs on a blocking thread because a large state takes long.
    let group = app.requested_group(&query)?;
    let hashed_group = group.clone();
    let digest = blocking::spawn(move || {
        let state = hashed_group.state().read();
        StateDigest {
            applied: state.applied_index(),
            digest: state.digest(),
            audit_seq: state.audit_chain().seq,
            audit_head: state.audit_chain().head.to_string(),
        }
    });
    let data = digest.await.map_err(ApiError::internal)?;
    Ok(Read { data, freshness: group.state_freshness() })
}
