//! Removes what names an erased person from the rows and from the file.

pub(crate) mod erased_rows;
pub(crate) mod erasure;
pub(crate) mod wipe;
