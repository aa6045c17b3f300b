//! The audit trail and the history.

pub mod audit;
pub mod history;

pub(crate) const ENDPOINTS: &[&[&crate::Declaration]] = &[audit::ENDPOINTS, history::ENDPOINTS];
