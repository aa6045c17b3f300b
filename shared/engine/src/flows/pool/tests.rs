//! Open-ended leases and their queue.

use super::*;
use crate::state::State;
use crate::state::pool::PoolState;
use spalla_shared::id::GroupId;
use spalla_shared::resource::{Pool, Unit};
use std::collections::BTreeMap;

fn owner(name: &str) -> Owner {
    Owner::Token { instance: name.into(), token: 0, generation: 1 }
}
pub(super) fn waiter(name: &str) -> Waiter {
    Waiter { holder: name.into(), owner: owner(name), prefer: Value::Null, quantity: 1, since: Timestamp(0), unit: None, period: None }
}
fn state(units: &[(&str, bool)]) -> State {
    let mut state = State::new(GroupId::mesh());
    let units = units
        .iter()
        .map(|(name, ev)| Unit { name: (*name).into(), attributes: BTreeMap::from([("ev".into(), Value::Bool(*ev))]), capacity: None })
        .collect();
    state.pools.insert("parking".into(), PoolState::new(Pool { name: "parking".into(), title: None, site: None, schedule: None, units }));
    state
}
fn unit(result: Option<Result<Value, Problem>>) -> Option<String> {
    result.map(|output| output.unwrap().get("unit").unwrap().as_str().unwrap().to_owned())
}
fn woken(context: &mut ApplyContext) -> Vec<(String, String)> {
    let wakeups = std::mem::take(&mut context.wakeups);
    wakeups
        .into_iter()
        .map(|(owner, output)| (owner.instance().unwrap().to_string(), output.unwrap().get("unit").unwrap().as_str().unwrap().to_owned()))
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
