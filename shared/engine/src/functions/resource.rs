//! The functions `resource.allocate`, `resource.release` and `resource.releaseAll`.

use super::Caller;
use super::arguments::{Arguments, invalid_argument};
use crate::core::caller::CallOutcome;
use crate::core::context::ApplyContext;
use crate::flows::pool::{self, LeaseSelector};
use crate::people::credentials;
use crate::state::effect::Owner;
use crate::state::pool::Waiter;
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Units that one call may allocate.
const QUANTITY_MAX: u32 = 1_000;

pub fn allocate(context: &mut ApplyContext, owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let pool = with.text("pool")?;
    let queued = match with.text_or_none("queue")?.as_deref() {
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
    };
    Ok(match pool::allocate(context, &pool, waiter, queued) {
        Some(result) => CallOutcome::Done(result),
        None => CallOutcome::Waiting("pool"),
    })
}

/// Releasing a unit that is not held is no error, so that the clean-up of a flow can run twice.
pub fn release(context: &mut ApplyContext, _owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let pool = with.text("pool")?;
    if !context.state.pools.contains_key(&pool) {
        return Err(Problem::spalla("not-found", 404, format!("there is no pool `{pool}`")));
    }
    let holder = holder(caller, with)?;
    let (unit, lease) = (with.text_or_none("unit")?, with.text_or_none("lease")?);
    let which = match &lease {
        Some(lease) => LeaseSelector::Lease(lease),
        None => LeaseSelector::Holder { holder: &holder, unit: unit.as_deref() },
    };
    let released = pool::release(context, &pool, &which);
    Ok(done(released))
}

/// Releases the holder's units in all pools, and with `alsoRevokeCredentials` also revokes the credentials and grants of this instance.
pub fn release_all(context: &mut ApplyContext, _owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let holder = holder(caller, with)?;
    let released = pool::release_all(context, &LeaseSelector::Holder { holder: &holder, unit: None });
    if with.flag("alsoRevokeCredentials") {
        credentials::revoke_of_instance(context, &caller.instance);
    }
    Ok(done(released))
}

fn holder(caller: &Caller, with: Arguments) -> Result<Arc<str>, Problem> {
    Ok(with.text_or_none("holder")?.unwrap_or_else(|| caller.instance.as_str().into()))
}

fn done(released: usize) -> CallOutcome {
    CallOutcome::Done(Ok(Value::object([("released", Value::Int(released as i64))])))
}
