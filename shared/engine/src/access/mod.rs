//! Who may pass which door, who is where, and visits.

pub mod badges;
pub mod blocks;
pub mod control;
pub mod device_command_conflict;
pub mod door_control;
mod drill;
pub mod evacuation;
pub mod interlock;
pub mod modes;
pub mod muster;
pub mod presence;
pub mod provisioning;
pub mod rules;
pub mod schedules;
pub mod visit;
pub mod watch_list;
