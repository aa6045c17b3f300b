//! Executes device commands through the driver of their device, and reads device properties.
//!
//! An opening is sent at most once: its attempt is committed before the driver gets it, and an attempt without an answer ends
//! as `unknown`. All other commands are resent with the same id until they are answered.
//!
//! `delivered`, `accepted` and `done` are separate facts, and the output states only the one that is known. If the profile names
//! a sensor that proves completion and the sensor does not confirm it in time, the command is `unconfirmed`, whatever the device
//! reported.

mod outcome;
mod site_report;

use super::context::ExecutorContext;
use crate::devices::commands::acks::AckWaiter;
use crate::devices::telemetry::{Quality, Telemetry};
use crate::ingress::log_offset::offset_between;
use crate::reported_lockdowns::knows_lockdowns;
use outcome::{confirm_by_sensor, delivered_outcome, delivery_failed, done_outcome, outcome_of_ack, unconfirmed_outcome, unknown_outcome};
use site_report::SiteReport;
use spalla_broker::clock::wall_now;
use spalla_consensus::ProposeError;
use spalla_drivers::{Delivery, Link, NotSent, Outgoing};
use spalla_engine::doors::device_command_conflict::CommandIntent;
use spalla_engine::doors::modes::controller_holds::{self, Precaution};
use spalla_engine::state::door_mode::Switch;
use spalla_engine::state::effect::AckStage;
use spalla_engine::{Accepted, Command, Effect, EffectClass, Outcome, Request, State};
use spalla_shared::device::{Ack, AckStatus, CommandSpec, OPENING_EXPIRY_MAX_MS};
use spalla_shared::id::DeviceId;
use spalla_shared::problem::Problem;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use spalla_systems::outcome::{done, failed};
use std::time::Duration;
use tokio::time::{Instant, sleep_until, timeout_at};

/// Most sends of one command that is not an opening, whatever its deadline.
const SENDS_MAX: u32 = 128;
const RESEND_DELAY_MIN: Duration = Duration::from_millis(500);
const RESEND_DELAY_MAX: Duration = Duration::from_secs(10);
/// Pause before retrying a delivery that certainly did not send anything.
const DELIVERY_RETRY_DELAY: Duration = Duration::from_millis(50);
/// How long the link may take to report an expired command. Shorter than the margin that executors keep before the deadline.
const LINK_GRACE: Duration = Duration::from_millis(30);
const PROPOSE_RETRY_DELAY: Duration = Duration::from_millis(50);

/// One device command that is being executed.
struct RunningCommand<'a> {
    effect: &'a Effect,
    device: &'a DeviceId,
    command: &'a str,
    stage: AckStage,
    /// When the answer must have arrived.
    answer_until: Instant,
    /// Log time at which sending ends. An opening may be answered for longer than it may be sent.
    expires_at: Timestamp,
    /// When this gateway started to execute it, by the clock that timestamps readings.
    started_at: Timestamp,
    send_until: Instant,
    encoded: Box<dyn Outgoing + 'a>,
}

impl<'a> RunningCommand<'a> {
    fn new(
        context: &ExecutorContext,
        link: &'a dyn Link,
        effect: &'a Effect,
        device: &'a DeviceId,
        (command, args): (&'a str, &'a Value),
        stage: AckStage,
        answer_until: Instant,
    ) -> Result<Self, Problem> {
        let mut expires_at = effect.deadline;
        if effect.class == EffectClass::Opening {
            let expiry_ms = with_spec(context, device, command, |spec| spec.expiry_ms()).unwrap_or(OPENING_EXPIRY_MAX_MS);
            expires_at = expires_at.min(effect.issued_at.plus(expiry_ms.min(OPENING_EXPIRY_MAX_MS)));
        }
        let remaining = expires_at.since(context.group.now());
        let started_at = wall_now();
        // By the time of day, which the device compares with its own clock. Earlier than `expires_at` if log time is ahead.
        let device_expires_at = expires_at.min(context.group.time_of_day().now.plus(remaining));
        let remaining = Duration::from_millis(remaining);
        // Encode before an attempt is recorded: if encoding fails, nothing has been sent.
        let (id, issued_at) = (&effect.key, effect.issued_at);
        let encoded =
            link.prepare(device, spalla_drivers::Command { id, name: command, args, issued_at, expires_at: device_expires_at })?;
        Ok(Self {
            effect,
            device,
            command,
            stage,
            answer_until,
            expires_at,
            started_at,
            send_until: answer_until.min(Instant::now() + remaining),
            encoded,
        })
    }

