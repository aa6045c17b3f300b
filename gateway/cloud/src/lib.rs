//! The messages between gateways and the cloud, and the control plane that receives them. gateway/docs/cloud.md describes the topics.
//!
//! ```text
//! gateway -> MQTT broker -> access (may it?) -> report (decode) -> ingest -> store: one transaction for many reports
//!                ^------------- ack ------------------------------------'        '-> fleet, events -> API and pages (gateway)
//! ```

#[cfg(feature = "control-plane")]
mod broker_hooks;
#[cfg(feature = "control-plane")]
mod control_plane;
#[cfg(feature = "control-plane")]
mod fleet;
#[cfg(feature = "control-plane")]
mod ingest;
#[cfg(feature = "control-plane")]
mod lockdown;
#[cfg(feature = "control-plane")]
mod lockdown_driver;
#[cfg(feature = "control-plane")]
mod report;
#[cfg(feature = "control-plane")]
mod requests;
#[cfg(feature = "control-plane")]
pub mod rollout;
#[cfg(feature = "control-plane")]
mod rollout_driver;
#[cfg(feature = "control-plane")]
pub mod store;
#[cfg(feature = "control-plane")]
mod test_cloud;

#[cfg(feature = "control-plane")]
pub use {
    broker_hooks::{Access, digest, username},
    control_plane::{ControlPlane, broker_limits},
    fleet::{Building, Connection, Fleet},
    lockdown::BuildingState,
    report::{EventClass, GroupName},
    requests::{RequestError, Requests},
    test_cloud::TestCloud,
};
