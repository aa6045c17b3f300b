//! Setting up and maintaining gateways, and the control plane.

pub mod backup;
#[cfg(feature = "cloud")]
pub mod cloud;
pub mod init;
pub mod mesh;
#[cfg(feature = "cloud")]
pub mod rollout;
pub mod rotation;
pub mod spares;
pub mod status;
pub mod support;
pub mod upgrade;
