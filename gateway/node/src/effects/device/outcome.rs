//! The outcome of a device command, from what the device reported and what its sensor shows.

use super::{Progress, RunningCommand, with_spec};
use crate::devices::telemetry::Quality;
use crate::effects::context::ExecutorContext;
use spalla_api::stored_sentences::COMMAND_REJECTED;
use spalla_broker::clock::wall_now;
use spalla_drivers::NotSent;
use spalla_engine::{EffectClass, Outcome};
use spalla_shared::device::{Ack, AckStatus, Confirm};
use spalla_shared::problem::Problem;
use spalla_shared::value::{Object, Value};
use spalla_systems::outcome::failed;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

pub(super) async fn outcome_of_ack(context: &ExecutorContext, outgoing: &RunningCommand<'_>, ack: Ack) -> Outcome {
    match ack.status {
        AckStatus::Failed => {
            let detail = ack.detail.as_str().map_or_else(|| ack.detail.to_json(), str::to_owned);
            failed(Problem::spalla("refused", 409, format!("{COMMAND_REJECTED}{}", truncated(&detail))))
        }
        AckStatus::Accepted => verified_outcome(context, outgoing, "accepted", ack.detail).await,
        AckStatus::Done => verified_outcome(context, outgoing, "done", ack.detail).await,
    }
}

/// For a device that sends no acknowledgements.
pub(super) async fn delivered_outcome(context: &ExecutorContext, outgoing: &RunningCommand<'_>) -> Outcome {
    verified_outcome(context, outgoing, "delivered", Value::Null).await
}

/// `status` is what the device reported. If the profile names a sensor that proves completion, the sensor decides: `done` or
/// `unconfirmed`.
async fn verified_outcome(context: &ExecutorContext, outgoing: &RunningCommand<'_>, status: &str, detail: Value) -> Outcome {
    match confirm_spec(context, outgoing) {
        None => done_outcome(status, detail, None),
        Some(confirm) if sensor_confirms(context, outgoing, &confirm).await => done_outcome("done", detail, Some(true)),
        Some(_) => unconfirmed_outcome(status, detail),
    }
}

/// The device reported `reported`, but the sensor does not confirm it.
pub(super) fn unconfirmed_outcome(reported: &str, detail: Value) -> Outcome {
    match done_outcome("unconfirmed", detail, Some(false)) {
        Outcome::Done { output: Value::Object(fields) } => {
            let mut fields = Object::clone(&fields);
            fields.insert("reported".into(), Value::from(reported));
            Outcome::Done { output: Value::Object(Arc::new(fields)) }
        }
        other => other,
    }
}

/// For a device that does not report `done`: the result of its sensor, if the profile names one.
pub(super) async fn confirm_by_sensor(context: &ExecutorContext, outgoing: &RunningCommand<'_>) -> Option<Outcome> {
    let confirm = confirm_spec(context, outgoing)?;
    sensor_confirms(context, outgoing, &confirm).await.then(|| done_outcome("done", Value::Null, Some(true)))
}

fn confirm_spec(context: &ExecutorContext, outgoing: &RunningCommand<'_>) -> Option<Confirm> {
    with_spec(context, outgoing.device, outgoing.command, |spec| spec.confirm.clone()).flatten()
}

/// Whether the property takes the expected value in time. For an opening, the reading must be newer than the start of the command:
/// a door that was already open proves nothing.
async fn sensor_confirms(context: &ExecutorContext, outgoing: &RunningCommand<'_>, confirm: &Confirm) -> bool {
    let mut changed = context.deps.telemetry.changed();
    let until = outgoing.answer_until.min(Instant::now() + Duration::from_millis(confirm.within_ms));
    loop {
        changed.borrow_and_update();
        let reading = context.deps.telemetry.latest(outgoing.device, &confirm.property, wall_now());
        let is_current = outgoing.effect.class != EffectClass::Opening || reading.received_at >= outgoing.started_at;
        if is_current && reading.value == confirm.becomes && reading.quality == Quality::Live {
            return true;
        }
        if !matches!(timeout_at(until, changed.changed()).await, Ok(Ok(()))) {
            return false;
        }
    }
}

pub(super) fn done_outcome(status: &str, detail: Value, confirmed: Option<bool>) -> Outcome {
    let detail = if detail.size() > DETAIL_SIZE_MAX { Value::Null } else { detail };
    let mut fields = vec![("status", Value::from(status)), ("detail", detail), ("at", Value::from(wall_now().to_rfc3339()))];
    if let Some(confirmed) = confirmed {
        fields.push(("confirmed", Value::Bool(confirmed)));
    }
    Outcome::Done { output: Value::object(fields) }
}

pub(super) fn unknown_outcome(reason: &str, progress: &Progress) -> Outcome {
    let accepted = if progress.accepted { " (the device had accepted it)" } else { "" };
    Outcome::Unknown { detail: format!("{reason}{accepted}").into() }
}

pub(super) fn delivery_failed(failure: NotSent) -> Outcome {
    failed(match failure {
        NotSent::Expired => Problem::timeout(failure.to_string()),
        NotSent::Rejected(reason) => Problem::spalla("refused", 409, reason),
        NotSent::Offline | NotSent::Busy(_) => Problem::spalla("device-offline", 503, failure.to_string()),
    })
}

/// Largest detail of a device that is committed to the log, bytes.
const DETAIL_SIZE_MAX: usize = 4 * 1024;

fn truncated(text: &str) -> &str {
    let mut end = text.len().min(512);
    while !text.is_char_boundary(end) {
        end -= 1;
    }
    &text[..end]
}
