//! The control plane: it receives the reports of many meshes, shows them, and sends requests, rollouts and lockdowns to them. It never has
//! access to the log or the state of a gateway. `gateway/docs/reference/cloud.md` describes the topics.
//!
//! ```text
//! gateway -> MQTT broker -> ingest (may it? decode) -> store: one transaction for many reports -> api -> pages
//!                ^-- ack ------------------------------------'                                     |
//!                '-- requests <- rollout, lockdown <-----------------------------------------------'
//! ```

mod account;
mod alarm_answers;
mod api;
mod control_plane;
mod door_report;
pub mod endpoints;
mod fleet;
mod ingest;
mod lockdown;
mod pages;
mod requests;
pub mod rollout;
pub mod run;
pub mod store;
mod test_cloud;

pub use control_plane::{ControlPlane, broker_limits};
pub use door_report::DoorReport;
pub use endpoints::{endpoints, openapi};
pub use fleet::{Building, Connection, Fleet};
pub use ingest::broker_hooks::{Access, digest, username};
pub use ingest::report::{EventClass, GroupName};
pub use lockdown::BuildingState;
pub use requests::{RequestError, Requests};
pub use test_cloud::TestCloud;
