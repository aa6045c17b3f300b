//! The totals of a group.

use serde::{Deserialize, Serialize};

/// Totals since the group was created; equal on all replicas.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counters {
    pub started: u64,
    pub completed: u64,
    pub faulted: u64,
    pub cancelled: u64,
    pub late_results: u64,
    pub duplicate_events: u64,
    pub dropped_events: u64,
    pub rejected: u64,
    pub opening_attempts: u64,
    pub opening_unknown: u64,
}
