//! Only `shared/engine/src/legacy` and the gates know what a semantics version means. All other code asks `state.rules()`.

use std::path::Path;

/// Files that compare versions to put one in force, or to refuse what needs a newer one.
const GATES: &[&str] = &[
    // Refuse a backup, a data folder or a deploy that is newer than the build or the mesh.
    "gateway/node/src/backup/restore.rs",
    "gateway/node/src/backup/set.rs",
    "gateway/node/src/declare/deploy.rs",
    "gateway/src/cli/gateways/upgrade.rs",
    // Put a version in force, and refuse what needs it until then.
    "gateway/node/src/mesh/members/node_registration.rs",
    "shared/engine/src/command_version.rs",
    "shared/engine/src/core/semantics.rs",
    "shared/engine/src/declare/validation.rs",
    "shared/src/semantics.rs",
    // Refuses a gateway that is older than the previous release.
    "gateway/node/src/legacy.rs",
    // Writes a snapshot when a version begins.
    "gateway/consensus/src/applying/applier.rs",
    // Stops a build that is older than the mesh.
    "shared/engine/src/state/mod.rs",
];

/// `gateway/compat` reads the formats from before there were semantics versions.
const FOLDERS_OF_THE_PAST: &[&str] = &["shared/engine/src/legacy/", "gateway/compat/"];

#[test]
fn only_gates_and_legacy_compare_semantics_versions() {
    let mut found = Vec::new();
    for (name, lines) in product_code().iter().filter(|(name, _)| !GATES.contains(&name.as_str())) {
        let comparisons = lines.iter().enumerate().filter(|(_, line)| compares_version(line));
        found.extend(comparisons.map(|(at, line)| format!("{name}:{}: {line}", at + 1)));
    }
    assert!(found.is_empty(), "\n{}\nAdd a question to `legacy/rules`, or a new command to `Command::since`.", found.join("\n"));
}

#[test]
fn an_old_behaviour_is_called_only_after_a_question() {
    let mut found = Vec::new();
    for (name, lines) in product_code().iter().filter(|(name, _)| name.starts_with("shared/engine/")) {
        for (at, line) in lines.iter().enumerate().filter(|(_, line)| calls_old_behaviour(line)) {
            let start = lines[..at].iter().rposition(|line| line.contains("fn ")).unwrap_or(0);
            // `Findings::Released`, which has no answers, stands for the question about guesses.
            if !lines[start..=at].iter().any(|line| line.contains("rules()") || line.contains("findings.answer(")) {
                found.push(format!("{name}:{}: {line}", at + 1));
            }
        }
    }
    assert!(found.is_empty(), "\n{}\nAsk `state.rules()` first, or move the function out of `legacy`.", found.join("\n"));
}

#[test]
fn comparisons_are_found() {
    for line in [
        "if state.semantics >= DOORS {",
        "let is_old = 3 > state.semantics;",
        "a.semantics.max(b.semantics) >= 3",
        "group.semantics() != version",
        "version < semantics::JOURNEYS",
        "match state.semantics {",
        "matches!(state.semantics, 1 | 2)",
    ] {
        assert!(compares_version(line), "{line}");
    }
    for line in
        ["fn semantics(&self) -> Option<u32> {", "Command::Delete { .. } => checked.semantics,", "if state.rules().erases_exactly() {"]
    {
        assert!(!compares_version(line), "{line}");
    }
}

/// Relies on `rustfmt`, which puts spaces around an operator, and none around the brackets of a type.
fn compares_version(line: &str) -> bool {
    let words: Vec<&str> = line.split_whitespace().collect();
    let is_version = |word: &str| (word.contains("semantics") && !word.contains("semantics::")) || names_constant(word);
    let is_compared = words
        .windows(3)
        .any(|words| matches!(words[1], "<" | "<=" | ">" | ">=" | "==" | "!=") && (is_version(words[0]) || is_version(words[2])));
    let is_matched = words.windows(3).any(|words| words[0] == "match" && words[1].ends_with(".semantics") && words[2] == "{");
    is_compared || is_matched || words.iter().any(|word| word.contains("matches!(") && word.ends_with(".semantics,"))
}

fn names_constant(word: &str) -> bool {
    word.split_once("semantics::").is_some_and(|(_, name)| name.starts_with(char::is_uppercase))
}

fn calls_old_behaviour(line: &str) -> bool {
    let is_version = |word: &str| word.strip_prefix('v').is_some_and(|number| number.parse::<u32>().is_ok());
    let mut paths = line.split(|letter: char| !letter.is_alphanumeric() && !"_:".contains(letter));
    !line.starts_with("use ") && paths.any(|path| path.contains("::") && path.split("::").any(is_version))
}

/// The name and the lines of each file of the product outside [`FOLDERS_OF_THE_PAST`]. Comments are empty lines, and tests are left out.
fn product_code() -> Vec<(String, Vec<String>)> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let mut open = Vec::from(["shared", "broker", "gateway"].map(String::from));
    let mut files = Vec::new();
    while let Some(name) = open.pop() {
        let path = root.join(&name);
        if path.is_dir() {
            let entries = std::fs::read_dir(path).expect("a folder").map(|entry| entry.expect("an entry").file_name());
            open.extend(entries.map(|entry| format!("{name}/{}", entry.display())).filter(|name| is_product(name)));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let text = std::fs::read_to_string(path).expect("UTF-8");
            let lines = text.lines().take_while(|line| *line != "mod tests {").map(str::trim);
            files.push((name, lines.map(|line| if line.starts_with("//") { "" } else { line }.to_owned()).collect()));
        }
    }
    assert!(files.len() > 100, "found only {} source files", files.len());
    files
}

fn is_product(name: &str) -> bool {
    !name.trim_end_matches(".rs").ends_with("tests") && !FOLDERS_OF_THE_PAST.iter().any(|folder| name.starts_with(folder))
}
