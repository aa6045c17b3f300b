//! When the people who have left are deleted. The leader proposes an ordinary deletion for each; `apply` does not use this module.

use crate::state::State;
use crate::state::block::Revoked;
use crate::state::pending_change::Change;
use crate::state::provenance::{self, Source};
use spalla_shared::id::PersonId;
use spalla_shared::resource::Resource;
use spalla_shared::time::{DAY_MS, Timestamp};
use std::sync::Arc;

/// Why a leaver is kept although they could be deleted by hand.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Obstacle {
    /// The identity provider has them as active. It would declare them again, possibly under another id.
    Provider,
    /// A deletion takes them out of the rule, which must still hold after a rehire.
    Denial,
    /// Their page names the buildings that still admit them.
    Unconfirmed,
    WaitingChange,
}

/// Whether the person is to be deleted. As any deletion, it can still be refused because something refers to them.
pub fn is_expired(state: &State, id: &PersonId, now: Timestamp) -> bool {
    due_at(state, id).is_some_and(|due| due <= state.time_of_day_at(now)) && obstacle(state, id).is_none()
}

/// The end of the retention period. `None`: there is no period, or no deactivation with a date.
pub fn due_at(state: &State, id: &str) -> Option<Timestamp> {
    let (days, sources) = (state.leavers_kept_days()?, state.provenance.people.get(id)?);
    let left_at = sources.departures.iter().filter_map(|departure| departure.at).min()?;
    // Otherwise a nightly list would cause a deletion each night, and a rehire could be deleted before their reactivation.
    Some(left_at.max(sources.redeclared_at.unwrap_or(left_at)).plus(u64::from(days) * DAY_MS))
}

pub fn obstacle(state: &State, id: &PersonId) -> Option<Obstacle> {
    let is_denial = |name: &Arc<str>| state.access_rules.rules.get(name).is_some_and(|rule| rule.deny);
    if provenance::is_from_scim(state, id) && provenance::departures(state, id).iter().all(|departure| departure.source != Source::Scim) {
        Some(Obstacle::Provider)
    } else if state.index.rules.rules_naming(id).iter().any(is_denial) {
        Some(Obstacle::Denial)
    } else if state.revocations.unconfirmed.contains_key(&Revoked::Person(id.clone())) {
        Some(Obstacle::Unconfirmed)
    } else {
        state.pending_changes.values().any(|pending| changes(&pending.change, id)).then_some(Obstacle::WaitingChange)
    }
}

fn changes(change: &Change, id: &PersonId) -> bool {
    match change {
        Change::Person(change) => change.edits.iter().any(|edit| edit.id == *id),
        Change::Resources(resources) => resources.iter().any(|resource| matches!(resource, Resource::Person(person) if person.id == *id)),
        Change::Flow { .. } | Change::Deletion(_) | Change::Members(_) | Change::Token(_) => false,
    }
}
