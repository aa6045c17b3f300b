//! The state and the collected outputs while one entry is applied. Every handler of the engine receives it.

pub(crate) mod reactions;

use super::findings::Findings;
use crate::entry_budget::EntryBudget;
use crate::record::{Record, RecordBody};
use crate::state::changed_people::ChangedPeople;
use crate::state::changes::Topic;
use crate::state::effect::{Effect, EffectClass, Owner, Request};
use crate::state::index::OwnedItem;
use crate::state::precedence::Priority;
use crate::state::{State, Timer, TimerKind};
use reactions::Reactions;
use spalla_shared::audit::AuditAction;
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::event::{Event, OwnEvent};
use spalla_shared::id::{Actor, CredentialId, EffectId, InstanceId, derived_u64};
use spalla_shared::problem::Problem;
use spalla_shared::resource::ResourceKind;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::VecDeque;
use std::sync::Arc;

pub struct ApplyContext<'a> {
    pub state: &'a mut State,
    pub index: u64,
    /// The log time of the entry, for deadlines and ages. It never goes back, so it can be ahead of [`Self::time_of_day`].
    pub now: Timestamp,
    pub effects: Vec<Effect>,
    pub records: Vec<Record>,
    /// Results for waiting owners. The interpreter delivers them before the entry ends.
    pub wakeups: VecDeque<(Owner, Result<Value, Problem>)>,
    /// Events that this entry produced (`emit`, lifecycle, access decisions). Flows receive them within the same entry.
    pub events: VecDeque<Event>,
    /// Flows that no longer belong to their visit. The interpreter cancels them before it starts the next ones.
    pub replaced_flows: VecDeque<InstanceId>,
    /// Visits whose flow the interpreter starts before the entry ends.
    pub visits_without_flow: VecDeque<InstanceId>,
    /// Passes whose visit has yet to record who has revoked them.
    pub revoked_passes: VecDeque<(CredentialId, Actor)>,
    pub(crate) people: ChangedPeople,
    pub(crate) findings: Findings,
    /// The entry may have changed the result of a guess about who is the same person.
    pub(crate) outdates_plans: bool,
    /// For the expressions in policies.
    pub(crate) policy_budget: EntryBudget,
    pub(crate) reactions: &'static dyn Reactions,
    ordinal: u32,
}

impl<'a> ApplyContext<'a> {
    pub(crate) fn with_reactions(state: &'a mut State, index: u64, now: Timestamp, reactions: &'static dyn Reactions) -> Self {
        Self {
            state,
            index,
            now,
            effects: Vec::new(),
            records: Vec::new(),
            wakeups: VecDeque::new(),
            events: VecDeque::new(),
            revoked_passes: VecDeque::new(),
            replaced_flows: VecDeque::new(),
            visits_without_flow: VecDeque::new(),
            people: ChangedPeople::default(),
            findings: Findings::Released,
            outdates_plans: false,
            policy_budget: EntryBudget::new(),
            reactions,
            ordinal: 0,
        }
    }

    /// For schedules, validity, visits and records. Unlike `now`, it can go back.
    pub fn time_of_day(&self) -> Timestamp {
        self.state.civil_clock.time_of_day(self.now)
    }

    /// A number that is unique within this entry.
    pub fn next_ordinal(&mut self) -> u32 {
        self.ordinal += 1;
        self.ordinal
    }

    /// An id of 16 hex digits: unique in the mesh, and the same on every replica.
    pub fn new_id(&mut self, purpose: &str) -> String {
        let ordinal = self.next_ordinal();
        format!("{:016x}", derived_u64(&self.state.group, self.index, ordinal, purpose))
    }

    /// Opens an effect: stores it with its deadline timer, and returns it with the outputs of this entry.
    pub fn open_effect(&mut self, owner: Owner, class: EffectClass, deadline: Timestamp, request: Request) -> EffectId {
        self.open_effect_with(owner, class, deadline, request, None)
    }

