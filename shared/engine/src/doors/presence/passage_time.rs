//! Orders passages whose times come from different logs. After a clock was wrong, two logs can differ by hours.

use super::PASSAGE_AGE_MAX_MS;
use crate::state::presence::LastSeen;
use spalla_shared::id::SiteId;
use spalla_shared::time::Timestamp;

/// Both times are equal while the logs agree. The converted one is wrong if the offset has changed since the passage.
#[derive(Clone, Copy)]
pub(crate) struct PassageTime {
    pub reported: Timestamp,
    pub converted: Timestamp,
}

impl PassageTime {
    /// `offset_ms`: by how much this group's log is ahead of the one that `time` is from.
    pub fn new(time: Timestamp, offset_ms: i64, now: Timestamp) -> Self {
        Self { reported: time.min(now), converted: Timestamp(time.millis().saturating_add(offset_ms)).min(now) }
    }

    pub fn offset_ms(self) -> i64 {
        self.converted.millis().saturating_sub(self.reported.millis())
    }

    /// Whether a passage at `site` replaces `last`. In doubt, a late report takes no one off the roll call of another building.
    pub fn follows(self, last: &LastSeen, site: &SiteId, now: Timestamp) -> bool {
        let (as_reported, as_converted) = (last.at <= self.reported, last.converted_at() <= self.converted);
        if last.inside && last.site != *site {
            as_converted && (as_reported || now.since(self.converted) <= PASSAGE_AGE_MAX_MS)
        } else {
            // A new incarnation of a site group takes passages from the mesh group, whose log may be ahead.
            as_converted || as_reported || now < last.at
        }
    }
}
