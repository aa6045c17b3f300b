//! Replays every ready flow with untidy input. The variants are derived from its scenarios, so a new flow needs no code here.
//!
//! | variant | what must hold |
//! |---|---|
//! | an event comes twice, or in another spelling | the same commands, passes and postings; no further instance or incident |
//! | a person never answers | no door opens, no pass is issued, and a team has the work or somebody gets a message |
//! | a device or a system refuses | somebody learns of it |
//! | everything happens a day before the booked time | no device gets a command |

use super::files::{self, WorldCache};
use spalla_engine::flow_test::function_call::FunctionCall;
use spalla_engine::flow_test::scenario::{self, Action, Scenario, ScenarioRun, Step};
use spalla_engine::flow_test::stub::EventTemplate;
use spalla_engine::record::RecordBody;
use spalla_library::Kind;
use spalla_shared::flow::catalog;
use spalla_shared::problem::Problem;
use spalla_shared::recipient;
use spalla_shared::time::Timestamp;
use spalla_shared::time::signed::DAY_MS;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

const FOR_EMERGENCIES: [&str; 7] =
    ["end-lockdown", "evacuate-building", "evacuation", "evacuation-message", "fire-release", "lockdown", "open-for-responders"];
/// Their questions are about a visit, or about a car at the barrier. A late answer would let somebody else in.
const QUESTIONS_EXPIRE: [&str; 3] = ["booked-visit", "parking", "visitor"];
/// Long enough for the retries of a call.
const SETTLING_MS: u64 = 10 * 60_000;
/// Longer than any due time in the library.
const SILENCE_MS: u64 = 15 * 86_400_000;

#[test]
fn every_ready_flow_makes_sense_of_untidy_input() {
    let replay_all = || {
        let mut replay = Replay::default();
        for item in Kind::Flow.items() {
            let name = item.name.trim_start_matches("spalla/");
            if !FOR_EMERGENCIES.contains(&name) {
                replay.vary_scenarios(name);
            }
        }
        Ok((replay.findings, replay.counts))
    };
    let (findings, counts) = crate::cli::on_deep_stack(replay_all).unwrap();
    assert!(findings.is_empty(), "{}", findings.join("\n"));
    assert!(counts.len() == 5 && counts.values().all(|count| *count >= 3), "too few variants: {counts:?}");
}

#[derive(Default)]
struct Replay {
    worlds: WorldCache,
    /// The flow, and the title of the scenario that is being varied.
    flow: String,
    title: String,
    /// The steps and calls of this flow that have had their variants. Scenarios begin alike, and once is enough.
    varied: BTreeSet<String>,
    /// Runs, by the kind of variant.
    counts: BTreeMap<&'static str, usize>,
    findings: Vec<String>,
}

impl Replay {
    fn vary_scenarios(&mut self, flow: &str) {
        let file = scenario_file(flow);
        self.flow = flow.to_owned();
        self.varied.clear();
        for (number, mut scenario) in scenario::read(&files::read_text(&file).unwrap()).unwrap().into_iter().enumerate() {
            self.title = scenario.title.to_string();
            scenario.steps.retain(|step| !matches!(step.action, Action::Expect { .. }));
            let start = self.begin(&file, &scenario);
            let tidy = finish(start.clone(), &scenario.steps);
            self.vary_steps(start.clone(), &scenario.steps, &tidy);
            if !has_faults(&scenario) {
                self.refuse_calls(&start, &scenario.steps, &tidy);
            }
            // The first scenario is the successful case. In others, a person may decide to let somebody in early.
            if number == 0 && scenario.steps.iter().any(books_a_time) {
                self.come_early(&file, scenario);
            }
        }
    }

    fn begin(&mut self, file: &Path, scenario: &Scenario) -> ScenarioRun {
        let mut world = self.worlds.get(file, scenario).unwrap().unwrap();
        // Each variant copies the world.
        (world.log, world.records) = (Vec::new(), Vec::new());
        let mut run = ScenarioRun::new(world);
        run.apply_given(&scenario.given).unwrap();
        run
    }

