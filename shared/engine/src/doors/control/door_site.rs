//! Presentations that reach the mesh group: the reader belongs to another site than its door, or one of them is connected to a gateway of
//! another site. Only the group of the door's site has the door's mode and its newest blocks, so the mesh group asks it before it opens the
//! door.
//!
//! ```text
//! mesh: rules and grants -> relay -> site: blocks, mode of the door -> relay -> mesh: anti-passback, interlock, opening
//!                        -> no answer in time: no entry
//! ```

use super::entitlement;
use crate::core::context::ApplyContext;
use crate::doors::interlock;
use crate::doors::modes::{self, DoorMode};
use crate::state::State;
use crate::state::admission::{AreaAnswer, Presentation};
use crate::state::precedence::{Mode, Priority};

/// Reason of a denial: the group of the door's site has not answered.
pub(super) const REASON_UNREACHABLE: &str = "site-unreachable";

/// Whether the mesh group must ask. A site has reported on revocations once its group keeps door modes and blocks. An exit depends on the
/// mode only in an interlock, which a fire release lifts.
pub(super) fn needs_answer(mesh: &State, presentation: &Presentation) -> bool {
    let door = &presentation.door;
    let site = door.site();
    // A site that has lost its last gateway is asked again as soon as it has a new one, even before that has reported.
    let can_answer = |upto: &u64| *upto > 0 || mesh.nodes.values().any(|node| node.site == site);
    mesh.revocations.reported.get(&site).is_some_and(can_answer) && (!presentation.is_exit() || interlock::is_interlocked(mesh, door))
}

/// In the group of the door's site.
pub(super) fn answer(context: &ApplyContext, presentation: &Presentation) -> AreaAnswer {
    let (state, door) = (&*context.state, &presentation.door);
    if let Err(denial) = entitlement::check_blocks(state, presentation) {
        return AreaAnswer::Denied(denial);
    }
    let hold = state.device_commands.holds.get(door).and_then(|holds| holds.get(&Priority::Lockdown));
    AreaAnswer::Mode(match modes::wanted(state, door, context.now) {
        DoorMode::Released => DoorMode::Released,
        _ if hold.is_some_and(|hold| hold.mode == Mode::Shut) => DoorMode::LockedDown,
        mode => mode,
    })
}
