//! What a restore means for calls of other systems. Since the backup, each instance may have made calls that the log no longer has.
//!
//! ```text
//! restore -> every instance is in doubt, and so is what it starts -> a call that must not be repeated -> incident
//!                                                                    a person: `skip`, it was made; `retry`, make it; `trust`, ask no more
//! ```
//! Device commands, messages, reads and flows for life safety never wait.

use crate::command::{Accepted, CallsCommand, Reply};
use crate::core::context::ApplyContext;
use crate::state::State;
use crate::state::effect::{Effect, HttpRequest, Owner, Request};
use crate::state::instance::{Instance, NextStep, Wait};
use crate::state::lineage::{Doubt, Lineage};
use spalla_shared::connector::{Idempotency, Operation};
use spalla_shared::event::Event;
use spalla_shared::flow::plan::TaskId;
use spalla_shared::id::InstanceId;
use spalla_shared::problem::{Problem, SPALLA_TYPE_BASE};
use spalla_shared::time::Timestamp;
use std::sync::Arc;

/// Type of the incident.
const RESTORED: &str = "restored";

/// What happens if a call is made a second time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Repetition {
    Harmless,
    /// The other system recognises it, if it has the same key.
    Recognised,
    /// It is done again. Also with a lookup, which may search no further back than the call was issued.
    Doubles,
    OpensAgain,
}

impl Repetition {
    pub fn of_operation(operation: &Operation) -> Self {
        match operation.idempotency() {
            _ if operation.opens => Self::OpensAgain,
            Idempotency::Safe => Self::Harmless,
            Idempotency::Key(_) => Self::Recognised,
            Idempotency::Lookup(_) | Idempotency::None => Self::Doubles,
        }
    }

    /// As after a broken connection: only a key of the flow shows that the service recognises repetitions.
    pub fn of_http(request: &HttpRequest) -> Self {
        let has_own_key = request.headers.iter().any(|(name, _)| name.eq_ignore_ascii_case("idempotency-key"));
        let changes = ["post", "put", "patch"].iter().any(|method| request.method.eq_ignore_ascii_case(method));
        match () {
            () if request.opens => Self::OpensAgain,
            () if changes && !has_own_key => Self::Doubles,
            () => Self::Harmless,
        }
    }

    fn of_effect(state: &State, effect: &Effect) -> Self {
        match &effect.request {
            Request::Http(request) => Self::of_http(request),
            Request::Connection(request) => {
                let connector = state.connectors.get(&request.connector).and_then(|versions| versions.get(&request.version));
                connector.and_then(|connector| connector.operations.get(request.operation())).map_or(Self::Doubles, Self::of_operation)
            }
            _ => Self::Harmless,
        }
    }
}

pub(crate) fn handle(context: &mut ApplyContext, command: &CallsCommand) -> Reply {
    match command {
        CallsCommand::SetSeed { .. } if context.state.calls.seed.is_some() => return Ok(Accepted::Duplicate),
        CallsCommand::SetSeed { seed } => {
            context.state.calls.seed = Some(seed.clone());
        }
        CallsCommand::Restored => doubt_instances(context),
    }
    Ok(Accepted::Applied)
}

/// Puts all instances in doubt, except those for life safety, and takes back their calls that could be sent a second time.
pub(crate) fn doubt_instances(context: &mut ApplyContext) {
    let State { instances, plans, calls, .. } = &mut *context.state;
    calls.restored_at = Some(context.now);
    for instance in instances.values_mut().filter(|instance| plans.get(&instance.flow).is_some_and(|plan| !plan.life_safety)) {
        let doubt = &mut Arc::make_mut(instance).lineage.doubt;
        let has_same_keys = calls.seed.is_some() && doubt.as_ref().is_none_or(|earlier| earlier.has_same_keys);
        *doubt = Some(Box::new(Doubt { has_same_keys, ..Doubt::default() }));
    }
    let open: Vec<Effect> = context.state.effects.values().cloned().collect();
    for effect in open {
        let repetition = Repetition::of_effect(context.state, &effect);
        let Owner::Token { instance: id, token: number, .. } = &effect.owner else { continue };
        let Some(Instance { lineage, tokens, .. }) = context.state.instances.get_mut(id).map(Arc::make_mut) else { continue };
        let Some((doubt, token)) = lineage.doubt.as_mut().zip(tokens.get_mut(number)) else { continue };
        match repetition {
            // It is sent again with its key. But its time may be over, and the flow's next attempt has another one.
            Repetition::Recognised => doubt.has_same_keys = false,
            // After a recorded attempt, the executor looks the result up, or reports that it is unknown.
            Repetition::Doubles | Repetition::OpensAgain if effect.attempt.is_none() => {
                token.wait = Wait::Ready(NextStep::Run);
                context.state.ready.push((id.clone(), *number));
                context.close_effect(effect.id);
            }
            _ => {}
        }
    }
}

/// Of something that was due or queued `at` that time, and that the lost log may have had.
pub(crate) fn lineage_since(state: &State, at: Timestamp, mut lineage: Lineage) -> Lineage {
    if lineage.doubt.is_none() && state.calls.restored_at.is_some_and(|restored_at| at < restored_at) {
        lineage.doubt = Some(Box::new(Doubt { has_same_keys: lineage.seed.is_some(), ..Doubt::default() }));
    }
    lineage
}

/// The first run of a feed after a restore reports the changes since the backup again.
pub(crate) fn stamp_feed_event(state: &State, feed: &str, event: &mut Event) {
    if let Some(completed_at) = state.feeds.get(feed).and_then(|feed| feed.completed_at) {
        lineage_since(state, completed_at, Lineage::default()).stamp(event);
    }
}

/// The incident that takes the place of the call `name`, if a person must decide about it.
pub(crate) fn hold(state: &State, id: &InstanceId, task: TaskId, name: &str, repetition: Repetition) -> Option<Problem> {
    let instance = state.instances.get(id).filter(|instance| state.plans.get(&instance.flow).is_some_and(|plan| !plan.life_safety))?;
    let doubt = instance.lineage.doubt.as_ref().filter(|doubt| !doubt.decided.contains(&task))?;
    let is_held = match repetition {
        Repetition::Harmless => false,
        Repetition::Recognised => !doubt.has_same_keys,
        Repetition::Doubles => true,
        // Somebody is at the door.
        Repetition::OpensAgain => !doubt.has_new_event,
    };
    is_held.then(|| {
        let detail = format!(
            "`{name}` was not sent: it may have been sent before the restore. Look in the other system; skip the task if it was, and retry it \
             if not. `spalla instance trust {}` ends these questions for what that instance does and starts from then on",
            doubt.origin.as_ref().unwrap_or(id)
        );
        Problem::spalla(RESTORED, 409, detail)
    })
}

/// A person retries the task with the incident. If it was held, that is the decision to make the call.
pub(crate) fn record_retry(instance: &mut Instance) {
    let incident = instance.incident.as_ref().filter(|incident| incident.problem.kind.strip_prefix(SPALLA_TYPE_BASE) == Some(RESTORED));
    let task = incident.and_then(|incident| Some(instance.tokens.get(&incident.token)?.top_task()?.task));
    if let Some(doubt) = &mut instance.lineage.doubt {
        doubt.decided.extend(task);
    }
}
