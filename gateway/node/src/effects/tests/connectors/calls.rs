//! Each operation, with the arguments and responses of its first example.

use super::super::outcome_of;
use super::bench::{Bench, System};
use super::{FALSE_SUCCESSES, LIBRARY, example_call, is_directory, require, run_all, trouble};
use crate::effects::channels::{Channels, Note};
use crate::effects::test_support::STEP_TIMEOUT;
use spalla_consensus::Group;
use spalla_engine::state::effect::{ConnectionRequest, Repeat};
use spalla_engine::{EffectClass, Outcome, Request};
use spalla_shared::connector::{Answer, CompiledConnector, CompiledOperation, CompiledPreparation};
use spalla_shared::problem::SPALLA_TYPE_BASE;
use spalla_shared::value::Value;

const EXAMPLE_URL: &str = "https://system.example.com";

struct Trial<'a> {
    bench: &'a Bench,
    compiled: &'a CompiledConnector,
    name: &'a str,
    operation: &'a CompiledOperation,
    system: System,
}

impl<'a> Trial<'a> {
    async fn start(bench: &'a Bench, compiled: &'a CompiledConnector, name: &'a str) -> Self {
        let operation = &compiled.operations[name];
        let example = operation.operation.examples[0].clone();
        let result = Answer { status: example.status, headers: example.headers, body: example.response };
        let system = bench.connect(&compiled.connector, &[], move |_| result.clone()).await;
        let trial = Self { bench, compiled, name, operation, system };
        for (preparation, recorded) in operation.prepare.iter().zip(&operation.operation.examples[0].prepare) {
            trial.system.disturb_if(usize::MAX, recorded.answer(), trial.is_one_of(std::slice::from_ref(preparation)));
        }
        trial
    }

    fn is_one_of(&self, preparations: &[CompiledPreparation]) -> impl Fn(&Value) -> bool + Send + use<> {
        let call = example_call(&self.compiled.connector, self.operation, "");
        let expected: Vec<_> = preparations.iter().map(|one| self.compiled.call_request(&one.request, &call).unwrap()).collect();
        move |request| {
            let has = |key: &str, text: &str| request.get(key).and_then(Value::as_str) == text.split('?').next();
            expected.iter().any(|expected| has("method", expected.method.as_str()) && has("path", &expected.url))
        }
    }

    /// The actual request meets this trouble `count` times.
    async fn call(&self, count: usize, name: &str, repeat: Repeat) -> Outcome {
        let (connector, is_preparation) = (&self.compiled.connector, self.is_one_of(&self.operation.prepare));
        self.system.disturb_if(count, trouble(name), move |request| !is_preparation(request));
        let request = ConnectionRequest {
            function: format!("{}.{}", self.system.name, self.name).into(),
            connector: connector.name.clone(),
            version: connector.version,
            with: self.operation.operation.examples[0].with.clone(),
            repeat,
            timeout_ms: connector.limits.timeout_ms,
        };
        outcome_of(&self.bench.group, self.bench.group.open_effect(EffectClass::Neutral, 50_000, Request::Connection(request))).await
    }

    async fn shows_problem(&self) -> bool {
        self.bench.gateway.connections.activity().await[&self.system.name].problem().is_some()
    }

    async fn outlasts(&self, count: usize, name: &str) -> Result<(), String> {
        let expected = &self.operation.operation.examples[0].output;
        match self.call(count, name, Repeat::Always).await {
            Outcome::Done { output } if output.to_json().replace(&self.system.url, EXAMPLE_URL) == expected.to_json() => Ok(()),
            other => Err(format!("once {name}: {other:?}, expected {expected}")),
        }
    }
}

