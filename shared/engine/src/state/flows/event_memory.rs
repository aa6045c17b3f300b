//! What a group remembers of events and requests: to combine them, to deliver them later, and to recognise a repetition.

use serde::{Deserialize, Serialize};
use spalla_shared::event::Event;
use spalla_shared::id::InstanceId;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// A set of events that a `schedule.on.all` has received so far.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PartialMatch {
    /// One per filter; `None` until an event matches it.
    pub events: Vec<Option<Value>>,
    /// Values of the correlation keys, set by the events received so far.
    pub keys: BTreeMap<Arc<str>, Value>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct EarlyEvent {
    pub event: Event,
    /// Index of its log entry: instances that started later do not receive it.
    pub index: u64,
    /// Size of its data, see [`spalla_shared::value::Value::size`].
    pub size: u32,
    /// Instances that have received it: each does so only once.
    pub consumed_by: BTreeSet<InstanceId>,
    pub expires_at: Timestamp,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DedupeEntry {
    pub expires_at: Timestamp,
    /// The instance that a `start` created.
    pub instance: Option<InstanceId>,
}
