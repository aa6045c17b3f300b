//! Test doubles: an in-memory group and a broker that records deliveries.

use super::connection::{Activity, Connections, RemoteGateways, SendRequest};
use crate::devices::mqtt::Sessions;
use async_trait::async_trait;
use parking_lot::Mutex;
use spalla_broker::clock::wall_now;
use spalla_broker::message::Message;
use spalla_broker::server::DeliverError;
use spalla_consensus::{Group, Leadership, Member, ProposeError, Receipt, SharedState};
use spalla_engine::command::Accepted;
use spalla_engine::planner::{self, Attempt};
use spalla_engine::state::{Attachment, DeviceState, Node};
use spalla_engine::{ApplyContext, Command, EffectClass, Entry, Owner, Request, State};
use spalla_shared::device::{AckSpec, Bound, Capability, CapabilityKind, CommandSpec, Condition, Confirm, EventSpec, FailMode, Profile};
use spalla_shared::event::Event;
use spalla_shared::freshness::Freshness;
use spalla_shared::id::{DeviceId, EffectId, GroupId, NodeId, SiteId};
use spalla_shared::resource::Device;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use spalla_systems::http::{Exchange, ExchangeError, HttpClient, LocalCalls};
use spalla_systems::secrets::SecretFolder;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;

pub const NODE: NodeId = NodeId(1);
/// Timeout of test steps: far longer than any step that does not hang.
pub const STEP_TIMEOUT: Duration = Duration::from_secs(60);

/// A group with one voter and no storage. Commands are applied by the real engine.
pub struct LocalGroup {
    id: GroupId,
    state: SharedState,
    applied: watch::Sender<u64>,
    leadership: watch::Sender<Leadership>,
    /// While set, every proposal fails with this error.
    pub failing: Mutex<Option<ProposeError>>,
    /// The replies to this number of proposals are lost, although they are committed.
    pub replies_to_lose: Mutex<u32>,
    /// If set, committed right before the next proposal, as if another client had sent it.
    pub competing: Mutex<Option<Command>>,
    /// The replica has contact with the leader, but is still catching up.
    pub is_behind: Mutex<bool>,
    /// Proposals are committed, but do not reach the state.
    pub defers_apply: Mutex<bool>,
    /// By how much the leader's time is ahead of the wall clock.
    pub lead_ms: Mutex<u64>,
    pub log: Mutex<Vec<Command>>,
    /// The records that history would store.
    pub records: Mutex<Vec<spalla_engine::Record>>,
}

impl LocalGroup {
    /// A group with `devices` of profile `test`, all attached to [`NODE`], which runs with `boot`.
    pub fn new(boot: u64, devices: &[&str]) -> Arc<Self> {
        Self::with_id(GroupId::mesh(), boot, devices)
    }

    pub fn with_id(id: GroupId, boot: u64, devices: &[&str]) -> Arc<Self> {
        let mut state = State::new(id.clone());
        let up = Node { site: SiteId::new("hq"), boot, version: "test".into(), api: None, up_at: Timestamp(0) };
        state.nodes.insert(NODE, up);
        state.profiles.insert("test".into(), Arc::new(profile()));
        for id in devices {
            let device = Device { profile: "test".into(), ..Device::new(DeviceId::new(id)) };
            let attached = Some(Attachment { node: NODE, session: 1, since: Timestamp(0) });
            state.devices.insert(device.id.clone(), DeviceState { device, attached, changed_at: Timestamp(0), outage: None });
        }
        Arc::new(Self {
            id,
            state: SharedState::new(state),
            applied: watch::Sender::new(0),
            leadership: watch::Sender::new(Leadership { leader: Some(NODE), is_self: true, term: 1 }),
            failing: Mutex::default(),
            replies_to_lose: Mutex::default(),
            competing: Mutex::default(),
            is_behind: Mutex::default(),
            defers_apply: Mutex::default(),
            lead_ms: Mutex::default(),
            log: Mutex::default(),
            records: Mutex::default(),
        })
    }

