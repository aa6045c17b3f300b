//! An incident is a work item of whoever owns the flow. The stopped token owns the item, so it ends with the incident.

use super::{Cursor, Interpreter};
use crate::core::{trace, work_items};
use crate::flows::restore;
use crate::record::InstanceStatus;
use crate::state::changes::Topic;
use crate::state::effect::Owner;
use crate::state::work_item::WorkItemKind;
use serde_json::json;
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, InstanceId};
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;

/// When another system fails for thousands of instances, the work of all other flows must still find room.
const OPEN_WORK_ITEMS_MAX: usize = work_items::WORK_ITEMS_MAX / 2;
const REASON_LEN_MAX: usize = 500;

impl Interpreter<'_, '_> {
    pub(super) fn ask_owner(&mut self, cursor: &mut Cursor, problem: &Problem) {
        let state = &*self.context.state;
        if !state.rules().incidents_are_work() || state.work_items.len() >= OPEN_WORK_ITEMS_MAX {
            return;
        }
        let entry = state.entry_of_instance(&cursor.id);
        let register = entry.and_then(|(_, entry)| state.registers.get(&entry.register));
        let to = work_items::owner_of(state, register.map(|register| &**register), state.building_of_instance(&cursor.id).as_ref());
        let key = entry.map(|(_, entry)| entry.label.clone()).or_else(|| self.instance(&cursor.id)?.business_key.clone());
        let reason: String = problem.detail.as_deref().unwrap_or(&problem.title).chars().take(REASON_LEN_MAX).collect();
        let subject = key.map_or_else(|| cursor.plan.title.to_string(), |key| format!("{} {key}", cursor.plan.title));
        let title = format!("{subject} has stopped: {reason}");
        let data =
            json!({ "about": "stopped", "subject": subject, "reason": reason, "instance": cursor.id, "entry": entry.map(|(id, _)| id) });
        let next = json!({ "title": "What now?", "enum": ["retry", "cancel"] });
        let mut kind = WorkItemKind::task(title.into());
        if let WorkItemKind::Task { form, .. } = &mut kind {
            *form = Value::from(&json!({ "type": "object", "required": ["next"], "properties": { "next": next } }));
        }
        if entry.is_some() {
            self.context.changed(Topic::Entries);
        }
        let owner = self.new_owner(cursor);
        work_items::open_for(self.context, owner, to, kind, Value::from(&data));
    }

    pub(super) fn withdraw_question(&mut self, owner: &Owner) {
        if let Some(instance) = owner.instance()
            && self.context.state.rules().incidents_are_work()
        {
            work_items::withdraw(self.context, instance, |waiting| waiting == owner);
            self.context.changed(Topic::Entries);
        }
    }

    /// `output`: that of the work item.
    pub(super) fn incident_answered(&mut self, id: &InstanceId, token: u32, output: &Value) {
        let next = output.get("answers").and_then(|answers| answers.get("next")).and_then(Value::as_str);
        let Some((by, next)) = output.get("by").and_then(Value::as_str).map(Actor::new).zip(next) else { return };
        trace::record_operator_action(self.context, id, next, &by);
        if next == "cancel" {
            self.context.audit(by, AuditAction::OperatorCancel, id.as_str(), output.get("comment").cloned().unwrap_or_default());
            return self.end_instance(id, InstanceStatus::Cancelled, Value::Null, None);
        }
        self.context.audit(by, AuditAction::OperatorRetry, id.as_str(), Value::Null);
        if let Some(instance) = self.instance_mut(id).filter(|instance| instance.incident.as_ref().is_some_and(|open| open.token == token))
        {
            restore::record_retry(instance);
        }
        self.restart_task(id, token);
    }
}
