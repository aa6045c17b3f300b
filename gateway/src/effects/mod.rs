//! Executes the effects that `apply` requested. Exactly one gateway executes each open effect; the outcome returns to the log as a
//! command.
//!
//! An executor never calls ingress or another executor, and changes the state only by proposing commands.
//!
//! ```text
//! state.effects -> dispatcher -> credential_tokens -> executor (device | http | connection | workbook)
//!                                    |-> EffectAttempt (before something is sent that must not be repeated)
//!                                    \-> EffectDone
//! state.timers, state.ready -> timers (leader only) -> TimersDue, ResumeYielded
//! ```

mod connection;
mod connection_call;
mod context;
mod credential_tokens;
mod device;
mod dispatcher;
mod effect_span;
mod http;
mod local_addresses;
mod mail;
mod notification;
#[cfg(test)]
pub(crate) mod test_support;
mod timers;
mod visits;
mod workbook;

pub use connection::{Activity, ConnectionService, Connections, MeshGateways, PREFIX as CONNECTIONS_PREFIX, RemoteGateways};
pub use context::{DeviceLink, ExecutorContext, ExecutorDeps, ExecutorOptions};
pub use dispatcher::{ConcurrencyLimits, Dispatcher};
pub use http::{ExchangeError, HttpClient, LocalCalls, STILL_TIMEOUT, Still};
pub use mail::{Attachment, Letter, Mailer, check_sender, recipients};
pub use timers::drive_timers;
pub use workbook::{ListColumn, ListRow, Workbooks, read_list};

use spalla_engine::Outcome;
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;

fn done<const N: usize>(fields: [(&str, Value); N]) -> Outcome {
    Outcome::Done { output: Value::object(fields) }
}

fn failed(problem: Problem) -> Outcome {
    Outcome::Failed { problem }
}

#[cfg(test)]
mod broker_tests;
#[cfg(test)]
mod tests;
