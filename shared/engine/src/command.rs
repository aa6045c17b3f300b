//! The commands of the replicated log. Everything that could differ between replicas (time, randomness, parsed text) is part of the
//! command, so that `apply` stays deterministic.

mod access;
mod deploy;
mod emergencies;
mod flows;
mod identity;
mod mesh;
mod people;
mod registers;
mod reply;

pub use access::*;
pub use deploy::*;
pub use emergencies::*;
pub use flows::*;
pub use identity::*;
pub use mesh::*;
pub use people::*;
pub use registers::*;
pub use reply::*;

use crate::state::access_rules::MembersChange;
pub use crate::state::access_snapshot::AccessSnapshot;
use crate::state::connection_alarm::ConnectionAlarm;
use crate::state::door_mode::{DoorReport, EvacuationReport, Lockdowns};
use crate::state::effect::Outcome;
use crate::state::lineage::Reach;
use crate::state::pending_change::Change;
pub use crate::state::pending_change::FlowAction;
use crate::state::person_change::PeopleChange;
pub use crate::state::relay::FlowSelector;
use serde::{Deserialize, Serialize};
use spalla_shared::envelope::{self, DecodeError};
use spalla_shared::erasure::Erasure;
use spalla_shared::event::Event;
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{Actor, DeviceId, EffectId, InstanceId, NodeId, SiteId, WorkItemId};
use spalla_shared::resource::{Resource, ResourceKey};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Entry {
    /// Raft log index.
    pub index: u64,
    /// Set by the leader when it proposes the entry. `apply` clamps it so that time never runs backwards.
    pub at: Timestamp,
    pub command: Command,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, spalla_shared::SendSync)]
