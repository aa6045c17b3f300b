//! Whoever was safe in one emergency has to be found again in the next, also if no one has finished the roll call between them.

use crate::core::context::ApplyContext;
use crate::doors::modes::DoorMode;
use crate::state::State;
use crate::state::changes::Topic;
use crate::state::door_mode::ModeOrder;
use spalla_shared::time::Timestamp;

/// Wardens begin at the siren, which can sound this long before the panel confirms the fire.
const LEAD_MS: u64 = 15 * 60 * 1000;

/// To be called before `order` is in force.
pub(super) fn order_begins(context: &mut ApplyContext, order: &ModeOrder) {
    let State { roll_call, door_modes, .. } = &mut *context.state;
    let continues = |other: &ModeOrder| other.mode == DoorMode::Released || other.mode == order.mode && other.area.is_none();
    if door_modes.orders.iter().any(continues) {
        return;
    }
    let since = order.since.min(context.now);
    // In a lockdown, people are safe inside.
    let follows_another = door_modes.orders.iter().any(|other| other.mode != order.mode)
        || roll_call.emergency_ended_at.is_some_and(|ended| since.since(ended) <= LEAD_MS);
    let from = Timestamp(since.millis().saturating_sub_unsigned(if follows_another { 0 } else { LEAD_MS }));
    roll_call.end_safe_marks(|mark| mark.at < from);
    roll_call.safe_from = roll_call.safe_from.max(Some(from));
    context.changed(Topic::Muster);
}
