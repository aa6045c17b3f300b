//! `spalla demo --headless`: visits under faults, and a report on the guarantees.

mod report;
pub mod script;
