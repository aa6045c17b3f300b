//! The effects of a flow without the key `spalla/effects`. Flows of released versions depend on them, so they never change.

use crate::flow::effects::Effects;
use crate::flow::plan::{Call, Plan, Scope, TaskKind};

/// `form`: the tag of that name.
pub(super) fn find_implied_effects(plan: &Plan, form: Option<&str>) -> Effects {
    let mut functions = plan.tasks.iter().filter_map(|task| match &task.kind {
        TaskKind::Call(Call::Function { function, .. }) => Some(&**function),
        _ => None,
    });
    let locks_down_itself = functions.any(|function| function == "access.lockdown");
    Effects {
        alarm: form == Some("alarm"),
        evacuation: form == Some("evacuation") && plan.life_safety,
        all_clear: plan.life_safety,
        lockdown: form == Some("lockdown") && plan.scope == Scope::Site && !locks_down_itself,
        is_stated: false,
    }
}
