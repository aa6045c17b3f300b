//! The files of a configuration as one text, and the way back from a line of that text to its file.

use crate::cli::client::Client;
use crate::cli::error::{CliError, usage_error};
use crate::cli::input::{list_files, read_text};
use anyhow::{Result, bail};
use spalla_api::{ApiError, Endpoint, ErrorCode};
use spalla_shared::flow::{DIAGNOSTICS_MAX, Diagnostic, document, lines};
use spalla_shared::resource;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

const SEPARATOR: &str = "\n---\n";
/// For sending, checking and declaring the largest configuration on a small gateway.
pub(super) const LARGE_TIME_MAX: Duration = Duration::from_secs(600);
/// From this size on, bytes, a request gets that time.
const LARGE_TEXT_LEN: usize = 64 * 1024;
/// Files with more bytes are refused unread. In UTF-16, the longest text has twice the bytes, and a byte order mark.
const SAVED_LEN_MAX: u64 = 2 * document::FILE_LEN_MAX as u64 + 2;

pub struct Documents {
    pub text: String,
    /// Name of each file, and the number of lines before it in `text`.
    files: Vec<(String, u32)>,
}

impl Documents {
    /// Validates each file, and that no two declare the same resource. The gateway validates again.
    pub fn read(paths: &[PathBuf]) -> Result<Self> {
        let mut files = Vec::new();
        for path in paths {
            list_files(path, &mut files)?;
        }
        if files.is_empty() {
            let names: Vec<String> = paths.iter().map(|path| path.display().to_string()).collect();
            bail!(usage_error(format!("no *.yaml or *.yml files in {}", names.join(", "))));
        }
        let saved_len: u64 = files.iter().filter_map(|path| path.metadata().ok()).map(|metadata| metadata.len()).sum();
        if saved_len > SAVED_LEN_MAX {
            bail!(too_large(&format!("{saved_len} bytes, more than the limit of {}", document::FILE_LEN_MAX)));
        }
        let files = files.iter().map(|path| Ok((path.display().to_string(), read_text(path)?)));
        Self::join(&files.collect::<Result<Vec<_>>>()?)
    }

    /// Sends a request that contains the documents. An error names the file and line of its cause.
    pub async fn send<E: Endpoint>(&self, client: &Client, request: E) -> Result<E::Response> {
        let time_max = (self.text.len() > LARGE_TEXT_LEN).then_some(LARGE_TIME_MAX);
        client.call_within(time_max, request).await.map_err(|error| self.locate(error).into())
    }

    /// `files`: names and texts.
    fn join(files: &[(String, String)]) -> Result<Self> {
        let text = files.iter().map(|(_, text)| text.as_str()).collect::<Vec<_>>().join(SEPARATOR);
        if let Err(excess) = document::check_size(&text) {
            bail!(too_large(&excess));
        }
        let errors = check(files);
        if !errors.is_empty() {
            bail!(CliError::new(ErrorCode::Invalid, format!("nothing was applied\n{}", errors.join("\n"))));
        }
        let mut next: u32 = 0;
        let start = |(name, text): &(String, String)| {
            let start = next;
            next = next.saturating_add(u32::try_from(lines(text).count() + 1).unwrap_or(u32::MAX));
            (name.clone(), start)
        };
        Ok(Self { files: files.iter().map(start).collect(), text })
    }

    fn locate(&self, error: ApiError) -> CliError {
        // The limit for all files together is reported at the first line.
        let is_in_file = |diagnostic: &Diagnostic| &*diagnostic.code != "too-large" || diagnostic.line > 1;
        let diagnostics = error.details::<Vec<Diagnostic>>().filter(|all| !all.is_empty() && all.iter().all(is_in_file));
        let Some(diagnostics) = diagnostics else { return CliError::new(error.code, error.message) };
        let in_file = |diagnostic: Diagnostic| match self.files.iter().rfind(|(_, start)| *start < diagnostic.line) {
            Some((name, start)) => {
                let (line, column) = (diagnostic.line - start, diagnostic.column);
                format!("{name}:{}", diagnostic.at_line(line, column))
            }
            None => diagnostic.to_string(),
        };
        let errors: Vec<String> = diagnostics.into_iter().map(in_file).collect();
        CliError::new(error.code, format!("nothing was applied\n{}", errors.join("\n")))
    }
}

