//! What all subjects build on: limits, relayed events, permissions and the audit trail.

use super::Rules;

impl Rules {
    /// The data of flows and events has a limit for its nesting. Before, it could grow until no snapshot could be decoded.
    pub fn limits_depth_of_data(self) -> bool {
        self.0 >= 5
    }

    /// Schedules follow the time of day that the leader reports. Before, they followed the time of the log.
    pub fn has_time_of_day(self) -> bool {
        self.0 >= 4
    }

    /// Each kind of deduplication key has its own limit. Before, all kinds shared one, so many events displaced the keys of API calls.
    pub fn limits_keys_by_kind(self) -> bool {
        self.0 >= 2
    }

    /// Each filter gets a reserve of the entry's budget. Before, a filter missed its event once the budget was used up.
    pub fn reserves_budget_for_filters(self) -> bool {
        self.0 >= 3
    }

    /// A site packs old relayed events, and each loss is reported. Before, a full queue dropped events and only counted them.
    pub fn packs_relay_queues(self) -> bool {
        self.0 >= 3
    }

    /// One delivery to a group can have many more items. Before, it had at most `DELIVERY_LEN_MAX`.
    pub fn delivers_large_batches(self) -> bool {
        self.0 >= 3
    }

    /// Spalla's own events reach only the sites that they are about. Before, every site with a listening flow got them.
    pub fn keeps_events_at_their_site(self) -> bool {
        self.0 >= 3
    }

    /// The times in a relayed item are converted to the clock of the receiving log. Before, they were taken as they came.
    pub fn corrects_relayed_times(self) -> bool {
        self.0 >= 3
    }

    /// Names of erased people are removed from items that were queued before the erasure. Before, such items arrived unchanged.
    pub fn erases_relayed_items(self) -> bool {
        self.0 >= 3
    }

    /// Only the audit trail of the mesh names access rules and badges. Before, a site recorded each resource that it copied.
    pub fn audits_rules_in_mesh_only(self) -> bool {
        self.0 >= 3
    }

    /// A mesh can have more than 64 gateways. Before, that was the limit.
    pub fn allows_large_meshes(self) -> bool {
        self.0 >= 2
    }

    /// Removing a gateway again revokes the signing keys that a restore has left it. Before, that did nothing.
    pub fn revokes_keys_of_removed_gateways(self) -> bool {
        self.0 >= 3
    }

    /// A new incarnation of a site group ends unknown door modes, finds lost visits and doubts running flows. Before, it went on with its
    /// copy.
    pub fn recovers_lost_site_data(self) -> bool {
        self.0 >= 3
    }

    /// A recovered mesh group skips item numbers for every site. Before, it skipped none for a site to which its state had sent nothing.
    pub fn skips_numbers_of_unused_queues(self) -> bool {
        self.0 >= 4
    }

    /// A site group can queue an event for the mesh group after it has handled it. Before, the mesh group had to be tried first.
    pub fn forwards_handled_events(self) -> bool {
        self.0 >= 4
    }

    /// A role can be held for one building, as `guard@hq`, and sites have copies of the roles. Before, the names of roles were only
    /// compared.
    pub fn has_roles_for_sites(self) -> bool {
        self.0 >= 3
    }

    /// What is sent to a role that no one holds goes to a fallback role. Before, it reached no one.
    pub fn asks_fallback_roles(self) -> bool {
        self.0 >= 3
    }
}
