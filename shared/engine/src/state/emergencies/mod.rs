//! Lockdowns, fire releases, emergency plans and roll calls.

pub mod door_mode;
pub mod emergency;
pub mod muster;
