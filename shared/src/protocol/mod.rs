//! What gateways, the control plane and their clients exchange.

pub mod cloud_messages;
pub mod error_code;
pub mod freshness;
pub mod health;
