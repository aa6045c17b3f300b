//! Compiles custom functions: tasks under `use.functions` that `call` runs by name. As the specification requires, the `with` of the call
//! becomes the input of the function; it is not merged into the function's own arguments.
//!
//! Every function is checked once, even if it is never called, and inlined into each task that calls it. A call is therefore a single task
//! in traces and errors. A custom function cannot call another one, which keeps inlining finite.

use super::super::diagnostic::Diagnostic;
use super::super::plan::{DurationSpec, Function, TaskKind};
use super::call::is_built_in;
use super::template::expression_part;
use super::{Compiler, DOCUMENT_SIZE_MAX};
use crate::json_pointer::join;
use crate::value::{Object, Value};
use std::sync::Arc;

/// Maximum total size of all inlined functions of one flow ([`Value::size`]): every replica keeps them in memory.
const INLINED_SIZE_MAX: usize = 4 * DOCUMENT_SIZE_MAX;

/// A call of a custom function.
pub(super) struct CustomCall {
    pub kind: TaskKind,
    pub function: Function,
    /// Timeout of the function. Applies if the calling task has none.
    pub timeout: Option<DurationSpec>,
}

impl Compiler {
    /// Name of the custom function that a task calls; `None` if it calls something else.
    pub(super) fn custom_function_name(&self, fields: &Object) -> Option<Arc<str>> {
        let Some(Value::String(name)) = fields.get("call") else { return None };
        self.is_defined("functions", name).then(|| name.clone())
    }

    /// Compiles a task that calls the custom function `name`. Returns `None` if the function or its arguments have errors, which are
    /// reported.
    pub(super) fn custom_call(&mut self, name: &Arc<str>, fields: &Object, pointer: &str) -> Option<CustomCall> {
        let at = join(pointer, "call");
        let (definition, _) = self.definition("functions", name, &at)?;
        if self.reject_nested_call(name, &at) {
            return None;
        }
        let arguments = fields.get("with").and_then(|with| self.call_arguments(name, with, &join(pointer, "with")));
        self.inlined_size = self.inlined_size.saturating_add(definition.size());
        if self.inlined_size > INLINED_SIZE_MAX {
            let message =
                format!("functions and their calls exceed {INLINED_SIZE_MAX} bytes, because each call gets a copy of its function");
            self.error("too-large", &at, message, "move the function into a flow of its own and call it with `run: { workflow: … }`");
            return None;
        }
        if self.invalid_functions.contains(name) {
            // Already reported at its definition.
            return None;
        }
        let inner = definition.as_object()?;
        let (diagnostic_count, pin_count) = (self.diagnostics.list.len(), self.pins.len());
        let call = self.inline_function(name, inner, pointer);
        // Errors that occur only here (e.g. a variable that is undefined in this place) are reported at the call. Function names are pinned
        // at the definition.
        for diagnostic in self.diagnostics.list.iter_mut().skip(diagnostic_count) {
            let message = format!("in the function `{name}`: {}", diagnostic.message);
            let moved = Diagnostic::error(&diagnostic.code, at.as_str(), message).maybe_suggest(diagnostic.suggestion.take());
            *diagnostic = Diagnostic { severity: diagnostic.severity, ..moved };
        }
        self.pins.truncate(pin_count);
        let mut call = call?;
        call.function.arguments = arguments;
        Some(call)
    }

    /// Reports a call of a custom function inside another one. Returns whether it is such a call.
    pub(super) fn reject_nested_call(&mut self, name: &str, at: &str) -> bool {
        let Some(outer) = self.current_function.clone().filter(|_| self.is_defined("functions", name)) else { return false };
        let message = format!("the function `{outer}` calls `{name}`, but functions under `use.functions` cannot call each other");
        self.error("bad-value", at, message, "copy the content of the called function");
        true
    }

    fn call_arguments(&mut self, name: &str, with: &Value, pointer: &str) -> Option<super::super::plan::Template> {
        let whole = with.as_str().is_some_and(|text| expression_part(text).is_some());
        if with.as_object().is_none() && !whole {
            let message = format!("`with` of `{name}` must be a mapping or an expression, not {}", with.type_name());
            self.error("bad-type", pointer, message, "`with` is the input of the function; write `with: { name: value }`");
            return None;
        }
        Some(self.template(with, pointer))
    }

    /// Compiles the function as if it were written at `pointer`.
    fn inline_function(&mut self, name: &Arc<str>, fields: &Object, pointer: &str) -> Option<CustomCall> {
        let what = format!("the function `{name}`");
        let kind = self.task_type(fields, pointer, &what)?;
        for (key, hint) in [
            ("if", "use `if` in the task that calls the function"),
            ("then", "use `then` in the task that calls the function"),
            ("switch", "a function has no other tasks to jump to; use `switch` in the flow"),
        ] {
            if fields.contains_key(key) {
                self.error_on_key("unsupported", &join(pointer, key), format!("{what} cannot have `{key}`"), hint);
            }
        }
        if fields.get("catch").is_some_and(|catch| catch.get("then").is_some()) {
            let hint = "a function has no other tasks to jump to; put the `try` around the task that calls the function";
            let message = format!("the `catch` of {what} cannot have `then`");
            self.error_on_key("unsupported", &join(&join(pointer, "catch"), "then"), message, hint);
            return None;
        }
        let outer = (self.current_function.replace(name.clone()), self.siblings.take());
        let function = Function {
            name: name.clone(),
            definition: Value::Object(Arc::new(fields.clone())),
            arguments: None,
            input: self.input_spec(fields, pointer),
            output: self.output_spec(fields, pointer),
            export: self.export_spec(fields, pointer),
        };
        let timeout = self.timeout(fields, pointer);
        let kind = self.task_kind(kind, fields, pointer);
        (self.current_function, self.siblings) = outer;
        Some(CustomCall { kind: kind?, function, timeout })
    }

    /// Checks a definition under `use.functions`.
    pub(super) fn check_custom_function(&mut self, name: &Arc<str>, value: &Value, pointer: &str) {
        let diagnostic_count = self.diagnostics.list.len();
        if is_built_in(name) {
            self.error_on_key("bad-name", pointer, format!("`{name}` is the name of a built-in function"), "choose another name");
        }
        match value.as_object() {
            Some(fields) => {
                let task_count = self.tasks.len();
                self.inline_function(name, fields, pointer);
                self.tasks.truncate(task_count);
            }
            None => {
                let message = format!("a function must be a task, not {}", value.type_name());
                self.error("bad-type", pointer, message, "write what the function does, e.g. `call: http` and `with: …`");
            }
        }
        if self.diagnostics.list.iter().skip(diagnostic_count).any(Diagnostic::is_error) {
            self.invalid_functions.insert(name.clone());
        }
    }
}