pub enum Command {
    /// Creates or updates resources: all of them or none.
    Deploy {
        resources: Vec<Resource>,
        /// What the proposing gateway established about them.
        checked: Checked,
        by: Actor,
    },
    StartInstance {
        flow: FlowSelector,
        input: Value,
        /// Deduplicates calls: a repeated key returns the instance of the first call. Empty: no deduplication.
        key: Arc<str>,
        by: Actor,
        /// The person who created the API token `by`: they do not approve what their own token started.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        on_behalf_of: Option<Actor>,
        /// The buildings in which `by` may start the flow. It acts in no other.
        #[serde(default, skip_serializing_if = "Reach::is_unlimited")]
        reach: Reach,
    },
    /// A person or a program has used a button for doors.
    Press(Box<Press>),
    /// Deduplicated by (source, id). `historical`: delivered late (buffered or resent). Such an event is recorded and correlated, but
    /// opens no door, and starts no flow but those that bring an alarm to people.
    Event {
        event: Event,
        historical: bool,
    },
    /// A device connected to or disconnected from `node`. `session` increases with each connection at that node, so a late disconnect
    /// cannot undo a newer connect.
    DeviceConnection {
        device: DeviceId,
        node: NodeId,
        session: u64,
        online: bool,
    },
    /// Proposed by each gateway after it starts. `boot` increases with each start of that gateway.
    NodeUp {
        node: NodeId,
        site: SiteId,
        boot: u64,
        version: Arc<str>,
        api: Option<Arc<str>>,
    },
    /// Proposed before something is sent that must not be repeated blindly. An opening device command or HTTP request gets one attempt
    /// ([`Accepted::AttemptGranted`]); a connection call may get another.
    EffectAttempt {
        effect: EffectId,
        node: NodeId,
    },
    EffectDone {
        effect: EffectId,
        outcome: Outcome,
        node: NodeId,
    },
    /// Fires all timers that are due at the entry's `at`.
    TimersDue,
    /// Resumes tokens that yielded because their instance, or the whole entry, had reached its step limit.
    ResumeYielded,
    WorkItem {
        id: WorkItemId,
        action: WorkItemAction,
        by: Actor,
        key: Arc<str>,
    },
    Operator {
        instance: InstanceId,
        action: OperatorAction,
        by: Actor,
    },
    /// Enables, disables or removes a deployed version of a flow.
    Flow {
        flow: FlowKey,
        action: FlowAction,
        by: Actor,
    },
    /// The mesh keeps what it has under `name`, although the library offers `version`.
    DeclineVersion {
        name: Arc<str>,
        version: Arc<str>,
        by: Actor,
    },
    Uplink(UplinkCommand),
    /// Items, and their acknowledgements, relayed between the mesh group and a site group.
    Relay(RelayCommand),
    /// Accepted by site groups only.
    Site(SiteCommand),
    /// The newest semantics version that the gateway's build supports. Proposed by each gateway after it starts.
    ReportSemantics {
        node: NodeId,
        semantics: u32,
    },
    /// Denied requests of MQTT clients of `node`, and device commands that they sent directly. The gateway aggregates them; `key`
    /// identifies the batch.
    AuditClients {
        node: NodeId,
        entries: Vec<ClientAuditEntry>,
        key: Arc<str>,
    },
    /// Activates a newer semantics version, from this entry on. Rejected with `conflict` until the build of every gateway supports it.
    EnableSemantics {
        version: u32,
    },
    /// Logins of people, API tokens and signing keys.
    Identity(IdentityCommand),
    /// Encrypted secrets. Accepted by the mesh group only.
    Secret(SecretCommand),
    /// Changes the membership of the mesh.
    Member(MemberCommand),
    /// Changes that need the approval of other people.
    Change(ChangeCommand),
    /// Anti-passback: which sites are unreachable, and which people are forgiven.
    AntiPassback(AntiPassbackCommand),
    /// Devices that have been disconnected, or connected again, for long enough to report it. Accepted by site groups only.
    ReportOutages {
        lost: Vec<DeviceId>,
        restored: Vec<DeviceId>,
    },
    /// A person records that a visitor has left whose flow has ended.
    VisitorLeft {
        instance: InstanceId,
        by: Actor,
    },
    /// The roll call after an evacuation. Accepted by site groups only.
    Muster(MusterCommand),
    /// Records of other systems. Accepted by the mesh group only.
    Feed(FeedCommand),
    /// The leader raises or ends an alarm of a connection.
    ConnectionAlarm {
        alarm: ConnectionAlarm,
        is_raised: bool,
    },
    /// The leader opens or withdraws the work item about a serious problem of the installation.
    ReportProblem {
        problem: Box<spalla_shared::health::Problem>,
        is_raised: bool,
    },
    /// An operator skips an entry that panics.
    SkipEntry(SkippedEntry),
    /// Erases a person everywhere. Accepted by the mesh group only.
    Erase {
        erasure: Erasure,
        by: Actor,
    },
    /// Deletes a declared resource that nothing uses any more. Accepted by the mesh group only.
    Delete {
        resource: ResourceKey,
        /// The state in which the proposing gateway found no flow and no other resource that names it.
        checked: Checked,
        by: Actor,
    },
    /// The register of visits.
    Visit(Box<VisitCommand>),
    /// Accepted by the mesh group only.
    WatchList(WatchListCommand),
    /// A deploy that is too large for one entry.
    Staged(StagedCommand),
    /// A guard holds a door open. Accepted by the group of its site only.
    Hold(HoldCommand),
    /// The records in another access control system. Accepted by site groups only.
    Ledger {
        connection: Arc<str>,
        command: LedgerCommand,
    },
    /// An engineer sends a command that opens nothing. Accepted by the group of its site only.
    TestDevice {
        device: DeviceId,
        command: Arc<str>,
        by: Actor,
    },
    /// Adds people to an access group and removes others. Accepted by the mesh group only.
    GroupMembers {
        change: MembersChange,
        checked: Checked,
        by: Actor,
    },
    /// What `node` observes at doors that are not in normal operation. Accepted by site groups only.
    DoorReports {
        node: NodeId,
        reports: Vec<DoorReport>,
    },
    /// The current readings of monitors whose verdict they change. Proposed to site groups only.
    ReportReadings {
        reports: Vec<crate::state::monitor::MonitorReport>,
    },
    /// Records the hash of a day of kept readings. Proposed to site groups only.
    SealReadings(crate::state::monitor::DaySeal),
    /// Accepted by all groups.
    Block(BlockCommand),
    /// Accepted by site groups only.
    EvacuationReport(EvacuationReport),
    /// Accepted by all groups.
    Calls(CallsCommand),
    /// The lockdowns that are in force at a site. For the mesh group.
    ReportLockdowns {
        site: SiteId,
        lockdowns: Lockdowns,
    },
    /// Changes single fields of people. What ends access in it never waits for an approval. `reason` is for approvers. Accepted by the mesh
    /// group only.
    People {
        change: Box<PeopleChange>,
        reason: Arc<str>,
        by: Actor,
    },
    /// Removes what has expired of visitors and other holders of passes.
    Sweep,
    /// The leader reports by how much the log is ahead of the time of day, and whether it doubts that time.
    ReportTimeOfDay {
        lead_ms: u64,
        is_in_doubt: bool,
    },
    /// A command with the result of the guesses that it needs. Accepted by the mesh group only.
    Planned {
        plan: Box<Plan>,
        command: Box<Command>,
    },
    /// Accepted by the mesh group only.
    PlanPart(PlanPart),
    /// Does nothing itself: each planned command begins with the review of leavers.
    ReviewLeavers,
    Register(Box<RegisterCommand>),
    Emergency(EmergencyCommand),
}

impl Command {
    // As for `State`: other crates use these functions instead of `envelope`, which would be compiled again there.

    /// Encodes the command for the log.
    pub fn to_bytes(&self) -> Vec<u8> {
        envelope::encode(self)
    }

    pub fn from_bytes(bytes: &[u8]) -> Result<Self, DecodeError> {
        envelope::decode(bytes)
    }

    /// The resources of a command that can be staged: a deploy, a proposed or overridden change, or a copy for a site group.
    pub fn resources_mut(&mut self) -> Option<&mut Vec<Resource>> {
        match self {
            Self::Deploy { resources, .. }
            | Self::Site(SiteCommand::Mirror { resources, .. })
            | Self::Change(
                ChangeCommand::Propose { change: Change::Resources(resources), .. }
                | ChangeCommand::Override { change: Change::Resources(resources), .. },
            ) => Some(resources),
            _ => None,
        }
    }
}

/// The proposer chooses `id`. It can repeat each of these commands without further effect.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum StagedCommand {
    /// Stores resources, and declares nothing. Parts are numbered from 0.
    Add {
        id: Arc<str>,
        part: u32,
        resources: Vec<Resource>,
    },
    /// Asks gateways to hold back other deploys for a moment, so that this one can be checked again and committed.
    Prioritise {
        id: Arc<str>,
    },
    /// Applies `command` with the resources of all `parts` in place of its own: see [`Command::resources_mut`].
    Commit {
        id: Arc<str>,
        parts: u32,
        command: Box<Command>,
    },
    Discard {
        id: Arc<str>,
    },
}
