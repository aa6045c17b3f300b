//! Finds visits with a journey without reading all that have ended. Derived from the state and never stored.

use super::journey::Journey;
use super::visit::Visit;
use crate::state::State;
use crate::state::shared_map::{SharedMap, SharedSet};
use spalla_shared::id::{CredentialId, InstanceId};
use spalla_shared::names::identity;
use spalla_shared::time::Timestamp;
use std::borrow::Cow;
use std::hash::{DefaultHasher, Hasher};

#[derive(Clone, Debug, Default, PartialEq)]
pub struct VisitIndex {
    /// Those that have not ended.
    open: SharedSet<InstanceId>,
    /// Those that have ended and wait for nothing, by `Visit::over_at`. Also those without a journey.
    settled: SharedSet<(Timestamp, InstanceId)>,
    by_instance: SharedMap<InstanceId, InstanceId>,
    by_pass: SharedMap<CredentialId, InstanceId>,
    /// By the hashes of `name_key`, the identity of the name, and `visitor_id`. No result depends on the hash function.
    by_visitor: SharedSet<(u64, InstanceId)>,
}

fn hash(text: &str) -> u64 {
    let mut hasher = DefaultHasher::new();
    hasher.write(text.as_bytes());
    hasher.finish()
}

fn visitor_keys(id: &InstanceId, visit: &Visit, journey: &Journey) -> [(u64, InstanceId); 3] {
    [hash(&journey.name_key), hash(&identity(&visit.visitor.name)), hash(&journey.visitor_id)].map(|hash| (hash, id.clone()))
}

impl VisitIndex {
    pub fn add(&mut self, id: &InstanceId, visit: &Visit) {
        let is_unconfirmed = visit.journey.as_deref().is_some_and(Journey::is_unconfirmed);
        if visit.state.has_ended() && !visit.is_back() && !is_unconfirmed {
            self.settled.insert((visit.over_at(), id.clone()));
        }
        let Some(journey) = &visit.journey else { return };
        if !visit.state.has_ended() {
            self.open.insert(id.clone());
        }
        self.by_visitor.extend(visitor_keys(id, visit, journey));
        self.by_instance.extend(journey.instance.clone().map(|instance| (instance, id.clone())));
        self.by_pass.extend(visit.credential.as_ref().map(|pass| (CredentialId::new(pass), id.clone())));
    }

    pub fn remove(&mut self, id: &InstanceId, visit: &Visit) {
        self.settled.remove(&(visit.over_at(), id.clone()));
        let Some(journey) = &visit.journey else { return };
        self.open.remove(id);
        visitor_keys(id, visit, journey).iter().for_each(|key| _ = self.by_visitor.remove(key));
        journey.instance.as_ref().map(|instance| self.by_instance.remove(instance));
        visit.credential.as_ref().map(|pass| self.by_pass.remove(&CredentialId::new(pass)));
    }
}

impl State {
    /// The visits with a journey that have not ended.
    pub fn open_journeys(&self) -> impl Iterator<Item = (&InstanceId, &Visit, &Journey)> {
        self.index.visits.open.iter().filter_map(|id| self.journey(id))
    }

    /// The visits that have ended and wait for nothing, in the order of [`Visit::over_at`].
    pub(crate) fn settled_visits(&self) -> impl Iterator<Item = (&InstanceId, &Visit)> {
        self.index.visits.settled.iter().filter_map(|(_, id)| self.visits.get_key_value(id))
    }

    /// The visits with a journey, also as stubs, that `has_key` accepts, in the order of their ids. It must accept only those whose visitor
    /// has `key` as the id, the `name_key` or the identity of the name.
    pub fn kept_journeys(&self, key: &str, has_key: impl Fn(&Visit, &Journey) -> bool) -> Vec<Cow<'_, Visit>> {
        let whole = self.journeys_with(hash(key)).map(|(id, visit, _)| (id.clone(), Cow::Borrowed(visit)));
        let mut found: Vec<_> =
            whole.chain(self.ended_visits.find(&[key]).into_iter().map(|stub| (stub.id, Cow::Owned(stub.visit)))).collect();
        found.retain(|(_, visit)| visit.journey.as_deref().is_some_and(|journey| has_key(visit, journey)));
        found.sort_by(|(one, _), (other, _)| one.cmp(other));
        found.into_iter().map(|(_, visit)| visit).collect()
    }

    /// [`Self::visit_of_pass`], or its stub.
    pub fn kept_visit_of_pass(&self, credential: &CredentialId) -> Option<Cow<'_, Visit>> {
        let is_own = |visit: &Visit| visit.journey.is_some() && visit.credential.as_deref() == Some(credential.as_str());
        let ended = || self.ended_visits.find(&[credential.as_str()]).into_iter().map(|stub| stub.visit).find(is_own).map(Cow::Owned);
        self.visit_of_pass(credential).map(|(_, visit)| Cow::Borrowed(visit)).or_else(ended)
    }

    /// The visit, or its stub.
    pub fn kept_visit(&self, id: &InstanceId) -> Option<Cow<'_, Visit>> {
        self.visits.get(id).map(Cow::Borrowed).or_else(|| self.ended_visits.get(id).map(|stub| Cow::Owned(stub.visit)))
    }

    /// Those whose visitor has this `name_key`, in the order of their ids.
    pub fn journeys_named(&self, key: &str) -> impl Iterator<Item = (&InstanceId, &Visit, &Journey)> {
        self.journeys_with(hash(key)).filter(move |(.., journey)| *journey.name_key == *key)
    }

    /// Those with this `visitor_id`, in the order of their ids.
    pub fn journeys_of(&self, visitor: &str) -> impl Iterator<Item = (&InstanceId, &Visit, &Journey)> {
        self.journeys_with(hash(visitor)).filter(move |(.., journey)| *journey.visitor_id == *visitor)
    }

    fn journeys_with(&self, hash: u64) -> impl Iterator<Item = (&InstanceId, &Visit, &Journey)> {
        let from = self.index.visits.by_visitor.range((hash, InstanceId::new(""))..);
        from.take_while(move |(other, _)| *other == hash).filter_map(|(_, id)| self.journey(id))
    }

    fn journey(&self, id: &InstanceId) -> Option<(&InstanceId, &Visit, &Journey)> {
        let (id, visit) = self.visits.get_key_value(id)?;
        Some((id, visit, visit.journey.as_deref()?))
    }

    /// The visit that an instance handles, with or without a journey.
    pub fn visit_of_instance(&self, instance: &InstanceId) -> Option<(&InstanceId, &Visit)> {
        self.visits.get_key_value(self.index.visits.by_instance.get(instance).unwrap_or(instance))
    }

    /// The visit with a journey whose pass this is.
    pub fn visit_of_pass(&self, credential: &CredentialId) -> Option<(&InstanceId, &Visit)> {
        self.visits.get_key_value(self.index.visits.by_pass.get(credential)?)
    }
}
