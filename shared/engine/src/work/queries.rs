//! What gateways ask about open work items. The history has those that are closed.

use crate::core::dedupe;
use crate::state::State;
use crate::state::work_item::WorkItem;
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{InstanceId, WorkItemId};
use spalla_shared::resource::Rota;

impl State {
    pub fn all_rotas(&self) -> impl Iterator<Item = &Rota> {
        self.rotas.values().map(AsRef::as_ref)
    }

    /// Whether the lines of a `checklist` take answers. They do not while a gateway of an earlier release is in the group.
    pub fn takes_answered_checks(&self) -> bool {
        self.rules().has_work_forms()
    }

    pub fn open_work_item(&self, id: &WorkItemId) -> Option<&WorkItem> {
        self.work_items.get(id)
    }

    pub fn is_work_item_open(&self, id: &WorkItemId) -> bool {
        self.work_items.contains_key(id)
    }

    pub fn open_work_items(&self) -> impl ExactSizeIterator<Item = &WorkItem> {
        self.work_items.values()
    }

    pub fn open_work_items_of<'a>(&'a self, instance: &InstanceId) -> impl Iterator<Item = &'a WorkItem> {
        self.open_work_items().filter(move |item| item.owner.instance() == Some(instance))
    }

    /// The flow that waits for the answer. `None`: the engine itself has opened the work item.
    pub fn flow_of_work_item(&self, item: &WorkItem) -> Option<&FlowKey> {
        Some(&self.instances.get(item.owner.instance()?)?.flow)
    }

    /// Whether a flow with the effect `alarm` waits for it.
    pub fn is_alarm(&self, item: &WorkItem) -> bool {
        self.flow_of_work_item(item).is_some_and(|flow| self.effects_of_flow(flow).alarm)
    }

    /// Whether this group remembers an answer with this idempotency key, also after its work item was closed.
    pub fn has_answer_with_key(&self, key: &str) -> bool {
        self.dedupe_entries.contains_key(&dedupe::work_item_key(key))
    }
}
