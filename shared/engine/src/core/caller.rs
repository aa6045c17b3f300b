//! The task of a flow that asks for something, and what it gets at once.

use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::InstanceId;
use spalla_shared::problem::Problem;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// The task that calls a function.
#[derive(Clone, Debug, PartialEq)]
pub struct Caller {
    pub instance: InstanceId,
    pub flow: FlowKey,
    /// JSON pointer to the task.
    pub reference: Arc<str>,
    /// Name of the task.
    pub name: Arc<str>,
    /// The earliest deadline of the enclosing timeouts.
    pub deadline: Option<Timestamp>,
}

/// The immediate result of calling a function.
#[derive(Clone, Debug, PartialEq)]
pub enum CallOutcome {
    Done(Result<Value, Problem>),
    /// The result follows later. Waits for an `effect`, a `work-item`, a `pool` or a `visit`.
    Waiting(&'static str),
}
