//! The ready emergency plans. Once a mesh has one, it is the company's own, and no release changes it.

use spalla_engine::State;
use spalla_shared::resource::{self, EmergencyPlan, Resource};

const TEXTS: [(&str, &str); 2] =
    [("fire", include_str!("../../../config/plans/fire.yaml")), ("lockdown", include_str!("../../../config/plans/lockdown.yaml"))];

/// The ready flows that plans have replaced. Their files stay, so that their names keep working.
pub(crate) const REPLACED_BY_PLANS: [&str; 6] = [
    "spalla/fire-release",
    "spalla/evacuation",
    "spalla/evacuate-building",
    "spalla/evacuation-message",
    "spalla/lockdown",
    "spalla/end-lockdown",
];

/// The file, with its comments.
pub fn ready_plan_text(name: &str) -> Option<&'static str> {
    TEXTS.into_iter().find(|(known, _)| *known == name).map(|(_, text)| text)
}

pub fn ready_plan(name: &str) -> Option<EmergencyPlan> {
    match resource::read(ready_plan_text(name)?).ok()?.into_iter().next()? {
        Resource::EmergencyPlan(plan) => Some(plan),
        _ => None,
    }
}

/// Also for a building that is added later.
pub(crate) fn is_on_anywhere(mesh: &State, flow: &str) -> bool {
    let Some(key) = mesh.current_flow(flow) else { return false };
    mesh.site_names().iter().map(Some).chain([None]).any(|site| mesh.is_enabled_at(key, site))
}
