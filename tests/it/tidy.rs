//! Rules of this repository that the compiler does not check.

use std::path::{Path, PathBuf};

const LINES_MAX: usize = 900;

/// Words of an early private vocabulary, with the term to use instead. They must not return to code, texts or documents.
const EARLY_WORDS: [(&str, &str); 12] = [
    ("abroad", "remote"),
    ("bouncer", "login throttle"),
    ("heed", "apply, handle"),
    ("heir", "successor"),
    ("lay down", "drain, release"),
    ("midwife", "incarnation reconciler"),
    ("mend", "fix"),
    ("newcomer", "new gateway, new member"),
    ("rehearsal", "flow test"),
    ("told", "sent, reported"),
    ("torture", "fault injection"),
    ("whereabouts", "presence"),
];

#[test]
fn source_files_follow_the_rules_of_the_repository() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").canonicalize().expect("the repository");
    let mut files = Vec::new();
    for folder in ["shared", "broker", "gateway", "tests"] {
        collect(&root.join(folder), &["rs"], &mut files);
    }
    assert!(files.len() > 100, "found only {} source files", files.len());
    let mut violations = Vec::new();
    for file in files {
        let name = file.strip_prefix(&root).expect("inside").to_string_lossy().into_owned();
        let text = std::fs::read_to_string(&file).expect("UTF-8");
        let lines = text.lines().count();
        if lines > LINES_MAX {
            violations.push(format!("{name}: {lines} lines; at most {LINES_MAX} are allowed"));
        }
        // Comments may mention what the code must not use.
        let tests_start = text.lines().position(|line| line == "mod tests {").unwrap_or(usize::MAX);
        let code = text.lines().enumerate().take(tests_start).filter(|(_, line)| !line.trim_start().starts_with("//"));
        for (at, line) in code {
            violations.extend(violated_rules(&name, line).into_iter().map(|rule| format!("{name}:{}: {rule}: {}", at + 1, line.trim())));
        }
    }
    assert!(violations.is_empty(), "\n{}", violations.join("\n"));
}

#[test]
fn early_words_do_not_return() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").canonicalize().expect("the repository");
    let mut files = vec![root.join("README.md")];
    for folder in [".github", "shared", "broker", "gateway", "tests", "config"] {
        collect(&root.join(folder), &["rs", "md", "yaml", "toml", "sh"], &mut files);
    }
    let mut found = Vec::new();
    for file in files {
        let name = file.strip_prefix(&root).expect("inside").to_string_lossy().into_owned();
        let about_early_words = ["tests/it/tidy.rs", "gateway/compat/", "tests/baseline/0/", "tests/src/baseline/second_names.rs"];
        if about_early_words.iter().any(|exempt| name.starts_with(exempt)) {
            continue;
        }
        let text = std::fs::read_to_string(&file).expect("UTF-8").to_lowercase();
        for (line, text) in (1..).zip(text.lines()) {
            let words =
                format!(" {} ", text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" "));
            let early = EARLY_WORDS.iter().filter(|(word, _)| words.contains(&format!(" {word} ")));
            found.extend(early.map(|(word, term)| format!("{name}:{line}: `{word}`; write: {term}")));
        }
    }
    assert!(found.is_empty(), "\n{}", found.join("\n"));
}

/// A reader cannot look up the number of a rule, of a test case or of an issue, or a commit that a page was written for.
#[test]
fn documents_and_comments_have_no_private_references() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").canonicalize().expect("the repository");
    let mut files = vec![root.join("README.md")];
    for folder in [".github", "shared", "broker", "gateway", "tests/it", "tests/src"] {
        collect(&root.join(folder), &["rs", "md"], &mut files);
    }
    let is_number = |word: &str| !word.is_empty() && word.chars().all(|letter| letter.is_ascii_digit());
    let mut found = Vec::new();
    for file in files {
        let name = file.strip_prefix(&root).expect("inside").to_string_lossy().into_owned();
        let is_document = name.ends_with(".md");
        for (number, line) in (1..).zip(std::fs::read_to_string(&file).expect("UTF-8").lines()) {
            let words: Vec<&str> = line.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty()).collect();
            let has_rule = words.iter().any(|word| word.strip_prefix(['S', 'K']).is_some_and(is_number));
            let words: Vec<&str> = line.split(' ').map(|word| word.trim_matches(['(', ')', '#', '.', ',', ';', ':', '`'])).collect();
            let has_case = words.windows(2).any(|pair| match pair[0].to_lowercase().as_str() {
                "case" | "cases" | "issue" | "issues" => is_number(pair[1]),
                "commit" => pair[1].len() >= 7 && pair[1].chars().all(|letter| letter.is_ascii_hexdigit()),
                _ => false,
            });
            // Comments may name the issues of libraries.
            if is_document && (has_rule || has_case) || has_rule && line.trim_start().starts_with("//") {
                found.push(format!("{name}:{number}: state the fact instead of its number: {}", line.trim()));
            }
        }
    }
    assert!(found.is_empty(), "\n{}", found.join("\n"));
}

fn violated_rules(name: &str, line: &str) -> Vec<&'static str> {
    // This file contains the searched texts.
    if name == "tests/it/tidy.rs" {
        return Vec::new();
    }
    let test = name.contains("/tests/") || name.contains("/benches/") || name.starts_with("tests/") || name.ends_with("tests.rs");
    let mut violations = Vec::new();
    // Comments inside configuration templates (`# …`) may show a topic.
    if line.contains("spalla/v1/") && !test && !line.trim_start().starts_with('#') && name != "shared/src/topic.rs" {
        violations.push("only `shared/src/topic.rs` may build and parse topics");
    }
    if line.contains("applied().borrow()") && name != "gateway/consensus/src/group.rs" {
        violations
            .push("use `applied_index()`: a borrowed value blocks the next entry, and with a second one in the same statement, for ever");
    }
    if name.starts_with("shared/")
        && !test
        && ["tokio::", "SystemTime::now", "Instant::now", "std::fs", "std::net", "rand::"].iter().any(|word| line.contains(word))
    {
        violations.push("`shared` must not use I/O, async tasks, clocks or random numbers");
    }
    violations
}

/// All files below `folder` with one of these extensions.
pub fn collect(folder: &Path, extensions: &[&str], into: &mut Vec<PathBuf>) {
    for entry in std::fs::read_dir(folder).expect("a folder") {
        let path = entry.expect("an entry").path();
        if path.is_dir() {
            collect(&path, extensions, into);
        } else if path.extension().is_some_and(|ending| extensions.iter().any(|known| ending == *known)) {
            into.push(path);
        }
    }
}
