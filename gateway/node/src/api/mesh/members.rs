//! The mesh: members of its groups, status, invitations, joining, removing gateways, leadership transfer, and the digest of the state.

use crate::api::auth::{bearer_token, unauthorized};
use crate::api::group_selection::GroupQuery;
use crate::api::{App, with_freshness, with_freshness_of};
use crate::auth::Principal;
use crate::mesh::members::{JoinRequest, RemoveRequest, SkipEntryRequest, as_of};
use axum::Json;
use axum::extract::rejection::JsonRejection;
use axum::extract::{Path, Query, State};
use axum::http::HeaderMap;
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::ApiError;
use spalla_engine::state::roster::VotingPolicy;
use spalla_shared::id::{GroupId, NodeId, SiteId};
use std::collections::BTreeMap;
use std::time::Duration;

/// Members of a group with their roles and lag. `groups` lists all groups with a replica on this gateway.
/// Without contact to a leader, `leader` is null, `last_leader` is the last known one and `as_of` describes the age of the data.
#[utoipa::path(get, path = "/api/v1/mesh",
    params(("group" = Option<String>, Query, description = "mesh (default) or site:<name>"), ("site" = Option<String>, Query, description = "Site name; short for group=site:<name>")),
    responses((status = 200, description = "Members of the group", body = serde_json::Value)))]
pub async fn show(State(app): State<App>, Query(query): Query<GroupQuery>) -> Result<Json<Value>, ApiError> {
    let group = app.requested_group(&query)?;
    let (term, freshness) = (group.current_leadership().term, group.freshness());
    let leader = freshness.current_leader();
    let sites: BTreeMap<_, _> = app.config.peers.gateways.iter().map(|gateway| (gateway.node, gateway.site.clone())).collect();
    let members: Vec<Value> = group
        .members()
        .into_iter()
        .map(|member| {
            json!({
                "node": member.node, "site": sites.get(&member.node), "voter": member.voter, "address": member.address, "lag": member.lag,
                "leader": leader == Some(member.node), "self": member.node == app.config.node,
            })
        })
        .collect();
    let data = json!({
        "group": group.id(), "leader": leader, "last_leader": freshness.last_known_leader(), "as_of": as_of(&freshness), "term": term,
        "members": members, "groups": app.group_summaries(),
    });
    Ok(with_freshness_of(&group, data))
}

/// Leader of each group; role, lag, last contact, disk, clock and version of each gateway. Queries all gateways, which takes up to three
/// seconds.
#[utoipa::path(get, path = "/api/v1/mesh/status", responses((status = 200, description = "Status of the mesh and its gateways", body = serde_json::Value)))]
pub async fn status(State(app): State<App>) -> Json<Value> {
    let status = app.members.status().await;
    with_freshness(&app, json!(status))
}

#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewInvitation {
    /// Site of the new gateway; default: any site.
    site: Option<String>,
    /// `auto` (default: one gateway of each site votes, in up to five sites), `voter` or `learner`.
    voting: Option<String>,
    /// Validity in seconds; default one hour, at most seven days.
    valid_s: Option<u64>,
}

/// Creates an invitation, with which one gateway can join before it expires. The token is returned only once.
#[utoipa::path(post, path = "/api/v1/mesh/invitations", request_body = NewInvitation,
    responses((status = 200, description = "{token, until}", body = serde_json::Value)))]
pub async fn invite(State(app): State<App>, principal: Principal, Json(new): Json<NewInvitation>) -> Result<Json<Value>, ApiError> {
    let by = principal.actor;
    let voting = match new.voting.as_deref() {
        None | Some("auto") => VotingPolicy::Auto,
        Some("voter") => VotingPolicy::Voter,
        Some("learner") => VotingPolicy::Learner,
        Some(other) => return Err(ApiError::invalid(format!("invalid `voting` `{other}`; use auto, voter or learner"))),
    };
    let site = new.site.map(SiteId::new);
    let invitation = app.members.invite(site, voting, new.valid_s.map(Duration::from_secs), by).await?;
    Ok(with_freshness(&app, json!({ "token": invitation.token, "until": invitation.until.to_rfc3339() })))
}

/// Joins the mesh with an invitation as the bearer token. Returns the id of the new gateway and the data for its configuration.
#[utoipa::path(post, path = "/api/v1/mesh/join", request_body = JoinRequest,
    responses((status = 200, description = "Node id, names and gateways", body = serde_json::Value), (status = 403, description = "Unknown, used or expired invitation")))]
