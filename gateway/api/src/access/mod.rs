//! Areas, credentials, visits and roll calls.

pub mod areas;

pub(crate) const ENDPOINTS: &[&[&crate::Declaration]] = &[areas::ENDPOINTS];
