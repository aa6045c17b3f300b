//! The replicated state of one group: held in memory, serialised for snapshots. All collections are ordered, so that replicas encode it
//! equally.
//!
//! Plans (compiled flows) and indexes are not stored: `State::rebuild_plans` builds them after a snapshot was read.
//!
//! Its files are in folders by subject. The folders are no part of a path: `doors/block.rs` is `state::block`.

pub mod audit;
pub mod changes;
pub mod civil_clock;
mod counters;
mod declare;
mod devices;
mod doors;
pub mod effect;
mod emergencies;
mod flows;
pub(crate) mod index;
mod mesh;
mod people;
pub mod shared_map;
pub mod suspect;
mod systems;
mod timer;
mod visits;
mod work;

pub use counters::Counters;
pub use declare::{gain, pending_change, secret, staged_deploy};
pub use devices::device::{Attachment, DeviceState, Outage};
pub use devices::{device_command, monitor, precedence, watched_reading};
pub use doors::{access_rules, access_snapshot, admission, block, door_control, interlock, presence};
pub use emergencies::{door_mode, emergency, muster};
pub use flows::event_memory::{DedupeEntry, EarlyEvent, PartialMatch};
pub use flows::flow::{Flow, RemovedFlow};
pub use flows::{instance, interests, lineage, pool};
pub use mesh::mesh_mirror::MeshMirror;
pub use mesh::node::Node;
pub use mesh::{incarnation, outbox, relay, roster};
pub use people::{
    badge, changed_people, credential, declared_people, ending, identity, person_change, person_names, provenance, reach, retention,
};
pub use systems::{calls, connection_alarm, feed, ledger, record_keys};
pub use timer::{Timer, TimerKind};
pub use visits::{ended_visits, journey, visit, visit_map, watch_list};
pub use work::{approval, attachments, register, work_item};

use crate::legacy::Rules;
use access_rules::AccessRules;
use admission::Admissions;
use approval::ApprovalUses;
use audit::AuditChain;
use badge::Badges;
use block::{Blocks, Revocations};
use calls::CallState;
use changes::Changes;
use civil_clock::CivilClock;
use credential::{Credential, Grant};
use declared_people::DeclaredPeople;
use device_command::DeviceCommandState;
use door_control::DoorControlState;
use door_mode::{DoorModeState, Lockdowns};
use effect::{Effect, Owner, Request};
use ended_visits::EndedVisits;
use feed::{FeedKey, FeedState};
use identity::Identity;
use incarnation::SwitchPoint;
use index::Index;
use instance::Instance;
use interests::{Interests, RemoteFlow};
use interlock::InterlockState;
use journey::Awaited;
use ledger::Ledger;
use monitor::MonitorState;
use muster::RollCall;
use outbox::Outbox;
use pending_change::PendingChange;
use pool::PoolState;
use presence::{AntiPassbackState, LastSeen};
use provenance::Provenance;
use register::{DeclaredRegisters, OpenEntries};
use relay::RelayState;
use retention::Retention;
use roster::Roster;
use secret::Secrets;
use serde::{Deserialize, Serialize};
use shared_map::{SharedMap, SharedSet};
use spalla_shared::connector::{Connection, Connector};
use spalla_shared::device::Profile;
use spalla_shared::envelope::{self, DecodeError};
use spalla_shared::erasure::Erasure;
use spalla_shared::flow::plan::{FlowKey, Plan};
use spalla_shared::id::{
    AreaName, CredentialId, DeviceId, EffectId, GrantId, GroupId, InstanceId, NodeId, PersonId, RoleName, SiteId, WorkItemId,
};
use spalla_shared::resource::{Area, Client, FlowSettings, Monitor, Organisation, Policy, Printer, Role, Site};
use spalla_shared::semantics;
use spalla_shared::time::Timestamp;
use spalla_shared::webhook::Webhook;
use staged_deploy::StagedDeploy;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use suspect::CurrentWork;
use visit_map::VisitMap;
use watch_list::WatchEntry;
use watched_reading::WatchedReading;
use work_item::WorkItem;

