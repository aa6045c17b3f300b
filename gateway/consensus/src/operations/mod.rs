//! Operations on groups. The gateway decides when they are carried out.

pub(crate) mod final_snapshot;
pub(crate) mod group_snapshot;
pub(crate) mod incarnation;
pub(crate) mod interrupted_change;
pub(crate) mod log_purge;
pub(crate) mod membership;
pub mod offline_recovery;
pub(crate) mod promotion;
pub(crate) mod skip_entry;
