//! Takes an event in: doors get it first, then the roll call, visits, and flows. Also runs what an entry has left to do.

pub(crate) mod doors;

use crate::Rejection;
use crate::command::{Accepted, Reply};
use crate::core::{data_depth, dedupe};
use crate::doors::door_control;
use crate::emergencies::{muster, plans};
use crate::flows::interpreter::Interpreter;
use crate::flows::reading_changes;
use crate::record::InstanceStatus;
use crate::state::access_snapshot::AccessSnapshot;
use crate::state::lineage::Lineage;
use crate::visits::{doors as visit_doors, flow_start, register};
use spalla_shared::audit::AuditAction;
use spalla_shared::event::{DATA_SIZE_MAX, Event};
use spalla_shared::id::Actor;
use spalla_shared::value::Value;

/// How this group handles a device event in access control. Exactly one group decides about a presentation: that of the door's site. The mesh
/// group decides for a door that its site group cannot reach, after asking that group, and before semantics version 3 whenever it is
/// reachable.
#[derive(Clone, Copy, Debug)]
pub enum DoorHandling<'a> {
    /// Decide access. A site group gets the mesh group's data on the credential with the event.
    Decide(Option<&'a AccessSnapshot>),
    /// Only record what the door reports: the site group has decided access already. `offset_ms`: that of the relayed item.
    RecordReport { offset_ms: i64 },
    /// Only watch the door: its contact and its exit button. The gateway sends presentations and passages in another way.
    Watch,
    /// Do nothing: another group handles the event.
    Ignore,
}

/// Handles `Command::Event`. Rejects with `limit` if the event is too large.
pub(crate) fn handle(interpreter: &mut Interpreter, event: &Event, historical: bool, handling: DoorHandling) -> Reply {
    if event.data.size() > DATA_SIZE_MAX {
        return Err(Rejection::new("limit", format!("the event's data is larger than {DATA_SIZE_MAX} bytes")));
    }
    data_depth::check(interpreter.context.state.rules(), &event.data, "event data").map_err(|why| Rejection::new("limit", why))?;
    if !dedupe::insert_if_new(interpreter.context, dedupe::event_key(event)) {
        interpreter.context.state.counters.duplicate_events += 1;
        return Ok(Accepted::Duplicate);
    }
    // Recorded before anything that the event causes: once a device receives its acknowledgement, the audit trail has the event.
    let action = if historical { AuditAction::EventLate } else { AuditAction::EventReceived };
    let attributes =
        [("id", &event.id), ("source", &event.source), ("type", &event.kind)].map(|(name, text)| (name, Value::String(text.clone())));
    interpreter.context.audit(Actor::system(), action, &*event.source, Value::object(attributes));
    match handling {
        DoorHandling::Decide(snapshot) => doors::handle_device_event(interpreter.context, event, historical, snapshot),
        DoorHandling::RecordReport { offset_ms } => doors::record_report(interpreter.context, event, None, Some(offset_ms)),
        DoorHandling::Watch => door_control::handle_device_event(interpreter.context, event, historical),
        DoorHandling::Ignore => {}
    }
    // Flows and web calls can send any event, and no plan starts late.
    if !historical && !matches!(handling, DoorHandling::Ignore) {
        plans::handle_event(interpreter.context, event, matches!(handling, DoorHandling::RecordReport { .. }));
    }
    muster::record_check_in(interpreter.context, event);
    if !historical {
        visit_doors::record_document(interpreter.context, event);
    }
    interpreter.consumers.clear();
    interpreter.deliver_event(event, !historical);
    for mut change in reading_changes::record(interpreter.context, &mut interpreter.budget, event, historical) {
        Lineage::of_event(interpreter.context.state, event).stamp(&mut change);
        interpreter.deliver_event(&change, !historical);
    }
    run_until_idle(interpreter);
    Ok(Accepted::Event { consumed_by: u32::try_from(interpreter.consumers.len()).unwrap_or(u32::MAX) })
}

/// Runs flows until all of them wait, and what visits have put off until then.
pub(crate) fn run_until_idle(interpreter: &mut Interpreter) {
    loop {
        interpreter.run_until_idle();
        if let Some(flow) = interpreter.context.replaced_flows.pop_front() {
            interpreter.end_instance(&flow, InstanceStatus::Cancelled, Value::Null, None);
        } else if let Some(visit) = interpreter.context.visits_without_flow.pop_front() {
            flow_start::start(interpreter, &visit);
        } else if let Some((pass, by)) = interpreter.context.revoked_passes.pop_front() {
            register::record_revocation(interpreter.context, &pass, by);
        } else {
            return;
        }
    }
}
