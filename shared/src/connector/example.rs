//! Plays the recorded examples of a connector: no network, no secrets.

use super::request::Body;
use super::{Answer, CallContext, CompiledConnector, CompiledFeed, CompiledOperation, Failure, OutgoingRequest, PageContext, Prepared};
use crate::time::Timestamp;
use crate::value::Value;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

const NOW_DEFAULT: &str = "2026-01-01T00:00:00Z";

/// A recorded call.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Example {
    #[serde(default = "Value::empty_object")]
    pub with: Value,
    /// What the request must look like: any of `method`, `url`, `headers` and `body`.
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub request: Value,
    #[serde(default = "ok")]
    pub status: u16,
    /// Headers of the response, by name in lower case.
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub headers: Value,
    /// Body of the response.
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub response: Value,
    /// The result that the flow receives.
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub output: Value,
    /// The type of the error that the flow receives instead.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<Arc<str>>,
    /// What people read about that error.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub explanation: Option<Arc<str>>,
    /// The responses to `prepare`. `output`: what is kept after each.
    #[serde(default, skip_serializing_if = "Vec::is_empty", with = "crate::encoding::one_or_list")]
    pub prepare: Vec<RecordedResponse>,
    /// The response to the lookup after a lost response. `output`: the result that the flow receives; null if the request is sent again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lookup: Option<RecordedResponse>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RecordedResponse {
    #[serde(default = "ok")]
    pub status: u16,
    /// By name in lower case.
    #[serde(default = "Value::empty_object")]
    pub headers: Value,
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub response: Value,
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub output: Value,
}

