//! The emergencies that buildings have reported, as the rows of `parts/emergency.html`.

use crate::endpoints::buildings::BuildingStatus;
use crate::endpoints::login::Caller;
use crate::store::Role;
use serde_json::{Value, json};
use spalla_shared::cloud_messages::ReportedEmergency;
use spalla_ui::segment;
use std::cmp::Reverse;

/// Real ones before drills, fires first, and then where most people are missing.
pub fn rows(buildings: &[BuildingStatus], caller: &Caller) -> Vec<Value> {
    let mut found = Vec::new();
    for building in buildings {
        let Some(report) = &building.report else { continue };
        let Some(modes) = &report.modes else { continue };
        let Some(emergency) = &modes.emergency else { continue };
        let may_respond =
            ["", &building.organisation].iter().any(|name| caller.roles.get(*name).is_some_and(|role| *role >= Role::Responder));
        let console = match may_respond {
            true => format!("/open/{}/{}?site={}", building.organisation, building.mesh, segment(&building.site)),
            false => format!("/events?building={}", building.id),
        };
        let sought = emergency.roll_call.map_or(0, |roll_call| roll_call.sought);
        let row = json!({
            "site": building.site, "building": if building.title.is_empty() { &building.site } else { &building.title }, "areas": [],
            "kind": kind(emergency), "title": emergency.title.as_deref().unwrap_or_default(), "is_drill": emergency.is_drill,
            "since": emergency.since, "reader": "responder", "address": "/fleet", "console": console, "sought": sought,
            "has_roll_call": emergency.kind == "fire", "roll_call": emergency.roll_call,
            "modes": { "doors": modes.doors, "confirmed": modes.confirmed, "is_stale": !report.is_current },
        });
        found.push(((emergency.is_drill, emergency.kind != "fire", Reverse(sought)), row));
    }
    found.sort_by_key(|(rank, _)| *rank);
    found.into_iter().map(|(_, row)| row).collect()
}

/// A later release may know more kinds.
fn kind(emergency: &ReportedEmergency) -> &str {
    if matches!(&*emergency.kind, "fire" | "lockdown") { &emergency.kind } else { "plan" }
}
