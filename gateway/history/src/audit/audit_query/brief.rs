//! The short form of the audit trail, for people who read it rather than check it.

use crate::audit::trail::Decoded;

const STEPS: [&str; 14] = [
    "effect.done",
    "effect.withdrawn",
    "instance.completed",
    "work-item.link-created",
    "work-item.withdrawn",
    "resource.allocated",
    "resource.released",
    "access.revoked",
    "credential.issued",
    "visit.message-sent",
    "visit.ended",
    "semantics.enabled",
    "signing-key.added",
    "device.restored",
];

/// The types of these events begin with `spalla.device.`.
const ALARMS: [&str; 12] = [
    "forced",
    "held",
    "tampered",
    "jammed",
    "fire-suspected",
    "fire-confirmed",
    "panic",
    "duress",
    "burglary",
    "medical",
    "hazard",
    "power-fault",
];

/// Leaves out the steps between what people and doors decide, and copies of declarations. An approval is also recorded as a vote, and
/// events that are no alarm as the decision or step that follows from them.
pub fn is_brief(record: &Decoded<'_>) -> bool {
    let is_shown = match &*record.action {
        "instance.started" => record.actor.starts_with("user:") || record.actor.starts_with("cloud:"),
        "work-item.completed" => record.field("choice").is_none(),
        "event.received" | "event.late" => {
            record.text("type").and_then(|kind| kind.strip_prefix("spalla.device.")).is_some_and(|kind| ALARMS.contains(&kind))
        }
        action => !STEPS.contains(&action),
    };
    is_shown && record.actor != "group:mesh"
}
