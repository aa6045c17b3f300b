//! Warns of conditions with a single `=`. They are valid, so resources that have one are still accepted.

use serde_json::Value;
use spalla_shared::expression::Expression;
use spalla_shared::resource::Resource;

const KINDS: [&str; 6] = ["webhook", "connection", "connector", "policy", "profile", "flow"];
/// The keys that have a condition in these kinds. `filters` has one for each feed.
const KEYS: [&str; 8] = ["when", "exceptWhen", "if", "while", "condition", "deleted", "closed", "filters"];

pub(super) fn findings(resources: &[Resource]) -> Vec<String> {
    let mut findings = Vec::new();
    for resource in resources {
        let (kind, name) = resource.kind_and_name();
        if KINDS.contains(&kind) {
            for text in assignments(&serde_json::to_value(resource).unwrap_or_default(), "") {
                findings.push(format!("{kind} {name}: the condition `{text}` assigns with `=`, which counts as true; compare with `==`"));
            }
        }
    }
    findings
}

fn assignments<'a>(value: &'a Value, key: &str) -> Vec<&'a str> {
    match value {
        Value::Object(fields) => fields.iter().flat_map(|(own, one)| assignments(one, if key == "filters" { key } else { own })).collect(),
        Value::Array(items) => items.iter().flat_map(|one| assignments(one, "")).collect(),
        Value::String(text) if KEYS.contains(&key) => {
            let text = text.trim().strip_prefix("${").and_then(|rest| rest.strip_suffix('}')).unwrap_or(text).trim();
            Vec::from_iter(Expression::parse(text).is_ok_and(|parsed| parsed.tests_an_assignment()).then_some(text))
        }
        _ => Vec::new(),
    }
}
