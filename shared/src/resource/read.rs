//! Reads resource files: one or more YAML documents, each a flow (it has `document:`) or another resource (it has `kind:`).
//! Reports every error with its line, and returns resources only if there is none.

use super::{FlowDocument, Resource, ResourceKind};
use crate::flow::document::{SourceDocument, read_each};
use crate::flow::{DIAGNOSTICS_MAX, Diagnostic, check_document};
use crate::schema::{self, Violation, ViolationKind};
use crate::suggest;
use crate::value::Value;
use std::collections::BTreeMap;
use std::sync::LazyLock;

/// The resources of a file, and the warnings about them.
#[derive(Clone, Debug)]
pub struct ResourceFile {
    pub resources: Vec<Resource>,
    /// Line of each resource.
    pub lines: Vec<u32>,
    pub warnings: Vec<Diagnostic>,
}

/// Reads a resource file without its warnings (see [`read_with_warnings`]).
pub fn read(text: &str) -> Result<Vec<Resource>, Vec<Diagnostic>> {
    read_with_warnings(text).map(|file| file.resources)
}

/// Reads a resource file. The error holds all errors and warnings, sorted by line.
pub fn read_with_warnings(text: &str) -> Result<ResourceFile, Vec<Diagnostic>> {
    let mut file = ResourceFile { resources: Vec::new(), lines: Vec::new(), warnings: Vec::new() };
    let mut diagnostics = Vec::new();
    let mut seen = BTreeMap::new();
    read_each(text, |source| {
        if diagnostics.len() >= DIAGNOSTICS_MAX {
            return;
        }
        match read_document(&source) {
            Ok((resource, warnings)) => {
                let (kind, name) = resource.kind_and_name();
                let (line, column) = source.position("");
                if let Some(first) = seen.insert((kind, name.clone()), line) {
                    let message = format!("{kind} `{name}` is declared twice; the first declaration is on line {first}");
                    diagnostics.push(Diagnostic::error("duplicate-name", "", message).suggest("remove one of them").at_line(line, column));
                }
                file.resources.push(resource);
                file.lines.push(line);
                file.warnings.extend(warnings);
            }
            Err(errors) => diagnostics.extend(errors),
        }
    })?;
    if file.resources.is_empty() && diagnostics.is_empty() {
        let hint = format!("start with `kind:` ({}), or with `document:` for a flow", kind_names());
        return Err(vec![Diagnostic::error("empty-file", "", "the file declares no resource").suggest(hint).at_line(1, 1)]);
    }
    if diagnostics.is_empty() {
        return Ok(file);
    }
    diagnostics.extend(file.warnings);
    diagnostics.sort_by_key(|diagnostic| (diagnostic.line, diagnostic.column, diagnostic.severity));
    Err(diagnostics)
}

fn read_document(source: &SourceDocument) -> Result<(Resource, Vec<Diagnostic>), Vec<Diagnostic>> {
    // `do` also identifies a flow, so that a missing or misspelled `document` is reported as an error of the flow.
    let is_flow = source.value.get("document").or_else(|| source.value.get("do")).is_some();
    if is_flow && source.value.get("kind").is_none() {
        let checked = check_document(source)?;
        return Ok((Resource::Flow(FlowDocument::new(checked.document)), checked.warnings));
    }
    let errors = match parse_resource(&source.value) {
        Ok(resource) => match resource.check_rules() {
            errors if errors.is_empty() && source.diagnostics().is_empty() => return Ok((resource, Vec::new())),
            errors => errors,
        },
        Err(errors) => errors,
    };
    Err(errors.into_iter().map(|error| source.locate(error)).chain(source.diagnostics().iter().cloned()).collect())
}

/// Parses a resource and validates it against the schema of its kind.
fn parse_resource(value: &Value) -> Result<Resource, Vec<Diagnostic>> {
    let Some(fields) = value.as_object() else {
        let message = format!("a resource must be a mapping, not {}", value.type_name());
        return Err(vec![Diagnostic::error("bad-type", "", message).suggest("start with `kind: …`")]);
    };
    let kind = fields.get("kind").and_then(Value::as_str).unwrap_or_default();
    let Some(schema) = SCHEMAS.get(kind) else {
        let error = match fields.get("kind") {
            None => Diagnostic::error("missing-key", "", "`kind` is missing"),
            Some(kind) => Diagnostic::error("bad-value", "/kind", format!("unknown kind {kind}")),
        };
        let hint = suggest::nearest(kind, SCHEMAS.keys().copied()).map(|near| format!("did you mean `{near}`?"));
        return Err(vec![error.suggest(hint.unwrap_or_else(|| format!("use one of {}; a flow starts with `document:`", kind_names())))]);
    };
    schema::validate_declaration(schema, value)
        .map_err(|violations| violations.into_iter().map(|violation| violation_to_diagnostic(kind, violation)).collect::<Vec<_>>())?;
    let json: serde_json::Value = value.into();
    serde_json::from_value(json).map_err(|error| vec![Diagnostic::error("bad-value", "", format!("{kind}: {error}"))])
}

/// Converts a violation of the schema of `kind` into a diagnostic.
pub fn violation_to_diagnostic(kind: &str, violation: Violation) -> Diagnostic {
    let code = match violation.kind {
        ViolationKind::UnknownKey => "unknown-key",
        ViolationKind::MissingKey | ViolationKind::MissingAlternative => "missing-key",
        ViolationKind::Invalid => "bad-value",
    };
    let (message, hint) = (format!("{kind}: {}", violation.problem()), violation.hint().map(str::to_owned));
    let diagnostic = Diagnostic::error(code, violation.pointer, message).maybe_suggest(hint);
    if violation.kind == ViolationKind::UnknownKey { diagnostic.on_key() } else { diagnostic }
}

/// In alphabetical order.
fn kind_names() -> String {
    SCHEMAS.keys().copied().collect::<Vec<_>>().join(", ")
}

/// The JSON Schema of each kind of resource except flows, by kind.
pub fn schemas() -> impl Iterator<Item = (String, Value)> {
    SCHEMAS.iter().map(|(kind, schema)| (kind.to_string(), schema.clone()))
}

static SCHEMAS: LazyLock<BTreeMap<&str, Value>> = LazyLock::new(|| {
    // The files are part of this crate and a test parses them. Without its schema, a kind would be rejected as unknown.
    ResourceKind::ALL.into_iter().filter_map(|kind| Some((kind.as_str(), Value::from_json(&kind.schema()).ok()?))).collect()
});

#[cfg(test)]
#[path = "read_tests.rs"]
mod tests;
