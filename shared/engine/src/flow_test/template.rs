//! Data in stub and scenario files with jq expressions in `${ … }`: fills templates and compares expected with actual data.

use spalla_shared::expression::{Budget, Expression};
use spalla_shared::flow::{Diagnostic, expression_part};
use spalla_shared::json_pointer::join;
use spalla_shared::value::Value;

/// Replaces every `${ … }` with its value for `input`. The error names the expression.
pub(in crate::flow_test) fn fill(value: &Value, input: &Value) -> Result<Value, String> {
    Ok(match value {
        Value::String(text) => match expression_part(text) {
            Some((_, source)) => eval(source, input)?,
            None => value.clone(),
        },
        Value::Array(items) => Value::array(items.iter().map(|item| fill(item, input)).collect::<Result<_, _>>()?),
        Value::Object(fields) => {
            let filled: Vec<_> = fields.iter().map(|(key, field)| Ok((key, fill(field, input)?))).collect::<Result<_, String>>()?;
            Value::object(filled)
        }
        other => other.clone(),
    })
}

/// Whether `actual` matches `expected`. Objects may have additional fields, lists must have the same length. An expression is evaluated on
/// the actual value and returns either a boolean (match or not) or the expected value.
pub(in crate::flow_test) fn matches(expected: &Value, actual: &Value) -> bool {
    match (expected, actual) {
        (Value::String(text), _) if expression_part(text).is_some() => {
            let source = expression_part(text).map_or("", |(_, source)| source);
            match eval(source, actual) {
                Ok(Value::Bool(decision)) => decision,
                Ok(value) => value == *actual,
                Err(_) => false,
            }
        }
        (Value::Object(expected), Value::Object(actual)) => {
            expected.iter().all(|(key, expected)| matches(expected, actual.get(key).unwrap_or(&Value::Null)))
        }
        (Value::Array(expected), Value::Array(actual)) => {
            expected.len() == actual.len() && expected.iter().zip(actual.iter()).all(|(expected, actual)| matches(expected, actual))
        }
        _ => expected == actual,
    }
}

/// Reports every `${ … }` in `value` that is not a valid expression.
pub(in crate::flow_test) fn check(value: &Value, pointer: &str, diagnostics: &mut Vec<Diagnostic>) {
    match value {
        Value::String(text) => {
            if let Some((_, source)) = expression_part(text)
                && let Err(error) = Expression::parse(source)
            {
                diagnostics.push(Diagnostic::error("bad-expression", pointer, error.to_string()));
            }
        }
        Value::Array(items) => items.iter().enumerate().for_each(|(at, item)| check(item, &join(pointer, at), diagnostics)),
        Value::Object(fields) => fields.iter().for_each(|(key, field)| check(field, &join(pointer, key), diagnostics)),
        _ => {}
    }
}

fn eval(source: &str, input: &Value) -> Result<Value, String> {
    let expression = Expression::parse(source).map_err(|error| format!("`{source}`: {error}"))?;
    expression.eval(input, &[], &mut Budget::per_evaluation()).map_err(|error| format!("`{source}`: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn expected_data_can_omit_fields_and_use_expressions() {
        let json = |text: &str| Value::from_json(text).unwrap();
        let matches = |expected: &str, actual: &str| super::matches(&json(expected), &json(actual));
        assert!(matches(r#"{"a": 1}"#, r#"{"a": 1, "b": 2}"#));
        assert!(!matches(r#"{"a": 1, "b": 2}"#, r#"{"a": 1}"#));
        assert!(!matches("[1]", "[1, 2]"));
        assert!(matches(r#"{"kg": "${ . > 3 }"}"#, r#"{"kg": 4}"#));
        assert!(!matches(r#"{"kg": "${ . > 3 }"}"#, r#"{"kg": 2}"#));
        assert!(!matches(r#""${ nonsense( }""#, "1"));
        assert_eq!(fill(&json(r#"["${ .x + 1 }", "$x"]"#), &json(r#"{"x": 1}"#)), Ok(json(r#"[2, "$x"]"#)));
    }
}
