//! Parses scenario files: one or more YAML documents, each a scenario. Reports every error with its line.

use super::super::building::Building;
use super::super::responses::{Responses, duration_ms};
use super::super::setup::TimeZones;
use super::super::stub::{EventTemplate, into_result, parse_schema, validate_file};
use super::super::template;
use crate::command::{OperatorAction, WorkItemAction};
use spalla_shared::flow::Diagnostic;
use spalla_shared::flow::document::{self, SourceDocument};
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::json_pointer::join;
use spalla_shared::time::Timestamp;
use spalla_shared::time_zone::resolve;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};

/// Start time of scenarios without a `clock`: a Monday morning.
const CLOCK_DEFAULT: &str = "2026-11-23T09:00:00Z";

#[derive(Clone, Debug)]
pub struct Scenario {
    pub title: Arc<str>,
    /// Line of the title, starting at 1.
    pub line: u32,
    pub given: Given,
    pub steps: Vec<Step>,
}

#[derive(Clone, Debug)]
pub struct Given {
    /// Files and folders, as they are written in the scenario.
    pub resources: Vec<Arc<str>>,
    pub clock: Timestamp,
    pub time_zones: TimeZones,
    pub building: Building,
    pub offline: Vec<DeviceId>,
    pub silent: Vec<DeviceId>,
    /// Units that another holder uses, by pool; `None`: all units of the pool.
    pub taken: BTreeMap<Arc<str>, Option<Vec<Arc<str>>>>,
    pub responses: Responses,
}

#[derive(Clone, Debug)]
pub struct Step {
    pub line: u32,
    pub action: Action,
}

#[derive(Clone, Debug)]
pub enum Action {
    Start {
        flow: Arc<str>,
        input: Value,
        name: Arc<str>,
        /// Code of the expected rejection.
        rejected: Option<Arc<str>>,
    },
    Event(EventTemplate),
    Person(PersonAction),
    /// The fields of the step.
    Visit(Value),
    /// The same.
    Entry(Value),
    Device {
        id: DeviceId,
        is: Arc<str>,
    },
    Operator {
        instance: Option<Arc<str>>,
        action: OperatorAction,
    },
    /// Milliseconds.
    Wait(u64),
    /// Expected values, each with its line.
    Expect {
        instance: Option<Arc<str>>,
        fields: Vec<(Arc<str>, Value, u32)>,
    },
}

/// A person completes the oldest work item that is assigned to them.
#[derive(Clone, Debug)]
pub struct PersonAction {
    pub who: Arc<str>,
    pub action: WorkItemAction,
    /// Name or reference of the task that created the work item.
    pub task: Option<Arc<str>>,
    /// Code of the expected rejection.
    pub rejected: Option<Arc<str>>,
}

/// Parses a scenario file. The error holds all errors, sorted by line.
pub fn read(text: &str) -> Result<Vec<Scenario>, Vec<Diagnostic>> {
    let documents = document::read_all(text)?;
    if documents.is_empty() {
        let error = Diagnostic::error("empty-file", "", "the file contains no scenario").suggest("start with `scenario: TITLE`");
        return Err(vec![error.at_line(1, 1)]);
    }
    let (mut scenarios, mut diagnostics) = (Vec::new(), Vec::new());
    for source in &documents {
        match parse_scenario(source) {
            Ok(scenario) => scenarios.push(scenario),
            Err(errors) => diagnostics.extend(errors),
        }
    }
    if diagnostics.is_empty() { Ok(scenarios) } else { Err(diagnostics) }
}

/// The start time of a scenario without a `clock`.
pub fn default_clock() -> Timestamp {
    Timestamp::parse_rfc3339(CLOCK_DEFAULT).unwrap_or_default()
}

/// The JSON Schema of a scenario.
pub fn schema() -> &'static Value {
    &SCHEMA
}

static SCHEMA: LazyLock<Value> = LazyLock::new(|| {
    let step = include_str!("step.schema.json");
    let expect = include_str!("expectations.schema.json");
    parse_schema(&include_str!("scenario.schema.json").replace("\"STEP\"", step).replace("\"EXPECT\"", expect))
});

