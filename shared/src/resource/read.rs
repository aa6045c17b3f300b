//! Reads resource files: one or more YAML documents, each a flow (it has `document:`) or another resource (it has `kind:`).
//! Reports every error with its line, and returns resources only if there is none.

use super::policy::PolicyError;
use super::{Client, FlowDocument, Resource, SettingError};
use crate::connector::{self, CompiledConnector};
use crate::device::Profile;
use crate::flow::document::{SourceDocument, read_all};
use crate::flow::{Diagnostic, check_document};
use crate::json_pointer::join;
use crate::schema;
use crate::suggest;
use crate::time::Timestamp;
use crate::time_zone;
use crate::value::{Object, Value};
use crate::webhook::CompiledWebhook;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, LazyLock};

const KINDS: [&str; 14] = [
    "area",
    "client",
    "connection",
    "connector",
    "device",
    "organisation",
    "person",
    "policy",
    "pool",
    "profile",
    "role",
    "settings",
    "site",
    "webhook",
];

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
    let documents = read_all(text)?;
    if documents.is_empty() {
        let hint = format!("start with `kind:` ({}), or with `document:` for a flow", KINDS.join(", "));
        return Err(vec![Diagnostic::error("empty-file", "", "the file declares no resource").suggest(hint).at_line(1, 1)]);
    }
    let mut file = ResourceFile { resources: Vec::new(), lines: Vec::new(), warnings: Vec::new() };
    let mut diagnostics = Vec::new();
    let mut seen = BTreeMap::new();
    for source in &documents {
        match read_document(source) {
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
        return Ok((Resource::Flow(FlowDocument { document: checked.document }), checked.warnings));
    }
    let errors = match parse_resource(&source.value) {
        Ok(resource) => match check_rules(&resource) {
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
        let hint = suggest::nearest(kind, KINDS).map(|near| format!("did you mean `{near}`?"));
        return Err(vec![
            error.suggest(hint.unwrap_or_else(|| format!("use one of {}; a flow starts with `document:`", KINDS.join(", ")))),
        ]);
    };
    schema::validate(schema, value)
        .map_err(|violations| violations.into_iter().map(|violation| violation_to_diagnostic(kind, violation)).collect::<Vec<_>>())?;
    let json: serde_json::Value = value.into();
    serde_json::from_value(json).map_err(|error| vec![Diagnostic::error("bad-value", "", format!("{kind}: {error}"))])
}

/// Converts a violation of the schema of `kind` into a diagnostic.
pub fn violation_to_diagnostic(kind: &str, violation: schema::Violation) -> Diagnostic {
    let (message, hint) = match violation.message.split_once("; ") {
        Some((message, hint)) => (message.to_owned(), Some(hint.to_owned())),
        None => (violation.message, None),
    };
    let unknown = message.starts_with("unknown key");
    let missing = message.ends_with("is missing");
    let code = match (unknown, missing) {
        (true, _) => "unknown-key",
        (_, true) => "missing-key",
        _ => "bad-value",
    };
    let diagnostic = Diagnostic::error(code, violation.pointer, format!("{kind}: {message}")).maybe_suggest(hint);
    if unknown { diagnostic.on_key() } else { diagnostic }
}

/// Checks the rules that a schema cannot express.
fn check_rules(resource: &Resource) -> Vec<Diagnostic> {
    match resource {
        Resource::Profile(profile) => profile_rules(profile),
        Resource::Pool(pool) => {
            let mut seen = BTreeSet::new();
            let duplicates = pool.units.iter().enumerate().filter(|(_, unit)| !seen.insert(&unit.name));
            duplicates.map(|(index, unit)| duplicate(format!("/units/{index}/name"), &format!("unit `{}`", unit.name))).collect()
        }
        Resource::Client(client) => client_rules(client),
        Resource::Organisation(organisation) => {
            let diagnostic =
                |error: SettingError| Diagnostic::error("bad-value", format!("/{}", error.key.replace('.', "/")), error.to_string());
            organisation.check().err().map(diagnostic).into_iter().collect()
        }
        Resource::Site(site) => match time_zone::resolve(&site.time_zone, Timestamp::default()) {
            Ok(_) => Vec::new(),
            Err(unknown) => vec![
                Diagnostic::error("bad-value", "/time_zone", format!("there is no time zone `{}`", unknown.name)).suggest(unknown.hint),
            ],
        },
        Resource::Webhook(webhook) => {
            let errors = CompiledWebhook::new(webhook).err().unwrap_or_default();
            errors.into_iter().map(|error| Diagnostic::error("bad-value", error.pointer, error.problem)).collect()
        }
        Resource::Connector(connector) => {
            let errors = CompiledConnector::new(connector).err().unwrap_or_default();
            errors.into_iter().map(|error| Diagnostic::error("bad-value", error.pointer, error.problem)).collect()
        }
        Resource::Policy(policy) => {
            let diagnostic = |error: PolicyError| Diagnostic::error("bad-value", error.pointer, error.problem).suggest(error.fix);
            policy.check().into_iter().map(diagnostic).collect()
        }
        // Their values can be checked only together with their flow.
        Resource::Settings(_) => Vec::new(),
        Resource::Flow(_) | Resource::Device(_) | Resource::Area(_) | Resource::Person(_) | Resource::Role(_) | Resource::Connection(_) => {
            Vec::new()
        }
    }
}

fn client_rules(client: &Client) -> Vec<Diagnostic> {
    let mut errors = Vec::new();
    for (key, filters) in [("subscribe", &client.subscribe), ("publish", &client.publish)] {
        for (index, filter) in filters.iter().enumerate() {
            if let Err(problem) = client.check_filter(key, filter) {
                errors.push(Diagnostic::error("bad-value", format!("/{key}/{index}"), problem));
            }
        }
    }
    errors
}

fn duplicate(pointer: String, what: &str) -> Diagnostic {
    Diagnostic::error("duplicate-name", pointer, format!("duplicate {what}")).suggest("rename one of them")
}

fn profile_rules(profile: &Profile) -> Vec<Diagnostic> {
    let mut errors = Vec::new();
    // Location in the messages of `Profile::check` -> JSON pointer.
    let mut pointers = BTreeMap::new();
    let mut capabilities = BTreeSet::new();
    let mut commands: BTreeSet<&Arc<str>> = BTreeSet::new();
    let properties: Vec<&str> = profile.capabilities.iter().flat_map(|capability| capability.state.keys().map(|name| &**name)).collect();
    let all_commands: Vec<&str> =
        profile.capabilities.iter().flat_map(|capability| capability.commands.keys().map(|name| &**name)).collect();
    for (index, capability) in profile.capabilities.iter().enumerate() {
        let at = format!("/capabilities/{index}");
        pointers.insert(format!("capability `{}`", capability.id), at.clone());
        if !capabilities.insert(&capability.id) {
            errors.push(duplicate(join(&at, "id"), &format!("capability `{}`", capability.id)));
        }
        for (name, command) in &capability.commands {
            let at = join(&join(&at, "commands"), name);
            pointers.insert(format!("capability `{}`, command `{name}`", capability.id), at.clone());
            if !commands.insert(name) {
                errors.push(duplicate(at.clone(), &format!("command `{name}` in this profile")).on_key());
            }
            let mut unknown = |at: String, what: &str, name: &str, known: &[&str]| {
                if !known.contains(&name) {
                    let error = Diagnostic::error("unknown-name", at, format!("the profile has no {what} `{name}`"));
                    errors.push(error.maybe_suggest(suggest::hint(name, known.iter().copied())));
                }
            };
            if let Some(confirm) = &command.confirm {
                unknown(format!("{at}/confirm/property"), "property", &confirm.property, &properties);
            }
            if let Some(only_if) = &command.only_if {
                unknown(format!("{at}/only_if/property"), "property", &only_if.property, &properties);
            }
            if let Some(crate::device::Bound::Mode { ended_by }) = &command.bound {
                unknown(format!("{at}/bound/mode/ended_by"), "command", ended_by, &all_commands);
            }
        }
    }
    for error in profile.check().err().unwrap_or_default() {
        let at = if error.pointer.is_empty() { pointers.get(&error.location).cloned().unwrap_or_default() } else { error.pointer.clone() };
        errors.push(Diagnostic::error("unsafe-profile", at, format!("{}: {}", error.location, error.problem)).suggest(error.fix).on_key());
    }
    errors
}

/// The JSON Schema of each kind of resource except flows, by kind.
pub fn schemas() -> impl Iterator<Item = (String, Value)> {
    SCHEMAS.iter().map(|(kind, schema)| (kind.to_string(), schema.clone()))
}

static SCHEMAS: LazyLock<Object> = LazyLock::new(|| {
    // The files are part of this crate and a test parses them. Without them every resource would be rejected.
    let parse = |text: &str| Value::from_json(text).ok().and_then(|schemas| schemas.as_object().cloned()).unwrap_or_default();
    let mut schemas = parse(include_str!("kinds.json"));
    schemas.extend(parse(&connector::schemas()));
    schemas
});

#[cfg(test)]
#[path = "read_tests.rs"]
mod tests;
