//! Puts on an entry what people report beside the values: their comments, and the checks that are not ok or not applicable.

use super::{entries, stages};
use crate::core::context::ApplyContext;
use crate::state::effect::Owner;
use crate::state::register::{EntryChange, Finding};
use spalla_shared::id::Actor;
use spalla_shared::value::Value;
use std::sync::Arc;

#[derive(Default)]
pub(crate) struct Checks {
    pub not_ok: Vec<Finding>,
    pub not_applicable: Vec<Finding>,
}

/// For an answered work item. Its own audit record has all of this.
pub(crate) fn add(context: &mut ApplyContext, owner: &Owner, by: &Actor, comment: Option<&Arc<str>>, checks: Checks, answers: &Value) {
    let Some((id, entry)) = owner.instance().and_then(|instance| context.state.entry_of_instance(instance)) else { return };
    let id = id.clone();
    let stage = entry.current_stay().map(|stay| stay.stage.clone());
    let Checks { not_ok, not_applicable } = checks;
    // The task may now fail, and whoever decides about that needs its values. If they are refused, so is the task.
    if !not_ok.is_empty()
        && owner.instance() == Some(&id)
        && let Some(register) = context.state.registers.get(&entry.register).cloned()
    {
        _ = entries::save(context, &id, &stages::answers_for_fields(&register, answers), by);
    }
    let comment = comment.filter(|comment| !comment.trim().is_empty()).cloned().unwrap_or_default();
    let action = if not_ok.is_empty() { "comment" } else { "not-ok" };
    // The comment comes last, because it also gives the reason for what is not applicable.
    for (action, reason, findings) in [("not-applicable", Arc::default(), not_applicable), (action, comment, not_ok)] {
        if !reason.is_empty() || !findings.is_empty() {
            let at = context.time_of_day();
            let remark =
                EntryChange { at, by: by.clone(), action: action.into(), reason, stage: stage.clone(), values: Vec::new(), findings };
            entries::append_change(context, &id, remark);
        }
    }
}
