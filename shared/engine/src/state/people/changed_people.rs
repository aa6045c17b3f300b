//! The people whom the current entry has changed. Collected, so that the consequences cost one pass for all of them. Never stored.

use super::person_change::Field;
use crate::state::State;
use spalla_shared::id::{Actor, PersonId, RoleName};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// By id: the first role of the person, and who has ended their access.
pub type Leavers = BTreeMap<PersonId, (Option<RoleName>, Actor)>;

#[derive(Debug, Default)]
pub struct ChangedPeople {
    /// Their access has not been ended yet.
    pub leavers: Leavers,
    /// The changes that were waiting when the entry first changed a person.
    pub waiting: Vec<Arc<str>>,
    /// By id: the fields that the entry has decided. Empty while no change waits.
    pub fields: BTreeMap<PersonId, BTreeSet<Field>>,
    /// Whom the entry has deactivated or deleted. Empty while no change waits.
    pub ended: BTreeSet<PersonId>,
}

impl ChangedPeople {
    pub fn note(&mut self, state: &State, id: &PersonId, fields: BTreeSet<Field>, is_ended: bool) {
        if self.waiting.is_empty() {
            self.waiting = state.pending_changes.iter().filter(|(_, pending)| !pending.is_in_effect).map(|(id, _)| id.clone()).collect();
        }
        if !self.waiting.is_empty() {
            self.fields.entry(id.clone()).or_default().extend(fields);
            self.ended.extend(is_ended.then(|| id.clone()));
        }
    }
}
