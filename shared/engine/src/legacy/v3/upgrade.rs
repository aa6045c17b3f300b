//! Brings what version 3 has left in the state into the form that later versions expect.

use super::lost_authority;
use crate::core::context::ApplyContext;
use crate::doors::door_control;
use crate::legacy::Rules;

/// Follows an accepted `EnableSemantics`. `before`: the rules until this entry.
pub(crate) fn adopt(context: &mut ApplyContext, before: Rules) {
    if context.state.rules().has_one_passage() && !before.has_one_passage() {
        context.state.admissions.badge_openings.clear();
        door_control::refresh(context);
    }
    lost_authority::report(context, before);
}
