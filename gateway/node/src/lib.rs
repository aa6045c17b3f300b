//! The gateway: one process. Every site runs at least one. `run` starts the modules and connects them.
//!
//! ```text
//! devices -> driver -> events  -> consensus (storage) -> engine::apply -> effects -> driver -> devices
//!                                     \-> history      \-> uplink -> cloud
//! people  -> cli, ui -> api -> consensus
//! mesh group <- site_sync -> site group
//! ```
//! `gateway/docs/architecture.md` follows a QR code from the reader to the open door.

pub mod access_systems;
pub mod api;
pub mod auth;
pub mod backup;
mod called;
pub mod config;
pub mod declare;
pub mod devices;
pub mod effects;
pub mod files;
mod gravest_emergency;
pub mod ingress;
pub mod init;
pub mod legacy;
pub mod lists;
pub mod mesh;
mod mode_report;
pub mod monitors;
mod open_alarms;
mod plain_text;
pub mod problem_list;
mod provisioning;
pub mod recorder;
pub mod recording;
mod reported_lockdowns;
pub mod run;
mod trace_export;
pub mod uplink;
mod visits;
pub mod webhooks;