    /// `priority`: see [`Effect::priority`].
    pub fn open_effect_with(
        &mut self,
        owner: Owner,
        class: EffectClass,
        deadline: Timestamp,
        request: Request,
        priority: Option<Priority>,
    ) -> EffectId {
        let id = EffectId { index: self.index, ordinal: self.next_ordinal() };
        let key = self.state.next_effect_key(id, &owner, class, &request);
        let effect = Effect { id, key, owner, issued_at: self.now, deadline, class, request, attempt: None, priority };
        self.state.timers.insert(Timer { due: deadline, kind: TimerKind::EffectDeadline { effect: id } });
        self.state.index.add(&effect.owner, OwnedItem::Effect(id));
        self.state.effects.insert(id, effect.clone());
        self.effects.push(effect);
        id
    }

    /// Removes an open effect and its deadline timer.
    pub fn close_effect(&mut self, id: EffectId) -> Option<Effect> {
        let effect = self.state.effects.remove(&id)?;
        self.state.index.remove(&effect.owner, OwnedItem::Effect(id));
        self.state.timers.remove(&Timer { due: effect.deadline, kind: TimerKind::EffectDeadline { effect: id } });
        Some(effect)
    }

    /// Queues a result for its owner.
    pub fn wake(&mut self, owner: Owner, result: Result<Value, Problem>) {
        self.wakeups.push_back((owner, result));
    }

    /// Notifies clients that show this topic.
    pub fn changed(&mut self, topic: Topic) {
        self.state.changes.set(topic, self.index);
    }

    pub fn record(&mut self, body: RecordBody) {
        match &body {
            RecordBody::Audit(_) | RecordBody::VisitsEnded { .. } | RecordBody::EntryClosed { .. } => {}
            RecordBody::InstanceStarted { .. } | RecordBody::InstanceEnded { .. } | RecordBody::Task(_) => self.changed(Topic::Instances),
        }
        let ordinal = u32::try_from(self.records.len()).unwrap_or(u32::MAX);
        self.records.push(Record { index: self.index, ordinal, at: self.time_of_day(), body });
    }

    /// An event of this entry, with a new id. `relay::raise` passes it on.
    pub(crate) fn new_event(&mut self, kind: OwnEvent, source: impl Into<Arc<str>>, subject: Option<Arc<str>>, data: Value) -> Event {
        let id = self.new_id("event").into();
        Event { id, source: source.into(), kind: kind.as_str().into(), subject, time: self.now, data, extensions: Default::default() }
    }

    /// Adds an event to the outbox for the cloud, and returns its sequence number there.
    pub fn send_to_cloud(&mut self, class: OutboxClass, event: Event) -> u64 {
        if class == OutboxClass::Alarm {
            self.changed(Topic::Alarms);
        }
        let event = Event { time: self.state.date_of_event(event.time), ..event };
        self.state.outbox.push(class, event, self.now, &self.state.group)
    }

    /// Appends a record to the audit chain, and queues it for the cloud.
    pub fn audit(&mut self, actor: Actor, action: AuditAction, subject: impl AsRef<str>, data: Value) {
        Topic::of_action(action).iter().for_each(|topic| self.changed(*topic));
        let at = self.time_of_day();
        let record = self.state.audit.append(at, actor, action.as_str(), subject.as_ref(), data);
        let event = crate::state::audit::to_event(&record, at, &self.state.group);
        self.send_to_cloud(OutboxClass::Audit, event);
        self.record(RecordBody::Audit(record));
    }

    /// This entry has changed a declaration other than a person. The groups of the sites get a copy, and cards wait for it.
    pub fn configuration_changed(&mut self) {
        self.badges_changed();
        self.state.equipment_index = self.index;
    }

    /// As [`Self::configuration_changed`], if the entry has changed only badges.
    pub(crate) fn badges_changed(&mut self) {
        (self.state.declared_index, self.state.configured_index) = (self.index, self.index);
        self.outdates_plans = true;
    }

    /// Records a change of a resource. A site has the rules and badges of all buildings, but its trail is read by people who may not see
    /// them, so only the trail of the mesh names them.
    pub fn audit_resource(&mut self, actor: Actor, action: AuditAction, (kind, name): (&str, &str), data: Value) {
        let is_of_mesh = [ResourceKind::AccessRule, ResourceKind::Badge].map(ResourceKind::as_str).contains(&kind);
        if is_of_mesh && self.state.rules().audits_rules_in_mesh_only() && self.state.group.site().is_some() {
            return self.changed(Topic::Resources);
        }
        self.audit(actor, action, format!("{kind} {name}"), data);
    }
}
