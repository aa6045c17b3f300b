//! The message to whoever has asked for an entry that ends as refused. No flow waits for it, and the gateway writes its text.

use crate::core::context::ApplyContext;
use crate::state::effect::{Effect, EffectClass, Owner, Request};
use spalla_shared::flow::input_kinds::{self, InputKind};
use spalla_shared::id::InstanceId;
use spalla_shared::value::Value;
use std::collections::BTreeSet;

const TEMPLATE: &str = "entry-refused";
/// Outlasts a change of leader and a short outage of the mail server.
const DEADLINE_MS: u64 = 5 * 60_000;

/// The register and the entry. A flow cannot cause such a message by naming its template.
pub fn subject_of(effect: &Effect) -> Option<(&str, &str)> {
    let (Owner::Detached, Request::Notify { template, data, .. }) = (&effect.owner, &effect.request) else { return None };
    if &**template != TEMPLATE {
        return None;
    }
    data.get("register")?.as_str().zip(data.get("entry")?.as_str())
}

/// To the person who has opened the entry, and to the requester in whose name they did. Not to whoever has refused it.
pub(super) fn send(context: &mut ApplyContext, id: &InstanceId) {
    let Some(entry) = context.state.open_entry(id).cloned() else { return };
    let flow = context.state.flow_of_register(&entry.register).and_then(|plan| context.state.flow(&plan.key));
    let inputs = flow.map(|flow| input_kinds::of(&flow.document)).unwrap_or_default();
    let requesters = inputs.iter().filter(|(_, kind)| *kind == InputKind::Requester).filter_map(|(field, _)| entry.value(field).as_str());
    let mut people: BTreeSet<&str> = requesters.chain(entry.opened_by.as_str().strip_prefix("user:")).collect();
    if let Some(refuser) = entry.stays.last().and_then(|stay| stay.by.as_ref()?.as_str().strip_prefix("user:")) {
        people.remove(refuser);
    }
    let data = Value::object([("register", Value::String(entry.register.clone())), ("entry", Value::from(id.as_str()))]);
    for person in people {
        let request = Request::Notify { to: format!("user:{person}").into(), template: TEMPLATE.into(), data: data.clone(), via: None };
        context.open_effect(Owner::Detached, EffectClass::Neutral, context.now.plus(DEADLINE_MS), request);
    }
}
