//! Delivers events to flows: to tokens that listen, and to schedules that start flows.
//! An event that a later `listen` may need is kept for a while as an *early event*.

use super::evaluate::event_value;
use super::{Cursor, Interpreter};
use crate::core::relay::audience;
use crate::entry_budget::EntryBudget;
use crate::flows::{reach, reading_changes};
use crate::state::instance::{Frame, ListenProgress, TaskProgress};
use crate::state::interests::{attribute_matches, matches_statically, may_match_without_type};
use crate::state::lineage::Lineage;
use crate::state::{EarlyEvent, State};
use spalla_shared::event::{CHANGED, DEVICE_EVENTS, Event};
use spalla_shared::flow::plan::{AttributeMatch, EventFilter, FlowKey, Listen, ReadingChange, TaskId, TaskKind};
use spalla_shared::id::InstanceId;
use spalla_shared::small_map::SmallMap;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Number of early events kept, and the total size of their data in bytes. Beyond either limit the oldest are dropped and counted.
pub const EARLY_EVENTS_MAX: usize = 8_192;
pub const EARLY_SIZE_MAX: u64 = 16 << 20;

/// Static matches per filter (those of `until` last), shared by all tokens that wait at the same task: an event for a thousand waiting
/// visitors costs one evaluation, and one comparison per visitor.
type StaticMatches = BTreeMap<(FlowKey, TaskId), Arc<[StaticMatch]>>;

/// The part of matching an event against a filter that does not depend on an instance.
struct StaticMatch {
    matches: bool,
    /// Per correlation: the value of its `from`; null if there is none. `None` if the expression needs variables of an instance.
    from: Vec<Option<Value>>,
}

impl Interpreter<'_, '_> {
    /// Delivers an event to flows. One that is not current wakes waiting tasks, but starts only the flows that bring an alarm to people.
    pub fn deliver_event(&mut self, event: &Event, is_current: bool) {
        let Some(retention_ms) = self.context.state.interests.retention_ms(Some(self.context.state), &mut self.budget, event) else {
            return;
        };
        if self.context.state.group.site().is_some_and(|site| audience::is_for_other_sites(self.context.state, &site, event)) {
            return;
        }
        if is_current && !self.context.state.registers.is_empty() {
            self.host.event_delivered(self.context, event);
        }
        let mut consumed_by = self.offer_to_listeners(event);
        if is_current || (self.context.state.rules().raises_late_alarms() && event.kind.starts_with(DEVICE_EVENTS)) {
            consumed_by.extend(self.start_scheduled(event, !is_current));
        }
        self.consumers.extend(consumed_by.iter().cloned());
        // A task that starts to wait for a lasting state gets it from `offer_lasting_states`.
        if retention_ms > 0 && !event.extensions.contains_key(ReadingChange::LASTED_MS) {
            self.keep_early_event(event, retention_ms, consumed_by);
        }
    }

    fn offer_to_listeners(&mut self, event: &Event) -> BTreeSet<InstanceId> {
        let attributes = event_value(self.context.state, event);
        let listeners = self.candidate_listeners(&event.kind, &attributes);
        let mut cache = StaticMatches::new();
        let mut consumed_by = BTreeSet::new();
        for (id, number, subscription) in listeners {
            if self.offer(&id, number, subscription, &attributes, &mut cache) {
                consumed_by.insert(id);
            }
        }
        consumed_by
    }

    /// Listeners that may accept an event of this type, in delivery order. Listeners with another correlation value are not included.
    fn candidate_listeners(&mut self, kind: &str, attributes: &Value) -> BTreeSet<(InstanceId, u32, u32)> {
        let listeners = &self.context.state.index.listeners;
        let mut found: BTreeSet<_> = listeners.unkeyed(kind).chain(listeners.unkeyed("")).cloned().collect();
        for from in listeners.key_expressions(kind) {
            if let Ok(value) = self.budget.evaluate(&from, attributes, &[]) {
                found.extend(self.context.state.index.listeners.keyed(kind, &from, &value).cloned());
            }
        }
        found
    }

    /// Offers the early events to a token that has just started to listen, in log order.
    pub fn offer_early_events(&mut self, id: &InstanceId, number: u32, subscription: u32) {
        let (now, Some(from)) = (self.context.now, self.instance(id).map(|instance| instance.events_from)) else { return };
        // What a device has observed before a step of an entry began is not about that step.
        let ignores_devices = self.context.state.entries.by_id.contains_key(id);
        let early = std::mem::take(&mut self.context.state.early_events);
        let mut kept = Vec::with_capacity(early.len());
        for mut candidate in early {
            let is_candidate = candidate.index >= from && now < candidate.expires_at && !candidate.consumed_by.contains(id);
            let is_ignored = ignores_devices && candidate.event.source_device().is_some();
            // The type is checked first because it is cheap, and most early events are for other listeners.
            if is_candidate && !is_ignored && self.listens_to(id, number, subscription, &candidate.event.kind) {
                let attributes = event_value(self.context.state, &candidate.event);
                if self.offer(id, number, subscription, &attributes, &mut StaticMatches::new()) {
                    candidate.consumed_by.insert(id.clone());
                }
            }
            kept.push(candidate);
        }
        self.context.state.early_events = kept;
    }

