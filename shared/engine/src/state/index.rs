//! Indexes over the state that avoid full scans. Derived from the state and never stored; `State::rebuild_plans` rebuilds them.

use super::State;
use super::access_rules::RuleIndex;
use super::badge::BadgeIndex;
use super::credential::Credential;
use super::effect::Owner;
use super::flows::listener_index::ListenerIndex;
use super::instance::Instance;
use super::shared_map::SharedSet;
use super::visits::visit_index::VisitIndex;
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{CredentialId, DeviceId, EffectId, GrantId, InstanceId, WorkItemId};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Namespace and name, which all versions of a flow share.
type FlowName = (Arc<str>, Arc<str>);

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Index {
    owned: SharedSet<(InstanceId, OwnedItem)>,
    /// Grants by credential.
    grants: SharedSet<(CredentialId, GrantId)>,
    /// Credentials of the kind `card`, by holder.
    cards: SharedSet<(Arc<str>, CredentialId)>,
    /// Entries of `DeviceCommandState::recent` that have waiters.
    shared_commands: BTreeSet<(DeviceId, Arc<str>)>,
    /// Running instances of flows with a `spalla/singleton`, by its value.
    singletons: BTreeMap<FlowName, BTreeMap<Arc<str>, InstanceId>>,
    pub listeners: ListenerIndex,
    pub visits: VisitIndex,
    pub rules: RuleIndex,
    pub badges: BadgeIndex,
}

/// Something that an instance waits for or owns, and that must be withdrawn or released when the instance ends.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum OwnedItem {
    /// An open effect.
    Effect(EffectId),
    /// An open work item.
    WorkItem(WorkItemId),
    /// A place in the queue of a pool.
    QueueEntry {
        pool: Arc<str>,
        owner: Owner,
    },
    Lease {
        pool: Arc<str>,
        /// Its key in `PoolState::leases`.
        key: Arc<str>,
    },
    /// A credential that is not revoked.
    Credential(CredentialId),
    Grant(GrantId),
}

impl Index {
    pub fn build(state: &State) -> Self {
        let mut index = Self::without_visits(state, BadgeIndex::of(&state.people, &state.badges));
        state.visits.iter().for_each(|(id, visit)| index.visits.add(id, visit));
        index
    }

    /// Keeps the cards of people and the visits, which must be up to date: doors would wait while they are indexed again.
    pub(crate) fn rebuild(state: &mut State) {
        let badges = BadgeIndex::with_listed(std::mem::take(&mut state.index.badges.listed), &state.badges);
        state.index = Self { visits: std::mem::take(&mut state.index.visits), ..Self::without_visits(state, badges) };
    }

    fn without_visits(state: &State, badges: BadgeIndex) -> Self {
        let listeners = ListenerIndex::of(state.instances.values(), &state.plans);
        let mut index = Self { listeners, badges, ..Self::default() };
        state.instances.values().for_each(|instance| index.add_instance(instance));
        index.rules = RuleIndex::of(state.access_rules.rules.values().map(AsRef::as_ref), state.areas.values());
        state.effects.values().for_each(|effect| index.add(&effect.owner, OwnedItem::Effect(effect.id)));
        state.work_items.values().for_each(|item| index.add(&item.owner, OwnedItem::WorkItem(item.id.clone())));
        for (pool, pool_state) in &state.pools {
            for (key, lease) in &pool_state.leases {
                index.add(&lease.owner, OwnedItem::Lease { pool: pool.clone(), key: key.clone() });
            }
            for waiter in &pool_state.queue {
                index.add(&waiter.owner, OwnedItem::QueueEntry { pool: pool.clone(), owner: waiter.owner.clone() });
            }
        }
        for credential in state.credentials.values().filter(|credential| credential.revoked_at.is_none()) {
            index.add(&credential.owner, OwnedItem::Credential(credential.id.clone()));
        }
        state.credentials.values().for_each(|credential| index.add_card(credential));
        for grant in state.grants.values() {
            index.add_grant(&grant.owner, &grant.credential, &grant.id);
        }
        for (device, recent) in &state.device_commands.recent {
            for (key, _) in recent.iter().filter(|(_, recent)| !recent.waiters.is_empty()) {
                index.add_shared_command(device, key);
            }
        }
        index
    }

