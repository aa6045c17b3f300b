//! `try`: runs each attempt, catches its errors, and retries or gives up.

use crate::flows::interpreter::{Cursor, Interpreter, Step};
use crate::state::instance::{NextStep, TaskList, TaskProgress, TimeoutKind};
use spalla_shared::expression::Expression;
use spalla_shared::flow::catalog::connection_call;
use spalla_shared::flow::plan::{Backoff, Call, Catch, Plan, Retry, TaskKind, Try};
use spalla_shared::id::derived_u64;
use spalla_shared::problem::{Problem, SPALLA_TYPE_BASE};
use spalla_shared::value::Value;

/// Retries if the flow sets no limit: every retry is bounded.
pub const RETRY_COUNT_DEFAULT: u32 = 100;
/// Longest delay between two attempts: one day.
pub const RETRY_DELAY_MAX_MS: u64 = 86_400_000;

impl Interpreter<'_, '_> {
    /// Starts an attempt. On a retry, the task frame keeps the number of retries so far.
    pub fn start_attempt(&mut self, mut cursor: Cursor, attempt: &Try) -> Step {
        let now = self.context.now;
        let Some(frame) = cursor.top_mut() else { return cursor.internal_error("a `try` without a task frame") };
        let (task, input) = (frame.task, frame.input.clone());
        if !matches!(frame.progress, TaskProgress::Try { .. }) {
            frame.progress = TaskProgress::Try { retries: 0, first_at: now, caught: None };
        }
        if let Some(duration) = attempt.catch.retry.as_ref().and_then(|retry| retry.attempt_duration.as_ref()) {
            match self.evaluate_duration(&cursor, duration, &input) {
                Ok(millis) => self.start_timeout(&mut cursor, TimeoutKind::Attempt, millis),
                Err(problem) => return cursor.fail(problem),
            }
        }
        self.start_list(cursor, TaskList::Try(task), input)
    }

    /// Whether the `try` on top of `scope` catches `problem`: its filters match, and it can retry or has a handler. When its retries are
    /// used up and it has no handler, an enclosing `try` can catch the error.
    pub fn catches(&mut self, scope: &Cursor, problem: &Problem) -> bool {
        let plan = scope.plan.clone();
        let Some(catch) = catch_of(&plan, scope) else { return false };
        let error = problem.to_value();
        if !catch.errors.iter().all(|(attribute, expected)| attribute_equals(&error, attribute, expected)) {
            return false;
        }
        let input = scope.top().map(|frame| frame.input.clone()).unwrap_or_default();
        if !self.conditions_match(scope, catch, catch.when.as_ref(), catch.except_when.as_ref(), &input, &error) {
            return false;
        }
        match &catch.retry {
            None => true,
            Some(retry) => catch.has_handler() || self.next_delay(scope, catch, retry, &error).is_some(),
        }
    }

    /// Retries the `try` on top of `cursor`, which catches `problem`, or runs its handler.
    pub fn handle_caught(&mut self, mut cursor: Cursor, problem: &Problem, raised: bool) -> Step {
        let plan = cursor.plan.clone();
        let Some(catch) = catch_of(&plan, &cursor) else { return cursor.internal_error("the task that caught the error is not a `try`") };
        let error = problem.to_value();
        let retry_after = catch.retry.as_ref().and_then(|retry| self.next_delay(&cursor, catch, retry, &error));
        if let Some(millis) = retry_after {
            if let Some(TaskProgress::Try { retries, .. }) = cursor.top_mut().map(|frame| &mut frame.progress) {
                *retries = retries.saturating_add(1);
            }
            self.trace(&cursor, "retrying", error);
            return self.delay(cursor, millis, NextStep::Run);
        }
        if catch.retry.is_some() && !catch.has_handler() {
            // Not reached: `catches` has found a retry for the same error in the same log entry.
            return Step::Continue(cursor, NextStep::Fail { problem: Box::new(problem.clone()), raised });
        }
        let Some(frame) = cursor.top_mut() else { return cursor.internal_error("a `try` without a task frame") };
        let (task, input) = (frame.task, frame.input.clone());
        if let TaskProgress::Try { caught, .. } = &mut frame.progress {
            *caught = Some(error);
        }
        if catch.then.is_some() {
            // `progress` cannot remember this: the `after` tasks of extensions replace it.
            frame.case = Some(0);
        }
        self.start_list(cursor, TaskList::Catch(task), input)
    }

    /// Whether `when` and `exceptWhen` match. They do not if an expression fails.
    fn conditions_match(
        &mut self,
        scope: &Cursor,
        catch: &Catch,
        when: Option<&Expression>,
        except_when: Option<&Expression>,
        input: &Value,
        error: &Value,
    ) -> bool {
        let extra = [(&*catch.as_, error.clone())];
        let mut evaluate = |expression| self.evaluate_condition(scope, expression, input, &extra).ok();
        when.is_none_or(|expression| evaluate(expression) == Some(true))
            && except_when.is_none_or(|expression| evaluate(expression) == Some(false))
    }

