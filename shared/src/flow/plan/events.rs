//! The events that start a flow, or that a `listen` waits for.

use super::FlowKey;
use crate::event::Event;
use crate::expression::Expression;
use crate::value::Value;
use std::sync::Arc;

#[derive(Clone, Debug)]
pub enum EventSelection {
    One(EventFilter),
    All(Vec<EventFilter>),
    /// Without `until`, the first match completes it. An empty list matches every event.
    Any {
        filters: Vec<EventFilter>,
        until: Option<Until>,
    },
}

impl EventSelection {
    /// The filters, without those of `until`.
    pub fn filters(&self) -> &[EventFilter] {
        match self {
            Self::One(filter) => std::slice::from_ref(filter),
            Self::All(filters) | Self::Any { filters, .. } => filters,
        }
    }

    pub fn until_filters(&self) -> &[EventFilter] {
        match self {
            Self::Any { until: Some(Until::Event(until)), .. } => until.filters(),
            _ => &[],
        }
    }
}

#[derive(Clone, Debug)]
pub enum Until {
    Condition(Expression),
    Event(Box<EventSelection>),
}

#[derive(Clone, Debug)]
pub struct EventFilter {
    /// Conditions on attributes of the event. The input of an expression is the attribute.
    pub with: Vec<(Arc<str>, AttributeMatch)>,
    /// `from` is evaluated on the event, `expect` on the input of the waiting task and `$context`. Without `expect`, the first event
    /// determines the value.
    pub correlate: Vec<Correlation>,
    /// Set if the type is `spalla.changed.<property>`.
    pub change: Option<ReadingChange>,
}

impl EventFilter {
    /// The `type` that the filter selects, unless an expression decides it.
    pub fn literal_type(&self) -> Option<&Arc<str>> {
        self.with.iter().find_map(|(name, expected)| match expected {
            AttributeMatch::Equal(Value::String(kind)) if &**name == "type" => Some(kind),
            _ => None,
        })
    }

    /// Whether its first condition is `alarm: true`, so that no other event needs to be compared with it.
    pub fn selects_alarms(&self) -> bool {
        matches!(self.with.first(), Some((name, AttributeMatch::Equal(Value::Bool(true)))) if &**name == Event::ALARM)
    }
}

/// The change of a reading that a filter waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReadingChange {
    /// Source of the expression on the data that must become true; empty: each other value is a change.
    pub condition: Arc<str>,
    /// For a state that must last.
    pub lasted_ms: Option<u64>,
}

impl ReadingChange {
    /// Attributes of the events: they tell apart the events for different filters.
    pub const CONDITION: &str = "condition";
    pub const LASTED_MS: &str = "lastedms";

    pub fn is_reported_by(&self, attributes: &Value) -> bool {
        let lasted_ms = attributes.get(Self::LASTED_MS).and_then(Value::as_i64);
        let is_same = attributes.get(Self::CONDITION).and_then(Value::as_str) == Some(&*self.condition);
        is_same && lasted_ms.and_then(|millis| u64::try_from(millis).ok()) == self.lasted_ms
    }
}

#[derive(Clone, Debug)]
pub struct Correlation {
    pub key: Arc<str>,
    pub from: Expression,
    pub expect: Option<Expression>,
}

#[derive(Clone, Debug)]
pub enum AttributeMatch {
    Equal(Value),
    /// Matches if the expression returns a truthy value for the attribute. `uses_instance`: the expression uses variables of the instance.
    Expression {
        expression: Expression,
        uses_instance: bool,
    },
    /// An expression with `$settings` or `$site` where there is no instance: they are those of the building of the event.
    OfBuilding {
        expression: Expression,
        flow: FlowKey,
    },
}