    fn has_sensor(&self, context: &ExecutorContext) -> bool {
        with_spec(context, self.device, self.command, |spec| spec.confirm.is_some()).unwrap_or(false)
    }
}

/// `None`: there is no outcome to report, because the command must not be attempted now.
pub(super) async fn execute(
    context: &ExecutorContext,
    effect: &Effect,
    device: &DeviceId,
    command: &str,
    args: &Value,
    stage: AckStage,
    answer_until: Instant,
) -> Option<Outcome> {
    let link = context.links.of(device, context.group.state());
    let outcome = match RunningCommand::new(context, link, effect, device, (command, args), stage, answer_until) {
        Ok(outgoing) => run(context, outgoing).await?,
        Err(problem) => failed(problem),
    };
    context.deps.metrics.count_command(link.name(), &outcome);
    Some(outcome)
}

async fn run(context: &ExecutorContext, outgoing: RunningCommand<'_>) -> Option<Outcome> {
    while Instant::now() < outgoing.send_until && with_other_group(context, outgoing.effect, CommandIntent::awaits_all_clear) == Some(true)
    {
        tokio::time::sleep(DELIVERY_RETRY_DELAY).await;
    }
    if let Some(problem) = group_conflict(context, outgoing.effect) {
        return Some(failed(problem));
    }
    if outgoing.effect.attempt.is_none()
        && let Some(problem) = unmet_condition(context, &outgoing)
    {
        return Some(failed(problem));
    }
    let waited = Duration::from_millis(context.group.now().since(outgoing.effect.issued_at));
    context.deps.metrics.command_start.observe(waited.as_secs_f64());
    let started = Instant::now();
    // Subscribe before sending, so that no answer is missed.
    let acks = context.deps.acks.subscribe(outgoing.device, outgoing.command, &outgoing.effect.key);
    let outcome = match outgoing.effect.class {
        EffectClass::Opening => run_opening(context, outgoing, acks).await,
        EffectClass::Securing | EffectClass::Neutral => {
            let precaution = precaution(context, &outgoing);
            let site_report = SiteReport::new(context, outgoing.effect);
            let mut outcome = match precaution {
                Some(Precaution::Withheld) => done_outcome("done", Value::from("not sent, because it could end a lockdown"), None),
                Some(Precaution::FoundShut) | None => run_repeatable(context, &outgoing, acks).await,
            };
            if let Some(precaution) = precaution {
                outcome = precaution.note_in(outcome);
            }
            site_report.send().await;
            Some(outcome)
        }
    };
    if outcome.is_some() {
        context.deps.metrics.command_result.observe(started.elapsed().as_secs_f64());
    }
    outcome
}

