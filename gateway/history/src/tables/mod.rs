//! What the history keeps besides the audit trail.

pub(crate) mod entries;
pub(crate) mod instances;
pub(crate) mod traces;
pub(crate) mod visits;