#[derive(Clone, Debug, Serialize, Deserialize, spalla_shared::SendSync)]
pub struct State {
    pub group: GroupId,
    pub semantics: u32,
    /// Index of the newest applied entry.
    pub applied: u64,
    /// The newest time of an entry. Never goes back.
    pub clock: Timestamp,
    #[serde(default, skip_serializing_if = "is_zero")]
    pub civil_clock: CivilClock,
    pub nodes: BTreeMap<NodeId, Node>,
    /// The newest semantics version that each gateway's build supports. A gateway that has not reported one supports only the baseline.
    #[serde(default)]
    pub supported_semantics: BTreeMap<NodeId, u32>,
    /// The gateways of the mesh. Used in the mesh group only.
    #[serde(default, skip_serializing_if = "Roster::is_empty")]
    pub roster: Roster,
    /// The incarnation of this site group in [`Roster::incarnations`]; 0 if it was never restarted.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub incarnation: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub switch_point: Option<SwitchPoint>,

    pub flows: BTreeMap<FlowKey, Flow>,
    /// Removed versions, the oldest first. Instances of them may still run at sites, so their content must not change.
    #[serde(default, skip_serializing_if = "VecDeque::is_empty")]
    pub removed_flows: VecDeque<RemovedFlow>,
    /// For an item of the library: the newest version that an operator has decided not to use.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub declined_versions: BTreeMap<Arc<str>, Arc<str>>,
    /// The values of the settings of flows, by [`FlowSettings::name`].
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub settings: BTreeMap<Arc<str>, FlowSettings>,
    /// Compiled flows. Not stored.
    #[serde(skip)]
    pub plans: BTreeMap<FlowKey, Arc<Plan>>,
    /// The newest enabled version of each flow. Derived from `flows`, not stored.
    #[serde(skip)]
    pub current_flows: BTreeSet<FlowKey>,
    /// The events that deployed flows listen to, by type. Derived from `plans`, not stored.
    #[serde(skip)]
    pub interests: Arc<Interests>,
    #[serde(skip)]
    pub(crate) index: Index,
    pub profiles: BTreeMap<Arc<str>, Arc<Profile>>,
    pub devices: SharedMap<DeviceId, DeviceState>,
    pub areas: SharedMap<AreaName, Area>,
    pub people: DeclaredPeople,
    /// The sources of the fields of people, and who has left.
    #[serde(default, skip_serializing_if = "Provenance::is_empty")]
    pub provenance: Provenance,
    #[serde(default, skip_serializing_if = "AccessRules::is_empty")]
    pub access_rules: AccessRules,
    /// MQTT clients that are not devices, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub clients: BTreeMap<Arc<str>, Client>,
    /// Buildings with their time zones, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub sites: BTreeMap<Arc<str>, Arc<Site>>,
    /// The settings of the whole mesh. A site group has them without the logo and the mail server.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub organisation: Option<Arc<Organisation>>,
    /// Used in the mesh group only.
    #[serde(default, skip_serializing_if = "Secrets::is_empty")]
    pub secrets: Secrets,
    /// Declared roles, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub roles: BTreeMap<RoleName, Role>,
    /// By the name of their role.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub rotas: BTreeMap<Arc<str>, Arc<spalla_shared::resource::Rota>>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub visit_kinds: BTreeMap<Arc<str>, Arc<spalla_shared::resource::KindOfVisit>>,
    /// Rules above all flows, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub policies: BTreeMap<Arc<str>, Arc<Policy>>,
    /// Changes that wait for other people, by id. Used in the mesh group only.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub pending_changes: BTreeMap<Arc<str>, PendingChange>,
    /// Large deploys that are entering the log in parts, by id.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub staged_deploys: BTreeMap<Arc<str>, StagedDeploy>,
    /// Logins, API tokens and signing keys. Used in the mesh group only.
    #[serde(default, skip_serializing_if = "Identity::is_empty")]
    pub identity: Identity,
    /// Addresses at which other systems report events, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub webhooks: BTreeMap<Arc<str>, Webhook>,
    /// For the badges of visitors, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub printers: BTreeMap<Arc<str>, Printer>,
    /// The newest version of each connector, and earlier ones that open calls use.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub connectors: BTreeMap<Arc<str>, BTreeMap<u32, Arc<Connector>>>,
    /// Other systems, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub connections: BTreeMap<Arc<str>, Arc<Connection>>,
    /// Used in the mesh group only.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub feeds: BTreeMap<FeedKey, FeedState>,
    /// With the task that each has given to the operators.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub connection_alarms: Vec<(connection_alarm::ConnectionAlarm, WorkItemId)>,
    /// Serious problems with the work item that each has got, by their key. They outlast a work item that somebody completes.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub raised_problems: BTreeMap<String, spalla_shared::health::Problem>,
    pub pools: BTreeMap<Arc<str>, PoolState>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub registers: DeclaredRegisters,
    #[serde(default, skip_serializing_if = "OpenEntries::is_empty")]
    pub entries: OpenEntries,