fn parse_scenario(source: &SourceDocument) -> Result<Scenario, Vec<Diagnostic>> {
    validate_file(&SCHEMA, "scenario", source)?;
    let mut diagnostics = Vec::new();
    let value = &source.value;
    let none = Value::Null;
    let given = parse_given(value.get("given").unwrap_or(&none), &mut diagnostics);
    let mut parser = Parser { source, diagnostics };
    let mut steps: Vec<Step> = Vec::new();
    for (at, step) in value.get("when").and_then(Value::as_array).unwrap_or_default().iter().enumerate() {
        steps.extend(parser.step(step, &join("/when", at)));
    }
    if let Some(expect) = value.get("expect") {
        steps.push(parser.expect(expect, "/expect"));
    }
    into_result(source, parser.diagnostics)?;
    Ok(Scenario {
        title: value.get("scenario").and_then(Value::as_str).unwrap_or_default().into(),
        line: source.position("/scenario").0,
        given,
        steps,
    })
}

fn parse_given(value: &Value, diagnostics: &mut Vec<Diagnostic>) -> Given {
    let texts = |key: &str| -> Vec<Arc<str>> { texts_of(value.get(key)) };
    let taken = value.get("taken").and_then(Value::as_object).into_iter().flatten();
    let none = Value::Null;
    let clock = value.get("clock").and_then(Value::as_str).unwrap_or(CLOCK_DEFAULT);
    Given {
        resources: texts("resources"),
        // The schema has validated the format.
        clock: Timestamp::parse_rfc3339(clock).unwrap_or_default(),
        time_zones: time_zones(value.get("timezone"), diagnostics),
        building: building(value),
        offline: texts("offline").iter().map(DeviceId::new).collect(),
        silent: texts("silent").iter().map(DeviceId::new).collect(),
        taken: taken.map(|(pool, units)| (pool.clone().into(), units.as_array().map(|_| texts_of(Some(units))))).collect(),
        responses: Responses::read(value.get("responses").unwrap_or(&none), "/given/responses", diagnostics),
    }
}

fn building(given: &Value) -> Building {
    let fields = |value: Option<&Value>| -> BTreeMap<Arc<str>, Value> {
        value.and_then(Value::as_object).into_iter().flatten().map(|(key, value)| (key.clone().into(), value.clone())).collect()
    };
    Building {
        site: given.get("site").and_then(Value::as_str).map(SiteId::new),
        settings: fields(given.get("settings")).into_iter().map(|(flow, values)| (flow, fields(Some(&values)))).collect(),
    }
}

/// `Europe/Berlin`, or a time zone for each site.
fn time_zones(value: Option<&Value>, diagnostics: &mut Vec<Diagnostic>) -> TimeZones {
    let found: TimeZones = match value {
        Some(Value::String(all)) => [("".into(), all.clone())].into(),
        Some(Value::Object(sites)) => sites.iter().filter_map(|(site, zone)| Some((site.clone().into(), zone.as_str()?.into()))).collect(),
        _ => TimeZones::new(),
    };
    for (site, time_zone) in &found {
        if let Err(unknown) = resolve(time_zone, Timestamp::default()) {
            let at = if site.is_empty() { "/given/timezone".into() } else { join("/given/timezone", site) };
            diagnostics.push(Diagnostic::error("bad-value", at, format!("there is no time zone `{time_zone}`")).suggest(unknown.hint));
        }
    }
    found
}

fn texts_of(value: Option<&Value>) -> Vec<Arc<str>> {
    value.and_then(Value::as_array).unwrap_or_default().iter().filter_map(Value::as_str).map(Arc::from).collect()
}

struct Parser<'a> {
    source: &'a SourceDocument,
    diagnostics: Vec<Diagnostic>,
}

