//! Plays scenarios of a flow that is not deployed yet, in virtual time, with the devices and people of this mesh.

use crate::api::App;
use axum::Json;
use axum::extract::State;
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::{ApiError, ErrorCode};
use spalla_engine::flow_test::fault_injection::{Workload, inject_faults};
use spalla_engine::flow_test::{World, scenario, setup};
use spalla_shared::id::GroupId;
use spalla_shared::resource::{self, Resource};
use std::time::{Duration, Instant};
use tokio::sync::Semaphore;

/// Scenarios of one request.
const SCENARIOS_MAX: usize = 20;
/// How long faults are injected: they keep a processor of the gateway busy.
const FAULTS_TIME_MAX: Duration = Duration::from_secs(15);
/// Failures in the response, each with its trace.
const FAILURES_MAX: usize = 5;
/// Expressions may nest as deeply as in `apply`.
const STACK_SIZE: usize = 16 * 1024 * 1024;
/// One at a time, because a scenario may use a processor for seconds.
static RUNNING: Semaphore = Semaphore::const_new(1);

#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TestRequest {
    /// YAML documents: the flow, and other resources that differ from the deployed ones.
    resources: String,
    /// YAML documents, as for `spalla flow test`. Their `given.resources` are ignored.
    scenarios: String,
    /// Also play the first scenario with every fault at every step, as `spalla flow test --inject-faults` does.
    #[serde(default)]
    faults: bool,
}

/// Plays scenarios. Nothing is deployed, and no real device or person is involved.
#[utoipa::path(post, path = "/api/v1/flows/test", request_body = TestRequest,
    responses((status = 200, description = "For each scenario: {scenario, line, ok, failures, trace, faults: {runs, planned, failures: [{fault, violations, trace}], unreached} | null}", body = serde_json::Value),
        (status = 400, description = "The flow or a scenario is invalid")))]
pub async fn run(State(app): State<App>, Json(request): Json<TestRequest>) -> Result<Json<Value>, ApiError> {
    let invalid = |diagnostics: Vec<spalla_shared::flow::Diagnostic>| {
        let first = diagnostics.first().map(ToString::to_string).unwrap_or_default();
        ApiError::invalid(first).with_details(json!(diagnostics))
    };
    let drafts = resource::read(&request.resources).map_err(invalid)?;
    let scenarios = scenario::read(&request.scenarios).map_err(invalid)?;
    if scenarios.len() > SCENARIOS_MAX {
        return Err(ApiError::invalid(format!("{} scenarios; at most {SCENARIOS_MAX} can be played at once", scenarios.len())));
    }
    let permit = RUNNING
        .try_acquire()
        .map_err(|_| ApiError::new(ErrorCode::Busy, "this gateway is playing the scenarios of another request; try again in a moment"))?;
    let settings = app.group.state().read().settings.clone();
    let mut resources = with_drafts(declared(&app.group.state().read()), drafts);
    spalla_library::add_missing(&spalla_engine::State::new(GroupId::mesh()), &mut resources)?;
    let play = move || -> Result<Value, String> {
        let mut results = Vec::new();
        for scenario in scenarios {
            let mut resources = resources.clone();
            setup::set_time_zones(&mut resources, &scenario.given.time_zones);
            let mut world = setup::create_world(scenario.given.clock, resources)?;
            // They were validated in the mesh, which has more than this world. Drafts take precedence.
            world.state.settings = settings.clone().into_iter().chain(world.state.settings).collect();
            scenario.given.building.set_up(&mut world)?;
            let faults = (request.faults && results.is_empty()).then(|| Workload::of_scenario(&scenario, &world)).flatten();
            let faults = faults.map(|workload| with_faults(&workload, &world));
            let result = scenario::run(&scenario, world);
            let failures: Vec<Value> = result
                .mismatches
                .iter()
                .map(|failure| json!({ "line": failure.line, "expectation": failure.expectation, "expected": failure.expected, "actual": failure.actual }))
                .collect();
            results.push(json!({
                "scenario": &*scenario.title, "line": scenario.line, "ok": failures.is_empty(), "failures": failures, "trace": result.trace, "faults": faults,
            }));
        }
        Ok(json!(results))
    };
    let (result_tx, result) = tokio::sync::oneshot::channel();
    let thread = std::thread::Builder::new().name("flow-test".into()).stack_size(STACK_SIZE);
    let started = thread.spawn(move || {
        let _ = result_tx.send(play());
        drop(permit);
    });
    started.map_err(|error| ApiError::internal(error.to_string()))?;
    let results = result.await.map_err(|_| ApiError::internal("the scenario ended unexpectedly; see the log of the gateway"))?;
    Ok(Json(json!({ "data": results.map_err(ApiError::invalid)? })))
}

/// Plays the scenario with faults, as long as there is time. `runs` is then less than `planned`.
fn with_faults(workload: &Workload, world: &World) -> Value {
    let started = Instant::now();
    let mut total = 0;
    let report = inject_faults(workload, world, None, |_, planned| {
        total = planned;
        started.elapsed() < FAULTS_TIME_MAX
    });
    let failures: Vec<Value> = report
        .failures
        .iter()
        .take(FAILURES_MAX)
        .map(|failure| json!({ "fault": failure.fault.to_string(), "violations": failure.violations, "trace": failure.trace }))
        .collect();
    json!({ "runs": report.runs, "planned": total, "failures": failures, "unreached": report.unreached_tasks })
}

/// What a flow can refer to. Flows are left out: another version of the draft would start as well.
fn declared(state: &spalla_engine::State) -> Vec<Resource> {
    let profiles = state.profiles.values().map(|profile| Resource::Profile((**profile).clone()));
    let sites = state.sites.values().map(|site| Resource::Site((**site).clone()));
    let devices = state.devices.values().map(|entry| Resource::Device(entry.device.clone()));
    let people = state.people.values().cloned().map(Resource::Person);
    let roles = state.roles.values().cloned().map(Resource::Role);
    let pools = state.pools.values().map(|pool| Resource::Pool(pool.pool.clone()));
    let areas = state.areas.values().cloned().map(Resource::Area);
    profiles.chain(sites).chain(devices).chain(people).chain(roles).chain(pools).chain(areas).collect()
}

/// Drafts replace declared resources with the same kind and name.
fn with_drafts(declared: Vec<Resource>, drafts: Vec<Resource>) -> Vec<Resource> {
    let is_replaced = |resource: &Resource| drafts.iter().any(|draft| draft.kind_and_name() == resource.kind_and_name());
    let mut resources: Vec<Resource> = declared.into_iter().filter(|resource| !is_replaced(resource)).collect();
    resources.extend(drafts);
    resources
}
