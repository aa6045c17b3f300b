//! Readings that flows watch for changes (`spalla.changed.<property>`): which conditions hold, and since when.

use crate::entry_budget::EntryBudget;
use crate::state::State;
use crate::state::interests::matches_attributes;
use serde::{Deserialize, Serialize};
use spalla_shared::event::{CHANGED, Event, TELEMETRY};
use spalla_shared::id::DeviceId;
use spalla_shared::time::Timestamp;
use spalla_shared::value::{Object, Value};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Largest reading that has changes, bytes. Larger ones are documents and not states.
const READING_SIZE_MAX: usize = 1024;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct WatchedReading {
    /// Data of the newest reading after which other conditions held: `{value, previous, …}`.
    pub data: Value,
    pub at: Timestamp,
    /// The conditions that hold, each with the time since when. Their texts are those of [`ReadingChange`](spalla_shared::flow::plan::ReadingChange).
    pub since: BTreeMap<Arc<str>, Timestamp>,
}

/// A condition on a property of a device.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct WatchedCondition {
    pub device: DeviceId,
    pub property: Arc<str>,
    pub condition: Arc<str>,
}

/// What a reading changes.
pub(crate) struct ReadingUpdate {
    pub device: DeviceId,
    pub property: Arc<str>,
    /// Data of the reading, with the previous value.
    pub data: Value,
    /// Conditions that became true, or hold for another value.
    pub started: BTreeSet<Arc<str>>,
    /// Those of them that held for the previous value as well: the flow is new, not the state.
    pub held_before: BTreeSet<Arc<str>>,
    pub ended: BTreeSet<Arc<str>>,
}

impl State {
    /// What the event changes for flows that watch the reading; `None` if it changes nothing or is not a reading.
    pub(crate) fn reading_update(&self, budget: &mut EntryBudget, event: &Event) -> Option<ReadingUpdate> {
        let property = event.kind.strip_prefix(TELEMETRY)?;
        let mut filters = self.interests.changes_of(property).peekable();
        filters.peek()?;
        let device = event.source_device()?;
        let known = self.watched_readings.get(&device).and_then(|readings| readings.get(property));
        if known.is_some_and(|known| event.time < known.at) || event.data.size() > READING_SIZE_MAX {
            return None;
        }
        let known_value = known.and_then(|known| known.data.get("value"));
        let data = with_previous(&event.data, known_value);
        let changed = Event { kind: format!("{CHANGED}{property}").into(), data: data.clone(), ..event.clone() }.to_value();
        let holds: BTreeSet<Arc<str>> = filters
            .filter(|filter| matches_attributes(Some(self), budget, filter, &changed))
            .filter_map(|filter| Some(filter.change.as_ref()?.condition.clone()))
            .collect();
        let held_before = previous_of(&data).map(|previous| {
            let before = Event { kind: format!("{CHANGED}{property}").into(), data: previous, ..event.clone() }.to_value();
            let conditions = self.interests.changes_of(property).filter(|filter| matches_attributes(Some(self), budget, filter, &before));
            conditions.filter_map(|filter| Some(filter.change.as_ref()?.condition.clone()).filter(|text| !text.is_empty())).collect()
        });
        let held_before = held_before.unwrap_or_default();
        let is_new_value = known_value != data.get("value");
        let held = |condition: &Arc<str>| known.is_some_and(|known| known.since.contains_key(condition));
        let started: BTreeSet<_> =
            holds.iter().filter(|condition| !held(condition) || condition.is_empty() && is_new_value).cloned().collect();
        let ended: BTreeSet<_> =
            known.iter().flat_map(|known| known.since.keys()).filter(|condition| !holds.contains(*condition)).cloned().collect();
        (!started.is_empty() || !ended.is_empty()).then(|| ReadingUpdate {
            device,
            property: property.into(),
            data,
            started,
            held_before,
            ended,
        })
    }
}

/// The data as it was with the previous value, if that is known.
fn previous_of(data: &Value) -> Option<Value> {
    let mut fields = Object::clone(data.as_object()?);
    let previous = fields.remove("previous").filter(|previous| !previous.is_null())?;
    fields.insert("value".into(), previous);
    Some(Value::Object(Arc::new(fields)))
}

/// The gateway knows the previous value, unless it has restarted since.
fn with_previous(data: &Value, known: Option<&Value>) -> Value {
    let (Some(fields), Some(known)) = (data.as_object(), known) else { return data.clone() };
    if fields.get("previous").is_some_and(|previous| !previous.is_null()) {
        return data.clone();
    }
    let mut fields = Object::clone(fields);
    fields.insert("previous".into(), known.clone());
    Value::Object(Arc::new(fields))
}
