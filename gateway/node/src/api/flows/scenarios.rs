//! Plays scenarios of a flow that is not deployed yet, in virtual time, with the devices and people of this mesh.

use super::stand_ins;
use crate::api::{App, Routes};
use spalla_api::flows::scenarios::{
    FailedFaultRun, FaultReport, PlayedScenario, PlayedStep, RecordScenario, RecordedScenario, ScenarioMismatch, ScenarioPoint, TestFlow,
};
use spalla_api::{ApiError, Data, ErrorCode};
use spalla_engine::State;
use spalla_engine::declare::kinds::for_flow_tests;
use spalla_engine::flow_test::fault_injection::{Workload, inject_faults};
use spalla_engine::flow_test::recorder::{self, Point, Recording};
use spalla_engine::flow_test::scenario::Mismatch;
use spalla_engine::flow_test::setup::TimeZones;
use spalla_engine::flow_test::{World, scenario, setup};
use spalla_engine::record::{Record, RecordBody};
use spalla_shared::flow::Diagnostic;
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{GroupId, SiteId};
use spalla_shared::resource::{self, Resource};
use spalla_shared::resource::{FlowDocument, FlowSettings};
use spalla_shared::time::Timestamp;
use std::collections::BTreeSet;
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
/// Of a played scenario, which a page lists.
const STEPS_MAX: usize = 500;
const STEP_DATA_SIZE_MAX: usize = 8 * 1024;
const STEP_EVENTS: [&str; 5] = ["called", "completed", "faulted", "incident", "skipped"];

pub fn routes() -> Routes {
    Routes::default().serve(run).serve(record)
}

async fn run(app: App, TestFlow { body: request }: TestFlow) -> Result<Data<Vec<PlayedScenario>>, ApiError> {
    let drafts = resource::read(&request.resources).map_err(invalid)?;
    let scenarios = scenario::read(&request.scenarios).map_err(invalid)?;
    if scenarios.len() > SCENARIOS_MAX {
        return Err(ApiError::invalid(format!("{} scenarios; at most {SCENARIOS_MAX} can be played at once", scenarios.len())));
    }
    let flow = first_flow(&drafts);
    let play = move |stage: Stage| {
        let mut results = Vec::new();
        for scenario in scenarios {
            let mut world = stage.world(scenario.given.clock, &scenario.given.time_zones)?;
            if let (Some(flow), Some(site)) = (&flow, &scenario.given.building.site) {
                stand_ins::declare(&mut world, flow, site)?;
            }
            scenario.given.building.set_up(&mut world)?;
            let faults = (request.faults && results.is_empty()).then(|| Workload::of_scenario(&scenario, &world)).flatten();
            let faults = faults.map(|workload| with_faults(&workload, &world));
            let result = scenario::run(&scenario, world);
            let failure = |Mismatch { line, expectation, expected, actual }| ScenarioMismatch { line, expectation, expected, actual };
            results.push(PlayedScenario {
                scenario: scenario.title.to_string(),
                line: scenario.line,
                ok: result.mismatches.is_empty(),
                failures: result.mismatches.into_iter().map(failure).collect(),
                trace: result.trace,
                steps: played_steps(&result.records, flow.as_ref()),
                faults,
            });
        }
        Ok(results)
    };
    simulate(&app, drafts, play).await
}

fn played_steps(records: &[Record], of_flow: Option<&FlowKey>) -> Vec<PlayedStep> {
    let mut instances = Vec::new();
    let steps = records.iter().filter_map(|record| {
        let (reference, event, data) = match &record.body {
            RecordBody::InstanceStarted { instance, flow, input, .. } if Some(flow) == of_flow => {
                instances.push(instance);
                ("", "started", input)
            }
            RecordBody::Task(task) if instances.contains(&&task.instance) && STEP_EVENTS.contains(&&*task.event) => {
                (&*task.reference, &*task.event, &task.data)
            }
            _ => return None,
        };
        let data = if data.size() <= STEP_DATA_SIZE_MAX { data.into() } else { serde_json::Value::Null };
        Some(PlayedStep { reference: reference.into(), event: event.into(), data })
    });
    steps.take(STEPS_MAX).collect()
}

async fn record(app: App, RecordScenario { body: request }: RecordScenario) -> Result<Data<RecordedScenario>, ApiError> {
    let drafts = resource::read(&request.resources).map_err(invalid)?;
    let flow = first_flow(&drafts).ok_or_else(|| ApiError::invalid("`resources` has no flow"))?;
    let site = {
        let state = app.group.state().read();
        let is_set_up = |site: &SiteId| state.is_switched_on(&flow, Some(site)) && state.missing_settings(&flow, Some(site)).is_empty();
        let mut sites = std::iter::once(app.config.site.clone()).chain(state.site_names());
        sites.find(is_set_up).unwrap_or_else(|| app.config.site.clone())
    };
    let play = move |stage: Stage| {
        let mut world = stage.world(scenario::default_clock(), &TimeZones::new())?;
        stand_ins::declare(&mut world, &flow, &site)?;
        let Recording { text, status, points } = recorder::record(world, &flow, &site, &request.deviations)?;
        let points = points.into_iter().map(|Point { reference, name, deviations }| ScenarioPoint { reference, name, deviations });
        Ok(RecordedScenario { text, status: status.into(), points: points.collect() })
    };
    simulate(&app, drafts, play).await
}

