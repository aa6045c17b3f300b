//! Running flows: the interpreter, the functions that flows call, and what they wait for.

pub mod alarm_handling;
pub mod all_clear;
pub mod caller;
pub mod cron;
pub mod device_test;
pub mod effect_lifecycle;
pub mod function;
pub(crate) mod interpreter;
pub mod policy;
pub mod pool;
pub(crate) mod reach;
pub(crate) mod reading_changes;
pub(crate) mod restore;
pub mod schedule;
pub(crate) mod stand_in;
pub mod trace;
pub(crate) mod versions;
pub mod work_item;
