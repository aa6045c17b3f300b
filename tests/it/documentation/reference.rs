//! Generates the pages in `gateway/docs/reference` from the program. A test fails if its page is outdated; `WRITE_DOCS=1` writes it.

use super::document::{LINE_LEN_MAX, repository};
use crate::PROGRAM;
use spalla_shared::flow::catalog;
use spalla_tests::Mesh;
use std::fmt::Write;
use std::process::Command;

fn check_page(name: &str, title: &str, body: &str) {
    let path = repository().join(format!("gateway/docs/reference/{name}.md"));
    let page = format!("# {title}\n\nThis page is generated from the program.\n{body}");
    if std::env::var_os("WRITE_DOCS").is_some() {
        std::fs::write(&path, &page).expect("written");
    }
    let is_current = std::fs::read_to_string(&path).is_ok_and(|stored| stored == page);
    assert!(is_current, "reference/{name}.md is outdated; run `WRITE_DOCS=1 cargo test --workspace reference`");
}

fn output_of(arguments: &[&str]) -> String {
    let output = Command::new(PROGRAM).args(arguments).output().expect("the program");
    assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("UTF-8")
}

/// Text for a table cell in which only backticks have a meaning.
fn cell(text: &str) -> String {
    let escape = |(place, part): (usize, &str)| if place % 2 == 0 { part.replace('<', "&lt;").replace('*', "\\*") } else { part.into() };
    text.split('`').enumerate().map(escape).collect::<Vec<_>>().join("`").replace('|', "\\|").replace('\n', " ")
}

fn wrap(paragraph: &str) -> String {
    let mut lines: Vec<String> = Vec::new();
    for word in paragraph.split_whitespace() {
        match lines.last_mut() {
            Some(line) if line.chars().count() + word.chars().count() < LINE_LEN_MAX => *line += &format!(" {word}"),
            _ => lines.push(word.into()),
        }
    }
    lines.join("\n")
}

fn argument_table<'a>(arguments: impl Iterator<Item = &'a clap::Arg>) -> String {
    let row = |argument: &clap::Arg| {
        let mut meaning = argument.get_long_help().or(argument.get_help()).map(ToString::to_string).unwrap_or_default();
        if !meaning.is_empty() && !meaning.ends_with('.') {
            meaning.push('.');
        }
        let values: Vec<String> = argument.get_possible_values().iter().map(|value| value.get_name().to_owned()).collect();
        let defaults: Vec<String> = argument.get_default_values().iter().map(|value| value.to_string_lossy().into_owned()).collect();
        let variable: Vec<String> = argument.get_env().iter().map(|name| name.to_string_lossy().into_owned()).collect();
        for (label, texts) in [("One of", values), ("Default", defaults), ("Environment variable", variable)] {
            if argument.get_action().takes_values() && !texts.is_empty() {
                let _ = write!(meaning, " {label}: `{}`.", texts.join("`, `"));
            }
        }
        format!("| {} | {} |\n", cell(&format!("`{argument}`")), cell(&meaning))
    };
    let is_listed = |argument: &&clap::Arg| !argument.is_hide_set() && !["help", "version"].contains(&argument.get_id().as_str());
    let rows: String = arguments.filter(is_listed).map(row).collect();
    if rows.is_empty() { rows } else { format!("\n| argument | meaning |\n|---|---|\n{rows}") }
}

/// Adds a section for each subcommand of `parent`.
fn describe_commands(parent: &clap::Command, heading: &str, page: &mut String) {
    for command in parent.get_subcommands().filter(|command| !command.is_hide_set() && command.get_name() != "help") {
        let about = command.get_long_about().or(command.get_about()).map(ToString::to_string).unwrap_or_default();
        let about = format!("{}.", about.trim_end_matches('.'));
        let paragraphs: Vec<String> = about.split("\n\n").map(|paragraph| wrap(&cell(paragraph))).collect();
        let _ = writeln!(page, "\n{heading} {}\n{}", command.get_bin_name().expect("a name"), paragraphs.join("\n\n"));
        if !command.has_subcommands() {
            let usage = command.clone().render_usage().to_string();
            let _ = writeln!(page, "```text\n{}\n```", usage.trim_start_matches("Usage: "));
        }
        *page += &argument_table(command.get_arguments().filter(|argument| !argument.is_global_set()));
        describe_commands(command, "###", page);
    }
}

