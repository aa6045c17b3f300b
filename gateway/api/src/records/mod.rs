//! The audit trail and the history.

pub mod activity;
pub mod audit;
pub mod figures;
pub mod history;
pub mod names;

pub(crate) const ENDPOINTS: &[&[&crate::Declaration]] = &[activity::ENDPOINTS, audit::ENDPOINTS, history::ENDPOINTS, names::ENDPOINTS];
