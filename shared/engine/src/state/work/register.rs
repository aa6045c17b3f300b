//! Registers and their open entries. A closed entry leaves the state in a record for the history.

pub use crate::record::{ChangedValue, EntryChange, Finding, RegisterEntry, Run, Stay};
use crate::state::shared_map::SharedMap;
use serde::{Deserialize, Serialize};
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{DeviceId, InstanceId, SiteId, WorkItemId};
use spalla_shared::resource::Register;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::sync::Arc;

/// After a measurement, the same thing can settle on the device again.
pub(crate) const LEAVING_TIME_MS: u64 = 2 * 60_000;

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

impl crate::state::State {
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
