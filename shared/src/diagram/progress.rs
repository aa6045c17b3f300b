//! Progress of an instance: the status of each task, from its trace and current positions.

use jiff::tz::TimeZone;
use serde_json::Value;
use std::collections::BTreeMap;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mark {
    Done,
    Skipped,
    Failed,
    /// The instance is waiting in this task.
    Current,
    /// The task has an incident and needs an operator.
    Blocked,
}

impl Mark {
    pub fn label(self) -> &'static str {
        match self {
            Self::Done => "done",
            Self::Skipped => "skipped",
            Self::Failed => "failed",
            Self::Current => "current",
            Self::Blocked => "needs an operator",
        }
    }
}

/// Marks and notes by task reference.
#[derive(Clone, Debug, Default)]
pub struct Progress {
    marks: BTreeMap<String, Mark>,
    notes: BTreeMap<String, String>,
    /// Id and status of the instance, for the header of the diagram.
    pub headline: String,
}

impl Progress {
    /// Reads an instance in the format of the API: `{id, status, business_key, positions, incident, trace}`.
    pub fn from_instance(instance: &Value, zone: &str) -> Self {
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let mut marks = BTreeMap::new();
        for entry in instance["trace"].as_array().into_iter().flatten() {
            let mark = match entry["event"].as_str().unwrap_or_default() {
                "completed" => Some(Mark::Done),
                "skipped" => Some(Mark::Skipped),
                "faulted" | "incident" | "cancelled" => Some(Mark::Failed),
                "started" => None,
                _ => continue,
            };
            match mark {
                Some(mark) => marks.insert(text(&entry["reference"]), mark),
                // A new run of the task, in a loop or after an error, replaces the previous result.
                None => marks.remove(&text(&entry["reference"])),
            };
        }
        let mut notes = BTreeMap::new();
        let zone = TimeZone::get(zone).unwrap_or(TimeZone::UTC);
        for position in instance["positions"].as_array().into_iter().flatten() {
            let (reference, waits_for) = (text(&position["reference"]), position["waits_for"].as_str().unwrap_or_default());
            if waits_for == "join" {
                continue;
            }
            let since = position["since"].as_i64().and_then(|at| jiff::Timestamp::from_millisecond(at).ok());
            let since = since.map(|at| at.to_zoned_datetime(zone.clone()).strftime(" since %H:%M").to_string()).unwrap_or_default();
            let waits = match waits_for {
                "effect" => "waits for a response",
                "timer" => "waits for a timer",
                "event" => "waits for an event",
                "pool" => "waits for a free resource",
                "work-item" => "waits for a person",
                "child" => "waits for another flow",
                "incident" => "paused: an operator must decide",
                _ => "about to continue",
            };
            marks.insert(reference.clone(), if waits_for == "incident" { Mark::Blocked } else { Mark::Current });
            notes.insert(reference, format!("{waits}{since}"));
        }
        let status = if instance["incident"].is_object() { "needs an operator".to_owned() } else { text(&instance["status"]) };
        let key = instance["business_key"].as_str().map(|key| format!(" ({key})")).unwrap_or_default();
        Self { marks, notes, headline: format!("instance {}{key}: {status}", text(&instance["id"])) }
    }

    pub fn mark(&self, reference: &str) -> Option<Mark> {
        self.marks.get(reference).copied()
    }
    /// What the instance waits for in this task.
    pub fn note(&self, reference: &str) -> Option<&str> {
        self.notes.get(reference).map(String::as_str)
    }
}
