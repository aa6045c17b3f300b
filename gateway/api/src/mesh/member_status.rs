//! The status of the mesh and its gateways. Gateways also send `NodeStatus` to each other, between different versions.

use super::spares::{ReportedAddress, Survival};
use crate::systems::mail::MailSource;
use serde::{Deserialize, Serialize};
use spalla_shared::id::{GroupId, NodeId, SiteId};
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;
use utoipa::ToSchema;

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MeshStatus {
    /// The groups with a replica at the called gateway.
    pub groups: Vec<GroupStatus>,
    pub leader: Option<NodeId>,
    /// The age of roles and voters, as text; `None` if there is contact with a leader.
    pub as_of: Option<String>,
    /// The semantics of the log in force. Newer ones are activated when all gateways support them.
    pub semantics: u32,
    pub epoch: u64,
    pub invitations: usize,
    /// History that no gateway has, by group. `None` if a gateway does not report its history.
    #[schema(value_type = Option<BTreeMap<String, HistoryGaps>>)]
    pub missing_history: Option<BTreeMap<GroupId, HistoryGaps>>,
    pub members: Vec<MemberStatus>,
    /// Gateways that send no mail, or use another server than that of the mesh.
    #[serde(default)]
    pub mail_warnings: Vec<String>,
    /// For each building with a gateway. Gateways that do not respond count as failed.
    #[serde(default)]
    pub survival: Vec<Survival>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct GroupStatus {
    pub group: GroupId,
    /// `None` if this gateway has no contact with a leader.
    pub leader: Option<NodeId>,
    /// The last known leader, if this gateway has no contact with a leader.
    pub last_leader: Option<NodeId>,
    /// The age of this information, as text; `None` if it is current.
    pub as_of: Option<String>,
    pub term: u64,
    pub voters: Vec<NodeId>,
    pub learners: Vec<NodeId>,
    /// Whether a membership change is in progress. Until it completes, both the old and the new voters need a quorum.
    pub changing: bool,
    /// The semantics version in force in this group's log.
    pub semantics: u32,
    /// Why the group is halted at the called gateway.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub halt: Option<HaltStatus>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MemberStatus {
    pub node: NodeId,
    pub site: SiteId,
    pub address: String,
    pub leader: bool,
    pub voter: bool,
    pub voting: MemberVoting,
    /// Log entries that it has not replicated yet. Known on the leader only.
    pub lag: Option<u64>,
    /// Milliseconds since its last response to the leader.
    pub last_contact_ms: Option<u64>,
    /// Difference to the clock of the called gateway, accurate to half a round trip; positive if this member's clock is ahead.
    pub clock_skew_ms: Option<i64>,
    /// `None` if it does not respond.
    pub node_status: Option<NodeStatus>,
    #[serde(rename = "self")]
    pub is_self: bool,
    pub summary: String,
}

/// What a gateway reports about itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NodeStatus {
    pub version: String,
    /// The newest semantics of the log that its build supports.
    pub semantics: u32,
    pub boot: u64,
    pub uptime_s: u64,
    pub applied: u64,
    /// Its wall clock, milliseconds since 1970.
    #[schema(value_type = i64)]
    pub clock: Timestamp,
    /// Its wall clock is far from those of the other gateways, or has jumped, so it does not use it.
    #[serde(default)]
    pub is_clock_refused: bool,
    /// Size in bytes of its data folder, and free and total bytes of the disk with the data folder.
    pub data_size: u64,
    pub disk_free: u64,
    pub disk_size: u64,
    /// Whether other machines can connect to its device listeners without TLS.
    #[serde(default)]
    pub plain_mqtt_open: bool,
    /// Whether expired audit records can only be deleted after their export.
    #[serde(default)]
    pub needs_export: bool,
    /// When the first of its certificates expires, milliseconds since 1970.
    #[serde(default)]
    #[schema(value_type = Option<i64>)]
    pub certificate_expires_at: Option<Timestamp>,
    /// Which history of each group it has. `None` if the history cannot be read.
    #[serde(default)]
    pub history: Option<Vec<ReportedHistory>>,
    /// `None` if the gateway has no replica of its site's group yet.
    #[serde(default)]
    pub site_overview: Option<SiteOverview>,
    /// It has no contact with a leader of its own site's group, so the site admits no one and raises no alarms.
    #[serde(default)]
    pub lacks_site_leader: bool,
    /// Groups that are halted at this gateway.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub halted: Vec<HaltStatus>,
    #[serde(default)]
    pub mail: Option<MailSource>,
    /// Absent while it has no scheduled backups, and is not to make any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backups: Option<super::backup::StoredBackups>,
    /// Where devices connect with MQTT.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub device_listeners: Vec<DeviceListener>,
    /// The voters of its site's group.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub site_voters: Vec<NodeId>,
    /// The address that moves between the gateways of its site.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub site_address: Option<ReportedAddress>,
}

/// The log entry that a gateway cannot apply.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HaltStatus {
    pub group: GroupId,
    pub index: u64,
    /// Message of the panic.
    pub reason: String,
    /// What the entry was working on.
    pub suspect: String,
}

/// For pages about all buildings.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SiteOverview {
    /// Running instances of flows with the tag `form: alarm` in the site's group.
    pub open_alarms: usize,
    /// Whether the whole building has a lockdown. `modes` shows whether its doors are locked.
    pub is_locked: bool,
    /// People on the roll call who are marked as missing or in need of help.
    #[serde(default)]
    pub sought: usize,
    /// Doors that have not confirmed their return to normal operation in time.
    #[serde(default)]
    pub doors_not_back: usize,
    /// Absent unless a lockdown or a fire release is in force.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub modes: Option<spalla_shared::cloud_messages::ModeReport>,
}

/// Whether a gateway should vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum MemberVoting {
    /// One gateway of each site votes, in up to five sites. Further gateways make up three voters, and there are never two.
    Auto,
    Voter,
    Learner,
}

/// The history that one gateway has of one group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReportedHistory {
    pub group: GroupId,
    /// Index of the newest log entry.
    pub last_index: u64,
    pub last_audit_seq: u64,
    /// What is missing below these two.
    pub missing: HistoryGaps,
    /// What has expired.
    #[serde(default)]
    pub deleted: ExpiredHistory,
}

/// Missing ranges, each with its first and last number, ascending.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HistoryGaps {
    /// Log entries whose instances and traces are missing.
    #[schema(value_type = Vec<Vec<u64>>)]
    pub entries: Vec<(u64, u64)>,
    #[schema(value_type = Vec<Vec<u64>>)]
    pub audit_records: Vec<(u64, u64)>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ExpiredHistory {
    pub traces: ExpiredUpTo,
    pub instances: ExpiredUpTo,
    pub audit: ExpiredUpTo,
}

/// The end of what was deleted of one kind. 0 if nothing was.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ExpiredUpTo {
    /// Log index, or the number of an audit record.
    pub to: u64,
    /// Time of the newest deleted row, milliseconds since 1970.
    #[schema(value_type = i64)]
    pub at: Timestamp,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DeviceListener {
    /// Null: every address of the machine.
    pub host: Option<String>,
    pub port: u16,
    pub is_tls: bool,
}
