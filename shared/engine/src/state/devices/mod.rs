//! Devices with their commands and readings.

pub(super) mod device;
pub mod device_command;
pub mod monitor;
pub mod precedence;
pub mod watched_reading;
