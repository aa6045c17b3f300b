//! Changes of resources: this gateway validates and proposes them, and removes erased people from its files.

pub mod change_control;
pub mod deploy;
pub mod large_deploy;
pub mod leavers;
pub mod people;
pub mod person_erasure;
pub mod staging;
pub mod supported_semantics;
