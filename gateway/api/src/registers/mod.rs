//! Registers with their entries, stages and figures.

pub mod entries;
pub mod figures;
pub mod files;
pub mod list;

use crate::Declaration;

pub const ENDPOINTS: &[&[&Declaration]] = &[list::ENDPOINTS, entries::ENDPOINTS, figures::ENDPOINTS, files::ENDPOINTS];
