//! Reads, compares and writes text.

pub mod csv_text;
pub mod diff;
pub mod json_pointer;
pub mod moment;
pub mod outside_text;
pub mod search_text;
pub mod suggest;
pub mod text_file;
pub mod unicode;
pub mod uri_template;
pub mod yaml;
