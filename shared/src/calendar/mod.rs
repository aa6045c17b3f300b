//! Instants, time zones and holidays.

pub mod public_holidays;
pub mod time;
pub mod time_zone;
