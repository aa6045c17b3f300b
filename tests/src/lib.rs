//! Test harness: starts gateways as real processes on real ports, calls their API, and connects MQTT devices to them.
//!
//! Gateways are black boxes: tests observe them only through the API, MQTT, log output, exit codes and files.

// A dependency only for the features that it switches on.
use spalla_test_features as _;

pub mod api;
pub mod balancer;
pub mod baseline;
pub mod chaos;
pub mod control_plane;
pub mod device;
pub mod entrance;
pub mod failover;
pub mod file_search;
pub mod idle;
pub mod kept_visits;
pub mod latency;
pub mod lobby;
pub mod mesh;
pub mod mosquitto;
pub mod node;
pub mod postgres;
pub mod raw_client;
pub mod smtp_server;
pub mod stats;
pub mod stub_system;
pub mod tools;
pub mod wait;
pub mod wire;

pub use api::Api;
pub use device::{Device, Login};
pub use mesh::Mesh;
pub use node::Node;
pub use raw_client::RawClient;
pub use wait::{STEP_TIMEOUT, until, until_within};
pub use wire::ApiResponse;
