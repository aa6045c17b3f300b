//! Writes a scenario for a flow by playing it once: people answer, the awaited events arrive, and time passes. The scenario expects the end
//! that this run had, so it passes until the flow changes. Whether that end is right is for the author to judge.

use super::World;
use super::fault_injection::{answers, entries, generate};
use super::inspect::{is_assignee, questions};
use super::scenario::{Scenario, ScenarioRun, calling_task, read, status};
use crate::record::RecordBody;
use crate::state::register::LEAVING_TIME_MS;
use crate::state::work_item::{WorkItem, WorkItemKind};
use crate::state::{State, TimerKind};
use serde_json::{Value as Json, json};
use spalla_shared::device::CommandClass;
use spalla_shared::flow::input_kinds::{self, InputKind};
use spalla_shared::flow::plan::{Call, FlowKey, Plan, Schedule, TaskKind};
use spalla_shared::flow::settings::{Reference, Setting, SettingKind};
use spalla_shared::id::{Actor, DeviceId, SiteId};
use spalla_shared::resource::Device;
use std::collections::BTreeMap;

/// Steps of a recorded scenario. A flow that loops is still running after them.
const STEPS_MAX: usize = 30;
/// Timers that are tried for one that makes the flow continue.
const TIMERS_MAX: usize = 8;
/// Devices that are tried as the source of the event that starts a flow.
const SOURCES_MAX: usize = 20;
/// An event that was sent this often is tried only after the timers. A flow that ignores it would otherwise never move on.
const REPETITIONS_MAX: usize = 3;
/// What connectors of calendars emit for a booking.
const BOOKING_EVENT: &str = "visit.changed";

/// What goes differently, by the reference of a task: `fails`, `unknown`, `silent`, `not-ok`, or `choose:` and a choice.
pub type Deviations = BTreeMap<String, String>;

#[derive(Clone, Debug)]
pub struct Recording {
    /// The scenario, as YAML.
    pub text: String,
    /// The status of the instance at its end.
    pub status: &'static str,
    /// The tasks that depended on a device, a system or a person, in the order of the flow.
    pub points: Vec<Point>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Point {
    pub reference: String,
    pub name: String,
    /// Values for [`Deviations`].
    pub deviations: Vec<String>,
}

/// `world` has the flow. The error says why it cannot be started.
pub fn record(mut world: World, flow: &FlowKey, site: &SiteId, deviations: &Deviations) -> Result<Recording, String> {
    let plan = world.state.plans.get(flow).cloned().ok_or_else(|| format!("the resources declare no flow `{flow}`"))?;
    check_examples(&world.state, &plan, site)?;
    let given = given(&world.state, &plan, site, deviations);
    let initial = parse(&given, &[json!({ "wait": "PT1S" })])?.given;
    initial.building.set_up(&mut world)?;
    // Each attempt copies the world.
    (world.log, world.records) = (Vec::new(), Vec::new());
    let mut run = ScenarioRun::new(world);
    run.apply_given(&initial)?;
    let mut recorder = Recorder { run, plan: &plan, site, deviations, steps: Vec::new(), points: Vec::new() };
    recorder.start()?;
    while recorder.steps.len() < STEPS_MAX && recorder.status() == "running" && recorder.advance() {}
    Ok(recorder.finish(&given))
}

struct Recorder<'a> {
    run: ScenarioRun,
    plan: &'a Plan,
    site: &'a SiteId,
    deviations: &'a Deviations,
    steps: Vec<Json>,
    points: Vec<Point>,
}

