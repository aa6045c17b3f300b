//! What a flow with a register has besides its tasks.

use super::{EventSelection, TaskId};
use std::sync::Arc;

pub const ARRIVAL: &str = "entry.wait-for-arrival";
pub const MEASURE: &str = "entry.wait-for-measurement";
pub const WAIT: &str = "entry.wait-until";

#[derive(Clone, Debug)]
pub struct Process {
    pub register: Arc<str>,
    pub observers: Vec<Observer>,
}

/// A task that calls [`ARRIVAL`] or [`MEASURE`]. Its device is watched also while no entry waits there.
#[derive(Clone, Debug)]
pub struct Observer {
    pub task: TaskId,
    /// What the device reports when it has seen something.
    pub signals: EventSelection,
    /// The reading that has the value, for a device that reports it apart from the signal.
    pub reading: Option<EventSelection>,
}
