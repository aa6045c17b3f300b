//! What a building has last reported about its lockdowns and fire releases, and whether that still holds.

use serde::{Deserialize, Serialize};
use spalla_shared::cloud_messages::{ModeReport, SiteSummary};
use spalla_shared::time::Timestamp;
use utoipa::ToSchema;

/// Gateways repeat a summary with door modes in force every 30 seconds.
const EMERGENCY_AGE_MAX_MS: u64 = 90_000;
/// They repeat any other one every 5 minutes.
const AGE_MAX_MS: u64 = 660_000;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DoorReport {
    /// When it arrived.
    pub at: i64,
    /// False: the building cannot be reached, has stopped reporting, or its group has no quorum, so its state is unknown.
    pub is_current: bool,
    /// Start of the lockdown of the whole building, if there is one.
    pub locked_since: Option<i64>,
    /// Null: its gateways do not report what doors have confirmed.
    pub modes: Option<ModeReport>,
}

impl DoorReport {
    pub fn new(summary: &SiteSummary, received_at: Timestamp, is_reachable: bool, now: Timestamp) -> Self {
        let is_emergency = summary.modes.as_ref().is_some_and(ModeReport::is_in_force);
        let is_recent = now.since(received_at) <= if is_emergency { EMERGENCY_AGE_MAX_MS } else { AGE_MAX_MS };
        Self {
            at: received_at.0,
            is_current: is_reachable && is_recent && !summary.modes.as_ref().is_some_and(|modes| modes.is_stale),
            locked_since: summary.locked_since.map(|since| since.0),
            modes: summary.modes.clone(),
        }
    }

    pub fn has_fire_release(&self) -> bool {
        let mut releases = self.modes.iter().flat_map(|modes| &modes.releases);
        releases.any(|release| release.plan.as_ref().is_none_or(|plan| plan.is_fire))
    }

    /// Whether it has doors, and all have confirmed a lockdown.
    pub fn are_doors_locked(&self) -> bool {
        self.modes.as_ref().is_some_and(|modes| modes.releases.is_empty() && modes.doors > 0 && modes.confirmed == modes.doors)
    }

    pub fn unconfirmed_doors(&self) -> u32 {
        self.modes.as_ref().map_or(0, |modes| modes.doors.saturating_sub(modes.confirmed))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::cloud_messages::ReportedMode;

    #[test]
    fn a_lockdown_that_is_no_longer_reported_is_not_current() {
        let modes = ModeReport { lockdowns: vec![ReportedMode::default()], ..ModeReport::default() };
        let stale = SiteSummary { modes: Some(ModeReport { is_stale: true, ..modes.clone() }), ..SiteSummary::default() };
        let (locked, calm) = (SiteSummary { modes: Some(modes), ..SiteSummary::default() }, SiteSummary::default());
        let is_current =
            |summary, is_reachable, age_s: i64| DoorReport::new(summary, Timestamp(0), is_reachable, Timestamp(age_s * 1_000)).is_current;
        assert!(is_current(&locked, true, 60) && is_current(&calm, true, 400));
        assert!(!is_current(&locked, false, 1) && !is_current(&locked, true, 100) && !is_current(&calm, true, 700));
        assert!(!is_current(&stale, true, 1));
    }
}
