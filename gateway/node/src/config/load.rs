//! Loads the configuration: the file, overridden by `SPALLA_*` variables, with all paths made absolute. [`super::check`] validates the
//! files that the paths name.

use super::{Config, Problem};
use crate::mesh::certificate_renewal::names_host;
use figment::providers::{Format, Toml};
use figment::value::{Dict, Map, Value};
use figment::{Figment, Metadata, Profile, Provider};
use spalla_shared::text_file::decode_unicode;
use std::path::{Path, PathBuf};

/// Prefix of the environment variables. `__` separates levels, as in `SPALLA_API__LISTEN`.
const PREFIX: &str = "SPALLA_";

/// Variables with this prefix that are not settings: the command line uses them.
const OTHER_VARIABLES: [&str; 8] = [
    "SPALLA_CLOUD_STORE",
    "SPALLA_CONFIG",
    "SPALLA_LOG",
    "SPALLA_PARENT",
    "SPALLA_TOKEN",
    "SPALLA_TOKEN_FILE",
    "SPALLA_URL",
    "SPALLA_URL_CA",
];

/// Why the configuration cannot be loaded.
#[derive(Debug, thiserror::Error)]
pub enum LoadError {
    #[error(
        "cannot read the configuration file {path}: {detail}; set its path with --config or SPALLA_CONFIG, or create one with `spalla init`"
    )]
    Unreadable { path: PathBuf, detail: String },
    #[error("invalid configuration file {path}: {detail}")]
    Malformed { path: PathBuf, detail: String },
    #[error("invalid configuration file {path}:\n{}", problem_list(.problems))]
    Invalid { path: PathBuf, problems: Vec<Problem> },
}

impl Config {
    /// Loads the file and the environment variables, and validates everything.
    pub fn load(path: &Path) -> Result<Self, LoadError> {
        let mut config = Self::read_with_environment(path)?;
        config.check().map_err(|problems| LoadError::Invalid { path: path.into(), problems })?;
        if let (Some(address), Some(tls)) = (&mut config.site_address, &config.api.tls) {
            address.serves_pages = std::fs::read_to_string(&tls.certificate).is_ok_and(|pem| names_host(&pem, &address.ip.to_string()));
        }
        Ok(config)
    }

    /// Loads the file and the environment variables without validating the files that they name. Enough to connect to the gateway.
    pub fn read_with_environment(path: &Path) -> Result<Self, LoadError> {
        Self::read(path, std::env::vars_os().filter_map(|(k, v)| Some((k.into_string().ok()?, v.into_string().ok()?))))
    }

    /// As [`Self::read_with_environment`], with the given variables.
    pub fn read(path: &Path, variables: impl IntoIterator<Item = (String, String)>) -> Result<Self, LoadError> {
        // Absolute, so that the paths do not depend on the working directory, and an error shows where the file was expected.
        let file = std::path::absolute(path).unwrap_or_else(|_| path.into());
        let text = std::fs::read(&file)
            .and_then(decode_unicode)
            .map_err(|error| LoadError::Unreadable { path: file.clone(), detail: error.to_string() })?;

        let mut figment = Figment::from(CurrentKeys(Toml::string(&text)));
        for (name, value) in variables {
            if name.starts_with(PREFIX) && !OTHER_VARIABLES.contains(&name.as_str()) {
                figment = figment.merge(CurrentKeys(Variable { name, value }));
            }
        }
        let mut config: Config = figment.extract().map_err(|error| LoadError::Malformed { path: path.into(), detail: explain(error) })?;
        config.resolve_paths(file.parent().unwrap_or(Path::new("")));
        config.file = file;
        Ok(config)
    }

    fn resolve_paths(&mut self, folder: &Path) {
        let mut paths = vec![
            &mut self.data,
            &mut self.peers.ca,
            &mut self.peers.certificate,
            &mut self.peers.key,
            &mut self.api.token_file,
            &mut self.credentials.key_file,
        ];
        if let Some(tls) = &mut self.api.tls {
            paths.extend([&mut tls.certificate, &mut tls.key]);
        }
        if let Some(cloud) = &mut self.cloud {
            paths.extend(cloud.password_file.iter_mut().chain(cloud.ca.iter_mut()));
        }
        paths.extend(self.single_sign_on.iter_mut().flat_map(super::single_sign_on::paths));
        paths.extend(self.devices.paths());
        paths.extend(self.backup.folder.iter_mut());
        paths.extend(self.traces.iter_mut().flat_map(|traces| traces.headers_file.iter_mut().chain(&mut traces.ca)));
        paths.extend(self.secrets.folder.iter_mut().chain(self.workbooks.iter_mut()).chain(self.notify.secret_file.iter_mut()));
        for path in paths {
            *path = folder.join(&*path);
        }
    }
}

/// An environment variable that overrides a setting.
struct Variable {
    name: String,
    value: String,
}

impl Provider for Variable {
    fn metadata(&self) -> Metadata {
        Metadata::named(format!("environment variable {}", self.name))
    }
    fn data(&self) -> Result<Map<Profile, Dict>, figment::Error> {
        let key = self.name.get(PREFIX.len()..).unwrap_or_default().to_ascii_lowercase().replace("__", ".");
        let value: Value = match self.value.parse() {
            Ok(value) => value,
            Err(never) => match never {},
        };
        let dict = figment::util::nest(&key, value).into_dict().unwrap_or_default();
        Ok(Profile::Default.collect(dict))
    }
}

/// Settings in which the keys of earlier releases have their current names. An old key beside its current one stays, and is reported.
struct CurrentKeys<P>(P);

impl<P: Provider> Provider for CurrentKeys<P> {
    fn metadata(&self) -> Metadata {
        self.0.metadata()
    }

    fn data(&self) -> Result<Map<Profile, Dict>, figment::Error> {
        let mut data = self.0.data()?;
        for settings in data.values_mut() {
            let Some(Value::Dict(_, devices)) = settings.get_mut("devices") else { continue };
            let Some(Value::Dict(_, limits)) = devices.get_mut("limits") else { continue };
            for (old, current) in spalla_compat::DEVICE_LIMITS {
                if !limits.contains_key(current)
                    && let Some(value) = limits.remove(old)
                {
                    limits.insert(current.to_owned(), value);
                }
            }
        }
        Ok(data)
    }
}

/// One line per error: the key, the error, and the environment variable that caused it, if any.
fn explain(error: figment::Error) -> String {
    let lines: Vec<String> = error
        .into_iter()
        .map(|error| {
            let key = error.path.join(".");
            let source = error.origins().iter().map(|origin| origin.metadata.name.to_string()).find(|name| name.starts_with("environment"));
            let prefix = if key.is_empty() { String::new() } else { format!("`{key}`: ") };
            format!("{prefix}{}{}", error.kind, source.map(|name| format!(" (from {name})")).unwrap_or_default())
        })
        .collect();
    lines.join("\n")
}

fn problem_list(problems: &[Problem]) -> String {
    problems.iter().map(|problem| format!("  - {problem}")).collect::<Vec<_>>().join("\n")
}
