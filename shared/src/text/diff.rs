//! Compares two documents line by line, as YAML.

use serde_json::Value;
use similar::ChangeTag;
use similar::algorithms::{Capture, Compact, Replace, myers};

/// Unchanged lines around a change.
const CONTEXT: usize = 3;

#[derive(Debug, serde::Serialize)]
pub struct Line {
    /// `+`, `-`, a space, or `…` for lines that are left out.
    pub sign: &'static str,
    pub text: String,
}

/// The changed lines with some lines around them. Empty if the documents are equal. `before` is null for a new resource.
pub fn lines(before: &Value, after: &Value) -> Vec<Line> {
    if before == after {
        return Vec::new();
    }
    let text = |document: &Value| if document.is_null() { String::new() } else { crate::yaml::text(document) };
    let (before, after) = (text(before), text(after));
    let before: Vec<&str> = before.split_terminator('\n').collect();
    let after: Vec<&str> = after.split_terminator('\n').collect();
    // `TextDiff` would bring all algorithms into the program: 2 MB. This one limits its search as Git does, so it needs no deadline.
    let mut operations = Compact::new(Replace::new(Capture::new()), &before, &after);
    let Ok(()) = myers::diff(&mut operations, &before, 0..before.len(), &after, 0..after.len());
    let mut lines = Vec::new();
    for group in operations.into_inner().into_inner().into_grouped_ops(CONTEXT) {
        if !lines.is_empty() {
            lines.push(Line { sign: "…", text: String::new() });
        }
        for change in group.iter().flat_map(|operation| operation.iter_changes(&before, &after)) {
            let sign = match change.tag() {
                ChangeTag::Insert => "+",
                ChangeTag::Delete => "-",
                ChangeTag::Equal => " ",
            };
            lines.push(Line { sign, text: change.value().to_owned() });
        }
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_changed_lines_and_their_neighbours_are_shown() {
        let document = |version: &str| json!({ "title": "Visit", "version": version, "tags": { "a": 1, "b": 2, "c": 3, "d": 4, "e": 5 } });
        let shown = |before: &Value, after: &Value| -> String {
            lines(before, after).iter().map(|line| format!("{}{}\n", line.sign, line.text)).collect()
        };
        let changed = shown(&document("1.0.0"), &document("1.1.0"));
        let signs: Vec<&str> = changed.lines().filter(|line| line.contains("version")).map(|line| &line[..1]).collect();
        assert!(signs == ["-", "+"] && !changed.contains("e: 5"), "{changed}");
        assert_eq!(shown(&document("1.0.0"), &document("1.0.0")), "");
        assert!(shown(&Value::Null, &document("1.0.0")).lines().all(|line| line.starts_with('+')));
    }
}
