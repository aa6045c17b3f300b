//! The gateway: one process. Every site runs at least one. `run` starts the modules and connects them.
//!
//! ```text
//! devices -> broker -> ingress -> consensus (storage) -> engine::apply -> effects -> broker -> devices
//!                                     \-> history      \-> uplink -> cloud
//! people  -> cli, ui -> api -> consensus
//! mesh group <- site_sync -> site group
//! ```
//! `gateway/docs/architecture.md` follows a QR code from the reader to the open door.

pub mod auth;
pub mod config;

mod ack_router;
mod cloud_login_file;
mod device_codecs;
mod device_outages;
pub mod device_telemetry;
mod home_assistant_templates;
pub mod ingress;
mod rollout_signature;
pub mod supported_semantics;
mod tls_reload;
mod trace_export;

pub mod certificate_renewal;
pub mod change_control;
pub mod deploy;
mod disk_alarm;
mod latency;
pub mod mail_server;
pub mod mesh_secrets;
mod people_inside;

pub mod backup;
pub mod connection_feeds;
pub mod effects;
pub mod members;
mod person_erasure;
pub mod site_sync;
pub mod uplink;
mod visits;

pub mod api;
pub mod cli;
pub mod init;
pub mod run;

// Crates of their own, so that a change elsewhere does not cause them to be compiled again.
pub use spalla_history as history;
use spalla_history::disk;
pub use spalla_ui as ui;