    pub instances: SharedMap<InstanceId, Arc<Instance>>,
    /// Open effects: without a result, and not past their deadline.
    pub effects: BTreeMap<EffectId, Effect>,
    #[serde(default, skip_serializing_if = "CallState::is_empty")]
    pub calls: CallState,
    pub timers: SharedSet<Timer>,
    pub work_items: BTreeMap<WorkItemId, WorkItem>,
    #[serde(default, skip_serializing_if = "ApprovalUses::is_empty")]
    pub approval_uses: ApprovalUses,
    /// By id.
    #[serde(default, skip_serializing_if = "VisitMap::is_empty")]
    pub visits: VisitMap,
    /// Those that have left `visits`. Used in the mesh group only.
    #[serde(default, skip_serializing_if = "EndedVisits::is_empty")]
    pub ended_visits: EndedVisits,
    /// Tasks that wait for their visit, by instance.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub visit_waits: BTreeMap<InstanceId, Vec<(Owner, Vec<Awaited>)>>,
    /// Visits that this site group has yet to take from the mesh group after a loss of data.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub lost_visits: BTreeSet<InstanceId>,
    /// By id. Used in the mesh group only.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub watch_list: BTreeMap<Arc<str>, WatchEntry>,
    /// The roll call after an evacuation. The mesh group has only the outcomes of its evacuation messages.
    #[serde(default, skip_serializing_if = "RollCall::is_unused")]
    pub roll_call: RollCall,
    pub credentials: SharedMap<CredentialId, Credential>,
    pub grants: SharedMap<GrantId, Grant>,
    #[serde(default, skip_serializing_if = "Badges::is_empty")]
    pub badges: Badges,
    /// State of device commands: calls to device groups, holds, and recent commands.
    pub device_commands: DeviceCommandState,
    /// Lockdowns and fire releases, and which doors have confirmed their mode. Used in site groups only.
    #[serde(default, skip_serializing_if = "DoorModeState::is_empty")]
    pub door_modes: DoorModeState,
    /// The lockdowns that sites have reported. Used in the mesh group only.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub site_lockdowns: BTreeMap<SiteId, Lockdowns>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub emergency_plans: BTreeMap<Arc<str>, Arc<spalla_shared::resource::EmergencyPlan>>,
    #[serde(default, skip_serializing_if = "emergency::EmergencyState::is_empty")]
    pub emergencies: emergency::EmergencyState,
    /// The last passage of each person, by credential holder.
    pub presence: SharedMap<PersonId, LastSeen>,
    /// When the last alarm was raised because `presence` is full.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub presence_full_at: Option<Timestamp>,
    /// Who is inside the areas with an anti-passback rule.
    #[serde(default, skip_serializing_if = "AntiPassbackState::is_empty")]
    pub anti_passback: AntiPassbackState,
    /// Access decisions in progress.
    #[serde(default, skip_serializing_if = "Admissions::is_empty")]
    pub admissions: Admissions,
    #[serde(default, skip_serializing_if = "Blocks::is_empty")]
    pub blocks: Blocks,
    /// Which sites have confirmed a revocation. Used in the mesh group only.
    #[serde(default, skip_serializing_if = "Revocations::is_empty")]
    pub revocations: Revocations,
    /// What is known about the doors of interlocks.
    #[serde(default, skip_serializing_if = "InterlockState::is_empty")]
    pub interlock: InterlockState,
    /// Unlock schedules, holds and door alarms. Used in site groups only.
    #[serde(default, skip_serializing_if = "DoorControlState::is_empty")]
    pub door_control: DoorControlState,
    /// The records in other access control systems, by connection. Used in site groups only.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub ledgers: BTreeMap<Arc<str>, Ledger>,
    /// By device and property.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub watched_readings: BTreeMap<DeviceId, BTreeMap<Arc<str>, WatchedReading>>,
    /// By name.
    #[serde(default, skip_serializing_if = "SharedMap::is_empty")]
    pub monitors: SharedMap<Arc<str>, Monitor>,
    /// By the name of the monitor. Used in site groups only.
    #[serde(default, skip_serializing_if = "SharedMap::is_empty")]
    pub monitor_states: SharedMap<Arc<str>, MonitorState>,
    /// Tokens that yielded, in order: (instance, token).
    pub ready: Vec<(InstanceId, u32)>,
    /// Listening tokens by event type (`""`: any type): (instance, token, subscription).
    pub listeners: BTreeMap<Arc<str>, BTreeSet<(InstanceId, u32, u32)>>,
    /// Incomplete sets of events of flows with `schedule.on.all`.
    pub partial_matches: BTreeMap<FlowKey, Vec<PartialMatch>>,
    /// Events that arrived before a task listened for them.
    pub early_events: Vec<EarlyEvent>,
    /// By deduplication key: `start:…`, `event:source␟id`, `work:…`.
    pub dedupe_entries: SharedMap<Arc<str>, DedupeEntry>,

