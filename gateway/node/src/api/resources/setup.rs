//! How far the organisation is set up, counted from what exists.

use crate::api::access::fire_readiness::FireReadiness;
use crate::api::devices::reachability::Reachability;
use crate::api::people::list::awaits_login;
use crate::api::{App, Routes};
use spalla_api::resources::setup::{BuildingProgress, SetupProgress, ShowSetup};
use spalla_api::{ApiError, Read};
use spalla_engine::State;
use spalla_engine::core::permission;
use spalla_shared::id::{RoleName, SiteId};
use std::collections::BTreeMap;

const VISITOR_FLOW: &str = "spalla/visitor";

pub fn routes() -> Routes {
    Routes::default().serve(show)
}

async fn show(app: App, _: ShowSetup) -> Result<Read<SetupProgress>, ApiError> {
    let reachability = Reachability::of(&app).await;
    let now = app.group.time_of_day().now;
    let progress = {
        let state = app.group.state().read();
        let sites = state.site_names();
        let backups = state.declared_organisation().and_then(|organisation| organisation.backups.as_ref());
        let mut progress = SetupProgress {
            title: state.organisation_title().map(str::to_owned),
            has_mail_server: app.config.notify.mail.is_some() || state.mail_server().is_some(),
            buildings: sites.iter().filter(|site| !state.is_witness(site.as_str())).map(|site| building(&state, site)).collect(),
            rules: state.all_access_rules().filter(|rule| !rule.deny).count(),
            has_backups: backups.is_some_and(|schedule| sites.iter().any(|site| schedule.applies_at(site.as_str()))),
            url: app.config.public_url(),
            ..SetupProgress::default()
        };
        count_doors(&state, &reachability, &mut progress);
        let links = state.valid_login_links(now);
        // Many people have the same roles.
        let mut is_tablet: BTreeMap<Vec<&RoleName>, bool> = BTreeMap::new();
        for person in state.active_people() {
            if *is_tablet.entry(person.roles.iter().collect()).or_insert_with(|| permission::is_only_kiosk(&state, &person.id)) {
                progress.tablets += usize::from(state.has_password(&person.id));
            } else {
                progress.people += 1;
                progress.uninvited += usize::from(awaits_login(&state, &links, person));
            }
        }
        progress
    };
    Ok(app.read(progress))
}

fn building(state: &State, site: &SiteId) -> BuildingProgress {
    let declared = state.declared_site(site.as_str());
    let has_settings = [Some(site), None].into_iter().any(|site| state.settings_declared_for(VISITOR_FLOW, site).is_some());
    let fire = FireReadiness::of(state, site);
    let fire_plan = state.plan_at(site, "fire");
    let mut devices = state.devices_at(site);
    BuildingProgress {
        name: site.to_string(),
        title: declared.map(|site| site.title.to_string()).unwrap_or_default(),
        time_zone: declared.map(|site| site.time_zone.to_string()),
        address: declared.map(|site| site.address_lines().collect::<Vec<_>>().join("\n")).unwrap_or_default(),
        has_doors: devices.any(|known| state.is_door(&known.device)),
        has_fire_panel: fire.has_panel,
        has_fire_release: fire.has_release,
        fire_plan: fire_plan.map(|plan| plan.name.to_string()),
        muster_point: fire_plan.and_then(|plan| plan.roll_call.as_ref()?.muster_point.as_deref()).map(str::to_owned),
        fire_flow_gap: fire.gap,
        has_gateway: state.started_gateways_at(site).next().is_some(),
        receives_visitors: has_settings && state.current_flow(VISITOR_FLOW).is_some_and(|flow| state.is_switched_on(flow, Some(site))),
    }
}

fn count_doors(state: &State, reachability: &Reachability, progress: &mut SetupProgress) {
    let doors = state.device_states().filter(|known| state.is_door(&known.device));
    let doors: Vec<_> = doors.collect();
    progress.doors = doors.len();
    progress.doors_online = doors.iter().filter(|door| reachability.is_online(door)).count();
    progress.doors_without_egress = doors.iter().filter(|door| door.device.egress.is_none()).count();
    let unfinished =
        doors.iter().find(|door| door.device.egress.is_none()).or_else(|| doors.iter().find(|door| !reachability.is_online(door)));
    progress.unfinished_door = unfinished.map(|door| door.device.id.to_string());
}