impl Recorder<'_> {
    fn status(&self) -> &'static str {
        status(&self.run.world, self.run.instance(Some(&self.plan.key.name)).as_ref())
    }

    /// Executes a step, and keeps it if `is_useful` accepts the run after it.
    fn attempt(&mut self, step: Json, is_useful: impl Fn(&ScenarioRun) -> bool) -> Result<(), String> {
        self.attempt_all(vec![step], is_useful)
    }

    fn attempt_all(&mut self, steps: Vec<Json>, is_useful: impl Fn(&ScenarioRun) -> bool) -> Result<(), String> {
        let mut run = self.run.clone();
        for parsed in parse(&json!({ "resources": ["."] }), &steps)?.steps {
            if let Some(mismatch) = run.step(&parsed).into_iter().next() {
                return Err(mismatch.actual);
            }
        }
        if !is_useful(&run) {
            return Err("the flow did not start".into());
        }
        self.run = run;
        self.steps.extend(steps);
        Ok(())
    }

    fn start(&mut self) -> Result<(), String> {
        let name = self.plan.key.name.clone();
        let mut reason = String::new();
        for step in starts(&self.run.world.state, self.plan, self.site) {
            match self.attempt(step, |run| run.instance(Some(&name)).is_some()) {
                Ok(()) => return Ok(()),
                Err(error) => reason = error,
            }
        }
        Err(format!("the flow cannot be started with generated input: {reason}; write the first step of its scenario yourself"))
    }

    /// Returns false if nothing can happen any more.
    fn advance(&mut self) -> bool {
        let items: Vec<WorkItem> = questions(&self.run.world.state).cloned().collect();
        let answers: Vec<Json> = items.iter().filter_map(|item| self.answer(item)).collect();
        let world = &self.run.world;
        let events = generate::for_listeners(&world.state, world.at, 0).into_iter();
        let events =
            events.map(|event| json!({ "event": { "type": &*event.kind, "source": &*event.source, "data": Json::from(&event.data) } }));
        let is_inside = world.state.work_items.is_empty() && !world.state.visits.is_empty() && self.plan.process.is_none();
        let exit = is_inside.then(|| json!({ "visit": { "action": "check-out" } }));
        let is_of_flow = |kind: &TimerKind| {
            !matches!(kind, TimerKind::Schedule { .. } | TimerKind::VisitRemoval { .. } | TimerKind::DoorModeResend { .. })
        };
        let timers = world.state.timers.iter().filter(|timer| is_of_flow(&timer.kind)).take(TIMERS_MAX);
        let waits: Vec<Json> = timers.map(|timer| json!({ "wait": duration(timer.due.since(world.at)) })).collect();
        let before = task_records(world);
        let others: Vec<Json> = exit.into_iter().chain(events).collect();
        // A call that gets no response ends with its deadline, not with an event.
        let others = if world.state.effects.is_empty() { others } else { Vec::new() };
        // A device takes a measurement without a name only after the last thing has left it.
        let reports = entries::reports(&world.state).into_iter().map(|report| json!({ "event": Json::from(&report) }));
        let reports: Vec<Vec<Json>> =
            reports.flat_map(|step| [vec![step.clone()], vec![json!({ "wait": duration(LEAVING_TIME_MS) }), step]]).collect();
        let is_repeated = |step: &Json| self.steps.iter().filter(|earlier| *earlier == step).count() >= REPETITIONS_MAX;
        let (repeated, others): (Vec<Json>, Vec<Json>) = others.into_iter().partition(is_repeated);
        let mut attempts = reports.into_iter().chain(others.into_iter().chain(waits).chain(repeated).map(|step| vec![step]));
        answers.into_iter().any(|step| self.attempt(step, |_| true).is_ok())
            || attempts.any(|steps| self.attempt_all(steps, |run| task_records(&run.world) > before).is_ok())
    }

    /// The step in which somebody completes the work item. `None`: no one does.
    fn answer(&mut self, item: &WorkItem) -> Option<Json> {
        // Without time between them, rounds would never end.
        if item.is_next_round() {
            return None;
        }
        let state = &self.run.world.state;
        let (name, reference) = calling_task(state, &item.owner)?;
        let choices = if let WorkItemKind::Approval { choices, .. } = &item.kind { choices.to_vec() } else { Vec::new() };
        let others = choices.iter().skip(1).map(|choice| format!("choose:{choice}"));
        let not_ok = (!item.checks().is_empty()).then(|| "not-ok".to_owned());
        let deviations = others.chain(not_ok).chain(["silent".to_owned()]).collect();
        self.points.push(Point { reference: reference.to_string(), name: name.to_string(), deviations });
        let deviation = self.deviations.get(&*reference).map_or("", String::as_str);
        let has_voted = |id: &str| item.votes.iter().any(|vote| vote.by == Actor::user(id));
        if deviation == "silent" {
            return None;
        }
        let person = state.people.values().find(|person| person.is_active() && is_assignee(state, person, item) && !has_voted(&person.id));
        let who = item.outside_address().map(|_| &*item.to).or(person.map(|person| &*person.id))?;
        let mut step = json!({ "who": who, "task": &*name });
        let willing = answers::willing(item);
        match &item.kind {
            WorkItemKind::Approval { .. } => step["choose"] = json!(deviation.strip_prefix("choose:").or(willing.choice.as_deref())),
            WorkItemKind::Task { .. } => step["complete"] = json!({}),
        }
        if willing.answers.as_object().is_some() {
            step["complete"] = Json::from(&willing.answers);
        }
        let checks = if deviation == "not-ok" { answers::first_not_ok(item) } else { willing.checks };
        if !checks.is_null() {
            step["checks"] = Json::from(&checks);
        }
        Some(json!({ "person": step }))
    }

    fn finish(self, given: &Json) -> Recording {
        let (status, state) = (self.status(), &self.run.world.state);
        let of_calls = self.run.environment.calls.iter().map(|call| {
            let text = |name: &str| call.with.get(name).and_then(|value| value.as_str()).unwrap_or_default();
            let opens =
                state.command_spec(&DeviceId::new(text("target")), text("command")).is_ok_and(|spec| spec.class == CommandClass::Opening);
            let deviations = ["fails", "silent"].into_iter().chain(opens.then_some("unknown")).map(str::to_owned).collect();
            Point { reference: call.reference.to_string(), name: call.task.to_string(), deviations }
        });
        let reached: Vec<Point> = self.points.iter().cloned().chain(of_calls).collect();
        let of_task =
            |reference: &str, name: &str| reached.iter().find(|point| point.reference == reference && point.name == name).cloned();
        let points: Vec<Point> = self.plan.tasks.iter().filter_map(|task| of_task(&task.reference, &task.name)).collect();
        let chosen = points.iter().filter_map(|point| Some(format!("{} ({})", point.name, self.deviations.get(&point.reference)?)));
        let chosen: Vec<String> = chosen.collect();
        let title =
            if chosen.is_empty() { "Everybody answers, and nothing fails".to_owned() } else { format!("What if: {}", chosen.join(", ")) };
        let mut text = format!("scenario: {}\ngiven:\n", inline(&json!(title)));
        text.extend(given.as_object().into_iter().flatten().map(|(key, value)| format!("  {key}: {}\n", inline(value))));
        text.push_str("when:\n");
        let steps = self.steps.iter().filter_map(Json::as_object).flatten();
        text.extend(steps.map(|(key, value)| format!("  - {key}: {}\n", inline(value))));
        text.push_str(&format!("expect:\n  instance: {}\n  status: {status}\n", inline(&json!(&*self.plan.key.name))));
        if self.is_refused() {
            text.push_str("  output: { outcome: refused }\n");
        }
        Recording { text, status, points }
    }

    fn is_refused(&self) -> bool {
        let own = self.run.instance(Some(&self.plan.key.name));
        self.run.world.records.iter().any(|record| match &record.body {
            RecordBody::InstanceEnded { instance, output, .. } if Some(instance) == own.as_ref() => {
                output.get("outcome").and_then(|outcome| outcome.as_str()) == Some("refused")
            }
            _ => false,
        })
    }
}

