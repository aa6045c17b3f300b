//! Compiles `call`: functions of the default catalog, `http`, and errors for unsupported calls. `custom_function` compiles calls of
//! functions under `use.functions`.

use super::super::catalog::{self, Function};
use super::super::diagnostic::Diagnostic;
use super::super::plan::{Call, TaskKind};
use super::Compiler;
use super::template::{expression_part, has_expression};
use crate::field;
use crate::form_field::FormField;
use crate::json_pointer::join;
use crate::schema;
use crate::semantics;
use crate::suggest;
use crate::value::{Object, Value};
use std::sync::Arc;

/// Calls of the language that Spalla does not support, and what to use instead.
const UNSUPPORTED: [(&str, &str); 5] = [
    ("grpc", "use `call: http` instead"),
    ("openapi", "OpenAPI documents are not downloaded; `spalla connector import` turns one into a connector, or use `call: http`"),
    ("asyncapi", "AsyncAPI documents are not downloaded; use `emit`, `listen` or `device.command` instead"),
    ("a2a", "use `call: http` instead"),
    ("mcp", "use `call: http` instead"),
];

/// Whether `name` is a built-in name of `call`, which a function under `use.functions` cannot have.
pub(super) fn is_built_in(name: &str) -> bool {
    name == "http" || catalog::resolve(name).is_ok() || UNSUPPORTED.iter().any(|(unsupported, _)| *unsupported == name)
}

/// The highest semantics version that an argument, or a value of an argument, needs. `path`: the function and the keys down to `value`.
fn newest_argument(path: &str, value: &Value) -> u32 {
    let newest = match value {
        Value::Object(fields) => fields.iter().map(|(key, value)| newest_argument(&format!("{path}.{key}"), value)).max(),
        Value::Array(items) => items.iter().map(|item| newest_argument(path, item)).max(),
        Value::String(text) => Some(semantics::since("function", &format!("{path}={text}"))),
        _ => None,
    };
    newest.unwrap_or_default().max(semantics::since("function", path))
}

impl Compiler {
    pub(super) fn call(&mut self, fields: &Object, pointer: &str) -> Option<TaskKind> {
        let at = join(pointer, "call");
        let name = self.text(fields.get("call")?, &at, "`call`")?;
        if self.reject_nested_call(&name, &at) {
            return None;
        }
        let with = fields.get("with").cloned();
        let with_at = if with.is_some() { join(pointer, "with") } else { pointer.to_owned() };
        let with = with.unwrap_or_else(Value::empty_object);
        let mut target = self.call_target(&name, &at, &with, &with_at);
        let metadata = fields.get("metadata").and_then(Value::as_object);
        if let (Some(metadata), Some(TaskKind::Call(Call::Http(http)))) = (metadata, &mut target) {
            http.opens = self.boolean(metadata, "spalla/opens", &join(pointer, "metadata"), false);
        }
        target
    }

    fn call_target(&mut self, name: &Arc<str>, at: &str, with: &Value, with_at: &str) -> Option<TaskKind> {
        if &**name == "http" {
            return self.http(with, with_at).map(|http| TaskKind::Call(Call::Http(http)));
        }
        if catalog::connection_call(name).is_some() {
            // Whether the connection exists, and what the operation expects, is checked together with the connections.
            self.semantics = self.semantics.max(semantics::CONNECTIONS);
            if with.as_object().is_none() && with.as_str().is_none_or(|text| expression_part(text).is_none()) {
                self.error("bad-type", with_at, format!("`with` of `{name}` must be a mapping, not {}", with.type_name()), "");
            }
            return Some(TaskKind::Call(Call::Function { function: name.clone(), with: self.template(with, with_at) }));
        }
        let function = self.catalog_function(name, at)?;
        self.semantics = self.semantics.max(newest_argument(&function.name, with));
        if **name == *function.name {
            self.pins.push((at.to_owned(), function.full_name()));
        }
        self.check_arguments(function, with, with_at);
        let function_name = Arc::from(function.name.as_str());
        Some(TaskKind::Call(Call::Function { function: function_name, with: self.template(with, with_at) }))
    }

