//! Compiles the fields that every task can have: `input`, `output`, `export`, `timeout` and `then`.

use super::super::diagnostic::Diagnostic;
use super::super::plan::{DurationSpec, ExportSpec, InputSpec, OutputSpec, Schema, Then};
use super::Compiler;
use crate::json_pointer::join;
use crate::schema;
use crate::suggest;
use crate::time::parse_duration_ms;
use crate::value::{Object, Value};
use std::sync::Arc;

impl Compiler {
    pub(super) fn input_spec(&mut self, fields: &Object, pointer: &str) -> InputSpec {
        let Some((value, pointer)) = fields.get("input").map(|value| (value, join(pointer, "input"))) else { return InputSpec::default() };
        let Some(fields) = self.object(value, &pointer, "`input`", &["schema", "from"]) else { return InputSpec::default() };
        let from = fields.get("from").and_then(|from| self.transform(from, &join(&pointer, "from")));
        InputSpec { schema: self.schema(fields, &pointer), from }
    }

    pub(super) fn output_spec(&mut self, fields: &Object, pointer: &str) -> OutputSpec {
        let Some((value, pointer)) = fields.get("output").map(|value| (value, join(pointer, "output"))) else {
            return OutputSpec::default();
        };
        let Some(fields) = self.object(value, &pointer, "`output`", &["as", "schema"]) else { return OutputSpec::default() };
        let as_ = fields.get("as").and_then(|shape| self.transform(shape, &join(&pointer, "as")));
        OutputSpec { as_, schema: self.schema(fields, &pointer) }
    }

    pub(super) fn export_spec(&mut self, fields: &Object, pointer: &str) -> Option<ExportSpec> {
        let (value, pointer) = fields.get("export").map(|value| (value, join(pointer, "export")))?;
        let fields = self.object(value, &pointer, "`export`", &["as", "schema"])?;
        let shape = self.required(fields, "as", &pointer, "`export`")?;
        let as_ = self.transform(shape, &join(&pointer, "as"))?;
        Some(ExportSpec { as_, schema: self.schema(fields, &pointer) })
    }

    fn schema(&mut self, fields: &Object, pointer: &str) -> Option<Schema> {
        let (value, pointer) = fields.get("schema").map(|value| (value, join(pointer, "schema")))?;
        let fields = self.object(value, &pointer, "`schema`", &["format", "document", "resource"])?;
        if fields.contains_key("resource") {
            let message = "remote schemas are not supported, because the flow must also run while the site is offline";
            self.error_on_key("unsupported", &join(&pointer, "resource"), message, "write the schema inline under `document`");
            return None;
        }
        if let Some(format) = fields.get("format")
            && !format.as_str().is_some_and(|format| format == "json" || format.starts_with("json:"))
        {
            self.error("unsupported", &join(&pointer, "format"), format!("unsupported schema format {format}"), "use `json`");
        }
        let document = self.required(fields, "document", &pointer, "`schema`")?;
        self.check_json_schema(document, &join(&pointer, "document"));
        Some(Arc::new(document.clone()))
    }

    /// Gateways of older releases would take any text for these formats.
    pub(super) fn note_formats_of_fields(&mut self, schema: &Value) {
        if crate::field::without_formats(schema) != *schema {
            self.semantics = self.semantics.max(crate::semantics::FIELDS);
        }
    }

    /// Reports keywords that the validator does not support.
    pub(super) fn check_json_schema(&mut self, document: &Value, pointer: &str) {
        self.note_formats_of_fields(document);
        for violation in schema::check_with_fields(document).err().unwrap_or_default() {
            let on_key = violation.kind == schema::ViolationKind::UnknownKey;
            let diagnostic = Diagnostic::error("bad-schema", format!("{pointer}{}", violation.pointer), violation.message);
            self.diagnostics.push(if on_key { diagnostic.on_key() } else { diagnostic });
        }
    }

    /// `timeout: { after: … }`, or the name of a timeout under `use.timeouts`.
    pub(super) fn timeout(&mut self, fields: &Object, pointer: &str) -> Option<DurationSpec> {
        let (value, pointer) = fields.get("timeout").map(|value| (value, join(pointer, "timeout")))?;
        if let Value::String(name) = value {
            if !self.is_defined("timeouts", name) && parse_duration_ms(name).is_some() {
                let message = format!("`{name}` is a duration, but `timeout` must be a mapping or a name under `use.timeouts`");
                self.error("bad-type", &pointer, message, format!("write `timeout: {{ after: {name} }}`"));
                return None;
            }
            let (definition, pointer) = self.definition("timeouts", name, &pointer)?;
            return self.timeout_spec(&definition, &pointer);
        }
        self.timeout_spec(value, &pointer)
    }

    pub(super) fn timeout_spec(&mut self, value: &Value, pointer: &str) -> Option<DurationSpec> {
        let fields = self.object(value, pointer, "a timeout", &["after"])?;
        let after = self.required(fields, "after", pointer, "a timeout")?;
        let spec = self.duration(after, &join(pointer, "after"))?;
        if matches!(spec, DurationSpec::Millis(0)) {
            self.error("bad-duration", &join(pointer, "after"), "a timeout must be longer than zero", "");
        }
        Some(spec)
    }

    /// Returns the target as its index among the siblings; `resolve_targets` replaces the index with the task id.
    pub(super) fn then(&mut self, value: Option<&Value>, pointer: &str) -> Then {
        let Some(value) = value else { return Then::Continue };
        let Some(name) = self.text(value, pointer, "`then`") else { return Then::Continue };
        match &*name {
            "continue" => return Then::Continue,
            "exit" => return Then::Exit,
            "end" => return Then::End,
            _ => {}
        }
        let Some(siblings) = &self.siblings else {
            let hint = "put the tasks of the branch into a `do`";
            self.error("unknown-target", pointer, format!("cannot jump to `{name}`: a fork branch cannot jump to another branch"), hint);
            return Then::Continue;
        };
        if let Some(at) = siblings.iter().position(|sibling| *sibling == name) {
            return Then::Task(u32::try_from(at).unwrap_or(u32::MAX));
        }
        let near = suggest::nearest(&name, siblings.iter().map(|sibling| &**sibling).chain(["continue", "exit", "end"]));
        let hint = match near {
            Some(near) => format!("did you mean `{near}`?"),
            None => "use the name of a task in the same list, or `continue`, `exit` or `end`".into(),
        };
        self.error("unknown-target", pointer, format!("there is no task `{name}` in this list"), hint);
        Then::Continue
    }
}
