//! A building with the real engine and reconciler, a system in memory, and the paused clock of the test.

use crate::access_systems::records::{Listed, RecordError, RecordPage, RecordStore};
use crate::mesh::secrets::badge_key::Secret;
use crate::provisioning::survey::{Groups, Survey};
use crate::provisioning::{Outside, run};
use async_trait::async_trait;
use parking_lot::{Mutex, MutexGuard};
use spalla_consensus::{Group, Leadership, Member, ProposeError, Receipt, SharedState};
use spalla_engine::command::{FlowSelector, LedgerCommand};
use spalla_engine::declare::validation;
use spalla_engine::provisioning::standing::{Phase, Standing};
use spalla_engine::state::ledger::Holder;
use spalla_engine::state::work_item::WorkItemKind;
use spalla_engine::{Command, Entry, Outcome, Rejection, State};
use spalla_shared::connector::AccessRecord;
use spalla_shared::freshness::Freshness;
use spalla_shared::id::{Actor, GroupId, NodeId, SiteId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use spalla_shared::{resource, semantics};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

/// A Friday. Clocks in Berlin go forward on the Sunday after it.
const START: &str = "2027-03-26T10:00:00+01:00";
pub const CONNECTION: &str = "{ kind: connection, name: lobby, connector: hikvision, parameters: { url: 'http://127.0.0.1' }, \
    secrets: { login: lobby }, access: { ids: { from: 9000, to: 9999 }, levels: { hq/front: '1', hq/lab: '2' }, drift: report } }";
const RESOURCES: &str = "
{ kind: holiday-calendar, name: easter, holidays: [ { date: '2027-03-29' } ] }
{ kind: site, name: hq, time_zone: Europe/Berlin, holiday_calendar: easter }
{ kind: device, id: hq/front, profile: hikvision-door, connection: lobby, parameters: { door: '1' } }
{ kind: device, id: hq/lab, profile: hikvision-door, connection: lobby, parameters: { door: '2' } }
{ kind: access-rule, name: staff, everybody: true, doors: [ hq/front ] }";
pub const ANNA: &str = "{ kind: person, id: anna, name: Anna, cards: [ '11' ] }";
pub const ANNA_LEAVES: &str = "{ kind: person, id: anna, name: Anna, cards: [ '11' ], active: false }";
pub const CODE: &str = "1234567890";

pub struct Building {
    pub site: Arc<Log>,
    pub mesh: Arc<Log>,
    remote: Remote,
}

pub struct Log {
    id: GroupId,
    state: SharedState,
    applied: watch::Sender<u64>,
    pub leadership: watch::Sender<Leadership>,
    pub is_behind: Mutex<bool>,
    started: Instant,
    /// The time of the group at `started`.
    origin: Mutex<Timestamp>,
}

#[derive(Clone, Default)]
struct Remote(Arc<Mutex<System>>);

#[derive(Default)]
pub struct System {
    pub records: BTreeMap<u64, AccessRecord>,
    /// `put 9000`, `remove 9000`.
    pub writes: Vec<String>,
    pub read_count: usize,
    pub is_down: bool,
    /// The next `put` gets no answer, and takes effect after this time.
    pub delay: Option<Duration>,
    /// A delayed `put` gives no access if its record is gone, as with the ready connectors that store people.
    pub needs_record: bool,
    pub ignores_ends: bool,
    pub has_editable_ids: bool,
}

impl Building {
    /// `lines`, here and below: one resource in each.
    pub async fn with(lines: &str) -> Self {
        let building = Self { site: Log::new(GroupId::of_site(&"hq".into())), mesh: Log::new(GroupId::mesh()), remote: Remote::default() };
        building.declare(&format!("{CONNECTION}{RESOURCES}")).await;
        building.declare(lines).await;
        tokio::spawn(run(building.groups(), Arc::new(building.remote.clone())));
        wait(1).await;
        building
    }

    /// Also gives the reconciler a second.
    pub async fn declare(&self, lines: &str) {
        for log in [&self.mesh, &self.site] {
            log.apply(log.deploy(lines).unwrap());
        }
        wait(1).await;
    }

    pub async fn compare(&self, repair: bool) {
        self.request(repair, None).await;
    }

    pub async fn request(&self, repair: bool, deleted: Option<u64>) {
        self.site.apply(Command::Ledger {
            connection: "lobby".into(),
            command: LedgerCommand::Request { repair, deleted, by: Actor::system() },
        });
        wait(2).await;
    }

    /// Lets time pass in which no task runs.
    pub async fn jump_to(&self, at: Timestamp) {
        for log in [&self.mesh, &self.site] {
            let (ahead, mut origin) = (at.since(log.now()), log.origin.lock());
            *origin = origin.plus(ahead);
        }
        wait(1).await;
    }

    pub fn system(&self) -> MutexGuard<'_, System> {
        self.remote.0.lock()
    }

    /// The levels that the system opens for the card at that time, as it is now: `1`, `12`.
    pub fn opens_at(&self, card: &str, at: Timestamp) -> String {
        let is_valid = |record: &&AccessRecord| record.cards.contains(card) && (record.from..record.until).contains(&at);
        self.system().records.values().filter(is_valid).flat_map(|record| record.levels.clone()).collect()
    }

    pub fn opens(&self, card: &str) -> String {
        self.opens_at(card, self.site.now())
    }

    pub fn standing(&self, person: &str) -> Standing {
        Survey::new(&self.groups(), "lobby").unwrap().of(Holder::Person(person.into()))
    }

    pub fn phase(&self, person: &str) -> Phase {
        self.standing(person).phase().unwrap()
    }

    /// The titles of all open tasks.
    pub fn tasks(&self) -> String {
        let title = |kind: &WorkItemKind| if let WorkItemKind::Task { title, .. } = kind { title.to_string() } else { String::new() };
        self.site.state.read().work_items.values().map(|item| title(&item.kind)).collect()
    }

    pub fn groups(&self) -> Groups {
        Groups { site: self.site.clone(), mesh: self.mesh.clone() }
    }
}

