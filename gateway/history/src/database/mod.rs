//! The file as a whole: its format, and the work on all of its tables.

pub(crate) mod archive;
pub(crate) mod conversion;
pub(crate) mod deflate;
pub(crate) mod group_copy;
pub(crate) mod indexes;
pub(crate) mod rewrite;
pub(crate) mod schema;
