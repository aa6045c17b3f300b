//! The calendar entry of an invitation (RFC 5545 and 5546). Calendars are shared, so it has neither the code nor a link to the pass.

use icalendar::{Calendar, Component, Event, EventLike, Property};
use spalla_api::access::visits::guests::BuildingView;
use spalla_engine::state::visit::Visit;
use spalla_shared::id::InstanceId;
use spalla_shared::time::Timestamp;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Method {
    /// One visit, which replaces an earlier entry.
    Request,
    /// Several visits: a request can have only one.
    Publish,
    Cancel,
}

impl Method {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Request => "REQUEST",
            Self::Publish => "PUBLISH",
            Self::Cancel => "CANCEL",
        }
    }
}

/// One entry for each visit, from its first start to its last end. `organizer`: the address from which the message comes.
pub fn calendar_file(
    method: Method,
    visits: &[(InstanceId, Visit)],
    (summary, description): (&str, &str),
    building: &BuildingView,
    organizer: &str,
) -> String {
    let utc = |at: Timestamp| jiff::Timestamp::from_millisecond(at.millis()).unwrap_or_default().strftime("%Y%m%dT%H%M%SZ").to_string();
    let place = [Some(building.title.as_str()), building.address.as_deref()];
    let place = place.into_iter().flatten().flat_map(str::lines).collect::<Vec<_>>().join(", ");
    let mut calendar = Calendar::new();
    calendar.append_property(("METHOD", method.as_str()));
    for (id, visit) in visits {
        let (from, until) = (visit.from.unwrap_or(visit.created_at), visit.until.unwrap_or(visit.created_at));
        let mut event = Event::new();
        event.uid(&format!("visit-{id}@spalla")).summary(summary).description(description).location(&place);
        event.sequence(visit.journey.as_ref().map_or(0, |journey| journey.revision));
        for (name, at) in [("DTSTAMP", visit.changed_at), ("DTSTART", from), ("DTEND", until)] {
            event.add_property(name, utc(at));
        }
        event.add_property("STATUS", if method == Method::Cancel { "CANCELLED" } else { "CONFIRMED" });
        event.add_property("ORGANIZER", format!("mailto:{organizer}"));
        if let Some(email) = visit.visitor.email.as_ref().filter(|_| method != Method::Publish) {
            // Nobody reads the answers.
            event.append_property(Property::new("ATTENDEE", format!("mailto:{email}")).add_parameter("RSVP", "FALSE").done());
        }
        calendar.push(event.done());
    }
    calendar.to_string()
}
