//! Compiles `try`, `catch`, `retry` and `raise`.

use super::super::diagnostic::Diagnostic;
use super::super::plan::{Backoff, Catch, DurationSpec, ErrorSpec, Retry, TaskKind, Template, Try};
use super::Compiler;
use super::template::{expression_part, has_expression};
use crate::json_pointer::join;
use crate::semantics::OPEN_WORKFLOW;
use crate::suggest;
use crate::value::{Object, Value};
use std::sync::Arc;

/// Default of `delay`. A retry without a pause would be a busy loop.
pub const RETRY_DELAY_DEFAULT_MS: u64 = 1_000;
/// Number of retries if neither a count nor a duration limits them.
pub const RETRY_COUNT_DEFAULT: u32 = 10;
/// Maximum number of retries. More than this would be an endless loop in practice.
const RETRY_COUNT_MAX: i64 = 10_000;

/// Names of the error types of the specification, below `…/errors/` or `…/errors/types/`.
const STANDARD_ERRORS: [&str; 8] =
    ["configuration", "validation", "expression", "authentication", "authorization", "timeout", "communication", "runtime"];

impl Compiler {
    pub(super) fn try_catch(&mut self, task: &Object, pointer: &str) -> Option<TaskKind> {
        let body = self.task_list(task.get("try")?, &join(pointer, "try"), "`try`");
        let catch = self.required(task, "catch", pointer, "a `try`")?;
        let catch = self.catch(catch, &join(pointer, "catch"))?;
        Some(TaskKind::Try(Try { body, catch }))
    }

    fn catch(&mut self, value: &Value, pointer: &str) -> Option<Catch> {
        let fields = self.object(value, pointer, "`catch`", &["errors", "as", "when", "exceptWhen", "retry", "do", "then"])?;
        let errors = fields.get("errors").map(|errors| self.error_filter(errors, &join(pointer, "errors"))).unwrap_or_default();
        let as_ = self.variable_name(fields.get("as"), &join(pointer, "as"), "error");
        let depth = self.scope.len();
        self.scope.push(as_.clone());
        let when = fields.get("when").and_then(|when| self.expression(when, &join(pointer, "when")));
        let except_when = fields.get("exceptWhen").and_then(|when| self.expression(when, &join(pointer, "exceptWhen")));
        let retry = fields.get("retry").and_then(|retry| self.retry(retry, &join(pointer, "retry")));
        let body = fields.get("do").map(|body| self.task_list(body, &join(pointer, "do"), "`do`")).unwrap_or_default();
        self.scope.truncate(depth);
        let then = fields.get("then").map(|then| self.then(Some(then), &join(pointer, "then")));
        if then.is_some() {
            self.semantics = self.semantics.max(OPEN_WORKFLOW);
        }
        Some(Catch { errors, as_, when, except_when, retry, body, then })
    }

    fn error_filter(&mut self, value: &Value, pointer: &str) -> Vec<(Arc<str>, Value)> {
        let Some(fields) = self.object(value, pointer, "`errors`", &["with"]) else { return Vec::new() };
        let at = join(pointer, "with");
        let known = ["type", "status", "title", "detail", "details", "instance"];
        let Some(fields) = fields.get("with").and_then(|with| self.object(with, &at, "`with`", &known)) else { return Vec::new() };
        for (key, expected) in fields {
            if has_expression(expected) {
                let hint = "use `catch.when: $error.status == …`";
                self.error("bad-expression", &join(&at, key), "`errors.with` cannot contain expressions", hint);
            }
        }
        if let Some(kind) = fields.get("type").and_then(Value::as_str) {
            self.check_error_type(kind, &join(&at, "type"));
        }
        // The schema of the language calls the filter `details`, and the field of the error `detail`.
        if fields.contains_key("details") {
            self.semantics = self.semantics.max(crate::semantics::since("flow", "details"));
        }
        fields
            .iter()
            .map(|(key, expected)| (if &**key == "details" { "detail".into() } else { key.clone().into() }, expected.clone()))
            .collect()
    }

