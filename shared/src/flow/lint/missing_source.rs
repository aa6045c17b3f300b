//! A flow that opens doors on events of any sender. Then every device, webhook or flow that can send the event can open these doors.

use super::super::diagnostic::{Diagnostic, Diagnostics, Severity};
use super::super::plan::{Call, EventFilter, EventSelection, Plan, Schedule, TaskKind, Until};
use crate::event::DEVICE_EVENTS;
use crate::event::is_reserved;
use crate::value::Value;

/// Beginnings of the names of commands that open something, in lower case. The class of a command is in the profile, which is unknown here.
const OPENING_COMMANDS: [&str; 6] = ["open", "unlock", "unlatch", "release", "raise", "stayopen"];

pub(super) fn run(plan: &Plan, diagnostics: &mut Diagnostics) {
    // A life-safety flow may leave the doors to the flows that it starts.
    let may_open = |kind: &TaskKind| opens(kind) || plan.life_safety && matches!(kind, TaskKind::Run(_));
    if !plan.tasks.iter().any(|task| may_open(&task.kind)) {
        return;
    }
    if let Some(Schedule::On(selection)) = &plan.schedule {
        check(plan, selection, "/schedule/on", "starts", diagnostics);
    }
    for task in &plan.tasks {
        if let TaskKind::Listen(listen) = &task.kind {
            check(plan, &listen.to, &format!("{}/listen/to", task.reference), "continues", diagnostics);
        }
    }
}

fn opens(kind: &TaskKind) -> bool {
    let TaskKind::Call(Call::Function { function, with }) = kind else { return false };
    let name = function.split(':').next().unwrap_or_default();
    match name {
        "access.grant" => true,
        "device.command" => with.literal_field("command").and_then(Value::as_str).is_none_or(|command| {
            let command = command.to_ascii_lowercase();
            OPENING_COMMANDS.iter().any(|opening| command.starts_with(opening))
        }),
        _ => false,
    }
}

fn check(plan: &Plan, selection: &EventSelection, pointer: &str, verb: &str, diagnostics: &mut Diagnostics) {
    if let EventSelection::Any { until: Some(Until::Event(until)), .. } = selection {
        check(plan, until, pointer, verb, diagnostics);
    }
    let Some(kind) = selection.filters().iter().find_map(event_of_any_sender) else { return };
    let (senders, hint) = match kind.starts_with(DEVICE_EVENTS) {
        true => ("device", "add `source: /sites/SITE/devices/NAME`, or an expression such as `${ endswith(\"/devices/fire-panel\") }`"),
        false => ("webhook or flow", "add `source: webhook:NAME`, or the source of the flow that emits it"),
    };
    let severity = if plan.life_safety { Severity::Error } else { Severity::Warning };
    let message = format!("the flow opens doors and {verb} with `{kind}` from any {senders} that can send it");
    let diagnostic = Diagnostic { severity, ..Diagnostic::warning("missing-source", pointer, message) };
    diagnostics.push(diagnostic.suggest(hint).on_key());
}

/// The type of the events of a filter without a `source`, if devices, webhooks or flows send them.
fn event_of_any_sender(filter: &EventFilter) -> Option<&str> {
    let mut expected = filter.correlate.iter().filter(|correlation| correlation.expect.is_some());
    if filter.with.iter().any(|(attribute, _)| matches!(&**attribute, "source" | "subject"))
        || expected.any(|correlation| matches!(correlation.from.source().trim(), ".source" | ".subject"))
    {
        return None;
    }
    filter.literal_type().map(AsRef::as_ref).filter(|kind| kind.starts_with(DEVICE_EVENTS) || !is_reserved(kind))
}
