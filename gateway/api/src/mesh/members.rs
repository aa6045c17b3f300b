//! The members of the mesh, and what operators do with them. Gateways also send the results of removals and transfers to each other.

use super::member_status::MeshStatus;
use super::spares::SurvivalChange;
use super::status::GroupSummary;
use crate::Access::{Needs, Public};
use crate::content::RequestBody;
use crate::flows::GroupQuery;
use crate::operation::Operation;
use crate::{ApiError, Read, Scope, Time, endpoints};
use axum::Json;
use axum::body::Bytes;
use axum::extract::{FromRequest, Request};
use axum::response::{IntoResponse, Response};
use serde::{Deserialize, Serialize};
use spalla_shared::id::{GroupId, NodeId, SiteId};
use spalla_shared::verb::Verb;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// Members of a group with their roles and lag. `groups` lists all groups with a replica on this gateway.
    /// Without contact to a leader, `leader` is null, `last_leader` is the last known one and `as_of` describes the age of the data.
    ShowMesh {
        route: GET "/api/v1/mesh",
        query: GroupQuery,
        response: Read<GroupMembers>,
        access: Needs(Verb::View, Scope::Any),
    }

    /// Leader of each group; role, lag, last contact, disk, clock and version of each gateway. Queries all gateways, which takes up to
    /// three seconds.
    ShowMeshStatus {
        route: GET "/api/v1/mesh/status",
        response: Read<MeshStatus>,
        access: Needs(Verb::View, Scope::Any),
    }

    /// Creates an invitation, with which one gateway can join before it expires. The token is returned only once.
    InviteGateway {
        route: POST "/api/v1/mesh/invitations",
        body: NewInvitation,
        response: Read<GatewayInvitation>,
        access: Needs(Verb::Mesh, Scope::Mesh),
    }

    /// Joins the mesh with an invitation as the bearer token. Returns the id of the new gateway and the data for its configuration.
    JoinMesh {
        route: POST "/api/v1/mesh/join",
        body: JoinBody,
        response: Read<JoinedMesh>,
        errors: { 403: "Unknown, used or expired invitation" },
        // Authenticated by the invitation, which is the bearer token of this request.
        access: Public,
    }

    /// Removes a gateway permanently; its id is never reused. Rejected if the remaining gateways would have no quorum or an incomplete
    /// history.
    RemoveMember {
        route: DELETE "/api/v1/mesh/members/{node}",
        path: { node: NodeId },
        query: MemberRemovalQuery,
        response: Read<RemovedMember>,
        errors: { 409: "The remaining gateways would have no quorum or an incomplete history" },
        access: Needs(Verb::Mesh, Scope::Mesh),
    }

    /// Transfers the leadership of the mesh group.
    TransferLeadership {
        route: POST "/api/v1/mesh/transfer",
        body: LeadershipTransferRequest,
        response: Read<LeadershipTransfer>,
        access: Needs(Verb::Mesh, Scope::Mesh),
    }

    /// Gives the login at the control plane that this gateway has to all others. They use it from their next start on.
    ShareCloudLogin {
        route: POST "/api/v1/mesh/cloud-login",
        response: Read<Vec<SharedCloudLogin>>,
        errors: { 409: "This gateway has no login at a control plane" },
        access: Needs(Verb::Mesh, Scope::Mesh),
    }

    /// Asks whether this gateway may restart now. The answer is valid for a minute, and no other gateway gets it meanwhile.
    TakeRestartTurn {
        route: POST "/api/v1/mesh/restart-turn",
        response: Read<RestartTurn>,
        errors: { 409: "Another gateway is restarting, a group would have no quorum, or the building has an emergency; ask again later" },
        access: Needs(Verb::Mesh, Scope::Mesh),
    }

    /// Skips a log entry that no gateway can apply, so that its group continues. What the entry was working on is suspended or disabled.
    SkipEntry {
        route: POST "/api/v1/mesh/skip-entry",
        body: EntryToSkip,
        response: Read<SkippedEntry>,
        errors: { 409: "The group is not halted at this entry, or a gateway has applied it" },
        access: Needs(Verb::Mesh, Scope::Mesh),
    }

    /// Index and SHA-256 of the applied state. Gateways that have applied the same entries return the same digest.
    ShowStateDigest {
        route: GET "/api/v1/state/digest",
        query: GroupQuery,
        response: Read<StateDigest>,
        access: Needs(Verb::View, Scope::Any),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct GroupMembers {
    pub group: GroupId,
    pub leader: Option<NodeId>,
    pub last_leader: Option<NodeId>,
    pub as_of: Option<String>,
    pub term: u64,
    pub members: Vec<GroupMember>,
    pub groups: Vec<GroupSummary>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct GroupMember {
    pub node: NodeId,
    /// Null if the configuration file of the called gateway does not name this one.
    pub site: Option<SiteId>,
    pub voter: bool,
    pub address: String,
    /// Log entries that it has not replicated yet. Known on the leader only.
    pub lag: Option<u64>,
    pub leader: bool,
    #[serde(rename = "self")]
    pub is_self: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewInvitation {
    /// Site of the new gateway; default: any site.
    pub site: Option<String>,
    /// `auto` (default: one gateway of each site votes, in up to five sites), `voter` or `learner`.
    pub voting: Option<String>,
    /// Validity in seconds; default one hour, at most seven days.
    pub valid_s: Option<u64>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct GatewayInvitation {
    pub token: String,
    pub until: Time,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct JoinRequest {
    pub site: String,
    /// host:port of the new gateway's mesh listener, as other gateways reach it.
    pub address: String,
    /// PEM of the authority that will sign the gateway's certificate. It must be the mesh's authority; otherwise the new node id could not
    /// be used.
    pub ca: String,
}

/// JSON. Whatever is wrong with it is answered with 400, also its media type and size.
pub struct JoinBody(pub JoinRequest);

impl RequestBody for JoinBody {
    fn describe(operation: &mut Operation) {
        operation.json_body::<JoinRequest>(true);
    }

    fn encode(self) -> Option<(&'static str, Bytes)> {
        self.0.encode()
    }

    async fn extract(request: Request) -> Result<Self, Response> {
        let body = <Json<JoinRequest> as FromRequest<()>>::from_request(request, &()).await;
        body.map(|Json(body)| Self(body)).map_err(|rejection| ApiError::invalid(rejection.body_text()).into_response())
    }
}

/// The configuration of a new gateway, without its certificate.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct JoinedMesh {
    pub node: NodeId,
    pub organisation: String,
    pub mesh: String,
    pub timing: MeshTiming,
    /// All gateways, the new one included.
    pub gateways: Vec<GatewayAddress>,
    pub cloud_url: Option<String>,
    /// The address that moves between the gateways of its site.
    #[serde(default)]
    pub site_address: Option<String>,
    /// SHA-256 of the code of the first operator, until the mesh has an account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub setup_code: Option<String>,
    #[serde(default)]
    pub survival: Vec<SurvivalChange>,
}

/// Network latency between the gateways: the setting `peers.timing`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum MeshTiming {
    Lan,
    Metro,
    Wan,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct GatewayAddress {
    pub node: NodeId,
    pub site: SiteId,
    /// host:port of the mesh listener.
    pub address: String,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
pub struct MemberRemovalQuery {
    /// Remove it even if quorum or history is lost.
    #[serde(default)]
    pub force: bool,
    /// Credentials that it signed remain valid.
    #[serde(default)]
    pub keep_credentials: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RemovedMember {
    pub node: NodeId,
    pub voters: Vec<NodeId>,
    /// Whether it has left all groups; otherwise that is still in progress.
    pub done: bool,
    /// What the operator should know about the remaining mesh.
    pub warning: Option<String>,
    #[serde(default)]
    pub survival: Vec<SurvivalChange>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LeadershipTransferRequest {
    /// Node id of the new leader; default: the most up-to-date voter.
    pub to: Option<NodeId>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LeadershipTransfer {
    pub from: NodeId,
    pub to: NodeId,
    pub duration_ms: u64,
}

/// What became of the login at one gateway.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct SharedCloudLogin {
    pub node: NodeId,
    pub site: SiteId,
    /// Whether it was added. False if the gateway has it already, or after an error.
    pub is_new: bool,
    pub error: Option<String>,
}

/// The gateway may restart.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RestartTurn {}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct EntryToSkip {
    /// `mesh` or `site:<name>`.
    pub group: String,
    /// The log entry at which the group is halted, as `GET /mesh/status` shows it.
    pub index: u64,
    /// For the audit trail.
    pub reason: String,
    /// Also if a gateway of the group does not respond.
    #[serde(default)]
    pub force: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct SkippedEntry {
    pub group: GroupId,
    pub index: u64,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct StateDigest {
    pub applied: u64,
    pub digest: String,
    /// Number and hash of the newest audit record.
    pub audit_seq: u64,
    pub audit_head: String,
}
