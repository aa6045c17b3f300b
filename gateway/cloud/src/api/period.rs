//! Days in a time zone, as people choose them for reports.

use jiff::ToSpan;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use spalla_api::ApiError;
use spalla_shared::time::Timestamp;

/// Longest period, days.
const DAYS_MAX: i32 = 5 * 366;

pub struct Period {
    /// First and last day.
    pub from: Date,
    pub until: Date,
    pub zone: TimeZone,
}

impl Period {
    /// Days such as `2026-12-24`, and a time zone such as `Europe/Berlin`; empty: UTC.
    pub fn parse(from: &str, until: &str, zone: &str) -> Result<Self, ApiError> {
        let zone =
            if zone.is_empty() { TimeZone::UTC } else { TimeZone::get(zone).map_err(|error| ApiError::invalid(error.to_string()))? };
        let day = |name: &str, text: &str| -> Result<Date, ApiError> {
            text.parse().map_err(|_| ApiError::invalid(format!("invalid `{name}`: `{text}` is not a day such as 2026-12-24")))
        };
        let (from, until) = (day("from", from)?, day("until", until)?);
        if !(0..=DAYS_MAX).contains(&(until - from).get_days()) {
            return Err(ApiError::invalid(format!("`until` must be 0 to {DAYS_MAX} days after `from`")));
        }
        Ok(Self { from, until, zone })
    }

    pub fn start(&self) -> Result<Timestamp, ApiError> {
        self.start_of(self.from)
    }

    /// The first moment after the last day.
    pub fn end(&self) -> Result<Timestamp, ApiError> {
        self.start_of(self.until.checked_add(1.day()).map_err(|error| ApiError::invalid(error.to_string()))?)
    }

    fn start_of(&self, day: Date) -> Result<Timestamp, ApiError> {
        let start = day.to_zoned_datetime(self.zone.clone()).map_err(|error| ApiError::invalid(error.to_string()))?;
        Ok(Timestamp(start.timestamp().as_millisecond()))
    }
}
