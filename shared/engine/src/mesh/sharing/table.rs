//! Who owns each field of the state and how it reaches the other group, and the order in which a gateway runs these transfers.

use crate::State;
use crate::doors::blocks::{BLOCKS_MAX, MERGE_LEN_MAX};

/// Merges in a row: enough for twice the blocks that a group accepts.
const MERGES_MAX: usize = 2 * BLOCKS_MAX / MERGE_LEN_MAX;
/// Deliveries in a row. The passages of a week take minutes, and lockdowns and revocations are passed on only between two passes.
const DELIVERIES_MAX: usize = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Side {
    Mesh,
    Site,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Owner {
    Mesh,
    Site,
    /// Each group changes its own entries.
    Each,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Way {
    Copy(Subject),
    Merge,
    Queue,
}

/// What is copied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Subject {
    /// The people whom the mesh group has erased.
    Erasures,
    /// The resources and flows that the site needs.
    Declarations,
    /// After a loss of data, a site takes its visits back from their copies.
    LostVisits,
    /// The age of the copies at the site: when the mesh group was last reachable.
    Lease,
    Lockdowns,
    /// The alarms that the mesh group keeps for the site, and what is in force there.
    Emergencies,
    /// The index of the mesh group's log up to which the site has all revocations.
    Confirmation,
    /// That a site which was unreachable has delivered its backlog.
    CaughtUp,
}

/// A condition for a transfer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Need {
    /// The gateway has contact with the leader of the mesh group.
    Contact,
    /// Its replica of the mesh group has caught up.
    CurrentReplica,
    /// The declarations have changed since the gateway last compared them, or that was an hour ago.
    NewDeclarations,
    /// The gateway has copied the declarations since it leads the site group.
    ComparedDeclarations,
    /// The site has declarations, from whichever gateway.
    AnyDeclarations,
}

#[derive(Clone, Copy, Debug)]
pub struct Transfer {
    pub to: Side,
    pub way: Way,
    pub needs: &'static [Need],
}

/// The transfers of a lane run one after the other. The lanes run side by side, so that a revocation never waits for the passages of a week.
pub const LANES: [&[Transfer]; 2] = [REVOCATIONS_LANE, REPORTS_LANE];

const REVOCATIONS_LANE: &[Transfer] = &[
    // First: an erasure would otherwise rename a later block, or remove a person who was declared anew.
    Transfer { to: Side::Site, way: Way::Copy(Subject::Erasures), needs: &[Need::NewDeclarations] },
    // Before the people and the rules, or a new group would admit a blocked card.
    Transfer { to: Side::Site, way: Way::Merge, needs: &[] },
    Transfer { to: Side::Site, way: Way::Copy(Subject::Declarations), needs: &[Need::NewDeclarations] },
    // The declarations can take seconds, and no visit may replace a pass that was blocked meanwhile.
    Transfer { to: Side::Site, way: Way::Merge, needs: &[] },
    // A visit needs its flow.
    Transfer { to: Side::Site, way: Way::Copy(Subject::LostVisits), needs: &[Need::ComparedDeclarations] },
    Transfer { to: Side::Site, way: Way::Copy(Subject::Lease), needs: &[Need::CurrentReplica] },
    // An empty group has no flow for a visit or an event yet.
    Transfer { to: Side::Site, way: Way::Queue, needs: &[Need::Contact, Need::AnyDeclarations] },
    Transfer { to: Side::Mesh, way: Way::Merge, needs: &[Need::Contact] },
    Transfer { to: Side::Mesh, way: Way::Copy(Subject::Confirmation), needs: &[Need::Contact] },
];

const REPORTS_LANE: &[Transfer] = &[
    Transfer { to: Side::Mesh, way: Way::Copy(Subject::Emergencies), needs: &[Need::Contact, Need::CurrentReplica] },
    Transfer { to: Side::Mesh, way: Way::Copy(Subject::Lockdowns), needs: &[Need::Contact] },
    Transfer { to: Side::Mesh, way: Way::Queue, needs: &[Need::Contact] },
    Transfer { to: Side::Mesh, way: Way::Copy(Subject::CaughtUp), needs: &[Need::Contact] },
];

/// Fields with the same owner that are shared alike.
#[derive(Clone, Copy, Debug)]
pub struct Row {
    pub owner: Owner,
    /// Empty if the fields are not shared.
    pub ways: &'static [Way],
    pub fields: &'static [&'static str],
    /// The values of the fields as text, in their order.
    #[cfg(test)]
    pub print: fn(&State) -> Vec<String>,
}

