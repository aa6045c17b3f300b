//! The audit trail and the history.

pub(crate) const ENDPOINTS: &[&[&crate::Declaration]] = &[];
