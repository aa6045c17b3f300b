//! MQTT for Spalla: the gateway's broker, an MQTT client for the uplink and for tests, and request/response calls between
//! gateways.
//!
//! - `server` is the broker: it accepts connections. `connection` implements the protocol for one client, `router` orders the
//!   messages, `dispatcher` matches them with subscriptions, `session` queues them for a client, `store` persists them.
//! - `hooks` is how the gateway authenticates clients, authorises them and accepts their messages.
//! - `client` and `rpc` make outgoing connections; `rpc` also has the mesh listener.
//!
//! This is the only crate that depends on rumqttd and rumqttc.

pub mod blocking;
pub mod client;
pub mod clock;
pub mod connection_quota;
pub mod essential;
#[doc(hidden)]
pub mod fuzzing;
pub mod hooks;
pub mod login_throttle;
pub mod message;
pub mod mqtt_version;
pub mod rpc;
pub mod server;
pub mod tls;
pub mod trusted_hosts;

mod connection;
mod dispatcher;
mod limits;
mod packet;
mod router;
mod session;
mod stats;
mod store;
mod topics;

#[cfg(test)]
mod tests;