/// Why the state of the device forbids the command now: its message would do something else than what is wanted.
fn unmet_condition(context: &ExecutorContext, outgoing: &RunningCommand<'_>) -> Option<Problem> {
    let condition = with_spec(context, outgoing.device, outgoing.command, |spec| spec.only_if.clone()).flatten()?;
    // The device does not report the effect of an earlier command at once: a second impulse would stop the gate.
    let is_busy = {
        let state = context.group.state().read();
        let attempted_at = |effect: &Effect| effect.attempt.as_ref().map(|attempt| (attempt.at, effect.id));
        let own_attempt = state.open_effect(&outgoing.effect.id).and_then(attempted_at);
        let is_earlier = |other: &Effect| attempted_at(other).is_some_and(|other| own_attempt.is_none_or(|own| other < own));
        let is_opening_of_device = |other: &Effect| {
            let same_device = matches!(&other.request, Request::DeviceCommand { device, .. } if device == outgoing.device);
            same_device && other.id != outgoing.effect.id && other.class == EffectClass::Opening
        };
        state.open_effects().any(|other| is_opening_of_device(other) && is_earlier(other))
    };
    if is_busy {
        return Some(Problem::spalla(
            "refused",
            409,
            format!("`{}` is not sent: {} is still executing another command", outgoing.command, outgoing.device),
        ));
    }
    let reading = context.deps.telemetry.latest(outgoing.device, &condition.property, wall_now());
    if reading.quality == Quality::Live && reading.value == condition.is {
        return None;
    }
    let (command, property, quality) = (outgoing.command, &condition.property, reading.quality.as_str());
    let detail = format!("`{command}` is sent only while `{property}` is {}, but it is {} ({quality})", condition.is, reading.value);
    Some(Problem::spalla("refused", 409, detail))
}

/// Why the other group that commands devices of this site forbids the command, according to this gateway's copy of its state.
fn group_conflict(context: &ExecutorContext, effect: &Effect) -> Option<Problem> {
    let Request::DeviceCommand { device, .. } = &effect.request else { return None };
    let other_group = context.other_group_of(device)?;
    if !knows_lockdowns(&other_group, &context.group) {
        let own = context.group.state().read();
        if CommandIntent::new(effect, &own)?.breaks_lockdown_of(&own) {
            return Some(Problem::spalla("refused", 409, format!("{device} is locked down")));
        }
    }
    if with_other_group(context, effect, CommandIntent::ends_evacuation_of)? && !other_group.freshness().stale {
        return Some(Problem::spalla("refused", 409, format!("{device} stays released until the all-clear of the evacuation")));
    }
    let issued_at = offset_between(&context.group, &other_group).convert(effect.issued_at);
    let reason = with_other_group(context, effect, |intent, other| intent.conflict_with(other, issued_at))??;
    Some(Problem::spalla("refused", 409, reason))
}

/// Whether either group holds the door of a momentary opening open.
fn is_already_open(context: &ExecutorContext, effect: &Effect) -> bool {
    let Some(intent) = CommandIntent::new(effect, &context.group.state().read()) else { return false };
    let mut groups = std::iter::once(&context.group).chain(&context.other_group);
    groups.any(|group| intent.is_already_open(&group.state().read(), &*context.deps.telemetry))
}

fn precaution(context: &ExecutorContext, outgoing: &RunningCommand<'_>) -> Option<Precaution> {
    let of_mesh = context.mesh().state().read().last_switch_of(outgoing.device);
    let of_mesh = of_mesh.map(|switch| {
        let at = offset_between(context.mesh(), &context.group).convert_door_change(switch.at, switch.holds_open);
        Switch { at, ..switch }
    });
    controller_holds::precaution(&context.group.state().read(), outgoing.effect, of_mesh, &*context.deps.telemetry)
}

fn with_other_group<'a, T>(
    context: &ExecutorContext,
    effect: &'a Effect,
    check: impl FnOnce(&CommandIntent<'a>, &State) -> T,
) -> Option<T> {
    let Request::DeviceCommand { device, .. } = &effect.request else { return None };
    let other_group = context.other_group_of(device)?;
    let intent = CommandIntent::new(effect, &context.group.state().read())?;
    let state = other_group.state().read();
    Some(check(&intent, &state))
}

enum AttemptClaim {
    /// This gateway may send it, and has not yet. Holds the instant at which sending must end, by the timestamp of the grant;
    /// `None` if the grant was learned from the state.
    Granted(Option<Instant>),
    /// An earlier boot or another gateway attempted it, or this gateway has already published it.
    AlreadyMade,
    /// The effect is closed, or the log could not be reached in time.
    Abandoned,
}

