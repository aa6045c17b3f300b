//! How data is stored and sent.

pub mod envelope;
pub(crate) mod one_or_list;
pub mod small_map;
