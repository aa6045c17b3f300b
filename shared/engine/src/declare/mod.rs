//! Declaring and deleting resources. Gateways validate a change before they propose it; `apply` then makes all of it or none.

pub mod change_control;
pub mod deletion;
pub mod deploy;
pub mod missing_names;
pub mod pending_change;
pub mod policy_impact;
pub mod references;
pub mod secret;
pub(crate) mod unused_secrets;
pub mod validation;