impl Log {
    fn new(id: GroupId) -> Arc<Self> {
        let mut state = State::new(id.clone());
        (state.semantics, state.clock) = (semantics::VERSION, time(START));
        let leadership = watch::Sender::new(Leadership { leader: Some(NodeId(1)), is_self: true, term: 1 });
        Arc::new(Self {
            id,
            state: SharedState::new(state),
            applied: watch::Sender::new(0),
            leadership,
            is_behind: Mutex::default(),
            started: Instant::now(),
            origin: time(START).into(),
        })
    }

    pub fn deploy(&self, lines: &str) -> Result<Command, Rejection> {
        let (state, documents) = (self.state.read(), lines.trim().lines().map(str::trim).collect::<Vec<_>>());
        let own = resource::read(&documents.join("\n---\n")).unwrap();
        validation::deploy(&state, [spalla_library::missing(&state, &own)?, own].concat(), Actor::system())
    }

    pub fn apply(&self, command: Command) {
        self.commit(command).reply.unwrap();
    }

    /// Runs a flow that issues a credential with these further arguments, and grants it doors between two local times of the first day.
    pub fn issue(&self, arguments: &str, grants: &[(&str, &str, &str)]) {
        let grant = |(at, (door, from, until)): (usize, &(&str, &str, &str))| {
            let times = format!("from: '2027-03-26T{from}:00+01:00', until: '2027-03-26T{until}:00+01:00'");
            format!(
                "{{ g{at}: {{ call: access.grant, with: {{ credential: '${{ $context.credentialId }}', doors: [ {door} ], {times} }} }} }}"
            )
        };
        let scope = if self.id.site().is_some() { "site" } else { "mesh" };
        let flow = format!(
            "{{ document: {{ dsl: '1.0.3', namespace: test, name: pass, version: '1.0.0', metadata: {{ spalla/scope: {scope} }} }}, do: [ \
             {{ issue: {{ call: credential.issue, with: {{ validUntil: '2027-03-27T00:00:00Z', {arguments} }}, export: {{ as: . }} }} }}, {}, \
             {{ stay: {{ wait: P1D }} }} ] }}",
            grants.iter().enumerate().map(grant).collect::<Vec<_>>().join(", ")
        );
        self.apply(self.deploy(&flow).unwrap());
        let (flow, by) = (FlowSelector { namespace: "test".into(), name: "pass".into(), version: None }, Actor::system());
        self.apply(Command::StartInstance { flow, input: Value::Null, key: "".into(), by, on_behalf_of: None, reach: Default::default() });
        let effect = *self.state.read().effects.keys().next_back().unwrap();
        let credential = self.state.read().credentials.keys().next().unwrap().to_string();
        let drawn = [("credentialId", &*credential), ("codeHash", "hash"), ("codeSeed", "seed")];
        self.apply(Command::EffectDone {
            effect,
            outcome: Outcome::Done { output: Value::object(drawn.map(|(key, text)| (key, Value::from(text)))) },
            node: NodeId(1),
        });
        // No executor runs here, and each grant waits for one.
        let waiting = || self.state.read().effects.keys().next().copied();
        while let Some(effect) = waiting() {
            self.apply(Command::EffectDone { effect, outcome: Outcome::Done { output: Value::Null }, node: NodeId(1) });
        }
    }

    fn commit(&self, command: Command) -> Receipt {
        let entry = Entry { index: self.applied_index() + 1, at: self.now(), command: Command::from_bytes(&command.to_bytes()).unwrap() };
        let reply = spalla_engine::apply(&mut self.state.write(), &entry).reply;
        self.applied.send_replace(entry.index);
        Receipt { index: entry.index, at: entry.at, reply }
    }
}

