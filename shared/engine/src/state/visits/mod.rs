//! Visits, from their booking to what stays after their end.

pub mod ended_visits;
pub mod journey;
pub mod visit;
pub(super) mod visit_index;
pub mod visit_map;
pub mod watch_list;
