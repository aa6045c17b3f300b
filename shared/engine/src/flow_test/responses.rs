//! Configured responses to function calls: a list of rules, of which the first matching one applies.

use super::function_call::FunctionCall;
use super::template;
use crate::Outcome;
use spalla_shared::flow::Diagnostic;
use spalla_shared::json_pointer::join;
use spalla_shared::problem::Problem;
use spalla_shared::suggest;
use spalla_shared::time::parse_duration_ms;
use spalla_shared::value::Value;
use std::sync::Arc;

/// JSON Schema of one rule. Stub and scenario files contain lists of rules.
pub(in crate::flow_test) const SCHEMA: &str = include_str!("response.schema.json");

#[derive(Clone, Debug, Default)]
pub struct Responses {
    rules: Vec<Rule>,
}

/// Which calls a rule applies to, and its response.
#[derive(Clone, Debug)]
struct Rule {
    /// Name without version; `None`: any function.
    function: Option<Arc<str>>,
    /// Name or reference of the calling task; `None`: any task.
    task: Option<Arc<str>>,
    with: Value,
    outcome: RuleOutcome,
    after_ms: u64,
    /// Remaining number of uses; `None`: unlimited.
    remaining: Option<u32>,
}

#[derive(Clone, Debug)]
enum RuleOutcome {
    Response(Value),
    Error(Problem),
    Unknown(Arc<str>),
    Never,
}

/// The response to a function call.
#[derive(Clone, Debug, PartialEq)]
pub enum Response {
    After {
        millis: u64,
        outcome: Outcome,
    },
    /// No response ever arrives.
    Never,
}

impl Responses {
    /// Reads the rules at `pointer`. Errors that the schema cannot express are added to `diagnostics`.
    pub(in crate::flow_test) fn read(rules: &Value, pointer: &str, diagnostics: &mut Vec<Diagnostic>) -> Self {
        let rules = rules.as_array().unwrap_or_default().iter().enumerate();
        Self { rules: rules.filter_map(|(at, rule)| Rule::read(rule, &join(pointer, at), diagnostics)).collect() }
    }

    /// Makes every call like this one fail, whatever the other rules say.
    pub fn refuse(&mut self, call: &FunctionCall, problem: Problem) {
        let (function, task) = (Some(call.function.clone()), Some(call.task.clone()));
        self.rules
            .insert(0, Rule { function, task, with: Value::Null, outcome: RuleOutcome::Error(problem), after_ms: 0, remaining: None });
    }

    /// Whether a rule makes a call fail, or leaves it without a response.
    pub fn has_faults(&self) -> bool {
        self.rules.iter().any(|rule| !matches!(rule.outcome, RuleOutcome::Response(_)))
    }

    /// The response of the first matching rule, which counts as one use of the rule. `None`: no rule matches.
    pub fn pick(&mut self, call: &FunctionCall) -> Option<Response> {
        let rule = self.rules.iter_mut().find(|rule| rule.remaining != Some(0) && rule.matches(call))?;
        rule.remaining = rule.remaining.map(|remaining| remaining.saturating_sub(1));
        let outcome = match &rule.outcome {
            RuleOutcome::Never => return Some(Response::Never),
            RuleOutcome::Error(problem) => Outcome::Failed { problem: problem.clone() },
            RuleOutcome::Unknown(detail) => Outcome::Unknown { detail: detail.clone() },
            RuleOutcome::Response(response) => match template::fill(response, &call.with) {
                Ok(output) => Outcome::Done { output },
                Err(error) => {
                    Outcome::Failed { problem: Problem::standard("expression", 400, format!("invalid response in the stub: {error}")) }
                }
            },
        };
        Some(Response::After { millis: rule.after_ms, outcome })
    }
}

