//! Local time at a site, calculated from a table of its offsets from UTC.
//!
//! Time zone databases differ between machines, so replicated code never uses one. The gateway that declares a site resolves its time
//! zone into [`TimeZoneRules`] (see [`resolve`]), and the log carries the table.

mod database;

pub use database::{UnknownTimeZone, resolve};

use crate::time::Timestamp;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The offsets of a time zone from UTC. The default is UTC.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimeZoneRules {
    /// Seconds east of UTC before the first transition.
    pub initial_offset: i32,
    /// Sorted: Unix time in seconds, and the offset from then on.
    pub transitions: Vec<(i64, i32)>,
}

/// A clock on the wall: milliseconds since 1970-01-01T00:00:00 local time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct WallTime(pub i64);

impl TimeZoneRules {
    /// Milliseconds east of UTC.
    pub fn offset_at(&self, at: Timestamp) -> i64 {
        let seconds = at.millis().div_euclid(1000);
        let after = self.transitions.partition_point(|(from, _)| *from <= seconds);
        let current = after.checked_sub(1).and_then(|index| self.transitions.get(index));
        i64::from(current.map_or(self.initial_offset, |(_, offset)| *offset)) * 1000
    }

    pub fn to_wall(&self, at: Timestamp) -> WallTime {
        WallTime(at.millis().saturating_add(self.offset_at(at)))
    }

    /// The first instant at which clocks show `wall`. A time that the clocks skip becomes the end of the gap.
    pub fn first_instant(&self, wall: WallTime) -> Timestamp {
        self.instants(wall).0
    }

    /// The latest instant at which clocks show `wall` that is not after `latest`. If all are, the first one.
    pub fn instant_before(&self, wall: WallTime, latest: Timestamp) -> Timestamp {
        let (first, second) = self.instants(wall);
        second.filter(|second| *second <= latest).unwrap_or(first)
    }

    /// The first instant at which clocks show `wall`, and the second one if they were set back in between.
    fn instants(&self, wall: WallTime) -> (Timestamp, Option<Timestamp>) {
        let mut offset = i64::from(self.initial_offset) * 1000;
        for (from, next) in &self.transitions {
            let (from, next) = (from.saturating_mul(1000), i64::from(*next) * 1000);
            if wall.0 < from.saturating_add(offset) {
                let is_repeated = wall.0 >= from.saturating_add(next);
                return (Timestamp(wall.0.saturating_sub(offset)), is_repeated.then(|| Timestamp(wall.0.saturating_sub(next))));
            }
            if wall.0 < from.saturating_add(next) {
                return (Timestamp(from), None);
            }
            offset = next;
        }
        (Timestamp(wall.0.saturating_sub(offset)), None)
    }

    /// When clocks change next after `at`.
    pub fn next_transition(&self, at: Timestamp) -> Option<Timestamp> {
        self.transitions.iter().map(|(from, _)| Timestamp(from.saturating_mul(1000))).find(|from| *from > at)
    }

    /// When clocks changed last, up to `at`.
    pub fn last_transition(&self, at: Timestamp) -> Option<Timestamp> {
        self.transitions.iter().rev().map(|(from, _)| Timestamp(from.saturating_mul(1000))).find(|from| *from <= at)
    }
}

impl WallTime {
    /// Parses a date and time without an offset: `2026-12-17T18:04:41`, with a space instead of `T`, without seconds, or with a fraction.
    pub fn parse(text: &str) -> Option<Self> {
        // jiff also accepts a plain date, and ignores an offset.
        let (date, time) = text.split_once(['T', 't', ' '])?;
        if date.len() != 10 || time.len() < 5 || !time.bytes().all(|byte| byte.is_ascii_digit() || matches!(byte, b':' | b'.' | b',')) {
            return None;
        }
        let civil: jiff::civil::DateTime = text.parse().ok()?;
        let utc = jiff::tz::Offset::UTC.to_timestamp(civil).ok()?;
        Some(Self(utc.as_millisecond()))
    }

    /// `2026-12-17T18:04:41`.
    pub fn to_iso8601(self) -> String {
        Timestamp(self.0).to_rfc3339().chars().take(19).collect()
    }

    /// 1 (Monday) to 7 (Sunday), as in ISO 8601.
    pub fn weekday(self) -> i64 {
        // 1970-01-01 was a Thursday.
        (self.0.div_euclid(86_400_000) + 3).rem_euclid(7) + 1
    }
}

/// Reads times that a device reports, when its message arrives.
#[derive(Clone, Debug)]
pub struct DeviceClock {
    pub rules: Arc<TimeZoneRules>,
    pub received_at: Timestamp,
}

/// How far the clock of a device may be ahead. Used only for local times that occur twice because clocks were set back.
const CLOCK_AHEAD_MAX_MS: u64 = 5 * 60_000;

impl DeviceClock {
    /// A clock that shows UTC.
    pub fn utc() -> Self {
        Self { rules: Arc::default(), received_at: Timestamp::MAX }
    }

    /// RFC 3339, or a date and time without an offset in the time zone of the device.
    pub fn parse(&self, text: &str) -> Option<Timestamp> {
        // Devices report most events at once. In the hour that occurs twice, the first instant would make them an hour late.
        let local = || Some(self.rules.instant_before(WallTime::parse(text)?, self.received_at.plus(CLOCK_AHEAD_MAX_MS)));
        Timestamp::parse_rfc3339(text).or_else(local)
    }
}

#[cfg(test)]
mod tests;
