//! Describes the effects and grants that keep a resource from being deleted.

use crate::state::State;
use crate::state::credential::Grant;
use crate::state::effect::Effect;

pub(super) fn effects(state: &State, uses: impl Fn(&Effect) -> bool, what: &str) -> Vec<String> {
    let owner =
        |effect: &Effect| effect.owner.instance().map_or_else(|| "the gateway".to_owned(), |instance| format!("instance {instance}"));
    state.effects.values().filter(|effect| uses(effect)).map(|effect| format!("{} {what}", owner(effect))).collect()
}

/// Whoever is inside with such a pass could not get out any more.
pub(super) fn grants(state: &State, uses: impl Fn(&Grant) -> bool) -> Vec<String> {
    let is_valid = |until| state.time_of_day() < until;
    let used = state.grants.values().filter(|grant| is_valid(grant.until) && uses(grant));
    used.map(|grant| {
        let by = grant.owner.instance().map_or_else(|| format!("grant {}", grant.id), |instance| format!("instance {instance}"));
        format!("{by} lets somebody in until {}; wait for its end, or cancel it", grant.until.to_rfc3339())
    })
    .collect()
}
