//! On the data of the latest release, the API and the commands return what the released program returned. Additions are allowed.
//!
//! ```text
//! requests.txt -> released program, twice -> responses.txt <- compared with <- current build <- requests.txt
//! ```
#![cfg(target_os = "linux")]

mod comparison;
mod corrections;
mod output;
mod script;
mod session;

use super::latest_release;
use crate::PROGRAM;
use corrections::Corrections;
use output::{Body, Output};
use script::{Action, Script, Step};
use serde_json::Value;
use session::Session;
use spalla_tests::baseline::second_names;
use spalla_tests::wait::STEP_TIMEOUT;
use std::path::Path;
use std::time::{Duration, Instant};

const RESPONSES: &str = "interfaces/responses.txt";
/// From the end of the release's data to the start. The second run is later, so that each time of the day differs between the two.
const PAUSES_MS: [u64; 2] = [1_000, 67_000];
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// A recording has no expected output to wait for. It gives history and control plane this long after the start, and after a write.
const SETTLE_AFTER_START: Duration = Duration::from_secs(10);
const SETTLE_AFTER_WRITE: Duration = Duration::from_millis(300);

#[tokio::test]
async fn the_api_and_the_commands_return_what_the_release_returned() {
    let baseline = latest_release();
    let script = Script::read(&baseline);
    if let Some(program) = std::env::var_os("RECORD_PROGRAM").filter(|_| !baseline.join(RESPONSES).exists()) {
        record(Path::new(&program), &baseline, &script).await;
    }
    let corrections = Corrections::read(&baseline, &script);
    let mut session = Session::start(Path::new(PROGRAM), &baseline, PAUSES_MS[0]).await;
    // For all steps together, so that many differences are reported as soon as one.
    let mut patience = STEP_TIMEOUT;
    let mut broken = Vec::new();
    for (step, recorded) in script.steps.iter().zip(read_recorded(&baseline, &script)) {
        let started = Instant::now();
        let mut found = corrections.differences(step, &recorded, &session.run(step).await);
        // History and control plane follow the log with a delay.
        let is_repeated = step.is_read && !found.is_empty();
        while is_repeated && !found.is_empty() && started.elapsed() < patience {
            tokio::time::sleep(POLL_INTERVAL).await;
            found = corrections.differences(step, &recorded, &session.run(step).await);
        }
        if is_repeated {
            patience = patience.saturating_sub(started.elapsed());
        }
        broken.extend(found.iter().map(|difference| format!("{}\n    {difference}", step.name)));
    }
    assert!(broken.is_empty(), "this breaks users of {}:\n{}", baseline.display(), broken.join("\n"));
    assert_eq!(session.panics(), [""; 0]);
}

#[test]
fn each_read_of_a_release_is_recorded_or_skipped_with_a_reason() {
    let baseline = latest_release();
    let file = |name: &str| std::fs::read_to_string(baseline.join("interfaces").join(name)).expect(name);
    let document: Value = serde_json::from_str(&file("openapi.json")).expect("JSON");
    let paths = document["paths"].as_object().expect("paths");
    let gateway: Vec<&str> = paths.iter().filter(|(_, item)| item.get("get").is_some()).map(|(route, _)| route.as_str()).collect();
    let cloud_routes = file("control-plane.txt");
    let cloud: Vec<&str> = cloud_routes.lines().filter_map(|line| line.strip_prefix("GET ")).collect();

    let script = Script::read(&baseline);
    let mut covered = script.skipped.clone();
    for (step, recorded) in script.steps.iter().zip(read_recorded(&baseline, &script)) {
        if let Action::Request { caller, method, target, .. } = &step.action
            && method == "GET"
            && recorded.status.starts_with("200")
        {
            let (server, routes) = if caller == "cloud" { ("cloud", &cloud) } else { ("gateway", &gateway) };
            covered.extend(route_of(target, routes).map(|route| format!("{server} GET {route}")));
        }
    }
    let all = gateway.iter().map(|route| format!("gateway GET {route}")).chain(cloud.iter().map(|route| format!("cloud GET {route}")));
    let missing: Vec<String> = all.filter(|route| !covered.contains(route)).collect();
    assert!(missing.is_empty(), "{}: requests.txt has no success of:\n{}", baseline.display(), missing.join("\n"));
}

/// As in the router, a fixed segment takes precedence over a parameter.
fn route_of<'r>(target: &str, routes: &[&'r str]) -> Option<&'r str> {
    let path: Vec<&str> = target.split('?').next()?.split('/').collect();
    let matches = |route: &&str| {
        route.split('/').count() == path.len()
            && route.split('/').zip(&path).all(|(wanted, given)| wanted == *given || wanted.starts_with('{'))
    };
    routes.iter().copied().filter(matches).min_by_key(|route| route.matches('{').count())
}

/// One output for each step.
fn read_recorded(baseline: &Path, script: &Script) -> Vec<Output> {
    let text = std::fs::read_to_string(baseline.join(RESPONSES)).expect("responses.txt; tests/baseline/README.md says how to record it");
    let (names, mut outputs): (Vec<&str>, Vec<Output>) = output::parse_file(&text).unzip();
    assert!(script.steps.iter().map(|step| step.name.as_str()).eq(names), "responses.txt was recorded from other requests");
    for output in &mut outputs {
        match &mut output.body {
            Body::Json(json) => second_names::remove_from_json(json),
            Body::Text(text) => second_names::remove_from_metrics(text),
        }
    }
    outputs
}

/// Whatever differs between two runs of the same program is no promise, and is replaced with a placeholder.
async fn record(program: &Path, baseline: &Path, script: &Script) {
    let run = async |pause_ms: u64| {
        let mut session = Session::start(program, baseline, pause_ms).await;
        tokio::time::sleep(SETTLE_AFTER_START).await;
        let mut outputs = Vec::new();
        for step in &script.steps {
            outputs.push(session.run(step).await);
            if !step.is_read {
                tokio::time::sleep(SETTLE_AFTER_WRITE).await;
            }
        }
        outputs
    };
    let (first, second) = tokio::join!(run(PAUSES_MS[0]), run(PAUSES_MS[1]));
    let entry = |(step, (first, second)): (&Step, (&Output, &Output))| first.shared_with(second, step).to_entry(&step.name);
    let text: String = script.steps.iter().zip(first.iter().zip(&second)).map(entry).collect();
    std::fs::write(baseline.join(RESPONSES), text).expect("written");
}
