//! The all-clear after a fire. Doors stay released until it is given, so it never asks for more votes than there are people who can vote.

use crate::core::permission;
use crate::state::State;
use crate::state::work_item::{WorkItem, WorkItemKind};
use spalla_shared::id::WorkItemId;

pub const CHOICE: &str = spalla_shared::flow::effects::ALL_CLEAR;
/// Is asked if no active person has the role of the fire chiefs.
const STAND_IN: &str = "role:operator";

/// As [`fit`], for a work item that is open already.
pub(crate) fn fit_open(state: &mut State, id: &WorkItemId) {
    if let Some(mut item) = state.work_items.get(id).cloned() {
        fit(state, &mut item);
        state.work_items.insert(id.clone(), item);
    }
}

/// Fits an all-clear to the people who can give it now. Other work items stay as they are.
pub(crate) fn fit(state: &State, item: &mut WorkItem) {
    let is_all_clear = matches!(&item.kind, WorkItemKind::Approval { choices, .. } if matches!(&choices[..], [only] if &**only == CHOICE));
    if !state.rules().fits_all_clear_to_voters() || !is_all_clear || !is_of_emergency(state, item) {
        return;
    }
    let site = state.building_of_work_item(item);
    let count = |to: &str| state.people.values().filter(|person| permission::is_recipient(state, person, to, site.as_ref())).count();
    let mut voters = count(&item.to);
    if voters == 0 {
        voters = count(STAND_IN);
        if voters == 0 {
            return;
        }
        item.to = STAND_IN.into();
    }
    if let WorkItemKind::Approval { quorum, .. } = &mut item.kind {
        *quorum = u32::try_from(voters).unwrap_or(u32::MAX).min(*quorum);
    }
}

/// Without an instance, it is the question of a building that is cut off during its evacuation.
fn is_of_emergency(state: &State, item: &WorkItem) -> bool {
    let plan = |id| state.plans.get(&state.instances.get(id)?.flow);
    item.owner.instance().is_none_or(|id| plan(id).is_some_and(|plan| plan.effects.all_clear))
}
