//! The outcomes of effects.

use spalla_engine::Outcome;
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;

pub fn done<const N: usize>(fields: [(&str, Value); N]) -> Outcome {
    Outcome::Done { output: Value::object(fields) }
}

pub fn failed(problem: Problem) -> Outcome {
    Outcome::Failed { problem }
}
