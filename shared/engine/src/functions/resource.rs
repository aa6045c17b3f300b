//! The functions `resource.allocate`, `resource.release` and `resource.releaseAll`.

use super::Caller;
use super::arguments::{Arguments, invalid_argument};
use crate::core::caller::CallOutcome;
use crate::core::context::ApplyContext;
use crate::flows::pool::{self, LeaseSelector};
use crate::flows::shared_pools;
use crate::people::credentials;
use crate::state::effect::Owner;
use crate::state::pool::{Period, Waiter};
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Places that one call may allocate.
const QUANTITY_MAX: u32 = 1_000;

pub fn allocate(context: &mut ApplyContext, owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let pool = with.text("pool")?;
    let (unit, period) = if context.state.rules().pools_know_time() { (with.text_or_none("unit")?, period(with)?) } else { (None, None) };
    let queued = match with.text_or_none("queue")?.as_deref() {
        Some("fifo") if period.is_some() => return Err(invalid_argument("queue", "cannot be `fifo` with a `period`: no booking waits")),
        None | Some("fifo") => true,
        Some("none") => false,
        Some(_) => return Err(invalid_argument("queue", "must be `fifo` or `none`")),
    };
    let waiter = Waiter {
        holder: holder(caller, with)?,
        owner,
        prefer: with.value("prefer"),
        quantity: with.count("quantity", 1, 1..=QUANTITY_MAX)? as usize,
        since: context.now,
        unit,
        period,
    };
    if shared_pools::is_elsewhere(context.state, &pool) {
        return Ok(shared_pools::allocate(context, pool, waiter, queued));
    }
    Ok(match pool::allocate(context, &pool, waiter, queued) {
        Some(result) => CallOutcome::Done(result),
        None => CallOutcome::Waiting("pool"),
    })
}

/// Releasing a unit that is not held is no error, so that the clean-up of a flow can run twice.
pub fn release(context: &mut ApplyContext, owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let pool = with.text("pool")?;
    let is_elsewhere = shared_pools::is_elsewhere(context.state, &pool);
    if !is_elsewhere {
        pool::own_pool(context.state, &pool)?;
    }
    let holder = holder(caller, with)?;
    let unit = with.text_or_none("unit")?;
    let lease = with.text_or_none("lease")?;
    if is_elsewhere {
        return Ok(shared_pools::release(context, owner, pool, holder, unit, lease));
    }
    Ok(done(pool::release(context, &pool, &LeaseSelector::of_call(&holder, unit.as_deref(), lease.as_deref()))))
}

/// Releases the holder's units in all pools, and with `alsoRevokeCredentials` also revokes the credentials and grants of this instance.
pub fn release_all(context: &mut ApplyContext, _owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let holder = holder(caller, with)?;
    let released = pool::release_all(context, &LeaseSelector::Holder { holder: &holder, unit: None });
    shared_pools::release_all(context, &holder);
    if with.flag("alsoRevokeCredentials") {
        credentials::revoke_of_instance(context, &caller.instance);
    }
    Ok(done(released))
}

/// An empty field must not turn a booking into a lease without an end.
fn period(with: Arguments) -> Result<Option<Period>, Problem> {
    const EXPECTED: &str = "must have `from` and a later `until`, each an instant such as 2026-11-23T09:00:00Z";
    match with.0.get("period") {
        None => Ok(None),
        Some(Value::Null) => Err(invalid_argument("period", "is empty; fill it, or skip this task with `if`")),
        Some(value) => Period::from_value(value).map(Some).ok_or_else(|| invalid_argument("period", EXPECTED)),
    }
}

fn holder(caller: &Caller, with: Arguments) -> Result<Arc<str>, Problem> {
    Ok(with.text_or_none("holder")?.unwrap_or_else(|| caller.instance.as_str().into()))
}

fn done(released: usize) -> CallOutcome {
    CallOutcome::Done(Ok(pool::release_output(released)))
}
