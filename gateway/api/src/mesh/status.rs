//! Status, probes and metrics of this gateway, and the reload of the TLS files of its listeners.

use crate::Access::{Needs, Public};
use crate::content::Raw;
use crate::people::tokens::TokenWarning;
use crate::{Data, Read, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::{GroupId, NodeId, SiteId};
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;
use utoipa::ToSchema;

endpoints! {
    /// Status of this gateway: leader, sites, instances, devices, work items, uplink.
    ShowGatewayStatus {
        route: GET "/api/v1/status",
        response: Read<GatewayStatus>,
        access: Needs(Verb::View, Scope::Any),
    }

    /// Liveness probe: succeeds while the process serves requests.
    CheckHealth {
        route: GET "/healthz",
        response: Raw,
        media_types: ["text/plain"],
        access: Public,
    }

    /// Readiness probe: succeeds while this gateway is in contact with a leader. A new gateway must also have loaded the data of the mesh.
    CheckReadiness {
        route: GET "/readyz",
        response: Raw,
        media_types: ["text/plain"],
        errors: { 503: "No contact with a leader, or still loading" },
        access: Public,
    }

    /// Metrics in the Prometheus text format.
    ShowMetrics {
        route: GET "/metrics",
        response: Raw,
        media_types: ["text/plain"],
        access: Public,
    }

    /// Reloads certificate, key, client CA and revocation lists of this gateway's TLS listeners for devices, like SIGHUP.
    /// Ends only the sessions whose client certificate is no longer accepted.
    ReloadListeners {
        route: POST "/api/v1/listeners/reload",
        response: Data<ReloadedListeners>,
        errors: { 409: "A file is invalid; the previous files stay in use" },
        access: Needs(Verb::Mesh, Scope::Any),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct GatewayStatus {
    pub organisation: String,
    pub mesh: String,
    pub node: NodeId,
    pub site: SiteId,
    pub version: String,
    pub uptime_s: u64,
    pub role: GatewayRole,
    /// Null without contact with a leader.
    pub leader: Option<NodeId>,
    pub term: u64,
    pub applied: u64,
    /// The time of the mesh's log.
    pub clock: Time,
    pub nodes: Vec<StartedGateway>,
    pub flows: usize,
    pub instances: InstanceTotals,
    pub devices: DeviceTotals,
    pub work_items_open: usize,
    pub effects_open: usize,
    pub outbox: OutboxStatus,
    /// The groups with a replica on this gateway.
    pub groups: Vec<GroupSummary>,
    /// Counters and gauges of this gateway, by name.
    pub gateway: BTreeMap<String, u64>,
    /// API tokens that need attention. Only for callers who may view the whole mesh.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub token_warnings: Vec<WarnedToken>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct WarnedToken {
    pub name: String,
    pub expires_at: Time,
    pub warning: TokenWarning,
}

/// In the mesh group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum GatewayRole {
    Leader,
    Follower,
}

/// The newest start of a gateway that the log has.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct StartedGateway {
    pub node: NodeId,
    pub site: SiteId,
    pub boot: u64,
    pub version: String,
    pub up_at: Time,
}

/// Of the mesh group. The first three are current numbers, the others only grow.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct InstanceTotals {
    pub running: usize,
    pub suspended: usize,
    pub incidents: usize,
    pub started: u64,
    pub completed: u64,
    pub faulted: u64,
    pub cancelled: u64,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DeviceTotals {
    pub known: usize,
    pub online: usize,
    /// Whether other machines can connect to the device listeners of this gateway without TLS.
    pub plain_mqtt_open: bool,
}

/// The events for the cloud.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct OutboxStatus {
    pub newest_seq: u64,
    pub acknowledged_seq: u64,
    pub backlog: usize,
    pub lease_holder: Option<UplinkLease>,
}

/// The gateway that sends the events to the cloud.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct UplinkLease {
    pub node: NodeId,
    pub epoch: u64,
    /// Milliseconds since 1970.
    #[schema(value_type = i64)]
    pub until: Timestamp,
}

/// A group as this gateway sees it.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct GroupSummary {
    pub group: GroupId,
    /// Null without contact with a leader.
    pub leader: Option<NodeId>,
    /// The last known leader, if there is no contact with one.
    pub last_leader: Option<NodeId>,
    pub term: u64,
    pub applied: u64,
    /// Whether this gateway votes.
    pub voter: bool,
    /// Instances that have not ended.
    pub running: usize,
    pub stale: bool,
    pub leader_seen_ms: Option<u64>,
    pub declared_index: u64,
    /// Of a site group: the index of the mesh group up to which it has the declarations.
    pub mirrored_index: Option<u64>,
    /// Items that wait to be relayed to other groups.
    pub pending_items: usize,
    /// Events that never reached another group, because the queue for it was full.
    #[serde(default)]
    pub lost_events: u64,
    /// Of a site group: its last contact with the mesh group.
    pub mesh_seen_at: Option<Time>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ReloadedListeners {
    pub addresses: Vec<String>,
    /// Number of sessions that were ended.
    pub disconnected: usize,
}