    /// Warns about a type that looks like one of the specification but is not: it would never match.
    fn check_error_type(&mut self, kind: &str, pointer: &str) {
        let hosts = ["https://serverlessworkflow.io/", "https://open-workflow-specification.org/"];
        if !hosts.iter().any(|host| kind.starts_with(host)) {
            return;
        }
        let name = kind.rsplit('/').next().unwrap_or_default();
        if !STANDARD_ERRORS.contains(&name) {
            let warning =
                Diagnostic::warning("unknown-error-type", pointer, format!("the specification does not define the error `{name}`"));
            self.diagnostics.push(warning.maybe_suggest(suggest::hint(name, STANDARD_ERRORS)));
        }
    }

    fn retry(&mut self, value: &Value, pointer: &str) -> Option<Retry> {
        if let Value::String(name) = value {
            let (definition, at) = self.definition("retries", name, pointer)?;
            return self.retry_spec(&definition, &at);
        }
        self.retry_spec(value, pointer)
    }

    pub(super) fn retry_spec(&mut self, value: &Value, pointer: &str) -> Option<Retry> {
        let keys = ["when", "exceptWhen", "delay", "backoff", "limit", "jitter"];
        let fields = self.object(value, pointer, "a retry", &keys)?;
        let when = fields.get("when").and_then(|when| self.expression(when, &join(pointer, "when")));
        let except_when = fields.get("exceptWhen").and_then(|when| self.expression(when, &join(pointer, "exceptWhen")));
        let delay = match fields.get("delay") {
            Some(delay) => self.duration(delay, &join(pointer, "delay"))?,
            None => DurationSpec::Millis(RETRY_DELAY_DEFAULT_MS),
        };
        let increment_ms = if let DurationSpec::Millis(millis) = &delay { *millis } else { RETRY_DELAY_DEFAULT_MS };
        let backoff = fields.get("backoff").and_then(|backoff| self.backoff(backoff, &join(pointer, "backoff"), increment_ms));
        let jitter_ms = fields.get("jitter").and_then(|jitter| self.jitter(jitter, &join(pointer, "jitter")));
        let mut retry = Retry {
            when,
            except_when,
            delay,
            backoff: backoff.unwrap_or_default(),
            jitter_ms,
            retry_count_max: None,
            attempt_duration: None,
            duration_max: None,
        };
        if let Some(limit) = fields.get("limit") {
            self.limit(limit, &join(pointer, "limit"), &mut retry);
        }
        if retry.retry_count_max.is_none() && retry.duration_max.is_none() {
            let message = format!("the retry has no limit and stops after {RETRY_COUNT_DEFAULT} retries");
            let warning = Diagnostic::warning("unbounded-retry", pointer, message).on_key();
            self.diagnostics.push(warning.suggest("add a limit, e.g. `limit: { attempt: { count: 5 } }`"));
            retry.retry_count_max = Some(RETRY_COUNT_DEFAULT);
        }
        Some(retry)
    }

    fn limit(&mut self, value: &Value, pointer: &str, retry: &mut Retry) {
        let Some(fields) = self.object(value, pointer, "`limit`", &["attempt", "duration"]) else { return };
        retry.duration_max = fields.get("duration").and_then(|duration| self.duration(duration, &join(pointer, "duration")));
        let at = join(pointer, "attempt");
        let Some(fields) = fields.get("attempt").and_then(|attempt| self.object(attempt, &at, "`attempt`", &["count", "duration"])) else {
            return;
        };
        retry.attempt_duration = fields.get("duration").and_then(|duration| self.duration(duration, &join(&at, "duration")));
        match fields.get("count") {
            None => {}
            Some(Value::Int(count)) if (1..=RETRY_COUNT_MAX).contains(count) => retry.retry_count_max = u32::try_from(*count).ok(),
            Some(other) => {
                let message = format!("`count` must be a whole number from 1 to {RETRY_COUNT_MAX}, not {other}");
                self.error("bad-value", &join(&at, "count"), message, "");
            }
        }
    }