fn parse(given: &Json, steps: &[Json]) -> Result<Scenario, String> {
    let text = json!({ "scenario": "recorded", "given": given, "when": steps }).to_string();
    let scenarios = read(&text).map_err(|findings| findings.first().map(|first| first.message.clone()).unwrap_or_default())?;
    scenarios.into_iter().next().ok_or_else(String::new)
}

fn task_records(world: &World) -> usize {
    world.records.iter().filter(|record| matches!(record.body, RecordBody::Task(_))).count()
}

/// The building, examples for the settings that it lacks, and the responses.
fn given(state: &State, plan: &Plan, site: &SiteId, deviations: &Deviations) -> Json {
    let chosen = deviations.iter().filter_map(|(task, deviation)| match deviation.as_str() {
        "fails" => Some(json!({ "task": task, "error": "communication" })),
        "unknown" => Some(json!({ "task": task, "unknown": "the connection was lost" })),
        "silent" => Some(json!({ "task": task, "never": true })),
        _ => None,
    });
    let mut responses: Vec<Json> = chosen.collect();
    // The simulation has no default for these two.
    let calls = || plan.tasks.iter().filter_map(|task| if let TaskKind::Call(call) = &task.kind { Some(call) } else { None });
    if calls().any(|call| matches!(call, Call::Http(_))) {
        responses.push(json!({ "function": "http", "response": {} }));
    }
    if calls().any(|call| matches!(call, Call::Function { function, .. } if &**function == "device.read")) {
        responses.push(json!({ "function": "device.read", "response": { "value": 1, "quality": "live" } }));
    }
    let missing = state.missing_settings(&plan.key, Some(site)).into_iter();
    let settings: serde_json::Map<String, Json> =
        missing.map(|setting| (setting.name.to_string(), example(state, plan, setting, site))).collect();
    let mut given = json!({ "resources": ["."], "site": site.as_str() });
    if !settings.is_empty() || !state.is_switched_on(&plan.key, Some(site)) {
        given["settings"] = json!({ plan.key.full_name(): settings });
    }
    if !responses.is_empty() {
        given["responses"] = json!(responses);
    }
    given
}

