//! The engine: a deterministic state machine over the replicated log.
//!
//! ```text
//! Entry -> apply -> State (changed in place)
//!                -> ApplyOutput: reply to the proposer, new effects, records for history and audit
//! ```
//! `apply` is synchronous and total, and gives the same result on every replica, build and CPU. It performs no I/O and reads no clock.
//!
//! Gateways read the state through the module `queries` of each subject, and never through its fields.
//!
//! Its modules form layers. Each uses only those in the lines below it, and `tests/it/import_cycles.rs` checks that.
//!
//! | layer | subject |
//! |---|---|
//! | `flow_test` | runs flows without a mesh, through `apply` |
//! | `planner`, `evaluator` | guess who is the same person before a command enters the log; who can enter after a change, and who could |
//! | `apply` | passes each command to its handler, and has the reactions between subjects |
//! | `mesh` | gateways, and what arrives from other groups |
//! | `events`, `functions`, `erasure` | take an event in; what flows can call; take a person out of everything |
//! | `declare`, `work` | resources with their validation and four-eyes control; what people do with work items |
//! | `provisioning`, `monitors` | people and passes in other access control systems; conditions over readings |
//! | `visits`, `registers`, `emergencies` | visits; entries with their stages; lockdown, fire release and roll call |
//! | `doors` | decisions, rules, blocks, presence, interlocks, modes and device commands |
//! | `people`, `flows` | people with their logins, badges and credentials; the interpreter and policies |
//! | `core` | the context of an entry, effects, work items, permissions, outgoing items |
//! | `state`, `command`, `record` | the data: one file for each part of the state; commands and their replies; what goes to the history |
//! | `legacy` | the rules that are in force; what earlier semantics versions did, which counts as a part of the module that calls it |

mod apply;
pub mod command;
mod command_plan;
mod command_version;
pub mod core;
pub mod declare;
pub mod doors;
pub mod emergencies;
mod entry_budget;
pub mod erasure;
pub mod evaluator;
mod events;
pub mod flow_test;
pub mod flows;
mod functions;
pub mod legacy;
pub mod mesh;
pub mod monitors;
mod outside_commands;
pub mod people;
pub mod planner;
pub mod provisioning;
pub mod record;
pub mod registers;
mod rejection;
pub mod state;
pub mod version_order;
pub mod visits;
pub mod work;

#[cfg(test)]
pub(crate) mod fixture;
#[cfg(test)]
pub(crate) mod tests;

pub use crate::core::context::ApplyContext;
pub use command::{
    Accepted, AccessSnapshot, AntiPassbackCommand, ClientAuditAction, ClientAuditEntry, Command, Entry, FeedChange, FeedCommand,
    RelayCommand, Reply, SiteCommand,
};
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
    #[cfg(test)]
    if let Some(applied) = crate::tests::recording::apply_and_record(state, entry) {
        return applied;
    }
    apply::apply(state, entry)
}
