//! What an emergency plan would do with each door, for the macro `preview` of `parts/plans.html`.

use super::lookups;
use crate::client::Client;
use crate::error::ApiRefusal;
use serde_json::{Value, json};
use spalla_api::access::emergencies::{PlannedDoor, PreviewEmergencyPlan};
use spalla_shared::resource::EmergencyPlan;

/// Of a plan for every building.
const SITES_MAX: usize = 20;
/// In the order of the page. `by-hand`: the plan locks or releases the door, and nothing covers that.
const GROUPS: [&str; 4] = ["by-hand", "lock", "release", "leave"];

pub async fn read(client: &Client, document: &Value) -> Result<Value, ApiRefusal> {
    let sites: Vec<String> = match EmergencyPlan::site_of(document["name"].as_str().unwrap_or_default()) {
        Some(site) => vec![site.to_string()],
        None => following_sites(client, document).await?,
    };
    let mut buildings = Vec::new();
    for site in sites.iter().take(SITES_MAX) {
        let doors = client.call(PreviewEmergencyPlan { site: site.clone(), body: document.clone() }).await?.data;
        let groups =
            GROUPS.map(|name| json!({ "name": name, "doors": doors.iter().filter(|door| group_of(door) == name).collect::<Vec<_>>() }));
        buildings.push(json!({ "site": site, "groups": groups, "doors": doors.len() }));
    }
    Ok(json!({ "buildings": buildings, "more": sites.len().saturating_sub(SITES_MAX) }))
}

/// The buildings that the person sees, except those with a plan of their own under this name.
async fn following_sites(client: &Client, document: &Value) -> Result<Vec<String>, ApiRefusal> {
    let plans = lookups::documents(client, "emergency-plan").await?;
    let name = document["name"].as_str().unwrap_or_default();
    let has_own = |site: &str| plans.iter().any(|plan| plan["name"] == format!("{site}/{name}"));
    let sites = client.me().await?.sites.into_iter().filter(|site| !site.is_off_limits && !site.is_witness).map(|site| site.name);
    Ok(sites.filter(|site| !has_own(site.as_str())).collect())
}

fn group_of(door: &PlannedDoor) -> &str {
    if door.cover.as_deref() == Some("none") { GROUPS[0] } else { &door.mode }
}
