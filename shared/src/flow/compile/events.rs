//! Compiles `listen`, `emit` and the event filters of `schedule.on`.

use super::super::diagnostic::Diagnostic;
use super::super::dsl::{LIFECYCLE_PREFIX, is_renamed_lifecycle_type};
use super::super::plan::{
    AttributeMatch, Correlation, EventFilter, EventSelection, ForEach, Listen, ListenRead, OutputSpec, ReadingChange, TaskKind, Template,
    Until,
};
use super::Compiler;
use super::template::{expression_part, has_expression};
use crate::event::{CHANGED, Event};
use crate::expression::Expression;
use crate::json_pointer::join;
use crate::suggest::nearest;
use crate::value::{Object, Value};
use std::sync::Arc;

const ATTRIBUTES: [&str; 9] = ["id", "source", "type", "time", "subject", "data", "datacontenttype", "dataschema", "specversion"];
/// Maximum number of filters of one task: every event is matched against each of them.
const FILTER_COUNT_MAX: usize = 64;

/// For a change of a reading: how long the new state must last.
const LASTED: &str = "lasted";

/// Whether a filter with these attributes waits for the change of a reading.
fn is_change(with: &Value) -> bool {
    with.get("type").and_then(Value::as_str).is_some_and(|kind| kind.starts_with(CHANGED))
}

/// Where an event selection is used.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Consumer {
    Task,
    /// `schedule.on`: no instance exists yet, so filters cannot use its variables.
    Schedule,
    /// `until`: cannot contain another `until`.
    Until,
}

impl Compiler {
    pub(super) fn listen(&mut self, task: &Object, pointer: &str) -> Option<TaskKind> {
        let at = join(pointer, "listen");
        let fields = self.object(task.get("listen")?, &at, "`listen`", &["to", "read"])?;
        let read = fields.get("read").map_or(ListenRead::Data, |read| self.event_part(read, &join(&at, "read")));
        let to = self.required(fields, "to", &at, "`listen`").and_then(|to| self.consume(to, &join(&at, "to"), Consumer::Task));
        let foreach = task.get("foreach").and_then(|foreach| self.foreach(foreach, &join(pointer, "foreach")));
        Some(TaskKind::Listen(Listen { to: to?, read, foreach }))
    }

    /// The value of `read`.
    pub(super) fn event_part(&mut self, value: &Value, pointer: &str) -> ListenRead {
        match self.one_of(value, pointer, "`read`", &["data", "envelope", "raw"]) {
            Some("envelope") => ListenRead::Envelope,
            Some("raw") => ListenRead::Raw,
            _ => ListenRead::Data,
        }
    }

    fn foreach(&mut self, value: &Value, pointer: &str) -> Option<ForEach> {
        let fields = self.object(value, pointer, "`foreach`", &["item", "at", "do", "output", "export"])?;
        let item = self.variable_name(fields.get("item"), &join(pointer, "item"), "item");
        let at = self.variable_name(fields.get("at"), &join(pointer, "at"), "index");
        let depth = self.scope.len();
        self.scope.extend([item.clone(), at.clone()]);
        let body = fields.get("do").map(|body| self.task_list(body, &join(pointer, "do"), "`do`")).unwrap_or_default();
        let output: OutputSpec = self.output_spec(fields, pointer);
        let export = self.export_spec(fields, pointer);
        self.scope.truncate(depth);
        Some(ForEach { item, at, body, output, export })
    }

    /// `one`, `any` or `all`.
    pub(super) fn consume(&mut self, value: &Value, pointer: &str, consumer: Consumer) -> Option<EventSelection> {
        let keys: &[&str] = if consumer == Consumer::Task { &["one", "any", "all", "until"] } else { &["one", "any", "all"] };
        let fields = self.object(value, pointer, "an event selection", keys)?;
        let until = fields.get("until").filter(|_| consumer == Consumer::Task);
        let modes: Vec<&str> = ["one", "any", "all"].into_iter().filter(|mode| fields.contains_key(mode)).collect();
        if until.is_some() && modes != ["any"] {
            self.error_on_key("bad-value", &join(pointer, "until"), "`until` can be used with `any` only", "");
        }
        match (modes.as_slice(), fields.values().next()) {
            (["one"], _) => {
                let filter = self.filter(fields.get("one")?, &join(pointer, "one"), consumer)?;
                Some(EventSelection::One(filter))
            }
            (["all"], _) => {
                let all = self.non_empty_list(fields.get("all")?, &join(pointer, "all"), "`all`")?;
                Some(EventSelection::All(self.filters(all, &join(pointer, "all"), consumer)))
            }
            (["any"], _) => {
                let at = join(pointer, "any");
                let filters = match fields.get("any")? {
                    Value::Array(items) => self.filters(items, &at, consumer),
                    other => {
                        self.error(
                            "bad-type",
                            &at,
                            format!("`any` must be a list, not {}", other.type_name()),
                            "begin each item with `- `",
                        );
                        return None;
                    }
                };
                if filters.is_empty() {
                    let warning = Diagnostic::warning("filter-too-broad", at, "an empty `any` matches every event of the mesh");
                    self.diagnostics.push(warning.suggest("add a filter with a `type`").on_key());
                }
                let until = until.and_then(|until| self.until(until, &join(pointer, "until")));
                Some(EventSelection::Any { filters, until })
            }
            _ => {
                self.error_on_key("missing-key", pointer, "exactly one of `one`, `any`, `all` is required", "");
                None
            }
        }
    }

