//! One run of a sequence: renders each request, and reads its response. Pure: the gateway sends the requests.
//!
//! ```text
//! advance -> Next::Send -> (the gateway) -> accept -> advance -> … -> Next::Done
//! ```
//! The texts of errors enter the log, so they quote no response and no number.

use super::access_system::SequenceExample;
use super::request::evaluate;
use super::{Answer, Body, CompiledConnector, CompiledSequence, OutgoingRequest};
use crate::expression::Budget;
use crate::time::Timestamp;
use crate::time_zone::TimeZoneRules;
use crate::value::{Object, Value};
use std::collections::VecDeque;
use std::sync::Arc;

/// Requests of one step with `each`.
const ITEMS_MAX: usize = 1_024;
const ERROR_LEN_MAX: usize = 300;
/// `$offsets` reaches this far into the past and the future.
const OFFSETS_REACH_S: i64 = 2 * 366 * 86_400;
/// `$now` of examples: 2026-01-01T00:00:00Z.
const EXAMPLE_NOW: Timestamp = Timestamp(1_767_225_600_000);

#[derive(Clone)]
pub struct SequenceRun<'a> {
    connector: &'a CompiledConnector,
    sequence: &'a CompiledSequence,
    parameters: Value,
    variables: Vec<(&'static str, Value)>,
    fields: Object,
    step: usize,
    /// Of the requests that the step has yet to send. `None`: it has not begun.
    items: Option<VecDeque<Value>>,
}

pub enum Next {
    Send { request: OutgoingRequest, is_write: bool, is_last: bool },
    Done(Value),
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum StepFailure {
    /// The system has not looked at the request: it is busy, or refuses the login.
    #[error("{0}")]
    NotTaken(String),
    /// The system reports that it has not carried out the request.
    #[error("{0}")]
    Refused(String),
    /// The response does not show what the system has done.
    #[error("{0}")]
    Unclear(String),
}

impl<'a> SequenceRun<'a> {
    /// `zone`: that of the building.
    pub fn new(
        connector: &'a CompiledConnector,
        sequence: &'a CompiledSequence,
        parameters: Value,
        (now, zone): (Timestamp, &TimeZoneRules),
        input: &Value,
    ) -> Self {
        let now_s = now.millis() / 1_000;
        let variables = vec![("now", Value::Int(now_s)), ("offsets", offsets(zone, now_s)), ("parameters", parameters.clone())];
        Self { connector, sequence, parameters, variables, fields: input.as_object().cloned().unwrap_or_default(), step: 0, items: None }
    }

    pub fn advance(&mut self) -> Result<Next, String> {
        self.find_next().map_err(|problem| without_values(&problem))
    }

    /// Takes the response to the request that [`Self::advance`] has returned.
    pub fn accept(&mut self, answer: &Answer) -> Result<(), StepFailure> {
        let sequence = self.sequence;
        let Some((step, declared)) = sequence.steps.get(self.step).zip(sequence.sequence.steps.get(self.step)) else { return Ok(()) };
        let response = [("with", self.input()), ("status", Value::Int(answer.status.into())), ("headers", answer.headers.clone())];
        let variables: Vec<_> = self.variables.iter().cloned().chain(response).collect();
        if !declared.tolerate.contains(&answer.status) {
            self.check(answer, &variables)?;
        }
        let Some(keep) = &step.keep else { return Ok(()) };
        let kept = step.request.decode(answer).and_then(|answer| evaluate("keep", keep, &answer.body, &variables));
        let kept = kept.and_then(|kept| kept.as_object().cloned().ok_or_else(|| "the response is not what the connector expects".into()));
        let kept = kept.map_err(|problem| StepFailure::Unclear(without_values(&problem)))?;
        self.fields.extend(kept);
        Ok(())
    }

    /// For the author of the connector: `access/put, step 2`.
    pub fn position(&self) -> String {
        let step = if self.step < self.sequence.steps.len() { format!(", step {}", self.step + 1) } else { String::new() };
        format!("{}{step}", self.sequence.pointer.trim_start_matches('/'))
    }

