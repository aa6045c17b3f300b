//! Compiles lists of named tasks and determines the type of each task.

use super::super::plan::{Task, TaskId, TaskKind, Then};
use super::{Compiler, TASK_COUNT_MAX};
use crate::json_pointer::join;
use crate::suggest;
use crate::value::{Object, Value};
use std::collections::BTreeSet;
use std::sync::Arc;

const COMMON: [&str; 7] = ["if", "input", "output", "export", "timeout", "then", "metadata"];
/// The key that defines the type of a task, and the additional keys of that type.
const KINDS: [(&str, &[&str]); 12] = [
    ("call", &["with"]),
    ("emit", &[]),
    ("for", &["while", "do"]),
    ("fork", &[]),
    ("listen", &["foreach"]),
    ("raise", &[]),
    ("run", &[]),
    ("set", &[]),
    ("switch", &[]),
    ("try", &["catch"]),
    ("wait", &[]),
    ("do", &[]),
];

impl Compiler {
    /// Compiles the tasks under `do`, `try`, `before` and the like; `pointer` refers to the list.
    pub(super) fn task_list(&mut self, value: &Value, pointer: &str, what: &str) -> Vec<TaskId> {
        self.named_tasks(value, pointer, what, true)
    }

    /// Compiles the branches of a fork. Each is one task and cannot jump to another branch.
    pub(super) fn fork_branches(&mut self, value: &Value, pointer: &str) -> Vec<TaskId> {
        self.named_tasks(value, pointer, "`branches`", false)
    }

    fn named_tasks(&mut self, value: &Value, pointer: &str, what: &str, jumps: bool) -> Vec<TaskId> {
        let Some(items) = self.non_empty_list(value, pointer, what) else { return Vec::new() };
        let mut named = Vec::new();
        let mut seen = BTreeSet::new();
        for (index, item) in items.iter().enumerate() {
            let Some((name, definition, at)) = self.named_item(item, &join(pointer, index), "a task") else { continue };
            self.check_task_name(&name, &at, &mut seen);
            named.push((name, definition, at));
        }
        let names = named.iter().map(|(name, _, _)| name.clone()).collect();
        let outer_siblings = std::mem::replace(&mut self.siblings, jumps.then_some(names));
        let ids: Vec<TaskId> = named.iter().filter_map(|(name, definition, at)| self.task(name, definition, at)).collect();
        self.siblings = outer_siblings;
        self.resolve_targets(&ids);
        ids
    }

    fn check_task_name(&mut self, name: &Arc<str>, pointer: &str, seen: &mut BTreeSet<Arc<str>>) {
        if name.trim().is_empty() {
            self.error_on_key("missing-name", pointer, "a task has no name", "");
        } else if matches!(&**name, "continue" | "exit" | "end") {
            self.error_on_key("bad-name", pointer, format!("`{name}` is reserved as a keyword of `then`"), "rename the task");
        } else if !seen.insert(name.clone()) {
            let message = format!("duplicate task `{name}` in the same list");
            self.error_on_key("duplicate-name", pointer, message, "rename one of them: `then` must identify a single task");
        }
    }

    /// Replaces the index of each `then` target among its siblings with the task id.
    fn resolve_targets(&mut self, ids: &[TaskId]) {
        let resolve = |then: &mut Then| {
            if let Then::Task(at) = then {
                *then = ids.get(*at as usize).map_or(Then::Continue, |id| Then::Task(*id));
            }
        };
        for id in ids {
            let Some(Some(task)) = self.tasks.get_mut(*id as usize) else { continue };
            resolve(&mut task.then);
            match &mut task.kind {
                TaskKind::Switch(cases) => cases.iter_mut().for_each(|case| resolve(&mut case.then)),
                TaskKind::Try(attempt) => attempt.catch.then.iter_mut().for_each(resolve),
                _ => {}
            }
        }
    }

    fn task(&mut self, name: &Arc<str>, definition: &Value, pointer: &str) -> Option<TaskId> {
        let id = TaskId::try_from(self.tasks.len()).ok().filter(|_| self.tasks.len() < TASK_COUNT_MAX);
        let Some(id) = id else {
            let hint = "split it into flows that call each other with `run: { workflow: … }`";
            self.error_on_key("too-large", "/do", format!("more than {TASK_COUNT_MAX} tasks in one flow"), hint);
            return None;
        };
        self.tasks.push(None);
        let what = format!("the task `{name}`");
        let Some(fields) = definition.as_object() else {
            self.error(
                "bad-type",
                pointer,
                format!("{what} must be a mapping, not {}", definition.type_name()),
                "write what the task does, e.g. `call: audit.note`",
            );
            return Some(id);
        };
        let kind = self.task_type(fields, pointer, &what);
        let mut task = Task {
            id,
            reference: pointer.into(),
            name: name.clone(),
            definition: definition.clone(),
            condition: fields.get("if").and_then(|condition| self.expression(condition, &join(pointer, "if"))),
            input: self.input_spec(fields, pointer),
            output: self.output_spec(fields, pointer),
            export: self.export_spec(fields, pointer),
            timeout: self.timeout(fields, pointer),
            then: self.then(fields.get("then"), &join(pointer, "then")),
            function: None,
            kind: TaskKind::Do(Vec::new()),
        };
        if let Some(metadata) = fields.get("metadata")
            && metadata.as_object().is_none()
        {
            self.error("bad-type", &join(pointer, "metadata"), "`metadata` must be a mapping", "");
        }
        match self.custom_function_name(fields).filter(|_| kind == Some("call")) {
            Some(function) => {
                if let Some(call) = self.custom_call(&function, fields, pointer) {
                    task.timeout = task.timeout.or(call.timeout);
                    (task.kind, task.function) = (call.kind, Some(Box::new(call.function)));
                }
            }
            None => {
                if let Some(kind) = kind.and_then(|kind| self.task_kind(kind, fields, pointer)) {
                    task.kind = kind;
                }
            }
        }
        if let Some(slot) = self.tasks.get_mut(id as usize) {
            *slot = Some(task);
        }
        Some(id)
    }

    pub(super) fn task_type(&mut self, fields: &Object, pointer: &str, what: &str) -> Option<&'static str> {
        let present: Vec<(&str, &[&str])> = KINDS.into_iter().filter(|(kind, _)| fields.contains_key(kind)).collect();
        let (kind, extra) = match present.as_slice() {
            [one] | [one @ ("for", _), ("do", _)] => *one,
            [] => {
                let kinds = KINDS.map(|(kind, _)| kind);
                let near = fields.keys().find_map(|key| suggest::nearest(key, kinds).map(|near| (key, near)));
                let hint = near
                    .map_or_else(|| format!("add one of {}", kinds.join(", ")), |(key, near)| format!("`{key}`: did you mean `{near}`?"));
                self.error_on_key("missing-task-type", pointer, format!("{what} has no type"), hint);
                return None;
            }
            [(one, _), (two, _), ..] => {
                let message = format!("{what} has two types, `{one}` and `{two}`");
                self.error_on_key("multiple-task-types", pointer, message, "split it into two tasks");
                return None;
            }
        };
        let allowed: Vec<&str> = [kind].into_iter().chain(extra.iter().copied()).chain(COMMON).collect();
        self.check_keys(fields, pointer, &format!("{what} (`{kind}`)"), &allowed);
        Some(kind)
    }
}
