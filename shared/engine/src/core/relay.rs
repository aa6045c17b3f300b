//! Relays items between the mesh group and site groups: events, requests to start a flow, and the results of flows.
//!
//! The sending group numbers its items and keeps them until the receiving group has committed them. Each item is received once, in order.
//!
//! ```text
//! emit, run.workflow, OfflineEvent -> enqueue -> GroupOutbox -> gateway -> RelayCommand::Deliver in the log of the other group
//!                                                     ^------ gateway <- RelayCommand::Acknowledge, once that is committed
//! ```
//! A relayed event never decides access at a door. An event that arrives late starts no flow, and a flow whose start request arrives late
//! cannot open doors.

pub(crate) mod audience;

use super::context::ApplyContext;
use super::work_items;
use crate::entry_budget::EntryBudget;
use crate::state::State;
use crate::state::effect::Owner;
use crate::state::instance::PolicyHistory;
use crate::state::lineage::Reach;
use crate::state::relay::{DELIVERY_LEN_MAX, LARGE_DELIVERY_LEN_MAX, PACKS_SIZE_MAX, RelayPayload};
use spalla_shared::audit::AuditAction;
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::event::{Event, OwnEvent};
use spalla_shared::id::{Actor, GroupId, InstanceId, SiteId};
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Time between two such alarms of one queue.
pub(crate) const LOSS_ALARM_INTERVAL_MS: u64 = 10 * 60 * 1000;

/// Queues an item for group `to`. Returns false if the queue is full.
pub(crate) fn enqueue(context: &mut ApplyContext, to: &GroupId, payload: RelayPayload) -> bool {
    let packs = context.state.rules().packs_relay_queues();
    let is_site = context.state.group.site().is_some();
    let outbox = context.state.relay.outboxes.entry(to.clone()).or_default();
    let (accepted, mut dropped) = outbox.push(context.now, payload);
    if packs && is_site {
        dropped += outbox.pack(PACKS_SIZE_MAX);
    }
    context.state.counters.dropped_events += dropped;
    if packs && dropped > 0 {
        report_loss(context, to, dropped);
    }
    accepted
}

/// Counts events that `to` will never receive, and raises an alarm.
fn report_loss(context: &mut ApplyContext, to: &GroupId, count: u64) {
    let now = context.now;
    let State { relay, work_items, .. } = &mut *context.state;
    let loss = relay.outboxes.entry(to.clone()).or_default().loss.get_or_insert_default();
    loss.count += count;
    if loss.reported_at.is_some_and(|at| now.since(at) < LOSS_ALARM_INTERVAL_MS) {
        return;
    }
    loss.reported_at = Some(now);
    let (count, has_task) = (loss.count, loss.task.as_ref().is_some_and(|task| work_items.contains_key(task)));
    let from = context.state.group.clone();
    let site = from.site().or_else(|| to.site()).map(|site| site.to_string()).unwrap_or_default();
    let lost = Value::Int(i64::try_from(count).unwrap_or(i64::MAX));
    let data = Value::object([("from", Value::from(from.as_str())), ("to", Value::from(to.as_str())), ("lost", lost)]);
    context.audit(Actor::system(), AuditAction::RelayOverflow, &site, data.clone());
    if !has_task {
        open_loss_task(context, to, &site);
    }
    let alarm = context.new_event(OwnEvent::RelayOverflow, format!("/sites/{site}/queues/relay"), Some(site.into()), data);
    raise(context, alarm, Receivers::All(OutboxClass::Alarm));
}

/// Tells the operators, whichever flows are deployed.
fn open_loss_task(context: &mut ApplyContext, to: &GroupId, site: &str) {
    let building = context.state.sites.get(site).map(|site| &*site.title).filter(|title| !title.is_empty()).unwrap_or(site);
    let title: Arc<str> = format!(
        "{building} has been cut off for so long that the oldest events between it and the other buildings are being dropped. Restore the \
         connection. Each side keeps its own records"
    )
    .into();
    let id = work_items::ask_operators(context, &title, Value::empty_object());
    context.state.relay.outboxes.entry(to.clone()).or_default().loss.get_or_insert_default().task = Some(id);
}

/// Items in one delivery to this group.
pub fn delivery_len_max(to: &State) -> usize {
    if to.rules().delivers_large_batches() { LARGE_DELIVERY_LEN_MAX } else { DELIVERY_LEN_MAX }
}

/// Whether `count` more visits can be queued for group `to`.
pub(crate) fn has_room(state: &State, to: &GroupId, count: usize) -> bool {
    state.relay.outboxes.get(to).is_none_or(|outbox| outbox.has_room(count))
}

/// Who receives an event that this group raises.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Receivers {
    /// The flows of this group.
    Group,
    /// The flows of this group and of the others.
    AllGroups,
    /// The flows of this group, and the control plane.
    GroupAndCloud(OutboxClass),
    /// The flows of all groups, and the control plane.
    All(OutboxClass),
}

/// Passes an event on. The flows of this group receive it before the entry ends.
pub(crate) fn raise(context: &mut ApplyContext, event: Event, receivers: Receivers) {
    if let Receivers::GroupAndCloud(class) | Receivers::All(class) = receivers {
        context.send_to_cloud(class, event.clone());
    }
    if matches!(receivers, Receivers::AllGroups | Receivers::All(_)) {
        enqueue_event(context, &event, None);
    }
    context.events.push_back(event);
}

