//! Compiles the canonical JSON of a flow document into a [`Plan`]. Every replica does this at deploy and again after a restart, so the
//! result is deterministic and the work is bounded. Reports all errors, not only the first.

mod call;
mod common_fields;
mod custom_function;
mod definitions;
mod document;
mod door_tasks;
mod events;
mod http;
mod implied_effects;
mod process;
mod settings;
mod task;
mod task_kinds;
mod template;
mod values;
pub use template::expression_part;
mod try_catch;

use super::diagnostic::{Diagnostic, Diagnostics};
use super::dsl::Dsl;
use super::plan::{FlowKey, Plan, Task};
use super::settings::SettingsSchema;
use crate::value::{DEPTH_MAX, Value};
use definitions::Definitions;
use sha2::{Digest, Sha256};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Maximum number of tasks in one flow, including those of extensions. Every replica keeps them in memory.
pub const TASK_COUNT_MAX: usize = 2_000;
/// Maximum size of a document ([`Value::size`]): it is stored in a single log entry.
pub const DOCUMENT_SIZE_MAX: usize = 256 * 1024;

impl Plan {
    /// Compiles the canonical JSON of a flow document. Diagnostics have JSON pointers but no lines, since there is no text.
    ///
    /// Every gateway does this with deployed flows, also with those that an older build accepted. So nothing that was valid may become
    /// invalid here: a new rule belongs into `flow::lint` or `spalla_engine::declare::validation`, which only the proposing gateway runs.
    pub fn compile(document: &Value) -> Result<Self, Vec<Diagnostic>> {
        let compiled = compile(document);
        compiled.plan.ok_or(compiled.diagnostics.list)
    }
}

pub(crate) struct Compiled {
    /// `None` if there are errors.
    pub plan: Option<Plan>,
    pub diagnostics: Diagnostics,
    /// Calls that name a catalog function without its version: (pointer, full name).
    pub pins: Vec<(String, String)>,
}

pub(crate) fn compile(document: &Value) -> Compiled {
    let mut compiler = Compiler::default();
    let plan = match check_limits(document) {
        Ok(()) => compiler.document(document),
        Err(diagnostic) => {
            compiler.diagnostics.push(diagnostic);
            None
        }
    };
    let plan = plan.filter(|_| !compiler.diagnostics.has_errors());
    Compiled { plan, diagnostics: compiler.diagnostics, pins: compiler.pins }
}

/// Checks the literal arguments of a call of another system against the schema of the operation.
pub(crate) fn check_arguments(name: &str, schema: &Value, with: &Value, pointer: &str) -> Vec<Diagnostic> {
    Compiler::check_connection_arguments(name, schema, with, pointer)
}

/// SHA-256 of the canonical JSON, lower-case hex.
pub fn hash(document: &Value) -> Arc<str> {
    hex::encode(Sha256::digest(document.to_json())).into()
}

#[derive(Default)]
struct Compiler {
    diagnostics: Diagnostics,
    pins: Vec<(String, String)>,
    /// A task reserves its slot when it is read, so that ids follow the document order; the slot is filled after it is compiled.
    tasks: Vec<Option<Task>>,
    definitions: Definitions,
    /// Variables of enclosing `for`, `catch` and `foreach`.
    scope: Vec<Arc<str>>,
    /// Names of the tasks that `then` can jump to; `None` for the branches of a fork.
    siblings: Option<Vec<Arc<str>>>,
    /// Set while definitions under `use` are checked: the variables at their places of use are not known yet.
    allow_any_variable: bool,
    /// The function under `use.functions` that is being compiled.
    current_function: Option<Arc<str>>,
    /// Functions under `use.functions` that have an error themselves.
    invalid_functions: BTreeSet<Arc<str>>,
    /// Total size of the functions that have been inlined into calls so far.
    inlined_size: usize,
    /// The highest semantics version that a feature of the document needs.
    semantics: u32,
    dsl: Dsl,
    key: Option<FlowKey>,
    settings: SettingsSchema,
    /// Also those of settings with an error.
    setting_names: Vec<Arc<str>>,
    /// See [`Plan::uses_settings`].
    uses_settings: bool,
}

impl Compiler {
    fn error(&mut self, code: &str, pointer: &str, message: impl Into<String>, suggestion: impl Into<String>) {
        let suggestion = suggestion.into();
        let diagnostic = Diagnostic::error(code, pointer, message);
        self.diagnostics.push(if suggestion.is_empty() { diagnostic } else { diagnostic.suggest(suggestion) });
    }
    fn error_on_key(&mut self, code: &str, pointer: &str, message: impl Into<String>, suggestion: impl Into<String>) {
        let suggestion = suggestion.into();
        let diagnostic = Diagnostic::error(code, pointer, message).on_key();
        self.diagnostics.push(if suggestion.is_empty() { diagnostic } else { diagnostic.suggest(suggestion) });
    }
}

/// Checks the depth and the size of the document. All later recursion follows the document, so its depth must be limited first.
fn check_limits(document: &Value) -> Result<(), Diagnostic> {
    let mut open = vec![(document, 0)];
    let mut nodes = 0usize;
    while let Some((value, depth)) = open.pop() {
        nodes += 1;
        if depth > DEPTH_MAX || nodes > super::document::NODE_COUNT_MAX {
            return Err(Diagnostic::error(
                "too-deep",
                "",
                format!("the flow is nested deeper than {DEPTH_MAX} levels or has too many nodes"),
            ));
        }
        match value {
            Value::Array(items) => open.extend(items.iter().map(|item| (item, depth + 1))),
            Value::Object(fields) => open.extend(fields.values().map(|item| (item, depth + 1))),
            _ => {}
        }
    }
    let size = document.size();
    if size > DOCUMENT_SIZE_MAX {
        return Err(Diagnostic::error("too-large", "", format!("the flow has {size} bytes, more than the limit of {DOCUMENT_SIZE_MAX}")));
    }
    Ok(())
}

#[cfg(test)]
#[path = "tests.rs"]
mod tests;
