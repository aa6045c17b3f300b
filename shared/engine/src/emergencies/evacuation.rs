//! Which buildings the flows of the mesh group evacuate.
//!
//! Flows with the effect `evacuation` have `buildings` and `allClear` in their context, and optionally `chiefs`, `approvals` and `inside`.

use crate::state::State;
use crate::state::door_mode::Evacuation;
use crate::state::instance::Instance;
use crate::state::precedence::{Mode, Priority};
use spalla_shared::id::{PersonId, SiteId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};

const DEFAULT_CHIEFS: &str = "role:guard";
const DEFAULT_APPROVALS: u32 = 2;

/// The evacuations that have no all-clear yet.
fn running(mesh: &State) -> Vec<&Instance> {
    let flows: BTreeSet<_> = mesh.plans.iter().filter(|(_, plan)| plan.effects.evacuation).map(|(key, _)| key).collect();
    if flows.is_empty() {
        return Vec::new();
    }
    mesh.instances.values().map(|one| &**one).filter(|one| flows.contains(&one.flow) && one.context.get("allClear").is_none()).collect()
}

fn texts(list: Option<&Value>) -> impl Iterator<Item = &str> {
    list.and_then(Value::as_array).into_iter().flat_map(|list| list.iter()).filter_map(Value::as_str)
}

/// Each of them releases its doors, so only those count in which the instance may act. No event takes one away.
fn buildings(instance: &Instance) -> impl Iterator<Item = SiteId> {
    texts(instance.context.get("buildings")).map(SiteId::new).filter(|site| instance.lineage.reach.includes(site))
}

/// Since when each building is evacuated.
pub fn evacuations(mesh: &State) -> BTreeMap<SiteId, Timestamp> {
    let mut found = BTreeMap::new();
    for instance in running(mesh) {
        for site in buildings(instance) {
            let since = found.entry(site).or_insert(instance.started_at);
            *since = instance.started_at.min(*since);
        }
    }
    found
}

/// The oldest evacuation of the building.
pub(crate) fn evacuation_of(mesh: &State, site: &SiteId) -> Option<Evacuation> {
    let of_site = running(mesh).into_iter().filter(|instance| buildings(instance).any(|building| building == *site));
    let instance = of_site.min_by_key(|instance| instance.started_at)?;
    let quorum = match instance.context.get("approvals") {
        Some(Value::Int(count)) => u32::try_from(*count).ok().filter(|count| *count > 0),
        _ => None,
    };
    let to = instance.context.get("chiefs").and_then(Value::as_str).filter(|to| to.starts_with("role:"));
    Some(Evacuation { since: instance.started_at, to: to.unwrap_or(DEFAULT_CHIEFS).into(), quorum: quorum.unwrap_or(DEFAULT_APPROVALS) })
}

/// Whom running evacuations have counted in the building at their alarm.
pub fn inside_at_alarm(mesh: &State, site: &SiteId) -> BTreeSet<PersonId> {
    let lists = running(mesh).into_iter().map(|instance| instance.context.get("inside").and_then(|inside| inside.get(site.as_str())));
    lists.flat_map(texts).map(PersonId::from).collect()
}

/// Ends the holds of a cancelled evacuation, which no flow would end. Each building then takes its doors out of the release.
pub(crate) fn instance_cancelled(mesh: &mut State, instance: &Instance) {
    let is_evacuation = mesh.effects_of_flow(&instance.flow).evacuation;
    if !mesh.rules().has_door_modes() || mesh.group.site().is_some() || !is_evacuation {
        return;
    }
    let others = evacuations(mesh);
    let ended: BTreeSet<SiteId> = buildings(instance).filter(|site| !others.contains_key(site)).collect();
    mesh.device_commands.holds.retain(|door, holds| {
        if ended.contains(&door.site()) {
            holds.retain(|priority, hold| *priority != Priority::Fire || hold.mode != Mode::Open);
        }
        !holds.is_empty()
    });
}
