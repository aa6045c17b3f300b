//! What the interpreter needs of the layers above it: the functions that flows call, and their reactions to what an instance does.
//! `apply::reactions` has the only implementation.

use super::NewInstance;
use crate::Rejection;
use crate::core::caller::{CallOutcome, Caller};
use crate::core::context::ApplyContext;
use crate::flows::restore::Repetition;
use crate::state::State;
use crate::state::effect::Owner;
use crate::state::instance::Instance;
use spalla_shared::event::Event;
use spalla_shared::id::InstanceId;
use spalla_shared::value::Value;

pub(crate) trait Host {
    /// Calls `function`: its canonical name without a version, or an operation of a connection.
    fn call(&self, context: &mut ApplyContext, owner: Owner, caller: &Caller, function: &str, with: &Value) -> CallOutcome;
    /// What happens if the call is made a second time.
    fn repetition(&self, state: &State, caller: &Caller, function: &str) -> Repetition;
    /// `owner` waits for the result of its call no longer.
    fn call_withdrawn(&self, context: &mut ApplyContext, owner: &Owner);

    fn check_start(&self, state: &State, new: &NewInstance) -> Result<(), Rejection>;
    /// An event would have started a second instance of this singleton.
    fn start_repeated(&self, context: &mut ApplyContext, running: &InstanceId);
    /// The instance exists, and has run no task yet.
    fn instance_started(&self, context: &mut ApplyContext, id: &InstanceId);
    fn event_emitted(&self, context: &mut ApplyContext, id: &InstanceId, event: &Event);
    /// The tasks of the instance have ended, whatever its status is. It is still in the state.
    fn instance_ending(&self, context: &mut ApplyContext, id: &InstanceId);
    /// The instance has left the state, and its caller has the result.
    fn instance_cancelled(&self, context: &mut ApplyContext, instance: &Instance);
}
