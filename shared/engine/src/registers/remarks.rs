//! Puts on an entry what people report beside the values: their comments, and the checks that are not ok or not applicable.

use super::{entries, stages};
use crate::core::context::ApplyContext;
use crate::state::effect::Owner;
use crate::state::register::{EntryChange, Finding};
use spalla_shared::id::Actor;
use spalla_shared::value::Value;
use std::sync::Arc;

/// For an answered work item. Its own audit record has all of this.
pub(crate) fn add(
    context: &mut ApplyContext,
    owner: &Owner,
    by: &Actor,
    comment: Option<&Arc<str>>,
    findings: Vec<Finding>,
    answers: &Value,
) {
    let comment = comment.filter(|comment| !comment.trim().is_empty());
    if comment.is_none() && findings.is_empty() {
        return;
    }
    let Some((id, entry)) = owner.instance().and_then(|instance| context.state.entry_of_instance(instance)) else { return };
    let id = id.clone();
    let remark = EntryChange {
        at: context.time_of_day(),
        by: by.clone(),
        action: if findings.is_empty() { "comment" } else { "not-ok" }.into(),
        reason: comment.cloned().unwrap_or_default(),
        stage: entry.current_stay().map(|stay| stay.stage.clone()),
        values: Vec::new(),
        findings,
    };
    // The task may now fail, and whoever decides about that needs its values. If they are refused, so is the task.
    if !remark.findings.is_empty()
        && owner.instance() == Some(&id)
        && let Some(register) = context.state.registers.get(&entry.register).cloned()
    {
        _ = entries::save(context, &id, &stages::answers_for_fields(&register, answers), by);
    }
    entries::append_change(context, &id, remark);
}

/// Before the comment, which gives their reason.
pub(crate) fn add_skipped(context: &mut ApplyContext, owner: &Owner, by: &Actor, checks: Vec<Finding>) {
    let entry = owner.instance().filter(|_| !checks.is_empty()).and_then(|instance| context.state.entry_of_instance(instance));
    let Some((id, entry)) = entry else { return };
    let remark = EntryChange {
        at: context.time_of_day(),
        by: by.clone(),
        action: "not-applicable".into(),
        reason: Arc::default(),
        stage: entry.current_stay().map(|stay| stay.stage.clone()),
        values: Vec::new(),
        findings: checks,
    };
    entries::append_change(context, &id.clone(), remark);
}
