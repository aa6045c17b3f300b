//! Reads the state of a world: held units, executing gateways, assignees and resources that were not released.

use super::setup::OTHER_HOLDER;
use crate::State;
use crate::core::permission;
use crate::state::effect::{Effect, Executor};
use crate::state::pool::PoolState;
use crate::state::work_item::WorkItem;
use spalla_shared::flow::plan::ARRIVAL;
use spalla_shared::id::{NodeId, WorkItemId};
use spalla_shared::recipient;
use spalla_shared::resource::Person;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The open work items, without those about incidents.
pub fn questions(state: &State) -> impl Iterator<Item = &WorkItem> {
    state.work_items.values().filter(|item| !state.is_about_incident(&item.owner))
}

/// Units that instances hold, by pool. Pools without held units are omitted.
pub fn held_units(state: &State) -> BTreeMap<Arc<str>, Vec<Arc<str>>> {
    let of_instances = |pool: &PoolState| -> Vec<Arc<str>> {
        pool.held().filter(|(_, lease)| *lease.holder != *OTHER_HOLDER).map(|(unit, _)| unit.into()).collect()
    };
    let all = state.pools.iter().map(|(name, pool)| (name.clone(), of_instances(pool)));
    all.filter(|(_, units)| !units.is_empty()).collect()
}

/// The gateway that executes an effect; `None` while the device is not connected.
pub fn executing_node(state: &State, effect: &Effect) -> Option<NodeId> {
    match effect.executor(state) {
        Executor::Node(node) => Some(node),
        Executor::Leader => Some(state.nodes.keys().next().copied().unwrap_or(NodeId(1))),
        Executor::Unavailable => None,
    }
}

/// Whether the work item is for this person, active or not.
pub fn is_assignee(state: &State, person: &Person, item: &WorkItem) -> bool {
    let means_person = |to: &Arc<str>| match recipient::role_of(to) {
        Some(role) => permission::holds(state, person, role, state.building_of_work_item(item).as_ref()),
        None => to.strip_prefix("user:") == Some(&*person.id),
    };
    !item.excludes(&person.id) && item.recipients().any(means_person)
}

/// Describes the resources that are still in use. Must be empty after all instances have ended.
pub fn unreleased_resources(state: &State) -> Vec<String> {
    let mut unreleased = Vec::new();
    let mut add = |count: usize, what: &str| {
        if count > 0 {
            unreleased.push(format!("{count} {what}"));
        }
    };
    // Those about doors belong to their mode, which outlasts its flow.
    let is_about_doors = |id: &&WorkItemId| state.door_modes.tasks.values().any(|task| task.item == **id);
    // So does the question about an arrival, which can start a new entry.
    let is_about_arrival = |id: &&WorkItemId| state.entries.questions.get(*id).is_some_and(|question| &*question.function == ARRIVAL);
    add(state.work_items.keys().filter(|id| !is_about_doors(id) && !is_about_arrival(id)).count(), "open work items");
    add(state.grants.len(), "grants");
    add(state.credentials.values().filter(|credential| credential.revoked_at.is_none()).count(), "credentials that are not revoked");
    add(held_units(state).values().map(Vec::len).sum(), "allocated units");
    add(state.pools.values().map(|pool| pool.queue.len()).sum(), "requests in a pool queue");
    add(state.effects.values().filter(|effect| effect.owner.instance().is_some()).count(), "open effects");
    add(state.listeners.len(), "event subscriptions");
    add(state.device_commands.group_calls.len(), "group calls");
    unreleased
}
