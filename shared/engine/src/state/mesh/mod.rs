//! Gateways, and what groups send to each other and to the cloud.

pub mod incarnation;
pub(super) mod mesh_mirror;
pub(super) mod node;
pub mod outbox;
pub mod relay;
pub mod roster;
