//! A task for the operators that belongs to no flow.

use crate::context::ApplyContext;
use crate::state::effect::Owner;
use crate::state::work_item::{WorkItem, WorkItemKind};
use spalla_shared::id::{Actor, WorkItemId};
use spalla_shared::value::Value;

const RECIPIENTS: &str = "role:operator";

pub(crate) fn create(context: &mut ApplyContext, title: &str) -> WorkItemId {
    let id = WorkItemId::new(context.new_id("work-item"));
    let record = Value::object([("kind", "task"), ("to", RECIPIENTS), ("text", title)].map(|(key, text)| (key, Value::from(text))));
    context.audit(Actor::system(), "work-item.created", id.as_str(), record);
    let item = WorkItem {
        id: id.clone(),
        owner: Owner::Detached,
        to: RECIPIENTS.into(),
        kind: WorkItemKind::Task { title: title.into(), checklist: Vec::new(), form: Value::Null },
        data: Value::empty_object(),
        created_at: context.now,
        claimed_by: None,
        votes: Vec::new(),
        handed_links: Vec::new(),
        handling: Default::default(),
    };
    context.state.work_items.insert(id.clone(), item);
    id
}
