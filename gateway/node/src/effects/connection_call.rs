//! Carries out a call of a flow: `call: tickets.create`. A lost response never doubles what the call does.
//!
//! ```text
//! attempt recorded in the log -> sent -> response                       -> result
//!                                     -> lost  -> idempotency `safe`, `key` -> sent again
//!                                              -> `lookup`: carried out?    -> result, or sent again
//!                                              -> `none`                    -> `unknown-outcome`
//! ```
//! Attempts of operations that can be repeated at any time are not recorded. For the others, the next leader waits until the time for the
//! last attempt is over before it looks or sends.

use super::context::ExecutorContext;
use spalla_broker::blocking;
use spalla_engine::state::effect::{Attempt, ConnectionRequest, Repeat};
use spalla_engine::{Accepted, Command, Effect, Outcome};
use spalla_shared::connector::{
    CallContext, CompiledConnector, CompiledOperation, CompiledPreparation, CompiledRequest, Connection, Failure, Idempotency, Meaning,
    OutgoingRequest, Prepared, SEND,
};
use spalla_shared::problem::{Problem, SPALLA_TYPE_BASE};
use spalla_shared::value::Value;
use spalla_systems::http::{Exchange, ExchangeError};
use spalla_systems::outcome::failed;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Pause before the next attempt; doubles up to the second value.
const RETRY_DELAY_MIN: Duration = Duration::from_millis(500);
const RETRY_DELAY_MAX: Duration = Duration::from_secs(60);
/// Attempts that a system answers with an internal error. More of them would not help: the request is the likely cause.
const SERVER_ERRORS_MAX: u32 = 5;
/// A larger response is read on a thread of its own, bytes.
const SMALL_SIZE_MAX: usize = 64 * 1024;
/// Clocks of gateways differ by less. Added to the time of an attempt of another gateway.
const TAKEOVER_MARGIN_MS: u64 = 1_000;

/// What an attempt has led to.
enum Step {
    Finished(Outcome),
    /// Nothing was carried out: try again, after this pause if the system asked for one.
    Retry(Problem, Option<Duration>),
    /// It may have been carried out, or still be under way for the given time.
    Uncertain(Problem, Duration),
}

/// `None`: the effect is closed, or another gateway continues it.
pub async fn run(context: &ExecutorContext, effect: &Effect, request: &ConnectionRequest, until: Instant) -> Option<Outcome> {
    let connections = &context.deps.connections;
    let found = connections.find(&context.group.state().read(), request.connection(), Some((&request.connector, request.version)));
    let (connection, connector) = match found {
        Ok(found) => found,
        Err(problem) => return Some(failed(problem)),
    };
    let Some(operation) = connector.operation(request.operation()) else {
        return Some(failed(Problem::standard("configuration", 404, format!("there is no operation `{}`", request.function))));
    };
    if let Err(reason) = operation.check_arguments(&request.with) {
        return Some(failed(Problem::standard("validation", 400, format!("`{}`: {reason}", request.function))));
    }
    // No gateway knows when another one first sent the key, so its lifetime begins with the call.
    let until = match operation.key_lifetime_ms.map(|lifetime_ms| effect.issued_at.plus(lifetime_ms).since(context.group.now())) {
        Some(0) => return Some(Outcome::Unknown { detail: "the system would no longer recognise a repetition of the request".into() }),
        Some(remaining_ms) => until.min(Instant::now() + Duration::from_millis(remaining_ms)),
        None => until,
    };
    let parameters = connection.parameters(&connector.connector);
    let call =
        CallContext { key: effect.key.clone(), issued_at: effect.issued_at, parameters, with: request.with.clone(), prepared: Value::Null };
    let open_attempt = effect.attempt.clone();
    let outcome =
        Running { context, effect, request, connection: &connection, connector: &connector, operation, call, open_attempt, look_at: None }
            .run(until)
            .await?;
    connections.note_result(&connection, request.operation(), problem_of_connection(request, &outcome));
    Some(outcome)
}

/// An error that the connector declares, such as an unknown person, is a regular result, unless a message was lost.
fn problem_of_connection(request: &ConnectionRequest, outcome: &Outcome) -> Option<String> {
    let what = match outcome {
        Outcome::Done { .. } => return None,
        Outcome::Failed { problem } if problem.kind.starts_with(SPALLA_TYPE_BASE) && request.operation() != SEND => return None,
        Outcome::Failed { problem } => format!("has failed ({}, status {})", problem.title, problem.status),
        Outcome::Unknown { .. } => "got no clear response".to_owned(),
    };
    Some(format!("the last call of `{}` {what}; check the settings of the connection, and the permissions of its login", request.function))
}

