//! Changes of people that come from other systems, or as single fields.

pub(crate) mod feed;
pub(crate) mod requests;
pub(crate) mod waiting;
