//! The link between a mesh and the cloud, as both ends see it. `gateway/docs/reference/cloud.md` describes its topics.

pub mod event_sequence;
pub mod interface_check;
pub mod packed_body;
pub mod wire;
