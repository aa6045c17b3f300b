//! The engine: a deterministic state machine over the replicated log.
//!
//! ```text
//! Entry -> apply -> State (changed in place)
//!                -> ApplyOutput: reply to the proposer, new effects, records for history and audit
//! ```
//! `apply` is synchronous and total, and gives the same result on every replica, build and CPU. It performs no I/O and reads no clock.
//!
//! The modules form layers. Each uses only those before it:
//!
//! | layer | modules |
//! |---|---|
//! | data | `state`: one file for each part of the state; `command`: commands and their replies; `record`, `problem` |
//! | context | `context`: the state and the collected outputs while one entry is applied; every handler receives it |
//! | handlers | one file for each subject, such as `access_control`, `pool` and `roster`; `function`: what flows can call |
//! | events | `interpreter`: handles events, first by access control, then by flows; runs flows |
//! | dispatch | `apply`; `site_group` and `relay::receive`: commands that contain events for flows |

pub mod command;
pub mod cron;
mod entry_budget;
pub mod local_time;
pub mod problem;
pub mod record;
pub mod state;
pub mod version_order;

pub mod caller;
pub mod context;

pub mod access_control;
pub mod client_audit;
mod command_version;
pub mod connectivity;
pub mod dedupe;
pub mod deletion;
pub mod deploy;
pub mod device_command_conflict;
pub mod effect_lifecycle;
pub mod erasure;
mod feed;
mod flow_versions;
pub mod function;
pub mod identity;
pub mod incarnation;
pub mod interlock;
pub mod muster;
mod outside_commands;
pub mod pending_change;
mod people;
pub mod policy;
pub mod pool;
pub mod presence;
mod reading_changes;
pub mod relay;
pub mod roster;
pub mod schedule;
pub mod secret;
pub mod semantics;
pub mod skipped_entry;
pub mod trace;
mod unused_secrets;
pub mod uplink;
pub mod visit;
pub mod watch_list;
pub mod work_item;

mod interpreter;

mod apply;
pub mod site_group;

#[cfg(test)]
pub(crate) mod fixture;
#[cfg(test)]
pub(crate) mod tests;

pub use command::{
    Accepted, AccessSnapshot, AntiPassbackCommand, ClientAuditAction, ClientAuditEntry, Command, Entry, FeedChange, FeedCommand, Rejection,
    RelayCommand, Reply, SiteCommand,
};
pub use context::ApplyContext;
pub use problem::Problem;
pub use record::Record;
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
