//! Running flows: the interpreter, schedules, pools and policies. Nothing here knows a door, a visit or a fire.

pub mod cron;
pub(crate) mod interpreter;
pub mod policy;
pub mod pool;
mod queries;
pub(crate) mod reach;
pub(crate) mod reading_changes;
pub(crate) mod restore;
pub mod schedule;
pub(crate) mod shared_pools;
pub(crate) mod versions;
