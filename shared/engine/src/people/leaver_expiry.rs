//! Selects the people who left longer ago than the organisation keeps them. The leader proposes an ordinary deletion for each; `apply` does
//! not use this module.

use crate::state::State;
use crate::state::block::Revoked;
use crate::state::pending_change::Change;
use crate::state::provenance::{self, Source};
use crate::state::retention::DAY_MS;
use spalla_shared::resource::Resource;
use spalla_shared::time::Timestamp;
use std::sync::Arc;

/// Whether the person is to be deleted. As any deletion, it can still be refused because something refers to them.
pub fn is_expired(state: &State, id: &Arc<str>, now: Timestamp) -> bool {
    let (Some(days), Some(sources)) = (state.leavers_kept_days(), state.provenance.people.get(id)) else { return false };
    let left_at = sources.departures.iter().filter_map(|departure| departure.at).min();
    // Otherwise a nightly list would cause a deletion each night, and a rehire could be deleted before their reactivation.
    let since = left_at.max(sources.redeclared_at).filter(|_| left_at.is_some());
    since.is_some_and(|at| now.since(at) >= u64::from(days) * DAY_MS) && !must_stay(state, id)
}

fn must_stay(state: &State, id: &Arc<str>) -> bool {
    // The provider would declare them again, possibly under another id.
    let is_active_at_provider =
        provenance::is_from_scim(state, id) && provenance::departures(state, id).iter().all(|departure| departure.source != Source::Scim);
    // A deletion takes them out of the rule, which must still hold after a rehire.
    let is_denied = state.index.rules.rules_naming(id).iter().any(|name| state.access_rules.rules.get(name).is_some_and(|rule| rule.deny));
    // Their page names the buildings that still admit them.
    let is_unconfirmed = state.revocations.unconfirmed.contains_key(&Revoked::Person(id.clone()));
    is_active_at_provider || is_denied || is_unconfirmed || state.pending_changes.values().any(|pending| changes(&pending.change, id))
}

fn changes(change: &Change, id: &Arc<str>) -> bool {
    match change {
        Change::Person(change) => change.edits.iter().any(|edit| edit.id == *id),
        Change::Resources(resources) => resources.iter().any(|resource| matches!(resource, Resource::Person(person) if person.id == *id)),
        Change::Flow { .. } | Change::Deletion(_) | Change::Members(_) | Change::Token(_) => false,
    }
}
