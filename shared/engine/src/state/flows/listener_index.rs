//! Index of listening tasks by event type and correlation value. A thousand visitor flows can listen for the same type of event, each for
//! its own credential; the index finds the one that an event is for. Derived from the instances, not stored.

use super::instance::{Frame, Instance, ListenProgress, TaskProgress};
use spalla_shared::expression::Expression;
use spalla_shared::flow::plan::{FlowKey, Listen, Plan, TaskKind};
use spalla_shared::id::InstanceId;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// (instance, token, subscription).
pub type Listener = (InstanceId, u32, u32);

#[derive(Clone, Debug, Default, PartialEq)]
pub struct ListenerIndex {
    /// Listeners without a fixed correlation value, by event type (`""`: any). They are checked for every event of that type.
    unkeyed: BTreeMap<Arc<str>, BTreeSet<Listener>>,
    /// Listeners with a fixed correlation value, by event type and by the expression that extracts the value from an event.
    keyed: BTreeMap<Arc<str>, BTreeMap<Arc<str>, Keyed>>,
}

#[derive(Clone, Debug, PartialEq)]
struct Keyed {
    from: Expression,
    /// The expected value as canonical JSON, and its listener.
    by_value: BTreeSet<(Box<str>, Listener)>,
}

/// An expression on the event and the value that it must return. `None` if the listener must be checked for every event.
type Key = Option<(Expression, Box<str>)>;

impl ListenerIndex {
    pub fn of<'a>(instances: impl Iterator<Item = &'a Arc<Instance>>, plans: &BTreeMap<FlowKey, Arc<Plan>>) -> Self {
        let mut index = Self::default();
        for instance in instances {
            let Some(plan) = plans.get(&instance.flow) else { continue };
            for (number, token) in instance.tokens.iter() {
                for frame in token.frames.iter().filter_map(Frame::task) {
                    if let TaskProgress::Listen(listening) = &frame.progress
                        && let Some(TaskKind::Listen(listen)) = plan.task(frame.task).map(|task| &task.kind)
                    {
                        index.insert(&(instance.id.clone(), *number, listening.subscription), listen, listening);
                    }
                }
            }
        }
        index
    }

    pub fn insert(&mut self, listener: &Listener, listen: &Listen, listening: &ListenProgress) {
        for (kind, key) in keys(listen, listening) {
            match key {
                None => _ = self.unkeyed.entry(kind).or_default().insert(listener.clone()),
                Some((from, value)) => {
                    let of_kind = self.keyed.entry(kind).or_default();
                    let keyed = of_kind.entry(from.source().into()).or_insert_with(|| Keyed { from, by_value: BTreeSet::new() });
                    keyed.by_value.insert((value, listener.clone()));
                }
            }
        }
    }

    pub fn remove(&mut self, listener: &Listener, listen: &Listen, listening: &ListenProgress) {
        for (kind, key) in keys(listen, listening) {
            match key {
                None => {
                    let Some(listeners) = self.unkeyed.get_mut(&kind) else { continue };
                    listeners.remove(listener);
                    if listeners.is_empty() {
                        self.unkeyed.remove(&kind);
                    }
                }
                Some((from, value)) => {
                    let Some(of_kind) = self.keyed.get_mut(&kind) else { continue };
                    let Some(keyed) = of_kind.get_mut(from.source()) else { continue };
                    keyed.by_value.remove(&(value, listener.clone()));
                    if keyed.by_value.is_empty() {
                        of_kind.remove(from.source());
                    }
                    if of_kind.is_empty() {
                        self.keyed.remove(&kind);
                    }
                }
            }
        }
    }

    /// Listeners that must be checked for every event of this type.
    pub fn unkeyed(&self, kind: &str) -> impl Iterator<Item = &Listener> {
        self.unkeyed.get(kind).into_iter().flatten()
    }

    /// The expressions whose values select the other listeners for this type.
    pub fn key_expressions(&self, kind: &str) -> Vec<Expression> {
        self.keyed.get(kind).into_iter().flat_map(BTreeMap::values).map(|keyed| keyed.from.clone()).collect()
    }

    /// Listeners that expect `from` to return `value`.
    pub fn keyed(&self, kind: &str, from: &Expression, value: &Value) -> impl Iterator<Item = &Listener> {
        let keyed = self.keyed.get(kind).and_then(|of_kind| of_kind.get(from.source()));
        let value: Box<str> = value.to_json().into();
        let first = (value.clone(), (InstanceId::from(""), 0, 0));
        let all = keyed.into_iter().flat_map(move |keyed| keyed.by_value.range(first.clone()..));
        all.take_while(move |(of, _)| *of == value).map(|(_, listener)| listener)
    }
}

/// The keys of a listener for each event type. Only values that were fixed when the task started to listen (`expect`) are used, so that the
/// keys never change.
fn keys(listen: &Listen, listening: &ListenProgress) -> Vec<(Arc<str>, Key)> {
    let mut all = Vec::new();
    for kind in &listening.types {
        let filters = listen.to.filters().iter().chain(listen.to.until_filters());
        let of_kind = filters.filter(|filter| filter.literal_type() == Some(kind));
        let keys: Vec<Key> = of_kind
            .map(|filter| {
                let fixed =
                    filter.correlate.iter().find(|correlation| correlation.expect.is_some() && correlation.from.variables().is_empty())?;
                Some((fixed.from.clone(), listening.keys.get(&fixed.key)?.to_json().into()))
            })
            .collect();
        if keys.is_empty() || keys.iter().any(Option::is_none) {
            all.push((kind.clone(), None));
        } else {
            all.extend(keys.into_iter().map(|key| (kind.clone(), key)));
        }
    }
    all
}
