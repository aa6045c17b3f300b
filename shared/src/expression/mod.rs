//! A deterministic jq interpreter with a budget.
//!
//! ```text
//! source --parse--> syntax tree with resolved names --eval, metered--> values
//! ```
//!
//! It never reads a clock, the environment or a file, and never exceeds its [`Budget`]. Results, errors and charges are the
//! same on every machine; they are part of the semantics version.
//!
//! Intended differences from jq: integers are exact within 64 bits, and all numbers are finite; objects are ordered by key;
//! regular expressions are those of the `regex` crate with ASCII classes; `recurse`, `while` and `until` collect the
//! outputs of one step before they continue; `fromdate` accepts any RFC 3339 time.
//!
//! Evaluation nests up to [`fuel::DEPTH_LIMIT`] levels, which needs up to 8 MiB of stack in a debug build: evaluate on a thread
//! with 16 MiB. Parsing needs less than 1 MiB.

mod builtins;
mod environment;
mod eval;
mod fuel;
mod item;
mod math;
mod parse;
mod path;
mod prelude;
mod sort;
mod syntax;
#[cfg(test)]
mod tests;

use crate::value::{DEPTH_MAX, Value};
use fuel::{Machine, Stop};
use std::fmt;
use std::sync::Arc;

/// Longest source in bytes. Longer expressions are programs and belong in a function of the host.
pub const SOURCE_MAX: usize = 4096;
/// Bytes of the definitions that several expressions share.
const FUNCTIONS_MAX: usize = 16 * 1024;

/// A parsed expression. Cheap to clone. Two expressions are equal if their sources are.
#[derive(Clone, crate::SendSync)]
pub struct Expression {
    inner: Arc<Inner>,
    /// See [`Expression::collecting_outputs`].
    collects_outputs: bool,
}

struct Inner {
    source: Box<str>,
    term: syntax::Term,
    free: Arc<[String]>,
    semantics: u32,
}

/// Why and where the source is not a valid expression. Line and column count from 1 within the expression.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message} (line {line}, column {column})")]
pub struct SyntaxError {
    pub message: String,
    pub line: u32,
    pub column: u32,
}

#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub enum EvalError {
    /// An error raised by jq code, which `try` can catch. The value is the argument of `error(value)`, or a message.
    #[error("{}", .0.as_str().map_or_else(|| .0.to_json(), str::to_owned))]
    Raised(Value),
    /// The budget is exhausted. jq code cannot catch this.
    #[error("expression is out of budget: {0}")]
    Budget(&'static str),
}

/// What evaluations may consume. It is counted instead of timed, so that it is the same on every replica and build.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Budget {
    pub steps: u64,
    pub bytes: u64,
}

impl Budget {
    /// Typical expressions take a few dozen steps. This many take milliseconds.
    pub const STEPS_PER_EVALUATION: u64 = 100_000;
    /// Total allocation, not the peak. A context of 256 KiB can be copied 32 times.
    pub const BYTES_PER_EVALUATION: u64 = 8 * 1024 * 1024;
    /// One log entry evaluates many expressions. Together they may block a replica for a few tens of milliseconds.
    pub const STEPS_PER_ENTRY: u64 = 10 * Self::STEPS_PER_EVALUATION;
    pub const BYTES_PER_ENTRY: u64 = 8 * Self::BYTES_PER_EVALUATION;

    pub const fn per_evaluation() -> Self {
        Self { steps: Self::STEPS_PER_EVALUATION, bytes: Self::BYTES_PER_EVALUATION }
    }

    /// Budget for all evaluations of one log entry. Each of them is additionally limited by [`Budget::per_evaluation`].
    pub const fn per_entry() -> Self {
        Self { steps: Self::STEPS_PER_ENTRY, bytes: Self::BYTES_PER_ENTRY }
    }
}

impl Default for Budget {
    fn default() -> Self {
        Self::per_evaluation()
    }
}

/// Variables by name, without `$`. Variables that the expression does not use cost nothing.
pub type Variables<'a> = [(&'a str, Value)];

/// All functions that an expression can call, as `name/arity`.
pub fn builtin_names() -> std::collections::BTreeSet<String> {
    let prelude = prelude::prelude().names().iter().map(|(name, arity)| (name.as_str(), *arity));
    let public = builtins::names().chain(prelude).filter(|(name, _)| !name.starts_with('_'));
    public.map(|(name, arity)| format!("{name}/{arity}")).collect()
}

impl Expression {
    /// Parses an expression and checks its functions, labels, size and nesting.
    pub fn parse(source: &str) -> Result<Self, SyntaxError> {
        Self::parse_after("", source)
    }

    /// Parses `source`, which can call the definitions in `functions`.
    pub fn parse_after(functions: &str, source: &str) -> Result<Self, SyntaxError> {
        if source.len() > SOURCE_MAX {
            return Err(SyntaxError { message: format!("the expression is longer than {SOURCE_MAX} bytes"), line: 1, column: 1 });
        }
        if functions.len() > FUNCTIONS_MAX {
            return Err(SyntaxError { message: format!("the functions are longer than {FUNCTIONS_MAX} bytes"), line: 1, column: 1 });
        }
        let joined = (!functions.is_empty()).then(|| format!("{functions}\n{source}"));
        let source = joined.as_deref().unwrap_or(source);
        let parsed = parse::parse_expression(source, prelude::prelude().names())?;
        let inner = Inner { source: source.into(), term: parsed.term, free: parsed.free.into(), semantics: parsed.semantics };
        Ok(Self { inner: Arc::new(inner), collects_outputs: false })
    }

