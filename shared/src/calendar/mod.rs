//! Instants, time zones, cron expressions and holidays.

pub mod cron;
pub mod public_holidays;
pub mod time;
pub mod time_zone;
