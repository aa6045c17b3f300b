//! What the figures of reports mean. Gateways and the control plane count the same audit records with these definitions.

use super::names::id_in;
use spalla_shared::audit::{AuditAction, AuditCategory, PASSAGE_FIELD, is_passage};
use spalla_shared::event::OwnEvent;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use spalla_shared::visit_step::StepKind;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Figure {
    Visitors,
    Passages,
    Refusals,
    Alarms,
}

/// The actions that count, and the types of the events that are alarms. A door that decides by itself counts like any other.
pub const COUNTED: &[(&str, Figure)] = &[
    (AuditAction::VisitStep(StepKind::Arrived).as_str(), Figure::Visitors),
    (AuditAction::AccessGranted.as_str(), Figure::Passages),
    (AuditAction::AccessPassed.as_str(), Figure::Passages),
    (AuditAction::AccessAdmitted.as_str(), Figure::Passages),
    (AuditAction::AccessDenied.as_str(), Figure::Refusals),
    (AuditAction::AccessRefused.as_str(), Figure::Refusals),
    (AuditAction::DoorForced.as_str(), Figure::Alarms),
    (AuditAction::DoorHeld.as_str(), Figure::Alarms),
    (AuditAction::DoorDuress.as_str(), Figure::Alarms),
    ("spalla.device.duress", Figure::Alarms),
    ("spalla.device.forced", Figure::Alarms),
    ("spalla.device.held", Figure::Alarms),
    ("spalla.device.tampered", Figure::Alarms),
    ("spalla.device.jammed", Figure::Alarms),
    ("spalla.device.fire-suspected", Figure::Alarms),
    ("spalla.device.fire-confirmed", Figure::Alarms),
    ("spalla.device.panic", Figure::Alarms),
    ("spalla.device.burglary", Figure::Alarms),
    ("spalla.device.medical", Figure::Alarms),
    ("spalla.device.hazard", Figure::Alarms),
    ("spalla.device.power-fault", Figure::Alarms),
];

/// The parts of an audit record that decide what it counts for.
#[derive(Clone, Copy, Debug)]
pub struct Recorded<'a> {
    /// The building whose trail has the record. `None`: the trail of the mesh.
    pub trail: Option<&'a str>,
    pub action: &'a str,
    pub subject: &'a str,
    /// The data of the record, without the wrapping of an erasure.
    pub fields: &'a Value,
}

impl<'a> Recorded<'a> {
    pub fn text(&self, name: &str) -> Option<&'a str> {
        self.fields.get(name).and_then(Value::as_str)
    }

    pub fn is_event(&self) -> bool {
        AuditCategory::Event.contains(self.action)
    }

    /// The action, or the type of the event that was received.
    pub fn kind(&self) -> &'a str {
        if self.is_event() { self.text("type").unwrap_or_default() } else { self.action }
    }

    pub fn figure(&self) -> Option<Figure> {
        // A flow can emit an event with the type of an alarm.
        if self.is_event() && !self.subject.starts_with("/sites/") {
            return None;
        }
        let (_, figure) = COUNTED.iter().find(|(kind, _)| *kind == self.kind())?;
        let is_unused_grant = *figure == Figure::Passages && !is_passage(self.action, self.text(PASSAGE_FIELD));
        (!is_unused_grant).then_some(*figure)
    }

    /// The building in which it happened.
    pub fn site(&self) -> Option<String> {
        let subject = id_in(self.subject);
        self.text("site").or(subject.split_once('/').map(|(site, _)| site)).or(self.trail).map(str::to_owned)
    }

    /// The time that the record states. All its copies have the same.
    pub fn stated_time(&self) -> Option<&'a str> {
        self.text("presentedAt").or(self.text("at"))
    }

    /// A building that was cut off reports later than it happened. A clock that is ahead must not fill the future.
    pub fn happened_at(&self, recorded_at: Timestamp) -> Timestamp {
        self.stated_time().and_then(Timestamp::parse_rfc3339).unwrap_or(recorded_at).min(recorded_at)
    }

    /// Whether it is about a device of the building whose trail has it.
    pub fn is_in_own_trail(&self) -> bool {
        self.trail.is_some_and(|site| id_in(self.subject).starts_with(&format!("{site}/")))
    }

    /// Other groups record an alarm as an event that its building has recorded as `door.forced` or `door.held`.
    pub fn repeats_door_alarm(&self) -> bool {
        let is_of_door = matches!(OwnEvent::parse(self.kind()), Some(OwnEvent::DoorForced | OwnEvent::DoorHeld | OwnEvent::Duress));
        self.is_event() && is_of_door && !self.is_in_own_trail() && self.text("id").is_some_and(is_made_by_gateway)
    }
}

/// Gateways give their own events 16 hexadecimal digits as an id.
fn is_made_by_gateway(id: &str) -> bool {
    id.len() == 16 && id.bytes().all(|digit| digit.is_ascii_hexdigit())
}
