//! The task of a flow that asks for something.

use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::InstanceId;
use spalla_shared::time::Timestamp;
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
