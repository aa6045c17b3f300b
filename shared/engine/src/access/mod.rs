//! Who may pass which door, who is where, and visits.

pub mod control;
pub mod device_command_conflict;
pub mod interlock;
pub mod muster;
pub mod presence;
pub mod visit;
pub mod watch_list;
