//! The messages of a plan: at its start, when it outlasts a fire, and the all-clear.

use crate::core::context::ApplyContext;
use crate::state::changes::Topic;
use crate::state::effect::{Effect, EffectClass, Owner, Request};
use crate::state::emergency::{FireMeanwhile, OwedAllClear, Purpose, RunningPlan};
use spalla_shared::id::EffectId;
use spalla_shared::resource::EmergencyPlan;
use spalla_shared::resource::emergency_plan::Message;
use spalla_shared::value::Value;
use std::sync::Arc;

pub const TEMPLATE: &str = "emergency";
/// A mail server confirms each of 20,000 recipients by itself.
const DEADLINE_MS: u64 = 600_000;

type News = (&'static str, Value);

/// Whether the effect is the message of a plan. A flow cannot cause one by naming its template.
pub fn is_of_plan(effect: &Effect) -> bool {
    matches!((&effect.owner, &effect.request), (Owner::Detached, Request::Notify { template, .. }) if **template == *TEMPLATE)
}

/// `was_drill`: people have heard of a drill, and may take this for a part of it.
pub(super) fn send(context: &mut ApplyContext, id: &str, was_drill: bool) {
    let Some(running) = context.state.emergencies.get(id).cloned() else { return };
    for earlier in &running.messages {
        context.close_effect(*earlier);
    }
    let roll_call = running.plan.roll_call.as_ref();
    let news = [
        ("musterPoint", text_or_null(roll_call.and_then(|roll_call| roll_call.muster_point.as_ref()))),
        ("wasDrill", Value::Bool(was_drill && running.purpose == Purpose::Real)),
        ("hasRollCall", Value::Bool(running.has_roll_call())),
        ("isAfterFire", Value::Bool(running.is_after_fire())),
    ];
    // An instruction could keep people in a burning building.
    let is_burning = running.fire == Some(FireMeanwhile::InForce);
    let instruction = running.plan.instruction.as_ref().filter(|_| !is_burning);
    let mut messages = Vec::new();
    for row in rows(&running).iter().filter(|row| !(is_burning && is_for_inside(row))) {
        messages.push(open(context, request(&running, row, instruction, &news)));
    }
    if let Some(running) = context.state.emergencies.get_mut(id) {
        running.messages = messages;
    }
    context.changed(Topic::Muster);
}

/// `running` is no longer in the state. If only silent plans outlast a fire, the fire itself tells its people to stay outside.
pub(super) fn end(context: &mut ApplyContext, running: &RunningPlan) {
    for message in &running.messages {
        context.close_effect(*message);
    }
    if context.state.group.site().is_none() {
        return;
    }
    for row in &rows(running) {
        owe_all_clear(context, running, row);
    }
    let others = &context.state.emergencies.running;
    let is_rest_silent = !others.is_empty() && others.iter().all(RunningPlan::is_silent);
    if running.plan.fire && is_rest_silent && context.state.emergencies().len() == others.len() {
        let news = [("hasEnded", Value::Bool(true)), ("isAfterFire", Value::Bool(true))];
        for row in running.plan.tell.iter().filter(|row| is_for_inside(row)) {
            let message = open(context, request(running, row, None, &news));
            context.state.emergencies.end_messages.push(message);
        }
    }
    send_all_clears(context);
}

/// People hear of an end only with that of the last emergency, because they take it to mean that all is well.
pub(super) fn send_all_clears(context: &mut ApplyContext) {
    if context.state.emergencies.owed_all_clears.is_empty() || !context.state.emergencies().is_empty() {
        return;
    }
    stop_end_messages(context);
    let owed = std::mem::take(&mut context.state.emergencies.owed_all_clears);
    context.state.emergencies.end_messages = owed.into_iter().map(|owed| open(context, owed.request)).collect();
}

/// The first plan that ends gives it its name, so that a silent one adds nothing for the people inside. A real one replaces a drill.
fn owe_all_clear(context: &mut ApplyContext, running: &RunningPlan, row: &Message) {
    let new = OwedAllClear {
        to: row.to.clone(),
        areas: running.roll_call_areas(),
        is_drill: running.purpose != Purpose::Real,
        request: request(running, row, None, &[("hasEnded", Value::Bool(true))]),
    };
    let owed = &mut context.state.emergencies.owed_all_clears;
    match owed.iter_mut().find(|known| known.to == new.to && (known.areas.is_empty() || known.areas == new.areas)) {
        Some(known) if known.is_drill && !new.is_drill => *known = new,
        Some(_) => {}
        None => owed.push(new),
    }
}

/// A late all-clear would contradict the next emergency.
pub(super) fn stop_end_messages(context: &mut ApplyContext) {
    for message in std::mem::take(&mut context.state.emergencies.end_messages) {
        context.close_effect(message);
    }
}

/// Those whom a fire has sent outside must learn of the plan before they go back in, unless it is silent.
fn rows(running: &RunningPlan) -> Vec<Message> {
    let mut rows = running.plan.tell.clone();
    if running.fire == Some(FireMeanwhile::Ended) && !running.is_silent() && !rows.iter().any(is_for_inside) {
        rows.push(Message { to: EmergencyPlan::INSIDE.into(), text: None, via: None });
    }
    rows
}

fn is_for_inside(row: &Message) -> bool {
    *row.to == *EmergencyPlan::INSIDE
}

fn request(running: &RunningPlan, row: &Message, instruction: Option<&Arc<str>>, news: &[News]) -> Request {
    let mut fields = describe(running);
    fields.extend_from_slice(news);
    fields.push(("text", text_or_null(row.text.as_ref().or(instruction))));
    fields.push(("since", Value::Int(running.since.millis())));
    let to = if is_for_inside(row) { format!("site:{}", running.site).into() } else { row.to.clone() };
    Request::Notify { to, template: TEMPLATE.into(), data: Value::object(fields), via: row.via.clone() }
}

fn open(context: &mut ApplyContext, request: Request) -> EffectId {
    context.open_effect(Owner::Detached, EffectClass::Neutral, context.now.plus(DEADLINE_MS), request)
}

/// The data of its events and messages.
pub(super) fn describe(running: &RunningPlan) -> Vec<(&'static str, Value)> {
    vec![
        ("site", Value::from(running.site.as_str())),
        ("plan", Value::from(running.plan.short_name())),
        ("title", Value::from(running.plan.shown_title())),
        ("areas", Value::array(running.roll_call_areas().into_iter().map(Value::from).collect())),
        ("isFire", Value::Bool(running.plan.fire)),
        ("isDrill", Value::Bool(running.purpose != Purpose::Real)),
    ]
}

pub(super) fn text_or_null(text: Option<&Arc<str>>) -> Value {
    text.cloned().map_or(Value::Null, Value::String)
}
