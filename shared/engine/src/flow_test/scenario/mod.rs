//! Scenarios: tests of flows in virtual time. A scenario has an initial state, steps and expectations.
//!
//! YAML text -> `parser` -> `runner` (executes the steps in a world) -> `expectations` (compares expected with actual values)

mod expectations;
mod parser;
mod runner;
mod view;
mod visits;

pub use expectations::Mismatch;
pub use parser::{Action, Given, PersonAction, Scenario, Step, read, schema};
pub use runner::{ScenarioResult, run};
pub(in crate::flow_test) use view::{expression_input, status_name, trace};
