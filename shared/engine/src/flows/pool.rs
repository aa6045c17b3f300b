//! Pools of exclusive resources: parking spots, docks, rooms. Each unit has at most one lease; requests that cannot be served wait in a
//! queue.
//!
//! The queue is strictly FIFO: a request for two units at its head is not overtaken by a later request for one.

use crate::core::context::ApplyContext;
use crate::core::relay;
use crate::state::State;
use crate::state::effect::Owner;
use crate::state::index::OwnedItem;
use crate::state::lineage::Reach;
use crate::state::pool::{Lease, Waiter};
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, GroupId, InstanceId};
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Waiting requests per pool.
pub const QUEUE_LEN_MAX: usize = 10_000;

/// Selects the leases to release.
pub enum LeaseSelector<'a> {
    Holder { holder: &'a str, unit: Option<&'a str> },
    Lease(&'a str),
    Instance(&'a InstanceId),
    Owner(&'a Owner),
    Owners(&'a dyn Fn(&Owner) -> bool),
}

impl<'a> LeaseSelector<'a> {
    /// For the arguments of `resource.release`.
    pub(crate) fn of_call(holder: &'a str, unit: Option<&'a str>, lease: Option<&'a str>) -> Self {
        lease.map_or(Self::Holder { holder, unit }, Self::Lease)
    }
}

/// Fails unless this group leases the units of the pool. A flow test plays all groups.
pub(crate) fn require_own(state: &State, pool: &str) -> Result<(), Problem> {
    let Some(known) = state.pools.get(pool) else { return Err(Problem::spalla("not-found", 404, format!("there is no pool `{pool}`"))) };
    match &known.pool.site {
        Some(site) if state.group == GroupId::mesh() => {
            let detail = format!("pool `{pool}` belongs to `{site}`; use it in a flow with `spalla/scope: site` that runs there");
            Err(Problem::standard("configuration", 400, detail))
        }
        _ => Ok(()),
    }
}

/// Gives a waiting task its result, also one of another group.
pub(crate) fn answer(context: &mut ApplyContext, owner: Owner, result: Result<Value, Problem>) {
    match owner {
        Owner::RemoteToken { .. } => relay::enqueue_flow_result(context, owner, result, Reach::default(), None),
        _ => context.wake(owner, result),
    }
}

/// Leases `waiter.quantity` units together. If too few are free, the request joins the queue if `queued` (returns `None`), else fails.
pub fn allocate(context: &mut ApplyContext, pool: &str, waiter: Waiter, queued: bool) -> Option<Result<Value, Problem>> {
    if let Err(problem) = require_own(context.state, pool) {
        return Some(Err(problem));
    }
    let state = context.state.pools.get_mut(pool)?;
    let units = state.pool.units.len();
    if waiter.quantity > units {
        return Some(Err(Problem::standard(
            "validation",
            400,
            format!("pool `{pool}` has {units} units, but {} were requested", waiter.quantity),
        )));
    }
    if state.queue.is_empty() {
        let free = state.free_units(&waiter.prefer);
        if free.len() >= waiter.quantity {
            return Some(Ok(lease_units(context, pool, &waiter, &free)));
        }
    }
    let state = context.state.pools.get_mut(pool)?;
    if !queued {
        return Some(Err(Problem::spalla("unavailable", 409, format!("pool `{pool}` has too few free units"))));
    }
    if state.queue.len() >= QUEUE_LEN_MAX {
        return Some(Err(Problem::spalla(
            "limit",
            429,
            format!("the queue of pool `{pool}` is full: {QUEUE_LEN_MAX} requests are waiting"),
        )));
    }
    let owner = waiter.owner.clone();
    let place = OwnedItem::QueueEntry { pool: state.pool.name.clone(), owner: owner.clone() };
    state.queue.push_back(waiter);
    context.state.index.add(&owner, place);
    None
}

/// Leases the first `waiter.quantity` units of `free`. Returns `{pool, unit, lease}`; for several units also `units` and `leases`.
fn lease_units(context: &mut ApplyContext, pool: &str, waiter: &Waiter, free: &[Arc<str>]) -> Value {
    let units = &free[..waiter.quantity.min(free.len())];
    let mut ids = Vec::with_capacity(units.len());
    for unit in units {
        let id: Arc<str> = context.new_id("lease").into();
        ids.push(Value::String(id.clone()));
        let lease = Lease { id: id.clone(), holder: waiter.holder.clone(), owner: waiter.owner.clone(), since: context.now };
        if let Some(state) = context.state.pools.get_mut(pool) {
            state.leases.insert(unit.clone(), lease);
            let owned = OwnedItem::Lease { pool: state.pool.name.clone(), unit: unit.clone() };
            context.state.index.add(&waiter.owner, owned);
        }
        let data = Value::object([("holder", Value::String(waiter.holder.clone())), ("lease", Value::String(id))]);
        context.audit(actor(&waiter.owner), AuditAction::ResourceAllocated, format!("{pool}/{unit}"), data);
    }
    let mut output = vec![
        ("pool", Value::from(pool)),
        ("unit", units.first().cloned().map_or(Value::Null, Value::String)),
        ("lease", ids.first().cloned().unwrap_or_default()),
    ];
    if units.len() > 1 {
        output.push(("units", Value::array(units.iter().cloned().map(Value::String).collect())));
        output.push(("leases", Value::array(ids)));
    }
    Value::object(output)
}

/// The output of `resource.release` and `resource.releaseAll`.
pub(crate) fn release_output(released: usize) -> Value {
    Value::object([("released", Value::Int(released as i64))])
}

/// Releases the selected leases of one pool and serves its queue. Returns the number of released leases.
pub fn release(context: &mut ApplyContext, pool: &str, which: &LeaseSelector) -> usize {
    let Some(state) = context.state.pools.get_mut(pool) else { return 0 };
    let mut released: Vec<(Arc<str>, Lease)> = Vec::new();
    state.leases.retain(|unit, lease| {
        let selected = match which {
            LeaseSelector::Holder { holder, unit: only } => *lease.holder == **holder && only.is_none_or(|only| only == &**unit),
            LeaseSelector::Lease(id) => *lease.id == **id,
            LeaseSelector::Instance(instance) => lease.owner.instance() == Some(*instance),
            LeaseSelector::Owner(owner) => lease.owner == **owner,
            LeaseSelector::Owners(is_owner) => is_owner(&lease.owner),
        };
        if selected {
            released.push((unit.clone(), lease.clone()));
        }
        !selected
    });
    let count = released.len();
    for (unit, lease) in released {
        context.state.index.remove(&lease.owner, OwnedItem::Lease { pool: pool.into(), unit: unit.clone() });
        let data = Value::object([("holder", Value::String(lease.holder)), ("lease", Value::String(lease.id))]);
        context.audit(actor(&lease.owner), AuditAction::ResourceReleased, format!("{pool}/{unit}"), data);
    }
    if count > 0 {
        serve_queue(context, pool);
    }
    count
}

/// [`release`] for all pools.
pub fn release_all(context: &mut ApplyContext, which: &LeaseSelector) -> usize {
    let instance = match which {
        LeaseSelector::Instance(instance) => Some(*instance),
        LeaseSelector::Owner(owner) => owner.instance(),
        LeaseSelector::Holder { .. } | LeaseSelector::Lease(_) | LeaseSelector::Owners(_) => None,
    };
    let pool_of = |owned: &OwnedItem| if let OwnedItem::Lease { pool, .. } = owned { Some(pool.clone()) } else { None };
    let mut pools: Vec<Arc<str>> = match instance {
        Some(instance) => context.state.index.items_of(instance).filter_map(pool_of).collect(),
        None => context.state.pools.keys().cloned().collect(),
    };
    pools.dedup();
    pools.iter().map(|pool| release(context, pool, which)).sum()
}

/// Removes the waiting requests of `instance` whose owner matches from all queues, then serves those queues.
pub fn cancel_requests(context: &mut ApplyContext, instance: &InstanceId, matches: impl Fn(&Owner) -> bool) {
    let place = |owned: &OwnedItem| match owned {
        OwnedItem::QueueEntry { pool, owner } if matches(owner) => Some((pool.clone(), owner.clone())),
        _ => None,
    };
    let removed: Vec<(Arc<str>, Owner)> = context.state.index.items_of(instance).filter_map(place).collect();
    for (pool, owner) in &removed {
        if let Some(state) = context.state.pools.get_mut(pool) {
            state.queue.retain(|waiter| waiter.owner != *owner);
        }
        context.state.index.remove(owner, OwnedItem::QueueEntry { pool: pool.clone(), owner: owner.clone() });
    }
    let mut pools: Vec<Arc<str>> = removed.into_iter().map(|(pool, _)| pool).collect();
    pools.dedup();
    for pool in pools {
        serve_queue(context, &pool);
    }
}

/// Leases free units to the head of the queue until too few are left. Bounded by the number of free units.
pub fn serve_queue(context: &mut ApplyContext, pool: &str) {
    loop {
        let Some(state) = context.state.pools.get_mut(pool) else { return };
        let Some(head) = state.queue.front() else { return };
        let free = state.free_units(&head.prefer);
        if free.len() < head.quantity {
            return;
        }
        let Some(waiter) = state.queue.pop_front() else { return };
        let place = OwnedItem::QueueEntry { pool: state.pool.name.clone(), owner: waiter.owner.clone() };
        context.state.index.remove(&waiter.owner, place);
        let output = lease_units(context, pool, &waiter, &free);
        answer(context, waiter.owner, Ok(output));
    }
}

fn actor(owner: &Owner) -> Actor {
    match owner {
        Owner::RemoteToken { instance, .. } => Actor::flow(instance),
        _ => owner.instance().map_or_else(Actor::system, Actor::flow),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::pool::PoolState;
    use spalla_shared::id::GroupId;
    use spalla_shared::resource::{Pool, Unit};
    use spalla_shared::time::Timestamp;
    use std::collections::BTreeMap;

    fn owner(name: &str) -> Owner {
        Owner::Token { instance: name.into(), token: 0, generation: 1 }
    }
    fn waiter(name: &str) -> Waiter {
        Waiter { holder: name.into(), owner: owner(name), prefer: Value::Null, quantity: 1, since: Timestamp(0) }
    }
    fn state(units: &[(&str, bool)]) -> State {
        let mut state = State::new(GroupId::mesh());
        let units = units
            .iter()
            .map(|(name, ev)| Unit { name: (*name).into(), attributes: BTreeMap::from([("ev".into(), Value::Bool(*ev))]) })
            .collect();
        state.pools.insert("parking".into(), PoolState::new(Pool { name: "parking".into(), title: None, site: None, units }));
        state
    }
    fn unit(result: Option<Result<Value, Problem>>) -> Option<String> {
        result.map(|output| output.unwrap().get("unit").unwrap().as_str().unwrap().to_owned())
    }
    fn woken(context: &mut ApplyContext) -> Vec<(String, String)> {
        let wakeups = std::mem::take(&mut context.wakeups);
        wakeups
            .into_iter()
            .map(|(owner, output)| {
                (owner.instance().unwrap().to_string(), output.unwrap().get("unit").unwrap().as_str().unwrap().to_owned())
            })
            .collect()
    }

    #[test]
    fn queue_is_served_in_order_of_requests() {
        let mut state = state(&[("p1", false)]);
        let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
        assert_eq!(unit(allocate(&mut context, "parking", waiter("a"), true)), Some("p1".into()));
        assert_eq!(allocate(&mut context, "parking", waiter("b"), true), None);
        assert_eq!(allocate(&mut context, "parking", waiter("c"), true), None);
        assert_eq!(release(&mut context, "parking", &LeaseSelector::Holder { holder: "a", unit: None }), 1);
        assert_eq!(woken(&mut context), [("b".into(), "p1".into())]);
        assert_eq!(release(&mut context, "parking", &LeaseSelector::Holder { holder: "a", unit: None }), 0, "a no longer holds it");
        assert_eq!(release_all(&mut context, &LeaseSelector::Instance(&"b".into())), 1, "the instance ended");
        assert_eq!(woken(&mut context), [("c".into(), "p1".into())]);
        assert_eq!(context.state.pools["parking"].leases["p1"].holder, "c".into());
    }

    #[test]
    fn preferred_attributes_choose_the_unit_but_are_not_required() {
        let mut state = state(&[("p1", true), ("p2", false), ("p3", true)]);
        let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
        let ev = |flag| Value::object([("ev", Value::Bool(flag))]);
        let mut allocate_preferring = |name, prefer| unit(allocate(&mut context, "parking", Waiter { prefer, ..waiter(name) }, true));
        assert_eq!(allocate_preferring("a", ev(false)), Some("p2".into()));
        assert_eq!(allocate_preferring("b", ev(true)), Some("p1".into()));
        assert_eq!(allocate_preferring("c", ev(false)), Some("p3".into()), "a preference is not a requirement");
    }

    #[test]
    fn head_of_the_queue_is_not_overtaken_and_its_removal_serves_the_next() {
        let mut state = state(&[("p1", false), ("p2", false)]);
        let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
        assert_eq!(unit(allocate(&mut context, "parking", waiter("a"), true)), Some("p1".into()));
        assert_eq!(allocate(&mut context, "parking", Waiter { quantity: 2, ..waiter("b") }, true), None);
        assert_eq!(allocate(&mut context, "parking", waiter("c"), true), None, "p2 is free, but b is first in the queue");
        cancel_requests(&mut context, &"b".into(), |_| true);
        assert_eq!(woken(&mut context), [("c".into(), "p2".into())]);
        let refused = |context: &mut ApplyContext, waiter, queued| allocate(context, "parking", waiter, queued).unwrap().unwrap_err().title;
        assert_eq!(refused(&mut context, waiter("d"), false), "unavailable".into());
        assert_eq!(refused(&mut context, Waiter { quantity: 3, ..waiter("d") }, true), "validation".into());
    }

    #[test]
    fn several_units_are_leased_together() {
        let mut state = state(&[("p1", false), ("p2", false)]);
        let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
        let output = allocate(&mut context, "parking", Waiter { quantity: 2, ..waiter("a") }, true).unwrap().unwrap();
        assert_eq!(output.get("units"), Some(&Value::array(vec!["p1".into(), "p2".into()])));
        assert_eq!(context.state.audit.seq, 2);
    }

    /// After any sequence of requests, releases and cancellations: no unit has two leases, and the head of the queue cannot be served.
    #[test]
    fn random_requests_keep_units_exclusive_and_the_queue_moving() {
        let random = |step: u64, purpose: &str, below: u64| spalla_shared::id::derived_u64(&GroupId::mesh(), step, 0, purpose) % below;
        for seed in 0..50 {
            let mut state = state(&[("p1", false), ("p2", true), ("p3", false)]);
            let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
            let mut names: Vec<String> = Vec::new();
            for step in seed * 1000..seed * 1000 + 60 {
                let pick = |list: &[String]| list.get(random(step, "who", list.len().max(1) as u64) as usize).cloned().unwrap_or_default();
                match random(step, "what", 4) {
                    0 | 1 => {
                        let name = format!("i{step}");
                        let quantity = 1 + random(step, "quantity", 2) as usize;
                        allocate(&mut context, "parking", Waiter { quantity, ..waiter(&name) }, true);
                        names.push(name);
                    }
                    2 => _ = release_all(&mut context, &LeaseSelector::Instance(&pick(&names).as_str().into())),
                    _ => cancel_requests(&mut context, &pick(&names).as_str().into(), |_| true),
                }
                let pool = &context.state.pools["parking"];
                let ids: std::collections::BTreeSet<_> = pool.leases.values().map(|lease| &lease.id).collect();
                assert_eq!(ids.len(), pool.leases.len(), "seed {seed}, step {step}");
                assert!(pool.leases.keys().all(|unit| pool.pool.units.iter().any(|known| known.name == *unit)));
                let free = pool.pool.units.len() - pool.leases.len();
                assert!(
                    pool.queue.front().is_none_or(|head| free < head.quantity),
                    "seed {seed}, step {step}: the head could have been served"
                );
                let order: Vec<u64> = pool.queue.iter().map(|waiter| waiter.holder[1..].parse().unwrap()).collect();
                assert!(order.is_sorted(), "seed {seed}, step {step}: {order:?}");
            }
        }
    }
}
