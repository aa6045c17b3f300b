//! What audit records say: their actions, and the data of those that pages and reports read.
//!
//! A stored record keeps its action as text and its data as a value, because its hash covers them and another release may have written it.
//! The types here write exactly those, and read what they know of them.

mod action;
mod data;

pub use action::{AuditAction, AuditCategory};
pub use data::{AccessData, EffectData, ModeData, VisitStepData, Who, WorkItemData};
