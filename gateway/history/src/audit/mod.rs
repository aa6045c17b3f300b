//! The audit trail: its blocks and their index, its queries, and its verification.

pub(crate) mod audit_query;
pub(crate) mod checks;
pub(crate) mod decisions;
pub(crate) mod export_file;
pub(crate) mod mentions;
pub(crate) mod passage_counts;
pub(crate) mod period;
pub(crate) mod related;
pub(crate) mod replay;
pub(crate) mod trail;
pub(crate) mod verify;
