//! Devices, their profiles and readings, and other MQTT clients.

pub mod device;
pub mod monitor;
pub mod profile;
pub mod recording;
pub mod service_client;