    fn until(&mut self, value: &Value, pointer: &str) -> Option<Until> {
        match value {
            Value::Object(_) => Some(Until::Event(Box::new(self.consume(value, pointer, Consumer::Until)?))),
            _ => self.expression(value, pointer).map(Until::Condition),
        }
    }

    fn filters(&mut self, items: &[Value], pointer: &str, consumer: Consumer) -> Vec<EventFilter> {
        if items.len() > FILTER_COUNT_MAX {
            self.error(
                "too-large",
                pointer,
                format!("more than {FILTER_COUNT_MAX} filters"),
                "combine several filters in one `type` or `data` expression",
            );
            return Vec::new();
        }
        items.iter().enumerate().filter_map(|(index, item)| self.filter(item, &join(pointer, index), consumer)).collect()
    }

    fn filter(&mut self, value: &Value, pointer: &str, consumer: Consumer) -> Option<EventFilter> {
        let fields = self.object(value, pointer, "an event filter", &["with", "correlate"])?;
        let (given, with_at) = (self.required(fields, "with", pointer, "an event filter"), join(pointer, "with"));
        let with = given.map(|with| self.attributes(with, &with_at, consumer)).unwrap_or_default();
        let change = given.and_then(|given| self.reading_change(given, &with, &with_at));
        let correlate = fields.get("correlate").map(|value| self.correlate(value, &join(pointer, "correlate"))).unwrap_or_default();
        Some(EventFilter { with, correlate, change })
    }

    /// The change that a filter of the type `spalla.changed.<property>` waits for. `with`: the compiled attributes.
    fn reading_change(&mut self, given: &Value, with: &[(Arc<str>, AttributeMatch)], pointer: &str) -> Option<ReadingChange> {
        if !is_change(given) {
            return None;
        }
        let condition = match with.iter().find(|(name, _)| &**name == "data").map(|(_, expected)| expected) {
            None => String::new(),
            Some(AttributeMatch::Expression { expression, uses_instance: false }) => expression.source().to_owned(),
            // The same text is another condition in a flow with other settings.
            Some(AttributeMatch::OfBuilding { expression, flow }) => format!("{}: {}", flow.full_name(), expression.source()),
            Some(_) => {
                let message = "the condition of a change must be an expression on the reading, without variables other than `$settings`";
                self.error("bad-expression", &join(pointer, "data"), message, "e.g. '${ .value == true }'");
                return None;
            }
        };
        let lasted_ms = given.get(LASTED).and_then(|lasted| self.duration_ms(lasted, &join(pointer, LASTED)));
        Some(ReadingChange { condition: condition.into(), lasted_ms })
    }

    fn attributes(&mut self, value: &Value, pointer: &str, consumer: Consumer) -> Vec<(Arc<str>, AttributeMatch)> {
        let Some(fields) = value.as_object() else {
            self.error(
                "bad-type",
                pointer,
                format!("`with` must map event attributes to values, not {}", value.type_name()),
                "e.g. `type: spalla.device.passed`",
            );
            return Vec::new();
        };
        if !fields.contains_key("type") && fields.get(Event::ALARM) != Some(&Value::Bool(true)) {
            let warning =
                Diagnostic::warning("filter-too-broad", pointer, "the filter has no `type`, so every event of the mesh is evaluated");
            let misspelled = fields.keys().find(|name| nearest(name, ["type"]).is_some());
            let hint = misspelled.map_or_else(|| "add `type: …`".into(), |name| format!("did you mean `type` instead of `{name}`?"));
            self.diagnostics.push(warning.suggest(hint).on_key());
        }
        let mut all = Vec::new();
        for (name, expected) in fields {
            if &**name == LASTED && is_change(value) {
                continue;
            }
            let at = join(pointer, name);
            self.check_attribute_name(name, &at);
            // The condition of a change is evaluated for each reading, whether or not an instance waits for it.
            let has_instance = consumer != Consumer::Schedule && !(&**name == "data" && is_change(value));
            let Some(mut expected) = self.attribute(expected, &at, consumer, has_instance) else { continue };
            if &**name == "type"
                && let AttributeMatch::Equal(Value::String(kind)) = &mut expected
            {
                self.translate_lifecycle_type(kind, &at);
            }
            all.push((name.clone().into(), expected));
        }
        all
    }

