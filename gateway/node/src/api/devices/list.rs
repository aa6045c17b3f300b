//! The list of devices, with their connections and, on request, their states at all gateways.

use super::alarms;
use super::states::{States, states_of};
use crate::api::devices::reachability::Reachability;
use crate::api::sight::Sight;
use crate::api::{App, Routes, pagination};
use crate::auth::Principal;
use spalla_api::devices::list::{DeviceRow, ListDevices};
use spalla_api::flows::GroupQuery;
use spalla_api::search_text::folded;
use spalla_api::{ApiError, Page};
use spalla_broker::clock::wall_now;
use spalla_engine::State;
use spalla_engine::doors::control::opening_command;
use spalla_engine::state::DeviceState;
use spalla_shared::device::Profile;
use spalla_shared::id::{DeviceId, NodeId, SiteId};
use spalla_shared::resource::Device;
use spalla_shared::verb::Verb;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

pub fn routes() -> Routes {
    Routes::default().serve(list)
}

pub async fn list(app: App, principal: Principal, ListDevices { query }: ListDevices) -> Result<Page<DeviceRow>, ApiError> {
    let (raft_group, device_group) = match query.group {
        Some(group) if group == "mesh" || group.starts_with("site:") => (Some(group), None),
        group => (None, group),
    };
    let group = app.requested_group(&GroupQuery { group: raft_group, site: None })?;
    let sites = principal.sites(&app.group.state().read(), Verb::View);
    let search = query.search.as_deref().map(folded);
    let ids: Option<BTreeSet<&str>> = query.ids.as_deref().map(|ids| ids.split(',').map(str::trim).collect());
    let reachability = Reachability::of(&app).await;
    let mut totals = BTreeMap::from([("online", 0), ("offline", 0)]);
    let (mut rows, total, next, gateways) = {
        let state = group.state().read();
        let matches = |entry: &&DeviceState| {
            let device = &entry.device;
            let site = device.id.site();
            let texts = [device.id.as_str(), &device.title, &device.profile, device.zone.as_deref().unwrap_or_default()];
            sites.contains(Some(&site))
                && ids.as_ref().is_none_or(|ids| ids.contains(device.id.as_str()))
                && query.profile.as_deref().is_none_or(|profile| *device.profile == *profile)
                && device_group.as_deref().is_none_or(|group| device.groups.iter().any(|own| **own == *group))
                && search.as_ref().is_none_or(|search| texts.iter().any(|text| folded(text).contains(search)))
                && query.kind.as_deref().is_none_or(|kind| state.profile(&device.profile).is_some_and(|profile| is_kind(profile, kind)))
        };
        let mut found: Vec<(String, &DeviceState)> = Vec::new();
        // The page of all buildings asks for the devices of each site.
        let of_site = query.site.as_ref().map(|site| format!("{site}/")).unwrap_or_default();
        let devices = state.devices_with_prefix(&of_site);
        for entry in devices.filter(matches) {
            let online = reachability.is_online(entry);
            *totals.entry(if online { "online" } else { "offline" }).or_default() += 1;
            if query.online.is_none_or(|wanted| wanted == online) {
                found.push((entry.device.id.to_string(), entry));
            }
        }
        let total = found.len();
        let (page, next) = pagination::cut(found, query.after.as_deref(), pagination::limit(query.limit))?;
        let rows: Vec<DeviceRow> = page.iter().map(|entry| row(entry, state.profile(&entry.device.profile), &reachability)).collect();
        let contacts = page.iter().filter_map(|entry| state.device_state(entry.device.contact.as_ref()?));
        let gateways: BTreeSet<(NodeId, DeviceId)> =
            page.iter().copied().chain(contacts).filter_map(|entry| Some((last_gateway(entry)?, entry.device.id.clone()))).collect();
        (rows, total, next, gateways)
    };
    let totals = totals.into_iter().map(|(state, count)| (state.to_owned(), count)).collect();
    let mut page = Page { totals: Some(totals), ..pagination::page(&app, Vec::new(), total, next) };
    if query.states {
        let (states, unreachable) = states(&app, gateways.into_iter().collect()).await;
        let local: BTreeSet<SiteId> = app.local_groups().iter().filter_map(|group| group.id().site()).collect();
        let alarms = alarms::counts(&app, &Sight::of(&app, &principal));
        let unread: BTreeSet<DeviceId> = offline_readers(&group.state().read()).filter_map(|reader| reader.opens.clone()).collect();
        for row in &mut rows {
            row.has_offline_reader = unread.contains(&row.id);
            let count = row.contact.iter().chain([&row.id]).filter_map(|id| alarms.get(id)).sum::<usize>();
            row.open_alarms = local.contains(&row.site).then_some(count);
            row.states = Some(states.get(&row.id).cloned());
            row.contact_states = row.contact.as_ref().and_then(|contact| states.get(contact).cloned());
        }
        page.unreachable = Some(unreachable.iter().map(|node| node.0).collect());
    }
    page.data = rows;
    Ok(page)
}

