//! The simulated devices, and what they have received.

pub mod device;
pub mod hikvision;
pub mod observations;
