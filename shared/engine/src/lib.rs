//! The engine: a deterministic state machine over the replicated log.
//!
//! ```text
//! Entry -> apply -> State (changed in place)
//!                -> ApplyOutput: reply to the proposer, new effects, records for history and audit
//! ```
//! `apply` is synchronous and total, and gives the same result on every replica, build and CPU. It performs no I/O and reads no clock.
//!
//! | module | subject |
//! |---|---|
//! | `state`, `command`, `record` | the data: one file for each part of the state; commands and their replies; what goes to the history |
//! | `context` | the state and the collected outputs while one entry is applied; every handler receives it |
//! | `access`, `flows`, `declare`, `people`, `mesh` | the handlers, by subject |
//! | `apply` | passes each command to its handler |
//! | `flow_test` | runs flows without a mesh, through `apply` |

pub mod access;
mod apply;
pub mod command;
mod command_version;
pub mod context;
pub mod declare;
pub mod dedupe;
mod entry_budget;
pub mod flow_test;
pub mod flows;
pub mod local_time;
pub mod mesh;
mod operator_task;
mod outside_commands;
pub mod people;
pub mod record;
mod rejection;
pub mod state;
pub mod version_order;

#[cfg(test)]
pub(crate) mod fixture;
#[cfg(test)]
pub(crate) mod tests;

pub use command::{
    Accepted, AccessSnapshot, AntiPassbackCommand, ClientAuditAction, ClientAuditEntry, Command, Entry, FeedChange, FeedCommand,
    RelayCommand, Reply, SiteCommand,
};
pub use context::ApplyContext;
pub use record::Record;
pub use rejection::Rejection;
pub use state::State;
pub use state::effect::{Effect, EffectClass, Outcome, Owner, Request};

/// The result of applying one entry.
#[derive(Clone, Debug)]
pub struct ApplyOutput {
    pub reply: Reply,
    /// Effects that this entry opened, for tests. Gateways find them in `state.effects`, until they are completed.
    pub effects: Vec<Effect>,
    /// Written to history and the audit trail, in this order.
    pub records: Vec<Record>,
}

/// Applies one committed entry. A rejected command is reported in the reply. Must not panic: an entry that does halts its group.
pub fn apply(state: &mut State, entry: &Entry) -> ApplyOutput {
    apply::apply(state, entry)
}
