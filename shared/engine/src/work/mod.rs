//! What people do with work items.

pub mod alarm_handling;
pub mod answers;
mod queries;
