//! Flows, their instances and work items.

pub(crate) const ENDPOINTS: &[&[&crate::Declaration]] = &[];
