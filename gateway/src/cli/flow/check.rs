//! `spalla flow check`: validates resource files and prints all errors and warnings, as text or JSON. Needs no gateway.

use super::diagnostic::DiagnosticRenderer;
use super::site_scope;
use crate::cli::error::usage_error;
use crate::cli::input;
use crate::cli::output::{self, outln};
use anyhow::{Result, bail};
use serde_json::{Value, json};
use spalla_engine::State;
use spalla_engine::declare::policy_impact;
use spalla_engine::declare::validation::describe_schedules;
use spalla_engine::declare::validation::settings::SettingsCheck;
use spalla_shared::device::Profile;
use spalla_shared::flow::codes::{self, CODES};
use spalla_shared::flow::plan::Plan;
use spalla_shared::flow::{Diagnostic, Severity, check_caught_errors, check_connection_calls, document};
use spalla_shared::id::GroupId;
use spalla_shared::resource::{Resource, egress_warning, read_with_warnings};
use spalla_shared::suggest::nearest;
use spalla_systems::secrets::SecretFolder;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;

/// A validated file.
struct CheckedFile {
    name: String,
    text: String,
    /// Declared resources; empty if the file has an error.
    resources: Vec<Resource>,
    /// Line of each resource.
    lines: Vec<u32>,
    diagnostics: Vec<Diagnostic>,
    /// Which secrets its flows send to which hosts.
    secrets: BTreeSet<String>,
}

impl CheckedFile {
    fn is_valid(&self) -> bool {
        !self.diagnostics.iter().any(Diagnostic::is_error)
    }
}

/// Exit code 2 if any file has an error.
pub fn check(paths: &[PathBuf], secrets: Option<PathBuf>, json: bool) -> Result<ExitCode> {
    let mut files = Vec::new();
    for path in paths {
        input::list_files(path, &mut files)?;
    }
    if files.is_empty() {
        let names: Vec<String> = paths.iter().map(|path| path.display().to_string()).collect();
        bail!(usage_error(format!("no *.yaml or *.yml files in {}", names.join(", "))));
    }
    let mut checked: Vec<CheckedFile> = files.iter().map(|path| check_file(path)).collect();
    report_duplicates(&mut checked);
    report_missing_egress(&mut checked);
    report_connection_calls(&mut checked);
    report_settings(&mut checked);
    let runtime = tokio::runtime::Builder::new_current_thread().build()?;
    runtime.block_on(check_secrets(&mut checked, secrets));
    let invalid = checked.iter().any(|file| !file.is_valid());
    if json {
        output::json(&checked.iter().map(as_json).collect::<Value>());
    } else {
        print_text(&checked);
    }
    Ok(if invalid { ExitCode::from(2) } else { ExitCode::SUCCESS })
}

fn check_file(path: &std::path::Path) -> CheckedFile {
    let name = path.display().to_string();
    match input::read_text(path) {
        Err(error) => {
            let unreadable = Diagnostic::error("unreadable-file", "", format!("{error:#}")).at_line(1, 1);
            let diagnostics = vec![unreadable];
            CheckedFile { name, text: String::new(), resources: Vec::new(), lines: Vec::new(), diagnostics, secrets: BTreeSet::new() }
        }
        Ok(text) => {
            let (resources, lines, diagnostics) = match read_with_warnings(&text) {
                Ok(file) => (file.resources, file.lines, file.warnings),
                Err(diagnostics) => (Vec::new(), Vec::new(), diagnostics),
            };
            CheckedFile { name, text, resources, lines, diagnostics, secrets: BTreeSet::new() }
        }
    }
}

