//! Calls of other systems: `call: tickets.create`. The gateway renders and sends the requests.

use crate::core::caller::CallOutcome;
use crate::core::caller::Caller;
use crate::core::context::ApplyContext;
use crate::flows::policy::{self, Subject};
use crate::flows::reach;
use crate::flows::restore::Repetition;
use crate::state::State;
use crate::state::effect::{ConnectionRequest, EffectClass, Owner, Repeat, Request};
use spalla_shared::connector::{Connector, Idempotency, Operation};
use spalla_shared::device::OPENING_EXPIRY_MAX_MS;
use spalla_shared::event::DATA_SIZE_MAX;
use spalla_shared::flow::catalog::connection_call;
use spalla_shared::problem::Problem;
use spalla_shared::resource::policy::PolicyAction;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Time limit of a call without a timeout in the flow. A system that is down for an hour must not end a flow.
const DEADLINE_MS: u64 = 24 * 3_600_000;
/// The same for a call that cannot be repeated: it is sent once, or not at all.
const SINGLE_DEADLINE_MS: u64 = 60_000;

/// `name`: `CONNECTION.OPERATION`.
pub fn call(context: &mut ApplyContext, owner: Owner, caller: &Caller, name: &str, with: &Value) -> Result<CallOutcome, Problem> {
    let name = &*with_chosen_connection(context.state, caller, name)?;
    let (connector, operation) = find(context.state, name)?;
    if with.size() > DATA_SIZE_MAX {
        return Err(Problem::standard("validation", 400, format!("the arguments of `{name}` are larger than {DATA_SIZE_MAX} bytes")));
    }
    let now = context.now;
    let repeat = match operation.idempotency() {
        Idempotency::Safe | Idempotency::Key(_) => Repeat::Always,
        Idempotency::Lookup(_) => Repeat::Lookup,
        Idempotency::None => Repeat::Never,
    };
    let (class, limit) = if operation.opens {
        check_opening(context, caller, name, with)?;
        (EffectClass::Opening, OPENING_EXPIRY_MAX_MS)
    } else {
        (EffectClass::Neutral, if repeat == Repeat::Never { SINGLE_DEADLINE_MS } else { DEADLINE_MS })
    };
    if !operation.is_read() {
        policy::check(context, caller, PolicyAction::Write, &arguments(name, with), Subject::default(), false)?;
    }
    let request = ConnectionRequest {
        function: name.into(),
        connector: connector.name.clone(),
        version: connector.version,
        with: with.clone(),
        repeat,
        timeout_ms: connector.limits.timeout_ms,
    };
    let latest = if operation.opens { now.plus(limit) } else { Timestamp::MAX };
    let deadline = caller.deadline.unwrap_or_else(|| now.plus(limit)).min(latest);
    context.open_effect(owner, class, deadline, Request::Connection(request));
    Ok(CallOutcome::Waiting("effect"))
}

/// What happens if the function `name` is called a second time. Those of the catalog are not calls of other systems.
pub fn repetition(state: &State, caller: &Caller, name: &str) -> Repetition {
    let found = with_chosen_connection(state, caller, name).and_then(|name| find(state, &name));
    found.map_or(Repetition::Harmless, |(_, operation)| Repetition::of_operation(&operation))
}

/// If the flow has a setting with the name of the connection, its value takes the place of that name.
fn with_chosen_connection(state: &State, caller: &Caller, name: &str) -> Result<String, Problem> {
    let is_setting =
        |(setting, _): &(&str, &str)| state.plans.get(&caller.flow).is_some_and(|plan| plan.settings.chooses_connection(setting));
    let Some((setting, operation)) = connection_call(name).filter(is_setting) else { return Ok(name.to_owned()) };
    let settings = state.flow_settings(&caller.flow, state.site_of_instance(&caller.instance).as_ref());
    match settings.get(setting).and_then(Value::as_str) {
        Some(connection) => Ok(format!("{connection}.{operation}")),
        None => Err(Problem::standard("configuration", 404, format!("no connection is chosen in the setting `{setting}`"))),
    }
}

fn find(state: &State, name: &str) -> Result<(Arc<Connector>, Operation), Problem> {
    let missing = |detail: String| Problem::standard("configuration", 404, detail);
    let Some((connection, operation)) = connection_call(name) else {
        return Err(missing(format!("there is no function `{name}` in the catalog")));
    };
    let declared = state.connections.get(connection).ok_or_else(|| missing(format!("connection `{connection}` is not declared")))?;
    let connector =
        state.connector(&declared.connector).ok_or_else(|| missing(format!("connector `{}` is not declared", declared.connector)))?;
    let found = connector.operations.get(operation).cloned();
    let found = found.ok_or_else(|| missing(format!("connector `{}` has no operation `{operation}`", connector.name)))?;
    Ok((connector.clone(), found))
}

/// An opening never happens late, and policies for doors apply to it.
fn check_opening(context: &mut ApplyContext, caller: &Caller, name: &str, with: &Value) -> Result<(), Problem> {
    if context.state.instances.get(&caller.instance).is_some_and(|instance| instance.late) {
        let detail = "the request is not sent: another group requested this flow while the link was down, and doors do not open late";
        return Err(Problem::spalla("historical", 409, detail));
    }
    reach::require_foreign_door(context, &caller.instance)?;
    let doors: [Arc<str>; 1] = [name.into()];
    let opened_doors = policy::opened_doors(context.state, &caller.instance, &doors);
    let subject = Subject { opened_doors, ..Subject::default() };
    policy::check(context, caller, PolicyAction::Opening, &arguments(name, with), subject, false)?;
    policy::record_openings(context, &caller.instance, &doors);
    Ok(())
}

fn arguments(name: &str, with: &Value) -> Value {
    Value::object([("function", Value::from(name)), ("with", with.clone())])
}
