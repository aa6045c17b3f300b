//! What gateways ask about a group and its log, about the gateways of the mesh, and about what waits to be sent.

use crate::core::dedupe;
use crate::state::audit::AuditChain;
use crate::state::changes::Changes;
use crate::state::incarnation::SwitchPoint;
use crate::state::outbox::Outbox;
use crate::state::roster::{Member, Roster};
use crate::state::{Counters, Node, State};
use spalla_shared::erasure::Erasure;
use spalla_shared::id::{GroupId, NodeId, SiteId};
use spalla_shared::time::Timestamp;
use std::collections::BTreeSet;

/// What a group has queued for other groups.
#[derive(Clone, Copy, Debug, Default)]
pub struct RelayBacklog {
    /// Items that wait for an acknowledgement.
    pub pending: usize,
    /// The size of the events that were packed to save memory.
    pub packed_size: usize,
    /// Events that were dropped because a queue was full.
    pub lost: u64,
}

/// The group and its log.
impl State {
    pub fn group_id(&self) -> &GroupId {
        &self.group
    }

    /// The index of the newest applied entry.
    pub fn applied_index(&self) -> u64 {
        self.applied
    }

    /// The newest time of an entry. It never goes back.
    pub fn log_time(&self) -> Timestamp {
        self.clock
    }

    /// For each topic, the index of the newest entry that changed it.
    pub fn changed_topics(&self) -> Changes {
        self.changes
    }

    /// Whether an operator has skipped this entry. Only the newest ones are remembered.
    pub fn was_skipped(&self, index: u64) -> bool {
        self.skipped_entries.contains(&index)
    }

    /// The number and the hash of the newest audit record.
    pub fn audit_chain(&self) -> &AuditChain {
        &self.audit
    }

    pub fn totals(&self) -> &Counters {
        &self.counters
    }

    /// The incarnation of this site group; 0 if it was never restarted.
    pub fn own_incarnation(&self) -> u64 {
        self.incarnation
    }

    /// Where in the log this incarnation began.
    pub fn start_of_incarnation(&self) -> Option<SwitchPoint> {
        self.switch_point
    }

    /// How often the mesh was recovered or restored.
    pub fn count_recoveries(&self) -> u64 {
        self.roster.recoveries
    }

    /// When the group was last restored from a backup.
    pub fn restored_at(&self) -> Option<Timestamp> {
        self.calls.restored_at
    }

    /// Whether the seed for the idempotency keys of calls is set.
    pub fn has_call_seed(&self) -> bool {
        self.calls.seed.is_some()
    }

    /// When the event with this deduplication key was taken in, if the group still has the key.
    pub fn event_taken_at(&self, key: &str) -> Option<Timestamp> {
        self.dedupe_entries.get(key).map(|entry| Timestamp(entry.expires_at.millis() - dedupe::KEY_TTL_MS.cast_signed()))
    }
}

/// What gateways must erase from their files.
impl State {
    /// In the order of the pseudonyms.
    pub fn all_erasures(&self) -> impl ExactSizeIterator<Item = &Erasure> {
        self.erasures.values()
    }

    pub fn has_erasure(&self, pseudonym: &str) -> bool {
        self.erasures.contains_key(pseudonym)
    }

    /// The completed erasures of data whose retention period has ended.
    pub fn closed_expiries(&self) -> impl Iterator<Item = &Erasure> {
        self.retention.closed_expiries()
    }

    /// The index up to which no file may keep the entries of the log.
    pub fn log_purge_index(&self) -> u64 {
        self.retention.purge_upto
    }
}

/// Gateways.
impl State {
    /// What a gateway reported when it last started.
    pub fn started_gateway(&self, id: &NodeId) -> Option<&Node> {
        self.nodes.get(id)
    }

    /// In the order of their numbers.
    pub fn started_gateways(&self) -> impl Iterator<Item = (&NodeId, &Node)> {
        self.nodes.iter()
    }

