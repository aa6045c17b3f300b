//! The functions `notify.*`, `sheet.*` and `audit.note`.

use super::arguments::{Arguments, invalid_argument};
use crate::core::caller::CallOutcome;
use crate::core::caller::Caller;
use crate::core::context::ApplyContext;
use crate::flows::policy::{self, Subject};
use crate::state::effect::{Owner, Request};
use spalla_shared::audit::AuditAction;
use spalla_shared::device::CommandClass;
use spalla_shared::event::DATA_SIZE_MAX;
use spalla_shared::id::Actor;
use spalla_shared::problem::Problem;
use spalla_shared::resource::policy::PolicyAction;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Time limit of the effect. Executors retry with the same idempotency key until then.
const DEADLINE_MS: u64 = 60_000;
/// A mail server confirms each of 20,000 recipients by itself.
const BROADCAST_DEADLINE_MS: u64 = 600_000;

pub fn notify(context: &mut ApplyContext, owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    notify_recipient(context, owner, caller, with, "to", DEADLINE_MS)
}

pub fn broadcast(context: &mut ApplyContext, owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let time_ms = if context.state.rules().gives_broadcasts_more_time() { BROADCAST_DEADLINE_MS } else { DEADLINE_MS };
    notify_recipient(context, owner, caller, with, "audience", time_ms)
}

/// `recipient`: name of the argument with the recipient.
fn notify_recipient(
    context: &mut ApplyContext,
    owner: Owner,
    caller: &Caller,
    with: Arguments,
    recipient: &str,
    time_ms: u64,
) -> Result<CallOutcome, Problem> {
    let via = if context.state.rules().messages_choose_their_channel() { with.text_or_none("via")? } else { None };
    let request = Request::Notify { to: with.text(recipient)?, template: with.text("template")?, data: bounded(with, "data")?, via };
    policy::check(context, caller, PolicyAction::Message, with.0, Subject::default(), false)?;
    Ok(open_effect_for(context, owner, caller, request, time_ms))
}

pub fn append_row(context: &mut ApplyContext, owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let values = bounded(with, "values")?;
    if values.as_array().is_none() && values.as_object().is_none() {
        return Err(invalid_argument("values", "must be a list, or an object with column names as keys"));
    }
    let request = Request::AppendRow { workbook: with.text("workbook")?, sheet: with.text_or_none("sheet")?, values };
    policy::check(context, caller, PolicyAction::Write, with.0, Subject::default(), false)?;
    Ok(open_effect(context, owner, caller, request))
}

pub fn find_row(context: &mut ApplyContext, owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let conditions = bounded(with, "where")?;
    if conditions.as_object().is_none() {
        return Err(invalid_argument("where", "must be an object with column names as keys"));
    }
    bounded(with, "columns")?;
    let (workbook, sheet) = (with.text("workbook")?, with.text_or_none("sheet")?);
    let request = Request::FindRow { workbook, sheet, conditions, columns: with.texts("columns")? };
    Ok(open_effect(context, owner, caller, request))
}

pub fn note(context: &mut ApplyContext, _owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let subject: Arc<str> = with.text("subject")?;
    let data = Value::object([
        ("text", Value::String(with.text("text")?)),
        ("data", bounded(with, "data")?),
        ("flow", Value::from(caller.flow.to_string())),
        ("task", Value::String(caller.reference.clone())),
    ]);
    context.audit(Actor::flow(&caller.instance), AuditAction::Note, subject, data);
    Ok(CallOutcome::Done(Ok(Value::empty_object())))
}

fn bounded(with: Arguments, name: &str) -> Result<Value, Problem> {
    let value = with.value(name);
    if value.size() > DATA_SIZE_MAX {
        return Err(invalid_argument(name, &format!("is larger than {DATA_SIZE_MAX} bytes")));
    }
    Ok(value)
}

pub(super) fn open_effect(context: &mut ApplyContext, owner: Owner, caller: &Caller, request: Request) -> CallOutcome {
    open_effect_for(context, owner, caller, request, DEADLINE_MS)
}

fn open_effect_for(context: &mut ApplyContext, owner: Owner, caller: &Caller, request: Request, time_ms: u64) -> CallOutcome {
    let deadline = context.now.plus(time_ms).min(caller.deadline.unwrap_or(Timestamp::MAX));
    context.open_effect(owner, CommandClass::Neutral, deadline, request);
    CallOutcome::Waiting("effect")
}