async fn run_opening(context: &ExecutorContext, mut outgoing: RunningCommand<'_>, mut acks: AckWaiter) -> Option<Outcome> {
    let attempt = match &outgoing.effect.attempt {
        None => claim_attempt(context, &outgoing).await,
        Some(_) => check_recorded_attempt(context, outgoing.effect),
    };
    match attempt {
        AttemptClaim::Abandoned => None,
        AttemptClaim::AlreadyMade => {
            // A device that reconnected to another gateway answers there, but its first gateway may still receive an answer: wait
            // until the deadline.
            let attempted_here = outgoing.effect.attempt.as_ref().is_some_and(|attempt| attempt.node == context.options.node);
            let until = if attempted_here {
                outgoing.answer_until.min(Instant::now() + context.options.takeover_wait)
            } else {
                outgoing.answer_until
            };
            let mut progress = Progress::default();
            Some(match send_and_wait(&outgoing, &mut acks, &mut progress, std::future::pending(), until).await {
                SendResult::Answered(ack) => outcome_of_ack(context, &outgoing, ack).await,
                _ => unknown_outcome("the command was attempted before a gateway failed or the device reconnected elsewhere", &progress),
            })
        }
        AttemptClaim::Granted(expires) => {
            // The group's clock decides, even if this gateway's clock is behind.
            outgoing.send_until = expires.map_or(outgoing.send_until, |expires| expires.min(outgoing.send_until));
            if !context.mark_published(outgoing.effect.id) {
                return Some(unknown_outcome("the command was attempted before", &Progress::default()));
            }
            if is_already_open(context, outgoing.effect) {
                return Some(done_outcome("done", Value::from("the door is held open"), None));
            }
            let mut progress = Progress::default();
            // The link reports expiry at `until`, and only the link knows whether anything was sent.
            let until = outgoing.answer_until + LINK_GRACE;
            acks.mark_sent();
            let site_report = SiteReport::new(context, outgoing.effect);
            let sent = send_and_wait(&outgoing, &mut acks, &mut progress, send_opening(context, &outgoing), until).await;
            site_report.send().await;
            Some(match sent {
                SendResult::Answered(ack) => outcome_of_ack(context, &outgoing, ack).await,
                SendResult::Delivered => delivered_outcome(context, &outgoing).await,
                // Certainly not sent, which a missing answer would not prove.
                SendResult::NotDelivered(failure) => delivery_failed(failure),
                SendResult::TimedOut => match confirm_by_sensor(context, &outgoing).await {
                    Some(outcome) => outcome,
                    None => unknown_outcome("the command was sent and the device did not answer in time", &progress),
                },
            })
        }
    }
}

/// Requests the only attempt of an opening from the log.
async fn claim_attempt(context: &ExecutorContext, outgoing: &RunningCommand<'_>) -> AttemptClaim {
    let node = context.options.node;
    while Instant::now() < outgoing.send_until {
        let requested_at = Instant::now();
        match context.propose(outgoing.effect, Command::EffectAttempt { effect: outgoing.effect.id, node }).await {
            Ok(receipt) => {
                return match receipt.reply {
                    // The entry received its timestamp after the request.
                    Ok(Accepted::AttemptGranted) => {
                        AttemptClaim::Granted(Some(requested_at + Duration::from_millis(outgoing.expires_at.since(receipt.at))))
                    }
                    Ok(_) => {
                        // An earlier proposal of this gateway may have been granted although its reply was lost.
                        let mut applied = context.group.applied();
                        let caught_up = timeout_at(outgoing.send_until, applied.wait_for(|applied| *applied >= receipt.index)).await;
                        if !matches!(caught_up, Ok(Ok(_))) {
                            return AttemptClaim::Abandoned;
                        }
                        let current = context.group.state().read().open_effect(&outgoing.effect.id).cloned();
                        match current {
                            Some(effect) if effect.attempt.is_some() => check_recorded_attempt(context, &effect),
                            // Rejected for another reason: expired, or the device is connected elsewhere by now.
                            _ => AttemptClaim::Abandoned,
                        }
                    }
                    Err(_) => AttemptClaim::Abandoned,
                };
            }
            Err(ProposeError::Stopping | ProposeError::TooLarge { .. }) => return AttemptClaim::Abandoned,
            Err(error) => {
                tracing::debug!(effect = %outgoing.effect.id, %error, "opening attempt is not committed yet");
                tokio::time::sleep(PROPOSE_RETRY_DELAY).await;
            }
        }
    }
    AttemptClaim::Abandoned
}