/// A setting such as a pool gets its example from what the building has.
fn check_examples(state: &State, plan: &Plan, site: &SiteId) -> Result<(), String> {
    for setting in state.missing_settings(&plan.key, Some(site)) {
        let value = example(state, plan, setting, site);
        if value.is_null() || value == json!([null]) {
            let title = &setting.title;
            return Err(format!("the setting “{title}” needs a value, and `{site}` has nothing to choose for it; add one, then try again"));
        }
    }
    Ok(())
}

fn example(state: &State, plan: &Plan, setting: &Setting, site: &SiteId) -> Json {
    let value = match setting.kind {
        _ if !setting.choices.is_empty() => json!(setting.choices.first().map(|(value, _)| Json::from(value))),
        SettingKind::Reference(Reference::Site) => json!(site.as_str()),
        SettingKind::Reference(Reference::Device) => json!(devices(state, site).next().map(|device| device.id.as_str())),
        SettingKind::Reference(Reference::Door | Reference::Place) => json!(door(state, site).map(|(door, _)| door.as_str())),
        SettingKind::Reference(Reference::Area) => json!(areas(state, site).first()),
        SettingKind::Reference(Reference::Role) => json!(state.people.values().flat_map(|person| &person.roles).next().map(|role| &**role)),
        SettingKind::Reference(Reference::Person) => json!(person(state)),
        SettingKind::Reference(Reference::Pool) => json!(pools(state, site).first()),
        SettingKind::Reference(Reference::Connection) => json!(connection(state, plan, &setting.name)),
        SettingKind::Boolean => json!(true),
        SettingKind::Integer | SettingKind::Number => setting.schema.get("minimum").map_or(json!(1), Json::from),
        SettingKind::Time => json!("12:00"),
        SettingKind::Line | SettingKind::Text => json!("example"),
    };
    if setting.is_list { json!([value]) } else { value }
}

/// One that has all operations that the flow calls through the setting.
fn connection<'a>(state: &'a State, plan: &Plan, setting: &str) -> Option<&'a str> {
    let calls = plan.tasks.iter().filter_map(|task| task.function_call()?.0.split_once('.'));
    let operations: Vec<&str> = calls.filter(|(name, _)| *name == setting).map(|(_, operation)| operation).collect();
    let fitting = state.connections.values().find(|connection| {
        let connector = state.connector(&connection.connector);
        connector.is_some_and(|connector| operations.iter().all(|operation| connector.operations.contains_key(*operation)))
    });
    fitting.map(|connection| &*connection.name)
}

/// Those that a recording at `site` chooses from.
pub fn areas<'a>(state: &'a State, site: &SiteId) -> Vec<&'a str> {
    state.areas.values().filter(|area| area.doors.iter().all(|door| door.site() == *site)).map(|area| &*area.name).collect()
}

/// As [`areas`].
pub fn pools<'a>(state: &'a State, site: &SiteId) -> Vec<&'a str> {
    let usable = state.pools.values().map(|known| &known.pool).filter(|pool| pool.site.as_ref().is_none_or(|own| own == site));
    usable.map(|pool| &*pool.name).collect()
}

