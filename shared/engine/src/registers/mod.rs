//! Registers: typed entries, which are master data or the thing that a flow is about.
//!
//! ```text
//! start of a flow, or Add -> entries::open -> stages, values, clock -> entries::close -> record -> history of each gateway
//! event of a device -> observations -> the one entry that waits, or questions -> a person chooses it
//! the owner -> repair: correct, retry, go on, go back, close
//! ```

pub mod checks;
pub(crate) mod clock;
pub(crate) mod entries;
pub mod figures;
pub(crate) mod master_data;
pub(crate) mod observations;
pub mod personal_data;
pub mod queries;
pub(crate) mod questions;
pub mod refusal_message;
pub(crate) mod remarks;
pub mod repair;
mod reports;
pub(crate) mod stages;
mod values;
pub(crate) mod waiting;

pub use entries::OPEN_ENTRIES_MAX;
pub use master_data::ROWS_MAX;

use crate::command::{RegisterCommand, Reply};
use crate::flows::interpreter::Interpreter;

pub(crate) fn handle(interpreter: &mut Interpreter, command: &RegisterCommand) -> Reply {
    match command {
        RegisterCommand::Add { register, site, rows, may_change, key, by } => {
            master_data::handle(interpreter.context, (register, site), rows, *may_change, key, by)
        }
        RegisterCommand::Change { id, action, reason, revision, by } => repair::handle(interpreter, id, action, reason, *revision, by),
    }
}