    pub outbox: Outbox,
    pub audit: AuditChain,
    /// People who were erased, by pseudonym. Gateways erase them from their files, and from restored backups.
    #[serde(default, skip_serializing_if = "SharedMap::is_empty")]
    pub erasures: SharedMap<Arc<str>, Erasure>,
    #[serde(default, skip_serializing_if = "Retention::is_empty")]
    pub retention: Retention,
    #[serde(default, skip_serializing_if = "attachments::Attachments::is_empty")]
    pub attachments: attachments::Attachments,
    pub counters: Counters,
    #[serde(skip)]
    pub changes: Changes,
    #[serde(skip)]
    pub current_work: CurrentWork,
    /// Indexes of the newest entries that an operator skipped.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub skipped_entries: BTreeSet<u64>,

    /// Index of the newest entry that changed the declared resources or which flows are enabled.
    pub declared_index: u64,
    /// As `declared_index`, without changes of people alone. Not stored, so it can be higher after a restart; `apply` never reads it.
    #[serde(skip)]
    pub(crate) configured_index: u64,
    /// As `configured_index`, also without changes of badges.
    #[serde(skip)]
    pub equipment_index: u64,
    /// Items relayed between this group and others.
    #[serde(default, skip_serializing_if = "RelayState::is_empty")]
    pub relay: RelayState,
    /// In a site group: what it has mirrored from the mesh group, and the offline lease.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mesh_mirror: Option<MeshMirror>,
    /// The events that flows of other groups listen to. Derived from `plans`, not stored.
    #[serde(skip)]
    pub remote_flows: Arc<Vec<RemoteFlow>>,
}

fn is_zero<N: Default + PartialEq>(number: &N) -> bool {
    *number == N::default()
}

