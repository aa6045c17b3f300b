//! What is known about other systems: calls to them, their records, and what was written to them.

pub mod calls;
pub mod connection_alarm;
pub mod feed;
pub mod ledger;
pub mod record_keys;
