//! What an audit record adds to the reports, and whether another record tells of the same thing. The groups of a mesh repeat each other's
//! records, and each sends its whole trail.

use super::report::{EventClass, ReceivedEvent};
use spalla_api::records::figures::{Figure, Recorded};
use spalla_shared::audit::AuditCategory;
use spalla_shared::time::Timestamp;
use spalla_shared::topic::is_name;
use spalla_shared::value::Value;

/// The beginning of the type of an event with an audit record.
const AUDIT: &str = "spalla.audit.";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Happening {
    pub figure: Option<Figure>,
    /// The building that the record names.
    pub site: Option<String>,
    pub at: Timestamp,
    pub origin: Origin,
    pub actor: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Origin {
    Original,
    Copy,
    /// One trail or several have it, and nothing marks the copies: the first record with this identity is the original.
    FirstWith(String),
}

impl Happening {
    /// `trail`: the building whose group has sent the event. `None` if the event is no audit record.
    pub fn of(event: &ReceivedEvent, trail: Option<&str>) -> Option<Self> {
        let action = event.kind.strip_prefix(AUDIT).filter(|action| event.class == EventClass::Audit && !action.is_empty())?;
        let body = Value::from_json(&event.body).unwrap_or_default();
        let nothing = Value::Null;
        let whole = body.get("data").unwrap_or(&nothing);
        let data = whole.get("data").unwrap_or(&nothing);
        // An erasure wraps the data that it has changed.
        let fields = data.get("erased").and(data.get("data")).unwrap_or(data);
        let record = Recorded { trail, action, subject: &event.subject, fields };
        let actor = whole.get("actor").and_then(Value::as_str).unwrap_or_default();
        let is_step_of_visit = AuditCategory::Visit.contains(action) && record.stated_time().is_some();
        let is_mirrored = trail.is_some() && actor == "group:mesh";
        let origin = if is_mirrored || record.text("decidedBy").is_some() || record.repeats_door_alarm() {
            Origin::Copy
        } else if is_step_of_visit || (record.is_event() && record.text("id").is_some()) {
            let parts = [Some(record.kind()), Some(record.subject), record.stated_time(), record.text("id")];
            // One moment of a visit can have several steps of a kind, such as two messages.
            let about = if is_step_of_visit { record.text("about") } else { None };
            Origin::FirstWith(format!("{parts:?} {about:?}"))
        } else {
            Origin::Original
        };
        let figure = record.figure();
        let names_site = figure.is_some() || (is_step_of_visit && record.text("site").is_some()) || record.subject.starts_with("/sites/");
        let site = if names_site { record.site().filter(|site| is_name(site)) } else { None };
        Some(Self { figure, site, at: record.happened_at(event.at), origin, actor: actor.to_owned() })
    }
}
