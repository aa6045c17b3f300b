//! Who may pass, alarms and emergencies.

pub mod access;
pub mod alarms;
pub mod area;
pub mod block;
pub mod credential;
pub mod door_mode;
pub mod emergency;
