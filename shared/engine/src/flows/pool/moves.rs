//! Moves the bookings of an instance from one period to another, all or none.

use super::availability::{self, Wanted};
use super::{allocate, own_pool};
use crate::core::context::ApplyContext;
use crate::state::State;
use crate::state::index::OwnedItem;
use crate::state::pool::{Period, Waiter};
use spalla_shared::id::InstanceId;
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Fails with the reason why the new period cannot be booked.
pub(crate) fn move_bookings(context: &mut ApplyContext, instance: &InstanceId, from: Period, to: Period) -> Result<(), Problem> {
    let requests = requests(context.state, instance, from, to);
    for ((pool, holder), request) in &requests {
        let known = own_pool(context.state, pool)?;
        let wanted = Wanted { period: to, quantity: request.quantity, unit: request.unit.as_deref(), holder: Some(holder) };
        if let Err(refusal) = availability::find_places(context.state, known, &wanted, &Value::Null, context.time_of_day()) {
            return Err(Problem::spalla("unavailable", 409, refusal.text(context.state, &known.pool, &wanted)));
        }
    }
    for ((pool, _), request) in requests {
        allocate(context, &pool, request, false).transpose()?;
    }
    Ok(())
}

/// By pool and holder.
fn requests(state: &State, instance: &InstanceId, from: Period, to: Period) -> BTreeMap<(Arc<str>, Arc<str>), Waiter> {
    let mut requests = BTreeMap::new();
    for owned in state.index.items_of(instance) {
        let OwnedItem::Lease { pool, key } = owned else { continue };
        let Some(lease) = state.pools.get(pool).and_then(|known| known.leases.get(key)) else { continue };
        let Some(booking) = lease.booking.filter(|booking| booking.period == from) else { continue };
        let request = requests.entry((pool.clone(), lease.holder.clone())).or_insert_with(|| Waiter {
            holder: lease.holder.clone(),
            owner: lease.owner.clone(),
            prefer: Value::Null,
            quantity: 0,
            since: state.clock,
            unit: booking.is_fixed.then(|| lease.unit_in(key).into()),
            period: Some(to),
        });
        request.quantity += 1;
    }
    requests
}
