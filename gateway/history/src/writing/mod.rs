//! The thread that writes the history, and what waits for it.

pub(crate) mod background;
pub(crate) mod recent;
pub(crate) mod write_error;
pub(crate) mod writer;
