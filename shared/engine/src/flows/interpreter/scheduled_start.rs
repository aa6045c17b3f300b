//! Starts flows by their schedule: when a timer is due, or when events match.

use super::evaluate::event_value;
use super::{Interpreter, NewInstance};
use crate::entry_budget::EntryBudget;
use crate::flows::{restore, schedule};
use crate::state::PartialMatch;
use crate::state::interests::{matches_statically, may_match_without_type};
use crate::state::lineage::Lineage;
use spalla_shared::audit::AuditAction;
use spalla_shared::event::Event;
use spalla_shared::flow::plan::{EventFilter, EventSelection, FlowKey, Plan, Schedule};
use spalla_shared::id::{Actor, InstanceId, SiteId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Incomplete sets of events per flow with `schedule.on.all`. Past the limit, the oldest set is dropped.
pub const PARTIAL_MATCHES_MAX: usize = 100;

impl Interpreter<'_, '_> {
    /// Handles an expired schedule timer: starts the flow and sets the next timer.
    pub fn fire_schedule(&mut self, flow: FlowKey, due: Timestamp) {
        let state = &self.context.state;
        let current = state.current_flows.contains(&flow);
        let plan = state.plans.get(&flow).filter(|plan| current && plan.runs_in(&state.group)).cloned();
        let Some(plan) = plan else { return };
        let due_text = Value::from(state.civil_clock.time_of_day(due).to_rfc3339());
        if let Some(window_ms) = plan.start_within_ms
            && self.context.now.since(due) > window_ms
        {
            let message = "the start is later than `spalla/start-within` allows, and is skipped";
            let data = Value::object([("code", Value::from("too-late")), ("message", Value::from(message)), ("due", due_text)]);
            self.context.audit(Actor::system(), AuditAction::InstanceStartRejected, flow.to_string(), data);
            return schedule::set_timer_within(self.context, &flow, plan.schedule.as_ref(), Some(due), window_ms);
        }
        if !matches!(plan.schedule, Some(Schedule::After { .. })) {
            schedule::set_timer(self.context, &flow, plan.schedule.as_ref(), Some(due));
        }
        let input = if plan.start_within_ms.is_some() { Value::object([("due", due_text)]) } else { Value::empty_object() };
        let lineage = restore::lineage_since(self.context.state, due, Lineage::default());
        if self.start_by_schedule(&flow, input, None, lineage, false).is_none() && matches!(plan.schedule, Some(Schedule::After { .. })) {
            // No instance was started whose end would set the next timer.
            schedule::set_timer(self.context, &flow, plan.schedule.as_ref(), None);
        }
    }

    /// Starts the flows whose `schedule.on` matches with this event. The instances of a late one cannot open doors.
    pub fn start_scheduled(&mut self, event: &Event, is_late: bool) -> Vec<InstanceId> {
        let plans: Vec<(FlowKey, Arc<Plan>)> = schedule::current_plans(self.context.state)
            .filter(|(_, plan)| matches!(plan.schedule, Some(Schedule::On(_))))
            .filter(|(_, plan)| !is_late || (plan.effects.alarm && !plan.life_safety))
            .map(|(key, plan)| (key.clone(), plan.clone()))
            .collect();
        let attributes = event_value(self.context.state, event);
        let mut started = Vec::new();
        for (flow, plan) in plans {
            let Some(Schedule::On(selection)) = &plan.schedule else { continue };
            let Some(events) = self.collect(&flow, selection, &attributes) else { continue };
            self.starts_total += 1;
            let site = self.context.state.site_of_event(&attributes);
            let lineage = Lineage::of_events(self.context.state, &events);
            let input = Value::array(events.iter().map(|event| plan.schedule_read.part_of(event)).collect());
            started.extend(self.start_by_schedule(&flow, input, site, lineage, is_late));
        }
        started
    }

    /// Starts a flow by its schedule. No caller gets a rejection, so it is counted and audited, unless the flow is a singleton that is
    /// running, or is switched off in the building.
    fn start_by_schedule(
        &mut self,
        flow: &FlowKey,
        input: Value,
        site: Option<SiteId>,
        lineage: Lineage,
        late: bool,
    ) -> Option<InstanceId> {
        let new = NewInstance {
            flow: flow.clone(),
            input,
            site,
            by: Actor::system(),
            parent: None,
            depth: 0,
            events_from: None,
            late,
            lineage,
            policy_history: None,
        };
        match self.start_instance(new) {
            Ok(id) => Some(id),
            // A singleton that is already running, or a flow that is switched off, is expected, not a failure.
            Err(rejection) if &*rejection.code == "conflict" => None,
            Err(rejection) => {
                let context = &mut *self.context;
                context.state.counters.rejected += 1;
                let data = Value::object([("code", Value::String(rejection.code)), ("message", Value::String(rejection.message))]);
                context.audit(Actor::system(), AuditAction::InstanceStartRejected, flow.to_string(), data);
                None
            }
        }
    }

    /// Returns the events to start the flow with, once the strategy is satisfied.
    fn collect(&mut self, flow: &FlowKey, selection: &EventSelection, attributes: &Value) -> Option<Vec<Value>> {
        let filters = selection.filters();
        let matching: Vec<usize> = (0..filters.len())
            .filter(|index| {
                filters.get(*index).is_some_and(|filter| matches_statically(Some(self.context.state), &mut self.budget, filter, attributes))
            })
            .collect();
        if !matches!(selection, EventSelection::All(_)) {
            return (!matching.is_empty() || (filters.is_empty() && may_match_without_type(attributes))).then(|| vec![attributes.clone()]);
        }
        let mut sets = self.context.state.partial_matches.remove(flow).unwrap_or_default();
        let mut complete = None;
        for index in matching {
            let Some(filter) = filters.get(index) else { continue };
            let lacks_event = |set: &PartialMatch| set.events.get(index).is_some_and(Option::is_none);
            let found = sets.iter().enumerate().find_map(|(position, set)| {
                if !lacks_event(set) {
                    return None;
                }
                correlate(&mut self.budget, filter, &set.keys, attributes).map(|keys| (position, keys))
            });
            let (position, keys) = match found {
                Some(found) => found,
                None => {
                    let Some(keys) = correlate(&mut self.budget, filter, &BTreeMap::new(), attributes) else { continue };
                    if sets.len() >= PARTIAL_MATCHES_MAX {
                        sets.remove(0);
                    }
                    sets.push(PartialMatch { events: vec![None; filters.len()], keys: BTreeMap::new() });
                    (sets.len() - 1, keys)
                }
            };
            if let Some(set) = sets.get_mut(position) {
                set.keys = keys;
                if let Some(slot) = set.events.get_mut(index) {
                    *slot = Some(attributes.clone());
                }
                if set.events.iter().all(Option::is_some) {
                    complete = Some(sets.remove(position).events.into_iter().flatten().collect());
                }
            }
            // An event counts for one filter only.
            break;
        }
        if !sets.is_empty() {
            self.context.state.partial_matches.insert(flow.clone(), sets);
        }
        complete
    }
}

/// Checks the correlation keys of an event against those of a set. Returns the keys after this event, or `None` if they do not match.
fn correlate(
    budget: &mut EntryBudget,
    filter: &EventFilter,
    keys: &BTreeMap<Arc<str>, Value>,
    attributes: &Value,
) -> Option<BTreeMap<Arc<str>, Value>> {
    let mut known = keys.clone();
    for correlation in &filter.correlate {
        let actual = budget.evaluate(&correlation.from, attributes, &[]).ok().filter(|actual| !actual.is_null())?;
        let expected = match &correlation.expect {
            Some(expect) => budget.evaluate(expect, attributes, &[]).ok(),
            None => known.get(&correlation.key).cloned(),
        };
        if expected.is_some_and(|expected| expected != actual) {
            return None;
        }
        known.insert(correlation.key.clone(), actual);
    }
    Some(known)
}
