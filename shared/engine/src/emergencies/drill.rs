//! The label that makes a roll call a drill. It changes messages and reports, and never what a door does.

use crate::core::context::ApplyContext;
use crate::doors::modes::DoorMode;
use spalla_shared::audit::AuditAction;
use spalla_shared::id::Actor;
use spalla_shared::value::Value;

pub(crate) fn set(context: &mut ApplyContext, is_drill: bool, by: Actor) {
    let site = context.state.group.site().map(|site| site.to_string()).unwrap_or_default();
    context.state.roll_call.drill_since = is_drill.then_some(context.now);
    context.audit(
        by,
        if is_drill { AuditAction::MusterDrillAnnounced } else { AuditAction::MusterDrillWithdrawn },
        &site,
        Value::empty_object(),
    );
}

/// A fire release or a lockdown begins. Unless the drill expects it, it is real, and whoever was safe has to be found again.
pub(crate) fn handle_emergency(context: &mut ApplyContext) {
    if context.state.roll_call.drill_since.is_some() && !context.state.roll_call.expects_alarm(context.now) {
        set(context, false, Actor::system());
        context.state.roll_call.end_safe_marks(|_| true);
    }
}

/// Whether the label has expired and the building is not released yet. The message about a fire can be faster than the release, and must
/// then leave the label to [`handle_emergency`], which also ends the marks.
pub(crate) fn is_left_to_release(context: &ApplyContext) -> bool {
    let is_released = context.state.door_modes.orders.iter().any(|order| order.mode == DoorMode::Released);
    !is_released && !context.state.roll_call.expects_alarm(context.now)
}
