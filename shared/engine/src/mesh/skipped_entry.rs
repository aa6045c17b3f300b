//! An entry that panics stops its group at every gateway. When an operator skips it, each replica applies `Command::SkipEntry` in its place.
//! That also stops what the entry was working on, or the next entry would panic for the same reason.

use crate::command::{Accepted, Command, FlowAction, OperatorAction, Reply, SkippedEntry};
use crate::core::context::ApplyContext;
use crate::core::dedupe;
use crate::core::effect_lifecycle;
use crate::flows::interpreter::{Interpreter, operator_action};
use crate::flows::versions;
use crate::state::suspect::{CurrentWork, Suspect, SuspectEvent};
use crate::state::{State, TimerKind};
use spalla_shared::audit::AuditAction;
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::event::OwnEvent;
use spalla_shared::unicode::Letter;
use spalla_shared::value::Value;

/// Skipped entries that the state remembers, the newest ones.
const REMEMBERED_MAX: usize = 256;

/// What `command` was working on when it panicked. `state`: as the panic left it.
pub fn find_suspect(state: &State, command: &Command) -> Suspect {
    let CurrentWork { instance, timer } = state.current_work.clone();
    let (timer_instance, timer_flow) = match timer.as_ref().map(|timer| &timer.kind) {
        Some(TimerKind::Token { instance, .. } | TimerKind::Timeout { instance, .. }) => (Some(instance.clone()), None),
        Some(TimerKind::Schedule { flow }) => (None, Some((**flow).clone())),
        _ => (None, None),
    };
    let instance = instance.or(timer_instance);
    let flow = instance.as_ref().and_then(|id| state.instances.get(id)).map(|instance| instance.flow.clone()).or(timer_flow);
    let (event, effect) = match command {
        Command::Event { event, .. } => (Some(SuspectEvent { source: event.source.clone(), id: event.id.clone() }), None),
        Command::EffectDone { effect, .. } | Command::EffectAttempt { effect, .. } => (None, Some(*effect)),
        _ => (None, None),
    };
    // The debug format of an enum starts with the variant's name.
    let debug = format!("{:?}", command.without_plan());
    let name = debug.split(|letter: char| !letter.is_letter_or_digit()).next().unwrap_or_default();
    Suspect { command: name.into(), instance, flow, event, effect, timer }
}

/// The command is applied twice: in place of the skipped entry, and at its own position, where nothing is left to do.
pub(crate) fn handle(interpreter: &mut Interpreter, skipped: &SkippedEntry) -> Reply {
    let SkippedEntry { index, suspect, reason, by } = skipped;
    let context = &mut *interpreter.context;
    if context.index != *index {
        return Ok(Accepted::Applied);
    }
    let remembered = &mut context.state.skipped_entries;
    remembered.insert(*index);
    while remembered.len() > REMEMBERED_MAX {
        remembered.pop_first();
    }
    let data = Value::object([
        ("index", Value::Int(i64::try_from(*index).unwrap_or(i64::MAX))),
        ("reason", Value::String(reason.clone())),
        ("suspect", Value::from(suspect.to_string().as_str())),
    ]);
    let group = context.state.group.clone();
    context.audit(by.clone(), AuditAction::LogEntrySkipped, group.as_str(), data.clone());
    raise_alarm(context, data);
    if let Some(event) = &suspect.event {
        // The device sends the event until it is acknowledged.
        dedupe::insert_if_new(context, dedupe::event_key_of(&event.source, &event.id));
    }
    match (&suspect.instance, &suspect.flow) {
        (Some(instance), _) if context.state.instances.contains_key(instance) => {
            drop(operator_action::handle(interpreter, instance, &OperatorAction::Suspend, by));
        }
        // The entry itself had started the instance.
        (_, Some(flow)) => drop(versions::handle(context, flow, FlowAction::Disable, by)),
        (_, None) => {
            if let Some(timer) = &suspect.timer {
                context.state.timers.remove(timer);
            }
        }
    }
    if let Some(effect) = suspect.effect {
        effect_lifecycle::abandon(interpreter.context, effect, "an operator skipped the log entry with the result");
    }
    Ok(Accepted::Applied)
}

fn raise_alarm(context: &mut ApplyContext, data: Value) {
    let alarm = context.new_event(OwnEvent::LogEntrySkipped, format!("/groups/{}/log", context.state.group), None, data);
    context.send_to_cloud(OutboxClass::Alarm, alarm);
}
