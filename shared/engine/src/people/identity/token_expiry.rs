//! Tells people before an API token ends: a task for the operators, and an alarm a month before, a week before, and at the end. Both end when
//! the token is renewed or removed.

use crate::core::context::ApplyContext;
use crate::core::relay::{self, Receivers};
use crate::core::work_items;
use crate::state::identity::{ApiToken, TOKEN_NOTICE_MS, TOKEN_REMINDER_MS, TokenNotice};
use crate::state::{Timer, TimerKind};
use spalla_shared::audit::AuditAction;
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::event::OwnEvent;
use spalla_shared::id::Actor;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Compares the notices with the tokens, and sets the time for the next comparison.
pub(crate) fn review(context: &mut ApplyContext) {
    if !context.state.rules().tokens_can_be_renewed() {
        return;
    }
    let now = context.now;
    let tokens = context.state.identity.api_tokens.values();
    let ending: Vec<ApiToken> = tokens.filter(|token| token.needs_renewal(now)).cloned().collect();
    for (name, notice) in std::mem::take(&mut context.state.identity.token_notices) {
        match ending.iter().any(|token| token.name == name && token.expires_at == notice.expires_at) {
            true => drop(context.state.identity.token_notices.insert(name, notice)),
            false => withdraw(context, &name, &notice),
        }
    }
    for token in &ending {
        let announced_at = context.state.identity.token_notices.get(&token.name).map(|notice| notice.announced_at);
        if announced_at.is_none_or(|announced_at| stages(token).any(|stage| announced_at < stage && stage <= now)) {
            announce(context, token);
        }
    }
    let tokens = context.state.identity.api_tokens.values();
    let next = tokens.flat_map(stages).filter(|stage| *stage > now).min();
    let timer = |due| Timer { due, kind: TimerKind::TokenReview };
    if let Some(due) = std::mem::replace(&mut context.state.identity.token_review_at, next) {
        context.state.timers.remove(&timer(due));
    }
    if let Some(due) = next {
        context.state.timers.insert(timer(due));
    }
}

/// The times of the alarms, and when the notice ends by itself.
fn stages(token: &ApiToken) -> impl Iterator<Item = Timestamp> {
    let end = token.expires_at;
    let times = |start: Timestamp| [start, token.before_end(TOKEN_REMINDER_MS), end, end.plus(TOKEN_NOTICE_MS)];
    token.notice_at().map(times).into_iter().flatten()
}

fn announce(context: &mut ApplyContext, token: &ApiToken) {
    let (name, until) = (&token.name, token.expires_at.to_rfc3339());
    let (verb, day) = (if token.expires_at > context.now { "expires" } else { "has expired" }, until.get(..10).unwrap_or_default());
    let title: Arc<str> = format!("The API token `{name}` {verb} on {day}. Renew it under Settings, API tokens, or remove it").into();
    let data =
        Value::object([("token", Value::String(name.clone())), ("until", Value::from(until)), ("text", Value::String(title.clone()))]);
    if let Some(earlier) = context.state.identity.token_notices.get(name) {
        context.state.work_items.remove(&earlier.task);
    }
    let task = work_items::ask_operators(context, &title, Value::empty_object());
    context
        .state
        .identity
        .token_notices
        .insert(name.clone(), TokenNotice { task, expires_at: token.expires_at, announced_at: context.now });
    publish(context, OutboxClass::Alarm, OwnEvent::TokenExpiring, name, data);
}

fn withdraw(context: &mut ApplyContext, name: &Arc<str>, notice: &TokenNotice) {
    if context.state.work_items.remove(&notice.task).is_some() {
        context.audit(Actor::system(), AuditAction::WorkItemWithdrawn, notice.task.as_str(), Value::empty_object());
    }
    publish(context, OutboxClass::State, OwnEvent::TokenExpiryEnded, name, Value::object([("token", Value::String(name.clone()))]));
}

fn publish(context: &mut ApplyContext, class: OutboxClass, kind: OwnEvent, name: &Arc<str>, data: Value) {
    let event = context.new_event(kind, format!("/tokens/{name}"), Some(name.clone()), data);
    relay::raise(context, event, Receivers::GroupAndCloud(class));
}