/// An attempt of this boot that has not been published yet may still be sent.
fn check_recorded_attempt(context: &ExecutorContext, effect: &Effect) -> AttemptClaim {
    let is_ours =
        effect.attempt.as_ref().is_some_and(|attempt| attempt.node == context.options.node && attempt.boot == context.options.boot);
    if is_ours && !context.was_published(effect.id) { AttemptClaim::Granted(None) } else { AttemptClaim::AlreadyMade }
}

/// Sends an opening command. Retries only if nothing can have been sent, and never past the deadline.
async fn send_opening(context: &ExecutorContext, outgoing: &RunningCommand<'_>) -> Delivery {
    loop {
        if Instant::now() >= outgoing.send_until || !context.is_open(outgoing.effect.id) {
            return Delivery::NotSent(NotSent::Expired);
        }
        if let Some(problem) = group_conflict(context, outgoing.effect).or_else(|| unmet_condition(context, outgoing)) {
            return Delivery::NotSent(NotSent::Rejected(problem.detail.unwrap_or(problem.title).to_string()));
        }
        if !context.deps.presented_passes.claim_opening(&context.group.state().read(), outgoing.effect) {
            return Delivery::NotSent(NotSent::Rejected("another group has attempted an opening for the same presentation".into()));
        }
        match outgoing.encoded.deliver(outgoing.send_until).await {
            Delivery::NotSent(NotSent::Busy(_)) => tokio::time::sleep(DELIVERY_RETRY_DELAY).await,
            other => return other,
        }
    }
}

/// Sends the command repeatedly until it is answered or the deadline passes.
async fn run_repeatable(context: &ExecutorContext, outgoing: &RunningCommand<'_>, mut acks: AckWaiter) -> Outcome {
    let mut resend_delay = RESEND_DELAY_MIN;
    let mut last_failure = NotSent::Expired;
    let mut progress = Progress::default();
    let mut sends = 0;
    // A command that was cancelled in the meantime is not resent.
    while Instant::now() < outgoing.answer_until && context.is_open(outgoing.effect.id) {
        if let Some(problem) = group_conflict(context, outgoing.effect).or_else(|| unmet_condition(context, outgoing)) {
            return failed(problem);
        }
        sends += 1;
        acks.mark_sent();
        let exchanged = if outgoing.encoded.awaits_response() { Some(exchange(context, outgoing).await) } else { None };
        let until = if sends < SENDS_MAX { outgoing.answer_until.min(Instant::now() + resend_delay) } else { outgoing.answer_until };
        let send = async move {
            match exchanged {
                Some(delivery) => delivery,
                None => outgoing.encoded.deliver(outgoing.send_until).await,
            }
        };
        match send_and_wait(outgoing, &mut acks, &mut progress, send, until).await {
            SendResult::Answered(ack) => return outcome_of_ack(context, outgoing, ack).await,
            SendResult::Delivered if outgoing.has_sensor(context) => {
                // Resent if the sensor does not confirm it: setting a state twice is harmless.
                progress.delivered = true;
                if let Some(outcome) = confirm_by_sensor(context, outgoing).await {
                    return outcome;
                }
            }
            SendResult::Delivered => return delivered_outcome(context, outgoing).await,
            SendResult::TimedOut => {}
            SendResult::NotDelivered(failure) => {
                last_failure = failure;
                // A device that is offline or busy is likely to return soon.
                let retry_at = outgoing.answer_until.min(Instant::now() + DELIVERY_RETRY_DELAY.max(resend_delay / 4));
                if let SendResult::Answered(ack) = send_and_wait(outgoing, &mut acks, &mut progress, std::future::pending(), retry_at).await
                {
                    return outcome_of_ack(context, outgoing, ack).await;
                }
            }
        }
        resend_delay = (resend_delay * 2).min(RESEND_DELAY_MAX);
    }
    if !progress.delivered && !progress.uncertain {
        return delivery_failed(last_failure);
    }
    match confirm_by_sensor(context, outgoing).await {
        Some(outcome) => outcome,
        None if outgoing.stage == AckStage::Delivered && progress.delivered => unconfirmed_outcome("delivered", Value::Null),
        None if progress.accepted => failed(Problem::timeout("the device accepted the command but did not report its completion")),
        None => failed(Problem::timeout("the command was sent but the device did not answer")),
    }
}

