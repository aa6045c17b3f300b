//! Evaluates expressions and templates with the runtime arguments of the current task, within the budget of the log entry.

use super::{Cursor, Interpreter, PAYLOAD_SIZE_MAX, VALUE_SIZE_MAX};
use crate::core::{data_depth, local_time};
use crate::legacy::Rules;
use crate::state::State;
use crate::state::instance::{Frame, TaskProgress, Token};
use spalla_shared::event::{Event, OwnEvent};
use spalla_shared::expression::Expression;
use spalla_shared::flow::plan::{DurationSpec, FlowKey, Plan, Schema, TaskKind, Template};
use spalla_shared::id::InstanceId;
use spalla_shared::problem::Problem;
use spalla_shared::time::{Timestamp, parse_duration_ms};
use spalla_shared::value::{Object, Value};
use std::sync::Arc;

/// Longest wait or timeout: 100 years. Keeps timestamps within the range of dates.
const DURATION_MAX_MS: u64 = 100 * 366 * 86_400_000;

/// Name of the extra variable that holds the task's raw output. Expressions cannot refer to it, but see it as `$task.output`.
pub const RAW_OUTPUT: &str = "task.output";

impl Interpreter<'_, '_> {
    /// Evaluates an expression in the scope of a token. `extra` variables take precedence.
    pub fn evaluate(&mut self, cursor: &Cursor, expression: &Expression, input: &Value, extra: &[(&str, Value)]) -> Result<Value, Problem> {
        let names = expression.variables();
        let values = if names.is_empty() {
            Vec::new()
        } else {
            let raw_output = extra.iter().find(|(name, _)| *name == RAW_OUTPUT).map(|(_, value)| value);
            let scope = Scope { state: self.context.state, id: &cursor.id, token: &cursor.token, plan: &cursor.plan, raw_output };
            names.iter().filter_map(|name| Some((&**name, lookup(extra, name).or_else(|| scope.variable(name))?))).collect()
        };
        self.budget.evaluate(expression, input, &values)
    }

    pub fn evaluate_condition(
        &mut self,
        cursor: &Cursor,
        expression: &Expression,
        input: &Value,
        extra: &[(&str, Value)],
    ) -> Result<bool, Problem> {
        let value = self.evaluate(cursor, expression, input, extra)?;
        // Several outputs become a list, which jq counts as true even if each of them is false.
        if cursor.plan.dsl.collects_outputs() && value.as_array().is_some() {
            let source: String = expression.source().chars().take(200).collect();
            let detail = format!("the condition `{source}` returns a list or several values; use `any`, `all` or `length > 0`");
            return Err(Problem::standard("expression", 400, detail));
        }
        Ok(value.is_truthy())
    }

    /// Evaluates the expressions in a template. The recursion is bounded by the nesting depth of the document.
    pub fn evaluate_template(
        &mut self,
        cursor: &Cursor,
        template: &Template,
        input: &Value,
        extra: &[(&str, Value)],
    ) -> Result<Value, Problem> {
        Ok(match template {
            Template::Literal(value) => value.clone(),
            Template::Expression(expression) => self.evaluate(cursor, expression, input, extra)?,
            Template::Array(items) => {
                Value::array(items.iter().map(|item| self.evaluate_template(cursor, item, input, extra)).collect::<Result<_, _>>()?)
            }
            Template::Object(fields) => {
                let mut filled = Object::with_capacity(fields.len());
                for (key, field) in fields {
                    filled.insert(key.clone().into(), self.evaluate_template(cursor, field, input, extra)?);
                }
                Value::Object(Arc::new(filled))
            }
        })
    }

    /// [`Self::evaluate_template`] for arguments: rejects a result larger than [`PAYLOAD_SIZE_MAX`].
    pub fn evaluate_arguments(&mut self, cursor: &Cursor, template: &Template, input: &Value) -> Result<Value, Problem> {
        let value = self.evaluate_template(cursor, template, input, &[])?;
        check_size(self.context.state.rules(), &value, PAYLOAD_SIZE_MAX, "arguments")?;
        Ok(value)
    }