    /// Does nothing if `owner` is not an instance: there is no instance end that would release the item.
    pub fn add(&mut self, owner: &Owner, owned: OwnedItem) {
        if let Some(instance) = owner.instance() {
            self.owned.insert((instance.clone(), owned));
        }
    }

    pub fn remove(&mut self, owner: &Owner, owned: OwnedItem) {
        if let Some(instance) = owner.instance() {
            self.owned.remove(&(instance.clone(), owned));
        }
    }

    /// Everything that `instance` waits for and owns: sorted by kind, and within a kind in the order of the state.
    pub fn items_of(&self, instance: &InstanceId) -> impl Iterator<Item = &OwnedItem> {
        let first = (instance.clone(), OwnedItem::Effect(EffectId { index: 0, ordinal: 0 }));
        self.owned.range(first..).take_while(move |(of, _)| of == instance).map(|(_, owned)| owned)
    }

    /// Open effects of `instance`, oldest first.
    pub fn effects_of(&self, instance: &InstanceId) -> Vec<EffectId> {
        let effect = |owned: &OwnedItem| if let OwnedItem::Effect(effect) = owned { Some(*effect) } else { None };
        self.items_of(instance).map_while(effect).collect()
    }

    pub fn add_grant(&mut self, owner: &Owner, credential: &CredentialId, grant: &GrantId) {
        self.add(owner, OwnedItem::Grant(grant.clone()));
        self.grants.insert((credential.clone(), grant.clone()));
    }

    pub fn remove_grant(&mut self, owner: &Owner, credential: &CredentialId, grant: &GrantId) {
        self.remove(owner, OwnedItem::Grant(grant.clone()));
        self.grants.remove(&(credential.clone(), grant.clone()));
    }

    /// Grants on `credential`.
    pub fn grants_for(&self, credential: &CredentialId) -> impl Iterator<Item = &GrantId> {
        let first = (credential.clone(), GrantId::new(""));
        self.grants.range(first..).take_while(move |(of, _)| of == credential).map(|(_, grant)| grant)
    }

    /// Does nothing for other kinds of credentials.
    pub fn add_card(&mut self, credential: &Credential) {
        self.cards.extend(credential.card_holder().map(|holder| (holder.into(), credential.id.clone())));
    }

    pub fn remove_card(&mut self, credential: &Credential) {
        if let Some(holder) = credential.card_holder() {
            self.cards.remove(&(holder.into(), credential.id.clone()));
        }
    }

    pub fn cards_of(&self, person: &str) -> impl Iterator<Item = &CredentialId> {
        let first = (Arc::<str>::from(person), CredentialId::new(""));
        self.cards.range(first..).take_while(move |(of, _)| **of == *person).map(|(_, id)| id)
    }

    pub fn add_shared_command(&mut self, device: &DeviceId, key: &Arc<str>) {
        self.shared_commands.insert((device.clone(), key.clone()));
    }

    pub fn remove_shared_command(&mut self, device: &DeviceId, key: &Arc<str>) {
        self.shared_commands.remove(&(device.clone(), key.clone()));
    }

    pub fn shared_commands(&self) -> Vec<(DeviceId, Arc<str>)> {
        self.shared_commands.iter().cloned().collect()
    }

    pub fn add_instance(&mut self, instance: &Instance) {
        if let Some(key) = &instance.singleton {
            self.singletons.entry(flow_name(&instance.flow)).or_default().insert(key.clone(), instance.id.clone());
        }
    }

    pub fn remove_instance(&mut self, instance: &Instance) {
        let name = flow_name(&instance.flow);
        if let Some(key) = &instance.singleton
            && let Some(keys) = self.singletons.get_mut(&name)
        {
            keys.remove(key);
            if keys.is_empty() {
                self.singletons.remove(&name);
            }
        }
    }

    /// The running instance of any version of the flow that has this singleton key.
    pub fn singleton_instance(&self, flow: &FlowKey, key: &Arc<str>) -> Option<&InstanceId> {
        self.singletons.get(&flow_name(flow))?.get(key)
    }
}

fn flow_name(flow: &FlowKey) -> FlowName {
    (flow.namespace.clone(), flow.name.clone())
}
