//! Runs every connector of the library through the same troubles, with the gateway's own calls, feeds and checks.
//!
//! The system on the other side replays the examples of the connector. What they cannot say is in `systems.yaml`. Directories answer
//! over LDAP. Controllers with a protocol of their own answer over HTTP here; their transports have their own tests.

mod bench;
mod calls;
mod checks;
mod directory;
mod feeds;
mod receipts;
mod sequences;
mod text;

use futures::StreamExt;
use spalla_broker::clock::wall_now;
use spalla_shared::connector::{Answer, CallContext, CompiledConnector, CompiledOperation, CompiledSequence, Connector, SequenceRun};
use spalla_shared::expression::{Budget, Expression};
use spalla_shared::time::Timestamp;
use spalla_shared::time_zone::TimeZoneRules;
use spalla_shared::value::Value;
use std::sync::atomic::{AtomicI64, Ordering::Relaxed};
use std::sync::{Arc, LazyLock};

/// Each trial has a listener of its own, and open files are limited.
const TRIALS_AT_ONCE: usize = 48;

static LIBRARY: LazyLock<Vec<CompiledConnector>> = LazyLock::new(|| {
    let compile = |item: &spalla_library::Item| {
        let mut connector = spalla_library::connector(&item.name).unwrap_or_else(|| panic!("{} is not valid", item.name)).clone();
        connector.limits.timeout_ms = 60_000;
        connector.limits.per_second = None;
        if described(&connector, "own protocol").is_some() {
            connector.base = "{url}".into();
            connector.parameters.insert("url".into(), serde_json::from_str(r#"{"title": "Address"}"#).unwrap());
        }
        connector.feeds.values_mut().for_each(|feed| feed.requests_per_minute = None);
        CompiledConnector::new(&connector).unwrap()
    };
    spalla_library::Kind::Connector.items().map(compile).collect()
});

static SYSTEMS: LazyLock<Value> = LazyLock::new(|| {
    let text = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/src/effects/tests/connectors/systems.yaml")).unwrap();
    spalla_shared::flow::document::read(&text).unwrap().value
});

/// An entry of `systems.yaml`.
fn described(connector: &Connector, key: &str) -> Option<&'static Value> {
    SYSTEMS.get(&connector.name)?.get(key)
}

fn is_directory(connector: &Connector) -> bool {
    described(connector, "directory").is_some()
}

/// A system that answers as this model does, with `count` records.
fn model(source: &Value, count: Arc<AtomicI64>) -> Result<impl FnMut(&Value) -> Answer + Send + use<>, String> {
    let source = format!("{} {}", SYSTEMS.get("definitions").unwrap().to_text(), source.to_text());
    let model = Expression::parse(&source).map_err(|error| format!("its model: {error:?}"))?;
    let now = Value::from(wall_now().to_rfc3339());
    Ok(move |request: &Value| {
        let variables = [("count", Value::Int(count.load(Relaxed))), ("now", now.clone())];
        let page = model.eval_large(request, &variables, Budget { steps: 10_000_000, bytes: 1 << 28 }, 1);
        answer(&page.unwrap_or_else(|error| panic!("the model does not understand {request}: {error}"))[0])
    })
}

/// At the time of examples.
fn example_run<'a>(compiled: &'a CompiledConnector, sequence: &'a CompiledSequence, url: &str, with: &Value) -> SequenceRun<'a> {
    let now = Timestamp::parse_rfc3339("2026-01-01T00:00:00Z").unwrap();
    SequenceRun::new(compiled, sequence, parameters(&compiled.connector, url), (now, &TimeZoneRules::default()), with)
}

/// The responses of the first example.
fn recorded(sequence: &CompiledSequence) -> Vec<Answer> {
    let response = |exchange: &Value| Answer { body: exchange.get("response").cloned().unwrap_or_default(), ..answer(exchange) };
    sequence.sequence.examples[0].exchanges.iter().map(response).collect()
}

/// A value for each parameter that a connection must state.
fn parameters(connector: &Connector, url: &str) -> Value {
    Value::object(connector.parameters.iter().filter_map(|(name, declared)| {
        let own = if &**name == "url" { Some(url) } else { described(connector, "parameters").and_then(|all| all.get(name)?.as_str()) };
        let value = own.or(declared.example.as_deref()).or(declared.default.as_deref()).or((!declared.optional).then_some("example.com"));
        Some((name, Value::from(value?)))
    }))
}

/// The call of the first example, after its preparation.
fn example_call(connector: &Connector, operation: &CompiledOperation, url: &str) -> CallContext {
    let with = operation.operation.examples[0].with.clone();
    let mut call = CallContext {
        key: "mesh.1-1".into(),
        issued_at: Timestamp(0),
        parameters: parameters(connector, url),
        with,
        prepared: Value::Null,
    };
    for (preparation, recorded) in operation.prepare.iter().zip(&operation.operation.examples[0].prepare) {
        operation.keep(preparation, &recorded.answer(), &mut call).unwrap();
    }
    call
}

/// From `{status, headers, body}`, each of which is optional.
fn answer(described: &Value) -> Answer {
    let part = |key| described.get(key).cloned().unwrap_or_default();
    Answer {
        status: part("status").as_i64().map_or(200, |status| status.try_into().unwrap()),
        headers: part("headers"),
        body: part("body"),
    }
}

fn trouble(name: &str) -> Answer {
    answer(SYSTEMS.get("troubles").and_then(|troubles| troubles.get(name)).unwrap())
}

/// Troubles with status 200.
const FALSE_SUCCESSES: [&str; 4] = ["login page", "no body", "empty object", "error inside"];

/// Runs all trials, and then names each one that has failed.
async fn run_all(trials: Vec<(String, impl Future<Output = Result<(), String>>)>) {
    assert!(trials.len() > 10, "only {} trials were found", trials.len());
    let named = trials.into_iter().map(|(name, trial)| async move { trial.await.err().map(|problem| format!("{name}: {problem}")) });
    let results: Vec<Option<String>> = futures::stream::iter(named).buffer_unordered(TRIALS_AT_ONCE).collect().await;
    let mut problems: Vec<String> = results.into_iter().flatten().collect();
    problems.sort();
    assert!(problems.is_empty(), "\n{}", problems.join("\n"));
}

fn require(holds: bool, problem: impl Into<String>) -> Result<(), String> {
    if holds { Ok(()) } else { Err(problem.into()) }
}
