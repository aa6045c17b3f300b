//! A building would not release its doors in a fire, or has doors that somebody must lock or open by hand in an emergency.

use crate::api::access::door_modes::is_uncovered;
use crate::api::access::fire_readiness::FireReadiness;
use crate::api::problems::source::{Find, Source, Survey};
use spalla_api::access::door_modes::FireFlowGap;
use spalla_engine::State;
use spalla_engine::doors::modes::summary::{self, DoorSummary};
use spalla_shared::health::{Problem, ProblemKind};
use spalla_shared::id::SiteId;
use spalla_shared::verb::Verb;

/// Long enough to set up a building, or to change a flow.
const PATIENCE_S: u32 = 900;
const PLANS: &str = "/settings/emergency-plans";
const RELEASE_OFF: ProblemKind = ProblemKind::serious("fire-release-off", Verb::Flows, PLANS, PATIENCE_S);
const RELEASE_OUTDATED: ProblemKind = ProblemKind::serious("fire-release-outdated", Verb::Flows, PLANS, PATIENCE_S);
const PANEL_IGNORED: ProblemKind = ProblemKind::serious("fire-panel-ignored", Verb::Flows, PLANS, PATIENCE_S);
const PANEL_UNSEEN: ProblemKind = ProblemKind::serious("fire-panel-unseen", Verb::Devices, "/devices/{subject}", PATIENCE_S);
/// Only a notice, because many locks allow nothing else.
const UNCOVERED: ProblemKind = ProblemKind::notice("doors-uncovered", Verb::Devices, "/doors/modes?site={site}&only=uncovered");

pub const SOURCE: Source =
    Source { kinds: &[RELEASE_OFF, RELEASE_OUTDATED, PANEL_IGNORED, PANEL_UNSEEN, UNCOVERED], find: Find::InMesh(find) };

fn find(survey: &Survey) -> Vec<Problem> {
    let sites = survey.app.group.state().read().listed_sites();
    sites.iter().flat_map(|site| find_at(&survey.app.group.state().read(), site)).collect()
}

fn find_at(mesh: &State, site: &SiteId) -> Vec<Problem> {
    let mut problems = Vec::new();
    // A panel that was connected before has an outage, and that raises an alarm.
    for known in mesh.devices_at(site).filter(|known| known.attached.is_none() && known.outage.is_none()) {
        let device = &known.device;
        if mesh.can_report(device, "fire-confirmed") {
            let title = if device.title.is_empty() { device.id.as_str() } else { &device.title };
            problems.push(PANEL_UNSEEN.at(site).about(device.id.as_str()).with("panel", title));
        }
    }
    if !mesh.devices_at(site).any(|known| mesh.is_door(&known.device)) {
        return problems;
    }
    let fire = FireReadiness::of(mesh, site);
    let mut doors: Vec<DoorSummary> = summary::doors(mesh, site).collect();
    fire.uncover_spared_doors(mesh, site, &mut doors);
    let uncovered = doors.into_iter().filter(is_uncovered).count();
    if uncovered > 0 {
        problems.push(UNCOVERED.at(site).with("count", uncovered));
    }
    match fire.gap {
        Some(FireFlowGap::OtherPanels) => problems.push(PANEL_IGNORED.at(site)),
        Some(FireFlowGap::Outdated) => problems.push(RELEASE_OUTDATED.at(site)),
        // Without a panel, only wiring can release the doors, and no plan is missing.
        None if fire.has_release || !fire.has_panel => {}
        Some(FireFlowGap::NeedsMesh) | None => problems.push(RELEASE_OFF.at(site)),
    }
    problems
}
