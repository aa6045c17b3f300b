//! Loads the files of flow runs and tests: flows, resources, and the initial worlds of scenarios. Errors are reported with file, line and
//! column.

use crate::cli::error::{CliError, usage_error};
use crate::cli::input::library_text;
use anyhow::{Result, bail};
use spalla_api::ErrorCode;
use spalla_engine::flow_test::scenario::Scenario;
use spalla_engine::flow_test::{World, setup};
use spalla_shared::flow::{Checked, Diagnostic};
use spalla_shared::resource::Resource;
use spalla_shared::text_file;
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Maximum number of files per command.
const FILES_MAX: usize = 1_000;

/// An invalid file with its errors.
#[derive(Debug)]
pub struct InvalidFile {
    pub file: PathBuf,
    pub diagnostics: Vec<Diagnostic>,
}

impl InvalidFile {
    pub fn lines(&self) -> impl Iterator<Item = String> {
        self.diagnostics.iter().map(|diagnostic| format!("{}:{diagnostic}", self.file.display()))
    }
    pub fn to_json(&self) -> serde_json::Value {
        serde_json::json!({ "file": self.file.display().to_string(), "diagnostics": self.diagnostics })
    }
}

pub fn read_text(file: &Path) -> Result<String> {
    match library_text(file).map_or_else(|| std::fs::read(file).and_then(text_file::decode_unicode), Ok) {
        Ok(text) => Ok(text),
        Err(error) => bail!(usage_error(format!("cannot read {}: {error}", file.display()))),
    }
}

/// Loads one flow per file. The inner error contains the invalid files.
pub fn flows<'a>(files: impl IntoIterator<Item = &'a PathBuf>) -> Result<Result<Vec<Checked>, Vec<InvalidFile>>> {
    let (mut flows, mut invalid) = (Vec::new(), Vec::new());
    for file in files {
        match spalla_shared::flow::check(&read_text(file)?) {
            Ok(checked) => flows.push(checked),
            Err(diagnostics) => invalid.push(InvalidFile { file: file.clone(), diagnostics }),
        }
    }
    Ok(if invalid.is_empty() { Ok(flows) } else { Err(invalid) })
}

/// Loads all resources of the files and folders. The inner error contains the invalid files.
pub fn resources(paths: &[PathBuf]) -> Result<Result<Vec<Resource>, Vec<InvalidFile>>> {
    ParsedFiles::default().resources(paths)
}

/// The resources of the valid files that were read so far.
#[derive(Default)]
struct ParsedFiles(BTreeMap<PathBuf, Vec<Resource>>);

impl ParsedFiles {
    fn resources(&mut self, paths: &[PathBuf]) -> Result<Result<Vec<Resource>, Vec<InvalidFile>>> {
        let mut all = Vec::new();
        let mut invalid = Vec::new();
        for file in expand(paths)? {
            if let Some(resources) = self.0.get(&file) {
                all.extend_from_slice(resources);
                continue;
            }
            match spalla_shared::resource::read(&read_text(&file)?) {
                Ok(resources) => {
                    all.extend_from_slice(&resources);
                    self.0.insert(file, resources);
                }
                Err(diagnostics) => invalid.push(InvalidFile { file, diagnostics }),
            }
        }
        Ok(if invalid.is_empty() { Ok(all) } else { Err(invalid) })
    }
}

/// Replaces each folder with its `*.yaml` and `*.yml` files, sorted and without subfolders, and removes duplicates.
pub fn expand(paths: &[PathBuf]) -> Result<Vec<PathBuf>> {
    let mut files: Vec<PathBuf> = Vec::new();
    for path in paths {
        let mut found = vec![path.clone()];
        if path.is_dir() {
            let entries = std::fs::read_dir(path)?.collect::<Result<Vec<_>, _>>()?;
            found = entries.into_iter().map(|entry| entry.path()).filter(|path| is_yaml(path)).collect();
            found.sort();
        }
        files.extend(found);
        if files.len() > FILES_MAX {
            bail!(usage_error(format!("more than {FILES_MAX} files; test them in several calls")));
        }
    }
    let mut seen = BTreeSet::new();
    files.retain(|file| seen.insert(file.canonicalize().unwrap_or_else(|_| file.clone())));
    Ok(files)
}

fn is_yaml(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "yaml" || extension == "yml")
}

/// A world with these resources, and with what they refer to in the library.
pub fn create_world(at: Timestamp, mut resources: Vec<Resource>) -> Result<World, String> {
    spalla_library::add_missing(&World::new(at).state, &mut resources).map_err(|rejection| rejection.to_string())?;
    setup::create_world(at, resources)
}

/// The initial worlds of scenarios, by their resource files, clock and time zones. Scenarios with the same `given` share one.
#[derive(Default)]
pub struct WorldCache {
    worlds: BTreeMap<(Vec<PathBuf>, Timestamp, setup::TimeZones), World>,
    /// Scenarios of different flows have most of their files in common, such as profiles and people.
    files: ParsedFiles,
}

impl WorldCache {
    /// The initial world of a scenario. The inner error contains the invalid resource files.
    pub fn get(&mut self, file: &Path, scenario: &Scenario) -> Result<Result<World, Vec<InvalidFile>>> {
        let mut world = self.with_resources(file, scenario)?;
        if let Ok(world) = &mut world
            && let Err(message) = scenario.given.building.set_up(world)
        {
            bail!(CliError::new(ErrorCode::Invalid, format!("{}:{}: given.settings: {message}", file.display(), scenario.line)));
        }
        Ok(world)
    }

    fn with_resources(&mut self, file: &Path, scenario: &Scenario) -> Result<Result<World, Vec<InvalidFile>>> {
        let folder = file.parent().unwrap_or(Path::new(""));
        let is_built_in = |name: &str| spalla_library::find(name).is_some() && !folder.join(name).exists();
        let path = |name: &Arc<str>| if is_built_in(name) { PathBuf::from(&**name) } else { folder.join(&**name) };
        let paths: Vec<PathBuf> = scenario.given.resources.iter().map(path).collect();
        let key = (expand(&paths)?, scenario.given.clock, scenario.given.time_zones.clone());
        if let Some(world) = self.worlds.get(&key) {
            return Ok(Ok(world.clone()));
        }
        let mut resources = match self.files.resources(&key.0)? {
            Ok(resources) => resources,
            Err(invalid) => return Ok(Err(invalid)),
        };
        setup::set_time_zones(&mut resources, &key.2);
        let world = match create_world(key.1, resources) {
            Ok(world) => world,
            Err(message) => {
                bail!(CliError::new(ErrorCode::Invalid, format!("{}:{}: given.resources: {message}", file.display(), scenario.line)))
            }
        };
        self.worlds.insert(key, world.clone());
        Ok(Ok(world))
    }
}
