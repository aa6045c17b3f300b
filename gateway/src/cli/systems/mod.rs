//! Other systems.

pub mod connection;
pub mod connector;
pub mod connector_import;
pub mod mail;
pub mod webhook;
