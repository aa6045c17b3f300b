//! What the mesh group knows about each building.

use crate::api::mesh::overview::HOLIDAY_NOTICE_MS;
use crate::api::problems::source::{Answer, Find, Source, Survey};
use spalla_engine::State;
use spalla_engine::state::DeviceState;
use spalla_shared::health::{Problem, ProblemKind};
use spalla_shared::id::{NodeId, SiteId};
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;

const NO_GATEWAY: ProblemKind = ProblemKind::warning("no-gateway", Verb::Mesh, "/setup/buildings/new");
const OFFLINE: ProblemKind = ProblemKind::warning("devices-offline", Verb::View, "/devices?site={site}&online=no");
const HOLIDAYS: ProblemKind = ProblemKind::warning("holidays-run-out", Verb::People, "/access/holidays");
const NO_ZONE: ProblemKind = ProblemKind::notice("no-time-zone", Verb::Devices, "/settings/buildings/{site}");

pub const SOURCE: Source = Source { kinds: &[NO_GATEWAY, OFFLINE, HOLIDAYS, NO_ZONE], find: Find::InMesh(find) };

fn find(survey: &Survey) -> Vec<Problem> {
    let now = survey.app.group.time_of_day().now;
    let silent: BTreeSet<NodeId> = survey.gateways.iter().filter(|one| one.answer == Answer::Silent).map(|one| one.node).collect();
    let mesh = survey.app.group.state().read();
    let buildings = mesh.listed_sites().into_iter().filter(|site| !mesh.is_witness(site.as_str()));
    buildings.flat_map(|site| find_at(&mesh, &site, &silent, now)).collect()
}

fn find_at(mesh: &State, site: &SiteId, silent: &BTreeSet<NodeId>, now: Timestamp) -> Vec<Problem> {
    let mut problems = Vec::new();
    if mesh.started_gateways_at(site).next().is_none() {
        problems.push(NO_GATEWAY.at(site));
    }
    // No one here knows the devices of a building that does not answer.
    if mesh.started_gateways_at(site).any(|(node, _)| !silent.contains(node)) {
        let is_offline = |device: &&DeviceState| device.attached.as_ref().is_none_or(|attached| silent.contains(&attached.node));
        let offline: Vec<&DeviceState> = mesh.devices_at(site).filter(is_offline).collect();
        if let Some(first) = offline.first() {
            let name = mesh.device_title(&first.device.id).unwrap_or(first.device.id.as_str());
            problems.push(OFFLINE.at(site).with("count", offline.len()).with("device", name));
        }
    }
    if mesh.holidays_at(site).is_some_and(|calendar| calendar.has_run_out(&now.plus(HOLIDAY_NOTICE_MS).to_rfc3339())) {
        problems.push(HOLIDAYS.at(site));
    }
    if mesh.declared_site(site.as_str()).is_none() {
        problems.push(NO_ZONE.at(site));
    }
    problems
}
