//! Reads the times of the logs of running groups, to convert between them.

use spalla_consensus::{GroupRef, ProposeError};
use spalla_engine::Command;
use spalla_engine::core::log_offset::LogOffset;
use spalla_shared::time::Timestamp;

/// Do not hold the state of either group.
pub fn offset_between(from: &GroupRef, to: &GroupRef) -> LogOffset {
    LogOffset::new(from.now(), to.now(), from.time_of_day().now)
}

/// A replica that is catching up does not know the time of its log. Alarms must not wait for it, so this asks the leader.
pub async fn leader_time_if_behind(group: &GroupRef) -> Result<Option<Timestamp>, ProposeError> {
    if !group.is_behind() {
        return Ok(None);
    }
    // Any command is stamped. This one does only what the leader would do anyway.
    Ok(Some(group.propose(Command::TimersDue).await?.at))
}
