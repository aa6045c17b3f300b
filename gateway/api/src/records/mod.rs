//! The audit trail and the history.

pub mod activity;
pub mod attachments;
pub mod audit;
pub mod figures;
pub mod history;
pub mod names;

pub(crate) const ENDPOINTS: &[&[&crate::Declaration]] =
    &[activity::ENDPOINTS, attachments::ENDPOINTS, audit::ENDPOINTS, history::ENDPOINTS, names::ENDPOINTS];
