//! Doors about which another access control system decides. It gets one record for each person and each pass.
//!
//! ```text
//! people, badges, rules, blocks, grants -> wanted (with windows) -\
//!                                                                  standing -> the leader of the site writes and reads back
//!                           LedgerCommand -> ledger (with alerts) -/
//! ```
//! `apply` keeps only the ledger. What is wanted is derived whenever it is needed, so no change of access can forget a system.

mod alerts;
pub(crate) mod ended_access;
pub mod ledger;
pub mod passes;
mod queries;
pub mod standing;
pub mod system;
pub mod wanted;
mod windows;