    /// Offers the states that a `listen` waits for and that have lasted long enough already.
    pub fn offer_lasting_states(&mut self, id: &InstanceId, number: u32, subscription: u32, listen: &Listen) {
        for filter in listen.to.filters().iter().chain(listen.to.until_filters()) {
            let property = filter.literal_type().and_then(|kind| kind.strip_prefix(CHANGED));
            let Some((property, change)) = property.zip(filter.change.as_ref()) else { continue };
            for event in reading_changes::lasting_states(self.context, property, change) {
                let attributes = event_value(self.context.state, &event);
                self.offer(id, number, subscription, &attributes, &mut StaticMatches::new());
            }
        }
    }

    fn listens_to(&self, id: &InstanceId, number: u32, subscription: u32, kind: &str) -> bool {
        let entry = (id.clone(), number, subscription);
        [kind, ""].into_iter().any(|kind| self.context.state.listeners.get(kind).is_some_and(|set| set.contains(&entry)))
    }

    fn keep_early_event(&mut self, event: &Event, retention_ms: u64, consumed_by: BTreeSet<InstanceId>) {
        let (now, index) = (self.context.now, self.context.index);
        let state = &mut *self.context.state;
        let size = u32::try_from(event.data.size()).unwrap_or(u32::MAX);
        let is_full = |state: &State| {
            let stored_size: u64 = state.early_events.iter().map(|early| u64::from(early.size)).sum();
            state.early_events.len() >= EARLY_EVENTS_MAX || stored_size + u64::from(size) > EARLY_SIZE_MAX
        };
        if is_full(state) {
            state.remove_expired_early_events(now);
        }
        while is_full(state) && !state.early_events.is_empty() {
            // Removed in batches, because each removal at the front moves all later events.
            let count = state.early_events.len().div_ceil(10);
            state.early_events.drain(..count);
            state.counters.dropped_events += count as u64;
        }
        state.early_events.push(EarlyEvent { event: event.clone(), index, size, consumed_by, expires_at: now.plus(retention_ms) });
    }

    /// Offers an event to one listening task. Returns whether the task accepted it.
    fn offer(&mut self, id: &InstanceId, number: u32, subscription: u32, attributes: &Value, cache: &mut StaticMatches) -> bool {
        // A separate reference, so that the instance does not change while filters are evaluated.
        let Some(instance) = self.context.state.instances.get(id).cloned() else { return false };
        let Some(plan) = self.context.state.plans.get(&instance.flow).cloned() else { return false };
        let Some(token) = instance.tokens.get(&number) else { return false };
        let frame_index = token.frames.iter().position(|frame| {
            frame
                .task()
                .is_some_and(|frame| matches!(&frame.progress, TaskProgress::Listen(listening) if listening.subscription == subscription))
        });
        let Some((frame_index, frame)) = frame_index.and_then(|frame_index| Some((frame_index, token.frames.get(frame_index)?.task()?)))
        else {
            return false;
        };
        let TaskProgress::Listen(listening) = &frame.progress else { return false };
        let Some(TaskKind::Listen(listen)) = plan.task(frame.task).map(|task| &task.kind) else { return false };
        if listening.closed {
            return false;
        }
        let task = frame.task;
        let key = (instance.flow.clone(), task);
        let until_filters = listen.to.until_filters();
        let static_matches = cache.get(&key).cloned().unwrap_or_else(|| {
            let filters = listen.to.filters().iter().chain(until_filters);
            filters.map(|filter| evaluate_static_match(self.context.state, &mut self.budget, filter, attributes)).collect()
        });
        cache.insert(key, static_matches.clone());
        let accepts_any = listen.to.filters().is_empty() && may_match_without_type(attributes);
        let filters = listen.to.filters().iter().chain(until_filters);
        let possible = |(filter, found): (&EventFilter, &StaticMatch)| found.may_match(filter, &listening.keys);
        if !accepts_any && !filters.zip(static_matches.iter()).any(possible) {
            return false;
        }
        let lineage = Lineage::of_events(self.context.state, std::slice::from_ref(attributes));
        if !reach::is_offered(self.context.state, id, &plan, &lineage.reach) {
            return false;
        }
        let listening = (**listening).clone();
        let mut scope = Cursor { id: id.clone(), number, token: (**token).clone(), plan: plan.clone() };
        scope.token.frames.truncate(frame_index.saturating_add(1));
        // Released before the instance is modified; otherwise the modification would copy it.
        drop(instance);
        let (own_matches, until_matches) = static_matches.split_at(listen.to.filters().len().min(static_matches.len()));
        let candidates = Candidates { filters: until_filters, static_matches: until_matches, matched: &listening.until_matched };
        if let Some((index, keys)) = self.first_match(&scope, &candidates, &listening.keys, attributes) {
            reach::event_received(self.context.state, id, task, &lineage);
            return self.receive_until_event(id, number, frame_index, &listen.to, index, keys);
        }
        let candidates = Candidates { filters: listen.to.filters(), static_matches: own_matches, matched: &listening.matched };
        let (index, keys) = match self.first_match(&scope, &candidates, &listening.keys, attributes) {
            Some((index, keys)) => (Some(index), keys),
            None if accepts_any => (None, listening.keys.clone()),
            None => return false,
        };
        reach::event_received(self.context.state, id, task, &lineage);
        self.receive_event(id, number, frame_index, listen, index, keys, attributes)
    }

