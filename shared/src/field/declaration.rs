//! The rules for a list of fields in a resource or a flow.

use super::spelling::comparable;
use super::{Field, FieldType};

/// Fields of one list, and columns of one field.
pub const FIELD_COUNT_MAX: usize = 64;
const CHOICE_COUNT_MAX: usize = 200;
const NAME_LEN_MAX: usize = 64;

/// The schema of a field with these further properties. The validator has no `$ref`.
macro_rules! schema {
    ($($more:expr),*) => {
        concat!(
            r#"{"type": "object", "required": ["name"], "additionalProperties": false, "properties": {
                "name": {"type": "string", "minLength": 1, "maxLength": 64},
                "type": {"enum": ["text", "yes-no", "choice", "number", "day", "time", "period", "plate", "phone", "email", "person",
                                  "device", "photo", "signature", "file", "rows", "entry"]},
                "title": {"type": "string", "maxLength": 200},
                "help": {"type": "string", "maxLength": 1000},
                "required": {"type": "boolean"},
                "personal": {"type": "boolean"},
                "unit": {"type": "string", "minLength": 1, "maxLength": 16},
                "choices": {"type": "array", "maxItems": 200, "items": {"type": "string", "minLength": 1, "maxLength": 200}},
                "register": {"type": "string", "minLength": 1}"#,
            $($more,)*
            "}}"
        )
    };
}

/// The JSON Schema of one [`Field`].
pub const SCHEMA: &str =
    schema!(r#", "formula": {"type": "string", "minLength": 1}, "columns": {"type": "array", "maxItems": 64, "items": "#, schema!(), "}");

/// The mistakes in a list of fields, each with its JSON pointer below the list. Whoever allows formulas checks their expressions.
pub fn check(fields: &[Field]) -> Vec<(String, String)> {
    let mut mistakes = Vec::new();
    if fields.len() > FIELD_COUNT_MAX {
        return vec![(String::new(), format!("there are {} fields; at most {FIELD_COUNT_MAX} are allowed", fields.len()))];
    }
    for (index, field) in fields.iter().enumerate() {
        if fields[..index].iter().any(|earlier| earlier.name == field.name) {
            mistakes.push((format!("/{index}/name"), format!("there is already a field `{}`; give each field its own name", field.name)));
        }
        mistakes.extend(check_one(field).into_iter().map(|(key, message)| (format!("/{index}/{key}"), message)));
    }
    mistakes
}

fn check_one(field: &Field) -> Vec<(String, String)> {
    let mut mistakes = Vec::new();
    let mut add = |key: &str, message: String| mistakes.push((key.to_owned(), message));
    let Field { name, kind, .. } = field;
    if !is_name(name) {
        add("name", format!("`{name}` cannot be used in expressions; begin with a letter, and use only a to z, digits and `_`"));
    }
    for (key, is_given, owner) in [
        ("unit", field.unit.is_some(), FieldType::Number),
        ("choices", !field.choices.is_empty(), FieldType::Choice),
        ("columns", !field.columns.is_empty(), FieldType::Rows),
        ("register", field.register.is_some(), FieldType::Entry),
    ] {
        if is_given && *kind != owner {
            add(key, format!("`{name}` has the type `{}`, which has no `{key}`; write `type: {}`", kind.as_str(), owner.as_str()));
        }
        if !is_given && *kind == owner && owner != FieldType::Number {
            add("type", format!("`{name}` has the type `{}`, which needs `{key}`; add that key", kind.as_str()));
        }
    }
    if field.formula.is_some() && field.required {
        add("required", format!("`{name}` is calculated, so it cannot be required; remove `required`"));
    }
    if field.choices.len() > CHOICE_COUNT_MAX {
        add("choices", format!("`{name}` has more than {CHOICE_COUNT_MAX} choices; keep them in a register, and use the type `entry`"));
    }
    let choices: Vec<String> = field.choices.iter().take(CHOICE_COUNT_MAX).map(|choice| comparable(choice)).collect();
    for (index, choice) in choices.iter().enumerate() {
        if choice.is_empty() || choices[..index].contains(choice) {
            add(&format!("choices/{index}"), format!("this choice of `{name}` is empty or repeats an earlier one; remove it"));
        }
    }
    for (index, column) in field.columns.iter().enumerate() {
        if column.kind == FieldType::Rows || column.formula.is_some() {
            add(&format!("columns/{index}"), format!("the column `{}` cannot have rows or a formula; make it a field", column.name));
        }
    }
    mistakes.extend(check(&field.columns).into_iter().map(|(pointer, message)| (format!("columns{pointer}"), message)));
    mistakes
}

fn is_name(name: &str) -> bool {
    let is_word = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
    is_word && name.len() <= NAME_LEN_MAX && name.starts_with(|letter: char| letter.is_ascii_alphabetic())
}