    /// Lifecycle events have two names in the specification, and are sent with the older one.
    fn translate_lifecycle_type(&mut self, kind: &mut Arc<str>, pointer: &str) {
        if let Some(sent) = self.dsl.sent_lifecycle_type(kind) {
            *kind = sent.into();
        } else if is_renamed_lifecycle_type(kind) {
            let warning = Diagnostic::warning("renamed-type", pointer, "before version 1.0.4, this type matches no lifecycle event");
            self.diagnostics.push(warning.suggest(format!("write `dsl: '1.1.0'`, or begin the type with `{LIFECYCLE_PREFIX}`")));
        }
    }

    fn check_attribute_name(&mut self, name: &str, pointer: &str) {
        if ATTRIBUTES.contains(&name) || (!name.is_empty() && name.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit())) {
            return;
        }
        let hint = nearest(name, ATTRIBUTES);
        let hint = hint.map_or_else(
            || "names of extension attributes have lower-case letters and digits only".into(),
            |near| format!("did you mean `{near}`?"),
        );
        self.error_on_key("unknown-key", pointer, format!("`{name}` is not an attribute of an event"), hint);
    }

    fn attribute(&mut self, expected: &Value, pointer: &str, consumer: Consumer, has_instance: bool) -> Option<AttributeMatch> {
        let Some((_, source)) = expected.as_str().and_then(expression_part) else {
            if has_expression(expected) {
                let hint = "write one expression, e.g. '${ .visitId == $context.visit.id }'";
                self.error("bad-expression", pointer, "a filter cannot contain expressions inside data", hint);
                return None;
            }
            return Some(AttributeMatch::Equal(expected.clone()));
        };
        // `${ "constant" }` is the constant to compare with, not a condition that is always true.
        if let Ok(constant) = Value::from_json(source)
            && constant.as_bool().is_none()
        {
            return Some(AttributeMatch::Equal(constant));
        }
        let expression = self.expression(expected, pointer)?;
        let uses_instance = !expression.variables().is_empty();
        if uses_instance && !has_instance && expression.variables().iter().all(|name| self.is_building_variable(name)) {
            return Some(AttributeMatch::OfBuilding { expression, flow: self.key.clone()? });
        }
        if uses_instance && consumer == Consumer::Schedule {
            let message = "a schedule cannot use variables other than `$settings` and `$site`, because no instance exists yet";
            self.error("bad-expression", pointer, message, "compare values of the event only");
        }
        Some(AttributeMatch::Expression { expression, uses_instance })
    }

    fn correlate(&mut self, value: &Value, pointer: &str) -> Vec<Correlation> {
        let Some(fields) = value.as_object() else {
            self.error("bad-type", pointer, "`correlate` must map keys to `{ from, expect }`", "");
            return Vec::new();
        };
        let mut all = Vec::new();
        for (key, definition) in fields {
            let at = join(pointer, key);
            let Some(fields) = self.object(definition, &at, "a correlation", &["from", "expect"]) else { continue };
            let from = self.required(fields, "from", &at, "a correlation").and_then(|from| self.expression(from, &join(&at, "from")));
            let expect = fields.get("expect").and_then(|expect| self.expected_value(expect, &join(&at, "expect")));
            all.extend(from.map(|from| Correlation { key: key.clone().into(), from, expect }));
        }
        all
    }

    /// A constant or an expression. Text without `${ }` is an expression only if it starts with one of `. $ " ( [ {`.
    fn expected_value(&mut self, value: &Value, pointer: &str) -> Option<Expression> {
        match value {
            Value::String(text) if !has_expression(value) && !text.trim_start().starts_with(['.', '$', '"', '(', '[', '{']) => {
                let source = value.to_json();
                self.parse(&source, 0, &source, pointer)
            }
            _ => self.expression(value, pointer),
        }
    }

    pub(super) fn emit(&mut self, task: &Object, pointer: &str) -> Option<TaskKind> {
        let at = join(pointer, "emit");
        let fields = self.object(task.get("emit")?, &at, "`emit`", &["event"])?;
        let event_at = join(&at, "event");
        let event = self.required(fields, "event", &at, "`emit`")?;
        let fields = self.object(event, &event_at, "`event`", &["with"])?;
        let with_at = join(&event_at, "with");
        let with = self.required(fields, "with", &event_at, "`event`")?;
        let Some(attributes) = with.as_object() else {
            self.error("bad-type", &with_at, format!("`with` must map event attributes to values, not {}", with.type_name()), "");
            return None;
        };
        self.required(attributes, "type", &with_at, "the event");
        for name in attributes.keys() {
            self.check_attribute_name(name, &join(&with_at, name));
        }
        let template: Template = self.template(with, &with_at);
        Some(TaskKind::Emit(template))
    }
}
