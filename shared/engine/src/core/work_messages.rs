//! Messages and voice calls about a work item. Each is a notification that no flow waits for. The gateway writes its text, and finds out
//! who is on duty, when it sends it.

use super::context::ApplyContext;
use crate::state::effect::{Effect, EffectClass, Owner, Request};
use crate::state::work_item::WorkItem;
use spalla_shared::id::WorkItemId;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Outlasts a change of leader and a short outage of the mail server.
const DEADLINE_MS: u64 = 5 * 60_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Message {
    Asked,
    Overdue,
    Call,
}

impl Message {
    fn template(self) -> &'static str {
        match self {
            Self::Asked => "work-item",
            Self::Overdue => "work-item-overdue",
            Self::Call => "work-item-call",
        }
    }

    /// What the effect sends, and about which work item. A flow cannot cause one by naming its template.
    pub fn of(effect: &Effect) -> Option<(Self, WorkItemId)> {
        let (Owner::Detached, Request::Notify { template, data, .. }) = (&effect.owner, &effect.request) else { return None };
        let message = [Self::Asked, Self::Overdue, Self::Call].into_iter().find(|message| message.template() == &**template)?;
        Some((message, WorkItemId::new(data.get("workItem")?.as_str()?)))
    }
}

/// Also plans the voice call that follows a message. The caller stores `item` afterwards.
pub(crate) fn send(context: &mut ApplyContext, item: &mut WorkItem, to: &Arc<str>, message: Message) {
    let data = Value::object([("workItem", Value::from(item.id.as_str()))]);
    let request = Request::Notify { to: to.clone(), template: message.template().into(), data, via: None };
    let effect = context.open_effect(Owner::Detached, EffectClass::Neutral, context.now.plus(DEADLINE_MS), request);
    item.messages.retain(|earlier| context.state.effects.contains_key(earlier));
    item.messages.push(effect);
    if let Some(timing) = &mut item.timing
        && let Some(delay_ms) = timing.call_after_ms
        && message != Message::Call
        && timing.calls.iter().all(|(_, planned)| planned != to)
    {
        timing.calls.push((context.time_of_day().plus(delay_ms), to.clone()));
    }
}