    fn vary_steps(&mut self, mut run: ScenarioRun, steps: &[Step], tidy: &ScenarioRun) {
        for (at, step) in steps.iter().enumerate() {
            let is_new = self.varied.insert(format!("{:?}", step.action));
            match &step.action {
                Action::Event(event) if is_new && is_from_outside(event) => {
                    let mut twice = run.clone();
                    twice.step(step);
                    self.record("twice", step.line, difference(&finish(twice, &steps[at..]), tidy));
                    if let Some(event) = respell(event) {
                        let mut other = run.clone();
                        other.step(&Step { line: step.line, action: Action::Event(event) });
                        self.record("another spelling", step.line, difference(&finish(other, &steps[at + 1..]), tidy));
                    }
                }
                Action::Person(person) if is_new && person.rejected.is_none() => {
                    let may_expire = QUESTIONS_EXPIRE.contains(&self.flow.as_str());
                    self.record("no answer", step.line, harm_of_silence(run.clone(), may_expire));
                }
                _ => {}
            }
            run.step(step);
        }
    }

    fn refuse_calls(&mut self, start: &ScenarioRun, steps: &[Step], tidy: &ScenarioRun) {
        for call in calls_of_tasks(tidy, 0).into_iter().filter(|call| can_refuse(call)) {
            if !self.varied.insert(format!("{} {}", call.task, call.function)) {
                continue;
            }
            let mut run = start.clone();
            run.environment.responses.refuse(call, Problem::standard("authorization", 403, "refused by the test"));
            let is_hidden = attention(&finish(run, steps)).is_subset(&attention(tidy));
            let finding = is_hidden.then(|| format!("no one learns that `{}` in the task `{}` has failed", call.function, call.task));
            self.record("refusal", steps[0].line, finding);
        }
    }

    fn come_early(&mut self, file: &Path, mut scenario: Scenario) {
        scenario.given.clock = Timestamp(scenario.given.clock.millis() - DAY_MS);
        scenario.steps.retain(|step| !matches!(step.action, Action::Wait(_)));
        let commands = finish(self.begin(file, &scenario), &scenario.steps).environment.device_commands;
        self.record("a day early", scenario.line, (!commands.is_empty()).then(|| format!("devices got {commands:?}")));
    }

    fn record(&mut self, variant: &'static str, line: u32, finding: Option<String>) {
        *self.counts.entry(variant).or_default() += 1;
        if let Some(finding) = finding {
            self.findings.push(format!("{}.yaml:{line}: {}: {variant}: {finding}", self.flow, self.title));
        }
    }
}

fn scenario_file(flow: &str) -> PathBuf {
    let config = Path::new(env!("CARGO_MANIFEST_DIR")).join("../config");
    let places = ["library/scenarios", "scenarios"].map(|folder| config.join(folder).join(format!("{flow}.yaml")));
    places.into_iter().find(|file| file.exists()).unwrap_or_else(|| panic!("the ready flow `{flow}` has no scenarios"))
}

/// A step that no longer fits, such as the answer to a question that was not asked, is left out.
fn finish(mut run: ScenarioRun, steps: &[Step]) -> ScenarioRun {
    for step in steps {
        run.step(step);
    }
    wait(&mut run, SETTLING_MS);
    run
}

fn wait(run: &mut ScenarioRun, millis: u64) {
    let until = run.world.at.plus(millis);
    run.environment.advance_to(&mut run.world, until).unwrap();
}

fn has_faults(scenario: &Scenario) -> bool {
    let given = &scenario.given;
    let disturbs_device = scenario.steps.iter().any(|step| matches!(step.action, Action::Device { .. }));
    disturbs_device || given.responses.has_faults() || !given.offline.is_empty() || !given.silent.is_empty()
}

fn books_a_time(step: &Step) -> bool {
    let data = match &step.action {
        Action::Start { input, .. } => input,
        Action::Visit(fields) => fields,
        Action::Event(event) => event.fields(),
        _ => return false,
    };
    data.to_json().contains("\"from\":\"2")
}

/// A monitor raises each of its events once.
fn is_from_outside(event: &EventTemplate) -> bool {
    !event.fields().get("source").and_then(Value::as_str).is_some_and(|source| source.contains("/monitors/"))
}

