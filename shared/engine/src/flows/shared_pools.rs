//! Lets the flows of a building use a pool that belongs to no building. Only the mesh group leases its units, so each has one holder.
//!
//! ```text
//! site: allocate, release, withdrawn call, ended instance -> queue -> mesh group: `pool` -> queue -> the result of the task
//! ```

use super::pool::{self, LeaseSelector};
use crate::core::caller::CallOutcome;
use crate::core::context::ApplyContext;
use crate::core::relay;
use crate::state::State;
use crate::state::effect::Owner;
use crate::state::pool::{PoolRequest, Waiter};
use crate::state::relay::RelayPayload;
use spalla_shared::id::{GroupId, InstanceId};
use std::sync::Arc;

/// Whether this is a site group that must ask the mesh group for the units of the pool.
pub(crate) fn is_elsewhere(state: &State, pool: &str) -> bool {
    let Some(site) = state.group.site() else { return false };
    let is_own = state.pools.get(pool).is_some_and(|known| known.pool.site.as_ref() == Some(&site));
    state.rules().sites_use_pools() && !is_own
}

pub(crate) fn allocate(context: &mut ApplyContext, pool: Arc<str>, waiter: Waiter, is_queued: bool) -> CallOutcome {
    context.state.relay.borrowers.extend(waiter.owner.instance().cloned());
    let owner = remote_owner(context.state, waiter.owner.clone());
    send(context, PoolRequest::Allocate { pool, waiter: Waiter { owner, ..waiter }, is_queued });
    CallOutcome::Waiting("pool")
}

pub(crate) fn release(
    context: &mut ApplyContext,
    owner: Owner,
    pool: Arc<str>,
    holder: Arc<str>,
    unit: Option<Arc<str>>,
    lease: Option<Arc<str>>,
) -> CallOutcome {
    let owner = remote_owner(context.state, owner);
    send(context, PoolRequest::Release { owner, pool, holder, unit, lease });
    CallOutcome::Waiting("pool")
}

/// Waits for no answer: the same call ends access, which a building must be able to do while it is cut off.
pub(crate) fn release_all(context: &mut ApplyContext, holder: &Arc<str>) {
    if !context.state.relay.borrowers.is_empty() {
        send(context, PoolRequest::ReleaseAll { holder: holder.clone() });
    }
}

/// The mesh group may have leased a unit to the task meanwhile, whose result is on its way.
pub(crate) fn withdraw(context: &mut ApplyContext, owner: &Owner) {
    if owner.instance().is_some_and(|instance| context.state.relay.borrowers.contains(instance)) {
        let owner = remote_owner(context.state, owner.clone());
        send(context, PoolRequest::Withdraw { owner });
    }
}

pub(crate) fn instance_ended(context: &mut ApplyContext, instance: &InstanceId) {
    if context.state.relay.borrowers.remove(instance) {
        send(context, PoolRequest::InstanceEnded { instance: instance.clone() });
    }
}

/// In the mesh group.
pub(crate) fn receive(context: &mut ApplyContext, request: &PoolRequest) {
    match request {
        PoolRequest::Allocate { pool, waiter, is_queued } => {
            if let Some(result) = pool::allocate(context, pool, waiter.clone(), *is_queued) {
                pool::answer(context, waiter.owner.clone(), result);
            }
        }
        PoolRequest::Release { owner, pool, holder, unit, lease } => {
            let which = LeaseSelector::of_call(holder, unit.as_deref(), lease.as_deref());
            let is_own = pool::own_pool(context.state, pool).map(drop);
            let result = is_own.map(|()| pool::release_output(pool::release(context, pool, &which)));
            pool::answer(context, owner.clone(), result);
        }
        PoolRequest::ReleaseAll { holder } => _ = pool::release_all(context, &LeaseSelector::Holder { holder, unit: None }),
        PoolRequest::Withdraw { owner } => give_back(context, &|other| other == owner),
        PoolRequest::InstanceEnded { instance: ended } => {
            give_back(context, &|owner| matches!(owner, Owner::RemoteToken { instance, .. } if instance == ended));
        }
    }
}

/// The index has no owners of other groups, so this searches all pools.
fn give_back(context: &mut ApplyContext, is_owner: &dyn Fn(&Owner) -> bool) {
    let names: Vec<Arc<str>> = context.state.pools.keys().cloned().collect();
    for name in &names {
        if let Some(known) = context.state.pools.get_mut(name) {
            known.queue.retain(|waiter| !is_owner(&waiter.owner));
        }
        pool::release(context, name, &LeaseSelector::Owners(is_owner));
        pool::serve_queue(context, name);
    }
}

fn remote_owner(state: &State, owner: Owner) -> Owner {
    match owner {
        Owner::Token { instance, token, generation } => Owner::RemoteToken { group: state.group.clone(), instance, token, generation },
        other => other,
    }
}

fn send(context: &mut ApplyContext, request: PoolRequest) {
    relay::enqueue(context, &GroupId::mesh(), RelayPayload::Pool(Box::new(request)));
}
