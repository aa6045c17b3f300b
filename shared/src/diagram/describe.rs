//! Describes a task as a step of the diagram: its kind, and one or two lines about what it does.

use super::model::{Kind, Step};
use super::wording;
use crate::flow::plan::{AttributeMatch, Call, ErrorSpec, EventFilter, EventSelection, HttpCall, Task, TaskKind, Template, Until};
use crate::unicode::Case;
use crate::value::Value;
use std::collections::BTreeMap;
use std::sync::Arc;

/// What is known about one execution of a task, in place of the expressions in its definition.
#[derive(Default)]
pub struct Known {
    /// Values of arguments; others are described as they are defined.
    pub arguments: BTreeMap<Arc<str>, Value>,
    pub waits_ms: Option<u64>,
}

pub fn step(task: &Task) -> Step {
    step_with(task, &Known::default())
}

pub fn step_with(task: &Task, known: &Known) -> Step {
    let (kind, lines) = match &task.kind {
        TaskKind::Call(Call::Function { function, .. } | Call::Simulated { function, .. }) => {
            function_lines(&Arguments { defined: arguments(task), known }, function)
        }
        TaskKind::Call(Call::Http(http)) => (Kind::System, vec![http_line(http)]),
        TaskKind::Wait(duration) => {
            let duration = known.waits_ms.map_or_else(|| wording::duration(duration), wording::millis_in_words);
            (Kind::Wait, vec![format!("waits {duration}")])
        }
        TaskKind::Listen(listen) => {
            let mut lines = vec![format!("waits for: {}", events(&listen.to))];
            if matches!(&listen.to, EventSelection::Any { until: Some(Until::Condition(_)), .. }) {
                lines.push("until a condition is met".into());
            }
            (Kind::EventIn, lines)
        }
        TaskKind::Emit(template) => (Kind::EventOut, vec![format!("announces: {}", emitted(template))]),
        TaskKind::Run(run) => {
            let what = wording::lower_words(&run.name);
            (Kind::SubFlow, vec![if run.await_ { format!("runs “{what}”") } else { format!("starts “{what}” and continues") }])
        }
        TaskKind::Raise(error) => (Kind::Stop, error_title(error).into_iter().collect()),
        TaskKind::Set(_) => (Kind::Note, Vec::new()),
        // Drawn as separate blocks.
        TaskKind::Do(_) | TaskKind::For(_) | TaskKind::Fork { .. } | TaskKind::Switch(_) | TaskKind::Try(_) => (Kind::Note, Vec::new()),
    };
    Step {
        kind,
        title: wording::sentence_case(&task.name),
        lines,
        limit: task.timeout.as_ref().map(|limit| format!("at most {}", wording::duration(limit))),
        only_if: None,
        reference: task.reference.clone(),
    }
}

/// The arguments of a function call.
struct Arguments<'a> {
    defined: Option<&'a Value>,
    known: &'a Known,
}

impl Arguments<'_> {
    fn get(&self, name: &str) -> Option<&Value> {
        self.known.arguments.get(name).or_else(|| self.defined?.get(name))
    }
}