#[test]
fn the_reference_of_commands_is_current() {
    let mut program = spalla::cli::definition();
    program.build();
    let mut page = String::from(
        "`spalla help COMMAND` prints the same texts. The exit code is 0 for success, 1 for a failure, and 2 for wrong input.\n",
    );
    let _ = write!(page, "\n## Options of all commands\n{}", argument_table(program.get_arguments()));
    describe_commands(&program, "##", &mut page);
    let unexplained: Vec<&str> = page.lines().filter(|line| line.ends_with("|  |")).collect();
    assert!(unexplained.is_empty(), "these arguments have no help text: {unexplained:#?}");
    check_page("commands", "Commands", &page);
}

#[test]
fn the_reference_of_functions_is_current() {
    let mut page = String::from(
        "`spalla flow functions NAME` prints the same texts. [Writing flows](flows.md#catalog-functions) explains how to call a function.\n",
    );
    for function in catalog::functions() {
        let _ = write!(page, "\n## {}\n```text\n{}```\n", function.name, output_of(&["flow", "functions", &function.name]));
    }
    check_page("functions", "Functions", &page);
}

#[test]
fn the_reference_of_settings_is_current() {
    let folder = tempfile::tempdir().expect("a folder");
    let mesh = folder.path().join("mesh");
    output_of(&["init", mesh.to_str().expect("UTF-8"), "--site", "hq=10.0.0.1", "--site", "plant=10.0.0.2", "--site", "depot=10.0.0.3"]);
    let file = std::fs::read_to_string(mesh.join("hq/spalla.toml")).expect("the settings");
    let lines: Vec<&str> = file.lines().map(|line| if line.starts_with("setup_code") { "setup_code = \"…\"" } else { line }).collect();
    let introduction =
        "`spalla init` writes this `spalla.toml` for the first of three gateways. Restart a gateway after you change its file.";
    check_page("settings", "Settings", &format!("{introduction}\n\n```toml\n{}\n```\n", lines.join("\n")));
}

#[tokio::test]
async fn the_reference_of_metrics_is_current() {
    let mut mesh = Mesh::init(PROGRAM, &["hq"]);
    // Some metrics exist only with a cloud, which need not be reachable.
    let settings = std::fs::read_to_string(&mesh.nodes[0].config).expect("the settings");
    std::fs::write(&mesh.nodes[0].config, settings + "\n[cloud]\nurl = \"mqtt://127.0.0.1:1\"\n").expect("written");
    mesh.start_all();
    let api = &mesh.nodes[0].api;
    let metrics = spalla_tests::until("the gateway responds", async || api.send(api.anonymous("GET", "/metrics")).await).await.text;
    let comments = |prefix| metrics.lines().filter_map(move |line| line.strip_prefix(prefix)?.split_once(' '));
    let mut page = String::from(
        "Every gateway serves these metrics at `/metrics`. Those of the mesh are the same at all gateways, so do not add them up. The others\n\
         describe one gateway since its start. See also [Monitoring](installation.md#monitoring).\n\n| metric | type | meaning |\n|---|---|---|\n",
    );
    // Earlier names have no type.
    let helps = comments("# HELP ").filter(|(name, _)| metrics.contains(&format!("# TYPE {name} ")));
    for ((name, help), (_, kind)) in helps.zip(comments("# TYPE ")) {
        let _ = writeln!(page, "| `{name}` | {kind} | {} |", cell(help));
    }
    check_page("metrics", "Metrics", &page);
}
