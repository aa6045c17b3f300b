//! The visits of a group. Copies of the state share them: it is copied for each reader and each snapshot.

use super::visit::Visit;
use crate::state::shared_map::SharedMap;
use serde::{Deserialize, Serialize};
use spalla_shared::id::InstanceId;
use std::sync::Arc;

/// Behaves, and is stored, like a map of owned visits.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct VisitMap(SharedMap<InstanceId, Arc<Visit>>);

impl VisitMap {
    pub fn len(&self) -> usize {
        self.0.len()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn contains_key(&self, id: &InstanceId) -> bool {
        self.0.contains_key(id)
    }

    pub fn get(&self, id: &InstanceId) -> Option<&Visit> {
        self.0.get(id).map(Arc::as_ref)
    }

    pub fn get_key_value(&self, id: &InstanceId) -> Option<(&InstanceId, &Visit)> {
        self.0.get_key_value(id).map(|(id, visit)| (id, &**visit))
    }

    #[cfg(test)]
    pub(crate) fn get_mut(&mut self, id: &InstanceId) -> Option<&mut Visit> {
        self.0.get_mut(id).map(Arc::make_mut)
    }

    pub fn iter(&self) -> impl DoubleEndedIterator<Item = (&InstanceId, &Visit)> + Clone {
        self.0.iter().map(|(id, visit)| (id, &**visit))
    }

    /// For readers that keep visits after they have unlocked the state.
    pub fn shared(&self) -> impl Iterator<Item = (&InstanceId, &Arc<Visit>)> {
        self.0.iter()
    }

    /// Applies `change` to each visit. One that it leaves as it is stays shared with the copies of the state.
    pub(crate) fn change_each(&mut self, mut change: impl FnMut(&InstanceId, &mut Visit)) {
        for (id, before) in self.0.clone().iter() {
            let mut visit = Visit::clone(before);
            change(id, &mut visit);
            if visit != **before {
                self.insert(id.clone(), visit);
            }
        }
    }

    pub fn keys(&self) -> impl Iterator<Item = &InstanceId> {
        self.0.keys()
    }

    pub fn values(&self) -> impl Iterator<Item = &Visit> {
        self.0.values().map(Arc::as_ref)
    }

    pub fn insert(&mut self, id: InstanceId, mut visit: Visit) {
        visit.journey.iter_mut().for_each(|journey| journey.steps.shrink_to_fit());
        self.0.insert(id, Arc::new(visit));
    }

    pub(crate) fn remove(&mut self, id: &InstanceId) -> Option<Arc<Visit>> {
        self.0.remove(id)
    }
}

impl std::ops::Index<&InstanceId> for VisitMap {
    type Output = Visit;

    fn index(&self, id: &InstanceId) -> &Visit {
        &self.0[id]
    }
}
