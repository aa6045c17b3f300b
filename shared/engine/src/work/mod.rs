//! What people do with work items.

pub mod alarm_handling;
pub mod answers;
pub(crate) mod escalation;
pub mod form;
mod queries;
mod rounds;
