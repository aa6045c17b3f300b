//! `Command::Relay`: receives the items of another group, and removes items that the other group has committed.

use crate::Rejection;
use crate::command::{Accepted, RelayCommand, Reply};
use crate::core::context::ApplyContext;
use crate::core::relay::{self, audience};
use crate::doors::control;
use crate::doors::door_control::openings;
use crate::doors::passage;
use crate::emergencies::muster;
use crate::erasure::scrub;
use crate::events;
use crate::events::DoorHandling;
use crate::flows::interpreter::{Interpreter, NewInstance, start_problem};
use crate::flows::{policy, reach, restore, shared_pools, versions};
use crate::people::endings;
use crate::state::State;
use crate::state::effect::Owner;
use crate::state::lineage::Reach;
use crate::state::relay::{FlowRequest, RelayItem, RelayPayload};
use crate::state::retention::CUT_OFF_MAX_MS;
use crate::visits::{copies, lost_visits};
use spalla_shared::audit::AuditAction;
use spalla_shared::erasure::{Erasure, NameFilter, texts_of};
use spalla_shared::event::Event;
use spalla_shared::id::{Actor, GroupId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;

/// An item that is older than this when it is received counts as late. The same limit applies to device events.
pub const LATE_AFTER_MS: u64 = 10_000;

pub(crate) fn handle(interpreter: &mut Interpreter, command: &RelayCommand) -> Reply {
    match command {
        RelayCommand::Deliver { from, items, upto_seq } => receive(interpreter, from, items, *upto_seq),
        RelayCommand::Acknowledge { by, upto_seq } => {
            let Some(outbox) = interpreter.context.state.relay.outboxes.get_mut(by) else { return Ok(Accepted::Duplicate) };
            if *upto_seq > outbox.newest_seq {
                let message = format!("group `{by}` acknowledged item {upto_seq}, but the newest item is {}", outbox.newest_seq);
                return Err(Rejection::new("invalid", message));
            }
            if *upto_seq <= outbox.acknowledged_seq {
                return Ok(Accepted::Duplicate);
            }
            let had_packs = !outbox.packs.is_empty();
            outbox.acknowledge(*upto_seq);
            // An erasure does not change packed events, so the snapshot after it may have them.
            if had_packs && outbox.packs.is_empty() && !interpreter.context.state.erasures.is_empty() {
                interpreter.context.state.retention.purge_upto = interpreter.context.index;
            }
            Ok(Accepted::Applied)
        }
    }
}

fn receive(interpreter: &mut Interpreter, from: &GroupId, items: &[RelayItem], upto_seq: u64) -> Reply {
    let len_max = relay::delivery_len_max(interpreter.context.state);
    if items.len() > len_max {
        return Err(Rejection::new("limit", format!("a delivery has {} items; the limit is {len_max}", items.len())));
    }
    let received = interpreter.context.state.relay.received.get(from).copied().unwrap_or(0);
    if upto_seq <= received {
        return Ok(Accepted::Duplicate);
    }
    let mut erasures = unknown_erasures(interpreter.context, items);
    let mut newest = received;
    for item in items.iter().filter(|item| item.seq <= upto_seq) {
        if item.seq > newest {
            newest = item.seq;
            let erased = without_erased(interpreter.context, item, &mut erasures);
            receive_item(interpreter, from, erased.as_ref().unwrap_or(item));
            events::run_until_idle(interpreter);
        }
    }
    interpreter.context.state.relay.received.insert(from.clone(), upto_seq);
    Ok(Accepted::Applied)
}

/// The erasures that the sender may not have known when it queued the items.
fn unknown_erasures(context: &ApplyContext, items: &[RelayItem]) -> NameFilter {
    let Some(oldest) = items.first().filter(|_| context.state.rules().erases_relayed_items()) else { return NameFilter::new([]) };
    let margin_ms = if is_late(context, oldest) { CUT_OFF_MAX_MS } else { 0 };
    NameFilter::new(context.state.erasures.values().filter(|erasure| oldest.at <= erasure.at.plus(margin_ms)))
}

/// The item with pseudonyms for the people who were erased; `None` if it can name none of them. A site that is cut off goes on admitting them.
fn without_erased(context: &mut ApplyContext, item: &RelayItem, filter: &mut NameFilter) -> Option<RelayItem> {
    // A week of passages can meet hundreds of erasures, and almost none of them names such a person.
    if let RelayPayload::FlowEvent { event } | RelayPayload::DeviceEvent { event, .. } = &item.payload
        && (filter.erasures().is_empty() || !filter.matches_event(event))
    {
        return None;
    }
    // After the erasure, a name is not enough: the person can have registered again.
    let mut texts = if filter.erasures().iter().any(|erasure| erasure.at < item.at) { texts_of(&item.payload) } else { Vec::new() };
    texts.retain(|text| filter.matches_text(text));
    let has_id = |erasure: &Erasure| !erasure.ids.is_empty() && texts.iter().any(|text| context.state.is_still_erased(erasure, text));
    let erasures: Vec<&Erasure> = filter.erasures().iter().filter(|erasure| item.at <= erasure.at || has_id(erasure)).collect();
    let mut erased = None;
    for erasure in erasures {
        if scrub::erase_relayed(&mut erased.get_or_insert_with(|| item.clone()).payload, erasure) {
            context.state.retention.purge_upto = context.index;
        }
    }
    erased
}

/// The clocks of two groups may differ. If the sender's clock is ahead, an item that looks recent may be old, so it counts as late too.
fn is_late(context: &ApplyContext, item: &RelayItem) -> bool {
    let ahead = item.at.since(context.now) > LATE_AFTER_MS;
    ahead || context.now.since(item.at) > LATE_AFTER_MS
}

fn receive_item(interpreter: &mut Interpreter, from: &GroupId, item: &RelayItem) {
    let late = is_late(interpreter.context, item);
    let offset_ms = if interpreter.context.state.rules().corrects_relayed_times() { item.offset_ms } else { 0 };
    match &item.payload {
        RelayPayload::FlowEvent { event } if relay::is_opening_of_mesh(interpreter.context.state, event) => {
            openings::receive_opening(interpreter.context, event);
        }
        // Queued while the mesh group had an older semantics version.
        RelayPayload::FlowEvent { event } if is_for_other_site(interpreter.context.state, event) => {}
        RelayPayload::FlowEvent { event } => {
            if let Some(site) = from.site().filter(|_| relay::is_overflow_of_site(interpreter.context.state, event)) {
                interpreter.context.audit(Actor::system(), AuditAction::RelayOverflow, site.as_str(), event.data.clone());
            }
            if relay::is_decision_of_site(interpreter.context.state, event) {
                control::record_decision_of_site(interpreter.context, from, event, offset_ms);
                if !relay::has_listener(interpreter.context.state, event) {
                    return;
                }
            }
            let received = muster::convert_event(mark_late(event, late), offset_ms, interpreter.context.now);
            // A rejected event (too large) or a duplicate is not relayed further, and is not retried.
            if !matches!(events::handle(interpreter, &received, late, DoorHandling::Ignore), Ok(Accepted::Duplicate) | Err(_)) {
                // The mesh group relays the events of one site to the others.
                if interpreter.context.state.group.site().is_none() {
                    relay::enqueue_event(interpreter.context, event, Some(from));
                }
            }
        }
        RelayPayload::DeviceEvent { event, .. } if passage::is_sequel(interpreter.context.state, event) => {
            passage::receive(interpreter.context, event, offset_ms);
        }
        RelayPayload::DeviceEvent { event, historical } => {
            drop(events::handle(interpreter, &mark_late(event, late), late || *historical, DoorHandling::RecordReport { offset_ms }));
        }
        RelayPayload::StartFlow(request) => start_flow(interpreter, from, request, item.at, late),
        RelayPayload::FlowResult { owner, result, reach, policy_history } => {
            reach::result_received(interpreter.context.state, owner, reach);
            if let (Some(instance), Some(history)) = (owner.instance(), policy_history) {
                policy::add_history(interpreter.context, instance, history);
            }
            interpreter.context.wake(owner.clone(), result.clone());
        }
        RelayPayload::VisitRequest { id, request, visit } => {
            lost_visits::recover(interpreter.context, id, Some(visit));
            copies::receive_request(interpreter.context, id, request.as_deref(), visit);
        }
        // No one waits at the door any more.
        RelayPayload::AreaQuestion(_) if late => {}
        RelayPayload::AreaQuestion(question) => control::answer_question(interpreter.context, from, question),
        RelayPayload::AreaAnswer { question, answer } => control::resume_decision(interpreter.context, question, Some(answer)),
        RelayPayload::VisitCopy { id, visit } => copies::receive_copy(interpreter.context, from, id, visit),
        RelayPayload::Ending { id, ending, by } => endings::receive(interpreter.context, from, id, ending, by),
        RelayPayload::EndingApplied { id, declared_index } => endings::confirm(interpreter.context.state, id, *declared_index),
        RelayPayload::Pool(request) => shared_pools::receive(interpreter.context, request),
    }
}

fn is_for_other_site(state: &State, event: &Event) -> bool {
    state.group.site().is_some_and(|site| !audience::includes(state, &site, event, None))
}

/// The event, marked with the extension `historical` if it is late, so that flows can see this.
fn mark_late(event: &Event, is_late: bool) -> Event {
    let mut event = event.clone();
    if is_late {
        event.extensions.insert("historical".into(), Value::Bool(true));
    }
    event
}

fn start_flow(interpreter: &mut Interpreter, from: &GroupId, request: &FlowRequest, queued_at: Timestamp, late: bool) {
    let FlowRequest { flow, input, by, parent, depth, lineage, policy_history } = request;
    let parent = parent.as_ref().and_then(|owner| match owner {
        Owner::Token { instance, token, generation } => {
            Some(Owner::RemoteToken { group: from.clone(), instance: instance.clone(), token: *token, generation: *generation })
        }
        _ => None,
    });
    let found = versions::select(interpreter.context.state, &flow.namespace, &flow.name, flow.version.as_deref());
    let started = found.and_then(|found| {
        let new = NewInstance {
            flow: found,
            input: input.clone(),
            site: from.site(),
            by: by.clone(),
            parent: parent.clone(),
            depth: *depth,
            events_from: None,
            late,
            lineage: restore::lineage_since(interpreter.context.state, queued_at, lineage.clone()),
            policy_history: policy_history.clone(),
        };
        interpreter.start_instance(new)
    });
    let Err(rejection) = started else { return };
    let context = &mut *interpreter.context;
    let data = Value::object([("from", Value::from(from.as_str())), ("code", Value::String(rejection.code.clone()))]);
    context.audit(Actor::new(format!("group:{from}")), AuditAction::RelayRejected, format!("{}/{}", flow.namespace, flow.name), data);
    if let Some(owner) = parent {
        relay::enqueue_flow_result(context, owner, Err(start_problem(&flow.name, &rejection)), Reach::default(), None);
    }
}