    pub fn started_gateways_at<'a>(&'a self, site: &SiteId) -> impl Iterator<Item = (&'a NodeId, &'a Node)> {
        self.nodes.iter().filter(move |(_, node)| node.site == *site)
    }

    /// The gateways of a site that have started and were not removed, in the order of their numbers.
    pub fn gateways_of(&self, site: &SiteId) -> Vec<NodeId> {
        self.started_gateways_at(site).map(|(id, _)| *id).filter(|id| !self.is_gateway_removed(*id)).collect()
    }

    /// The gateways that have joined the mesh, started or not.
    pub fn mesh_members(&self) -> impl Iterator<Item = (&NodeId, &Member)> {
        self.roster.members.iter()
    }

    pub fn mesh_member(&self, id: &NodeId) -> Option<&Member> {
        self.roster.members.get(id)
    }

    pub fn has_member_at(&self, site: &SiteId) -> bool {
        self.roster.members.values().any(|member| member.site == *site)
    }

    /// The whole membership, for the code that changes it or counts majorities.
    pub fn membership(&self) -> &Roster {
        &self.roster
    }

    pub fn is_gateway_removed(&self, id: NodeId) -> bool {
        self.roster.is_removed(id)
    }

    /// The newest semantics version that the build of a gateway supports. `None`: it has not reported one.
    pub fn reported_semantics(&self, id: NodeId) -> Option<u32> {
        self.supported_semantics.get(&id).copied()
    }

    /// The gateways that have started or reported their semantics. One can occur twice.
    pub fn registered_gateways(&self) -> impl Iterator<Item = &NodeId> {
        self.nodes.keys().chain(self.supported_semantics.keys())
    }

    /// The base URL of the API of the first gateway at a site that accepts remote connections.
    pub fn api_of_site(&self, site: &SiteId) -> Option<&str> {
        self.started_gateways_at(site).find_map(|(_, node)| node.api.as_deref())
    }

    pub fn sites_with_started_gateway(&self) -> BTreeSet<&SiteId> {
        self.nodes.values().map(|node| &node.site).collect()
    }

    /// The sites with a gateway that has started or joined.
    pub fn sites_with_gateway(&self) -> BTreeSet<&SiteId> {
        self.nodes.values().map(|node| &node.site).chain(self.roster.members.values().map(|member| &member.site)).collect()
    }

    /// The sites that have devices, and have or had a gateway. Each must confirm a revocation.
    pub fn sites_that_decide_access(&self) -> BTreeSet<SiteId> {
        let sites = self.nodes.values().map(|node| &node.site).chain(self.roster.incarnations.keys());
        sites.filter(|site| self.devices_at(site).next().is_some()).cloned().collect()
    }

    /// Whether the roster has an incarnation of the group of this site.
    pub fn has_incarnation_of(&self, site: &SiteId) -> bool {
        self.roster.incarnations.contains_key(site)
    }
}

/// What moves to other groups and to the cloud.
impl State {
    /// In a site group: the [`Self::declarations_index`] of the mesh group that its copy corresponds to.
    pub fn mirrored_index(&self) -> Option<u64> {
        self.mesh_mirror.as_ref().map(|mirror| mirror.mirrored_index)
    }

    /// In a site group: when the mesh group was last reachable.
    pub fn mesh_seen_at(&self) -> Option<Timestamp> {
        self.mesh_mirror.as_ref()?.last_contact_at
    }

    /// In a site group: whether it may still decide access without the mesh group.
    pub fn has_offline_lease(&self, now: Timestamp) -> bool {
        self.mesh_mirror.as_ref().is_some_and(|mirror| mirror.has_lease(now))
    }

    pub fn relay_backlog(&self) -> RelayBacklog {
        let mut backlog = RelayBacklog::default();
        for outbox in self.relay.outboxes.values() {
            backlog.pending += outbox.pending_len();
            backlog.packed_size += outbox.packs_size();
            backlog.lost += outbox.loss.as_ref().map_or(0, |loss| loss.count);
        }
        backlog
    }

    /// The events that wait for the cloud, and the gateway that sends them.
    pub fn cloud_outbox(&self) -> &Outbox {
        &self.outbox
    }

    /// The number of events that the cloud has not acknowledged.
    pub fn cloud_backlog(&self) -> usize {
        self.outbox.items.len()
    }
}
