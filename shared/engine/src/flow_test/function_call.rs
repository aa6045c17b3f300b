//! Describes a pending effect as the function call that caused it: the catalog function, its arguments and the calling task.

use crate::State;
use crate::state::effect::{Effect, HttpRequest, Owner, Request};
use spalla_shared::flow::plan::{Call, TaskKind};
use spalla_shared::value::Value;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq)]
pub struct FunctionCall {
    /// `device.command`, …; `http` for HTTP calls.
    pub function: Arc<str>,
    /// JSON pointer of the calling task. Empty if no task waits for the effect (the access decision of a door, clean-up).
    pub reference: Arc<str>,
    /// Name of the calling task, or empty.
    pub task: Arc<str>,
    /// The arguments. For a group call, those of a single device.
    pub with: Value,
}

impl FunctionCall {
    pub fn new(state: &State, effect: &Effect) -> Self {
        let (function, with) = request(&effect.request);
        let mut call = Self { function: function.into(), reference: "".into(), task: "".into(), with };
        let (Owner::Token { instance, token, .. } | Owner::GroupMember { instance, token, .. }) = &effect.owner else { return call };
        let Some(instance) = state.instances.get(instance) else { return call };
        let Some(frame) = instance.tokens.get(token).and_then(|token| token.top_task()) else { return call };
        call.reference = frame.reference.clone();
        call.task = frame.name.clone();
        let task = state.plans.get(&instance.flow).and_then(|plan| plan.tasks.get(frame.task as usize));
        // Several functions can cause the same type of effect (`notify.send`, `notify.broadcast`).
        if let Some(TaskKind::Call(Call::Function { function, .. })) = task.map(|task| &task.kind) {
            call.function = function.clone();
        }
        call
    }
}

fn request(request: &Request) -> (&str, Value) {
    let text = |text: &Arc<str>| Value::String(text.clone());
    match request {
        Request::DeviceCommand { device, command, args, .. } => (
            "device.command",
            Value::object([("target", Value::from(device.as_str())), ("command", text(command)), ("args", args.clone())]),
        ),
        Request::ReadDevice { device, property, .. } => {
            ("device.read", Value::object([("target", Value::from(device.as_str())), ("property", text(property))]))
        }
        Request::Http(http) => ("http", http_arguments(http)),
        Request::Connection(request) => (&*request.function, request.with.clone()),
        Request::Notify { to, template, data, via } => {
            let via = via.as_ref().map(|via| ("via", text(via)));
            ("notify.send", Value::object([("to", text(to)), ("template", text(template)), ("data", data.clone())].into_iter().chain(via)))
        }
        Request::SignCredential { credential, holder, kind, valid_from, valid_until, claims } => (
            "credential.issue",
            Value::object([
                ("credential", Value::from(credential.as_str())),
                ("holder", text(holder.as_text())),
                ("kind", text(kind)),
                ("validFrom", Value::from(valid_from.to_rfc3339())),
                ("validUntil", Value::from(valid_until.to_rfc3339())),
                ("claims", claims.clone()),
            ]),
        ),
        Request::AppendRow { workbook, sheet, values } => (
            "sheet.appendRow",
            Value::object([
                ("workbook", text(workbook)),
                ("sheet", sheet.as_ref().map(text).unwrap_or_default()),
                ("values", values.clone()),
            ]),
        ),
        Request::FindRow { workbook, sheet, conditions, columns } => (
            "sheet.findRow",
            Value::object([
                ("workbook", text(workbook)),
                ("sheet", sheet.as_ref().map(text).unwrap_or_default()),
                ("where", conditions.clone()),
                ("columns", Value::array(columns.iter().map(text).collect())),
            ]),
        ),
        Request::VisitMessage { about, to, .. } => {
            ("visit.notify", Value::object([("about", text(about)), ("to", to.as_ref().map(text).unwrap_or_default())]))
        }
        Request::ConfirmGrant { doors, .. } => {
            ("access.grant", Value::object([("doors", Value::array(doors.iter().map(|door| Value::from(door.as_str())).collect()))]))
        }
        Request::LastUse { area, people, .. } => (
            "access.lastUse",
            Value::object([
                ("area", text(area.as_text())),
                ("people", Value::array(people.iter().map(|person| text(person.as_text())).collect())),
            ]),
        ),
        Request::Screen { .. } => ("visit.screen", Value::empty_object()),
        Request::Function { function, with } => (function, with.clone()),
    }
}

/// The arguments of an HTTP call, without its authentication, which must not be shown.
fn http_arguments(http: &HttpRequest) -> Value {
    let pairs = |pairs: &[(Arc<str>, Arc<str>)]| Value::object(pairs.iter().map(|(name, value)| (name, Value::String(value.clone()))));
    Value::object([
        ("method", Value::String(http.method.clone())),
        ("endpoint", Value::String(http.uri.clone())),
        ("headers", pairs(&http.headers)),
        ("query", pairs(&http.query)),
        ("body", http.body.clone().unwrap_or_default()),
    ])
}
