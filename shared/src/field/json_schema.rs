//! Fields in JSON Schemas: the input of a flow, the form of a task, and settings.

use super::{Field, FieldError, FieldType, Locale};
use crate::time::Timestamp;
use crate::value::Value;

/// The values of `format` that stand for a type of field, since semantics version 4. A value has such a format only in its stored form.
pub const FORMATS: [(&str, FieldType); 9] = [
    ("date", FieldType::Day),
    ("plate", FieldType::Plate),
    ("phone", FieldType::Phone),
    ("person", FieldType::Person),
    ("device", FieldType::Device),
    ("period", FieldType::Period),
    ("photo", FieldType::Photo),
    ("signature", FieldType::Signature),
    ("file", FieldType::File),
];

/// Parses the value of one field.
pub type Parser<'a> = &'a dyn Fn(&Field, &Value) -> Result<Value, FieldError>;

/// Parses each value in `typed` for which the schema has a field. A field is named by its path, as `visitors/0/phone`. A value that is
/// valid without one of [`FORMATS`] stays exactly as it is.
///
/// # Errors
/// One for each value that `parse` refuses.
pub fn parse_by_schema(schema: &Value, typed: &Value, parse: Parser) -> Result<Value, Vec<FieldError>> {
    let mut errors = Vec::new();
    let parsed = parse_node(schema, typed, "", parse, &mut errors);
    if errors.is_empty() { Ok(parsed) } else { Err(errors) }
}

/// The schema without [`FORMATS`].
pub fn without_formats(schema: &Value) -> Value {
    match schema {
        Value::Array(parts) => Value::array(parts.iter().map(without_formats).collect()),
        Value::Object(keywords) => {
            let has_format = FieldType::of_format(schema).is_some();
            let kept = keywords.iter().filter(|(key, _)| !has_format || *key != "format");
            let is_data = |key: &str| matches!(key, "const" | "enum");
            Value::object(kept.map(|(key, part)| (key, if is_data(key) { part.clone() } else { without_formats(part) })))
        }
        other => other.clone(),
    }
}

impl FieldType {
    /// The type that the schema names with one of [`FORMATS`].
    pub fn of_format(schema: &Value) -> Option<Self> {
        let format = schema.get("format")?.as_str()?;
        FORMATS.iter().find(|(name, _)| *name == format).map(|(_, kind)| *kind)
    }

    /// The type of a single value. `None`: the schema is that of a list, an object or anything.
    pub fn of_schema(schema: &Value) -> Option<Self> {
        let of_type = || match (json_type(schema)?, schema.get("format").and_then(Value::as_str)) {
            ("boolean", _) => Some(Self::YesNo),
            ("integer" | "number", _) => Some(Self::Number),
            ("string", Some("date-time")) => Some(Self::Time),
            ("string", Some("email")) => Some(Self::Email),
            ("string", _) => Some(Self::Text),
            _ => None,
        };
        Self::of_format(schema).or_else(of_type)
    }

    /// The JSON type of the stored values of a type in [`FORMATS`].
    pub fn json_type(self) -> &'static str {
        if self == Self::Period || self.is_attachment() { "object" } else { "string" }
    }

    /// Why `value` is not a stored value of this type; `None` if it is one.
    pub fn explain_mismatch(self, value: &Value) -> Option<String> {
        match Field::new("", self).parse(value, &Locale::plain()) {
            Ok(Value::Null) => Some("must not be empty".to_owned()),
            Ok(stored) => (stored != *value).then(|| format!("must be written as {stored}")),
            Err(error) => Some(error.reason.to_string()),
        }
    }
}

/// The first type of a schema that is not `null`.
pub fn json_type(schema: &Value) -> Option<&str> {
    let named = schema.get("type")?;
    let several = named.as_array().unwrap_or_default().iter().filter_map(Value::as_str);
    named.as_str().into_iter().chain(several).find(|kind| *kind != "null")
}