    /// Evaluates a duration. Returns milliseconds.
    pub fn evaluate_duration(&mut self, cursor: &Cursor, duration: &DurationSpec, input: &Value) -> Result<u64, Problem> {
        let millis = match duration {
            DurationSpec::Millis(millis) => *millis,
            DurationSpec::Expression(expression) => {
                let value = self.evaluate(cursor, expression, input, &[])?;
                value.as_str().and_then(parse_duration_ms).ok_or_else(|| {
                    Problem::standard("expression", 400, format!("`{}` is not an ISO 8601 duration, such as PT5M", preview(&value)))
                })?
            }
        };
        if millis > DURATION_MAX_MS {
            return Err(Problem::standard("validation", 400, "the duration is too long: at most 100 years are allowed"));
        }
        Ok(millis)
    }
}

/// The beginning of a value as JSON, for messages.
pub(super) fn preview(value: &Value) -> String {
    value.to_json().chars().take(80).collect()
}

/// Fails if the value is larger than `size_max` bytes, or nested too deeply. `what` names the value in the error.
pub fn check_size(rules: Rules, value: &Value, size_max: usize, what: &str) -> Result<(), Problem> {
    data_depth::check(rules, value, what).map_err(|detail| Problem::standard("validation", 400, detail))?;
    let size = value.size();
    if size > size_max {
        return Err(Problem::standard("validation", 400, format!("{what} too large: {size} bytes, at most {size_max} are allowed")));
    }
    Ok(())
}

/// Checks the size of a task's data, and its schema if there is one.
pub(super) fn check_value(rules: Rules, value: &Value, schema: Option<&Schema>, what: &str) -> Result<(), Problem> {
    check_size(rules, value, VALUE_SIZE_MAX, what)?;
    let Some(schema) = schema else { return Ok(()) };
    spalla_shared::schema::validate(schema, value).map_err(|violations| {
        let first = violations.first().map(|found| format!("{}: {}", found.pointer, found.message)).unwrap_or_default();
        Problem::standard("validation", 400, format!("{what}{first}"))
    })
}

fn lookup(variables: &[(&str, Value)], name: &str) -> Option<Value> {
    variables.iter().find(|(known, _)| *known == name).map(|(_, value)| value.clone())
}

/// The position of an expression: determines the values of its variables.
struct Scope<'a> {
    state: &'a State,
    id: &'a InstanceId,
    token: &'a Token,
    plan: &'a Plan,
    /// Raw output of the current task, once it has one.
    raw_output: Option<&'a Value>,
}

