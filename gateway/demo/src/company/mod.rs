//! The simulated people of the company, and their working day.

pub mod cold_store;
pub mod filled_day;
pub mod living_building;
pub mod opened;
pub mod sensors;
pub mod staff;
pub mod visitors;
