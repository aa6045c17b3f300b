//! Reads the history: connections, filters, pages and the status.

pub(crate) mod cancellation;
pub(crate) mod query;
pub(crate) mod reader;
pub(crate) mod rows;
pub(crate) mod status;
