//! Flow documents: parsing, checking and compiling them.
//!
//! ```text
//! YAML text -> document -> check (compile + lint) -> canonical JSON and its hash: stored in the log
//! canonical JSON -> compile -> plan: what the engine runs; every replica builds it again
//! ```
//!
//! `catalog` lists the functions that a flow can call; `profile` is the JSON Schema of flow files for editors.

pub mod button;
pub mod catalog;
mod caught_errors;
mod check;
pub mod codes;
mod compile;
mod connection_calls;
mod diagnostic;
pub mod document;
pub mod dsl;
pub mod effects;
pub mod input_kinds;
mod lint;
pub mod oauth2;
pub mod plan;
pub mod profile;
mod secret_use;
pub mod settings;

pub use caught_errors::check_caught_errors;
pub use check::{Checked, check, check_document, validate};
pub use compile::expression_part;
pub use compile::hash;
pub use connection_calls::check_connection_calls;
pub use diagnostic::{DIAGNOSTICS_MAX, Diagnostic, Severity, lines};
pub use lint::{find_button_tag, find_hidden_effects, find_ignored_answers};
pub use secret_use::{Host, SecretUse};
