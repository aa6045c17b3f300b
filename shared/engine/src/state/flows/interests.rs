//! Which events the deployed flows listen to, by event type. Uses only the static part of event filters, which does not depend on an
//! instance; `interpreter::correlation` evaluates the rest.

use crate::entry_budget::EntryBudget;
use crate::state::State;
use crate::version_order;
use spalla_shared::event::{CHANGED, Event};
use spalla_shared::flow::dsl::LIFECYCLE_PREFIX;
use spalla_shared::flow::plan::{AttributeMatch, EventFilter, EventSelection, FlowKey, Plan, Schedule, Scope, TaskKind, Until};
use spalla_shared::id::SiteId;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

#[derive(Clone, Debug, Default)]
pub struct Interests {
    by_type: BTreeMap<Arc<str>, Vec<Interest>>,
    any_type: Vec<Interest>,
}

#[derive(Clone, Debug)]
struct Interest {
    filter: EventFilter,
    /// For a `listen`: how long an early event is kept, milliseconds. `None` for a schedule.
    retention_ms: Option<u64>,
}

impl Interests {
    /// Collects the event filters of `plans`. The flag of a plan: whether its schedule is active.
    pub fn from_plans<'a>(plans: impl IntoIterator<Item = (&'a Plan, bool)>) -> Self {
        let mut interests = Self::default();
        for (plan, scheduled) in plans {
            if let Some(Schedule::On(selection)) = &plan.schedule
                && scheduled
            {
                interests.add(selection, None);
            }
            for observer in plan.process.iter().flat_map(|process| &process.observers) {
                for selection in std::iter::once(&observer.signals).chain(&observer.reading) {
                    interests.add(selection, None);
                }
            }
            for task in &plan.tasks {
                if let TaskKind::Listen(listen) = &task.kind {
                    interests.add(&listen.to, Some(plan.event_ttl_ms));
                }
            }
        }
        interests
    }

    fn add(&mut self, selection: &EventSelection, retention_ms: Option<u64>) {
        let filters = selection.filters();
        if filters.is_empty() {
            self.any_type.push(Interest { filter: EventFilter { with: Vec::new(), correlate: Vec::new(), change: None }, retention_ms });
        }
        for filter in filters {
            let interest = Interest { filter: filter.clone(), retention_ms };
            match filter.literal_type().cloned() {
                Some(kind) => self.by_type.entry(kind).or_default().push(interest),
                None => self.any_type.push(interest),
            }
        }
        if let EventSelection::Any { until: Some(Until::Event(until)), .. } = selection {
            self.add(until, retention_ms);
        }
    }

    /// The filters that wait for changes of a property.
    pub(crate) fn changes_of(&self, property: &str) -> impl Iterator<Item = &EventFilter> {
        let of_type = (!self.by_type.is_empty()).then(|| self.by_type.get(&*format!("{CHANGED}{property}"))).flatten();
        of_type.into_iter().flatten().map(|interest| &interest.filter)
    }

    /// Whether a filter may match events of this type.
    pub(crate) fn may_match_type(&self, kind: &str) -> bool {
        self.by_type.contains_key(kind) || self.any_type.iter().any(|interest| !is_lifecycle_event(kind) || names_type(&interest.filter))
    }

    /// How long the event must be kept for a later `listen`, milliseconds. 0 if only schedules match it, `None` if no filter does.
    /// `state`: see [`matches_statically`].
    pub(crate) fn retention_ms(&self, state: Option<&State>, budget: &mut EntryBudget, event: &Event) -> Option<u64> {
        let candidates = self.by_type.get(&event.kind).into_iter().flatten().chain(&self.any_type);
        let mut attributes = None;
        let mut retention_ms: Option<u64> = None;
        for interest in candidates {
            let longer = interest.retention_ms.unwrap_or(0);
            if retention_ms.is_some_and(|known| longer <= known) {
                continue;
            }
            if interest.filter.selects_alarms() && !event.extensions.contains_key(Event::ALARM) {
                continue;
            }
            let attributes = attributes.get_or_insert_with(|| event.to_value());
            if matches_statically(state, budget, &interest.filter, attributes) {
                retention_ms = Some(longer);
            }
        }
        retention_ms
    }
}

/// A flow of another group, and the events that it listens to.
#[derive(Clone, Debug)]
pub struct RemoteFlow {
    plan: Arc<Plan>,
    interests: Interests,
}

impl RemoteFlow {
    pub fn runs_at(&self, site: &SiteId) -> bool {
        self.plan.runs_at(site)
    }

    pub fn needs_event(&self, budget: &mut EntryBudget, event: &Event) -> bool {
        self.interests.retention_ms(None, budget, event).is_some()
    }
}

impl State {
    /// Whether a flow of this group listens to the event. Ingress checks this before it proposes an event.
    pub fn flows_need_event(&self, event: &Event) -> bool {
        let mut budget = EntryBudget::with_reserve(self.rules());
        self.interests.retention_ms(Some(self), &mut budget, event).is_some() || self.reading_update(&mut budget, event).is_some()
    }

