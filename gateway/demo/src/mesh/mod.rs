//! The gateways and the control plane of the demo, and the faults that can be caused in them.

pub mod cloud;
pub mod environment;
pub mod faults;
pub mod gateway_process;
pub mod mesh_api;
