//! Ports on loopback, and the proxies with which the demo cuts connections.

pub mod failover_proxy;
pub mod ports;
pub mod proxy;
