//! Renames the old keys in the YAML of resources, scenarios and stubs. Every line keeps its number, so errors point to the right one.

use serde_json::Value;
use spalla_shared::flow::document::{self, SourceDocument};
use spalla_shared::flow::{Diagnostic, lines};
use std::collections::BTreeMap;

/// The kind of document, the path of a mapping in it, the old key and the current one.
type Key = (&'static str, &'static str, &'static str, &'static str);

pub(crate) const RESOURCE_KEYS: &[Key] = &[
    ("area", "anti_passback", "when_split", "when_unreachable"),
    ("client", "", "speaks_for", "publish_as"),
    ("profile", "convention", "also", "extra_topics"),
    ("profile", "convention/commands/*", "answers", "acks"),
];

const TEST_KEYS: &[Key] = &[
    ("stub", "", "answers", "responses"),
    ("stub", "answers/*", "answer", "response"),
    ("scenario", "given", "answers", "responses"),
    ("scenario", "given/answers/*", "answer", "response"),
    ("scenario", "expect", "asked", "called"),
    ("scenario", "expect", "notAsked", "notCalled"),
    ("scenario", "expect", "commanded", "deviceCommands"),
    ("scenario", "when/*/expect", "asked", "called"),
    ("scenario", "when/*/expect", "notAsked", "notCalled"),
    ("scenario", "when/*/expect", "commanded", "deviceCommands"),
    ("scenario", "when/*/operator", "does", "action"),
    ("scenario", "when/*/person", "refused", "rejected"),
    ("scenario", "when/*/start", "refused", "rejected"),
    // A value instead of a key.
    ("scenario", "when/*/device/is", "answering", "responding"),
];

/// Translates resources and flows. Any other text, also invalid YAML, stays as it is.
pub fn resources(text: String) -> String {
    crate::flows::translate_text(translate(text, RESOURCE_KEYS))
}

/// Translates the files of flow tests: resources, scenarios and stubs.
pub fn test_files(text: String) -> String {
    translate(resources(text), TEST_KEYS)
}

fn translate(text: String, keys: &[Key]) -> String {
    // Most files are not parsed a second time.
    let ends_word = |rest: &str| rest.trim_start_matches([' ', '"', '\'']).starts_with(':');
    if !text.contains("answering") && !keys.iter().any(|key| text.split(key.2).skip(1).any(ends_word)) {
        return text;
    }
    let mut edits = BTreeMap::new();
    if document::read_each(&text, |source| find(&source, keys, &mut edits)).is_err() || edits.is_empty() {
        return text;
    }
    let mut lines: Vec<String> = lines(&text).map(str::to_owned).collect();
    for ((line, column), (old, new)) in edits.into_iter().rev() {
        let Some(line) = lines.get_mut(line.saturating_sub(1) as usize) else { continue };
        let Some((start, first)) = line.char_indices().nth(column.saturating_sub(1) as usize) else { continue };
        let start = start + usize::from(matches!(first, '"' | '\''));
        if line[start..].starts_with(old) {
            line.replace_range(start..start + old.len(), new);
        }
    }
    lines.join("\n")
}

/// Adds the old and the current word by line and column.
fn find(source: &SourceDocument, keys: &[Key], edits: &mut BTreeMap<(u32, u32), (&'static str, &'static str)>) {
    let value = Value::from(&source.value);
    let kind = value["kind"].as_str().unwrap_or_else(|| if value.get("scenario").is_some() { "scenario" } else { "stub" });
    for &(_, path, old, new) in keys.iter().filter(|key| key.0 == kind) {
        for pointer in crate::fields::pointers(&value, path) {
            let found = value.pointer(&pointer).unwrap_or(&Value::Null);
            if found.get(old).is_some() {
                let key = source.locate(Diagnostic::error("invalid", format!("{pointer}/{old}"), "").on_key());
                edits.insert((key.line, key.column), (old, new));
            } else if found == old {
                edits.insert(source.position(&pointer), (old, new));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_keys_of_the_format_are_renamed() {
        let file = |client: &str, area: &str| {
            format!(
                "kind: client # speaks_for: all\n{client}: []\n---\nkind: person\ncontact: {{ speaks_for: x }}\n---\n\
                 {{ kind: area, name: Büro, anti_passback: {{ \"{area}\": warn }} }}\n"
            )
        };
        assert_eq!(resources(file("speaks_for", "when_split")), file("publish_as", "when_unreachable"));
        let scenario = |is: &str, key: &str| format!("scenario: x\nwhen: [ {{ device: {{ is: {is} }} }}, {{ expect: {{ {key}: [] }} }} ]");
        assert_eq!(test_files(scenario("answering", "asked")), scenario("responding", "called"));
    }
}