/// The devices that open a door and are connected to no gateway.
pub(super) fn offline_readers(state: &State) -> impl Iterator<Item = &Device> {
    state.device_states().filter(|known| known.attached.is_none() && known.device.opens.is_some()).map(|known| &known.device)
}

/// The states of devices by id, and the gateways that did not answer.
async fn states(app: &App, devices: Vec<(NodeId, DeviceId)>) -> (BTreeMap<DeviceId, States>, BTreeSet<NodeId>) {
    let (local, remote): (Vec<_>, Vec<_>) = devices.into_iter().partition(|(node, _)| *node == app.config.node);
    let (views, unreachable) = app.remote_devices.states(&remote).await;
    let now = wall_now();
    let local = local.into_iter().filter_map(|(_, id)| Some((id.clone(), app.devices.telemetry.device(&id, now)?)));
    (local.chain(views).map(|(id, view)| (id, states_of(&view, now))).collect(), unreachable)
}

/// The gateway that has the newest states of a device.
fn last_gateway(entry: &DeviceState) -> Option<NodeId> {
    entry.attached.as_ref().map(|attached| attached.node).or_else(|| entry.outage.as_ref().map(|outage| outage.last_node))
}

fn is_kind(profile: &Profile, kind: &str) -> bool {
    match kind {
        "door" => profile.is_door(),
        "bridge" => profile.convention.as_ref().is_some_and(|convention| convention.bridge),
        _ => profile.capabilities.iter().any(|capability| serde_json::to_value(capability.kind).is_ok_and(|own| own == kind)),
    }
}

fn row(entry: &DeviceState, profile: Option<&Arc<Profile>>, reachability: &Reachability) -> DeviceRow {
    let device = &entry.device;
    DeviceRow {
        id: device.id.clone(),
        site: device.id.site(),
        title: device.title.to_string(),
        profile: device.profile.to_string(),
        zone: device.zone.as_ref().map(ToString::to_string),
        groups: device.groups.iter().map(ToString::to_string).collect(),
        opens: device.opens.clone(),
        bridge: device.bridge.clone(),
        is_door: profile.is_some_and(|profile| profile.is_door()),
        open_command: profile.and_then(|profile| opening_command(profile)).map(|(command, _)| command.to_string()),
        contact: device.contact.clone(),
        watched_by: device.watched_by.clone(),
        has_still: device.still_url.is_some(),
        online: reachability.is_online(entry),
        is_gateway_silent: reachability.is_gateway_silent(entry),
        node: entry.attached.as_ref().map(|attached| attached.node),
        since: entry.changed_at.into(),
        has_password: device.has_password(),
        states: None,
        contact_states: None,
        open_alarms: None,
        has_offline_reader: false,
    }
}
