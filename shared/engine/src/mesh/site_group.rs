//! Commands of site groups: mirroring resources of the mesh group, and the events of doors.
//!
//! Resources are declared in the mesh group; a site group gets a copy of those that its site needs. It decides about its doors, connected or not.
//! What the mesh group knows about a credential comes with each presentation, from the gateway's replica. While the mesh group is unreachable,
//! its credentials are valid for a limited time (the offline lease).

use super::connectivity;
use crate::Rejection;
use crate::command::{Accepted, AccessSnapshot, Reply, SiteCommand};
use crate::core::context::ApplyContext;
use crate::core::data_depth;
use crate::core::dedupe;
use crate::core::relay;
use crate::declare::{deletion, deploy};
use crate::doors::control;
use crate::doors::door_control;
use crate::doors::identification::PIN_HASH;
use crate::doors::{demands, interlock, passage, presence};
use crate::erasure;
use crate::events;
use crate::events::DoorHandling;
use crate::flows::interpreter::Interpreter;
use crate::flows::schedule;
use crate::people::badges::lookup;
use crate::people::endings;
use crate::state::State;
use crate::state::credential::{Credential, Grant};
use crate::state::relay::RelayPayload;
use spalla_shared::audit::AuditAction;
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::erasure::Erasure;
use spalla_shared::event::{DATA_SIZE_MAX, Event};
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{Actor, CredentialId, GroupId, NodeId, PersonId};
use spalla_shared::resource::{BadgeKind, Resource, ResourceKey};
use spalla_shared::value::Value;
use std::collections::BTreeMap;

/// Longest offline lease.
pub const OFFLINE_LEASE_MAX_MS: u64 = 30 * 24 * 60 * 60 * 1000;

impl State {
    /// Whether this site group has received its first declarations.
    pub fn has_mirrored(&self) -> bool {
        self.mesh_mirror.as_ref().is_some_and(|mirror| mirror.mirrored_index > 0)
    }
}

/// Rejected with `invalid` if the group is not a site group, and with the codes of a deploy.
pub(crate) fn handle(interpreter: &mut Interpreter, command: &SiteCommand) -> Reply {
    let context = &mut *interpreter.context;
    if context.state.group.site().is_none() {
        return Err(Rejection::new("invalid", format!("group `{}` is not a site group", context.state.group)));
    }
    match command {
        SiteCommand::Mirror { resources, flows, upto, deleted, erasures, .. } => {
            let by = Actor::new(format!("group:{}", GroupId::mesh()));
            let is_new = |erasure: &&Erasure| !context.state.erasures.contains_key(&erasure.pseudonym);
            let new: Vec<&Erasure> = erasures.iter().filter(is_new).collect();
            new.into_iter().for_each(|erasure| erasure::erase(context, erasure, &by));
            mirror(context, resources, deleted, flows.as_deref(), *upto)
        }
        SiteCommand::RenewOfflineLease { lease_ms } => {
            let now = context.now;
            let mirror = context.state.mesh_mirror.get_or_insert_default();
            mirror.last_contact_at = Some(now);
            mirror.lease_ms = (*lease_ms).min(OFFLINE_LEASE_MAX_MS);
            Ok(Accepted::Applied)
        }
        SiteCommand::RemoveNodes { nodes } => remove_nodes(context, nodes),
        SiteCommand::KnownContacts { is_open } => {
            door_control::alarms::record_known_contacts(context, is_open);
            Ok(Accepted::Applied)
        }
        SiteCommand::OfflineEvent { event, historical, access } => handle_offline(interpreter, event, *historical, access.as_deref()),
        SiteCommand::ForwardEvent { event, historical } => forward(context, event, *historical),
    }
}

