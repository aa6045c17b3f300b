//! Tracks which gateway each device is connected to, and which gateways have started.
//!
//! A device is connected to one gateway at a time. When a gateway restarts, its devices count as disconnected, and device commands that it
//! sent before end with an unknown outcome, because no one can receive their acknowledgements.
//!
//! A device that stays away is reported as lost, and later as restored. The group of its site decides this, so that a broken link between
//! two buildings loses no device; how long it waits is up to the leader, which knows whether a gateway of the site is restarting.

use crate::Rejection;
use crate::command::{Accepted, Reply};
use crate::core::context::ApplyContext;
use crate::core::effect_lifecycle;
use crate::core::relay;
use crate::doors::interlock;
use crate::doors::modes;
use crate::state::changes::Topic;
use crate::state::effect::{EffectClass, Request};
use crate::state::relay::RelayPayload;
use crate::state::{Attachment, DeviceState, Node, Outage, State};
use spalla_shared::audit::AuditAction;
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::device::CapabilityKind;
use spalla_shared::event::OwnEvent;
use spalla_shared::id::{Actor, DeviceId, EffectId, GroupId, NodeId, SiteId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Devices in one [`Command::ReportOutages`](crate::Command::ReportOutages).
pub const OUTAGES_MAX: usize = 256;

/// Handles `Command::DeviceConnection`. A disconnect of an older session than the current one is rejected with `late`.
pub fn handle_device_connection(context: &mut ApplyContext, device: &DeviceId, node: NodeId, session: u64, online: bool) -> Reply {
    let now = context.now;
    check_not_removed(context, node)?;
    let Some(state) = context.state.devices.get_mut(device) else {
        return Err(Rejection::new("not-found", format!("there is no device `{device}`")));
    };
    let current = state.attached.as_ref().filter(|attached| attached.node == node);
    match (online, current) {
        (true, Some(attached)) if session == attached.session => return Ok(Accepted::Duplicate),
        (_, Some(attached)) if session < attached.session => {
            return Err(Rejection::new("late", format!("`{device}` already has a newer session at gateway {node}")));
        }
        (false, None) => return Ok(Accepted::Duplicate),
        (true, _) => {
            state.attached = Some(Attachment { node, session, since: now });
            state.outage.take_if(|outage| !outage.is_reported);
        }
        (false, Some(_)) => detach(state, now),
    }
    state.changed_at = now;
    context.changed(Topic::Devices);
    modes::sync::connection_changed(context, device);
    if !online {
        interlock::contact_disconnected(context, device);
        fail_unsent_openings(context, device);
    }
    Ok(Accepted::Applied)
}

/// Handles `Command::NodeUp`. After a restart a gateway has no sessions, so its devices count as disconnected until they connect again.
pub fn handle_node_up(
    context: &mut ApplyContext,
    node: NodeId,
    site: &SiteId,
    boot: u64,
    version: &Arc<str>,
    api: Option<&Arc<str>>,
) -> Reply {
    let now = context.now;
    check_not_removed(context, node)?;
    let previous_boot = context.state.nodes.get(&node).map(|node| node.boot);
    if let Some(newer) = previous_boot.filter(|previous| boot < *previous) {
        return Err(Rejection::new("late", format!("gateway {node} has restarted since: it is at boot {newer}, not {boot}")));
    }
    let up_at = context.state.nodes.get(&node).filter(|current| current.boot == boot).map_or(now, |current| current.up_at);
    let updated = Node { site: site.clone(), boot, version: version.clone(), api: api.cloned(), up_at };
    if context.state.nodes.get(&node) == Some(&updated) {
        return Ok(Accepted::Duplicate);
    }
    context.state.nodes.insert(node, updated);
    if previous_boot.is_some_and(|previous| previous < boot) {
        disconnect_node(context, node, boot);
    }
    Ok(Accepted::Applied)
}

/// Removes a gateway permanently. Its devices count as disconnected until they connect to another gateway, and its build no longer
/// delays new semantics.
pub(crate) fn remove_node(context: &mut ApplyContext, node: NodeId) {
    context.state.nodes.remove(&node);
    context.state.supported_semantics.remove(&node);
    disconnect_node(context, node, u64::MAX);
}

/// A command that a gateway proposed before it was removed may be committed after the removal.
fn check_not_removed(context: &ApplyContext, node: NodeId) -> Result<(), Rejection> {
    if context.state.roster.is_removed(node) {
        return Err(Rejection::new("forbidden", format!("gateway {node} was removed from this mesh; it can join again under a new id")));
    }
    Ok(())
}

/// Disconnects the devices of `node`, and ends the device commands that it attempted before `boot`.
fn disconnect_node(context: &mut ApplyContext, node: NodeId, boot: u64) {
    let now = context.now;
    let mut disconnected: Vec<DeviceId> = Vec::new();
    for (id, device) in &mut context.state.devices {
        if device.attached.as_ref().is_some_and(|attached| attached.node == node) {
            detach(device, now);
            device.changed_at = now;
            disconnected.push(id.clone());
        }
    }
    if !disconnected.is_empty() {
        context.changed(Topic::Devices);
    }
    let orphaned: Vec<EffectId> = context
        .state
        .effects
        .values()
        // Calls of other systems are continued: a lookup or their deadline shows the outcome.
        .filter(|effect| !matches!(effect.request, Request::Connection(_)))
        .filter(|effect| effect.attempt.as_ref().is_some_and(|attempt| attempt.node == node && attempt.boot < boot))
        .map(|effect| effect.id)
        .collect();
    for effect in orphaned {
        effect_lifecycle::fail_executor_restarted(context, effect);
    }
    // Read once: with many devices, a search for each of them would take minutes.
    let mut unsent: BTreeMap<DeviceId, Vec<EffectId>> = BTreeMap::new();
    for (effect, device) in unsent_openings(context.state) {
        unsent.entry(device.clone()).or_default().push(effect);
    }
    for device in disconnected {
        interlock::contact_disconnected(context, &device);
        modes::sync::connection_changed(context, &device);
        for effect in unsent.remove(&device).unwrap_or_default() {
            effect_lifecycle::fail_offline(context, effect);
        }
    }
}

fn detach(device: &mut DeviceState, now: Timestamp) {
    let Some(attached) = device.attached.take() else { return };
    let outage = device.outage.get_or_insert(Outage { since: now, last_node: attached.node, is_reported: false });
    outage.last_node = attached.node;
}

/// Handles `Command::ReportOutages`. Skips devices whose connection has changed since the command was proposed.
pub fn handle_outages(context: &mut ApplyContext, lost: &[DeviceId], restored: &[DeviceId]) -> Reply {
    if context.state.group.site().is_none() {
        return Err(Rejection::new("invalid", "only the group of a site reports its devices as lost or restored"));
    }
    if lost.len() + restored.len() > OUTAGES_MAX {
        return Err(Rejection::new("limit", format!("more than {OUTAGES_MAX} devices in one report")));
    }
    for id in lost {
        let Some(device) = context.state.devices.get_mut(id).filter(|device| device.attached.is_none()) else { continue };
        let Some(outage) = device.outage.as_mut().filter(|outage| !outage.is_reported) else { continue };
        outage.is_reported = true;
        let since = outage.since;
        report_connection(context, id, OwnEvent::ConnectionLost, since);
    }
    for id in restored {
        let Some(device) = context.state.devices.get_mut(id) else { continue };
        let Some(since) = device.attached.as_ref().map(|attached| attached.since) else { continue };
        if device.outage.take_if(|outage| outage.is_reported).is_some() {
            report_connection(context, id, OwnEvent::ConnectionRestored, since);
        }
    }
    Ok(Accepted::Applied)
}

/// Records that a device was lost or restored: in the audit trail, for flows of the site and the mesh, and for an alarm device in the cloud.
fn report_connection(context: &mut ApplyContext, device: &DeviceId, kind: OwnEvent, since: Timestamp) {
    let Some(known) = context.state.devices.get(device) else { return };
    let data = Value::object([
        ("device", Value::from(device.as_str())),
        ("title", Value::String(known.device.title.clone())),
        ("since", Value::from(since.to_rfc3339())),
    ]);
    let profile = context.state.profiles.get(&known.device.profile);
    let is_alarm = profile.is_some_and(|profile| profile.capabilities.iter().any(|capability| capability.kind == CapabilityKind::Alarm));
    let mut fields = data.as_object().cloned().unwrap_or_default();
    if context.state.rules().selects_devices_by_capability() {
        let kinds = profile.into_iter().flat_map(|profile| &profile.capabilities).map(|capability| capability.kind.as_str());
        fields.insert("kinds".into(), Value::array(kinds.collect::<BTreeSet<_>>().into_iter().map(Value::from).collect()));
    }
    let event = context.new_event(
        kind,
        format!("/sites/{}/devices/{}", device.site(), device.name()),
        Some(device.as_str().into()),
        Value::Object(Arc::new(fields)),
    );
    let action = if kind == OwnEvent::ConnectionLost { AuditAction::DeviceLost } else { AuditAction::DeviceRestored };
    context.audit(Actor::system(), action, device.as_str(), data);
    if is_alarm {
        context.send_to_cloud(OutboxClass::Alarm, event.clone());
    }
    relay::enqueue(context, &GroupId::mesh(), RelayPayload::DeviceEvent { event: event.clone(), historical: false });
    context.events.push_back(event);
}

/// Fails opening device commands that were not sent yet: a door that reconnects must not open for an earlier request.
fn fail_unsent_openings(context: &mut ApplyContext, device: &DeviceId) {
    let unsent: Vec<EffectId> = unsent_openings(context.state).filter(|(_, to)| *to == device).map(|(effect, _)| effect).collect();
    for effect in unsent {
        effect_lifecycle::fail_offline(context, effect);
    }
}

/// Opening device commands that were not sent yet, with their devices.
fn unsent_openings(state: &State) -> impl Iterator<Item = (EffectId, &DeviceId)> {
    let waiting = state.effects.values().filter(|effect| effect.class == EffectClass::Opening && effect.attempt.is_none());
    waiting.filter_map(|effect| match &effect.request {
        Request::DeviceCommand { device, .. } => Some((effect.id, device)),
        _ => None,
    })
}
