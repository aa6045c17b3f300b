//! The ready emergency plans. Once a mesh has one, it is the company's own, and no release changes it.

use spalla_shared::resource::{self, EmergencyPlan, Resource};

const TEXTS: [(&str, &str); 2] =
    [("fire", include_str!("../../../config/plans/fire.yaml")), ("lockdown", include_str!("../../../config/plans/lockdown.yaml"))];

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

pub fn ready_plans() -> Vec<EmergencyPlan> {
    TEXTS.into_iter().filter_map(|(name, _)| ready_plan(name)).collect()
}
