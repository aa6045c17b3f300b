//! The audit trail and the reports.

pub mod audit;
pub mod audit_names;
pub mod audit_proof;
pub mod audit_rows;
pub mod reports;
pub mod sentences;
