//! The gateways and groups of a mesh, and what moves between them and to the cloud.

pub mod client_audit;
pub mod connection_alarms;
pub mod connectivity;
pub mod incarnation;
pub mod mirror_lag;
pub mod problems;
pub mod queries;
pub(crate) mod receive;
#[cfg(test)]
pub(crate) mod relay_tests;
pub mod roster;
pub mod routing;
pub mod sharing;
pub mod site_group;
pub mod skipped_entry;
pub mod time_of_day;
pub mod uplink;
