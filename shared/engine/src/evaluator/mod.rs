//! Who can enter where and when, in a state that is not the present one. It runs outside the log and changes nothing.
//!
//! ```text
//! state + change  -> the handlers of `apply` on a copy -> two timelines           -> who loses and gains (preview)
//! state + records -> each difference undone on a copy  -> a timeline for each step -> who could enter (past)
//! ```
//! A door decides about one instant (`doors::rules::decide`). A timeline asks the same conditions at each instant at which they can change.

pub mod past;
pub mod periods;
mod policy_periods;
pub mod preview;
pub mod readers;
mod timeline;
mod undo;

#[cfg(test)]
mod tests;