    /// Changes the state as an applied entry would.
    pub fn change<T>(&self, change: impl FnOnce(&mut State) -> T) -> T {
        let mut state = self.state.write();
        state.applied += 1;
        let out = change(&mut state);
        let applied = state.applied;
        drop(state);
        self.applied.send_replace(applied);
        out
    }

    fn commit(&self, mut command: Command) -> Receipt {
        let mut state = self.state.write();
        if planner::is_planned(&state, &command) {
            command = planner::plan(&*state, command, Attempt { at: wall_now(), is_repeated: false, room: usize::MAX }).remove(0);
        }
        state.applied += 1;
        let entry = Entry { index: state.applied, at: wall_now().plus(*self.lead_ms.lock()), command };
        let spalla_engine::ApplyOutput { reply, records, .. } = spalla_engine::apply(&mut state, &entry);
        drop(state);
        self.records.lock().extend(records);
        self.log.lock().push(entry.command.without_plan().clone());
        self.applied.send_replace(entry.index);
        Receipt { index: entry.index, at: entry.at, reply }
    }

    /// Opens an effect.
    pub fn open_effect(&self, class: EffectClass, deadline_ms: u64, request: Request) -> EffectId {
        self.change(|state| {
            let (index, now) = (state.applied, wall_now().max(state.clock));
            ApplyContext::new(state, index, now).open_effect(Owner::Detached, class, now.plus(deadline_ms), request)
        })
    }

    pub fn set_leader(&self, is_self: bool) {
        self.leadership.send_modify(|leadership| leadership.is_self = is_self);
    }

    /// Waits until `select` returns a value for a logged command, and returns that value.
    pub async fn logged<T>(&self, select: impl Fn(&Command) -> Option<T>) -> T {
        let mut applied = self.applied.subscribe();
        let search = async {
            loop {
                applied.borrow_and_update();
                if let Some(found) = self.log.lock().iter().find_map(&select) {
                    return found;
                }
                applied.changed().await.expect("the group is running");
            }
        };
        tokio::time::timeout(STEP_TIMEOUT, search).await.expect("the command was not logged in time")
    }

    /// The events in the log, each with whether it is historical.
    pub fn events(&self) -> Vec<(Event, bool)> {
        let event = |command: &Command| match command {
            Command::Event { event, historical } => Some((event.clone(), *historical)),
            _ => None,
        };
        self.log.lock().iter().filter_map(event).collect()
    }

    pub fn count(&self, matches: impl Fn(&Command) -> bool) -> usize {
        self.log.lock().iter().filter(|command| matches(command)).count()
    }
}

#[async_trait]
impl Group for LocalGroup {
    fn is_loaded(&self) -> bool {
        !self.state.read().nodes.is_empty()
    }

    fn is_behind(&self) -> bool {
        *self.is_behind.lock()
    }

    fn id(&self) -> &GroupId {
        &self.id
    }
    fn node(&self) -> NodeId {
        NODE
    }
    async fn propose(&self, command: Command) -> Result<Receipt, ProposeError> {
        if let Some(error) = self.failing.lock().clone() {
            return Err(error);
        }
        if *self.defers_apply.lock() {
            return Ok(Receipt {
                index: self.applied_index() + 1,
                at: wall_now().plus(*self.lead_ms.lock()),
                reply: Ok(Accepted::Applied),
            });
        }
        let competing = self.competing.lock().take();
        competing.into_iter().for_each(|command| drop(self.commit(command)));
        let receipt = self.commit(command);
        let mut replies_to_lose = self.replies_to_lose.lock();
        if *replies_to_lose > 0 {
            *replies_to_lose -= 1;
            return Err(ProposeError::Unknown);
        }
        Ok(receipt)
    }
    fn state(&self) -> &SharedState {
        &self.state
    }
    fn applied(&self) -> watch::Receiver<u64> {
        self.applied.subscribe()
    }
    fn leadership(&self) -> watch::Receiver<Leadership> {
        self.leadership.subscribe()
    }
    fn freshness(&self) -> Freshness {
        Freshness { applied: *self.applied.borrow(), leader: Some(NODE), stale: false, leader_seen_ms: Some(0) }
    }
    fn members(&self) -> Vec<Member> {
        Vec::new()
    }
}

