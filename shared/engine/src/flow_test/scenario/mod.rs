//! Scenarios: tests of flows in virtual time. A scenario has an initial state, steps and expectations.
//!
//! YAML text -> `parser` -> `runner` (executes the steps in a world) -> `expectations` (compares expected with actual values)

mod entries;
mod expectations;
mod parser;
mod runner;
mod view;
mod visits;

pub use expectations::Mismatch;
pub(in crate::flow_test) use expectations::{calling_task, status};
pub use parser::{Action, Given, PersonAction, Scenario, Step, default_clock, read, schema};
pub use runner::{ScenarioResult, ScenarioRun, run};
pub(in crate::flow_test) use view::{expression_input, trace};