fn mirror(
    context: &mut ApplyContext,
    resources: &[Resource],
    deleted: &[ResourceKey],
    flows: Option<&[(FlowKey, bool)]>,
    upto: Option<u64>,
) -> Reply {
    let by = Actor::new(format!("group:{}", GroupId::mesh()));
    let reply = deploy::declare_all(context, resources, &by)?;
    deleted.iter().for_each(|resource| deletion::delete(context, resource, &by));
    if !deleted.is_empty() {
        crate::emergencies::orders::resources_changed(context);
    }
    if let Some(flows) = flows {
        let mirrored: BTreeMap<&FlowKey, bool> = flows.iter().map(|(key, enabled)| (key, *enabled)).collect();
        let has_instances = |context: &ApplyContext, key: &FlowKey| context.state.instances.values().any(|instance| instance.flow == *key);
        let removed: Vec<FlowKey> = context.state.flows.keys().filter(|key| !mirrored.contains_key(key)).cloned().collect();
        for key in removed {
            // A flow with running instances is only disabled; a later mirror removes it.
            if !has_instances(context, &key) {
                context.state.flows.remove(&key);
                context.state.plans.remove(&key);
            } else if let Some(flow) = context.state.flows.get_mut(&key) {
                flow.enabled = false;
            }
        }
        for (key, flow) in &mut context.state.flows {
            flow.enabled = mirrored.get(key).copied().unwrap_or(false);
        }
    }
    let is_personal = |resource: &Resource| matches!(resource, Resource::Person(_) | Resource::Badge(_));
    let only_ends_copy = resources.is_empty() && upto.is_some();
    let has_only_people = !only_ends_copy && resources.iter().all(is_personal) && deleted.is_empty() && flows.is_none();
    if !has_only_people || !context.state.rules().mirrors_people_alone() {
        schedule::refresh(context);
        door_control::refresh(context);
    }
    if let Some(upto) = upto {
        context.state.mesh_mirror.get_or_insert_default().mirrored_index = upto;
    }
    endings::repeat_pending(context);
    Ok(reply)
}

/// Removes nodes that have left the mesh from a site group, so that their devices and their semantics no longer count there.
fn remove_nodes(context: &mut ApplyContext, nodes: &[NodeId]) -> Reply {
    let mut changed = false;
    for node in nodes {
        if context.state.nodes.contains_key(node) || context.state.supported_semantics.contains_key(node) {
            connectivity::remove_node(context, *node);
            context.audit(Actor::system(), AuditAction::GatewayRemoved, format!("node:{node}"), Value::Null);
            changed = true;
        }
    }
    Ok(if changed { Accepted::Applied } else { Accepted::Duplicate })
}

/// Handles a device event, and queues it for the mesh group.
fn handle_offline(interpreter: &mut Interpreter, event: &Event, historical: bool, known: Option<&AccessSnapshot>) -> Reply {
    data_depth::check(interpreter.context.state.rules(), &event.data, "event data").map_err(|why| Rejection::new("limit", why))?;
    let new = dedupe::find(interpreter.context, &dedupe::event_key(event)).is_none();
    let named = if new { passage::name_person(interpreter.context, event) } else { None };
    let event = named.as_ref().unwrap_or(event);
    if new && event.data.size() <= DATA_SIZE_MAX {
        // Queued before the events that it causes, so that the mesh group receives them in order.
        relay::enqueue(interpreter.context, &GroupId::mesh(), RelayPayload::DeviceEvent { event: event.clone(), historical });
    }
    let empty = AccessSnapshot::default();
    events::handle(interpreter, event, historical, DoorHandling::Decide(Some(known.unwrap_or(&empty))))
}

/// Does for an event what the mesh group would have done at once. That group ignores the relayed copy if it has the event by then.
fn forward(context: &mut ApplyContext, event: &Event, historical: bool) -> Reply {
    if event.data.size() > DATA_SIZE_MAX {
        return Err(Rejection::new("limit", format!("the event's data is larger than {DATA_SIZE_MAX} bytes")));
    }
    data_depth::check(context.state.rules(), &event.data, "event data").map_err(|why| Rejection::new("limit", why))?;
    if !dedupe::insert_if_new(context, dedupe::forward_key(event)) {
        return Ok(Accepted::Duplicate);
    }
    relay::enqueue(context, &GroupId::mesh(), RelayPayload::DeviceEvent { event: event.clone(), historical });
    if control::is_alarm(context.state, event) {
        context.send_to_cloud(OutboxClass::Alarm, event.clone());
    }
    Ok(Accepted::Applied)
}