    /// Takes a recorded response at a [position](Self::position). Returns the result of the sequence, or else the fields that have changed.
    pub fn replay_step(
        connector: &'a CompiledConnector,
        position: &str,
        parameters: Value,
        input: &Value,
        answer: &Answer,
    ) -> Result<Value, String> {
        let zone = TimeZoneRules::default();
        let start = |sequence| Self::new(connector, sequence, parameters.clone(), (EXAMPLE_NOW, &zone), input);
        let at_step = |run: Self| (0..run.sequence.steps.len()).map(move |step| Self { step, items: Some(VecDeque::new()), ..run.clone() });
        let found = connector.sequences.all().map(start).flat_map(at_step).find(|run| run.position() == position);
        let mut run = found.ok_or_else(|| format!("the connector has no `{position}`"))?;
        run.accept(answer).map_err(|failure| failure.to_string())?;
        if run.step + 1 == run.sequence.steps.len()
            && let Next::Done(result) = run.advance()?
        {
            return Ok(result);
        }
        run.fields.retain(|name, value| input.get(name) != Some(&*value));
        Ok(run.input())
    }

    fn check(&self, answer: &Answer, variables: &[(&'static str, Value)]) -> Result<(), StepFailure> {
        let refusal = self.connector.sequences.refusal.as_ref();
        let code = refusal.and_then(|refusal| evaluate("refusal", refusal, &answer.body, variables).ok()).filter(Value::is_truthy);
        let failure = match answer.status {
            401 => return Err(StepFailure::NotTaken("the system refuses the login; enter it again at the connection".into())),
            429 => StepFailure::NotTaken,
            200..300 if code.is_none() => return Ok(()),
            200..300 | 400..500 => StepFailure::Refused,
            _ => StepFailure::Unclear,
        };
        let reason = code.map_or_else(|| format!("status {}", answer.status), |code| code.to_text().to_string());
        Err(failure(without_values(&format!("the system responded with {reason}"))))
    }

    fn find_next(&mut self) -> Result<Next, String> {
        let sequence = self.sequence;
        while let Some((step, declared)) = sequence.steps.get(self.step).zip(sequence.sequence.steps.get(self.step)) {
            if self.items.is_none() {
                let items = match (&step.when, &step.each) {
                    (Some(when), _) if !evaluate("when", when, &self.input(), &self.variables)?.is_truthy() => Vec::new(),
                    (_, Some(each)) => {
                        each.eval_all(&self.input(), &self.variables, &mut Budget::default()).map_err(|why| why.to_string())?
                    }
                    (_, None) => vec![Value::Null],
                };
                if items.len() > ITEMS_MAX {
                    return Err("`each` returns more items than a step may send requests".into());
                }
                self.items = Some(items.into());
            }
            if let Some(item) = self.items.as_mut().and_then(VecDeque::pop_front) {
                self.fields.insert("item".into(), item);
                // An empty id in an address would select everything. Without the field, rendering fails.
                let mut named = self.parameters.as_object().cloned().unwrap_or_default();
                named.extend(self.fields.clone().into_iter().filter(|(_, value)| value.as_str() != Some("")));
                let named = Value::Object(Arc::new(named));
                let request = self.connector.render(&step.request, &self.input(), &self.variables, &named, &self.parameters)?;
                return Ok(Next::Send { request, is_write: declared.is_write(), is_last: self.step + 1 == sequence.steps.len() });
            }
            (self.step, self.items) = (self.step + 1, None);
        }
        let result = sequence.returns.as_ref().map(|returns| evaluate("returns", returns, &self.input(), &self.variables));
        Ok(Next::Done(result.transpose()?.unwrap_or_default()))
    }

    /// What the run knows so far.
    pub fn input(&self) -> Value {
        Value::Object(Arc::new(self.fields.clone()))
    }
}

/// Ends before the first quoted value, and leaves out words with four or more digits.
fn without_values(text: &str) -> String {
    let is_number = |word: &str| word.bytes().filter(u8::is_ascii_digit).count() >= 4;
    let words = text.split('"').next().unwrap_or_default().split_whitespace().map(|word| if is_number(word) { "…" } else { word });
    words.collect::<Vec<_>>().join(" ").chars().take(ERROR_LEN_MAX).collect()
}

/// `[from, seconds east of UTC]`, sorted. The first `from` is null, which jq sorts before all numbers.
fn offsets(zone: &TimeZoneRules, now_s: i64) -> Value {
    let (begin, end) = (now_s - OFFSETS_REACH_S, now_s + OFFSETS_REACH_S);
    let first = vec![Value::Null, Value::Int(zone.offset_at(Timestamp(begin.saturating_mul(1_000))) / 1_000)];
    let changes = zone.transitions.iter().filter(|(at, _)| (begin..end).contains(at));
    let changes = changes.map(|(at, offset)| vec![Value::Int(*at), Value::Int((*offset).into())]);
    Value::array(std::iter::once(first).chain(changes).map(Value::array).collect())
}

impl SequenceExample {
    /// Plays it in a building with UTC. Returns the requests, or what differs from the example.
    pub fn play(
        &self,
        connector: &CompiledConnector,
        sequence: &CompiledSequence,
        parameters: &Value,
    ) -> Result<Vec<OutgoingRequest>, String> {
        let mut run = SequenceRun::new(connector, sequence, parameters.clone(), (EXAMPLE_NOW, &TimeZoneRules::default()), &self.with);
        let mut sent = Vec::new();
        let result = loop {
            let request = match run.advance() {
                Ok(Next::Send { request, .. }) => request,
                Ok(Next::Done(output)) => break Ok(output),
                Err(problem) => break Err(problem),
            };
            let answer = recorded_answer(&request, self.exchanges.get(sent.len()).unwrap_or(&Value::Null))?;
            sent.push(request);
            if let Err(failure) = run.accept(&answer) {
                break Err(failure.to_string());
            }
        };
        match (result, &self.error) {
            (Err(problem), expected) if !expected.as_ref().is_some_and(|expected| problem.contains(&**expected)) => {
                Err(format!("{problem} ({})", run.position()))
            }
            (Ok(_), Some(expected)) => Err(format!("it succeeds, expected the error `{expected}`")),
            (Ok(output), None) if output != self.output => Err(format!("it returns {output}, expected {}", self.output)),
            _ if sent.len() < self.exchanges.len() => Err(format!("it ends after {} of {} requests", sent.len(), self.exchanges.len())),
            _ => Ok(sent),
        }
    }
}

fn recorded_answer(request: &OutgoingRequest, exchange: &Value) -> Result<Answer, String> {
    let field = |key: &str| exchange.get(key).cloned().unwrap_or_default();
    let (method, url) = (request.method.as_str(), &request.url);
    let is_expected = |(expected, end): (&str, &str)| expected == method && url.split('?').next().is_some_and(|path| path.ends_with(end));
    if !field("request").as_str().and_then(|expected| expected.split_once(' ')).is_some_and(is_expected) {
        return Err(format!("it sends {method} {url}, expected {}", field("request")));
    }
    let body = match &request.body {
        None => Value::Null,
        Some(Body::Json(body)) => body.clone(),
        Some(Body::Text(text)) => Value::string(text),
        Some(Body::Form(fields)) => Value::object(fields.iter().map(|(name, value)| (name, Value::string(value)))),
    };
    if let Some(expected) = exchange.get("body").filter(|expected| **expected != body) {
        return Err(format!("the body of {method} {url} is {body}, expected {expected}"));
    }
    let status = field("status").as_i64().and_then(|status| status.try_into().ok()).unwrap_or(200);
    Ok(Answer { status, headers: field("headers"), body: field("response") })
}