/// Replaces the examples for pools, areas and people in `input` that the building does not have.
fn name_what_exists(state: &State, plan: &Plan, site: &SiteId, input: &mut Json) {
    for (name, kind) in state.flow(&plan.key).map(|flow| input_kinds::of(&flow.document)).unwrap_or_default() {
        let Some(field) = input.get_mut(name.as_str()) else { continue };
        let example = field.as_str().unwrap_or_default();
        let existing = match kind {
            InputKind::Pool => pools(state, site),
            InputKind::Area => areas(state, site),
            InputKind::Credential | InputKind::Number => continue,
            _ if state.has_person(example) => continue,
            _ => Vec::from_iter(person(state)),
        };
        if !existing.contains(&example)
            && let Some(first) = existing.first()
        {
            *field = json!(first);
        }
    }
}

fn devices<'a>(state: &'a State, site: &SiteId) -> impl Iterator<Item = &'a Device> {
    state.devices_at(site).map(|known| &known.device)
}

/// A door of the building, and the command that opens it.
fn door<'a>(state: &'a State, site: &SiteId) -> Option<(&'a DeviceId, String)> {
    let command = |device: &Device| crate::doors::control::opening_command(state.profiles.get(&device.profile)?);
    devices(state, site).find_map(|device| Some((&device.id, command(device)?.0.to_string())))
}

/// Preferably somebody who receives visitors.
fn person(state: &State) -> Option<&str> {
    let active = || state.people.values().filter(|person| person.is_active());
    active().find(|person| person.roles.iter().any(|role| &**role == "host")).or_else(|| active().next()).map(|person| &*person.id)
}

/// The steps that may start the flow, the most natural one first.
fn starts(state: &State, plan: &Plan, site: &SiteId) -> Vec<Json> {
    let flow = plan.key.full_name();
    let mut steps = Vec::new();
    if let Some(host) = person(state).filter(|_| state.flows.get(&plan.key).is_some_and(|flow| flow.form() == Some("visit"))) {
        steps.push(
            json!({ "visit": { "action": "walk-in", "flow": flow, "name": "Vera Vogel", "email": "vera@example.org", "host": host } }),
        );
    }
    let generated = Json::from(&entries::input(state, plan));
    if let Some(Schedule::On(selection)) = &plan.schedule
        && let Some(mut event) = generate::start_events(selection, plan).first().map(|event| Json::from(event.fields()))
    {
        if event["type"] == BOOKING_EVENT {
            event["data"] = json!({
                "change": "created", "id": "booking-1", "name": "Vera Vogel", "email": "vera@example.org", "host": person(state),
                "title": "Meeting", "place": "", "from": "2026-11-23T10:00:00Z", "until": "2026-11-23T11:00:00Z",
            });
        }
        let name = event["type"].as_str().and_then(|kind| kind.rsplit('.').next()).unwrap_or_default().to_owned();
        let reports_it = |device: &&Device| {
            let mut capabilities = state.profiles.get(&device.profile).into_iter().flat_map(|profile| &profile.capabilities);
            capabilities.any(|capability| capability.events.contains_key(&*name) || capability.state.contains_key(&*name))
        };
        let sources = devices(state, site).filter(reports_it).chain(devices(state, site)).take(SOURCES_MAX);
        let sources = sources.map(|device| json!(format!("/sites/{}", device.id.as_str().replacen('/', "/devices/", 1))));
        let sources: Vec<Json> = event.get("source").cloned().map_or_else(|| sources.collect(), |own| vec![own]);
        for source in sources.iter().rev() {
            event["source"] = source.clone();
            steps.insert(0, json!({ "event": event }));
        }
        steps.push(json!({ "event": event }));
        // By hand, with the event that it would get.
        steps.push(json!({ "start": { "flow": flow, "input": [event] } }));
        return steps;
    }
    let mut input = generated.clone();
    let door = door(state, site).filter(|_| generated.get("door").is_some());
    let real = [
        ("site", Some(site.as_str())),
        ("building", Some(site.as_str())),
        ("host", person(state)),
        ("person", person(state)),
        ("door", door.as_ref().map(|(door, _)| door.as_str())),
        ("command", door.as_ref().map(|(_, command)| command.as_str())),
    ];
    for (name, value) in real {
        if let (Some(field), Some(value)) = (input.get_mut(name).filter(|field| field.is_string()), value) {
            *field = json!(value);
        }
    }
    name_what_exists(state, plan, site, &mut input);
    if plan.process.is_some() {
        input["site"] = json!(site.as_str());
    }
    steps.extend([input, generated].map(|input| json!({ "start": { "flow": flow, "input": input } })));
    steps
}