    fn catalog_function(&mut self, name: &str, at: &str) -> Option<&'static Function> {
        if let Some((_, alternative)) = UNSUPPORTED.iter().find(|(unsupported, _)| *unsupported == name) {
            self.error("unsupported", at, format!("`call: {name}` is not supported"), *alternative);
            return None;
        }
        if name.contains("://") {
            let message = "remote functions are not supported, because the flow must also run while the site is offline";
            self.error("unsupported", at, message, "use a function of the default catalog, or `call: http`");
            return None;
        }
        match catalog::resolve(name) {
            Ok(function) => Some(function),
            Err(unknown) => {
                let own = self.defined_names("functions");
                let custom = suggest::nearest(name, own.iter().map(|name| &**name).chain(["http"]));
                let hint = custom.map(|near| format!("did you mean `{near}`?")).or_else(|| unknown.hint());
                self.diagnostics.push(Diagnostic::error("unknown-function", at, unknown.to_string()).maybe_suggest(hint));
                None
            }
        }
    }

    /// Checks the arguments of a call of another system, as [`Self::check_arguments`] does for functions of the catalog.
    pub(super) fn check_connection_arguments(name: &str, schema: &Value, with: &Value, pointer: &str) -> Vec<Diagnostic> {
        let mut compiler = Self::default();
        compiler.check_literal(schema, with, pointer, name);
        compiler.diagnostics.list
    }

    /// Checks the literal values in `with`. Expressions are checked when the flow runs.
    fn check_arguments(&mut self, function: &Function, with: &Value, pointer: &str) {
        if with.as_str().is_some_and(|text| expression_part(text).is_some()) {
            return;
        }
        if with.as_object().is_none() {
            self.error("bad-type", pointer, format!("`with` of `{}` must be a mapping, not {}", function.name, with.type_name()), "");
            return;
        }
        self.check_literal(&function.with_schema, with, pointer, &function.name);
        if let Some(form) = with.get("form").filter(|form| function.name == "human.task" && !has_expression(form) && !is_short_form(form)) {
            self.check_json_schema(form, &join(pointer, "form"));
        }
        if function.name.starts_with("human.") {
            ["show", "ask"].into_iter().for_each(|key| self.check_form_fields(with.get(key), &join(pointer, key)));
        }
    }

    /// A field whose declaration has an expression is checked when the flow runs.
    fn check_form_fields(&mut self, list: Option<&Value>, pointer: &str) {
        for (index, written) in list.and_then(Value::as_array).unwrap_or_default().iter().enumerate() {
            let Some(keys) = written.as_object() else { continue };
            if keys.iter().any(|(key, value)| **key != *"value" && has_expression(value)) {
                continue;
            }
            let mistakes = match FormField::read(written) {
                Ok(read) => field::check(&[read.field]).into_iter().map(|(_, mistake)| mistake).collect(),
                Err(mistake) => vec![mistake],
            };
            for mistake in mistakes {
                self.diagnostics.push(Diagnostic::error("bad-argument", join(pointer, index), mistake));
            }
        }
    }

    fn check_literal(&mut self, schema: &Value, value: &Value, pointer: &str, function: &str) {
        if value.as_str().is_some_and(|text| expression_part(text).is_some()) {
            return;
        }
        if !has_expression(value) {
            return self.report_violations(schema, value, pointer, function);
        }
        match value {
            Value::Object(fields) => {
                let known = schema.get("properties").and_then(Value::as_object);
                // Validate only the keys: the values of expressions are not known yet.
                let mut keys_only = Object::new();
                for key in ["required", "oneOf", "anyOf", "additionalProperties"] {
                    if let Some(part) = schema.get(key) {
                        keys_only.insert(key.into(), part.clone());
                    }
                }
                if let Some(known) = known {
                    let any = known.keys().map(|key| (key.clone(), Value::Bool(true))).collect();
                    keys_only.insert("properties".into(), Value::Object(Arc::new(any)));
                }
                self.report_violations(&Value::Object(Arc::new(keys_only)), value, pointer, function);
                for (key, item) in fields.iter() {
                    if let Some(part) = known.and_then(|known| known.get(key)) {
                        self.check_literal(part, item, &join(pointer, key), function);
                    }
                }
            }
            Value::Array(items) => {
                let Some(part) = schema.get("items") else { return };
                for (index, item) in items.iter().enumerate() {
                    self.check_literal(part, item, &join(pointer, index), function);
                }
            }
            _ => self.report_violations(schema, value, pointer, function),
        }
    }

    fn report_violations(&mut self, schema: &Value, value: &Value, pointer: &str, function: &str) {
        for violation in schema::validate(schema, value).err().unwrap_or_default() {
            let at = format!("{pointer}{}", violation.pointer);
            let diagnostic = Diagnostic::error("bad-argument", at, format!("`{function}`: {}", violation.message));
            let on_key = matches!(violation.kind, schema::ViolationKind::UnknownKey | schema::ViolationKind::MissingKey);
            self.diagnostics.push(if on_key { diagnostic.on_key() } else { diagnostic });
        }
    }
}

/// Whether `form` maps field names to types (`{verified: boolean}`), the short form of a schema.
fn is_short_form(form: &Value) -> bool {
    let types = ["boolean", "string", "number", "integer", "object", "array"];
    form.as_object().is_some_and(|fields| fields.values().all(|kind| kind.as_str().is_some_and(|kind| types.contains(&kind))))
}
