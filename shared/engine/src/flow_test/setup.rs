//! Creates the initial world of a scenario: declared resources, one gateway per site, connected devices and units in use.

use super::world::World;
use crate::command::Command;
use crate::declare::deploy::ENTRY_RESOURCES_MAX;
use crate::declare::kinds::deployable;
use crate::state::TimerKind;
use crate::state::effect::Owner;
use crate::state::pool::Lease;
use spalla_shared::id::{Actor, DeviceId, GroupId, NodeId, SiteId};
use spalla_shared::resource::{Resource, Site};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Holder of the units that are in use before the scenario starts.
pub(super) const OTHER_HOLDER: &str = "other-holder";

/// Creates a world with these resources, in which every device is connected. The error says why a resource was rejected.
pub fn create_world(at: Timestamp, mut resources: Vec<Resource>) -> Result<World, String> {
    let mut world = World::new(at);
    if resources.iter().any(has_site_scope) {
        world.state.group = GroupId::flow_test();
    }
    // Resources must be declared before others refer to them.
    resources.sort_by_key(|resource| deployable(resource).stage());
    for batch in resources.chunks(ENTRY_RESOURCES_MAX) {
        let deploy =
            crate::declare::validation::deploy(&world.state, batch.to_vec(), Actor::system()).map_err(|rejection| rejection.to_string())?;
        world.apply(deploy).reply.map_err(|rejection| rejection.to_string())?;
    }
    // A scenario is about flows, and would take these reminders for their work items.
    world.state.timers.retain(|timer| !matches!(timer.kind, TimerKind::CertificateReview));
    let devices: Vec<DeviceId> = world.state.devices.keys().cloned().collect();
    let sites: BTreeSet<SiteId> = devices.iter().map(DeviceId::site).collect();
    for (node, site) in (1..).map(NodeId).zip(sites) {
        let up = Command::NodeUp { node, site, boot: 1, version: "flow-test".into(), api: None };
        world.apply(up).reply.map_err(|rejection| rejection.to_string())?;
    }
    for device in devices {
        set_online(&mut world, &device, true)?;
    }
    Ok(world)
}

/// IANA time zones by site. `""`: all sites that have none here.
pub type TimeZones = BTreeMap<Arc<str>, Arc<str>>;

/// Declares sites with these time zones, in place of those that the resources declare.
pub fn set_time_zones(resources: &mut Vec<Resource>, time_zones: &TimeZones) {
    if time_zones.is_empty() {
        return;
    }
    let mut sites: BTreeMap<Arc<str>, Arc<str>> = BTreeMap::new();
    if let Some(all) = time_zones.get("") {
        let named = resources.iter().flat_map(|resource| deployable(resource).named_sites()).map(|site| (site, all.clone()));
        sites.extend(named);
        if sites.is_empty() {
            sites.insert("site".into(), all.clone());
        }
    }
    sites.extend(time_zones.iter().filter(|(site, _)| !site.is_empty()).map(|(site, time_zone)| (site.clone(), time_zone.clone())));
    resources.retain(|resource| !matches!(resource, Resource::Site(site) if sites.contains_key(&site.name)));
    resources.extend(sites.into_iter().map(|(name, time_zone)| Resource::Site(Site::new(name, time_zone))));
}

fn has_site_scope(resource: &Resource) -> bool {
    let Resource::Flow(flow) = resource else { return false };
    let metadata = flow.document.get("document").and_then(|document| document.get("metadata"));
    metadata.and_then(|metadata| metadata.get("spalla/scope")).and_then(Value::as_str) == Some("site")
}

/// Connects or disconnects a device at the gateway of its site.
pub fn set_online(world: &mut World, device: &DeviceId, online: bool) -> Result<(), String> {
    let attached = world.state.devices.get(device).ok_or_else(|| format!("there is no device `{device}`"))?.attached.clone();
    let site = device.site();
    let node = world.state.nodes.iter().find(|(_, node)| node.site == site).map(|(id, _)| *id).unwrap_or_default();
    let session = match attached {
        Some(attached) if !online => attached.session,
        _ => world.state.applied.saturating_add(1),
    };
    world
        .apply(Command::DeviceConnection { device: device.clone(), node, session, online })
        .reply
        .map_err(|rejection| rejection.to_string())?;
    Ok(())
}

/// Allocates units of a pool to another holder, who never releases them. `None`: all units.
pub fn occupy_units(world: &mut World, pool: &str, units: Option<&[Arc<str>]>) -> Result<(), String> {
    let since = world.at;
    let state = world.state.pools.get_mut(pool).ok_or_else(|| format!("there is no pool `{pool}`"))?;
    let known: Vec<Arc<str>> = state.pool.units.iter().map(|unit| unit.name.clone()).collect();
    for unit in units.unwrap_or(&known) {
        let Some(places) = state.pool.units.iter().find(|known| known.name == *unit).map(|known| known.places()) else {
            return Err(format!("pool `{pool}` has no unit `{unit}`"));
        };
        for place in 0..places {
            let id = if place == 0 { format!("taken-{unit}") } else { format!("taken-{unit}-{place}") };
            state.insert(unit, Lease { id: id.into(), holder: OTHER_HOLDER.into(), owner: Owner::Detached, since, booking: None });
        }
    }
    Ok(())
}
