//! Devices: what they report, the commands that they get, and their current readings.

pub mod acks;
pub mod ingress;
pub mod latency;
pub mod mqtt;
pub mod outages;
pub mod telemetry;
