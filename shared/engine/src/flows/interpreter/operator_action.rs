//! Operator actions on an instance: cancel, suspend, resume, set its context, trust it after a restore, and retry or skip the task with the incident.

use super::{CONTEXT_SIZE_MAX, Interpreter, VALUE_SIZE_MAX, check_size};
use crate::Rejection;
use crate::command::{Accepted, OperatorAction, Reply};
use crate::core::trace;
use crate::flows::{policy, restore};
use crate::record::InstanceStatus;
use crate::state::instance::Wait;
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, InstanceId};
use spalla_shared::value::Value;

/// Rejected with `not-found`, `conflict` (no incident, not suspended) or `limit` (a value is too large).
pub fn handle(interpreter: &mut Interpreter, id: &InstanceId, action: &OperatorAction, by: &Actor) -> Reply {
    let Some(instance) = interpreter.instance(id) else {
        return Err(Rejection::new("not-found", format!("instance {id} is not running: it has ended, or its id is wrong")));
    };
    let status = instance.status;
    let changes_data = match action {
        OperatorAction::SetContext { context } => *context != instance.context,
        OperatorAction::Skip { output } => !output.is_null() && *output != Value::empty_object(),
        _ => false,
    };
    let (audit_action, data) = match action {
        OperatorAction::Cancel { reason } => (AuditAction::OperatorCancel, Value::String(reason.clone())),
        OperatorAction::Suspend if status == InstanceStatus::Suspended => return Ok(Accepted::Duplicate),
        OperatorAction::Suspend => (AuditAction::OperatorSuspend, Value::Null),
        OperatorAction::Resume if status != InstanceStatus::Suspended => {
            return Err(Rejection::new("conflict", format!("instance {id} is not suspended")));
        }
        OperatorAction::Resume => (AuditAction::OperatorResume, Value::Null),
        OperatorAction::Retry | OperatorAction::Skip { .. } if instance.incident.is_none() => {
            return Err(Rejection::new("conflict", format!("instance {id} has no incident")));
        }
        OperatorAction::Retry => (AuditAction::OperatorRetry, Value::Null),
        OperatorAction::Trust if instance.lineage.doubt.is_none() => return Ok(Accepted::Duplicate),
        OperatorAction::Trust => (AuditAction::OperatorTrust, Value::Null),
        OperatorAction::Skip { output } => {
            check_value_size(interpreter, output, VALUE_SIZE_MAX, "output")?;
            (AuditAction::OperatorSkip, output.clone())
        }
        OperatorAction::SetContext { context } => {
            check_value_size(interpreter, context, CONTEXT_SIZE_MAX, "$context")?;
            (AuditAction::OperatorSetContext, context.clone())
        }
    };
    interpreter.context.audit(by.clone(), audit_action, id.as_str(), data);
    let name = audit_action.as_str().trim_start_matches("operator.");
    trace::record_operator_action(interpreter.context, id, name, by);
    if changes_data {
        policy::record_changed_data(interpreter.context, id);
    }
    match action {
        OperatorAction::Cancel { .. } => interpreter.end_instance(id, InstanceStatus::Cancelled, Value::Null, None),
        OperatorAction::Suspend => suspend(interpreter, id),
        OperatorAction::Resume => resume(interpreter, id),
        OperatorAction::Retry => retry(interpreter, id),
        OperatorAction::Trust => {
            if let Some(instance) = interpreter.instance_mut(id) {
                instance.lineage.doubt = None;
            }
        }
        OperatorAction::Skip { output } => skip(interpreter, id, output),
        OperatorAction::SetContext { context } => {
            if let Some(instance) = interpreter.instance_mut(id) {
                instance.context = context.clone();
            }
        }
    }
    Ok(Accepted::Applied)
}

fn check_value_size(interpreter: &Interpreter, value: &Value, size_max: usize, what: &str) -> Result<(), Rejection> {
    check_size(interpreter.context.state.rules(), value, size_max, what)
        .map_err(|problem| Rejection::new("limit", problem.detail.as_deref().unwrap_or("too large")))
}

/// Stops the instance from stepping. Its effects and timers continue, and their results are kept until it resumes.
fn suspend(interpreter: &mut Interpreter, id: &InstanceId) {
    if let Some(instance) = interpreter.instance_mut(id) {
        instance.status = InstanceStatus::Suspended;
    }
    interpreter.emit_instance_event(id, "suspended", Value::Null);
    trace_current_tasks(interpreter, id, "suspended");
}

fn resume(interpreter: &mut Interpreter, id: &InstanceId) {
    let Some(instance) = interpreter.instance_mut(id) else { return };
    instance.status = InstanceStatus::Running;
    let expired = std::mem::take(&mut instance.expired_timeouts);
    let ready: Vec<u32> =
        instance.tokens.iter().filter(|(_, token)| matches!(token.wait, Wait::Ready(_))).map(|(number, _)| *number).collect();
    interpreter.emit_instance_event(id, "resumed", Value::Null);
    trace_current_tasks(interpreter, id, "resumed");
    for timeout in expired {
        interpreter.handle_timeout(id, timeout);
    }
    interpreter.queue.extend(ready.into_iter().map(|number| (id.clone(), number)));
}

/// Adds `event` to the trace for the current task of each token.
fn trace_current_tasks(interpreter: &mut Interpreter, id: &InstanceId, event: &str) {
    let Some(instance) = interpreter.instance(id) else { return };
    let frames = instance.tokens.values().filter_map(|token| token.top_task());
    let tasks: Vec<_> = frames.map(|frame| (frame.reference.clone(), frame.name.clone())).collect();
    for (reference, name) in tasks {
        interpreter.trace_frame(id, reference, name, event, Value::Null);
    }
}

/// Restarts the task with the oldest incident from its raw input.
fn retry(interpreter: &mut Interpreter, id: &InstanceId) {
    if let Some(instance) = interpreter.instance_mut(id) {
        restore::record_retry(instance);
    }
    if let Some(token) = oldest_incident(interpreter, id) {
        interpreter.restart_task(id, token);
    }
}

/// Continues after the task with the oldest incident, as if it had returned `output`.
fn skip(interpreter: &mut Interpreter, id: &InstanceId, output: &Value) {
    if let Some(token) = oldest_incident(interpreter, id) {
        interpreter.skip_task(id, token, output);
    }
}

fn oldest_incident(interpreter: &Interpreter, id: &InstanceId) -> Option<u32> {
    Some(interpreter.instance(id)?.incident.as_ref()?.token)
}