fn first_flow(drafts: &[Resource]) -> Option<FlowKey> {
    drafts.iter().find_map(|draft| if let Resource::Flow(flow) = draft { FlowKey::of(&flow.document) } else { None })
}

fn invalid(diagnostics: Vec<Diagnostic>) -> ApiError {
    let first = diagnostics.first().map(ToString::to_string).unwrap_or_default();
    ApiError::invalid(first).with_details(diagnostics)
}

/// The drafts, with the devices, people and settings of the mesh.
struct Stage {
    resources: Vec<Resource>,
    settings: Vec<FlowSettings>,
}

impl Stage {
    fn world(&self, clock: Timestamp, time_zones: &TimeZones) -> Result<World, String> {
        let mut resources = self.resources.clone();
        setup::set_time_zones(&mut resources, time_zones);
        let mut world = setup::create_world(clock, resources)?;
        // They were validated in the mesh, which has more than this world. Drafts take precedence.
        world.add_missing_settings(self.settings.iter().cloned());
        Ok(world)
    }
}

/// Runs `play` on a thread of its own. Its error is one of the request.
async fn simulate<T: Send + 'static>(
    app: &App,
    drafts: Vec<Resource>,
    play: impl FnOnce(Stage) -> Result<T, String> + Send + 'static,
) -> Result<Data<T>, ApiError> {
    let permit = RUNNING
        .try_acquire()
        .map_err(|_| ApiError::new(ErrorCode::Busy, "this gateway is playing the scenarios of another request; try again in a moment"))?;
    let mesh = State::new(GroupId::mesh());
    let mut resources = with_drafts(for_flow_tests(&app.group.state().read()), drafts);
    add_sub_flows(&app.group.state().read(), &mut resources);
    spalla_library::add_missing(&mesh, &mut resources)?;
    let settings = app.group.state().read().settings_by_name().map(|(_, settings)| settings.clone()).collect();
    let (result_tx, result) = tokio::sync::oneshot::channel();
    let thread = std::thread::Builder::new().name("flow-test".into()).stack_size(STACK_SIZE);
    let started = thread.spawn(move || {
        let played = play(Stage { resources, settings });
        // Before the response, because the next request may follow at once.
        drop(permit);
        let _ = result_tx.send(played);
    });
    started.map_err(ApiError::internal)?;
    let played = result.await.map_err(|_| ApiError::internal("the scenario ended unexpectedly; see the log of the gateway"))?;
    Ok(Data { data: played.map_err(ApiError::invalid)? })
}

/// Plays the scenario with faults, as long as there is time. `runs` is then less than `planned`.
fn with_faults(workload: &Workload, world: &World) -> FaultReport {
    let started = Instant::now();
    let mut total = 0;
    let report = inject_faults(workload, world, None, |_, planned| {
        total = planned;
        started.elapsed() < FAULTS_TIME_MAX
    });
    let failures = report.failures.into_iter().take(FAILURES_MAX);
    let failures =
        failures.map(|run| FailedFaultRun { fault: run.fault.to_string(), violations: run.violations, trace: run.trace }).collect();
    let unreached = report.unreached_tasks.iter().map(ToString::to_string).collect();
    FaultReport { runs: report.runs, planned: total, failures, unreached }
}

/// Adds the deployed flows that the drafts run, directly or through others. An invitation starts the flow for visits.
fn add_sub_flows(state: &State, resources: &mut Vec<Resource>) {
    let mut unread: Vec<FlowDocument> =
        resources.iter().filter_map(|resource| if let Resource::Flow(flow) = resource { Some(flow.clone()) } else { None }).collect();
    let mut known: BTreeSet<String> = unread.iter().filter_map(|flow| FlowKey::of(&flow.document)).map(|key| key.full_name()).collect();
    while let Some(flow) = unread.pop() {
        let mut names = spalla_library::sub_flows(&flow.document);
        if flow.document.to_json().contains("visit.invite") {
            names.extend(state.flows_with_form("visit").iter().map(FlowKey::full_name));
        }
        for name in names.into_iter().filter(|name| known.insert(name.clone())) {
            for (_, version) in state.versions_of_flow(&name).filter(|(_, version)| version.enabled) {
                let sub_flow = FlowDocument::new(version.document.clone());
                unread.push(sub_flow.clone());
                resources.push(Resource::Flow(sub_flow));
            }
        }
    }
}

/// Drafts replace declared resources with the same kind and name.
fn with_drafts(declared: Vec<Resource>, drafts: Vec<Resource>) -> Vec<Resource> {
    let is_replaced = |resource: &Resource| drafts.iter().any(|draft| draft.kind_and_name() == resource.kind_and_name());
    let mut resources: Vec<Resource> = declared.into_iter().filter(|resource| !is_replaced(resource)).collect();
    resources.extend(drafts);
    resources
}
