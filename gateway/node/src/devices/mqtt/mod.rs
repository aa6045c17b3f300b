//! Devices that speak MQTT.

pub mod codecs;
pub mod home_assistant_templates;
pub mod tls_reload;
