//! Compiles `use`: definitions that tasks refer to by name. Every definition is checked once, even if it is unused, and compiled again
//! at each place of use.

use super::super::diagnostic::Diagnostic;
use super::super::plan::Extension;
use super::Compiler;
use crate::json_pointer::join;
use crate::suggest;
use crate::value::{Object, Value};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

const KINDS: [&str; 5] = ["authentications", "errors", "functions", "retries", "timeouts"];
/// Values of `extend`. In the specification, `composite` means `do` and `fork`.
const EXTENDABLE: [&str; 14] =
    ["all", "call", "composite", "do", "emit", "for", "fork", "listen", "raise", "run", "set", "switch", "try", "wait"];

#[derive(Default)]
pub(super) struct Definitions {
    /// By kind (`retries`, …) and name.
    named: BTreeMap<&'static str, Object>,
    pub secrets: Vec<Arc<str>>,
    /// (kind, name) of the definitions that are referenced.
    used: BTreeSet<(&'static str, Arc<str>)>,
}

impl Compiler {
    /// The definition with this name, and the pointer to it.
    pub(super) fn definition(&mut self, kind: &'static str, name: &str, used_at: &str) -> Option<(Value, String)> {
        let pointer = join(&format!("/use/{kind}"), name);
        let known = self.definitions.named.get(kind);
        if let Some(found) = known.and_then(|known| known.get(name)).cloned() {
            self.definitions.used.insert((kind, name.into()));
            return Some((found, pointer));
        }
        let hint = match known {
            Some(known) if !known.is_empty() => suggest::hint(name, known.keys().map(|key| &**key).collect::<Vec<_>>()).unwrap_or_default(),
            _ => format!("define it under `use.{kind}`"),
        };
        self.error("unknown-name", used_at, format!("there is no `{name}` under `use.{kind}`"), hint);
        None
    }

    /// Reads and checks all definitions. Must run before tasks are compiled.
    pub(super) fn read_definitions(&mut self, value: &Value) {
        let keys = ["authentications", "catalogs", "errors", "extensions", "functions", "retries", "secrets", "timeouts"];
        let Some(fields) = self.object(value, "/use", "`use`", &keys) else { return };
        if fields.contains_key("catalogs") {
            let message = "remote catalogs are not supported, because the flow must also run while the site is offline";
            self.error_on_key("unsupported", "/use/catalogs", message, "the `default` catalog needs no entry");
        }
        self.read_secrets(fields.get("secrets"));
        for kind in KINDS {
            let Some(value) = fields.get(kind) else { continue };
            match value.as_object() {
                Some(named) => {
                    self.definitions.named.insert(kind, named.clone());
                }
                None => self.error("bad-type", &format!("/use/{kind}"), format!("`{kind}` must map names to definitions"), ""),
            }
        }
        self.allow_any_variable = true;
        for kind in KINDS {
            for (name, value) in self.definitions.named.get(kind).cloned().unwrap_or_default() {
                self.check_definition(kind, &name.clone().into(), &value, &join(&format!("/use/{kind}"), &name));
            }
        }
        self.allow_any_variable = false;
    }

    fn check_definition(&mut self, kind: &str, name: &Arc<str>, value: &Value, pointer: &str) {
        match kind {
            "authentications" => {
                self.authentication_spec(value, pointer);
            }
            "errors" => {
                self.error_spec(value, pointer);
            }
            "functions" => self.check_custom_function(name, value, pointer),
            "retries" => {
                self.retry_spec(value, pointer);
            }
            _ => {
                self.timeout_spec(value, pointer);
            }
        }
    }

    fn read_secrets(&mut self, value: Option<&Value>) {
        let Some(value) = value else { return };
        let Some(names) = self.non_empty_list(value, "/use/secrets", "`secrets`") else { return };
        for (index, name) in names.iter().enumerate() {
            if let Some(name) = self.text(name, &format!("/use/secrets/{index}"), "the name of a secret")
                && !self.definitions.secrets.contains(&name)
            {
                self.definitions.secrets.push(name);
            }
        }
    }

