//! A flow that starts with each reading that fulfils a condition. Devices repeat their readings, so one opened door starts it many times.

use super::super::diagnostic::{Diagnostic, Diagnostics};
use super::super::plan::{EventFilter, Plan, Schedule};
use crate::event::{CHANGED, TELEMETRY};

pub(super) fn run(plan: &Plan, diagnostics: &mut Diagnostics) {
    let Some(Schedule::On(selection)) = &plan.schedule else { return };
    // A singleton handles repeated readings.
    if plan.singleton.is_some() {
        return;
    }
    let Some(property) = selection.filters().iter().find_map(property_with_condition) else { return };
    let message = format!("the flow starts with each reading of `{property}` that fulfils the condition, even if nothing has changed");
    let fix = format!("write `type: {CHANGED}{property}` to start it when the condition becomes true");
    diagnostics.push(Diagnostic::warning("every-reading", "/schedule/on", message).suggest(fix).on_key());
}

fn property_with_condition(filter: &EventFilter) -> Option<&str> {
    filter.with.iter().find(|(attribute, _)| &**attribute == "data")?;
    filter.literal_type()?.strip_prefix(TELEMETRY)
}
