//! Who may pass which door, which commands each door gets, and who is where.

pub mod blocks;
pub mod commands;
pub mod control;
pub(crate) mod demands;
pub mod device_command_conflict;
pub mod device_test;
pub mod door_control;
pub mod identification;
pub mod interlock;
pub mod modes;
pub mod passage;
pub mod presence;
mod queries;
pub mod restrictions;
pub mod rules;
