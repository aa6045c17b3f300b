//! Flows, their instances, and the events that they wait for.

pub(super) mod event_memory;
pub(super) mod flow;
pub mod instance;
pub mod interests;
pub mod lineage;
pub(super) mod listener_index;
pub mod pool;
pub(super) mod settings;