/// Adds an error for each resource that several files declare: `spalla apply` would keep only one of them.
fn report_duplicates(checked: &mut [CheckedFile]) {
    let mut seen: BTreeMap<(&'static str, String), String> = BTreeMap::new();
    for file in checked {
        for resource in &file.resources {
            let title = resource.kind_and_name();
            if let Some(first) = seen.get(&title).filter(|first| **first != file.name) {
                let message = format!("{} `{}` is already declared in {first}", title.0, title.1);
                let hint = if title.0 == "flow" { "increase its version, or remove one of them" } else { "remove one of them" };
                file.diagnostics.push(Diagnostic::error("duplicate-name", "", message).suggest(hint).at_line(1, 1));
            }
            seen.entry(title).or_insert_with(|| file.name.clone());
        }
    }
}

/// Adds a warning for each door without a declared way out, if one of the files or the library has its profile.
fn report_missing_egress(checked: &mut [CheckedFile]) {
    let all = checked.iter().flat_map(|file| &file.resources);
    let profiles: BTreeMap<Arc<str>, Profile> = all
        .filter_map(|resource| if let Resource::Profile(profile) = resource { Some((profile.name.clone(), profile.clone())) } else { None })
        .collect();
    for file in checked {
        for (resource, line) in file.resources.iter().zip(&file.lines) {
            let Resource::Device(device) = resource else { continue };
            let warning = profiles
                .get(&device.profile)
                .or_else(|| spalla_library::profile(&device.profile))
                .and_then(|profile| egress_warning(device, profile));
            file.diagnostics.extend(warning.map(|warning| warning.at_line(*line, 1)));
        }
    }
}

/// Checks the calls of other systems against the connections in the files. Others can be declared on the mesh, so a missing one is a warning.
fn report_connection_calls(checked: &mut [CheckedFile]) {
    let all = || checked.iter().flat_map(|file| &file.resources);
    let connector = |name: &str| {
        let declared = all().find_map(|resource| match resource {
            Resource::Connector(connector) if *connector.name == *name => Some(connector.clone()),
            _ => None,
        });
        declared.or_else(|| spalla_library::connector(name).cloned()).map(Arc::new)
    };
    let connections: BTreeMap<_, _> = all()
        .filter_map(|resource| match resource {
            Resource::Connection(connection) => Some((connection.name.clone(), connector(&connection.connector))),
            _ => None,
        })
        .collect();
    for file in checked {
        let documents = document::read_all(&file.text).unwrap_or_default();
        for (document, resource) in documents.iter().zip(&file.resources) {
            let Resource::Flow(flow) = resource else { continue };
            let Ok(plan) = Plan::compile(&flow.document) else { continue };
            for mut finding in check_connection_calls(&flow.document, &plan, &connections) {
                if &*finding.code == "unknown-connection" {
                    finding.severity = Severity::Warning;
                    finding.message += " in these files, so its calls are not checked";
                }
                file.diagnostics.push(document.locate(finding));
            }
            let unraised = check_caught_errors(&plan, &connections).into_iter();
            file.diagnostics.extend(unraised.map(|finding| document.locate(finding)));
        }
    }
}

/// Checks the form of the values of settings whose flow is in the files or in the library. What they name is checked by the mesh.
fn report_settings(checked: &mut [CheckedFile]) {
    let (state, resources) = (State::new(GroupId::mesh()), checked.iter().flat_map(|file| file.resources.clone()).collect::<Vec<_>>());
    let in_files = SettingsCheck::new(&state, &resources);
    for file in checked {
        for (document, resource) in document::read_all(&file.text).unwrap_or_default().iter().zip(&file.resources) {
            let Resource::Settings(settings) = resource else { continue };
            let of_library =
                || SettingsCheck::new(&state, std::slice::from_ref(spalla_library::find(&settings.flow)?.resource()?)).plan(&settings.flow);
            let Some(plan) = in_files.plan(&settings.flow).or_else(of_library) else { continue };
            for (name, value) in &settings.values {
                if let Err(problem) = plan.settings.find(name).and_then(|setting| setting.check(value)) {
                    let error = Diagnostic::error("bad-value", format!("/values/{name}"), format!("`{name}`: {problem}"));
                    file.diagnostics.push(document.locate(error));
                }
            }
        }
    }
}

/// Lists the secrets that the flows use. With a folder, adds an error for each that is sent to a host which its file does not name.
async fn check_secrets(checked: &mut [CheckedFile], folder: Option<PathBuf>) {
    let has_folder = folder.is_some();
    let folder = SecretFolder::new(folder);
    for file in checked {
        // A valid file has one resource for each document.
        let documents = document::read_all(&file.text).unwrap_or_default();
        for (document, resource) in documents.iter().zip(&file.resources) {
            let Resource::Flow(flow) = resource else { continue };
            let Ok(plan) = Plan::compile(&flow.document) else { continue };
            for (secret_use, error) in folder.check_flow(&plan).await {
                file.secrets.insert(format!("{}: {secret_use}", resource.kind_and_name().1));
                if let Some(error) = error.filter(|_| has_folder) {
                    let diagnostic = Diagnostic::error("secret-host", &*secret_use.task, error.to_string());
                    file.diagnostics.push(document.locate(diagnostic));
                }
            }
        }
    }
}

fn as_json(file: &CheckedFile) -> Value {
    let declares = file.resources.iter().map(Resource::kind_and_name).map(|(kind, name)| json!({ "kind": kind, "name": name }));
    json!({
        "file": file.name, "ok": file.is_valid(), "declares": declares.collect::<Vec<_>>(), "secrets": file.secrets,
        "diagnostics": file.diagnostics,
    })
}

fn print_text(checked: &[CheckedFile]) {
    let renderer = DiagnosticRenderer::for_stdout();
    let (mut errors, mut warnings) = (0, 0);
    for file in checked {
        for diagnostic in &file.diagnostics {
            output::styled_line(&renderer.render(&file.name, &file.text, diagnostic));
            *(if diagnostic.is_error() { &mut errors } else { &mut warnings }) += 1;
        }
    }
    for file in checked.iter().filter(|file| file.diagnostics.is_empty()) {
        let titles: Vec<String> = file.resources.iter().map(Resource::kind_and_name).map(|(kind, name)| format!("{kind} {name}")).collect();
        let summary = if titles.len() > 3 { format!("{} resources", titles.len()) } else { titles.join(", ") };
        outln!("{}: ok ({summary})", file.name);
    }
    let resources: Vec<Resource> = checked.iter().flat_map(|file| file.resources.iter().cloned()).collect();
    describe_schedules(&resources).iter().for_each(|schedule| outln!("{schedule}"));
    site_scope::suggest(&resources).iter().for_each(|suggestion| outln!("{suggestion}"));
    policy_impact::findings(&State::new(GroupId::mesh()), &resources).iter().for_each(|finding| outln!("{finding}"));
    checked.iter().flat_map(|file| &file.secrets).for_each(|secret| outln!("{secret}"));
    if errors + warnings > 0 {
        let count = |number: usize, noun: &str| format!("{number} {noun}{}", if number == 1 { "" } else { "s" });
        outln!("{}, {} in {}", count(errors, "error"), count(warnings, "warning"), count(checked.len(), "file"));
        outln!("explain a code: spalla flow check --explain CODE");
    }
}

/// `--explain CODE`: the meaning of a code, with examples.
pub fn explain(name: &str, json: bool) -> Result<ExitCode> {
    let Some(code) = codes::find(name) else {
        let names = || CODES.iter().map(|code| code.name);
        let hint = nearest(name, names())
            .map_or_else(|| format!("use one of {}", names().collect::<Vec<_>>().join(", ")), |near| format!("did you mean `{near}`?"));
        bail!(usage_error(format!("unknown code `{name}`; {hint}")));
    };
    let severity = if code.severity == Severity::Error { "error" } else { "warning" };
    if json {
        output::json(&json!({
            "code": code.name, "severity": severity, "title": code.title, "help": code.help, "wrong": code.wrong, "right": code.right,
        }));
        return Ok(ExitCode::SUCCESS);
    }
    outln!("{} ({severity}): {}\n\n{}", code.name, code.title, code.help);
    for (title, example) in [("wrong", code.wrong), ("right", code.right)] {
        if !example.is_empty() {
            outln!("\n{title}:");
            example.lines().for_each(|line| outln!("    {line}"));
        }
    }
    Ok(ExitCode::SUCCESS)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fmt::Write;

    /// Compares the table in the documentation. After a change, `WRITE_DOCS=1 cargo test -p spalla documented` rewrites it.
    #[test]
    fn every_code_is_documented() {
        let mut table = String::from(
            "# Findings of `spalla flow check`\n\n\
             `spalla flow check PATH` reports errors and warnings, each with its line and column. A flow with an error cannot be deployed.\n\
             Each finding has a stable code. `spalla flow check --explain CODE` shows an example of the mistake and of its correction.\n\n\
             | code | severity | meaning | how to fix it |\n|---|---|---|---|\n",
        );
        for code in CODES {
            let severity = if code.severity == Severity::Error { "error" } else { "warning" };
            let cell = |text: &str| text.replace('|', "\\|");
            let _ = writeln!(table, "| `{}` | {severity} | {} | {} |", code.name, cell(code.title), cell(code.help));
        }
        let path = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/reference/flow-check.md");
        if std::env::var_os("WRITE_DOCS").is_some() {
            std::fs::write(&path, &table).expect("written");
        }
        assert_eq!(std::fs::read_to_string(&path).expect("docs/reference/flow-check.md"), table);
    }
}
