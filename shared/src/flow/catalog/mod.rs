//! The default catalog: all functions that a flow can call, with the JSON Schemas of their arguments and their output. The functions
//! themselves are implemented in the engine and in the gateway.

use crate::suggest;
use crate::value::Value;
use std::sync::LazyLock;

/// A function of the default catalog.
#[derive(Clone, Debug)]
pub struct Function {
    /// Without version: `device.command`.
    pub name: String,
    pub version: String,
    pub title: String,
    pub with_schema: Value,
    pub output_schema: Value,
    /// Whether a call can wait for a person, a device or a free unit. Such a call should not be used inside a `for` loop.
    pub blocking: bool,
}

/// Why the name in a `call` cannot be resolved.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ResolveError {
    #[error("there is no function `{0}` in the default catalog")]
    Name(String),
    #[error("`{name}` has no version {version}; the newest is {newest}")]
    Version { name: String, version: String, newest: String },
    #[error("unknown catalog `{0}`: only `default` exists, because the flow must also run while the site is offline")]
    Catalog(String),
}

/// All functions, sorted by name.
pub fn functions() -> &'static [Function] {
    &FUNCTIONS
}

/// Names that no connection can have. A deployed connection can have any other, so a new function needs one of these as its first part,
/// or a hyphen in its second, which no operation has.
pub const NAMESPACES: [&str; 11] =
    ["access", "audit", "credential", "device", "human", "notify", "presence", "resource", "sheet", "spalla", "visit"];

/// Connection and operation, if `name` calls another system: `tickets.create`.
pub fn connection_call(name: &str) -> Option<(&str, &str)> {
    let (connection, operation) = name.split_once('.')?;
    let is_word = |text: &str, extra: char| {
        text.starts_with(|first: char| first.is_ascii_lowercase()) && text.chars().all(|c| c.is_ascii_alphanumeric() || c == extra)
    };
    (is_word(connection, '-') && is_word(operation, '_') && !NAMESPACES.contains(&connection)).then_some((connection, operation))
}

/// The function with this name (without a version).
pub fn function(name: &str) -> Option<&'static Function> {
    FUNCTIONS.binary_search_by(|function| function.name.as_str().cmp(name)).ok().and_then(|at| FUNCTIONS.get(at))
}

/// Resolves `name`, `name:1.0.0` or `name:1.0.0@default`. A name without a version refers to the newest 1.x.
pub fn resolve(text: &str) -> Result<&'static Function, ResolveError> {
    let (rest, catalog) = text.split_once('@').map_or((text, "default"), |(rest, catalog)| (rest, catalog));
    if catalog != "default" {
        return Err(ResolveError::Catalog(catalog.into()));
    }
    let (name, version) = rest.split_once(':').map_or((rest, None), |(name, version)| (name, Some(version)));
    let found = function(name).ok_or_else(|| ResolveError::Name(name.into()))?;
    match version {
        Some(version) if version != found.version => {
            Err(ResolveError::Version { name: name.into(), version: version.into(), newest: found.version.clone() })
        }
        _ => Ok(found),
    }
}

impl Function {
    /// `device.command:1.0.0@default`.
    pub fn full_name(&self) -> String {
        format!("{}:{}@default", self.name, self.version)
    }
}

impl ResolveError {
    /// "did you mean …".
    pub fn hint(&self) -> Option<String> {
        match self {
            Self::Name(name) => match suggest::nearest(name, FUNCTIONS.iter().map(|function| function.name.as_str())) {
                Some(near) => Some(format!("did you mean `{near}`?")),
                None => with_common_prefix(name).or_else(|| Some("`spalla flow functions` lists all functions".into())),
            },
            Self::Version { name, newest, .. } => Some(format!("write `{name}:{newest}@default`, or `{name}` for the newest 1.x")),
            Self::Catalog(_) => Some("write `@default`".into()),
        }
    }
}

/// `credential.issueQr` -> `credential.issue`: a function of the same namespace with a common prefix.
fn with_common_prefix(name: &str) -> Option<String> {
    let (namespace, verb) = name.split_once('.')?;
    let known = FUNCTIONS.iter().find(|function| {
        function
            .name
            .split_once('.')
            .is_some_and(|(known_namespace, known)| known_namespace == namespace && (verb.starts_with(known) || known.starts_with(verb)))
    })?;
    Some(format!("did you mean `{}`?", known.name))
}

static FUNCTIONS: LazyLock<Vec<Function>> = LazyLock::new(|| {
    // The file is part of this crate and a test parses it. A syntax error would leave the catalog empty.
    let catalog = Value::from_json(include_str!("functions.json")).unwrap_or_default();
    let mut all: Vec<Function> = catalog.as_array().unwrap_or_default().iter().filter_map(read).collect();
    all.sort_by(|a, b| a.name.cmp(&b.name));
    all
});

fn read(entry: &Value) -> Option<Function> {
    let text = |key| entry.get(key).and_then(Value::as_str).map(str::to_owned);
    Some(Function {
        name: text("name")?,
        version: text("version")?,
        title: text("title")?,
        with_schema: entry.get("with")?.clone(),
        output_schema: entry.get("output")?.clone(),
        blocking: entry.get("blocking")?.as_bool()?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_function_has_valid_schemas() {
        assert!(!functions().is_empty());
        for function in functions() {
            assert_eq!(crate::schema::check(&function.with_schema), Ok(()), "{}", function.name);
            assert_eq!(crate::schema::check(&function.output_schema), Ok(()), "{}", function.name);
            assert_eq!(super::function(&function.name).map(|found| &found.name), Some(&function.name));
        }
    }

    #[test]
    fn functions_leave_all_other_names_to_connections() {
        for function in functions() {
            assert_eq!(connection_call(&function.name), None, "{} needs a namespace of `NAMESPACES`", function.name);
        }
        assert_eq!(connection_call("tickets.create"), Some(("tickets", "create")));
        for other in ["http", "device.comand", "tickets.create:1.0.0", "a.b.c", "https://x.y"] {
            assert_eq!(connection_call(other), None, "{other}");
        }
    }

    #[test]
    fn names_resolve_with_and_without_a_version() {
        for (text, found) in [
            ("device.command", true),
            ("device.command:1.0.0", true),
            ("device.command:1.0.0@default", true),
            ("device.command@default", true),
            ("device.command:1.2.0", false),
            ("device.command:1.0.0@other", false),
            ("device.comand", false),
            ("", false),
        ] {
            assert_eq!(resolve(text).is_ok(), found, "{text}");
        }
        let hint = |name: &str| resolve(name).err().and_then(|unknown| unknown.hint()).unwrap_or_default();
        assert_eq!(hint("device.comand"), "did you mean `device.command`?");
        assert_eq!(hint("credential.issueQr"), "did you mean `credential.issue`?");
    }
}
