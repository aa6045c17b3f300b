//! Emergency plans, lockdowns, fire releases, evacuations, roll calls and drills. They order a mode for doors; `doors::modes` carries it out.

pub mod all_clear;
pub mod buttons;
pub mod calls_for_help;
pub(crate) mod drill;
pub mod evacuation;
pub mod evacuation_release;
pub(crate) mod lost_modes;
pub mod muster;
pub(crate) mod orders;
pub mod people_inside;
pub mod plans;
pub mod queries;
pub mod roll_call;
pub(crate) mod safe_marks;
#[cfg(test)]
mod tests;
mod warning;
