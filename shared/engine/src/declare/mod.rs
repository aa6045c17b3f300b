//! Declaring and deleting resources. Gateways validate a change before they propose it; `apply` then makes all of it or none.
//!
//! What is particular to a kind of resource is in [`kinds`].

pub mod change_control;
pub(crate) mod declined_versions;
pub mod deletion;
pub mod deploy;
pub mod export;
mod flow_text;
pub mod gains;
pub mod held_doors;
pub mod kinds;
pub mod missing_devices;
pub mod missing_names;
pub mod pending_change;
pub mod placement;
pub mod policy_impact;
pub mod policy_replay;
pub mod proposal;
mod queries;
pub mod references;
mod running;
pub mod secret;
pub(crate) mod sources;
pub mod staged;
pub mod unused_secrets;
pub mod validation;
