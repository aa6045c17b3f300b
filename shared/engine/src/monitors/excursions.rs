//! An excursion from its beginning to its end: the events for flows, and the work item for the team if no flow deals with it.

use crate::core::context::ApplyContext;
use crate::core::fallback_recipient::{self, FOR_ALARMS};
use crate::core::relay::{self, Receivers};
use crate::core::work_items;
use crate::flows::interpreter::Interpreter;
use crate::record::InstanceStatus;
use crate::state::State;
use crate::state::instance::Instance;
use crate::state::monitor::{Cause, Excursion, KnownReading, MonitorState};
use crate::state::work_item::WorkItemKind;
use spalla_shared::audit::AuditAction;
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::device::unit_symbol;
use spalla_shared::event::{Event, OwnEvent};
use spalla_shared::flow::plan::TaskKind;
use spalla_shared::id::{Actor, WorkItemId};
use spalla_shared::resource::Monitor;
use spalla_shared::resource::monitor::Comparison;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

#[derive(Clone, Copy)]
pub(super) enum Ending {
    Normal,
    Paused,
    Deleted,
}

pub(super) fn open(interpreter: &mut Interpreter, monitor: &Monitor, known: &MonitorState, cause: Cause, since: Timestamp) -> Excursion {
    let id = interpreter.context.new_id("excursion").into();
    let excursion = Excursion { id, since, raised: 0, attended_at: since, instances: Vec::new(), work_item: None };
    raise(interpreter, monitor, known, cause, excursion)
}

/// Sends somebody again if no one has dealt with the excursion for too long, and at once if its flow has stopped.
pub(super) fn follow(
    interpreter: &mut Interpreter,
    monitor: &Monitor,
    known: &MonitorState,
    cause: Cause,
    mut open: Excursion,
) -> Excursion {
    let context = &mut *interpreter.context;
    let state = &*context.state;
    let instances: Vec<&Instance> = open.instances.iter().filter_map(|id| state.instances.get(id)).map(|instance| &**instance).collect();
    let has_work_item = open.work_item.as_ref().is_some_and(|id| state.work_items.contains_key(id));
    if has_work_item || instances.iter().any(|instance| is_dealing(state, instance)) {
        open.attended_at = context.now;
    } else if open.work_item.is_none() && instances.iter().any(|instance| has_stopped(instance)) {
        open.work_item = Some(ask_team(context, monitor, known, cause));
        open.attended_at = context.now;
    } else if context.now.since(open.attended_at) >= monitor.again_after_ms() {
        return raise(interpreter, monitor, known, cause, open);
    }
    open
}

pub(super) fn clear(
    context: &mut ApplyContext,
    monitor: &Monitor,
    known: &MonitorState,
    (cause, open): (Cause, &Excursion),
    ending: Ending,
) {
    let ending = match ending {
        Ending::Normal => "normal",
        Ending::Paused => "paused",
        Ending::Deleted => "deleted",
    };
    let more = vec![("ending", Value::from(ending))];
    let event = announce(context, monitor, known, (cause, open), (OwnEvent::MonitorCleared, AuditAction::MonitorCleared), more);
    relay::raise(context, event, Receivers::All(OutboxClass::State));
    if let Some(item) = open.work_item.as_ref().and_then(|id| work_items::close(context, id)) {
        context.audit(Actor::system(), AuditAction::WorkItemWithdrawn, item.id.as_str(), Value::empty_object());
    }
}

fn raise(interpreter: &mut Interpreter, monitor: &Monitor, known: &MonitorState, cause: Cause, mut open: Excursion) -> Excursion {
    let context = &mut *interpreter.context;
    let more = vec![("repeats", Value::Int(open.raised.into()))];
    let event = announce(context, monitor, known, (cause, &open), (OwnEvent::MonitorRaised, AuditAction::MonitorRaised), more);
    context.send_to_cloud(OutboxClass::State, event.clone());
    relay::enqueue_event(context, &event, None);
    interpreter.consumers.clear();
    interpreter.deliver_event(&event, true);

    let context = &mut *interpreter.context;
    // An older instance that only listens for the event has sent no one.
    let is_new = |instance: &Arc<Instance>| instance.events_from == context.index;
    open.instances = interpreter.consumers.iter().filter(|id| context.state.instances.get(*id).is_some_and(is_new)).cloned().collect();
    open.work_item = open.instances.is_empty().then(|| ask_team(context, monitor, known, cause));
    open.raised = open.raised.saturating_add(1);
    open.attended_at = context.now;
    open
}

