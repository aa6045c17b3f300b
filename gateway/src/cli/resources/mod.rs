//! What a mesh declares, and the rules for changing it.

pub mod apply;
pub mod change;
pub mod delete;
pub mod get;
pub mod library;
pub mod organisation;
pub mod policy;
pub mod site;