impl State {
    pub fn new(group: GroupId) -> Self {
        Self {
            group,
            semantics: semantics::BASELINE,
            applied: 0,
            clock: Timestamp::default(),
            civil_clock: CivilClock::default(),
            nodes: BTreeMap::new(),
            supported_semantics: BTreeMap::new(),
            roster: Roster::default(),
            incarnation: 0,
            switch_point: None,
            flows: BTreeMap::new(),
            removed_flows: VecDeque::new(),
            declined_versions: BTreeMap::new(),
            settings: BTreeMap::new(),
            plans: BTreeMap::new(),
            current_flows: BTreeSet::new(),
            interests: Arc::default(),
            index: Index::default(),
            profiles: BTreeMap::new(),
            devices: SharedMap::new(),
            areas: SharedMap::new(),
            people: DeclaredPeople::default(),
            provenance: Provenance::default(),
            access_rules: AccessRules::default(),
            clients: BTreeMap::new(),
            sites: BTreeMap::new(),
            organisation: None,
            secrets: Secrets::default(),
            roles: BTreeMap::new(),
            rotas: BTreeMap::new(),
            visit_kinds: BTreeMap::new(),
            policies: BTreeMap::new(),
            pending_changes: BTreeMap::new(),
            staged_deploys: BTreeMap::new(),
            identity: Identity::default(),
            webhooks: BTreeMap::new(),
            printers: BTreeMap::new(),
            connectors: BTreeMap::new(),
            connections: BTreeMap::new(),
            feeds: BTreeMap::new(),
            connection_alarms: Vec::new(),
            raised_problems: BTreeMap::new(),
            pools: BTreeMap::new(),
            registers: BTreeMap::new(),
            entries: OpenEntries::default(),
            instances: SharedMap::new(),
            effects: BTreeMap::new(),
            calls: CallState::default(),
            timers: SharedSet::new(),
            work_items: BTreeMap::new(),
            approval_uses: ApprovalUses::default(),
            visits: VisitMap::default(),
            ended_visits: EndedVisits::default(),
            visit_waits: BTreeMap::new(),
            lost_visits: BTreeSet::new(),
            watch_list: BTreeMap::new(),
            roll_call: RollCall::default(),
            credentials: SharedMap::new(),
            grants: SharedMap::new(),
            badges: Badges::default(),
            device_commands: DeviceCommandState::default(),
            door_modes: DoorModeState::default(),
            site_lockdowns: BTreeMap::new(),
            emergency_plans: BTreeMap::new(),
            emergencies: emergency::EmergencyState::default(),
            presence: SharedMap::new(),
            presence_full_at: None,
            anti_passback: AntiPassbackState::default(),
            admissions: Admissions::default(),
            blocks: Blocks::default(),
            revocations: Revocations::default(),
            interlock: InterlockState::default(),
            door_control: DoorControlState::default(),
            ledgers: BTreeMap::new(),
            watched_readings: BTreeMap::new(),
            monitors: SharedMap::new(),
            monitor_states: SharedMap::new(),
            ready: Vec::new(),
            listeners: BTreeMap::new(),
            partial_matches: BTreeMap::new(),
            early_events: Vec::new(),
            dedupe_entries: SharedMap::new(),
            outbox: Outbox::default(),
            audit: AuditChain::default(),
            erasures: SharedMap::new(),
            retention: Retention::default(),
            attachments: attachments::Attachments::default(),
            counters: Counters::default(),
            changes: Changes::default(),
            current_work: CurrentWork::default(),
            skipped_entries: BTreeSet::new(),
            declared_index: 0,
            configured_index: 0,
            equipment_index: 0,
            relay: RelayState::default(),
            mesh_mirror: None,
            remote_flows: Arc::default(),
        }
    }

    /// Rebuilds everything that is derived from the stored state, after a snapshot was read. `supported`: see [`Self::check_supported`].
    pub fn rebuild_plans(&mut self, supported: u32) -> Result<(), String> {
        self.plans = self.flows.iter().filter_map(|(key, flow)| Some((key.clone(), Plan::compile_shared(&flow.document).ok()?))).collect();
        self.check_supported(supported)?;
        self.index = Index::build(self);
        self.changes = Changes::all_at(self.applied);
        self.configured_index = self.declared_index;
        self.equipment_index = self.declared_index;
        self.refresh_flows();
        Ok(())
    }

    /// The behaviour that is in force in this group.
    pub fn rules(&self) -> Rules {
        Rules::of_version(self.semantics)
    }

    /// Whether a build that supports semantics up to `supported` can apply further entries. If not, the replica must stop: it would
    /// reach another state than the others.
    pub fn check_supported(&self, supported: u32) -> Result<(), String> {
        if self.semantics > supported {
            return Err(format!(
                "the mesh uses semantics version {}, this build supports versions up to {supported}; install the version of Spalla that the other gateways run",
                self.semantics
            ));
        }
        if self.plans.len() < self.flows.len() {
            let key = self.flows.keys().find(|key| !self.plans.contains_key(key)).map(ToString::to_string).unwrap_or_default();
            return Err(format!(
                "this build cannot run the deployed flow {key}; install the version of Spalla that the other gateways run"
            ));
        }
        Ok(())
    }