async fn meets_all_troubles(bench: &Bench, compiled: &CompiledConnector, name: &str) -> Result<(), String> {
    let trial = Trial::start(bench, compiled, name).await;
    trial.outlasts(1, "busy").await?;
    require(!trial.shows_problem().await, "a problem is shown after a success")?;
    if trial.system.issues_tokens {
        trial.outlasts(1, "refused").await?;
    }
    for name in FALSE_SUCCESSES {
        // A broken connection is tried again until the deadline. One login and its search meet the trouble.
        if is_directory(&compiled.connector) && name != "error inside" {
            trial.outlasts(2, name).await?;
            continue;
        }
        let outcome = trial.call(usize::MAX, name, Repeat::Never).await;
        let is_usual = trouble(name).body == trial.operation.operation.examples[0].response;
        require(is_usual || !matches!(outcome, Outcome::Done { .. }), format!("{name}: {outcome:?}"))?;
        let is_declared = matches!(&outcome, Outcome::Failed { problem } if problem.kind.starts_with(SPALLA_TYPE_BASE));
        require(is_usual || is_declared || trial.shows_problem().await, format!("{name}: the connection shows no problem"))?;
    }
    match trial.call(usize::MAX, "refused", Repeat::Never).await {
        Outcome::Failed { problem } if &*problem.title == "authentication" => Ok(()),
        other => Err(format!("refused: {other:?}")),
    }
}

#[tokio::test]
async fn a_call_outlasts_a_rate_limit_and_an_expired_token_and_never_takes_an_error_for_a_result() {
    let (bench, mut trials) = (Bench::start(), Vec::new());
    for compiled in LIBRARY.iter() {
        for name in compiled.operations.keys() {
            trials.push((format!("{}.{name}", compiled.connector.name), meets_all_troubles(&bench, compiled, name)));
        }
    }
    run_all(trials).await;
}

#[tokio::test]
async fn a_connection_shows_a_problem_from_any_message_that_fails_until_one_is_accepted() {
    let (bench, mut trials) = (&Bench::start(), Vec::new());
    let statuses = [302, 400, 403, 404, 429, 500, 503].map(|status| Answer { status, ..trouble("empty object") });
    for compiled in LIBRARY.iter().filter(|compiled| compiled.connector.reaches.is_some()) {
        for answer in statuses.iter().cloned().chain(FALSE_SUCCESSES.map(trouble)) {
            trials.push((format!("{} {}", compiled.connector.name, answer.status), async move {
                let trial = Trial::start(bench, compiled, "send").await;
                // A message that meets a rate limit is sent three times.
                let is_preparation = trial.is_one_of(&trial.operation.prepare);
                trial.system.disturb_if(if answer.status == 429 { 3 } else { 1 }, answer, move |request| !is_preparation(request));
                let channels = Channels::of(&bench.gateway.connections, &bench.group.state().read()).named(&trial.system.name);
                let contact = channels.contact_with(&trial.operation.operation.examples[0].with.get("to").unwrap().to_text());
                let mut shown = Vec::new();
                for key in ["first", "second"] {
                    channels.send(key, &contact, &Note::titled("Hello"), tokio::time::Instant::now() + STEP_TIMEOUT * 4).await;
                    shown.push(trial.shows_problem().await);
                }
                require(shown == [true, false], format!("{shown:?}"))
            }));
        }
    }
    run_all(trials).await;
}

/// "Not found" would send the request a second time.
#[test]
fn a_lookup_that_meets_trouble_decides_nothing() {
    let mut problems = Vec::new();
    for compiled in LIBRARY.iter() {
        for (name, operation) in &compiled.operations {
            let Some(lookup) = &operation.lookup else { continue };
            let call = example_call(&compiled.connector, operation, EXAMPLE_URL);
            let decides = |name: &&str| operation.found(lookup, &trouble(name), &call).is_ok();
            let troubles = FALSE_SUCCESSES.into_iter().chain(["refused", "busy"]).filter(decides);
            problems.extend(troubles.map(|trouble| format!("{}.{name}: {trouble}", compiled.connector.name)));
        }
    }
    assert!(problems.is_empty(), "{problems:#?}");
}

/// The flow for booked visits asks it about the host.
#[test]
fn each_source_of_people_can_find_a_person_and_knows_who_is_not_active() {
    for connector in LIBRARY.iter().map(|compiled| &compiled.connector).filter(|one| one.feeds.values().any(|feed| feed.into.is_some())) {
        let examples = connector.operations.get("findPerson").into_iter().flat_map(|operation| &operation.examples);
        let shown: Vec<bool> = examples.filter_map(|example| example.output.get("active")?.as_bool()).collect();
        assert!(shown.contains(&true) && shown.contains(&false), "{}: `findPerson` needs an example of each answer", connector.name);
    }
}
