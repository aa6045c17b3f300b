//! Executes the effects that `apply` requested. Exactly one gateway executes each open effect; the outcome returns to the log as a
//! command.
//!
//! An executor never reports an event or calls another executor, and changes the state only by proposing commands.
//!
//! ```text
//! state.effects -> dispatcher -> credential_tokens -> executor (device | http | connection | workbook)
//!                                    |-> EffectAttempt (before something is sent that must not be repeated)
//!                                    \-> EffectDone
//! state.timers, state.ready -> timers (leader only) -> TimersDue, ResumeYielded
//! ```

mod audience;
pub mod channels;
mod connection;
mod connection_call;
mod context;
mod credential_tokens;
pub mod deferred_mail;
mod device;
mod dispatcher;
mod effect_span;
mod emergency_message;
pub(crate) mod evacuation_message;
pub mod feeds;
mod grants;
mod last_use;
mod links;
pub mod mail_server;
pub mod messenger;
mod notification;
mod refusal_message;
pub mod roll_call_links;
mod short_codes;
#[cfg(test)]
pub(crate) mod test_support;
mod timers;
mod visits;
pub mod work_announcer;
mod work_messages;
pub mod work_notice;

pub use connection::{Activity, ConnectionService, Connections, MeshGateways, PREFIX as CONNECTIONS_PREFIX, RemoteGateways};
pub use context::{ExecutorContext, ExecutorDeps, ExecutorOptions};
pub use dispatcher::{ConcurrencyLimits, Dispatcher};
pub use timers::drive_timers;

#[cfg(test)]
mod tests;
