//! An entry of a register: the state has it while it is open, and a record carries it to the history.

use super::instance_status::InstanceStatus;
use serde::{Deserialize, Serialize};
use spalla_shared::id::{Actor, SiteId, WorkItemId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// All its times are times of day.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RegisterEntry {
    pub register: Arc<str>,
    pub site: Option<SiteId>,
    /// An object without the empty fields.
    pub values: Value,
    /// The text of the key field.
    pub label: Arc<str>,
    /// The search form of each value, in a line of its own.
    pub search: Arc<str>,
    pub opened_at: Timestamp,
    pub opened_by: Actor,
    /// From when its time runs.
    pub began_at: Option<Timestamp>,
    /// By the target of the register.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub due: Option<Timestamp>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stays: Vec<Stay>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub changes: Vec<EntryChange>,
    pub revision: u32,
    /// While its flow runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub run: Option<Box<Run>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub closed: Option<(Timestamp, InstanceStatus)>,
    /// Its flow has completed with `outcome: refused`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_refused: bool,
}

/// One time in a stage.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Stay {
    pub stage: Arc<str>,
    pub entered_at: Timestamp,
    pub left_at: Option<Timestamp>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub due: Option<Timestamp>,
    /// Who has answered last in it, and their choice.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub by: Option<Actor>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub result: Option<Arc<str>>,
}

/// A repair of an entry, or a remark in the answer to one of its work items.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct EntryChange {
    pub at: Timestamp,
    pub by: Actor,
    pub action: Arc<str>,
    pub reason: Arc<str>,
    pub stage: Option<Arc<str>>,
    pub values: Vec<ChangedValue>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub findings: Vec<Finding>,
}

/// A check that is not ok.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Finding {
    pub text: Arc<str>,
    /// Null if there is none.
    pub photo: Value,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ChangedValue {
    pub field: Arc<str>,
    pub from: Value,
    pub to: Value,
}

/// Tasks are known by their names here, because these outlast a new version of the flow.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Run {
    /// Of the current stage.
    pub target: Option<Arc<str>>,
    /// For each top-level task in which somebody has decided or signed: the fields that this was about.
    pub approved: BTreeMap<Arc<str>, BTreeSet<Arc<str>>>,
    /// Tasks that have operated a device, or written to another system.
    pub acted: BTreeSet<Arc<str>>,
    /// Such tasks that a person must confirm before they run.
    pub held: BTreeSet<Arc<str>>,
    /// From when a person has skipped the signal of a device until a device or a person next answers, nothing operates a device unasked:
    /// whoever only tidies up must not open a gate by that. The set has the tasks that have stopped for it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unprompted: Option<BTreeSet<Arc<str>>>,
    /// A device or a person has reported its arrival.
    pub has_arrived: bool,
    pub timer: Option<Timestamp>,
    /// The newest missed target that the owner has been asked about.
    pub reported: Option<Timestamp>,
    pub late_item: Option<WorkItemId>,
}

impl RegisterEntry {
    /// Null if the field is empty.
    pub fn value(&self, field: &str) -> &Value {
        self.values.get(field).unwrap_or(&Value::Null)
    }

    pub fn current_stay(&self) -> Option<&Stay> {
        self.stays.last().filter(|stay| stay.left_at.is_none())
    }

    pub fn closed_at(&self) -> Option<Timestamp> {
        self.closed.map(|(at, _)| at)
    }

    /// `None` while it is open.
    pub fn outcome(&self) -> Option<&'static str> {
        self.closed.map(|(_, status)| match status {
            InstanceStatus::Faulted => "faulted",
            InstanceStatus::Cancelled => "cancelled",
            _ if self.is_refused => "refused",
            _ => "completed",
        })
    }

    /// Lists sort and filter by it.
    pub fn listed_at(&self) -> Timestamp {
        self.began_at.unwrap_or(self.opened_at)
    }

    /// Of an open entry: the earliest target that applies now.
    pub fn next_due(&self) -> Option<Timestamp> {
        if self.closed.is_some() {
            return None;
        }
        self.current_stay().and_then(|stay| stay.due).into_iter().chain(self.due).min()
    }

    pub fn is_late(&self, now: Timestamp) -> bool {
        self.next_due().is_some_and(|due| due < now)
    }

    pub fn has_missed_a_target(&self, now: Timestamp) -> bool {
        self.due.is_some_and(|due| due < self.closed_at().unwrap_or(now)) || self.stays.iter().any(|stay| stay.is_late(now))
    }

    pub fn duration_ms(&self) -> Option<u64> {
        Some(self.closed_at()?.since(self.began_at?))
    }
}

impl Stay {
    pub fn is_late(&self, now: Timestamp) -> bool {
        self.due.is_some_and(|due| due < self.left_at.unwrap_or(now))
    }
}

impl Run {
    /// The flow may come to tasks again that it has run.
    pub fn hold_repetitions(&mut self) {
        self.held = self.acted.clone();
        self.unprompted.iter_mut().for_each(BTreeSet::clear);
    }

    /// Whether the task must stop before it operates a device. It runs once when a person then tries it again.
    pub fn stops_as_unprompted(&mut self, task: &Arc<str>) -> bool {
        self.unprompted.as_mut().is_some_and(|stopped| !stopped.remove(task) && stopped.insert(task.clone()))
    }
}
