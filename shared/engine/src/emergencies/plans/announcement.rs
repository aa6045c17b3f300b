//! What a plan does besides doors, in whichever group runs it: its record, its event, its outputs, and the question for its all-clear.

use super::messages::{self, describe, text_or_null};
use super::{inputs, outputs};
use crate::core::context::ApplyContext;
use crate::core::relay::{self, Receivers};
use crate::core::work_items;
use crate::emergencies::all_clear;
use crate::state::changes::Topic;
use crate::state::emergency::{Purpose, RunningPlan, SITE_OF_WORK_ITEM};
use crate::state::work_item::WorkItemKind;
use spalla_shared::audit::AuditAction;
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::event::OwnEvent;
use spalla_shared::id::{Actor, WorkItemId};
use spalla_shared::resource::emergency_plan::AllClear;
use spalla_shared::value::Value;
use std::sync::Arc;

/// `was_drill`: people have heard of a drill, and may take this for a part of it.
pub(super) fn announce_start(context: &mut ApplyContext, id: &str, was_drill: bool) {
    let Some(running) = context.state.emergencies.get(id).cloned() else { return };
    record(context, &running, AuditAction::EmergencyStarted, &running.by, running.reason.as_ref());
    raise(context, &running, OwnEvent::EmergencyStarted);
    outputs::switch_on(context, &running);
    messages::send(context, id, was_drill);
    ask_for_all_clear(context, id);
}

/// `running` is no longer in the state.
pub(super) fn announce_end(context: &mut ApplyContext, running: &RunningPlan, by: &Actor, reason: Option<&Arc<str>>) {
    record(context, running, AuditAction::EmergencyEnded, by, reason);
    raise(context, running, OwnEvent::EmergencyEnded);
    outputs::switch_off(context, running);
    withdraw(context, running.all_clear.as_ref());
    messages::end(context, running);
}

/// Replaces a question that has votes, so that these no longer count. There is none while an input is in alarm.
pub(super) fn ask_for_all_clear(context: &mut ApplyContext, id: &str) {
    let Some(running) = context.state.emergencies.get(id).cloned() else { return };
    // No button reaches the mesh group.
    let in_mesh = running.stand_in.as_ref().map(|_| AllClear { role: "guard".into(), approvals: None });
    let Some(ended_by) = running.plan.ended_by.clone().or(in_mesh) else { return };
    if !inputs::in_alarm(context.state, &running).is_empty() {
        withdraw(context, running.all_clear.as_ref());
        return set_question(context, id, None);
    }
    let open = running.all_clear.as_ref().and_then(|item| context.state.work_items.get(item));
    if open.is_some_and(|item| item.votes.is_empty()) {
        return;
    }
    withdraw(context, running.all_clear.as_ref());
    let title = context.state.sites.get(running.site.as_str()).map(|site| &*site.title).filter(|title| !title.is_empty());
    let building = title.unwrap_or(running.site.as_str());
    let plan = running.plan.shown_title();
    let question = match inputs::not_reset(&running).next() {
        Some(lost) => {
            let input = context.state.device_title(lost).unwrap_or(lost.as_str());
            format!("{plan}: “{input}” was still in alarm when it was lost. Check the panel. All clear in {building}?")
        }
        None => format!("{plan}: all clear in {building}?"),
    };
    let choices = vec![all_clear::CHOICE.into()];
    let kind = WorkItemKind::Approval { question: question.into(), choices, quorum: ended_by.approvals.unwrap_or(1) };
    let site = Value::from(running.site.as_str());
    let mut data = vec![(SITE_OF_WORK_ITEM, site.clone())];
    if running.plan.roll_call.is_some() {
        data.push(("rollCalls", Value::array(vec![site])));
    }
    let item = work_items::open_without_flow(context, format!("role:{}", ended_by.role).into(), kind, Value::object(data));
    all_clear::fit_open(context.state, &item);
    set_question(context, id, Some(item));
}

fn set_question(context: &mut ApplyContext, id: &str, item: Option<WorkItemId>) {
    if let Some(running) = context.state.emergencies.get_mut(id) {
        running.all_clear = item;
    }
    context.changed(Topic::WorkItems);
}

/// A plan with an all-clear has an open question exactly when none of its inputs is in alarm. Nothing else could end it.
pub(super) fn fit_questions(context: &mut ApplyContext) {
    let state = &*context.state;
    let mut unfitting = Vec::new();
    for running in state.emergencies.running.iter().filter(|running| running.plan.ended_by.is_some()) {
        let is_asked = running.all_clear.as_ref().is_some_and(|item| state.work_items.contains_key(item));
        if is_asked != inputs::in_alarm(state, running).is_empty() {
            unfitting.push(running.id.clone());
        }
    }
    for id in unfitting {
        ask_for_all_clear(context, &id);
    }
}

pub(super) fn withdraw(context: &mut ApplyContext, item: Option<&WorkItemId>) {
    if let Some(item) = item.and_then(|item| work_items::close(context, item)) {
        context.audit(Actor::system(), AuditAction::WorkItemWithdrawn, item.id.as_str(), Value::empty_object());
    }
}

pub(super) fn record(context: &mut ApplyContext, running: &RunningPlan, action: AuditAction, by: &Actor, reason: Option<&Arc<str>>) {
    let data = Value::object([
        ("plan", Value::from(running.plan.short_name())),
        ("title", Value::from(running.plan.shown_title())),
        ("drill", Value::Bool(running.purpose != Purpose::Real)),
        ("reason", text_or_null(reason)),
    ]);
    context.audit(by.clone(), action, running.site.as_str(), data);
}

fn raise(context: &mut ApplyContext, running: &RunningPlan, kind: OwnEvent) {
    let site = &running.site;
    let event = context.new_event(kind, format!("/sites/{site}"), Some(site.as_str().into()), Value::object(describe(running)));
    relay::raise(context, event, Receivers::All(OutboxClass::State));
}
