//! History that this gateway lacks, and how it gets it from others.

pub(crate) mod backfill;
pub(crate) mod coverage;
pub(crate) mod gap;
pub(crate) mod gap_transfer;
