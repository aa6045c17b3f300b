//! A small JSON Schema validator that can run inside `apply`: bounded and deterministic, without `$ref` and without network access.
//!
//! Supported keywords: type, enum, const, required, properties, additionalProperties, items, min/maxItems, uniqueItems, min/maxLength,
//! pattern, format (date-time, duration, email, uri, local-date-time), minimum, maximum, exclusiveMinimum, exclusiveMaximum, allOf, anyOf, oneOf, not.
//! Annotations (title, description, default, examples, $comment, $schema) are ignored. [`check`] rejects any other keyword.
//! Flows can also use the formats of fields, `field::FORMATS`.

mod example;

pub use example::example_input;

mod keywords;

use crate::field::FieldType;
use crate::json_pointer::join;
use crate::suggest;
use crate::time::{Timestamp, parse_duration_ms};
use crate::time_zone::WallTime;
use crate::value::Value;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

/// Maximum nesting of a schema.
pub const DEPTH_MAX: usize = 32;
/// Maximum number of pairs (schema node, data node) that one validation visits.
pub const STEP_COUNT_MAX: u32 = 100_000;
/// Maximum number of violations that are reported.
pub const VIOLATION_COUNT_MAX: usize = 32;
/// Maximum size of a compiled pattern in bytes. `\w+` with Unicode takes about 50 KiB.
const PATTERN_SIZE_MAX: usize = 256 * 1024;
const PATTERN_LEN_MAX: usize = 512;
/// Compiled patterns that a thread keeps.
const PATTERNS_KEPT_MAX: usize = 32;

/// A violation, with a JSON pointer into the data (from [`validate`]) or into the schema (from [`check`]).
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}{}{message}", pointer, if pointer.is_empty() { "" } else { ": " })]
pub struct Violation {
    pub pointer: String,
    pub kind: ViolationKind,
    /// The problem, and after `; ` the hint if there is one.
    pub message: String,
    /// Bytes of the problem in `message`.
    problem_len: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ViolationKind {
    /// The pointer names a key that is not allowed there, or a keyword that is not supported.
    UnknownKey,
    /// The pointer names an object without a required key.
    MissingKey,
    /// None of several forms matches, and the first one lacks a key. The hint lists the other forms.
    MissingAlternative,
    /// Anything else.
    Invalid,
}

const HINT_SEPARATOR: &str = "; ";

impl Violation {
    fn new(pointer: &str, kind: ViolationKind, problem: String, hint: Option<String>) -> Self {
        let problem_len = problem.len();
        let message = hint.into_iter().fold(problem, |problem, hint| problem + HINT_SEPARATOR + &hint);
        Self { pointer: pointer.into(), kind, message, problem_len }
    }

    /// The message without the hint.
    pub fn problem(&self) -> &str {
        self.message.get(..self.problem_len).unwrap_or(&self.message)
    }

