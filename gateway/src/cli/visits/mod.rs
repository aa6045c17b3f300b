//! Visits, singly and as lists.

pub mod visit;
pub mod visit_list;