impl Rule {
    fn read(rule: &Value, pointer: &str, diagnostics: &mut Vec<Diagnostic>) -> Option<Self> {
        let text = |key: &str| rule.get(key).and_then(Value::as_str).map(Arc::from);
        template::check(rule, pointer, diagnostics);
        let outcomes: Vec<RuleOutcome> = [
            rule.get("response").map(|response| RuleOutcome::Response(response.clone())),
            rule.get("error").map(|error| RuleOutcome::Error(parse_problem(error))),
            rule.get("unknown").map(|detail| RuleOutcome::Unknown(detail.as_str().unwrap_or_default().into())),
            rule.get("never").filter(|never| never.is_truthy()).map(|_| RuleOutcome::Never),
        ]
        .into_iter()
        .flatten()
        .collect();
        let [outcome] = outcomes.try_into().ok().or_else(|| {
            let error =
                Diagnostic::error("bad-value", pointer, "a rule must have exactly one of `response`, `error`, `unknown` and `never: true`");
            diagnostics.push(error);
            None
        })?;
        if let Some(name) = rule.get("error").and_then(|error| error.as_str().or_else(|| error.get("type")?.as_str())) {
            check_error_name(name, &join(pointer, "error"), diagnostics);
        }
        let function = text("function").map(|name: Arc<str>| Arc::from(name.split(':').next().unwrap_or_default()));
        if let Some(name) = &function
            && **name != *"http"
            && spalla_shared::flow::catalog::connection_call(name).is_none()
            && let Err(unknown) = spalla_shared::flow::catalog::resolve(name)
        {
            let at = join(pointer, "function");
            diagnostics.push(Diagnostic::error("unknown-name", at, unknown.to_string()).maybe_suggest(unknown.hint()));
        }
        Some(Self {
            function,
            task: text("task"),
            with: rule.get("with").cloned().unwrap_or_default(),
            outcome,
            after_ms: duration_ms(rule, "after", pointer, diagnostics),
            remaining: rule.get("times").and_then(Value::as_i64).and_then(|times| u32::try_from(times).ok()),
        })
    }

    fn matches(&self, call: &FunctionCall) -> bool {
        self.function.as_ref().is_none_or(|function| *function == call.function)
            && self.task.as_ref().is_none_or(|task| *task == call.task || *task == call.reference)
            && (self.with.is_null() || template::matches(&self.with, &call.with))
    }
}

/// The ISO 8601 duration under `key` in milliseconds; 0 if there is none.
pub(in crate::flow_test) fn duration_ms(of: &Value, key: &str, pointer: &str, diagnostics: &mut Vec<Diagnostic>) -> u64 {
    let Some(text) = of.get(key).and_then(Value::as_str) else { return 0 };
    parse_duration_ms(text).unwrap_or_else(|| {
        diagnostics.push(
            Diagnostic::error("bad-value", join(pointer, key), format!("`{text}` is not an ISO 8601 duration")).suggest("write `PT30S`"),
        );
        0
    })
}

/// Reports a name that is similar to a standard error: it is most likely misspelled. Other names are allowed.
fn check_error_name(name: &str, pointer: &str, diagnostics: &mut Vec<Diagnostic>) {
    let known = STANDARD_ERRORS.map(|(known, _)| known);
    if !known.contains(&name)
        && let Some(near) = suggest::nearest(name, known)
    {
        let error = Diagnostic::error("unknown-name", pointer, format!("unknown error `{name}`"));
        diagnostics.push(error.suggest(format!("did you mean `{near}`?")));
    }
}

/// Standard errors with their default status.
const STANDARD_ERRORS: [(&str, i64); 8] = [
    ("configuration", 400),
    ("validation", 400),
    ("expression", 400),
    ("authentication", 401),
    ("authorization", 403),
    ("timeout", 408),
    ("communication", 503),
    ("runtime", 500),
];

/// Parses an error from a stub file or the terminal: the name of a standard error (`timeout`) or of a Spalla error (`device-offline`), or
/// an object with `type`, `status`, `title` and `detail`.
pub fn parse_problem(error: &Value) -> Problem {
    let text = |key: &str| error.get(key).and_then(Value::as_str);
    let kind = error.as_str().or_else(|| text("type")).unwrap_or("communication");
    let detail = text("detail").unwrap_or("configured by a stub");
    let status = error.get("status").and_then(Value::as_i64);
    let mut problem = match STANDARD_ERRORS.iter().find(|(name, _)| *name == kind) {
        Some((name, default)) => Problem::standard(name, status.unwrap_or(*default), detail),
        None if kind.contains(':') => {
            let title = text("title").unwrap_or(kind).into();
            Problem { kind: kind.into(), status: status.unwrap_or(500), title, detail: None, instance: None }
        }
        None => Problem::spalla(kind, status.unwrap_or(500), detail),
    };
    if let Some(title) = text("title") {
        problem.title = title.into();
    }
    if text("detail").is_some() {
        problem.detail = Some(detail.into());
    }
    problem
}