fn has_stopped(instance: &Instance) -> bool {
    instance.incident.is_some() || instance.status != InstanceStatus::Running
}

/// A flow that waits for the end of an excursion deals with it only while it does so. Afterwards it can wait for days for something else,
/// such as the release of goods.
fn is_dealing(state: &State, instance: &Instance) -> bool {
    let cleared = OwnEvent::MonitorCleared.as_str();
    let mut tasks = state.plans.get(&instance.flow).into_iter().flat_map(|plan| &plan.tasks);
    let ever_listens = tasks.any(|task| {
        let TaskKind::Listen(listen) = &task.kind else { return false };
        listen
            .to
            .filters()
            .iter()
            .chain(listen.to.until_filters())
            .any(|filter| filter.literal_type().is_some_and(|kind| **kind == *cleared))
    });
    let listens_now = state.listeners.get(cleared).is_some_and(|listeners| listeners.iter().any(|(id, ..)| *id == instance.id));
    !has_stopped(instance) && (listens_now || !ever_listens)
}

fn ask_team(context: &mut ApplyContext, monitor: &Monitor, known: &MonitorState, cause: Cause) -> WorkItemId {
    let team = format!("duty:{}", monitor.team.as_deref().unwrap_or("operator"));
    let to = fallback_recipient::recipient(context.state, team.into(), Some(&monitor.site()), FOR_ALARMS);
    let title = monitor.shown_title();
    let readings = describe_readings(context.state, monitor, known, cause);
    let text = match cause {
        Cause::Condition => format!("Check {title}: {readings}"),
        Cause::Silence => format!("Check {title} by hand. No reading from: {readings}"),
    };
    let data = Value::object([("monitor", Value::String(monitor.name.clone()))]);
    work_items::open_without_flow(context, to, WorkItemKind::task(text.into()), data)
}

/// Writes the audit record, and returns the event. `more`: what only this kind has.
fn announce(
    context: &mut ApplyContext,
    monitor: &Monitor,
    known: &MonitorState,
    (cause, open): (Cause, &Excursion),
    (kind, action): (OwnEvent, AuditAction),
    more: Vec<(&'static str, Value)>,
) -> Event {
    let mut fields = vec![
        ("title", Value::from(monitor.shown_title())),
        ("excursion", Value::String(open.id.clone())),
        ("cause", Value::from(cause.as_str())),
        ("since", Value::from(context.state.time_of_day_at(open.since).to_rfc3339())),
        ("text", Value::from(describe_readings(context.state, monitor, known, cause))),
    ];
    fields.extend(more);
    context.audit(Actor::system(), action, &monitor.name, Value::object(fields.clone()));

    let reading = |(row, reading): (&Comparison, &KnownReading)| {
        Value::object([
            ("device", Value::from(row.device.as_str())),
            ("property", Value::String(row.property.clone())),
            ("value", reading.value.clone()),
            ("silent", Value::Bool(reading.silent_since.is_some())),
        ])
    };
    fields.extend([
        ("monitor", Value::String(monitor.name.clone())),
        ("team", monitor.team.as_deref().map_or(Value::Null, Value::from)),
        ("review", monitor.review.as_deref().map_or(Value::Null, Value::from)),
        ("readings", Value::array(monitor.when.iter().zip(&known.readings).map(reading).collect())),
    ]);
    let source = format!("/sites/{}", monitor.name.replacen('/', "/monitors/", 1));
    context.new_event(kind, source, Some(monitor.name.clone()), Value::object(fields))
}

/// `temperature 11.5 °C, defrost false`, or the devices that are silent.
fn describe_readings(state: &State, monitor: &Monitor, known: &MonitorState, cause: Cause) -> String {
    let mut parts: Vec<String> = Vec::new();
    for (row, reading) in monitor.when.iter().zip(&known.readings) {
        let part = match cause {
            Cause::Condition => {
                let unit = state.unit_of(&row.series()).map(unit_symbol).unwrap_or_default();
                format!("{} {} {unit}", row.property, reading.value.to_text()).trim_end().to_owned()
            }
            Cause::Silence if reading.silent_since.is_some() => state.title_of_series_device(&row.device).to_owned(),
            Cause::Silence => continue,
        };
        if !parts.contains(&part) {
            parts.push(part);
        }
    }
    parts.join(", ")
}