    fn backoff(&mut self, value: &Value, pointer: &str, increment_ms: u64) -> Option<Backoff> {
        let fields = self.object(value, pointer, "`backoff`", &["constant", "linear", "exponential"])?;
        let mut all = fields.iter();
        let (Some((kind, details)), None) = (all.next(), all.next()) else {
            self.error_on_key(
                "bad-value",
                pointer,
                "`backoff` must contain exactly one of `constant`, `linear`, `exponential`",
                "write e.g. `backoff: { exponential: {} }`",
            );
            return None;
        };
        let at = join(pointer, kind);
        let known: &[&str] = if &**kind == "linear" { &["increment"] } else { &[] };
        let details = if details.is_null() { &Value::empty_object() } else { details };
        let details = self.object(details, &at, &format!("`{kind}`"), known)?;
        Some(match &**kind {
            "linear" => {
                let increment = details.get("increment").and_then(|increment| self.duration_ms(increment, &join(&at, "increment")));
                Backoff::Linear { increment_ms: increment.unwrap_or(increment_ms) }
            }
            "exponential" => Backoff::Exponential,
            _ => Backoff::Constant,
        })
    }

    fn jitter(&mut self, value: &Value, pointer: &str) -> Option<(u64, u64)> {
        let fields = self.object(value, pointer, "`jitter`", &["from", "to"])?;
        let from = fields.get("from").map_or(Some(0), |from| self.duration_ms(from, &join(pointer, "from")))?;
        let to = self.required(fields, "to", pointer, "`jitter`").and_then(|to| self.duration_ms(to, &join(pointer, "to")))?;
        if from > to {
            self.error("bad-value", pointer, "`jitter.from` is longer than `jitter.to`", "swap them");
        }
        Some((from, to))
    }

    pub(super) fn raise(&mut self, task: &Object, pointer: &str) -> Option<TaskKind> {
        let at = join(pointer, "raise");
        let fields = self.object(task.get("raise")?, &at, "`raise`", &["error"])?;
        let error = self.required(fields, "error", &at, "`raise`")?;
        let at = join(&at, "error");
        if let Value::String(name) = error {
            let (definition, at) = self.definition("errors", name, &at)?;
            return self.error_spec(&definition, &at).map(TaskKind::Raise);
        }
        self.error_spec(error, &at).map(TaskKind::Raise)
    }

    pub(super) fn error_spec(&mut self, value: &Value, pointer: &str) -> Option<ErrorSpec> {
        let fields = self.object(value, pointer, "an error", &["type", "status", "title", "detail", "instance"])?;
        let kind = self.required(fields, "type", pointer, "an error");
        let status = self.required(fields, "status", pointer, "an error");
        if let Some(status) = status {
            let at = join(pointer, "status");
            let fits = match status {
                Value::Int(status) => (100..=599).contains(status),
                Value::String(text) => expression_part(text).is_some(),
                _ => false,
            };
            if !fits {
                self.error("bad-value", &at, format!("`status` must be a number from 100 to 599, not {status}"), "");
            }
        }
        if let Some(kind) = kind
            && let Some(text) = self.text(kind, &join(pointer, "type"), "`type`")
        {
            self.check_error_type(&text, &join(pointer, "type"));
        }
        let mut part = |value: &Value, key: &str| self.template(value, &join(pointer, key));
        let kind: Option<Template> = kind.map(|kind| part(kind, "type"));
        let status = status.map(|status| part(status, "status"));
        let title = fields.get("title").map(|title| part(title, "title"));
        let detail = fields.get("detail").map(|detail| part(detail, "detail"));
        let instance = fields.get("instance").map(|instance| part(instance, "instance"));
        Some(ErrorSpec { kind: kind?, status: status?, title, detail, instance })
    }
}