macro_rules! table {
    ($($owner:ident [$($way:expr),*]: $($field:ident),+;)+) => {
        /// Every field of the state, once.
        pub const FIELDS: &[Row] = &[$(Row {
            owner: Owner::$owner,
            ways: &[$($way),*],
            fields: &[$(stringify!($field)),+],
            #[cfg(test)]
            print: |state| vec![$(format!("{:?}", state.$field)),+],
        }),+];

        // This pattern does not compile until a new field has its place in the table below.
        const _: fn(&State) = |State { $($($field: _,)+)+ }| ();
    };
}

table! {
    // Each kind of resource selects what a site gets of it, in `declare::kinds`.
    Mesh [Way::Copy(Subject::Declarations)]:
        flows, settings, profiles, devices, areas, people, access_rules, badges, sites, organisation, roles, policies, connectors,
        connections, rotas;
    Mesh [Way::Copy(Subject::Declarations), Way::Copy(Subject::Lease)]: mesh_mirror;
    Mesh [Way::Copy(Subject::Declarations)]: registers, visit_kinds;
    Mesh [Way::Copy(Subject::Declarations)]: monitors, emergency_plans;
    Mesh [Way::Copy(Subject::Erasures)]: erasures;
    // The building queues the whole visit after each change, and the mesh group queues requests.
    Site [Way::Queue, Way::Copy(Subject::LostVisits)]: visits, lost_visits;
    Site [Way::Copy(Subject::Lockdowns)]: site_lockdowns;
    Site [Way::Copy(Subject::Emergencies)]: emergencies;
    Site [Way::Copy(Subject::Confirmation)]: revocations;
    // A site gets the pools that belong to it, and leases their units itself. For the others it queues its requests.
    Mesh [Way::Copy(Subject::Declarations), Way::Queue]: pools;
    Each [Way::Merge]: blocks;
    Each [Way::Queue]: relay;
    // The mesh group follows these from the queued events of doors.
    Each [Way::Queue]: presence, interlock, admissions;
    Each [Way::Queue, Way::Copy(Subject::CaughtUp)]: anti_passback;

    // A gateway reads these in its replica of the mesh group.
    Mesh []: roster, clients, secrets, pending_changes, identity, webhooks, printers, feeds, connection_alarms, watch_list;
    Mesh []: declined_versions;
    // Whether the mesh group evacuates the building is reported by a task of its own, because a release must wait for no other transfer.
    Site []: door_modes;
    Site []: monitor_states;
    Site []: incarnation, switch_point, door_control, ledgers;
    // Gateways read them in their replicas of the site groups, and exchange the closed ones.
    Site []: entries;
    // A presentation carries what the mesh group knows about its credential and its door, as an `AccessSnapshot`.
    Each []: credentials, grants, device_commands;
    // A building raises its own problems only while the mesh group has no leader.
    Each []: raised_problems;
    // A gateway asks the others about a file of another building.
    Each []: attachments;
    // The log and the gateways of a group.
    Each []:
        group, semantics, applied, clock, nodes, supported_semantics, declared_index, staged_deploys, skipped_entries, outbox, audit,
        retention, ended_visits, counters, provenance, removed_flows, civil_clock;
    // The work of its flows.
    Each []:
        instances, effects, calls, timers, work_items, approval_uses, visit_waits, roll_call, presence_full_at, watched_readings, ready,
        listeners, partial_matches, early_events, dedupe_entries;
    // These are not stored, but derived from the others.
    Each []: plans, current_flows, interests, index, changes, current_work, configured_index, equipment_index, remote_flows;
}

impl Side {
    pub fn other(self) -> Self {
        match self {
            Self::Mesh => Self::Site,
            Self::Site => Self::Mesh,
        }
    }
}

impl Transfer {
    /// Plans in one pass. The next transfer of the lane waits for all of them.
    pub fn rounds_max(self) -> usize {
        match (self.way, self.to) {
            (Way::Merge, Side::Site) => MERGES_MAX,
            (Way::Queue, _) => DELIVERIES_MAX,
            (Way::Merge, Side::Mesh) | (Way::Copy(_), _) => 1,
        }
    }

    /// Whether a plan copies or compares whole states. That takes too long for a thread which cards need.
    pub fn is_slow(self) -> bool {
        matches!(self.way, Way::Copy(Subject::Erasures | Subject::Declarations))
    }
}