/// The event with `mul305` for the plate `MU-L 305`, and with e-mail addresses in upper case. `None` if it has neither. A `holder`
/// is an id, which the gateway supplies.
fn respell(event: &EventTemplate) -> Option<EventTemplate> {
    let original = serde_json::Value::from(event.fields());
    let mut fields = original.clone();
    for (name, value) in fields.get_mut("data")?.as_object_mut()? {
        let Some(text) = value.as_str().filter(|text| !text.contains("${")).map(str::to_owned) else { continue };
        if name == "plate" {
            let plain: String = text.to_lowercase().chars().filter(char::is_ascii_alphanumeric).collect();
            *value = plain.into();
        } else if text.contains('@') && name != "holder" {
            *value = text.to_uppercase().into();
        }
    }
    (fields != original).then(|| EventTemplate::of(&Value::from(&fields)))
}

/// Without the first `skipped` calls, and without those of the engine, such as an opening for a card.
fn calls_of_tasks(run: &ScenarioRun, skipped: usize) -> Vec<&FunctionCall> {
    run.environment.calls.iter().skip(skipped).filter(|call| !call.task.is_empty()).collect()
}

fn gives_access(call: &FunctionCall) -> bool {
    matches!(&*call.function, "device.command" | "credential.issue")
}

/// Messages are left out: whatever must not be missed is a work item.
fn can_refuse(call: &FunctionCall) -> bool {
    gives_access(call) || call.function.starts_with("sheet.") || catalog::connection_call(&call.function).is_some()
}

fn is_message(function: &str) -> bool {
    function.starts_with("notify.") || function == "visit.notify"
}

/// The calls that have changed something outside, sorted.
fn actions(run: &ScenarioRun) -> Vec<String> {
    let only_reads = |call: &FunctionCall| call.function.contains(".find") || call.function.contains(".read");
    let changing = calls_of_tasks(run, 0).into_iter().filter(|call| can_refuse(call) && !only_reads(call));
    let mut actions: Vec<String> = changing.map(|call| format!("{} {}", call.task, call.function)).collect();
    actions.sort();
    actions
}

/// What people get to see: the tasks that have asked, sent a message, saved a field or stopped, and the instances that have failed. A note
/// in the audit trail does not count.
fn attention(run: &ScenarioRun) -> BTreeSet<String> {
    let mut noticed = BTreeSet::new();
    for record in &run.world.records {
        match &record.body {
            RecordBody::Task(task) => {
                let function = task.data.get("function").and_then(Value::as_str).unwrap_or_default();
                let addresses_people = function.starts_with("human.") || is_message(function) || function == "entry.save-values";
                if &*task.event == "incident" || (&*task.event == "called" && addresses_people) {
                    noticed.insert(format!("{} {}", task.event, task.reference));
                }
            }
            RecordBody::InstanceEnded { problem: Some(_), .. } => {
                noticed.insert("failed".to_owned());
            }
            _ => {}
        }
    }
    noticed
}

fn count_incidents(run: &ScenarioRun) -> usize {
    run.world.records.iter().filter(|record| matches!(&record.body, RecordBody::Task(task) if &*task.event == "incident")).count()
}

fn difference(untidy: &ScenarioRun, tidy: &ScenarioRun) -> Option<String> {
    if actions(untidy) != actions(tidy) {
        return Some(format!("the flow called {:?} instead of {:?}", actions(untidy), actions(tidy)));
    }
    if untidy.world.state.instances.len() > tidy.world.state.instances.len() {
        return Some("a further instance is left running".to_owned());
    }
    (count_incidents(untidy) > count_incidents(tidy)).then(|| "the flow has stopped".to_owned())
}

/// `run` is where somebody is about to answer.
fn harm_of_silence(mut run: ScenarioRun, may_expire: bool) -> Option<String> {
    // The question about an unknown arrival belongs to no instance. It expires, because its answer can open a gate.
    let has_instance = !run.world.state.instances.is_empty();
    let earlier = run.environment.calls.len();
    wait(&mut run, SILENCE_MS);
    let later = calls_of_tasks(&run, earlier);
    if let Some(call) = later.iter().find(|call| gives_access(call)) {
        return Some(format!("the task `{}` took it for consent", call.task));
    }
    let is_reported = later.iter().any(|call| is_message(&call.function));
    let is_work = run.world.state.work_items.values().any(|item| item.recipients().any(|to| recipient::role_of(to).is_some()));
    let is_forgotten = has_instance && !may_expire && !is_reported && !is_work;
    is_forgotten.then(|| "no team has the work, and no one got a message".to_owned())
}
