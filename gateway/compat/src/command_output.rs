//! Follows the output of `device.command` through a flow, to tell an old status from a word of the flow's author.
//! In doubt, an expression counts as reading that output.

use serde_json::Value;
use std::collections::BTreeSet;

const COMMAND: &str = "device.command";
const FIELDS: [&str; 3] = ["status", "said", "detail"];
/// Each further pass follows one jump backwards.
const PASSES: usize = 4;

/// Whether an expression that contains `word` can read what a command has returned.
pub(crate) fn meets(flow: &Value, word: &str) -> bool {
    let mut trail = Trail { word, ..Trail::default() };
    for _ in 0..PASSES {
        let carries = trail.list(&flow["do"], false) || trail.targets.contains("end");
        trail.reads(&flow["output"], carries);
    }
    trail.is_met || flow["use"].to_string().contains(COMMAND)
}

/// In its methods, `carries` says whether the input can hold the output of a command, and the result says so of their output.
#[derive(Default)]
struct Trail<'a> {
    word: &'a str,
    is_met: bool,
    is_exported: bool,
    /// The words of all that has reshaped the output. It can be in the context under any of them.
    names: BTreeSet<String>,
    /// Where `then` takes it.
    targets: BTreeSet<String>,
}

impl Trail<'_> {
    fn list(&mut self, list: &Value, mut carries: bool) -> bool {
        for (name, task) in entries(list) {
            carries |= self.targets.contains(name);
            carries = self.task(task, carries);
        }
        carries || list.is_array() && self.targets.contains("exit")
    }

    fn task(&mut self, task: &Value, mut carries: bool) -> bool {
        carries |= self.shapes(&task["input"], carries);
        carries |= self.reads(&task["for"], carries) || task.get("for").is_some() && task["do"].to_string().contains(COMMAND);
        for key in ["if", "while", "switch", "with", "emit", "raise", "run", "listen", "wait"] {
            self.reads(&task[key], carries);
        }
        let mut result = match task["call"].as_str() {
            Some(call) => call.starts_with(COMMAND),
            None if task.get("set").is_some() => self.shapes(&task["set"], carries),
            None => carries && task.get("listen").is_none(),
        };
        for list in [&task["do"], &task["try"], &task["catch"]["do"], &task["foreach"]["do"]].into_iter().filter(|list| list.is_array()) {
            result |= self.list(list, carries);
        }
        for (_, branch) in entries(&task["fork"]["branches"]) {
            result |= self.task(branch, carries);
        }
        let keeps_input = |key: &str| carries && task[key].to_string().contains("$input");
        if task["output"].get("as").is_some() {
            result = self.shapes(&task["output"]["as"], result || keeps_input("output"));
        }
        self.is_exported |= self.shapes(&task["export"]["as"], result || keeps_input("export"));
        // A task that is skipped passes its input on.
        result |= carries && task.get("if").is_some();
        if result {
            let jumps = entries(&task["switch"]).map(|(_, case)| case).chain([task]);
            self.targets.extend(jumps.filter_map(|jump| jump["then"].as_str()).map(str::to_owned));
        }
        result
    }

    fn shapes(&mut self, shape: &Value, carries: bool) -> bool {
        let reads = self.reads(shape, carries);
        if reads {
            self.names.extend(shape.to_string().replace("\\n", " ").split(|letter| !is_in_name(letter)).map(str::to_owned));
        }
        reads
    }

    fn reads(&mut self, part: &Value, carries: bool) -> bool {
        match part {
            Value::Array(items) => items.iter().filter(|item| self.reads(item, carries)).count() > 0,
            Value::Object(fields) => fields.values().filter(|field| self.reads(field, carries)).count() > 0,
            Value::String(text) => {
                // The step after an index continues its path.
                let joined = text.replace("[0].", ".");
                let mut paths = joined.split(|letter: char| !is_in_name(letter) && !"$.".contains(letter));
                let reads = paths.any(|path| self.is_in_context(path) || carries && is_in_input(path));
                self.is_met |= reads && text.contains(self.word);
                reads
            }
            _ => false,
        }
    }

    fn is_in_context(&self, path: &str) -> bool {
        let Some(rest) = path.strip_prefix("$context").filter(|_| self.is_exported) else { return false };
        rest.split('.').nth(1).is_none_or(|key| FIELDS.contains(&key) || self.names.contains(key))
    }
}

fn is_in_input(path: &str) -> bool {
    match path.split('.').next() {
        Some("$" | "$context" | "$workflow" | "$settings") => false,
        // As in `{ status }`.
        _ => path.starts_with(['.', '$']) || FIELDS.contains(&path),
    }
}

fn is_in_name(letter: char) -> bool {
    letter.is_alphanumeric() || letter == '_'
}

/// The names and bodies in a list of tasks, branches or cases.
fn entries(list: &Value) -> impl Iterator<Item = (&String, &Value)> {
    list.as_array().into_iter().flatten().filter_map(Value::as_object).flatten()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_comparison_that_can_see_a_command_is_old() {
        for (tasks, expected) in [
            ("{ a: { RING } }, { b: { if: '.IS' } }", true),
            ("{ a: { try: [ { c: { RING, output: { as: '{ status }' } } } ] } }, { b: { if: '.IS' } }", true),
            ("{ a: { RING, export: { as: '$context + { bell: . }' } } }, ASK, { b: { if: '$context.bell.IS' } }", true),
            ("{ b: { if: '.IS' } }, { a: { RING, then: b } }", true),
            ("{ b: { if: '.IS' } }, { a: { RING } }", false),
            ("{ a: { RING } }, ASK, { b: { if: '.IS' } }", false),
            ("{ a: { RING } }, { b: { if: '$workflow.input[0].data.IS' } }", false),
            ("{ a: { RING, export: { as: '$context + { bell: . }' } } }, { b: { if: '$context.parcel.IS' } }", false),
        ] {
            let text = tasks.replace("RING", "call: device.command").replace("ASK", "{ ask: { call: http } }");
            let text = format!("do: [ {} ]", text.replace("IS", "status == \"transported\""));
            let flow = Value::from(&spalla_shared::flow::document::read(&text).unwrap().value);
            assert_eq!(meets(&flow, "\"transported\""), expected, "{tasks}");
        }
    }
}