/// Delivers once and waits for the response, unless the command is withdrawn or overruled meanwhile.
async fn exchange(context: &ExecutorContext, outgoing: &RunningCommand<'_>) -> Delivery {
    let mut send = outgoing.encoded.deliver(outgoing.send_until);
    loop {
        if let Ok(delivery) = tokio::time::timeout(DELIVERY_RETRY_DELAY, &mut send).await {
            return delivery;
        }
        let is_over = Instant::now() >= outgoing.answer_until || !context.is_open(outgoing.effect.id);
        if is_over || group_conflict(context, outgoing.effect).is_some() {
            return Delivery::Uncertain;
        }
    }
}

/// What is known about a command so far. None of these facts implies another.
#[derive(Default)]
struct Progress {
    delivered: bool,
    accepted: bool,
    /// It was sent, but may not have arrived.
    uncertain: bool,
}

enum SendResult {
    /// The acknowledgement that completes the requested stage.
    Answered(Ack),
    /// Delivered, and no later stage was requested.
    Delivered,
    NotDelivered(NotSent),
    TimedOut,
}

/// Sends once and waits for acknowledgements at the same time, because the device may answer before its driver does.
async fn send_and_wait(
    outgoing: &RunningCommand<'_>,
    acks: &mut AckWaiter,
    progress: &mut Progress,
    send: impl Future<Output = Delivery>,
    until: Instant,
) -> SendResult {
    let mut send = std::pin::pin!(send);
    let mut sending = true;
    loop {
        tokio::select! {
            biased;
            ack = acks.next() => match ack.status {
                AckStatus::Accepted if outgoing.stage == AckStage::Done => progress.accepted = true,
                AckStatus::Accepted | AckStatus::Done | AckStatus::Failed => return SendResult::Answered(ack),
            },
            sent = &mut send, if sending => {
                sending = false;
                match sent {
                    Delivery::Sent if outgoing.stage == AckStage::Delivered => return SendResult::Delivered,
                    Delivery::Sent => progress.delivered = true,
                    Delivery::Uncertain => progress.uncertain = true,
                    Delivery::NotSent(failure) => return SendResult::NotDelivered(failure),
                }
            }
            () = sleep_until(until) => return SendResult::TimedOut,
        }
    }
}

fn with_spec<T>(context: &ExecutorContext, device: &DeviceId, command: &str, pick: impl FnOnce(&CommandSpec) -> T) -> Option<T> {
    let state = context.group.state().read();
    let profile = state.profile_of(device)?;
    profile.command(command).map(pick)
}

/// The last known value of a property at the device's site, unless it is older than `max_age_ms`.
pub(super) fn read(telemetry: &Telemetry, device: &DeviceId, property: &str, max_age_ms: u64, now: Timestamp) -> Outcome {
    let reading = telemetry.latest(device, property, now);
    if reading.quality == Quality::Unknown {
        return failed(Problem::spalla(
            "stale",
            409,
            format!("`{property}` of `{device}` has not been reported since the gateway started"),
        ));
    }
    let age_ms = now.since(reading.received_at);
    if age_ms > max_age_ms {
        return failed(Problem::spalla(
            "stale",
            409,
            format!("`{property}` of `{device}` is {age_ms} ms old; the flow accepts at most {max_age_ms} ms"),
        ));
    }
    done([
        ("value", reading.value),
        ("observedAt", Value::from(reading.observed_at.to_rfc3339())),
        ("quality", Value::from(reading.quality.as_str())),
    ])
}
