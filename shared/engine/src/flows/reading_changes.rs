//! Turns readings into the events that flows start with or wait for: a condition on a reading became true, or has been true for some time.
//!
//! ```text
//! reading -> a condition that a flow watches became true -> `spalla.changed.<property>`, and timers for flows that want it to last
//!         -> it is no longer true                        -> timers removed
//! timer   -> `spalla.changed.<property>` with `lastedms`
//! ```

use crate::core::context::ApplyContext;
use crate::entry_budget::EntryBudget;
use crate::state::watched_reading::{WatchedCondition, WatchedReading};
use crate::state::{State, Timer, TimerKind};
use spalla_shared::event::{CHANGED, Event};
use spalla_shared::flow::plan::{EventFilter, ReadingChange};
use spalla_shared::id::DeviceId;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Records a reading. Returns an event for each condition that became true. `historical`: the reading is late, so the states that it
/// begins are counted from now on.
pub(crate) fn record(context: &mut ApplyContext, budget: &mut EntryBudget, event: &Event, historical: bool) -> Vec<Event> {
    let Some(update) = context.state.reading_update(budget, event) else { return Vec::new() };
    let began = if historical { context.now } else { event.time.min(context.now) };
    let readings = context.state.watched_readings.entry(update.device.clone()).or_default();
    let known = readings.remove(&update.property);
    let is_first = known.is_none();
    let mut since = known.map(|known| known.since).unwrap_or_default();
    let watched = |condition: &Arc<str>| WatchedCondition {
        device: update.device.clone(),
        property: update.property.clone(),
        condition: condition.clone(),
    };
    for condition in update.ended.iter().chain(&update.started) {
        if let Some(began) = since.remove(condition) {
            let timers = timers_of(context.state, &watched(condition), began);
            timers.iter().for_each(|timer| _ = context.state.timers.remove(timer));
        }
    }
    let mut changes = Vec::new();
    for condition in &update.started {
        since.insert(condition.clone(), began);
        let timers = timers_of(context.state, &watched(condition), began);
        context.state.timers.extend(timers);
        // The first value of all is not another value.
        if !(is_first && condition.is_empty() || update.held_before.contains(condition)) {
            changes.push(change_event(context, &watched(condition), update.data.clone(), event.time, None));
        }
    }
    let reading = WatchedReading { data: update.data, at: event.time, since };
    context.state.watched_readings.entry(update.device).or_default().insert(update.property, reading);
    changes
}

/// The event for a state that has lasted, when its timer is due. `None` if no flow waits for it any more.
pub(crate) fn lasted(context: &mut ApplyContext, watched: &WatchedCondition, due: Timestamp) -> Option<Event> {
    let reading = reading(context.state, watched)?;
    let (began, data) = (*reading.since.get(&watched.condition)?, reading.data.clone());
    let lasted_ms = due.since(began);
    let is_watched = durations(context.state, watched).contains(&lasted_ms);
    is_watched.then(|| change_event(context, watched, data, began, Some(lasted_ms)))
}

/// The events for states that have lasted long enough already, for a task that starts to wait for one.
pub(crate) fn lasting_states(context: &mut ApplyContext, property: &str, change: &ReadingChange) -> Vec<Event> {
    let Some(lasted_ms) = change.lasted_ms else { return Vec::new() };
    let now = context.now;
    let readings = context.state.watched_readings.iter().filter_map(|(device, readings)| Some((device, readings.get(property)?)));
    let has_lasted = |(device, reading): (&DeviceId, &WatchedReading)| {
        let began = reading.since.get(&change.condition).copied().filter(|began| began.plus(lasted_ms) <= now)?;
        let watched = WatchedCondition { device: device.clone(), property: property.into(), condition: change.condition.clone() };
        Some((watched, reading.data.clone(), began))
    };
    let found: Vec<_> = readings.filter_map(has_lasted).collect();
    found.into_iter().map(|(watched, data, began)| change_event(context, &watched, data, began, Some(lasted_ms))).collect()
}

/// Forgets conditions that no flow watches any more, and sets timers for durations that are new. To be called after the flows changed.
pub(crate) fn refresh(context: &mut ApplyContext) {
    let State { watched_readings, interests, .. } = &mut *context.state;
    for readings in watched_readings.values_mut() {
        for (property, reading) in readings.iter_mut() {
            reading.since.retain(|condition, _| interests.changes_of(property).any(|filter| is_change_of(filter, condition)));
        }
        readings.retain(|_, reading| !reading.since.is_empty());
    }
    watched_readings.retain(|_, readings| !readings.is_empty());
    let now = context.now;
    let mut missing = Vec::new();
    for (device, readings) in &context.state.watched_readings {
        for (property, reading) in readings {
            for (condition, began) in &reading.since {
                let watched = WatchedCondition { device: device.clone(), property: property.clone(), condition: condition.clone() };
                missing.extend(timers_of(context.state, &watched, *began).into_iter().filter(|timer| timer.due > now));
            }
        }
    }
    context.state.timers.extend(missing);
}

fn reading<'a>(state: &'a State, watched: &WatchedCondition) -> Option<&'a WatchedReading> {
    state.watched_readings.get(&watched.device)?.get(&watched.property)
}

fn is_change_of(filter: &EventFilter, condition: &str) -> bool {
    filter.change.as_ref().is_some_and(|change| *change.condition == *condition)
}

/// How long flows want the condition to last, milliseconds.
fn durations(state: &State, watched: &WatchedCondition) -> BTreeSet<u64> {
    let filters = state.interests.changes_of(&watched.property).filter(|filter| is_change_of(filter, &watched.condition));
    filters.filter_map(|filter| filter.change.as_ref()?.lasted_ms).collect()
}

fn timers_of(state: &State, watched: &WatchedCondition, began: Timestamp) -> Vec<Timer> {
    let timer = |lasted_ms| Timer { due: began.plus(lasted_ms), kind: TimerKind::ReadingLasted(Box::new(watched.clone())) };
    durations(state, watched).into_iter().map(timer).collect()
}

/// `lasted_ms`: for a state that has lasted, in which case `time` is its beginning.
fn change_event(context: &mut ApplyContext, watched: &WatchedCondition, data: Value, time: Timestamp, lasted_ms: Option<u64>) -> Event {
    let mut fields = data.as_object().cloned().unwrap_or_default();
    let mut extensions = BTreeMap::from([(ReadingChange::CONDITION.into(), Value::String(watched.condition.clone()))]);
    if let Some(lasted_ms) = lasted_ms {
        fields.insert("since".into(), Value::from(time.to_rfc3339()));
        extensions.insert(ReadingChange::LASTED_MS.into(), Value::Int(i64::try_from(lasted_ms).unwrap_or(i64::MAX)));
    }
    Event {
        id: context.new_id("event").into(),
        source: format!("/sites/{}/devices/{}", watched.device.site(), watched.device.name()).into(),
        kind: format!("{CHANGED}{}", watched.property).into(),
        subject: Some(watched.device.as_str().into()),
        time: if lasted_ms.is_some() { context.now } else { time },
        data: Value::Object(Arc::new(fields)),
        extensions,
    }
}