    pub fn hint(&self) -> Option<&str> {
        self.message.get(self.problem_len + HINT_SEPARATOR.len()..)
    }
}

/// Checks that `schema` uses only keywords that [`validate`] supports.
pub fn check(schema: &Value) -> Result<(), Vec<Violation>> {
    let mut violations = Violations::default();
    keywords::check_node(schema, "", 0, &mut violations);
    violations.result()
}

/// As [`check`], for a schema that may also have the formats of fields.
pub fn check_with_fields(schema: &Value) -> Result<(), Vec<Violation>> {
    let mut violations = Violations { allows_fields: true, ..Violations::default() };
    keywords::check_node(schema, "", 0, &mut violations);
    violations.result()
}

/// Validates `data` against `schema`. The schema must have passed [`check`]; unsupported keywords are ignored here.
pub fn validate(schema: &Value, data: &Value) -> Result<(), Vec<Violation>> {
    validate_keeping(schema, data, 0)
}

/// Like [`validate`], but data that is too large also gets its first violation, such as the limit of a list. Not for `apply`.
pub fn validate_declaration(schema: &Value, data: &Value) -> Result<(), Vec<Violation>> {
    validate_keeping(schema, data, 1)
}

fn validate_keeping(schema: &Value, data: &Value, kept_if_too_large: usize) -> Result<(), Vec<Violation>> {
    let mut violations = Violations::default();
    let mut steps = STEP_COUNT_MAX;
    validate_node(schema, data, "", 0, &mut steps, &mut violations);
    if steps == 0 {
        violations.list.truncate(kept_if_too_large);
        violations.add("", "the data is too large for this schema");
    }
    violations.result()
}

#[derive(Default)]
struct Violations {
    list: Vec<Violation>,
    /// For the check of a schema: the formats of fields are no violation.
    allows_fields: bool,
}

impl Violations {
    fn add(&mut self, pointer: &str, message: impl Into<String>) {
        self.push(Violation::new(pointer, ViolationKind::Invalid, message.into(), None));
    }
    fn push(&mut self, violation: Violation) {
        if self.list.len() < VIOLATION_COUNT_MAX {
            self.list.push(violation);
        }
    }
    fn result(self) -> Result<(), Vec<Violation>> {
        if self.list.is_empty() { Ok(()) } else { Err(self.list) }
    }
}

fn validate_node(schema: &Value, data: &Value, at: &str, depth: usize, steps: &mut u32, violations: &mut Violations) {
    *steps = steps.saturating_sub(1);
    if *steps == 0 || depth > DEPTH_MAX * 2 {
        return;
    }
    let fields = match schema {
        Value::Bool(false) => return violations.add(at, "no value is allowed here"),
        Value::Object(fields) => fields,
        _ => return,
    };
    if let Some(expected) = fields.get("type")
        && !type_matches(expected, data)
    {
        let expected = match expected {
            Value::Array(names) => names.iter().filter_map(Value::as_str).collect::<Vec<_>>().join(" or "),
            other => other.as_str().unwrap_or_default().to_owned(),
        };
        return violations.add(at, format!("must be {expected}, is {}", data.type_name()));
    }
    if let Some(Value::Array(choices)) = fields.get("enum")
        && !choices.contains(data)
    {
        let list = choices.iter().map(Value::to_json).collect::<Vec<_>>().join(", ");
        violations.add(at, format!("must be one of {list}"));
    }
    if let Some(expected) = fields.get("const")
        && expected != data
    {
        violations.add(at, format!("must be {expected}"));
    }
    if let Some(kind) = FieldType::of_format(schema)
        && !data.is_null()
        && let Some(mismatch) = kind.explain_mismatch(data)
    {
        violations.add(at, mismatch);
    }
    match data {
        Value::Object(_) => validate_object(schema, data, at, depth, steps, violations),
        Value::Array(items) => validate_array(schema, items, at, depth, steps, violations),
        Value::String(text) => validate_text(schema, text, at, steps, violations),
        Value::Int(_) | Value::Float(_) => validate_number(schema, data, at, violations),
        Value::Null | Value::Bool(_) => {}
    }
    validate_combined(schema, data, at, depth, steps, violations);
}

fn type_matches(expected: &Value, data: &Value) -> bool {
    let one = |name: &Value| match (name.as_str().unwrap_or_default(), data) {
        ("number", Value::Int(_) | Value::Float(_)) | ("integer", Value::Int(_)) => true,
        ("integer", _) => false,
        (name, data) => name == data.type_name(),
    };
    match expected {
        Value::Array(names) => names.iter().any(one),
        single => one(single),
    }
}

fn validate_object(schema: &Value, data: &Value, at: &str, depth: usize, steps: &mut u32, violations: &mut Violations) {
    let Some(fields) = data.as_object() else { return };
    for name in schema.get("required").and_then(Value::as_array).unwrap_or_default() {
        if let Some(name) = name.as_str()
            && !fields.contains_key(name)
        {
            violations.push(Violation::new(at, ViolationKind::MissingKey, format!("`{name}` is missing"), None));
        }
    }
    let properties = schema.get("properties").and_then(Value::as_object);
    let others = schema.get("additionalProperties");
    for (name, value) in fields {
        match properties.and_then(|properties| properties.get(name)) {
            Some(part) => validate_node(part, value, &join(at, name), depth + 1, steps, violations),
            None if others == Some(&Value::Bool(false)) => {
                let known = properties.into_iter().flat_map(|properties| properties.keys().map(AsRef::as_ref));
                let hint = suggest::hint(name, known.collect::<Vec<_>>());
                violations.push(Violation::new(&join(at, name), ViolationKind::UnknownKey, format!("unknown key `{name}`"), hint));
            }
            None => {
                if let Some(part) = others {
                    validate_node(part, value, &join(at, name), depth + 1, steps, violations);
                }
            }
        }
    }
}

fn validate_array(schema: &Value, items: &[Value], at: &str, depth: usize, steps: &mut u32, violations: &mut Violations) {
    let count = i64::try_from(items.len()).unwrap_or(i64::MAX);
    if let Some(least) = schema.get("minItems").and_then(Value::as_i64)
        && count < least
    {
        violations.add(at, format!("must have at least {least} items, has {count}"));
    }
    if let Some(most) = schema.get("maxItems").and_then(Value::as_i64)
        && count > most
    {
        violations.add(at, format!("must have at most {most} items, has {count}"));
    }
    if schema.get("uniqueItems").and_then(Value::as_bool) == Some(true) {
        let mut seen = BTreeSet::new();
        if let Some(duplicate) = items.iter().position(|item| !seen.insert(item.to_json())) {
            violations.add(&join(at, duplicate), "duplicate item: items must be unique");
        }
    }
    if let Some(part) = schema.get("items") {
        for (index, item) in items.iter().enumerate() {
            validate_node(part, item, &join(at, index), depth + 1, steps, violations);
        }
    }
}

fn validate_text(schema: &Value, text: &str, at: &str, steps: &mut u32, violations: &mut Violations) {
    let count = || i64::try_from(text.chars().count()).unwrap_or(i64::MAX);
    if let Some(least) = schema.get("minLength").and_then(Value::as_i64)
        && count() < least
    {
        violations.add(at, format!("must have at least {least} characters"));
    }
    if let Some(most) = schema.get("maxLength").and_then(Value::as_i64)
        && count() > most
    {
        violations.add(at, format!("must have at most {most} characters"));
    }
    if let Some(pattern) = schema.get("pattern").and_then(Value::as_str) {
        // The cost of compiling and searching grows with the length, so the length is deducted from the steps.
        *steps = steps.saturating_sub(u32::try_from(pattern.len() + text.len() / 16).unwrap_or(u32::MAX));
        if *steps > 0 && !matches_pattern(pattern, text) {
            violations.add(at, format!("must match `{pattern}`"));
        }
    }
    if let Some(format) = schema.get("format").and_then(Value::as_str) {
        let (valid, example) = match format {
            "date-time" => (Timestamp::parse_rfc3339(text).is_some(), "2026-11-23T09:00:00Z"),
            "duration" => (parse_duration_ms(text).is_some(), "PT5S"),
            "local-date-time" => (Timestamp::parse_rfc3339(text).is_some() || WallTime::parse(text).is_some(), "2026-11-23T09:00:00"),
            "email" => (is_email(text), "anna@example.com"),
            "uri" => (is_uri(text), "https://example.com/path"),
            _ => (true, ""),
        };
        if !valid {
            violations.add(at, format!("must have the format `{format}`, e.g. `{example}`"));
        }
    }
}

fn validate_number(schema: &Value, data: &Value, at: &str, violations: &mut Violations) {
    use std::cmp::Ordering::{Equal, Greater, Less};
    let compared = |limit: &Value| match (data, limit) {
        (Value::Int(number), Value::Int(limit)) => Some(number.cmp(limit)),
        _ => data.as_f64().zip(limit.as_f64()).and_then(|(number, limit)| number.partial_cmp(&limit)),
    };
    for (key, comparison, invalid) in [
        ("minimum", "at least", &[Less][..]),
        ("maximum", "at most", &[Greater]),
        ("exclusiveMinimum", "more than", &[Less, Equal]),
        ("exclusiveMaximum", "less than", &[Greater, Equal]),
    ] {
        if let Some(limit) = schema.get(key)
            && compared(limit).is_some_and(|order| invalid.contains(&order))
        {
            violations.add(at, format!("must be {comparison} {limit}, is {data}"));
        }
    }
}

fn validate_combined(schema: &Value, data: &Value, at: &str, depth: usize, steps: &mut u32, violations: &mut Violations) {
    let parts = |key| schema.get(key).and_then(Value::as_array);
    for part in parts("allOf").unwrap_or_default() {
        validate_node(part, data, at, depth + 1, steps, violations);
    }
    let mut violations_of = |part: &Value| {
        let mut inner = Violations::default();
        validate_node(part, data, at, depth + 1, steps, &mut inner);
        inner.list
    };
    if let Some(parts) = parts("anyOf") {
        let results: Vec<_> = parts.iter().map(&mut violations_of).collect();
        if results.iter().all(|list| !list.is_empty()) {
            violations.push(no_match(at, &results));
        }
    }
    if let Some(parts) = parts("oneOf") {
        let results: Vec<_> = parts.iter().map(&mut violations_of).collect();
        match results.iter().filter(|list| list.is_empty()).count() {
            1 => {}
            0 => violations.push(no_match(at, &results)),
            count => violations.add(at, format!("must match exactly one of the allowed forms, matches {count}")),
        }
    }
    if let Some(part) = schema.get("not")
        && violations_of(part).is_empty()
    {
        violations.add(at, "matches a form that is not allowed");
    }
}

/// Lists why each form does not match. The problem ends with that of the first form.
fn no_match(at: &str, results: &[Vec<Violation>]) -> Violation {
    let reasons: BTreeMap<String, &Violation> = results.iter().filter_map(|list| list.first()).map(|one| (one.to_string(), one)).collect();
    let opening = "matches none of the allowed forms (";
    let message = format!("{opening}{})", reasons.keys().map(String::as_str).collect::<Vec<_>>().join(HINT_SEPARATOR));
    let mut violation = Violation::new(at, ViolationKind::Invalid, message, None);
    if let Some((text, first)) = reasons.first_key_value().filter(|(_, first)| reasons.len() > 1 || first.hint().is_some()) {
        violation.problem_len = opening.len() + text.len() - (first.message.len() - first.problem_len);
        if matches!(first.kind, ViolationKind::MissingKey | ViolationKind::MissingAlternative) {
            violation.kind = ViolationKind::MissingAlternative;
        }
    }
    violation
}

/// Keeps the compiled pattern: compiling it takes far longer than reading a whole resource. The result never depends on what is kept.
fn matches_pattern(pattern: &str, text: &str) -> bool {
    thread_local! {
        static KEPT: RefCell<Vec<regex::Regex>> = const { RefCell::new(Vec::new()) };
    }
    KEPT.with_borrow_mut(|kept| {
        if let Some(known) = kept.iter().find(|known| known.as_str() == pattern) {
            return known.is_match(text);
        }
        let Ok(compiled) = regex(pattern) else { return false };
        let is_match = compiled.is_match(text);
        kept.insert(0, compiled);
        kept.truncate(PATTERNS_KEPT_MAX);
        is_match
    })
}

fn regex(pattern: &str) -> Result<regex::Regex, String> {
    if pattern.len() > PATTERN_LEN_MAX {
        return Err(format!("the pattern is longer than {PATTERN_LEN_MAX} bytes"));
    }
    regex::RegexBuilder::new(pattern)
        .size_limit(PATTERN_SIZE_MAX)
        .dfa_size_limit(PATTERN_SIZE_MAX)
        .nest_limit(50)
        .build()
        .map_err(|error| format!("invalid regular expression: {}", error.to_string().lines().last().unwrap_or_default()))
}

fn is_email(text: &str) -> bool {
    let Some((local, domain)) = text.rsplit_once('@') else { return false };
    let plain = |part: &str| !part.is_empty() && !part.contains(|c: char| c.is_whitespace() || c.is_control() || c == '@');
    text.len() <= 254 && plain(local) && plain(domain) && !domain.starts_with('.') && !domain.ends_with('.')
}

fn is_uri(text: &str) -> bool {
    let Some((scheme, rest)) = text.split_once(':') else { return false };
    let letter = |c: char| c.is_ascii_alphanumeric() || matches!(c, '+' | '-' | '.');
    scheme.starts_with(|c: char| c.is_ascii_alphabetic())
        && scheme.chars().all(letter)
        && !rest.is_empty()
        && !rest.contains(|c: char| c.is_whitespace() || c.is_control() || matches!(c, '<' | '>' | '"'))
}

#[cfg(test)]
mod tests;
