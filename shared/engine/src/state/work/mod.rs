//! What people work on: work items, approvals, and the entries of registers with their files.

pub mod approval;
pub mod attachments;
pub(super) mod building;
pub mod register;
pub mod work_item;
