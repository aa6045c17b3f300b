//! Plays scenarios of a flow that is not deployed yet.

use crate::Access::Needs;
use crate::{Data, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;
use utoipa::ToSchema;

endpoints! {
    /// Plays scenarios. Nothing is deployed, and no real device or person is involved.
    TestFlow {
        route: POST "/api/v1/flows/test",
        body: FlowTestRequest,
        response: Data<Vec<PlayedScenario>>,
        errors: { 400: "The flow or a scenario is invalid" },
        access: Needs(Verb::Flows, Scope::Mesh),
    }

    /// Writes a scenario for a flow by playing it once with generated input. It expects the end of this run.
    RecordScenario {
        route: POST "/api/v1/flows/scenario",
        body: RecordingRequest,
        response: Data<RecordedScenario>,
        errors: { 400: "The flow is invalid, or cannot be started with generated input" },
        access: Needs(Verb::Flows, Scope::Mesh),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RecordingRequest {
    /// YAML documents: the flow, and other resources that differ from the deployed ones.
    pub resources: String,
    /// What goes differently, by the reference of a task: one of the `deviations` of its point.
    #[serde(default)]
    pub deviations: BTreeMap<String, String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RecordedScenario {
    /// YAML, as for `spalla flow test`.
    pub text: String,
    /// Of the instance at the end: `completed`, `faulted`, `cancelled`, `incident` or `running`.
    pub status: String,
    pub points: Vec<ScenarioPoint>,
}

/// A task of the run that depended on a device, a system or a person.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ScenarioPoint {
    pub reference: String,
    pub name: String,
    /// `fails`, `unknown`, `silent`, `not-ok`, or `choose:` and a choice.
    pub deviations: Vec<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct FlowTestRequest {
    /// YAML documents: the flow, and other resources that differ from the deployed ones.
    pub resources: String,
    /// YAML documents, as for `spalla flow test`. Their `given.resources` are ignored.
    pub scenarios: String,
    /// Also play the first scenario with every fault at every step, as `spalla flow test --inject-faults` does.
    #[serde(default)]
    pub faults: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PlayedScenario {
    /// Its title.
    pub scenario: String,
    pub line: u32,
    pub ok: bool,
    pub failures: Vec<ScenarioMismatch>,
    pub trace: Vec<String>,
    /// The first 500 of the first flow in `resources`.
    #[serde(default)]
    pub steps: Vec<PlayedStep>,
    /// Only for the first scenario, and if the request asks for it.
    pub faults: Option<FaultReport>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PlayedStep {
    /// The JSON pointer of the task. Empty for the start of the flow.
    pub reference: String,
    /// `started` for the flow. For a task: `called`, `completed`, `faulted`, `incident` or `skipped`.
    pub event: String,
    /// The input of the flow; the function and its arguments; the output; or the problem. Null if it has more than 8 KiB.
    pub data: serde_json::Value,
}

/// A failed expectation, or a step that could not be executed.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ScenarioMismatch {
    pub line: u32,
    /// The key of the expectation, such as `status`.
    pub expectation: String,
    pub expected: String,
    pub actual: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct FaultReport {
    /// Less than `planned` if the time ran out.
    pub runs: usize,
    pub planned: usize,
    /// At most 5.
    pub failures: Vec<FailedFaultRun>,
    /// Tasks that no run reached. They are not tested.
    pub unreached: Vec<String>,
}

/// A run that violated an invariant.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct FailedFaultRun {
    pub fault: String,
    pub violations: Vec<String>,
    pub trace: Vec<String>,
}