struct Running<'a> {
    context: &'a ExecutorContext,
    effect: &'a Effect,
    request: &'a ConnectionRequest,
    connection: &'a Arc<Connection>,
    connector: &'a CompiledConnector,
    operation: &'a CompiledOperation,
    call: CallContext,
    /// The last attempt of another gateway, or of an earlier process of this one.
    open_attempt: Option<Attempt>,
    /// Set after an attempt that may have been carried out: when the system can show it.
    look_at: Option<Instant>,
}

impl Running<'_> {
    async fn run(mut self, until: Instant) -> Option<Outcome> {
        let mut delay = RETRY_DELAY_MIN;
        let mut server_errors = 0;
        loop {
            let step = match self.continue_earlier(until).await {
                Some(step) => step,
                None if self.request.repeat == Repeat::Always => self.attempt(until).await,
                None => {
                    // Another gateway looks for the result after this time, so nothing may be sent later.
                    let attempt_until = until.min(Instant::now() + Duration::from_millis(self.request.timeout_ms));
                    match self.claim().await {
                        Claim::Granted => self.attempt(attempt_until).await,
                        Claim::Closed => return None,
                        Claim::TakenBy(attempt) => {
                            self.open_attempt = Some(attempt);
                            continue;
                        }
                        Claim::NotCommitted => {
                            Step::Retry(Problem::standard("communication", 503, "the attempt could not be recorded in the log"), None)
                        }
                    }
                }
            };
            let (problem, pause) = match step {
                Step::Finished(outcome) => return Some(outcome),
                Step::Retry(problem, pause) => (problem, pause),
                Step::Uncertain(problem, under_way) => {
                    if self.request.repeat == Repeat::Never {
                        return Some(unknown(problem));
                    }
                    self.look_at = Some(Instant::now() + under_way + self.settle_time());
                    server_errors += u32::from(problem.status == 500 || (200..300).contains(&problem.status));
                    if server_errors >= SERVER_ERRORS_MAX {
                        return Some(self.give_up(problem, until).await);
                    }
                    (problem, None)
                }
            };
            let next = Instant::now() + pause.unwrap_or(delay);
            if next >= until {
                return Some(self.give_up(problem, until).await);
            }
            tokio::time::sleep_until(next).await;
            delay = (delay * 2).min(RETRY_DELAY_MAX);
        }
    }

    fn settle_time(&self) -> Duration {
        Duration::from_millis(self.operation.lookup.as_ref().map_or(0, |lookup| lookup.settle_ms))
    }

    /// The outcome if there is no further attempt.
    async fn give_up(&self, problem: Problem, until: Instant) -> Outcome {
        if self.operation.key_lifetime_ms.is_some() && self.look_at.is_some() {
            return unknown(problem);
        }
        if self.request.repeat != Repeat::Lookup || self.look_at.is_none() {
            return failed(problem);
        }
        match self.look_up(until).await {
            Ok(Some(output)) => Outcome::Done { output },
            Ok(None) => failed(problem),
            Err(_) => unknown(problem),
        }
    }

    /// Finds out what earlier attempts have led to. `None`: the request can be sent now.
    async fn continue_earlier(&mut self, until: Instant) -> Option<Step> {
        if self.request.repeat == Repeat::Always {
            return None;
        }
        while let Some(attempt) = self.open_attempt.take() {
            let remaining = attempt.at.plus(self.request.timeout_ms + TAKEOVER_MARGIN_MS).since(self.context.group.now());
            tokio::time::sleep_until(until.min(Instant::now() + Duration::from_millis(remaining))).await;
            // The other gateway may have tried again meanwhile.
            let newest = self.context.group.state().read().open_effect(&self.effect.id).and_then(|effect| effect.attempt.clone());
            if newest.as_ref().is_some_and(|newest| newest.at > attempt.at) && Instant::now() < until {
                self.open_attempt = newest;
                continue;
            }
            if self.request.repeat == Repeat::Never {
                let detail = "the gateway that sent the request stopped before it received the response";
                return Some(Step::Finished(Outcome::Unknown { detail: detail.into() }));
            }
            self.look_at = Some(Instant::now() + self.settle_time());
        }
        tokio::time::sleep_until(until.min(self.look_at?)).await;
        // The lookup can need what an earlier gateway had prepared.
        if self.call.prepared.is_null()
            && let Err(step) = self.prepare(until).await
        {
            return Some(step);
        }
        match self.look_up(until).await {
            Ok(Some(output)) => Some(Step::Finished(Outcome::Done { output })),
            Ok(None) => None,
            Err(problem) => Some(Step::Uncertain(problem, Duration::ZERO)),
        }
    }

    /// The result, if the system shows that an earlier attempt was carried out.
    async fn look_up(&self, until: Instant) -> Result<Option<Value>, Problem> {
        let Some(lookup) = &self.operation.lookup else { return Ok(None) };
        let request = self.render(&lookup.request)?;
        let exchange = self.send(&request, &[], until).await.map_err(|error| error.problem().clone())?;
        self.operation.found(lookup, &exchange.answer, &self.call).map_err(|failure| self.problem(failure, &exchange))
    }

    /// Sends the request, and the preparing ones before it.
    async fn attempt(&mut self, until: Instant) -> Step {
        let cookies = match self.prepare(until).await {
            Ok(cookies) => cookies,
            Err(step) => return step,
        };
        let mut request = match self.render(&self.operation.request) {
            Ok(request) => request,
            Err(problem) => return Step::Finished(failed(problem)),
        };
        if let Idempotency::Key(header) = self.operation.operation.idempotency() {
            request.headers.insert(header.clone(), self.call.key.to_string());
        }
        match self.send(&request, &cookies, until).await {
            Ok(exchange) => match self.result(&exchange).await {
                Ok(output) => Step::Finished(Outcome::Done { output }),
                // "It exists already", because an earlier attempt was carried out. After a single attempt, it is that of somebody else.
                Err(failure) if matches!(exchange.answer.status, 400 | 409 | 412 | 422) && self.look_at.is_some() => {
                    match self.look_up(until).await {
                        Ok(Some(output)) => Step::Finished(Outcome::Done { output }),
                        Ok(None) => self.refused(failure, &exchange, true),
                        Err(problem) => Step::Uncertain(problem, Duration::ZERO),
                    }
                }
                Err(failure) => self.refused(failure, &exchange, true),
            },
            Err(ExchangeError::Refused(problem)) => Step::Finished(failed(problem)),
            Err(ExchangeError::Unreachable(problem)) => Step::Retry(problem, None),
            Err(ExchangeError::Unusable(problem)) if self.operation.operation.is_read() => Step::Finished(failed(problem)),
            Err(ExchangeError::Unusable(problem)) => Step::Uncertain(problem, Duration::ZERO),
            // The system can still be working on it.
            Err(ExchangeError::Lost(problem)) => Step::Uncertain(problem, Duration::from_millis(self.request.timeout_ms)),
        }
    }

    async fn result(&self, exchange: &Exchange) -> Result<Value, Failure> {
        if exchange.answer.body.size() <= SMALL_SIZE_MAX {
            return self.operation.result(&exchange.answer, &self.call);
        }
        let (operation, answer, call) = (self.operation.clone(), exchange.answer.clone(), self.call.clone());
        blocking::spawn(move || operation.result(&answer, &call)).await.map_err(|error| Failure::Unreadable(error.to_string()))?
    }

    /// Sends the preparing requests, and returns their cookies. They can be repeated whatever happens. `Err`: this attempt has ended.
    async fn prepare(&mut self, until: Instant) -> Result<Vec<String>, Step> {
        self.call.prepared = Value::Null;
        let mut cookies = Vec::new();
        for preparation in &self.operation.prepare {
            if let Err(step) = self.prepare_one(preparation, &mut cookies, until).await {
                self.call.prepared = Value::Null;
                return Err(step);
            }
        }
        Ok(cookies)
    }

    async fn prepare_one(&mut self, preparation: &CompiledPreparation, cookies: &mut Vec<String>, until: Instant) -> Result<(), Step> {
        let request = self.render(&preparation.request).map_err(|problem| Step::Finished(failed(problem)))?;
        let exchange = match self.send(&request, cookies, until).await {
            Ok(exchange) => exchange,
            Err(ExchangeError::Refused(problem) | ExchangeError::Unusable(problem)) => return Err(Step::Finished(failed(problem))),
            Err(ExchangeError::Unreachable(problem) | ExchangeError::Lost(problem)) => return Err(Step::Retry(problem, None)),
        };
        match self.operation.keep(preparation, &exchange.answer, &mut self.call) {
            Ok(Prepared::Continue) => {}
            Ok(Prepared::Done(output)) => return Err(Step::Finished(Outcome::Done { output })),
            Ok(Prepared::Refused { kind, explanation }) => {
                let detail = format!("`{}`: {explanation}", self.request.function);
                return Err(Step::Finished(failed(Problem::spalla(&kind, 422, detail))));
            }
            Err(failure) => return Err(self.refused(failure, &exchange, false)),
        }
        cookies.retain(|earlier| !exchange.cookies.iter().any(|new| new.split('=').next() == earlier.split('=').next()));
        cookies.extend(exchange.cookies);
        Ok(())
    }

    /// `may_have_acted`: the request changes something.
    fn refused(&self, failure: Failure, exchange: &Exchange, may_have_acted: bool) -> Step {
        let meaning = match (&failure, exchange.answer.status) {
            (Failure::Declared(_), _) => None,
            (Failure::Means(meaning), _) => Some(*meaning),
            (_, 429) => Some(Meaning::TryAgain),
            (_, 500 | 502..=504) => Some(Meaning::UnknownOutcome),
            _ => None,
        };
        let problem = self.problem(failure, exchange);
        match meaning {
            Some(Meaning::UnknownOutcome) if may_have_acted => Step::Uncertain(problem, Duration::ZERO),
            Some(Meaning::TryAgain | Meaning::UnknownOutcome) => {
                Step::Retry(problem, exchange.retry_after_ms.filter(|pause| *pause > 0).map(Duration::from_millis))
            }
            _ => Step::Finished(failed(problem)),
        }
    }

    fn problem(&self, failure: Failure, exchange: &Exchange) -> Problem {
        let status = exchange.answer.status;
        let reason = self.operation.message(&exchange.answer, &self.call).unwrap_or(&exchange.excerpt);
        let excerpt = if reason.is_empty() { String::new() } else { format!(": {reason}") };
        // A response that contains a secret has no excerpt, and nothing else may quote it either.
        let explanation = if exchange.excerpt.is_empty() { None } else { self.operation.explanation(&exchange.answer, &self.call) };
        let explanation = explanation.unwrap_or_else(|| format!("the system responded with status {status}{excerpt}"));
        let detail = format!("`{}`: {explanation}", self.request.function);
        match failure {
            Failure::Declared(kind) => Problem::spalla(&kind, status.into(), detail),
            Failure::Unreadable(reason) => {
                Problem::standard("configuration", 502, format!("`{}`: the system responded, but {reason}", self.request.function))
            }
            Failure::Status | Failure::Means(_) => {
                let kind = match status {
                    401 => "authentication",
                    403 => "authorization",
                    _ => "communication",
                };
                Problem::standard(kind, status.into(), detail)
            }
        }
    }

    fn render(&self, template: &CompiledRequest) -> Result<OutgoingRequest, Problem> {
        let request = self.connector.call_request(template, &self.call);
        request.map_err(|reason| Problem::standard("configuration", 400, format!("`{}`: {reason}", self.request.function)))
    }

    async fn send(&self, request: &OutgoingRequest, cookies: &[String], until: Instant) -> Result<Exchange, ExchangeError> {
        self.context.deps.connections.send(self.connection, self.connector, request, cookies, until).await
    }

    /// Records in the log that this gateway now sends the request.
    async fn claim(&self) -> Claim {
        let command = Command::EffectAttempt { effect: self.effect.id, node: self.context.options.node };
        match self.context.group.propose(command).await {
            Ok(receipt) if receipt.reply == Ok(Accepted::AttemptGranted) => Claim::Granted,
            Ok(_) => match self.context.group.state().read().open_effect(&self.effect.id) {
                Some(effect) => effect.attempt.clone().map_or(Claim::NotCommitted, Claim::TakenBy),
                None => Claim::Closed,
            },
            Err(_) => Claim::NotCommitted,
        }
    }
}

enum Claim {
    Granted,
    /// Another gateway has sent the request, or an earlier process of this one.
    TakenBy(Attempt),
    /// No leader accepted the command. It may still have been committed; then the next claim shows it.
    NotCommitted,
    Closed,
}

fn unknown(problem: Problem) -> Outcome {
    Outcome::Unknown { detail: problem.detail.unwrap_or_default() }
}