    /// Milliseconds until the next attempt; `None` if there is none.
    fn next_delay(&mut self, scope: &Cursor, catch: &Catch, retry: &Retry, error: &Value) -> Option<u64> {
        if may_have_happened(&scope.plan, error) {
            return None;
        }
        let frame = scope.top()?;
        let TaskProgress::Try { retries, first_at, .. } = frame.progress else { return None };
        let input = frame.input.clone();
        if retries >= retry.retry_count_max.unwrap_or(RETRY_COUNT_DEFAULT) {
            return None;
        }
        if !self.conditions_match(scope, catch, retry.when.as_ref(), retry.except_when.as_ref(), &input, error) {
            return None;
        }
        let base = self.evaluate_duration(scope, &retry.delay, &input).ok()?;
        let mut millis = match retry.backoff {
            Backoff::Constant => base,
            Backoff::Linear { increment_ms } => base.saturating_add(increment_ms.saturating_mul(u64::from(retries))),
            Backoff::Exponential => base.saturating_mul(1u64.checked_shl(retries).unwrap_or(u64::MAX)),
        };
        if let Some((from, to)) = retry.jitter_ms {
            // Derived from the log entry and the token, so that it is equal on every replica and for both calls within one entry.
            let context = &self.context;
            let purpose = format!("jitter {} {retries}", scope.id);
            let random = derived_u64(&context.state.group, context.index, scope.number, &purpose);
            millis = millis.saturating_add(from.saturating_add(random % to.saturating_sub(from).saturating_add(1)));
        }
        let millis = millis.min(RETRY_DELAY_MAX_MS);
        if let Some(total) = &retry.duration_max {
            let total = self.evaluate_duration(scope, total, &input).ok()?;
            if self.context.now.plus(millis).since(first_at) > total {
                return None;
            }
        }
        Some(millis)
    }
}

/// Whether the error is the unknown outcome of an HTTP request that opens a door, or of a call of another system. A retry could do it a second
/// time. (For device commands, `function::device` refuses the repetition.)
fn may_have_happened(plan: &Plan, error: &Value) -> bool {
    let text = |key: &str| error.get(key).and_then(Value::as_str);
    let is_unknown = text("type").and_then(|kind| kind.strip_prefix(SPALLA_TYPE_BASE)) == Some("unknown-outcome");
    let is_single = |kind: &TaskKind| match kind {
        TaskKind::Call(Call::Http(http)) => http.opens,
        TaskKind::Call(Call::Function { function, .. }) => connection_call(function).is_some(),
        _ => false,
    };
    is_unknown && plan.tasks.iter().any(|task| Some(&*task.reference) == text("instance") && is_single(&task.kind))
}

fn catch_of<'a>(plan: &'a Plan, cursor: &Cursor) -> Option<&'a Catch> {
    match &plan.task(cursor.top()?.task)?.kind {
        TaskKind::Try(attempt) => Some(&attempt.catch),
        _ => None,
    }
}

/// Treats the two hosts and the two paths under which the specification publishes its error types as equal.
fn attribute_equals(error: &Value, attribute: &str, expected: &Value) -> bool {
    let Some(actual) = error.get(attribute) else { return false };
    match (attribute, actual, expected) {
        ("type", Value::String(actual), Value::String(expected)) => {
            actual == expected || standard_name(actual).is_some_and(|name| standard_name(expected) == Some(name))
        }
        _ => actual == expected,
    }
}

/// Returns `timeout` for `https://serverlessworkflow.io/spec/1.0.0/errors/timeout`.
fn standard_name(kind: &str) -> Option<&str> {
    let rest = kind.strip_prefix("https://").or_else(|| kind.strip_prefix("http://"))?;
    let rest = rest.strip_prefix("www.").unwrap_or(rest);
    let path = rest.strip_prefix("serverlessworkflow.io/").or_else(|| rest.strip_prefix("open-workflow-specification.org/"))?;
    let (_, name) = path.split_once("/errors/")?;
    Some(name.strip_prefix("types/").unwrap_or(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_uris_of_a_standard_error_type_are_equal() {
        let same = |left: &str, right: &str| attribute_equals(&Value::object([("type", Value::from(left))]), "type", &Value::from(right));
        let canonical = "https://serverlessworkflow.io/spec/1.0.0/errors/timeout";
        assert!(same(canonical, canonical));
        assert!(same(canonical, "https://serverlessworkflow.io/dsl/errors/types/timeout"));
        assert!(same(canonical, "https://open-workflow-specification.org/spec/1.0.0/errors/timeout"));
        assert!(!same(canonical, "https://serverlessworkflow.io/spec/1.0.0/errors/communication"));
        assert!(!same(canonical, "https://flow.example/spec/1.0.0/errors/timeout"));
    }
}
