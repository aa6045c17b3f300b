//! What a record says by itself, and both the index and the filters need: its decision at a door, and its instance.

use super::line::Decoded;
use spalla_shared::id::GroupId;
use spalla_shared::time::Timestamp;

/// The action that creates a work item.
pub const QUESTION: &str = "work-item.created";
const OPENING_FLOWS: [&str; 2] = ["spalla/open-door:", "spalla/open-for-responders:"];
const OPENING_NOTES: [&str; 2] = ["opened ", "opening not confirmed: "];

pub struct Decision<'a> {
    record: &'a Decoded<'a>,
    pub is_granted: bool,
}

impl<'a> Decision<'a> {
    /// Includes the notes with which the ready flows end an opening by hand that has, or may have, taken place.
    pub fn of(record: &'a Decoded<'a>) -> Option<Self> {
        let begins =
            |name: &str, starts: [&str; 2]| record.text(name).is_some_and(|text| starts.iter().any(|start| text.starts_with(start)));
        let is_granted = match &*record.action {
            "access.granted" | "access.admitted" => true,
            "access.denied" | "access.refused" => false,
            "note" if begins("flow", OPENING_FLOWS) && begins("text", OPENING_NOTES) => true,
            _ => return None,
        };
        Some(Self { record, is_granted })
    }

    pub fn site(&self) -> &'a str {
        site_of(&self.record.subject)
    }

    /// The group that has decided, if this record repeats its decision.
    pub fn decided_by(&self) -> Option<&'a str> {
        self.record.text("decidedBy")
    }

    /// Every time that a filter compares.
    pub fn times(&self) -> [Timestamp; 3] {
        [self.record.at, happened(self.record), self.record.time("presentedAt").unwrap_or(self.record.at)]
    }

    /// Whether the trail of `group` has it too, if that begins at `since`. The time of a stored or delayed event is not that of its decision.
    pub fn is_copy(&self, (group, since): &(GroupId, Timestamp)) -> bool {
        let is_delayed = matches!(self.record.text("reason"), Some("historical" | "too-old"));
        let is_earlier = self.record.at < *since || !is_delayed && self.record.time("presentedAt").is_some_and(|at| at < *since);
        self.decided_by() == Some(group.as_str()) && !is_earlier
    }
}

/// Empty if the subject is no door.
pub fn site_of(door: &str) -> &str {
    door.split_once('/').map_or("", |(site, _)| site)
}

/// A controller and a repetition tell the time of their event.
pub fn happened(record: &Decoded<'_>) -> Timestamp {
    let field = if record.field("at").is_none() && record.field("decidedBy").is_some() { "presentedAt" } else { "at" };
    record.time(field).unwrap_or(record.at)
}

/// The id of the instance that a record names itself.
pub fn own_instance<'a>(record: &'a Decoded<'_>) -> Option<&'a str> {
    if ["instance.", "operator.", "entry."].iter().any(|category| record.action.starts_with(category)) {
        return record.subject.split(' ').next();
    }
    record.actor.strip_prefix("flow:").or_else(|| if is_answer(record) { None } else { record.text("instance") })
}

fn is_answer(record: &Decoded<'_>) -> bool {
    record.action.starts_with("work-item.") && record.action != QUESTION
}
