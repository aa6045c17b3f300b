//! Devices: what they report, the commands that they get, and their current readings. Only `mqtt` knows a protocol; the rest is above the
//! seam that `spalla_drivers` defines, and is the same for all drivers.
//!
//! Nothing here executes effects, and the state changes only through proposed commands. An event that something depends on is accepted only
//! after it is committed.
//!
//! ```text
//! driver -> hub: is it a device of this driver? (directory)
//!   reading -> telemetry, levels (alarms that hold while a reading has a value), then events
//!   event   -> events: needed by a flow, a door, or an alarm? -> Command::Event -> accepted
//!                                                             \-> no: telemetry only
//!                                                                 (no quorum: try again, or the site group takes it)
//!   ack     -> commands::acks -> the executor that waits for it
//!   connected, disconnected -> connections (Command::DeviceConnection)
//! executor (effects) -> commands: the link of the device's driver
//! ```

pub mod commands;
mod connections;
pub mod decisions;
mod directory;
pub mod door_reports;
pub mod driver_services;
pub mod evacuation_reports;
mod events;
pub mod hub;
pub mod level_watch;
mod message_watch;
pub mod metrics;
pub mod mqtt;
pub mod outages;
pub mod telemetry;