    /// Whether a flow that runs at `site` can listen to the event. For the mesh group.
    pub fn site_flows_may_need_event(&self, site: &SiteId, event: &Event) -> bool {
        let mut budget = EntryBudget::with_reserve(self.rules());
        self.remote_flows.iter().any(|flow| flow.runs_at(site) && flow.needs_event(&mut budget, event))
    }

    /// Updates what is derived from the deployed flows. To be called after they changed.
    pub(crate) fn refresh_flows(&mut self) {
        self.current_flows = self.current_versions();
        let is_scheduled = |key: &FlowKey| self.current_flows.contains(key);
        let here = self.plans.iter().filter(|(_, plan)| plan.runs_in(&self.group));
        let interests = Interests::from_plans(here.map(|(key, plan)| (&**plan, is_scheduled(key))));
        let is_remote = |plan: &Plan| self.group.site().is_none() && plan.scope == Scope::Site && !plan.runs_in(&self.group);
        let remote_flow = |(key, plan): (&FlowKey, &Arc<Plan>)| RemoteFlow {
            plan: plan.clone(),
            interests: Interests::from_plans([(&**plan, is_scheduled(key))]),
        };
        let remote_flows = self.plans.iter().filter(|(_, plan)| is_remote(plan)).map(remote_flow).collect();
        (self.interests, self.remote_flows) = (Arc::new(interests), Arc::new(remote_flows));
    }

    /// The newest enabled version of each flow.
    fn current_versions(&self) -> BTreeSet<FlowKey> {
        let mut newest: BTreeMap<(&str, &str), &FlowKey> = BTreeMap::new();
        for (key, _) in self.flows.iter().filter(|(_, flow)| flow.enabled) {
            let latest = newest.entry((&key.namespace, &key.name)).or_insert(key);
            if version_order::order(&latest.version, &key.version).is_lt() {
                *latest = key;
            }
        }
        newest.into_values().cloned().collect()
    }
}

/// Whether `kind` is the type of a lifecycle event.
pub(crate) fn is_lifecycle_event(kind: &str) -> bool {
    kind.starts_with(LIFECYCLE_PREFIX)
}

fn names_type(filter: &EventFilter) -> bool {
    filter.with.iter().any(|(name, _)| &**name == "type")
}

/// Whether a filter without a `type` can match the event. Lifecycle events of flows and tasks are excluded, because a flow would otherwise
/// receive its own, and events of webhooks and connections, because another system must not start every such flow. A filter must name their type.
pub(crate) fn may_match_without_type(attributes: &Value) -> bool {
    let starts_with = |name: &str, prefix: &str| attributes.get(name).and_then(Value::as_str).is_some_and(|text| text.starts_with(prefix));
    !starts_with("type", LIFECYCLE_PREFIX)
        && !starts_with("source", Event::WEBHOOK_SOURCE)
        && !starts_with("source", Event::CONNECTION_SOURCE)
}

/// Evaluates the part of a filter that does not depend on an instance. `attributes`: the event as expressions see it. `state` has the
/// settings; without it, conditions on them count as fulfilled, because the group that runs the flow decides about them.
pub(crate) fn matches_statically(state: Option<&State>, budget: &mut EntryBudget, filter: &EventFilter, attributes: &Value) -> bool {
    if !names_type(filter) && !may_match_without_type(attributes) {
        return false;
    }
    filter.change.as_ref().is_none_or(|change| change.is_reported_by(attributes)) && matches_attributes(state, budget, filter, attributes)
}

/// As [`matches_statically`], without the type of a filter that has none, and without the change that a filter waits for.
pub(crate) fn matches_attributes(state: Option<&State>, budget: &mut EntryBudget, filter: &EventFilter, attributes: &Value) -> bool {
    filter.with.iter().all(|(name, expected)| {
        let actual = attributes.get(name).unwrap_or(&Value::Null);
        match expected {
            AttributeMatch::Equal(expected) => actual == expected,
            AttributeMatch::Expression { uses_instance: true, .. } => true,
            AttributeMatch::OfBuilding { expression, flow } => state.is_none_or(|state| {
                let site = state.site_of_event(attributes);
                let names = expression.variables().iter();
                let variables: Vec<_> =
                    names.filter_map(|name| Some((&**name, state.building_variable(name, flow, site.as_ref())?))).collect();
                budget.evaluate(expression, actual, &variables).is_ok_and(|given| attribute_matches(&given, actual))
            }),
            AttributeMatch::Expression { expression, .. } => {
                budget.evaluate(expression, actual, &[]).is_ok_and(|given| attribute_matches(&given, actual))
            }
        }
    })
}

/// Whether the result of an attribute expression matches: a boolean is the decision itself, any other value must equal the attribute.
pub(crate) fn attribute_matches(given: &Value, actual: &Value) -> bool {
    match given {
        Value::Bool(decision) => *decision,
        other => !other.is_null() && other == actual,
    }
}