fn too_large(excess: &str) -> CliError {
    CliError::new(ErrorCode::TooLarge, format!("nothing was applied: the files have {excess}; apply them in several calls"))
}

/// The errors in the files. Ends after the file with which there are too many.
fn check(files: &[(String, String)]) -> Vec<String> {
    let (mut errors, mut declared) = (Vec::new(), BTreeMap::new());
    for (file, text) in files {
        match resource::read_with_warnings(text) {
            Ok(read) => {
                for (resource, line) in read.resources.iter().zip(read.lines) {
                    let (kind, name) = resource.kind_and_name();
                    if let Some((first, first_line)) = declared.insert((kind, name.clone()), (file, line)) {
                        let message = format!("{kind} `{name}` is declared twice; the first declaration is at {first}:{first_line}");
                        let error = Diagnostic::error("duplicate-name", "", message).suggest("remove one of them").at_line(line, 1);
                        errors.push(format!("{file}:{error}"));
                    }
                }
            }
            Err(diagnostics) => errors.extend(diagnostics.iter().map(|diagnostic| format!("{file}:{diagnostic}"))),
        }
        if errors.len() >= DIAGNOSTICS_MAX {
            break;
        }
    }
    errors
}

#[cfg(test)]
mod tests {
    use super::*;

    fn join(texts: &[&str]) -> Result<Documents> {
        Documents::join(&texts.iter().zip('a'..).map(|(text, name)| (format!("{name}.yaml"), (*text).to_owned())).collect::<Vec<_>>())
    }

    #[test]
    fn a_line_of_the_whole_text_is_found_in_its_file_whatever_the_line_ends() {
        let documents = join(&["kind: person\r\nid: a\r\n", "kind: person\nid: b", "# c\nkind: person\nid: c\n"]).unwrap();
        let lines = resource::read_with_warnings(&documents.text).unwrap().lines;
        let refused = |line: &u32| ApiError::invalid("no").with_details([Diagnostic::error("invalid", "", "no").at_line(*line, 1)]);
        let found: Vec<String> = lines.iter().map(|line| documents.locate(refused(line)).to_string()).collect();
        assert_eq!(found, ["a.yaml:1", "b.yaml:1", "c.yaml:2"].map(|at| format!("nothing was applied\n{at}:1: error[invalid]: no")));
    }

    #[test]
    fn a_resource_in_two_files_is_reported_with_both() {
        let error = join(&["kind: person\nid: a", "\nkind: person\nid: a"]).err().unwrap().to_string();
        assert!(error.contains("b.yaml:2:1") && error.contains("at a.yaml:1"), "{error}");
    }

    #[test]
    fn a_folder_is_read_as_editors_and_version_control_leave_it() {
        let folder = tempfile::tempdir().unwrap();
        let write = |name: &str, content: &[u8]| std::fs::write(folder.path().join(name), content).unwrap();
        std::fs::create_dir(folder.path().join(".github")).unwrap();
        write(".github/ci.yml", b"on: push\n");
        write("._a.yaml", b"\0\x05\x16\x07\xff");
        std::os::unix::fs::symlink("editor@host.1", folder.path().join(".#a.yaml")).unwrap();
        write(".private.yaml", b"{ kind: person, id: p }");
        write("a.yaml", b"kind: person\nid: a\n");
        write("b.yaml", b"\xEF\xBB\xBFkind: person\r\nid: b\r\n");
        let read = || Documents::read(&[folder.path().into()]);
        let names: Vec<String> =
            resource::read(&read().unwrap().text).unwrap().iter().map(|read| read.kind_and_name().1.to_string()).collect();
        assert_eq!(names, ["p", "a", "b"]);

        write(".private.yaml", b"kind: persno\nid: p\n");
        assert!(read().err().unwrap().to_string().contains(".private.yaml:1"));
    }
}
