//! The evaluation budget of a log entry. It limits how long applying one entry takes, whatever expressions the entry runs.

use crate::legacy::Rules;
use spalla_shared::expression::{Budget, EvalError, Expression};
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;

/// Far more than a usual filter needs.
const RESERVE: Budget = Budget { steps: 500, bytes: 32 * 1024 };

/// The remaining evaluation budget of a log entry.
pub struct EntryBudget {
    remaining: Budget,
    has_reserve: bool,
}

impl EntryBudget {
    pub fn new() -> Self {
        Self { remaining: Budget::per_entry(), has_reserve: false }
    }
    /// Each evaluation gets at least [`RESERVE`]. A task can wait for the next entry, but a filter that fails misses its event.
    pub fn with_reserve(rules: Rules) -> Self {
        Self { has_reserve: rules.reserves_budget_for_filters(), ..Self::new() }
    }
    /// Whether too little is left for another step. Ready tokens then continue in the next entry.
    pub fn is_low(&self) -> bool {
        self.remaining.steps < Budget::STEPS_PER_ENTRY / 2 || self.remaining.bytes < Budget::BYTES_PER_ENTRY / 2
    }
    pub fn evaluate(&mut self, expression: &Expression, input: &Value, variables: &[(&str, Value)]) -> Result<Value, Problem> {
        if self.has_reserve {
            self.remaining = Budget { steps: self.remaining.steps.max(RESERVE.steps), bytes: self.remaining.bytes.max(RESERVE.bytes) };
        }
        let result = expression.eval(input, variables, &mut self.remaining);
        result.map_err(|error| evaluation_problem(expression, input, &error))
    }
}

fn evaluation_problem(expression: &Expression, input: &Value, error: &EvalError) -> Problem {
    // A source can have 4 KiB. Its beginning is enough to find it, and keeps the error small.
    let source: String = expression.source().chars().take(200).collect();
    Problem::standard("expression", 400, format!("{error} in `{source}`, given {}", describe(input)))
}

/// Describes a value without its content: `an object with id, name`, `an array of 3`.
fn describe(value: &Value) -> String {
    const KEYS_SHOWN: usize = 8;
    match value {
        Value::Null => "null".into(),
        Value::Object(fields) if fields.is_empty() => "an empty object".into(),
        Value::Object(fields) => {
            let shown: Vec<String> = fields.keys().take(KEYS_SHOWN).map(|key| key.chars().take(40).collect()).collect();
            let more = if fields.len() > KEYS_SHOWN { ", …" } else { "" };
            format!("an object with {}{more}", shown.join(", "))
        }
        Value::Array(items) => format!("an array of {}", items.len()),
        other => format!("a {}", other.type_name()),
    }
}
