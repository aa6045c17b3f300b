//! Fault injection: runs a flow once without faults, then again for every fault at every place, and checks invariants after each run.
//! Effects fail, never complete or complete twice; events are delivered twice; the flow is suspended, cancelled or failed over at each
//! step. No fault may leave a resource allocated.
//!
//! `workload` (start and events of the flow) -> `runner` (one run with one fault) -> `campaign` (all runs and the report)

pub(in crate::flow_test) mod answers;
mod campaign;
pub(in crate::flow_test) mod entries;
mod fault;
pub(in crate::flow_test) mod generate;
mod runner;
mod summary;
mod workload;

pub use campaign::{Failure, Report, inject_faults};
pub use fault::Fault;
pub use runner::Run;
pub use workload::Workload;

#[cfg(test)]
mod tests;
