//! Trace records that name who acted on an instance: people, devices, gateways, events, operators. Large values are left out.

use super::context::ApplyContext;
use crate::record::{RecordBody, TaskRecord};
use crate::state::effect::Owner;
use crate::state::instance::{Frame, TaskFrame};
use spalla_shared::id::{Actor, InstanceId};
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Largest value in a trace record, bytes: the trace is for people to read.
pub const VALUE_SIZE_MAX: usize = 2048;

/// The value, or `{"spalla/omittedBytes": <size in bytes>}` if it is too large.
pub(crate) fn value_or_size(value: &Value) -> Value {
    let size = value.size();
    if size <= VALUE_SIZE_MAX {
        return value.clone();
    }
    Value::object([("spalla/omittedBytes", Value::Int(i64::try_from(size).unwrap_or(i64::MAX)))])
}

/// Records the result of an effect with the task that waits for it. `from`: a device or an address.
pub(crate) fn record_result(context: &mut ApplyContext, owner: &Owner, by: &Actor, from: &str, problem: Option<&Problem>) {
    record_answer(context, owner, by, from, problem.map(|problem| ("problem", Value::String(problem.title.clone()))));
}

/// The same for any answer. `from` is the choice of a vote, and `detail` one more field.
pub(crate) fn record_answer(context: &mut ApplyContext, owner: &Owner, by: &Actor, from: &str, detail: Option<(&'static str, Value)>) {
    let (Owner::Token { instance, token, generation } | Owner::GroupMember { instance, token, generation, .. }) = owner else { return };
    let Some(token) = context.state.instances.get(instance).and_then(|instance| instance.tokens.get(token)) else { return };
    let Some(frame) = token.top_task().filter(|_| token.generation == *generation) else { return };
    let (reference, name) = task_of(frame);
    let mut data = vec![("by", Value::from(by.as_str())), ("from", Value::from(from))];
    data.extend(detail);
    record(context, instance, reference, name, "answered", Value::object(data));
}

/// Records an event received by the `listen` task at position `frame` of a token.
pub(crate) fn record_event(context: &mut ApplyContext, instance: &InstanceId, token: u32, frame: usize, attributes: &Value) {
    let token = context.state.instances.get(instance).and_then(|instance| instance.tokens.get(&token));
    let Some((reference, name)) = token.and_then(|token| token.frames.get(frame)).and_then(Frame::task).map(task_of) else { return };
    let attribute = |name: &str| attributes.get(name).cloned().unwrap_or_default();
    let data = [("by", attribute("source")), ("from", attribute("type")), ("event", attribute("id"))];
    record(context, instance, reference, name, "answered", Value::object(data));
}

/// Records an operator's action, with the task of the incident if there is one.
pub(crate) fn record_operator_action(context: &mut ApplyContext, instance: &InstanceId, action: &str, by: &Actor) {
    let Some(state) = context.state.instances.get(instance) else { return };
    let incident = state.incident.as_ref().and_then(|incident| state.tokens.get(&incident.token));
    let (reference, name) = incident.and_then(|token| token.top_task()).map_or_else(|| ("/do".into(), "".into()), task_of);
    let data = [("by", Value::from(by.as_str())), ("action", Value::from(action))];
    record(context, instance, reference, name, "operator", Value::object(data));
}

fn task_of(frame: &TaskFrame) -> (Arc<str>, Arc<str>) {
    (frame.reference.clone(), frame.name.clone())
}

fn record(context: &mut ApplyContext, instance: &InstanceId, reference: Arc<str>, name: Arc<str>, event: &str, data: Value) {
    context.record(RecordBody::Task(TaskRecord { instance: instance.clone(), reference, name, event: event.into(), data }));
}
