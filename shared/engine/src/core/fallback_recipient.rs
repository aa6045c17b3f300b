//! Who gets an alarm or a task of an emergency if no one has its role, as in a company without guards.

use super::permission;
use crate::state::State;
use spalla_shared::id::SiteId;
use std::sync::Arc;

pub(crate) const IN_EMERGENCY: &[&str] = &["role:fire-warden", "role:operator"];
pub(crate) const FOR_ALARMS: &[&str] = &["role:operator"];

/// `to`, or else the first stand-in that an active person holds for the building.
pub(crate) fn recipient(state: &State, to: Arc<str>, site: Option<&SiteId>, stand_ins: &[&str]) -> Arc<str> {
    let is_held = |to: &str| permission::has_recipient(state, to, site);
    if !state.rules().asks_fallback_roles() || spalla_shared::recipient::role_of(&to).is_none() || is_held(&to) {
        return to;
    }
    stand_ins.iter().copied().find(|role| is_held(role)).map_or(to, Arc::from)
}
