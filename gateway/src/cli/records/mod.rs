//! The audit trail and the history.

pub mod audit;
pub mod history;