#[async_trait]
impl Group for Log {
    fn id(&self) -> &GroupId {
        &self.id
    }
    fn node(&self) -> NodeId {
        NodeId(1)
    }
    async fn propose(&self, command: Command) -> Result<Receipt, ProposeError> {
        Ok(self.commit(command))
    }
    fn state(&self) -> &SharedState {
        &self.state
    }
    fn now(&self) -> Timestamp {
        self.origin.lock().plus(self.started.elapsed().as_millis().try_into().unwrap())
    }
    fn applied(&self) -> watch::Receiver<u64> {
        self.applied.subscribe()
    }
    fn leadership(&self) -> watch::Receiver<Leadership> {
        self.leadership.subscribe()
    }
    fn freshness(&self) -> Freshness {
        Freshness { applied: self.applied_index(), leader: Some(NodeId(1)), stale: false, leader_seen_ms: Some(0) }
    }
    fn is_behind(&self) -> bool {
        *self.is_behind.lock()
    }
    fn members(&self) -> Vec<Member> {
        Vec::new()
    }
}

impl Outside for Remote {
    fn open(&self, _: &State, _: &str, _: &SiteId) -> Result<Arc<dyn RecordStore>, String> {
        Ok(Arc::new(self.clone()))
    }
    fn derive(&self, _: Secret, _: &str) -> Option<String> {
        Some(CODE.into())
    }
}

impl Remote {
    async fn reach(&self) -> Result<MutexGuard<'_, System>, RecordError> {
        tokio::time::sleep(Duration::from_millis(20)).await;
        Some(self.0.lock()).filter(|system| !system.is_down).ok_or_else(|| RecordError::Unreachable("it is down".into()))
    }
}

#[async_trait]
impl RecordStore for Remote {
    async fn put(&self, record: &AccessRecord, until: Instant) -> Result<(), RecordError> {
        let delay = self.0.lock().delay.take();
        if let Some(delay) = delay {
            let (remote, record) = (self.clone(), record.clone());
            tokio::spawn(async move {
                tokio::time::sleep(delay).await;
                let mut system = remote.0.lock();
                let cards = if system.needs_record && !system.records.contains_key(&record.id) { Default::default() } else { record.cards };
                system.records.insert(record.id, AccessRecord { cards, ..record });
            });
            tokio::time::sleep_until(until).await;
            return Err(RecordError::Uncertain("no answer".into()));
        }
        let mut system = self.reach().await?;
        if system.records.values().any(|other| other.id != record.id && !other.cards.is_disjoint(&record.cards)) {
            return Err(RecordError::Refused("the card is taken".into()));
        }
        let until = if system.ignores_ends { Timestamp::MAX } else { record.until };
        system.writes.push(format!("put {}", record.id));
        system.records.insert(record.id, AccessRecord { until, ..record.clone() });
        Ok(())
    }

    async fn remove(&self, id: u64, _: Instant) -> Result<(), RecordError> {
        let mut system = self.reach().await?;
        system.writes.push(format!("remove {id}"));
        system.records.remove(&id);
        Ok(())
    }

    async fn read(&self, id: u64, _: Instant) -> Result<Option<AccessRecord>, RecordError> {
        let mut system = self.reach().await?;
        system.read_count += 1;
        Ok(system.records.get(&id).cloned())
    }

    async fn confirm_deletion(&self, _: u64, _: Instant) -> Result<(), RecordError> {
        let is_in_doubt = self.reach().await?.has_editable_ids;
        if is_in_doubt { Err(RecordError::Refused("it may have been renamed".into())) } else { Ok(()) }
    }

    async fn list(&self, page: Option<Value>, _: Instant) -> Result<RecordPage, RecordError> {
        let (system, first) = (self.reach().await?, page.and_then(|page| page.as_i64()).unwrap_or(0));
        let records = system.records.values().skip(first.try_into().unwrap()).take(100);
        let records: Vec<Listed> = records.map(|record| Listed { id: Some(record.id), record: Some(record.clone()) }).collect();
        Ok(RecordPage { next: (records.len() == 100).then_some(Value::Int(first + 100)), records })
    }
}

pub async fn wait(seconds: u64) {
    tokio::time::sleep(Duration::from_secs(seconds)).await;
}

pub fn time(text: &str) -> Timestamp {
    Timestamp::parse_rfc3339(text).unwrap()
}

/// A record that somebody has entered in the system, with the card `7ID`.
pub fn stranger(id: u64) -> (u64, AccessRecord) {
    let (cards, levels) = ([format!("7{id}")].into(), ["1".to_owned()].into());
    (
        id,
        AccessRecord {
            id,
            name: "Stranger".into(),
            is_visitor: false,
            cards,
            pin: None,
            levels,
            from: Timestamp(0),
            until: Timestamp::MAX,
        },
    )
}