fn function_lines(arguments: &Arguments, function: &str) -> (Kind, Vec<String>) {
    let text = |name: &str| wording::phrase(arguments.get(name)?);
    let to = || arguments.get("to").map_or_else(|| "a person".into(), wording::recipient);
    let with_prefix = |prefix: &str, name: &str| text(name).map(|value| format!("{prefix}{value}"));
    match function {
        "human.approval" => {
            let mut lines = vec![format!("asks {}", to())];
            lines.extend(text("question").map(|question| format!("“{question}”")));
            let quorum = arguments.get("quorum").and_then(Value::as_i64).filter(|count| *count > 1);
            lines.extend(quorum.map(|count| format!("{count} people must agree")));
            (Kind::Person, lines)
        }
        "human.task" => {
            let mut lines = vec![format!("task for {}", to())];
            lines.extend(text("title").map(|title| format!("“{title}”")));
            (Kind::Person, lines)
        }
        "device.command" => {
            let target = text("target").or_else(|| text("targets")).unwrap_or_else(|| "a device".into());
            let target = target.strip_prefix("group:").map_or(target.clone(), |group| format!("all of {group}"));
            (
                Kind::Device,
                vec![format!("{target}: {}", text("command").map_or_else(|| "command".into(), |word| wording::lower_words(&word)))],
            )
        }
        "device.list" => (Kind::Device, vec!["finds devices".into()]),
        "device.read" => (Kind::Device, with_prefix("reads ", "property").into_iter().chain(with_prefix("of ", "target")).collect()),
        "credential.issue" => {
            let kind = text("kind").unwrap_or_default();
            let kind = if kind == "qr" || kind == "pin" { kind.upper_case() } else { kind };
            (Kind::Access, vec![format!("creates a {kind} code").replace("a  code", "a pass").replace("card code", "card")])
        }
        "credential.revoke" => (Kind::Access, vec!["cancels the pass".into()]),
        "access.grant" => (
            Kind::Access,
            vec![text("area").map_or_else(|| "allows the pass to open doors".into(), |area| format!("allows the pass to open: {area}"))],
        ),
        "access.holders" => (Kind::Access, vec!["finds who has access".into()]),
        "access.findPerson" => (Kind::Access, vec!["finds a person".into()]),
        "access.lastUse" => (Kind::Access, vec!["finds when people were last admitted".into()]),
        "access.addMember" => (Kind::Access, vec!["adds a person to an access group".into()]),
        "access.removeMember" => (Kind::Access, vec!["removes a person from an access group".into()]),
        "access.revoke" => (Kind::Access, vec!["removes access rights".into()]),
        "resource.allocate" => (Kind::Resource, with_prefix("reserves one of: ", "pool").into_iter().collect()),
        "resource.release" => (Kind::Resource, with_prefix("releases: ", "pool").into_iter().collect()),
        "resource.releaseAll" => {
            let revokes = arguments.get("alsoRevokeCredentials").and_then(Value::as_bool) == Some(true);
            (Kind::Resource, vec![format!("releases all reservations{}", if revokes { " and cancels the passes" } else { "" })])
        }
        "notify.send" => {
            (Kind::Message, std::iter::once(format!("notifies {}", to())).chain(with_prefix("message: ", "template")).collect())
        }
        "notify.broadcast" => {
            (Kind::Message, with_prefix("notifies ", "audience").into_iter().chain(with_prefix("message: ", "template")).collect())
        }
        "presence.snapshot" => (
            Kind::System,
            with_prefix("lists people in ", "site").or_else(|| with_prefix("lists people in ", "zone")).into_iter().collect(),
        ),
        "sheet.appendRow" => (Kind::System, with_prefix("adds a row to ", "workbook").into_iter().collect()),
        "sheet.findRow" => (Kind::System, with_prefix("searches ", "workbook").into_iter().collect()),
        "visit.update" => (Kind::Note, with_prefix("records that the visit is ", "state").into_iter().collect()),
        "visit.open" => (Kind::Note, vec!["reads the visit".into()]),
        "visit.wait" => match arguments.get("for").and_then(Value::as_array) {
            Some(awaited) => (
                Kind::Wait,
                vec![format!("waits for: {}", awaited.iter().filter_map(Value::as_str).map(visit_event).collect::<Vec<_>>().join(" or "))],
            ),
            None => (Kind::Note, vec!["reads the visit".into()]),
        },
        "visit.record" => (Kind::Note, vec!["records the decision".into()]),
        "visit.screen" => (Kind::System, vec!["searches the watch list".into()]),
        "visit.park" => (Kind::Resource, vec!["reserves a parking space".into()]),
        "visit.pass" => (Kind::Access, vec!["issues the pass".into()]),
        "visit.notify" => (Kind::Message, with_prefix("message: ", "about").into_iter().collect()),
        "visit.invite" => (Kind::Note, vec!["invites the visitor".into()]),
        "visit.find" => (Kind::Note, vec!["finds the visit".into()]),
        "visit.findRoom" => (Kind::Note, vec!["finds the room".into()]),
        "visit.localTime" => (Kind::Note, vec!["finds the local time".into()]),
        "visit.change" => (Kind::Note, vec!["changes the visit".into()]),
        "entry.find-all" | "entry.find-one" => (Kind::Note, with_prefix("searches ", "register").into_iter().collect()),
        "entry.save-values" => (Kind::Note, vec!["saves values".into()]),
        "entry.wait-for-arrival" => (Kind::Wait, with_prefix("waits for the arrival at ", "device").into_iter().collect()),
        "entry.wait-for-measurement" => (Kind::Wait, with_prefix("measures ", "save").into_iter().collect()),
        "entry.wait-until" => (Kind::Wait, with_prefix("waits until ", "until").into_iter().collect()),
        "audit.note" => (Kind::Note, with_prefix("records: ", "text").into_iter().collect()),
        other => (Kind::System, vec![other.to_owned()]),
    }
}