fn ok() -> u16 {
    200
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FeedExample {
    /// `page` and `cursor` of the request.
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub given: Value,
    /// RFC 3339.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub now: Option<Arc<str>>,
    /// What the request must look like.
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub request: Value,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<u16>,
    pub response: Value,
    /// By name in lower case.
    #[serde(default = "Value::empty_object")]
    pub headers: Value,
    /// Where the next run must continue, and which page must follow. Null: not compared.
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub cursor: Value,
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub next_page: Value,
    /// What `map` must return for each record; `null` for a deleted one.
    #[serde(default)]
    pub records: Vec<Value>,
    /// How many records cannot be read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub skipped: Option<usize>,
    /// The error that the response is instead of a page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<Arc<str>>,
}

/// The result of one example. `problem`: what differs from the recorded result.
#[derive(Clone, Debug, PartialEq)]
pub struct ExampleResult {
    /// `operations/create, example 1`.
    pub name: String,
    /// The request that the gateway would send.
    pub request: String,
    pub problem: Option<String>,
}

/// Plays all examples with these parameters. `{name}` stands for each parameter that is missing.
pub fn run_examples(connector: &CompiledConnector, parameters: &Value) -> Vec<ExampleResult> {
    let mut known: Vec<(&str, Value)> = Vec::new();
    for (name, declared) in &connector.connector.parameters {
        let default =
            declared.example.as_deref().or(declared.default.as_deref()).or((!declared.optional).then_some("https://system.example.com"));
        known.extend(parameters.get(name).cloned().or_else(|| default.map(Value::from)).map(|value| (&**name, value)));
    }
    let parameters = Value::object(known);
    let mut results = Vec::new();
    for (name, operation) in &connector.operations {
        for (number, example) in (1..).zip(&operation.operation.examples) {
            let (request, problem) = match run_call(connector, operation, example, &parameters) {
                Ok(request) => (request, None),
                Err((request, problem)) => (request, Some(problem)),
            };
            results.push(ExampleResult { name: format!("operation {name}, example {number}"), request, problem });
        }
    }
    for (name, feed) in &connector.feeds {
        for (number, example) in (1..).zip(&feed.feed.examples) {
            let (request, problem) =
                match page_context(example, &parameters).and_then(|context| Ok((connector.page_request(feed, &context)?, context))) {
                    Ok((request, context)) => {
                        (describe(&request), compare(&request, &example.request).and_then(|()| run_page(feed, example, &context)).err())
                    }
                    Err(problem) => (String::new(), Some(problem)),
                };
            results.push(ExampleResult { name: format!("feed {name}, example {number}"), request, problem });
        }
    }
    for sequence in connector.sequences.all() {
        for (number, example) in (1..).zip(&sequence.sequence.examples) {
            let played = example.play(connector, sequence, &parameters);
            let request = played.iter().flatten().last().map(describe).unwrap_or_default();
            results.push(ExampleResult { name: format!("{}, example {number}", &sequence.pointer[1..]), request, problem: played.err() });
        }
    }
    results
}

/// The rendered request, or with it what differs.
fn run_call(
    connector: &CompiledConnector,
    operation: &CompiledOperation,
    example: &Example,
    parameters: &Value,
) -> Result<String, (String, String)> {
    let none = |problem: String| (String::new(), problem);
    operation.check_arguments(&example.with).map_err(|problem| none(format!("`with` does not fit its schema: {problem}")))?;
    let mut call = CallContext {
        key: "mesh.1-1".into(),
        issued_at: Timestamp(0),
        parameters: parameters.clone(),
        with: example.with.clone(),
        prepared: example.request.get("prepared").cloned().unwrap_or_default(),
    };
    for (recorded, preparation) in example.prepare.iter().zip(&operation.prepare) {
        let shown = describe(&connector.call_request(&preparation.request, &call).map_err(none)?);
        let answer = recorded.answer();
        let ending = match operation.keep(preparation, &answer, &mut call) {
            Ok(_) if !recorded.output.is_null() && call.prepared != recorded.output => {
                Err(format!("`keep` returns {}, expected {}", call.prepared, recorded.output))
            }
            Ok(Prepared::Continue) => continue,
            Ok(Prepared::Done(output)) if output == example.output && example.request.is_null() => Ok(()),
            Ok(Prepared::Done(output)) => Err(format!("`done` returns {output} and nothing is sent, expected {}", example.output)),
            Ok(Prepared::Refused { kind, explanation }) if example.error.as_ref() == Some(&kind) => example.compare_text(Some(explanation)),
            Ok(Prepared::Refused { kind, explanation }) => Err(format!("`refuses` ends the call with the error `{kind}`: {explanation}")),
            Err(failure) if example.error.as_deref() == Some(name(&failure)) => example.compare_text(operation.explanation(&answer, &call)),
            Err(failure) => Err(format!("`prepare`: {}", explain(failure, recorded.status))),
        };
        return ending.map(|()| shown.clone()).map_err(|problem| (shown, problem));
    }
    let request = connector.call_request(&operation.request, &call).map_err(none)?;
    let shown = describe(&request);
    compare(&request, &example.request).map_err(|problem| (shown.clone(), problem))?;
    let headers = if example.headers.is_null() { Value::empty_object() } else { example.headers.clone() };
    let answer = Answer { status: example.status, headers, body: example.response.clone() };
    let expected = example.error.as_deref();
    let problem = match operation.result(&answer, &call) {
        Ok(output) if expected.is_none() && (example.output.is_null() || output == example.output) => {
            let problem = example.lookup.as_ref().and_then(|recorded| run_lookup(connector, operation, recorded, &call).err());
            return problem.map_or(Ok(shown.clone()), |problem| Err((shown, problem)));
        }
        Ok(output) => format!(
            "the result is {output}, expected {}",
            expected.map_or_else(|| example.output.to_json(), |kind| format!("the error `{kind}`"))
        ),
        Err(failure) if expected == Some(name(&failure)) => match example.compare_text(operation.explanation(&answer, &call)) {
            Ok(()) => return Ok(shown),
            Err(problem) => problem,
        },
        Err(failure) => explain(failure, example.status),
    };
    Err((shown, problem))
}

fn run_lookup(
    connector: &CompiledConnector,
    operation: &CompiledOperation,
    recorded: &RecordedResponse,
    call: &CallContext,
) -> Result<(), String> {
    let lookup = operation.lookup.as_ref().ok_or("the example has a `lookup`, but the operation has none")?;
    connector.call_request(&lookup.request, call)?;
    let found = operation.found(lookup, &recorded.answer(), call);
    let found = found.map_err(|failure| format!("`lookup`: {}", explain(failure, recorded.status)))?.unwrap_or_default();
    if found == recorded.output { Ok(()) } else { Err(format!("the result of the lookup is {found}, expected {}", recorded.output)) }
}

fn compare(request: &OutgoingRequest, expected: &Value) -> Result<(), String> {
    let actual = to_value(request);
    for (key, expected) in expected.as_object().into_iter().flatten().filter(|(key, _)| &***key != "prepared") {
        let found = actual.get(key).cloned().unwrap_or_default();
        if found != *expected {
            return Err(format!("`request.{key}` is {found}, expected {expected}"));
        }
    }
    Ok(())
}

/// As `error` of an example states it.
fn name(failure: &Failure) -> &str {
    match failure {
        Failure::Declared(kind) => kind,
        Failure::Means(meaning) => meaning.as_str(),
        Failure::Status => "communication",
        Failure::Unreadable(_) => "unreadable",
    }
}

fn explain(failure: Failure, status: u16) -> String {
    match failure {
        Failure::Declared(_) | Failure::Means(_) => format!("the result is the error `{}`", name(&failure)),
        Failure::Status => format!("the status {status} is an error; add a rule under `errors`"),
        Failure::Unreadable(problem) => problem,
    }
}

impl Example {
    fn compare_text(&self, explanation: Option<String>) -> Result<(), String> {
        let found = explanation.unwrap_or_default();
        match self.explanation.as_deref() {
            Some(expected) if expected != found => Err(format!("the explanation is `{found}`, expected `{expected}`")),
            _ => Ok(()),
        }
    }
}

impl RecordedResponse {
    pub fn answer(&self) -> Answer {
        Answer { status: self.status, headers: self.headers.clone(), body: self.response.clone() }
    }
}

fn page_context(example: &FeedExample, parameters: &Value) -> Result<PageContext, String> {
    let now = Timestamp::parse_rfc3339(example.now.as_deref().unwrap_or(NOW_DEFAULT));
    let now = now.ok_or_else(|| format!("`now` must be a time such as {NOW_DEFAULT}"))?;
    let given = |key| example.given.get(key).cloned().unwrap_or_default();
    let zone = parameters.get("time_zone").and_then(Value::as_str).unwrap_or("UTC").into();
    Ok(PageContext { parameters: parameters.clone(), cursor: given("cursor"), page: given("page"), now, zone })
}

fn run_page(feed: &CompiledFeed, example: &FeedExample, context: &PageContext) -> Result<(), String> {
    let answer = Answer { status: example.status.unwrap_or_else(ok), headers: example.headers.clone(), body: example.response.clone() };
    let page = match (feed.read(&answer, context), example.error.as_deref()) {
        (Ok(page), None) => page,
        (Ok(_), Some(expected)) => return Err(format!("the response is read as a page, expected the error `{expected}`")),
        (Err(error), expected) if expected == Some(name(&error.failure)) => return Ok(()),
        (Err(error), _) => return Err(explain(error.failure, answer.status)),
    };
    // No key is known in an example, so a person without an id is skipped.
    let (nameless, records): (Vec<_>, Vec<_>) = page.records.into_iter().partition(|record| record.id.is_empty() && record.data.is_some());
    let problems: Vec<&str> = page.skipped.iter().map(|skipped| &*skipped.problem).chain(nameless.iter().map(|_| "it has no id")).collect();
    let expected = example.skipped.unwrap_or(0);
    if problems.len() != expected {
        return Err(format!("{} records are skipped, expected {expected}: {}", problems.len(), problems.join("; ")));
    }
    for (key, expected, found) in [("cursor", &example.cursor, &page.cursor), ("next_page", &example.next_page, &page.next)] {
        if !expected.is_null() && found != expected {
            return Err(format!("`{key}` returns {found}, expected {expected}"));
        }
    }
    let records: Vec<Value> = records.into_iter().map(|record| record.data.unwrap_or_default()).collect();
    if records == example.records {
        return Ok(());
    }
    Err(format!("the records are {}, expected {}", Value::array(records), Value::array(example.records.clone())))
}

fn describe(request: &OutgoingRequest) -> String {
    let query: Vec<String> = request.query.iter().map(|(name, value)| format!("{name}={value}")).collect();
    let separator = if request.url.contains('?') { '&' } else { '?' };
    let query = if query.is_empty() { String::new() } else { format!("{separator}{}", query.join("&")) };
    format!("{} {}{query}", request.method.as_str(), request.url)
}

fn to_value(request: &OutgoingRequest) -> Value {
    let pairs =
        |pairs: &[(Arc<str>, Arc<str>)]| Value::object(pairs.iter().map(|(name, value)| (name.clone(), Value::String(value.clone()))));
    Value::object([
        ("method", Value::from(request.method.as_str())),
        ("url", Value::from(request.url.as_str())),
        ("query", pairs(&request.query)),
        ("headers", Value::object(request.headers.iter().map(|(name, value)| (name.clone(), Value::from(value.as_str()))))),
        (
            "body",
            match &request.body {
                None => Value::Null,
                Some(Body::Json(body)) => body.clone(),
                Some(Body::Form(fields)) => pairs(fields),
                Some(Body::Text(text)) => Value::String(text.clone()),
            },
        ),
    ])
}
