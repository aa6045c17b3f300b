//! Settings of the whole mesh, and changes that are not in force yet.

pub mod gain;
pub(super) mod organisation;
pub mod pending_change;
pub mod secret;
pub mod staged_deploy;
