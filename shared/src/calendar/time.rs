//! Instants and durations as the log stores them: whole milliseconds, UTC.

use serde::{Deserialize, Serialize};
use std::fmt;

pub const MINUTE_MS: u64 = 60_000;
pub const HOUR_MS: u64 = 60 * MINUTE_MS;
/// 24 hours. In a time zone, a day on which the clocks change is shorter or longer.
pub const DAY_MS: u64 = 24 * HOUR_MS;

/// The last instant that is written as a date. Replicas must agree on it, and jiff has moved its own limit.
const LAST_DATE_MS: i64 = 253_402_207_200_000;

/// The same lengths, for arithmetic on instants and wall times.
pub mod signed {
    pub const MINUTE_MS: i64 = super::MINUTE_MS.cast_signed();
    pub const HOUR_MS: i64 = super::HOUR_MS.cast_signed();
    pub const DAY_MS: i64 = super::DAY_MS.cast_signed();
}

/// Milliseconds since 1970-01-01T00:00:00Z. Never decreases within a log: `apply` clamps it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Timestamp(pub i64);

impl Timestamp {
    pub const MAX: Self = Self(i64::MAX);

    pub fn millis(self) -> i64 {
        self.0
    }
    #[must_use]
    pub fn plus(self, millis: u64) -> Self {
        Self(self.0.saturating_add(i64::try_from(millis).unwrap_or(i64::MAX)))
    }
    /// Milliseconds from `earlier` to `self`; 0 if `earlier` is the later one.
    pub fn since(self, earlier: Self) -> u64 {
        u64::try_from(self.0.saturating_sub(earlier.0)).unwrap_or(0)
    }
    /// RFC 3339 with milliseconds, `2026-11-23T09:00:00.000Z`; the plain number if it is outside the years -9999 to 9999.
    pub fn to_rfc3339(self) -> String {
        match jiff::Timestamp::from_millisecond(self.0) {
            Ok(at) if self.0 <= LAST_DATE_MS => format!("{at:.3}"),
            _ => self.0.to_string(),
        }
    }
    /// Parses RFC 3339 with any offset.
    pub fn parse_rfc3339(text: &str) -> Option<Self> {
        // By its pieces, so that the fraction of a second in an offset is rounded, as it is in every log.
        let pieces = jiff::fmt::temporal::Pieces::parse(text).ok()?;
        let local = pieces.date().to_datetime(pieces.time()?);
        pieces.to_numeric_offset()?.to_timestamp(local).ok().map(|at| Self(at.as_millisecond()))
    }
}

impl fmt::Display for Timestamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.to_rfc3339())
    }
}

/// Parses an ISO 8601 duration (`PT5S`, `P1DT2H`) into milliseconds. Days are 24 hours, weeks 7 days;
/// months and years have no fixed length and are rejected, as are negative durations.
pub fn parse_duration_ms(text: &str) -> Option<u64> {
    // jiff also parses `5 seconds`, which is not ISO 8601.
    let span: jiff::Span = text.strip_prefix('P').and_then(|_| text.parse().ok())?;
    if span.get_years() != 0 || span.get_months() != 0 || span.is_negative() {
        return None;
    }
    let total = span.total((jiff::Unit::Millisecond, jiff::SpanRelativeTo::days_are_24_hours())).ok()?;
    (0.0..9.0e15).contains(&total).then_some(total as u64)
}