/// A lock: `unlock` opens it; `lock` secures it and is confirmed by the property `lock`. `impulse` is sent only while `position` is `closed`.
fn profile() -> Profile {
    let command = |class, bound, confirm| CommandSpec { class, expiry_ms: Some(10_000), bound, ack: AckSpec::Done, confirm, only_if: None };
    let seen = Confirm { property: "lock".into(), becomes: Value::from("locked"), within_ms: 200 };
    let opened = Confirm { property: "open".into(), becomes: Value::Bool(true), within_ms: 200 };
    let closed = Condition { property: "position".into(), is: Value::from("closed") };
    let until_lock = Bound::Mode { ended_by: "lock".into() };
    let commands = BTreeMap::from([
        ("unlock".into(), command(EffectClass::Opening, Some(Bound::Device { pulse_ms: 3_000 }), None)),
        ("raise".into(), command(EffectClass::Opening, Some(Bound::Device { pulse_ms: 3_000 }), Some(opened))),
        ("impulse".into(), CommandSpec { only_if: Some(closed), ..command(EffectClass::Opening, Some(until_lock), None) }),
        ("blink".into(), command(EffectClass::Neutral, None, None)),
        ("lock".into(), command(EffectClass::Securing, None, Some(seen))),
    ]);
    let event = |name: &str, alarm| (name.into(), EventSpec { alarm, ..EventSpec::default() });
    let events = BTreeMap::from([event("forced", true), event("presented", false), event("humming", false)]);
    let (kind, fail_mode, state) = (CapabilityKind::Lock, Some(FailMode::Secure), BTreeMap::new());
    let capabilities = vec![Capability { id: "lock".into(), kind, fail_mode, state, events, commands }];
    Profile {
        name: "test".into(),
        version: 1,
        title: "".into(),
        convention: None,
        capabilities,
        driver: None,
        lost_after_ms: None,
        stores_events: None,
        modes: None,
    }
}

/// Records the messages that reach a device.
pub struct FakeBroker {
    delivered: mpsc::UnboundedSender<Message>,
    /// An error, and the number of deliveries that still end with it. After an uncertain one, the message has arrived.
    pub failing: Mutex<Option<(DeliverError, u32)>>,
}

impl FakeBroker {
    pub fn new() -> (Arc<Self>, mpsc::UnboundedReceiver<Message>) {
        let (delivered, receiver) = mpsc::unbounded_channel();
        (Arc::new(Self { delivered, failing: Mutex::default() }), receiver)
    }
}

#[async_trait]
impl Sessions for FakeBroker {
    async fn deliver(&self, _: &DeviceId, message: Message) -> Result<(), DeliverError> {
        let failure = self.failing.lock().as_mut().and_then(|(failure, count)| {
            *count = count.checked_sub(1)?;
            Some(*failure)
        });
        if failure.is_none_or(DeliverError::is_uncertain) {
            let _ = self.delivered.send(message);
        }
        failure.map_or(Ok(()), Err)
    }
}

/// Connections of a gateway that has no other gateways.
pub fn connections(secrets: SecretFolder) -> Connections {
    Connections::new(HttpClient::new(LocalCalls::Allowed), secrets, SiteId::new("hq"), Arc::new(NoGateways))
}

struct NoGateways;

#[async_trait]
impl RemoteGateways for NoGateways {
    async fn send(&self, _: &str, _: SendRequest, _: Instant) -> Result<Exchange, ExchangeError> {
        Err(ExchangeError::Unreachable(spalla_shared::problem::Problem::standard("communication", 503, "there is no other gateway")))
    }
    async fn activity(&self) -> Vec<BTreeMap<Arc<str>, Activity>> {
        Vec::new()
    }
    async fn check(&self, _: NodeId, _: &str) -> Result<(), String> {
        Err("there is no other gateway".into())
    }
    async fn untrusted_certificate(&self, _: NodeId, _: &str) -> Option<spalla_systems::http::ServerCertificate> {
        None
    }
    fn gateways(&self) -> Vec<(NodeId, SiteId)> {
        Vec::new()
    }
}

pub fn no_args() -> Value {
    Value::empty_object()
}