    /// The first filter that matches the event, with the correlation keys that the event fixes.
    fn first_match(
        &mut self,
        scope: &Cursor,
        candidates: &Candidates,
        keys: &SmallMap<Arc<str>, Value>,
        attributes: &Value,
    ) -> Option<(usize, SmallMap<Arc<str>, Value>)> {
        for (index, filter) in candidates.filters.iter().enumerate() {
            let possible = candidates.static_matches.get(index).is_some_and(|found| found.may_match(filter, keys));
            if !possible || candidates.matched.get(index).copied().unwrap_or(false) {
                continue;
            }
            if !self.matches_instance(scope, filter, attributes) {
                continue;
            }
            if let Some(fixed) = self.correlate(scope, filter, keys, attributes) {
                return Some((index, fixed));
            }
        }
        None
    }

    fn matches_instance(&mut self, scope: &Cursor, filter: &EventFilter, attributes: &Value) -> bool {
        filter.with.iter().all(|(name, expected)| match expected {
            AttributeMatch::Expression { expression, uses_instance: true } => {
                let actual = attributes.get(name).unwrap_or(&Value::Null);
                self.evaluate(scope, expression, actual, &[]).is_ok_and(|given| attribute_matches(&given, actual))
            }
            _ => true,
        })
    }

    /// `keys` with the values that the event adds. `None` if a correlation has no value, or a value other than its key requires.
    fn correlate(
        &mut self,
        scope: &Cursor,
        filter: &EventFilter,
        keys: &SmallMap<Arc<str>, Value>,
        attributes: &Value,
    ) -> Option<SmallMap<Arc<str>, Value>> {
        let mut fixed = keys.clone();
        for correlation in &filter.correlate {
            let actual = self.evaluate(scope, &correlation.from, attributes, &[]).ok().filter(|actual| !actual.is_null())?;
            match fixed.get(&correlation.key) {
                Some(expected) if *expected == actual => {}
                Some(_) => return None,
                None => {
                    fixed.insert(correlation.key.clone(), actual);
                }
            }
        }
        Some(fixed)
    }

    /// Removes the subscription of a `listen` task from the indexes.
    pub fn unsubscribe(&mut self, id: &InstanceId, number: u32, listen: &Listen, listening: &ListenProgress) {
        let entry = (id.clone(), number, listening.subscription);
        self.context.state.index.listeners.remove(&entry, listen, listening);
        for kind in &listening.types {
            if let Some(set) = self.context.state.listeners.get_mut(kind) {
                set.remove(&entry);
                if set.is_empty() {
                    self.context.state.listeners.remove(kind);
                }
            }
        }
    }

    /// The `listen` task at index `frame_index` of a token's stack.
    pub fn listening_mut(&mut self, id: &InstanceId, number: u32, frame_index: usize) -> Option<&mut ListenProgress> {
        let token = self.instance_mut(id)?.tokens.get_mut(&number)?;
        match &mut token.frames.get_mut(frame_index).and_then(Frame::task_mut)?.progress {
            TaskProgress::Listen(listening) => Some(listening),
            _ => None,
        }
    }
}

struct Candidates<'a> {
    filters: &'a [EventFilter],
    static_matches: &'a [StaticMatch],
    /// Per filter: whether it has its event already.
    matched: &'a [bool],
}

fn evaluate_static_match(state: &State, budget: &mut EntryBudget, filter: &EventFilter, attributes: &Value) -> StaticMatch {
    if !matches_statically(Some(state), budget, filter, attributes) {
        return StaticMatch { matches: false, from: Vec::new() };
    }
    let from = filter.correlate.iter().map(|correlation| {
        let is_static = correlation.from.variables().is_empty();
        is_static.then(|| budget.evaluate(&correlation.from, attributes, &[]).unwrap_or_default())
    });
    StaticMatch { matches: true, from: from.collect() }
}

impl StaticMatch {
    /// False if the filter cannot match the event, given the correlation keys that are fixed.
    fn may_match(&self, filter: &EventFilter, keys: &SmallMap<Arc<str>, Value>) -> bool {
        self.matches
            && filter.correlate.iter().zip(&self.from).all(|(correlation, from)| match from {
                Some(value) => !value.is_null() && keys.get(&correlation.key).is_none_or(|fixed| fixed == value),
                None => true,
            })
    }
}