/// Grants per snapshot: far more than a credential has for one door.
const SNAPSHOT_GRANTS_MAX: usize = 64;

/// The part of `mesh`, a gateway's newest state of the mesh group, that is needed to decide about a credential presented at a reader.
/// `holder`: who has presented it, if the site group knows. `is_connected`: the mesh group is reachable.
pub fn access_snapshot(mesh: &State, event: &Event, holder: Option<&PersonId>, is_connected: bool) -> AccessSnapshot {
    let door = event.source_device().and_then(|reader| mesh.devices.get(&reader)?.device.opens.clone());
    let id = CredentialId::new(event.data.get("credentialId").and_then(Value::as_str).unwrap_or_default());
    let covers_door = |grant: &&Grant| {
        let area_doors = grant.area.as_ref().and_then(|area| mesh.areas.get(area)).map(|area| &area.doors);
        door.as_ref().is_some_and(|door| area_doors.unwrap_or(&grant.doors).contains(door))
    };
    let is_granted = |card: &&Credential| mesh.grants_for(&card.id).any(|grant| covers_door(&grant));
    let cards = holder.filter(|_| id.as_str().is_empty()).into_iter().flat_map(|person| mesh.cards_of(person));
    let cards: Vec<Credential> = cards.filter(is_granted).take(SNAPSHOT_GRANTS_MAX).cloned().collect();
    let grants = mesh.grants_for(&id).chain(cards.iter().flat_map(|card| mesh.grants_for(&card.id)));
    let grants = grants.filter(covers_door).take(SNAPSHOT_GRANTS_MAX).cloned().collect();
    let holder = holder.or_else(|| mesh.credentials.get(&id).map(|credential| &credential.holder));
    AccessSnapshot {
        credential: mesh.credentials.get(&id).cloned(),
        grants,
        holds: door.as_ref().and_then(|door| mesh.device_commands.holds.get(door).cloned()).unwrap_or_default(),
        interlocked: door.as_ref().map(|door| interlock::other_doors(mesh, door)).unwrap_or_default(),
        areas: door.map(|door| presence::area_snapshots(mesh, holder, &door, is_connected)).unwrap_or_default(),
        is_connected,
        cards,
    }
}

/// The holder of the credential in a device event, if this site group has issued it. The site group then handles the event.
pub fn own_holder(site: &State, event: &Event) -> Option<PersonId> {
    let id = event.data.get("credentialId").and_then(Value::as_str).filter(|_| site.rules().site_keeps_its_credentials())?;
    site.credentials.get(&CredentialId::new(id)).map(|credential| credential.holder.clone())
}

/// Whose badge, or credential of this site group, a presentation has. It only selects what the snapshot contains: the decision checks it again.
pub fn presenter(site: &State, event: &Event) -> Option<PersonId> {
    if event.data.get("credentialId").is_some() {
        return own_holder(site, event);
    }
    let (reader, data) = (event.source_device()?, &event.data);
    let badge = match (lookup::read_card(site, &reader, data), lookup::text(data, "plate")) {
        (Some(number), _) => BadgeKind::Card.id(&number.ok()?),
        (None, Some(plate)) => BadgeKind::Plate.id_of(&plate)?,
        (None, None) if demands::asks_for_pin(site, &reader, site.date_of_event(event.time)) => {
            return Some(site.badges.keypads.get(&reader)?.first_half.as_ref()?.holder.clone());
        }
        (None, None) => lookup::pins(site, data.get(PIN_HASH)?.as_str()?).next()?.clone(),
    };
    lookup::find(site, &badge, site.date_of_event(event.time))?.holder
}

#[cfg(test)]
mod tests;
