//! Reads the files and values that arguments name.

use crate::cli::error::usage_error;
use anyhow::{Context, Result, bail};
use serde_json::Value;
use spalla_shared::resource::{self, Resource};
use spalla_shared::text_file;
use std::io::Read;
use std::path::{Path, PathBuf};

/// Maximum number of files per call: one for each resource of the largest deploy.
const FILES_MAX: usize = spalla_shared::flow::document::DOCUMENT_COUNT_MAX;

/// Parses JSON from an argument: the text itself, or the file after `@`.
pub fn json_argument(name: &str, text: &str) -> Result<Value> {
    let (text, source) = match text.strip_prefix('@') {
        Some(path) => match std::fs::read(path).and_then(text_file::decode_unicode) {
            Ok(text) => (text, path.to_owned()),
            Err(error) => bail!(usage_error(format!("--{name} {path}: {error}"))),
        },
        None => (text.to_owned(), format!("--{name}")),
    };
    match serde_json::from_str(&text) {
        Ok(value) => Ok(value),
        Err(_) if Path::new(&text).is_file() => bail!(usage_error(format!("--{name} expects JSON; to read it from a file, write @{text}"))),
        Err(error) => bail!(usage_error(format!("{source} is not valid JSON: {error}"))),
    }
}

/// Adds the file itself or, for a folder, all *.yaml and *.yml files below it, sorted. Leaves out the hidden files of other programs.
pub fn list_files(path: &Path, files: &mut Vec<PathBuf>) -> Result<()> {
    list_below(path, false, files)
}

/// `is_hidden`: its name, or that of a folder on the way from the argument, starts with a dot.
fn list_below(path: &Path, is_hidden: bool, files: &mut Vec<PathBuf>) -> Result<()> {
    if path.is_dir() {
        let mut entries: Vec<PathBuf> = std::fs::read_dir(path)
            .with_context(|| path.display().to_string())?
            .filter_map(|entry| entry.ok().map(|entry| entry.path()))
            .collect();
        entries.retain(|path| path.is_dir() || path.extension().is_some_and(|ending| ending == "yaml" || ending == "yml"));
        entries.sort();
        let starts_with_dot = |path: &Path| path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"."));
        return entries.iter().try_for_each(|path| list_below(path, is_hidden || starts_with_dot(path), files));
    }
    if is_hidden && !std::fs::read(path).and_then(text_file::decode_unicode).is_ok_and(|text| is_meant_for_spalla(&text)) {
        return Ok(());
    }
    if files.len() >= FILES_MAX {
        bail!("more than {FILES_MAX} files; apply them in several calls");
    }
    files.push(path.to_owned());
    Ok(())
}

/// Also with a mistake in it, which must be reported.
fn is_meant_for_spalla(text: &str) -> bool {
    text.lines().any(|line| line.starts_with("kind:") || line.starts_with("document:")) || resource::read(text).is_ok()
}

/// The file of the library that `path` names, such as `spalla/lockdown` or `shelly-strike`, unless a file or folder has this path.
pub fn library_text(path: &Path) -> Option<String> {
    spalla_library::find(path.to_str()?).filter(|_| !path.exists()).map(spalla_library::Item::text)
}

/// Reads a file, an item of the library, or standard input for `-`.
pub fn read_text(path: &Path) -> Result<String> {
    if path == Path::new("-") {
        let mut bytes = Vec::new();
        return std::io::stdin().read_to_end(&mut bytes).and_then(|_| text_file::decode_unicode(&bytes)).context("standard input");
    }
    library_text(path)
        .map_or_else(|| std::fs::read(path).and_then(text_file::decode_unicode).with_context(|| path.display().to_string()), Ok)
}

/// The resources that a file declares. The error names the file and position of each mistake.
pub fn read_resources(file: &Path) -> Result<Vec<Resource>> {
    let text = read_text(file)?;
    resource::read(&text).map_err(|diagnostics| {
        let lines: Vec<String> = diagnostics.iter().map(|diagnostic| format!("{}:{diagnostic}", file.display())).collect();
        usage_error(lines.join("\n")).into()
    })
}

/// The variant of an enum that has this name in the API.
pub fn variant<T: serde::de::DeserializeOwned>(name: &str) -> Result<T> {
    Ok(serde_json::from_value(name.into())?)
}