/// Queues an event of this group for other groups. A site group queues all its events for the mesh group; the gateway that carries them
/// omits those that no flow there listens to. The mesh group queues an event for each site where a flow listens to it, except for `from`,
/// the group that sent it, and for the sites that are not in its [`audience`].
pub(crate) fn enqueue_event(context: &mut ApplyContext, event: &Event, from: Option<&GroupId>) {
    if context.state.group.site().is_some() {
        enqueue(context, &GroupId::mesh(), RelayPayload::FlowEvent { event: event.clone() });
        return;
    }
    let remote_flows = context.state.remote_flows.clone();
    if remote_flows.is_empty() {
        return;
    }
    let mut budget = EntryBudget::with_reserve(context.state.rules());
    let mut targets = BTreeSet::new();
    for flow in remote_flows.iter().filter(|flow| flow.needs_event(&mut budget, event)) {
        targets.extend(sites(context.state).into_iter().filter(|site| flow.runs_at(site)));
    }
    targets.retain(|site| audience::includes(context.state, site, event, from));
    for group in targets.iter().map(GroupId::of_site).filter(|group| Some(group) != from) {
        enqueue(context, &group, RelayPayload::FlowEvent { event: event.clone() });
    }
}

/// Whether an event that another group emitted is needed here: a flow of this group, or of a group that this one relays to, listens to it.
pub fn needs_relayed_event(state: &State, event: &Event) -> bool {
    is_decision_of_site(state, event) || is_overflow_of_site(state, event) || is_opening_of_mesh(state, event) || has_listener(state, event)
}

/// Whether the event explains to a site group why one of its doors is opened.
pub(crate) fn is_opening_of_mesh(state: &State, event: &Event) -> bool {
    event.is(OwnEvent::DoorOpening) && !state.door_control.watches.is_empty()
}

/// Whether the event reports a gap in what the mesh group has received from a site.
pub(crate) fn is_overflow_of_site(state: &State, event: &Event) -> bool {
    state.rules().packs_relay_queues() && state.group == GroupId::mesh() && event.is(OwnEvent::RelayOverflow)
}

pub(crate) fn has_listener(state: &State, event: &Event) -> bool {
    let mut budget = EntryBudget::with_reserve(state.rules());
    state.flows_need_event(event) || state.remote_flows.iter().any(|flow| flow.needs_event(&mut budget, event))
}

/// Whether the event is an access decision, which the audit trail of the mesh group repeats, so that one trail has those of all buildings.
pub(crate) fn is_decision_of_site(state: &State, event: &Event) -> bool {
    state.rules().mesh_repeats_decisions_of_sites()
        && state.group == GroupId::mesh()
        && matches!(event.own_kind(), Some(OwnEvent::AccessGranted | OwnEvent::AccessDenied))
}

/// Sites with a gateway that has started at least once.
fn sites(state: &State) -> BTreeSet<SiteId> {
    state.nodes.values().map(|node| node.site.clone()).collect()
}

/// The group that runs a flow; `None` if it is this one. For a flow that runs at several sites, the `site` field of its input selects one,
/// or else the building of `caller`.
pub(crate) fn remote_group_of(
    state: &State,
    caller: &InstanceId,
    namespace: &str,
    name: &str,
    version: Option<&str>,
    input: &Value,
) -> Result<Option<GroupId>, Problem> {
    let named = state.plans.iter().filter(|(key, _)| *key.namespace == *namespace && *key.name == *name);
    let mut found = named.filter(|(key, _)| version.is_none_or(|version| *key.version == *version));
    let plan = found.clone().find(|(key, _)| state.current_flows.contains(*key)).or_else(|| found.next()).map(|(_, plan)| plan);
    match plan {
        None if state.group.site().is_some() => Ok(Some(GroupId::mesh())),
        None => Ok(None),
        Some(plan) if plan.runs_in(&state.group) => Ok(None),
        Some(plan) => {
            let requested = input.get("site").and_then(Value::as_str).map(SiteId::new);
            let only = match plan.sites.as_slice() {
                [only] => Some(SiteId::new(only)),
                _ => None,
            };
            let inherits = state.rules().sub_flows_inherit_their_building();
            let inherited = if inherits { state.site_of_start(plan, &Value::Null, state.site_of_instance(caller)) } else { None };
            let site = requested.or(only).or(inherited).filter(|site| plan.runs_at(site) && sites(state).contains(site));
            let detail =
                format!("cannot select a site for `{namespace}/{name}`: set `site` in its input to a site of the flow that has a gateway");
            site.map(|site| Some(GroupId::of_site(&site))).ok_or_else(|| Problem::standard("configuration", 400, detail))
        }
    }
}

/// Sends the result of a flow to the task of another group that awaits it.
pub(crate) fn enqueue_flow_result(
    context: &mut ApplyContext,
    owner: Owner,
    result: Result<Value, Problem>,
    reach: Reach,
    policy_history: Option<Box<PolicyHistory>>,
) {
    let Owner::RemoteToken { group, instance, token, generation } = owner else { return };
    enqueue(
        context,
        &group,
        RelayPayload::FlowResult { owner: Owner::Token { instance, token, generation }, result, reach, policy_history },
    );
}