/// ISO 8601, rounded up to seconds.
fn duration(millis: u64) -> String {
    match millis.div_ceil(1_000).max(1) {
        seconds if seconds % 3_600 == 0 => format!("PT{}H", seconds / 3_600),
        seconds if seconds % 60 == 0 => format!("PT{}M", seconds / 60),
        seconds => format!("PT{seconds}S"),
    }
}

/// YAML in one line, with quotation marks only where they are needed.
fn inline(value: &Json) -> String {
    let is_plain = |text: &str| {
        text.starts_with(|first: char| first.is_ascii_alphabetic() || first == '/')
            && text.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_./@ ".contains(letter))
            && !text.ends_with(' ')
            && !["true", "false", "null"].contains(&text.to_ascii_lowercase().as_str())
    };
    match value {
        Json::String(text) if is_plain(text) => text.clone(),
        Json::Array(items) if !items.is_empty() => format!("[ {} ]", items.iter().map(inline).collect::<Vec<_>>().join(", ")),
        Json::Object(fields) if !fields.is_empty() => {
            let mut fields: Vec<_> = fields.iter().collect();
            fields.sort_by_key(|(key, _)| !["action", "who", "flow", "type", "function", "task"].contains(&key.as_str()));
            let fields: Vec<String> =
                fields.into_iter().map(|(key, value)| format!("{}: {}", inline(&json!(key)), inline(value))).collect();
            format!("{{ {} }}", fields.join(", "))
        }
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::flow_test::scenario::{default_clock, run};
    use crate::flow_test::setup::create_world;

    const RESOURCES: &str = "
{ kind: profile, name: lamp, version: 1, capabilities: [ { id: lamp, type: switch, commands: { turnOn: { class: neutral, ack: done } } } ] }
---
{ kind: device, id: hq/lamp, profile: lamp }
---
{ kind: person, id: gus, roles: [ guard ] }
---
document: { dsl: '1.0.3', namespace: a, name: light, version: '1.0.0' }
do:
  - ask: { call: human.approval, with: { to: 'role:guard', question: 'Light?' } }
  - pause: { wait: PT10M }
  - switchOn: { call: device.command, with: { target: hq/lamp, command: turnOn } }
  - look: { call: human.task, with: { to: 'role:guard', title: Look, checks: [ { text: It is on, photo: true }, It is clean ] } }
";

    fn recorded(deviations: &[(&str, &str)]) -> Recording {
        let mut world = create_world(default_clock(), spalla_shared::resource::read(RESOURCES).unwrap()).unwrap();
        let flow = world.state.plans.keys().next().unwrap().clone();
        let deviations = deviations.iter().map(|(task, deviation)| ((*task).to_owned(), (*deviation).to_owned())).collect();
        let recording = record(world.clone(), &flow, &SiteId::new("hq"), &deviations).unwrap();
        let scenario = read(&recording.text).unwrap().remove(0);
        scenario.given.building.set_up(&mut world).unwrap();
        assert!(run(&scenario, world).mismatches.is_empty(), "{}", recording.text);
        recording
    }

    #[test]
    fn a_recorded_scenario_passes_and_has_the_chosen_faults() {
        let plain = recorded(&[]);
        assert!(plain.status == "completed" && plain.text.contains("- wait: PT10M"), "{}", plain.text);
        let points: Vec<String> = plain.points.iter().map(|point| format!("{} {}", point.name, point.deviations.join(" "))).collect();
        assert_eq!(points, ["ask choose:reject silent", "switchOn fails silent", "look not-ok silent"]);
        assert_eq!(recorded(&[("/do/3/look", "not-ok")]).status, "incident");
        assert_eq!(recorded(&[("/do/2/switchOn", "fails")]).status, "incident");
        assert_eq!(recorded(&[("/do/0/ask", "silent")]).status, "running");
        assert!(recorded(&[("/do/0/ask", "choose:reject")]).text.contains("choose: reject"));
    }
}
