//! What keeps a declared person out on every way in: with a pass that a flow has issued to their address, or as a visitor who gives it.
//!
//! The person's rights count on none of these ways.

use super::blocks::{self, REASON_BLOCKED};
use super::rules;
use crate::state::State;
use crate::state::admission::Denial;
use spalla_shared::id::DeviceId;
use spalla_shared::resource::Person;
use spalla_shared::time::Timestamp;
use std::sync::Arc;

pub(crate) const REASON_DENYING_RULE: &str = "denied-by-rule";

pub(crate) enum Restriction {
    Blocked,
    Denied { rule: Arc<str> },
}

/// The first one of any of these people. A denial also holds for somebody who has left.
pub(crate) fn find(state: &State, people: &[&Person], door: &DeviceId, at: Timestamp) -> Option<Restriction> {
    people.iter().find_map(|person| {
        if blocks::find(state, Some(person.id.as_str()), None).is_some() {
            return Some(Restriction::Blocked);
        }
        rules::find_denial(state, person, door, at).map(|rule| Restriction::Denied { rule })
    })
}

impl Restriction {
    pub fn reason(&self) -> &'static str {
        match self {
            Self::Blocked => REASON_BLOCKED,
            Self::Denied { .. } => REASON_DENYING_RULE,
        }
    }
}

impl From<Restriction> for Denial {
    fn from(restriction: Restriction) -> Self {
        let denial = Self::from(restriction.reason());
        match restriction {
            Restriction::Blocked => denial,
            Restriction::Denied { rule } => Self { rule: Some(rule), ..denial },
        }
    }
}