    /// Lets [`eval`](Self::eval) run to the end, and return several outputs as a list.
    #[must_use]
    pub fn collecting_outputs(self) -> Self {
        Self { collects_outputs: true, ..self }
    }

    /// The [`semantics`](Self::semantics) of `text`, or `None` if it is no expression. For ordinary words, this is much faster than the
    /// error of [`parse`](Self::parse).
    pub fn semantics_of(text: &str) -> Option<u32> {
        (text.len() <= SOURCE_MAX).then(|| parse::probe_semantics(text, prelude::prelude().names()))?
    }

    pub fn source(&self) -> &str {
        &self.inner.source
    }

    /// The highest semantics version that one of its builtins needs.
    pub fn semantics(&self) -> u32 {
        self.inner.semantics
    }

    /// Names of the free variables without `$`, sorted.
    pub fn variables(&self) -> &[String] {
        &self.inner.free
    }

    /// Whether the result certainly depends only on variables, not on `.`.
    pub fn ignores_input(&self) -> bool {
        self.inner.term.ignores_input()
    }

    /// Whether `=` stands where a condition has `==`. Its result is the changed input, which counts as true.
    pub fn tests_an_assignment(&self) -> bool {
        fn check(term: &syntax::Term) -> bool {
            match &term.kind {
                syntax::Kind::Assign(syntax::Assignment::Set, _) => true,
                syntax::Kind::And(pair) | syntax::Kind::Or(pair) | syntax::Kind::Alternative(pair) => check(&pair.0) || check(&pair.1),
                syntax::Kind::Pipe(stages) => stages.last().is_some_and(check),
                syntax::Kind::If(branches, _) => branches.iter().any(|(condition, _)| check(condition)),
                _ => false,
            }
        }
        check(&self.inner.term)
    }

    /// Returns all outputs in order. Consumes `budget`, but no more than [`Budget::per_evaluation`].
    pub fn eval_all(&self, input: &Value, variables: &Variables, budget: &mut Budget) -> Result<Vec<Value>, EvalError> {
        self.eval_outputs(input, variables, budget, DEPTH_MAX)
    }

    fn eval_outputs(&self, input: &Value, variables: &Variables, budget: &mut Budget, depth_max: usize) -> Result<Vec<Value>, EvalError> {
        let mut outputs = Vec::new();
        self.run(input, variables, budget, Budget::per_evaluation(), &mut |m, value| {
            m.charge_element()?;
            m.charge_nested(&value, depth_max)?;
            outputs.push(value);
            Ok(())
        })?;
        Ok(outputs)
    }

    /// Evaluates up to the first output and returns it, or `null` if there is none. See also [`Self::collecting_outputs`].
    pub fn eval(&self, input: &Value, variables: &Variables, budget: &mut Budget) -> Result<Value, EvalError> {
        if self.collects_outputs {
            // An output can become an element of the list, which is one more level.
            let mut outputs = self.eval_outputs(input, variables, budget, DEPTH_MAX - 1)?;
            return Ok(if outputs.len() > 1 { Value::array(outputs) } else { outputs.pop().unwrap_or_default() });
        }
        let mut first = None;
        // Labels of the evaluator start at 1, so this one is not in use.
        let first_output = 0;
        let result = self.run(input, variables, budget, Budget::per_evaluation(), &mut |m, value| {
            m.charge_nested(&value, DEPTH_MAX)?;
            first = Some(value);
            Err(Stop::Break(first_output))
        });
        match (result, first) {
            (_, Some(value)) => Ok(value),
            (Ok(()), None) => Ok(Value::Null),
            (Err(error), None) => Err(error),
        }
    }

    /// Returns the first `count` outputs, and may consume all of `budget`. Not for `apply`, which it could block for seconds.
    pub fn eval_large(&self, input: &Value, variables: &Variables, budget: Budget, count: usize) -> Result<Vec<Value>, EvalError> {
        let (mut outputs, mut remaining) = (Vec::new(), budget);
        let result = self.run(input, variables, &mut remaining, budget, &mut |m, value| {
            m.charge_nested(&value, DEPTH_MAX)?;
            outputs.push(value);
            if outputs.len() < count { Ok(()) } else { Err(Stop::Break(0)) }
        });
        if outputs.len() < count { result.map(|()| outputs) } else { Ok(outputs) }
    }

    fn run(
        &self,
        input: &Value,
        variables: &Variables,
        budget: &mut Budget,
        max: Budget,
        out: &mut dyn FnMut(&mut Machine, Value) -> fuel::EvalResult,
    ) -> Result<(), EvalError> {
        let find = |name: &String| variables.iter().rev().find(|(variable, _)| variable == name).map(|(_, value)| value.clone());
        let bound = self.inner.free.iter().map(find).collect();
        let available = Budget { steps: budget.steps.min(max.steps), bytes: budget.bytes.min(max.bytes) };
        let mut machine = Machine::new(available, bound, self.inner.free.clone());
        let flow = eval::eval_values(&mut machine, &self.inner.term, &environment::Env::ROOT, input, out);
        let remaining = machine.remaining();
        budget.steps = budget.steps.saturating_sub(available.steps - remaining.steps);
        budget.bytes = budget.bytes.saturating_sub(available.bytes - remaining.bytes);
        flow.map_err(Stop::into_error)
    }
}

impl fmt::Debug for Expression {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Expression").field(&self.source()).finish()
    }
}

impl PartialEq for Expression {
    fn eq(&self, other: &Self) -> bool {
        self.source() == other.source()
    }
}

impl Eq for Expression {}