fn parse_node(schema: &Value, typed: &Value, path: &str, parse: Parser, errors: &mut Vec<FieldError>) -> Value {
    let of_text = || FieldType::of_schema(schema).filter(|kind| typed.as_str().is_some_and(|text| is_other_spelling(schema, *kind, text)));
    if let Some(kind) = FieldType::of_format(schema).or_else(of_text) {
        return parse(&Field::new(path, kind), typed).unwrap_or_else(|error| {
            errors.push(error);
            Value::Null
        });
    }
    let below = |key: &str| if path.is_empty() { key.to_owned() } else { format!("{path}/{key}") };
    match typed {
        Value::Object(values) => {
            let mut parsed = Vec::new();
            for (key, value) in values.iter() {
                let part = schema.get("properties").and_then(|properties| properties.get(key)).unwrap_or(&Value::Null);
                let result = parse_node(part, value, &below(key), parse, errors);
                // An empty control is a missing answer.
                if !result.is_null() || value.is_null() {
                    parsed.push((key, result));
                }
            }
            Value::object(parsed)
        }
        Value::Array(items) => {
            let part = schema.get("items").unwrap_or(&Value::Null);
            let parsed = items.iter().enumerate().map(|(index, item)| parse_node(part, item, &below(&index.to_string()), parse, errors));
            Value::array(parsed.collect())
        }
        _ => typed.clone(),
    }
}

/// Whether the schema refuses the text as it is, although it can mean a value of this type.
fn is_other_spelling(schema: &Value, kind: FieldType, text: &str) -> bool {
    let types = schema.get("type").and_then(Value::as_array).unwrap_or_default();
    match kind {
        FieldType::YesNo | FieldType::Number => !types.iter().any(|name| name.as_str() == Some("string")),
        FieldType::Time => Timestamp::parse_rfc3339(text).is_none(),
        FieldType::Email => text.contains(char::is_whitespace),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::schema::{check, check_with_fields, validate};

    fn json(text: &str) -> Value {
        Value::from_json(text).unwrap()
    }

    const SCHEMA: &str = r#"{"type": "object", "properties": {
        "until": {"type": "string", "format": "date"}, "at": {"type": "string", "format": "date-time"}, "note": {"type": "string"},
        "loads": {"type": "array", "items": {"type": "object", "properties": {
            "plate": {"type": "string", "format": "plate"}, "kg": {"type": "number"}}}}}}"#;

    fn parsed(typed: &str) -> Result<Value, Vec<String>> {
        let parsed = parse_by_schema(&json(SCHEMA), &json(typed), &|field, typed| field.parse(typed, &Locale::plain()));
        parsed.map_err(|errors| errors.iter().map(|error| format!("{} {}", error.field, error.reason.code())).collect())
    }

    #[test]
    fn fields_are_parsed_wherever_the_schema_has_them() {
        let typed = r#"{"until": "31.12.2020", "at": "5.1.2027 9:00", "loads": [{"plate": "m-a 1", "kg": "1.234,5"}]}"#;
        let stored = r#"{"until": "2020-12-31", "at": "2027-01-05T09:00:00.000Z", "loads": [{"plate": "M-A 1", "kg": 1234.5}]}"#;
        assert_eq!(parsed(typed), Ok(json(stored)));
        assert_eq!(validate(&json(SCHEMA), &json(stored)), Ok(()));
        assert_eq!(parsed(r#"{"until": " "}"#), Ok(json("{}")));
        let refused = parsed(r#"{"until": "none", "loads": [{"plate": "?", "kg": "1,234"}]}"#);
        assert_eq!(refused.unwrap_err(), ["loads/0/kg ambiguous-number", "loads/0/plate not-plate", "until not-day"]);
    }

    #[test]
    fn what_was_valid_without_the_formats_stays_as_it_is() {
        let typed = r#"{"at": "2027-01-05T09:00:00+01:00", "note": " 1,5 ", "other": null, "loads": [{"kg": 1.5}]}"#;
        assert_eq!(parsed(typed), Ok(json(typed)));
    }

    #[test]
    fn only_the_stored_form_is_valid() {
        for until in ["31.12.2020", "none", ""] {
            let data = Value::object([("until", Value::from(until))]);
            assert!(validate(&json(SCHEMA), &data).is_err(), "{until}");
            assert_eq!(validate(&without_formats(&json(SCHEMA)), &data), Ok(()));
        }
    }

    #[test]
    fn a_format_needs_its_type_and_a_place_that_parses_it() {
        assert_eq!(check_with_fields(&json(SCHEMA)), Ok(()));
        assert!(check(&json(SCHEMA)).is_err());
        assert!(check_with_fields(&json(r#"{"type": "string", "format": "photo"}"#)).is_err());
    }
}