    pub(crate) fn remove_expired_early_events(&mut self, now: Timestamp) {
        let before = self.early_events.len();
        self.early_events.retain(|early| now < early.expires_at);
        self.counters.dropped_events += (before - self.early_events.len()) as u64;
    }

    // Other crates use these three functions instead of `envelope` and `clone`: generic and inlined code for all the types in a state would be
    // compiled again in each crate.

    /// Encodes the state for a snapshot.
    pub fn to_bytes(&self) -> Vec<u8> {
        envelope::encode(self)
    }

    /// Decodes a snapshot. [`Self::rebuild_plans`] must follow before an entry is applied.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, DecodeError> {
        envelope::decode(bytes)
    }

    /// A copy of the state as it is now. It shares with the original each collection that grows with a company, see [`shared_map`].
    pub fn snapshot(&self) -> Self {
        self.clone()
    }

    /// The change that a work item belongs to, with its id.
    pub fn change_of(&self, item: &WorkItemId) -> Option<(&Arc<str>, &PendingChange)> {
        self.pending_changes.iter().find(|(_, change)| change.work_items.contains(item))
    }

    /// The newest version of a connector.
    pub fn connector(&self, name: &str) -> Option<&Arc<Connector>> {
        self.connectors.get(name)?.last_key_value().map(|(_, connector)| connector)
    }

    /// Declares a version of a connector, and removes earlier ones that no open call uses.
    pub(crate) fn add_connector(&mut self, connector: &Connector) {
        let uses = |version: &u32| {
            self.effects.values().any(|effect| {
                matches!(&effect.request, Request::Connection(request) if request.connector == connector.name && request.version == *version)
            })
        };
        let versions = self.connectors.entry(connector.name.clone()).or_default();
        versions.retain(|version, _| uses(version));
        versions.insert(connector.version, Arc::new(connector.clone()));
    }

    /// When the next timer is due. The leader then proposes `TimersDue`.
    pub fn next_due(&self) -> Option<Timestamp> {
        self.next_timer().map(|timer| timer.due_in_log(self.civil_clock))
    }

    /// That is the first one, unless the log is ahead of the time of day.
    pub(crate) fn next_timer(&self) -> Option<&Timer> {
        let mut next: Option<(Timestamp, &Timer)> = None;
        for timer in &self.timers {
            if next.is_some_and(|(earliest, _)| earliest <= timer.due) {
                break;
            }
            let due = timer.due_in_log(self.civil_clock);
            if next.is_none_or(|(earliest, _)| due < earliest) {
                next = Some((due, timer));
            }
        }
        next.map(|(_, timer)| timer)
    }

    /// The time of day of the newest entry. It can go back.
    pub fn time_of_day(&self) -> Timestamp {
        self.time_of_day_at(self.clock)
    }

    pub fn time_of_day_at(&self, log_time: Timestamp) -> Timestamp {
        self.civil_clock.time_of_day(log_time)
    }

    /// The time of day of an event. A current event has the time of the log, and one that a device has stored has its date already.
    pub fn date_of_event(&self, time: Timestamp) -> Timestamp {
        if time <= self.time_of_day() { time } else { self.time_of_day_at(time) }
    }

    /// SHA-256 of the encoded state, lower-case hex: equal on replicas that have applied the same log.
    pub fn digest(&self) -> String {
        use sha2::{Digest, Sha256};
        let mut hash = Sha256::new();
        hash.update(self.to_bytes());
        hex::encode(hash.finalize())
    }

    /// Whether `owner` is still waiting for its result: its token has the same generation.
    pub fn is_waiting(&self, owner: &Owner) -> bool {
        match owner {
            Owner::Token { instance, token, generation } | Owner::GroupMember { instance, token, generation, .. } => {
                self.instances.get(instance).is_some_and(|instance| instance.token_generation(*token) == Some(*generation))
            }
            Owner::RemoteToken { .. } | Owner::Door { .. } | Owner::Detached => true,
        }
    }
}
