//! Registers and their open entries. A closed entry leaves the state in a record for the history.

use super::shared_map::SharedMap;
use crate::record::InstanceStatus;
use serde::{Deserialize, Serialize};
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{Actor, DeviceId, InstanceId, SiteId, WorkItemId};
use spalla_shared::resource::Register;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

pub type DeclaredRegisters = BTreeMap<Arc<str>, Arc<Register>>;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct OpenEntries {
    /// An entry with a flow has the id of its instance.
    pub by_id: SharedMap<InstanceId, Arc<RegisterEntry>>,
    /// Observations that wait for a person to choose their entry.
    pub questions: BTreeMap<WorkItemId, Question>,
    /// The entry that each device has measured last, and when.
    pub last_measured: BTreeMap<DeviceId, (InstanceId, Timestamp)>,
}

impl OpenEntries {
    pub fn is_empty(&self) -> bool {
        self.by_id.is_empty() && self.questions.is_empty() && self.last_measured.is_empty()
    }
}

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

/// What a person has done with an entry, outside of its work items.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct EntryChange {
    pub at: Timestamp,
    pub by: Actor,
    pub action: Arc<str>,
    pub reason: Arc<str>,
    pub stage: Option<Arc<str>>,
    pub values: Vec<ChangedValue>,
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
    /// Those of them that a person must confirm before they run again.
    pub held: BTreeSet<Arc<str>>,
    /// A device or a person has reported its arrival.
    pub has_arrived: bool,
    pub timer: Option<Timestamp>,
    /// The newest missed target that the owner has been asked about.
    pub reported: Option<Timestamp>,
    pub late_item: Option<WorkItemId>,
}

/// What a device has seen or measured, and the entries that it may be about.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Question {
    pub flow: FlowKey,
    /// The function that waits for such observations.
    pub function: Arc<str>,
    pub device: DeviceId,
    pub site: Option<SiteId>,
    /// The field that identifies an entry, and what the device has read for it.
    pub seen: Option<(Arc<str>, Value)>,
    pub value: Value,
    /// Each choice with its entry, and the task at which that waits.
    pub choices: Vec<(Arc<str>, InstanceId, Arc<str>)>,
    pub expires_at: Timestamp,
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

impl Question {
    /// Adds an entry to the choices. Equal labels get numbers.
    pub fn offer(&mut self, label: &str, entry: &InstanceId, task: &Arc<str>) {
        let is_free = |text: &String| text != Self::NEW && text != Self::NONE && self.choices.iter().all(|(known, ..)| **known != **text);
        let mut texts = std::iter::once(label.to_owned()).chain((2..).map(|number| format!("{label} ({number})")));
        let text = texts.find(is_free).unwrap_or_default();
        self.choices.push((text.into(), entry.clone(), task.clone()));
    }

    /// The choice that starts an entry for an arrival.
    pub const NEW: &str = "new";
    pub const NONE: &str = "none";
}

impl Run {
    /// The flow may come to tasks again that it has run.
    pub fn hold_repetitions(&mut self) {
        self.held = self.acted.clone();
    }
}

impl super::State {
    pub(crate) fn entry_mut(&mut self, id: &InstanceId) -> Option<&mut RegisterEntry> {
        self.entries.by_id.get_mut(id).map(Arc::make_mut)
    }

    pub(crate) fn run_mut(&mut self, id: &InstanceId) -> Option<&mut Run> {
        self.entry_mut(id)?.run.as_deref_mut()
    }

    /// The entry of the instance, or of the flow that waits for it.
    pub fn entry_of_instance<'a>(&'a self, id: &'a InstanceId) -> Option<(&'a InstanceId, &'a Arc<RegisterEntry>)> {
        let mut with_parents = std::iter::successors(Some(id), |id| self.instances.get(*id)?.parent.as_ref()?.instance());
        with_parents.find_map(|id| self.entries.by_id.get_key_value(id))
    }
}