impl Parser<'_> {
    fn step(&mut self, step: &Value, pointer: &str) -> Option<Step> {
        let fields = step.as_object()?;
        let (Some((key, value)), 1) = (fields.iter().next(), fields.len()) else {
            let error = Diagnostic::error("bad-value", pointer, format!("a step must have exactly one action, not {}", fields.len()));
            self.diagnostics.push(error.suggest("write one list item per action"));
            return None;
        };
        let at = join(pointer, key);
        template::check(value, &at, &mut self.diagnostics);
        let text = |name: &str| value.get(name).and_then(Value::as_str).map(Arc::<str>::from);
        let action = match &**key {
            "start" => {
                let flow = text("flow").unwrap_or_default();
                let short = flow.rsplit('/').next().unwrap_or_default();
                Action::Start {
                    name: text("as").unwrap_or_else(|| short.into()),
                    input: value.get("input").cloned().unwrap_or_else(Value::empty_object),
                    rejected: text("rejected"),
                    flow,
                }
            }
            "event" => Action::Event(EventTemplate::of(value)),
            "person" => Action::Person(self.person(value, &at)?),
            "visit" => Action::Visit(value.clone()),
            "entry" => Action::Entry(value.clone()),
            "device" => Action::Device { id: DeviceId::new(text("id").unwrap_or_default()), is: text("is").unwrap_or_default() },
            "operator" => Action::Operator { instance: text("instance"), action: operator(value) },
            "wait" => Action::Wait(duration_ms(step, "wait", pointer, &mut self.diagnostics)),
            _ => return Some(self.expect(value, &at)),
        };
        Some(Step { line: self.source.position(&at).0, action })
    }

    fn person(&mut self, value: &Value, pointer: &str) -> Option<PersonAction> {
        let text = |name: &str| value.get(name).and_then(Value::as_str).map(Arc::<str>::from);
        let comment = text("comment");
        let [answers, checks] = ["complete", "checks"].map(|key| value.get(key).cloned().unwrap_or_default());
        if text("choose").is_none() && answers.is_null() && checks.is_null() {
            self.diagnostics.push(Diagnostic::error("bad-value", pointer, "`person` needs `choose`, `complete` or `checks`"));
            return None;
        }
        let action = WorkItemAction::from(crate::command::Answer { choice: text("choose"), answers, checks, comment, is_by_link: false });
        Some(PersonAction { who: text("who")?, action, task: text("task"), rejected: text("rejected") })
    }

    fn expect(&mut self, value: &Value, pointer: &str) -> Step {
        template::check(value, pointer, &mut self.diagnostics);
        let line = |pointer: &str| self.source.position(pointer).0;
        let fields = value.as_object().into_iter().flatten().filter(|(key, _)| ***key != *"instance");
        let mut fields: Vec<_> = fields.map(|(key, expected)| (key.clone().into(), expected.clone(), line(&join(pointer, key)))).collect();
        fields.sort_by_key(|(_, _, line)| *line);
        let instance = value.get("instance").and_then(Value::as_str).map(Arc::from);
        Step { line: line(pointer), action: Action::Expect { instance, fields } }
    }
}

fn operator(value: &Value) -> OperatorAction {
    match value.get("action").and_then(Value::as_str).unwrap_or_default() {
        "suspend" => OperatorAction::Suspend,
        "resume" => OperatorAction::Resume,
        "retry" => OperatorAction::Retry,
        "skip" => OperatorAction::Skip { output: value.get("output").cloned().unwrap_or_default() },
        _ => OperatorAction::Cancel { reason: "cancelled by the scenario".into() },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn schema_is_supported() {
        assert_eq!(spalla_shared::schema::check(schema()), Ok(()));
    }

    /// The second one would never run.
    #[test]
    fn two_scenarios_without_a_separator_are_an_error() {
        let one = "scenario: x\ngiven: { resources: [ a.yaml ] }\nwhen: [ { wait: PT1S } ]\n";
        assert_eq!(read(&format!("{one}---\n{one}")).unwrap().len(), 2);
        let diagnostics = read(&one.repeat(2)).unwrap_err();
        assert_eq!((diagnostics[0].line, &*diagnostics[0].code), (4, "duplicate-key"));
    }

    #[test]
    fn all_errors_are_reported_with_their_lines() {
        let text = "scenario: x\ngiven: { resources: [ a.yaml ] }\nwhen:\n  - start: { flow: a }\n    wait: PT1S\n  - wait: soon\n  \
                    - person: { who: a }\n  - expect: { output: '${ .( }' }\n";
        let diagnostics = read(text).unwrap_err();
        let errors: Vec<String> = diagnostics.iter().map(|diagnostics| format!("{} {}", diagnostics.line, diagnostics.code)).collect();
        assert_eq!(errors, ["4 bad-value", "6 bad-value", "7 bad-value", "8 bad-expression", "8 bad-expression"]);
        let diagnostics = read("scenario: x\ngiven: { resources: [ a.yaml ] }\nwhen:\n  - strat: {}\n").unwrap_err();
        assert_eq!((diagnostics[0].line, &*diagnostics[0].code), (4, "unknown-key"));
    }
}
