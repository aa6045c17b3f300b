//! Keeps the history within its age and its size.

pub(crate) mod capacity;
pub(crate) mod deleted;
pub(crate) mod prune;
pub(crate) mod pruner;
pub(crate) mod retention;
pub(crate) mod sizes;