/// An item of `for` in `visit.wait`.
fn visit_event(name: &str) -> &str {
    match name {
        "arrival" | "agreement" | "change" | "correction" => name,
        "host-reminder" | "pass-request" => "request to send it again",
        "end" => "end of the visit",
        "id-check" | "id-check-by-person" => "check of the document",
        _ => "the visitor",
    }
}

/// The `with` of the task's function call.
fn arguments(task: &Task) -> Option<&Value> {
    task.function.as_ref().map_or(&task.definition, |function| &function.definition).get("with")
}

/// The called system: host and path of the URL, without credentials and query.
fn http_line(http: &HttpCall) -> String {
    let verb = match &*http.method {
        "get" | "head" | "options" => "queries",
        _ => "sends to",
    };
    let address = match &http.endpoint {
        Template::Literal(Value::String(uri)) => {
            let rest = uri.split_once("://").map_or(&**uri, |(_, rest)| rest);
            rest.split(['?', '#']).next().unwrap_or_default().rsplit('@').next().unwrap_or_default().to_owned()
        }
        _ => "another system".into(),
    };
    format!("{verb} {address}")
}

fn emitted(template: &Template) -> String {
    let kind = match template {
        Template::Literal(event) => event.get("type").and_then(Value::as_str),
        Template::Object(fields) => fields.iter().find_map(|(name, value)| match value {
            Template::Literal(value) if &**name == "type" => value.as_str(),
            _ => None,
        }),
        _ => None,
    };
    kind.map_or_else(|| "an event".into(), |kind| wording::lower_words(kind.strip_prefix("spalla.").unwrap_or(kind)))
}

fn error_title(error: &ErrorSpec) -> Option<String> {
    match error.title.as_ref()? {
        Template::Literal(Value::String(title)) => Some(format!("reason: {title}")),
        _ => None,
    }
}

/// The selected events in plain words.
pub fn events(selection: &EventSelection) -> String {
    let join = |filters: &[EventFilter], separator: &str| {
        let names: Vec<String> = filters.iter().map(event).collect();
        if names.is_empty() { "any event".into() } else { names.join(separator) }
    };
    match selection {
        EventSelection::One(filter) => event(filter),
        EventSelection::All(filters) => join(filters, " and "),
        EventSelection::Any { filters, .. } => join(filters, " or "),
    }
}

fn event(filter: &EventFilter) -> String {
    let attribute = |attribute: &str| {
        filter.with.iter().find_map(|(name, value)| match value {
            AttributeMatch::Equal(value) if &**name == attribute => value.as_str(),
            _ => None,
        })
    };
    let kind = attribute("type").map_or("any event", |kind| kind.rsplit('.').next().unwrap_or(kind));
    let source = attribute("source").and_then(|source| source.rsplit('/').next()).map(|at| format!(" at {}", wording::lower_words(at)));
    format!("{}{}", wording::lower_words(kind), source.unwrap_or_default())
}

/// The label of a kind in the legend.
pub fn kind_label(kind: Kind) -> &'static str {
    match kind {
        Kind::Person => "person",
        Kind::Device => "device",
        Kind::Access => "pass",
        Kind::Resource => "resource",
        Kind::Message => "message",
        Kind::System => "other system",
        Kind::Wait => "wait",
        Kind::EventIn => "waits for an event",
        Kind::EventOut => "announces an event",
        Kind::SubFlow => "another flow",
        Kind::Note => "note",
        Kind::Stop => "error",
    }
}
