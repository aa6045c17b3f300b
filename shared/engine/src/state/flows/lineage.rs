//! What an instance takes over from whatever has started it, and passes on to its sub-flows and its events.
//!
//! ```text
//! person or token: the buildings where they may start the flow --.
//! device, timer, feed, webhook: all buildings -------------------+-> instance -> sub-flow, also in another group
//! visit: its building -------------------------------------------'            -> event -> the flows that it starts or wakes
//! ```

use crate::state::State;
use serde::{Deserialize, Serialize};
use spalla_shared::event::Event;
use spalla_shared::flow::plan::TaskId;
use spalla_shared::id::{InstanceId, SiteId};
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Attribute of an event of a flow with a limited reach: its buildings, with `/` between them.
const REACH: &str = "spallareach";
/// Attribute of an event that may have occurred before a restore as well: [`Doubt::origin`], or `true`.
const RESTORED: &str = "spallarestored";

/// The buildings in which a flow may act. The default is all of them, including those of tomorrow.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reach(Option<BTreeSet<SiteId>>);

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Lineage {
    #[serde(default, skip_serializing_if = "Reach::is_unlimited")]
    pub reach: Reach,
    /// Of a sub-flow: the key of the task that has started it. The keys of its calls derive from it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seed: Option<Arc<str>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub doubt: Option<Box<Doubt>>,
}

/// The group has lost the end of its log, in which the instance may have got further.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Doubt {
    /// The instance that the doubt has come from. `None`: this one.
    pub origin: Option<InstanceId>,
    /// Its calls get the keys that they had in the lost log.
    pub has_same_keys: bool,
    /// It has received an event that the lost log cannot have had.
    pub has_new_event: bool,
    /// Tasks whose call a person has decided to make. So the lost log ended before it, and before its later runs.
    pub decided: BTreeSet<TaskId>,
}

impl Reach {
    pub fn of(sites: impl IntoIterator<Item = SiteId>) -> Self {
        Self(Some(sites.into_iter().collect()))
    }

    pub fn is_unlimited(&self) -> bool {
        self.0.is_none()
    }

    pub fn includes(&self, site: &SiteId) -> bool {
        self.0.as_ref().is_none_or(|sites| sites.contains(site))
    }

    /// `None`: all.
    pub fn sites(&self) -> Option<&BTreeSet<SiteId>> {
        self.0.as_ref()
    }

    /// The buildings that both have.
    #[must_use]
    pub fn within(self, other: &Self) -> Self {
        match self.0 {
            Some(sites) => Self::of(sites.into_iter().filter(|site| other.includes(site))),
            None => other.clone(),
        }
    }
}

impl Lineage {
    pub fn with_reach(reach: Reach) -> Self {
        Self { reach, ..Self::default() }
    }

    pub fn is_default(&self) -> bool {
        *self == Self::default()
    }

    pub fn of_event(state: &State, event: &Event) -> Self {
        Self::of_attributes(state, |name| event.extensions.get(name))
    }

    /// Of several events together, as expressions see them.
    pub fn of_events(state: &State, events: &[Value]) -> Self {
        let each = events.iter().map(|event| Self::of_attributes(state, |name| event.get(name)));
        each.fold(Self::default(), |all, one| Self { reach: all.reach.within(&one.reach), seed: None, doubt: all.doubt.or(one.doubt) })
    }

    fn of_attributes<'a>(state: &State, attribute: impl Fn(&str) -> Option<&'a Value>) -> Self {
        if !state.rules().flows_have_reach() && state.calls.restored_at.is_none() {
            return Self::default();
        }
        let sites = attribute(REACH).and_then(Value::as_str).map(|sites| sites.split('/').filter(|site| !site.is_empty()).map(SiteId::new));
        let doubt = attribute(RESTORED).map(|origin| Box::new(Doubt { origin: origin.as_str().map(InstanceId::new), ..Doubt::default() }));
        Self { reach: sites.map(Reach::of).unwrap_or_default(), seed: None, doubt }
    }

    /// Writes it into the event, over whatever a flow has put there. An outside system that sets these attributes only restricts its own event.
    pub fn stamp(&self, event: &mut Event) {
        if let Some(sites) = self.reach.sites() {
            event.extensions.insert(REACH.into(), Value::from(sites.iter().map(SiteId::as_str).collect::<Vec<_>>().join("/")));
        }
        if let Some(doubt) = &self.doubt {
            event
                .extensions
                .insert(RESTORED.into(), doubt.origin.as_ref().map_or(Value::Bool(true), |origin| Value::from(origin.as_str())));
        }
    }
}
