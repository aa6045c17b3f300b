//! Commands about the gateways of a mesh, its groups and its link to the cloud.

use crate::state::access_snapshot::AccessSnapshot;
use crate::state::incarnation::Incarnation;
use crate::state::relay::RelayItem;
use crate::state::roster::VotingPolicy;
use crate::state::suspect::Suspect;
use serde::{Deserialize, Serialize};
use spalla_shared::erasure::Erasure;
use spalla_shared::event::Event;
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{Actor, DeviceId, GroupId, NodeId, SiteId};
use spalla_shared::resource::{Resource, ResourceKey};
use spalla_shared::time::Timestamp;
use std::sync::Arc;

/// An entry that no replica applies, although it is in the log.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SkippedEntry {
    pub index: u64,
    pub suspect: Suspect,
    pub reason: Arc<str>,
    pub by: Actor,
}

/// Requests of the same kind by one MQTT client, aggregated for the audit trail.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClientAuditEntry {
    /// `device:…`, `client:…`, or `unknown` for a login with an unknown user name.
    pub client: Actor,
    pub action: ClientAuditAction,
    /// Topic, topic filter or address of the first request.
    pub first_target: Arc<str>,
    pub count: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ClientAuditAction {
    LoginDenied,
    PublishDenied,
    SubscribeDenied,
    /// A request to the API without the necessary permission.
    RequestDenied,
    /// Not denied: a service client sent a device command directly, as its rules allow, and no flow was involved.
    DeviceCommandSent,
    /// Not denied: the token of a credential was read through the API.
    CredentialTokenRead,
    /// Not denied: the audit trail was exported.
    AuditExported,
    /// Not denied: an operator has an exported part of an audit trail in safe keeping, so gateways may delete it when it has expired.
    AuditArchived,
    /// Not denied: an operator deleted history of a gateway before it expired.
    HistoryDeleted,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum UplinkCommand {
    /// The cloud has stored all events up to `upto_seq`.
    Acknowledge { upto_seq: u64 },
    /// `node` requests the uplink lease until `until`. Granted if the lease is free or expired, or if `node` holds it already. A new
    /// holder gets a new epoch.
    AcquireLease { node: NodeId, until: Timestamp },
    /// The lease holder releases the lease because its link to the cloud is down.
    ReleaseLease { node: NodeId, epoch: u64 },
}

/// Carries items between two groups. The sending group numbers its items and keeps them until the other group has committed them.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum RelayCommand {
    /// Proposed in the receiving group: the items of `from` up to `upto_seq`, in order. Items that were received before are skipped.
    /// Numbers may be missing between items: the gateway that carries them omits events that no flow in the receiving group listens to.
    Deliver { from: GroupId, items: Vec<RelayItem>, upto_seq: u64 },
    /// Proposed in the sending group: `by` has committed everything up to `upto_seq`.
    Acknowledge { by: GroupId, upto_seq: u64 },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum SiteCommand {
    /// Copies declarations of the mesh group: the resources that this site needs, and the flows that run here, each with whether it is
    /// enabled. The last part of a copy sets `upto`: the mesh group's [`declared_index`](crate::State::declared_index) that it reflects.
    Mirror {
        resources: Vec<Resource>,
        semantics: u32,
        flows: Option<Vec<(FlowKey, bool)>>,
        upto: Option<u64>,
        /// Resources that the mesh group has deleted.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        deleted: Vec<ResourceKey>,
        /// People whom the mesh group has erased.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        erasures: Vec<Erasure>,
    },
    /// The mesh group is reachable. For up to `lease_ms` after the newest renewal, the site may decide access on its own.
    RenewOfflineLease { lease_ms: u64 },
    /// A device event about a door, or any while the mesh group is unreachable. This group handles it in place of the mesh group, and queues it for relay.
    OfflineEvent { event: Event, historical: bool, access: Option<Box<AccessSnapshot>> },
    /// Gateways that were removed from the mesh.
    RemoveNodes { nodes: Vec<NodeId> },
    /// Whether contacts were open in their last reading, from before the alarms of their doors were switched on.
    KnownContacts { is_open: Vec<(DeviceId, bool)> },
    /// A device event that this group has handled, and that the mesh group has not confirmed. It is queued for relay.
    ForwardEvent { event: Event, historical: bool },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum MemberCommand {
    /// Adds the gateways that the leader's settings name. Those whose ids were assigned before are skipped.
    AddInitialMembers { gateways: Vec<InitialMember> },
    /// Creates an invitation. `token`: SHA-256 of the secret, lower-case hex.
    Invite { token: Arc<str>, site: Option<SiteId>, voting: VotingPolicy, until: Timestamp, by: Actor },
    /// Uses up an invitation and assigns the next id.
    Join { token: Arc<str>, site: SiteId, address: Arc<str> },
    Remove {
        node: NodeId,
        /// Whether credentials that the gateway signed remain valid.
        #[serde(default)]
        keep_credentials: bool,
        by: Actor,
    },
    /// Restarts the mesh with `node` as its only gateway, from the state that it has. All other gateways are removed, and pending effects
    /// end.
    Recover { node: NodeId, site: SiteId, address: Arc<str>, reason: Arc<str>, by: Actor },
    /// Starts a new incarnation of a site group that has permanently lost its quorum.
    StartIncarnation { site: SiteId, incarnation: Incarnation },
    /// The group of `site` is about to pass its quorum to `node`, a gateway of another site. `membership_index` is the index of the newest
    /// membership entry in the log of that group.
    RecordStandIn { site: SiteId, node: NodeId, membership_index: u64 },
}

/// A gateway from the settings files that a mesh starts with.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InitialMember {
    pub node: NodeId,
    pub site: SiteId,
    pub address: Arc<str>,
}
