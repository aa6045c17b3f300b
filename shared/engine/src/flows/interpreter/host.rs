//! What the interpreter needs of the layers above it: the functions that flows call, and their reactions to what an instance does.
//! `apply::reactions` has the only implementation.

use super::NewInstance;
use crate::Rejection;
use crate::core::caller::{CallOutcome, Caller};
use crate::core::context::ApplyContext;
use crate::flows::restore::Repetition;
use crate::record::InstanceStatus;
use crate::state::State;
use crate::state::effect::Owner;
use crate::state::instance::Instance;
use crate::state::register::RegisterEntry;
use spalla_shared::event::Event;
use spalla_shared::flow::plan::{Plan, Task};
use spalla_shared::id::{Actor, InstanceId, SiteId};
use spalla_shared::problem::Problem;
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
    fn instance_ending(&self, context: &mut ApplyContext, id: &InstanceId, status: InstanceStatus, output: &Value);
    /// The instance has left the state, and its caller has the result.
    fn instance_cancelled(&self, context: &mut ApplyContext, instance: &Instance);

    /// The entry that a start of a flow with a register would open.
    fn new_entry(&self, state: &State, plan: &Plan, site: Option<&SiteId>, input: &Value, by: &Actor) -> Result<RegisterEntry, Rejection>;
    fn entry_opened(&self, context: &mut ApplyContext, id: &InstanceId, entry: RegisterEntry);
    /// Only for a flow with a register, as the next three.
    fn task_started(&self, context: &mut ApplyContext, id: &InstanceId, task: &Task);
    /// Its condition was false.
    fn task_skipped(&self, context: &mut ApplyContext, id: &InstanceId, task: &Task);
    /// `output` is the raw one. An error fails the task.
    fn task_completed(&self, context: &mut ApplyContext, id: &InstanceId, task: &Task, output: &Value) -> Result<(), Problem>;
    /// A current event that some flow is interested in.
    fn event_delivered(&self, context: &mut ApplyContext, event: &Event);
}