    /// The name of a secret. It must be declared under `use.secrets`, so that a gateway can report missing secrets at deploy.
    pub(super) fn secret_name(&mut self, value: &Value, pointer: &str) -> Option<Arc<str>> {
        let name = self.text(value, pointer, "the name of a secret")?;
        if !self.definitions.secrets.contains(&name) {
            let hint = suggest::nearest(&name, self.definitions.secrets.iter().map(|secret| &**secret))
                .map_or_else(|| "add it to `use.secrets`".to_owned(), |near| format!("did you mean `{near}`?"));
            self.error("unknown-name", pointer, format!("the secret `{name}` is not declared"), hint);
        }
        self.definitions.used.insert(("secrets", name.clone()));
        Some(name)
    }

    /// Warns about definitions that are not used. Must run after all tasks are compiled.
    pub(super) fn warn_about_unused_definitions(&mut self) {
        let definitions = &self.definitions;
        let named = definitions
            .named
            .iter()
            .flat_map(|(kind, named)| named.keys().map(move |name| (*kind, name.as_str(), join(&format!("/use/{kind}"), name))));
        let secrets = definitions.secrets.iter().enumerate().map(|(at, name)| ("secrets", &**name, format!("/use/secrets/{at}")));
        let unused: Vec<Diagnostic> = named
            .chain(secrets)
            .filter(|(kind, name, _)| !definitions.used.contains(&(*kind, (*name).into())))
            .map(|(kind, name, pointer)| {
                let warning = Diagnostic::warning("unused-definition", pointer, format!("`{name}` under `use.{kind}` is never used"));
                let warning = warning.suggest("remove it, or correct the name where it should be used");
                if kind == "secrets" { warning } else { warning.on_key() }
            })
            .collect();
        unused.into_iter().for_each(|warning| self.diagnostics.push(warning));
    }

    pub(super) fn extensions(&mut self, value: Option<&Value>) -> Vec<Extension> {
        let pointer = "/use/extensions";
        let Some(items) = value.and_then(|value| self.non_empty_list(value, pointer, "`extensions`")) else { return Vec::new() };
        let mut all: Vec<Extension> = Vec::new();
        for (index, item) in items.iter().enumerate() {
            let Some((name, definition, at)) = self.named_item(item, &join(pointer, index), "an extension") else { continue };
            if all.iter().any(|known| known.name == name) {
                self.error_on_key("duplicate-name", &at, format!("duplicate extension `{name}`"), "rename one of them");
            }
            let Some(fields) = self.object(definition, &at, "an extension", &["extend", "when", "before", "after"]) else { continue };
            let extend = self
                .required(fields, "extend", &at, "an extension")
                .and_then(|kind| self.one_of(kind, &join(&at, "extend"), "`extend`", &EXTENDABLE))
                .unwrap_or("all");
            if !fields.contains_key("before") && !fields.contains_key("after") {
                self.error_on_key(
                    "missing-key",
                    &at,
                    format!("the extension `{name}` has neither `before` nor `after`"),
                    "add one of them",
                );
            }
            let when = fields.get("when").and_then(|when| self.expression(when, &join(&at, "when")));
            let before = fields.get("before").map(|tasks| self.task_list(tasks, &join(&at, "before"), "`before`")).unwrap_or_default();
            let after = fields.get("after").map(|tasks| self.task_list(tasks, &join(&at, "after"), "`after`")).unwrap_or_default();
            all.push(Extension { name: name.clone(), extend: extend.into(), when, before, after });
        }
        all
    }
}

impl Compiler {
    pub(super) fn is_defined(&self, kind: &str, name: &str) -> bool {
        self.definitions.named.get(kind).is_some_and(|named| named.contains_key(name))
    }

    /// Names of all definitions of one kind.
    pub(super) fn defined_names(&self, kind: &str) -> Vec<Arc<str>> {
        self.definitions.named.get(kind).map(|named| named.keys().cloned().map(Arc::from).collect()).unwrap_or_default()
    }
}
