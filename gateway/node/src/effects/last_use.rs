//! When people were last admitted at some doors, from the audit trails on this gateway.

use super::context::ExecutorContext;
use spalla_engine::Outcome;
use spalla_shared::id::{DeviceId, PersonId};
use spalla_shared::problem::Problem;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use spalla_systems::outcome::{done, failed};
use std::sync::Arc;
use tokio::time::{Instant, timeout_at};

/// Returns `{times}`, by the id of the person.
pub(super) async fn find(context: &ExecutorContext, doors: &[DeviceId], people: &[PersonId], since: Timestamp, until: Instant) -> Outcome {
    let unavailable = |reason: &str| failed(Problem::standard("communication", 503, format!("cannot search the audit trail: {reason}")));
    let Some(history) = &context.deps.history else { return unavailable("this gateway has none") };
    match timeout_at(until, history.last_admissions(doors.to_vec(), people.iter().map(ToString::to_string).collect(), since)).await {
        Ok(Ok(found)) => {
            let times = found.into_iter().map(|(person, at)| (person, Value::from(at)));
            done([("times", Value::Object(Arc::new(times.collect())))])
        }
        Ok(Err(error)) => unavailable(&error.to_string()),
        Err(_) => unavailable("it took too long"),
    }
}
