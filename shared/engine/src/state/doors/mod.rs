//! Who may pass a door, and what is known about doors and areas.

pub mod access_rules;
pub mod access_snapshot;
pub mod admission;
pub mod block;
pub mod door_control;
pub mod interlock;
pub mod presence;