pub async fn join(
    State(app): State<App>,
    headers: HeaderMap,
    request: Result<Json<JoinRequest>, JsonRejection>,
) -> Result<Json<Value>, ApiError> {
    let token = bearer_token(&headers).ok_or_else(|| {
        unauthorized("missing invitation; send `Authorization: Bearer INVITATION` with a token from `spalla mesh invite`")
    })?;
    let Json(request) = request.map_err(|rejection| ApiError::invalid(rejection.body_text()))?;
    let joined = app.members.join(token, &request).await?;
    Ok(with_freshness(&app, json!(joined)))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RemoveQuery {
    #[serde(default)]
    force: bool,
    #[serde(default)]
    keep_credentials: bool,
}

/// Removes a gateway permanently; its id is never reused. Rejected if the remaining gateways would have no quorum or an incomplete history.
#[utoipa::path(delete, path = "/api/v1/mesh/members/{node}",
    params(("node" = u64, Path), ("force" = Option<bool>, Query, description = "Remove it even if quorum or history is lost"),
        ("keep_credentials" = Option<bool>, Query, description = "Credentials that it signed remain valid")),
    responses((status = 200, description = "The remaining voters", body = serde_json::Value), (status = 409, description = "The remaining gateways would have no quorum or an incomplete history")))]
pub async fn remove(
    State(app): State<App>,
    principal: Principal,
    Path(node): Path<u64>,
    Query(query): Query<RemoveQuery>,
) -> Result<Json<Value>, ApiError> {
    let request = RemoveRequest { node: NodeId(node), force: query.force, keep_credentials: query.keep_credentials, by: principal.actor };
    let removed = app.members.remove(&request).await?;
    Ok(with_freshness(&app, json!(removed)))
}

#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TransferRequest {
    /// Node id of the new leader; default: the most up-to-date voter.
    to: Option<u64>,
}

/// Transfers the leadership of the mesh group.
#[utoipa::path(post, path = "/api/v1/mesh/transfer", request_body = TransferRequest,
    responses((status = 200, description = "{from, to, duration_ms}", body = serde_json::Value)))]
pub async fn transfer(State(app): State<App>, Json(request): Json<TransferRequest>) -> Result<Json<Value>, ApiError> {
    let transferred = app.members.transfer(request.to.map(NodeId)).await?;
    Ok(with_freshness(&app, json!(transferred)))
}

/// Gives the login at the control plane that this gateway has to all others. They use it from their next start on.
#[utoipa::path(post, path = "/api/v1/mesh/cloud-login",
    responses((status = 200, description = "[{node, site, is_new, error}]: the other gateways", body = serde_json::Value),
        (status = 409, description = "This gateway has no login at a control plane")))]
pub async fn share_cloud_login(State(app): State<App>) -> Result<Json<Value>, ApiError> {
    let shared = app.members.share_cloud_login().await?;
    Ok(with_freshness(&app, json!(shared)))
}

/// Asks whether this gateway may restart now. The answer is valid for a minute, and no other gateway gets it meanwhile.
#[utoipa::path(post, path = "/api/v1/mesh/restart-turn",
    responses((status = 200, description = "{}", body = serde_json::Value),
        (status = 409, description = "Another gateway is restarting, or the mesh would have no quorum; ask again later")))]
pub async fn restart_turn(State(app): State<App>) -> Result<Json<Value>, ApiError> {
    app.members.allow_restart().await?;
    Ok(with_freshness(&app, json!({})))
}

#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SkipEntry {
    /// `mesh` or `site:<name>`.
    group: String,
    /// The log entry at which the group is halted, as `GET /mesh/status` shows it.
    index: u64,
    /// For the audit trail.
    reason: String,
    /// Also if a gateway of the group does not respond.
    #[serde(default)]
    force: bool,
}

/// Skips a log entry that no gateway can apply, so that its group continues. What the entry was working on is suspended or disabled.
#[utoipa::path(post, path = "/api/v1/mesh/skip-entry", request_body = SkipEntry,
    responses((status = 200, description = "{group, index}", body = serde_json::Value), (status = 409, description = "The group is not halted at this entry, or a gateway has applied it")))]
pub async fn skip_entry(State(app): State<App>, principal: Principal, Json(skip): Json<SkipEntry>) -> Result<Json<Value>, ApiError> {
    let SkipEntry { group, index, reason, force } = skip;
    let request = SkipEntryRequest { group: GroupId::new(group), index, reason: reason.into(), force, by: principal.actor };
    app.members.skip_entry(&request).await?;
    Ok(with_freshness(&app, json!({ "group": request.group, "index": index })))
}

/// Index and SHA-256 of the applied state. Gateways that have applied the same entries return the same digest.
#[utoipa::path(get, path = "/api/v1/state/digest",
    params(("group" = Option<String>, Query, description = "mesh (default) or site:<name>"), ("site" = Option<String>, Query, description = "Site name; short for group=site:<name>")),
    responses((status = 200, description = "{applied, digest}", body = serde_json::Value)))]
pub async fn digest(State(app): State<App>, Query(query): Query<GroupQuery>) -> Result<Json<Value>, ApiError> {
    // Cloning the state is cheap (its large parts are shared), so the lock is released before hashing. Hashing runs on a blocking
    // thread because a large state takes long.
    let group = app.requested_group(&query)?;
    let hashed_group = group.clone();
    let digest = tokio::task::spawn_blocking(move || {
        let state = hashed_group.state().read().snapshot();
        json!({ "applied": state.applied, "digest": state.digest(), "audit_seq": state.audit.seq, "audit_head": state.audit.head })
    });
    let data = digest.await.map_err(|error| ApiError::internal(error.to_string()))?;
    Ok(with_freshness_of(&group, data))
}
