//! The words of problems.

use crate::words::translations::Words;
use fluent_bundle::{FluentArgs, FluentValue};
use spalla_shared::health::Problem;
use std::sync::LazyLock;

/// Every gateway writes problems, also one whose pages no one opens.
static WORDS: LazyLock<Words> = LazyLock::new(|| Words::about("problems.ftl"));

/// What is wrong, and the next step. A kind of a later release keeps the English texts that it came with.
pub fn write(language: &str, problem: &Problem) -> (String, String) {
    let mut values = FluentArgs::new();
    for (name, text) in &problem.values {
        match text.parse::<i64>() {
            Ok(number) if name == "count" => values.set(name.as_str(), FluentValue::from(number)),
            _ => values.set(name.as_str(), text.as_str()),
        }
    }
    let say = |key: String, sent: &str| {
        let text = WORDS.get(language, &key, &values);
        if text == key { sent.to_owned() } else { text }
    };
    (say(format!("problem-{}", problem.kind), &problem.text), say(format!("problem-{}-step", problem.kind), &problem.next_step))
}