impl Scope<'_> {
    fn variable(&self, name: &str) -> Option<Value> {
        if let Some(value) = self.local(name) {
            return Some(value);
        }
        let instance = self.state.instances.get(self.id)?;
        Some(match name {
            "context" => instance.context.clone(),
            "input" => self.token.top_task().map_or_else(|| instance.input.clone(), |frame| frame.input.clone()),
            "task" => self.task().unwrap_or_default(),
            "workflow" => {
                let raw = instance.raw_input.as_ref().unwrap_or(&instance.input);
                workflow(self.state, &instance.flow, self.id, raw, instance.started_at)
            }
            "runtime" => runtime(self.state.semantics),
            // The names of secrets, not their values. A gateway inserts the value when it sends a request.
            "secrets" => Value::object(self.plan.secrets.iter().map(|name| (name, Value::from(format!("secret:{name}"))))),
            "authorization" => self.token.top_task().and_then(|frame| frame.authorization.as_deref().cloned()).unwrap_or_default(),
            "output" => Value::Null,
            "entry" => self.state.entries.by_id.get(self.id)?.values.clone(),
            "local" => local_time::local(self.state, self.plan, instance.site.as_ref()),
            "sites" => local_time::sites(self.state),
            _ if self.plan.uses_settings => {
                self.state.building_variable(name, &instance.flow, self.state.site_of_instance(self.id).as_ref())?
            }
            _ => return None,
        })
    }

    fn task(&self) -> Option<Value> {
        let frame = self.token.top_task()?;
        let definition = self.plan.task(frame.task)?.definition.clone();
        let mut fields = vec![
            ("name", Value::String(frame.name.clone())),
            ("reference", Value::String(frame.reference.clone())),
            ("definition", definition),
            ("input", frame.raw_input.clone()),
            ("startedAt", timestamp_value(self.state.time_of_day_at(frame.started_at))),
        ];
        fields.extend(self.raw_output.map(|output| ("output", output.clone())));
        Some(Value::object(fields))
    }

    /// Variables that `for`, `catch` and `foreach` define, innermost first. Branches also see those around their fork.
    fn local(&self, name: &str) -> Option<Value> {
        let tokens = &self.state.instances.get(self.id)?.tokens;
        let mut token = self.token;
        loop {
            // A task's variables are visible to the tasks that run inside it: the frames above.
            for frame in token.frames.iter().rev() {
                if let Frame::Task(frame) = frame
                    && let Some(value) = self.frame_variable(frame.task, &frame.progress, name)
                {
                    return Some(value);
                }
            }
            token = tokens.get(&token.parent?.token)?;
        }
    }

    fn frame_variable(&self, task: u32, progress: &TaskProgress, name: &str) -> Option<Value> {
        match (&self.plan.task(task)?.kind, progress) {
            (TaskKind::For(each), TaskProgress::For { items, index }) if *each.each == *name => items.get(*index as usize).cloned(),
            (TaskKind::For(each), TaskProgress::For { index, .. }) if *each.at == *name => Some(Value::from(*index)),
            (TaskKind::Try(attempt), TaskProgress::Try { caught: Some(error), .. }) if *attempt.catch.as_ == *name => Some(error.clone()),
            (TaskKind::Listen(listen), TaskProgress::Listen(listening)) => match &listen.foreach {
                Some(each) if *each.item == *name => Some(listening.current.clone()),
                Some(each) if *each.at == *name => Some(Value::from(listening.index)),
                _ => None,
            },
            _ => None,
        }
    }
}

/// The value of `$workflow`. `input`: the input before `input.from`.
pub fn workflow(state: &State, flow: &FlowKey, id: &InstanceId, input: &Value, started_at: Timestamp) -> Value {
    Value::object([
        ("id", Value::from(id.as_str())),
        ("definition", state.flows.get(flow).map(|flow| flow.document.clone()).unwrap_or_default()),
        ("input", input.clone()),
        ("startedAt", timestamp_value(state.time_of_day_at(started_at))),
    ])
}

/// An event as flows see it. They know only times of day, because they compute the validity of passes from them.
pub(super) fn event_value(state: &State, event: &Event) -> Value {
    if state.civil_clock.lead_ms == 0 {
        return event.to_value();
    }
    let mut shown = Event { time: state.date_of_event(event.time), ..event.clone() };
    if matches!(event.own_kind(), Some(OwnEvent::RollCallMarked | OwnEvent::RollCallFinished))
        && let Some(at) = event.data.get("atMs").and_then(Value::as_i64)
        && let Some(mut fields) = event.data.as_object().cloned()
    {
        fields.insert("atMs".into(), Value::Int(state.time_of_day_at(Timestamp(at)).millis()));
        shown.data = Value::Object(Arc::new(fields));
    }
    shown.to_value()
}

/// The value of `$runtime`. Its version is the semantics version, because replicas can run different builds.
pub fn runtime(semantics: u32) -> Value {
    Value::object([
        ("name", Value::from("spalla")),
        ("version", Value::from(format!("semantics-{semantics}"))),
        ("metadata", Value::empty_object()),
    ])
}

/// A timestamp in the form that the specification defines for expressions.
fn timestamp_value(at: Timestamp) -> Value {
    Value::object([
        ("iso8601", Value::from(at.to_rfc3339())),
        ("epoch", Value::object([("seconds", Value::Int(at.millis().div_euclid(1000))), ("milliseconds", Value::Int(at.millis()))])),
    ])
}
