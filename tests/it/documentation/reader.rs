//! Follows a document as a reader does: runs its commands in their order, copies values from the outputs, and compares what is shown.

use super::PLACEHOLDERS;
use super::document::{self, Code, Command, Kind};
use super::terminal::Terminal;
use crate::PROGRAM;
use spalla_tests::{STEP_TIMEOUT, until};
use std::collections::BTreeMap;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::time::Instant;
use tempfile::TempDir;

/// What a reader copies from an output: its name in the documents, the command that prints it, and the text before it. Without such a text,
/// it is the whole line.
const COPIED: [(&str, &str, &str); 7] = [
    ("BLOCK", "block add", "block "),
    ("CODE", "", "--code "),
    ("PASSWORD", "device add", "password  "),
    ("INSTANCE", "instance start", ""),
    ("ID", "work-item list", "SINCE\n"),
    ("VISIT", "visit invite", "visit "),
    ("TOKEN", "mesh invite", "token "),
];
/// Commands that run until somebody stops them, and the text after which the reader continues.
const LASTING: [(&str, &str); 2] = [("mosquitto_sub ", "subscribed"), ("spalla run ", "gateway started")];
/// Commands that may be repeated until they show what the document shows.
const READING: [&str; 4] = [" list", " show", " status", " tail"];
/// Commands that fail in a test, because no other system responds, and what they print until then.
const FAILING: [(&str, &str); 2] =
    [("spalla connection add ", "now each gateway tries it"), ("spalla connection check ", "cannot read secret")];
/// Reasons for which a command fails while the mesh elects a leader or copies data. The same command works a moment later.
const TEMPORARY: [&str; 5] =
    ["NOT CONFIRMED BY", "no leader", "no quorum", "outcome unknown", "history that no other reachable gateway has"];

pub struct Reader {
    terminal: Terminal,
    /// Terminals with commands that last.
    others: Vec<Terminal>,
    values: BTreeMap<&'static str, String>,
    /// Texts in commands, and what this reader writes instead.
    replaced: Vec<(&'static str, String)>,
    /// Last, because it is removed after the terminals have ended their gateways.
    pub folder: TempDir,
}

impl Reader {
    pub fn new(replaced: Vec<(&'static str, String)>) -> Self {
        let folder = tempfile::Builder::new().prefix("spalla-docs-").tempdir().expect("a folder");
        let path = |name: &str| folder.path().join(name);
        // The program as `cargo build` creates it, and as a package installs it.
        for folder in ["target/debug", "bin"] {
            std::fs::create_dir_all(path(folder)).expect("a folder");
        }
        for name in ["target/debug/spalla", "bin/spalla", "bin/mosquitto_pub", "bin/mosquitto_sub"] {
            symlink(PROGRAM, path(name)).expect("a link");
        }
        symlink(document::repository().join("config"), path("config")).expect("a link");
        let terminal = Terminal::open(folder.path());
        let values = PLACEHOLDERS.map(|(name, value)| (name, value.into())).into();
        Self { terminal, others: Vec::new(), values, replaced, folder }
    }

    /// Runs all commands of a document, except those for which `is_skipped` returns true.
    pub async fn follow(&mut self, document: &str, mut is_skipped: impl FnMut(&Command) -> bool) {
        let codes = document::read(document);
        for (index, code) in codes.iter().enumerate() {
            if code.kind == Kind::Yaml {
                write_file(self.folder.path(), code);
            }
            let next = codes[index + 1..].iter().find(|next| next.kind != Kind::Inline);
            let shown = next.filter(|next| code.kind == Kind::Shell && next.kind == Kind::Output);
            let mut commands = code.commands();
            let last = commands.pop();
            for command in commands.iter().filter(|command| !is_skipped(command)) {
                self.run(command, None).await;
            }
            if let Some(last) = last.filter(|last| !is_skipped(last)) {
                self.run(&last, shown).await;
            }
        }
    }

    /// Runs a command. If the document shows its output, waits until it appears there or in the terminal of a device.
    async fn run(&mut self, command: &Command, shown: Option<&Code>) {
        let text = self.fill(&command.text);
        if let Some((_, started)) = LASTING.iter().find(|(start, _)| text.starts_with(start) && !text.ends_with('&')) {
            let mut terminal = Terminal::open(self.folder.path());
            terminal.start(&text);
            until(&format!("{}: `{text}` prints `{started}`", command.at), async || terminal.output().contains(started).then_some(()))
                .await;
            self.others.push(terminal);
            return;
        }
        let is_repeated = shown.is_some() && READING.iter().any(|word| text.contains(word));
        let mut result = self.terminal.run(&command.at, &text).await;
        if let Some(shown) = shown {
            let what = format!("{}:{}: the output is as shown", shown.document, shown.line);
            until(&what, async || {
                let printed = self.others.iter().map(Terminal::output).chain([result.clone().unwrap_or_default()]);
                if contains(&printed.collect::<Vec<_>>().join("\n"), &shown.text) {
                    return Some(());
                }
                if is_repeated {
                    result = self.terminal.run(&command.at, &text).await;
                }
                None
            })
            .await;
        }
        let deadline = Instant::now() + STEP_TIMEOUT;
        while Instant::now() < deadline && result.as_ref().is_err_and(|failure| TEMPORARY.iter().any(|reason| failure.contains(reason))) {
            result = self.terminal.run(&command.at, &text).await;
        }
        let is_expected = |failure: &String| FAILING.iter().any(|(start, printed)| text.starts_with(start) && failure.contains(printed));
        match result {
            Ok(output) => self.copy_values(&command.text, &output),
            Err(failure) => assert!(is_expected(&failure), "{}: `{text}` failed: {failure}", command.at),
        }
    }

    /// Replaces the words in capitals, and the ports.
    fn fill(&self, text: &str) -> String {
        let text = self.replaced.iter().fold(text.to_owned(), |text, (shown, actual)| text.replace(shown, actual));
        let fill = |part: &str| {
            let word = part.trim_end_matches(|char: char| !char.is_ascii_uppercase());
            self.values.get(word).map_or_else(|| part.to_owned(), |value| part.replacen(word, value, 1))
        };
        text.split_inclusive(|char: char| !char.is_ascii_uppercase()).map(fill).collect()
    }

    fn copy_values(&mut self, command: &str, output: &str) {
        for (name, printed_by, before) in COPIED {
            let Some((_, value)) = output.split_once(before).filter(|_| command.contains(printed_by)) else { continue };
            let is_end = |char: char| char == '\n' || (!before.is_empty() && (char == ' ' || char == '"'));
            self.values.insert(name, value.split(is_end).next().unwrap_or_default().into());
        }
    }
}

/// The first line of a block names its file. More scenarios are added to their file.
fn write_file(folder: &Path, code: &Code) {
    let Some((name, content)) = code.text.strip_prefix("# ").and_then(|text| text.split_once(".yaml\n")) else { return };
    let file = folder.join(format!("{name}.yaml"));
    let before = std::fs::read_to_string(&file).ok().filter(|_| content.starts_with("scenario:"));
    let content = before.map_or_else(|| code.text.clone(), |before| format!("{before}---\n{}", code.text));
    std::fs::write(file, content).unwrap_or_else(|error| panic!("{}:{}: {name}: {error}", code.document, code.line));
}

/// Whether an output has all lines of `shown`, apart from ids, numbers and spaces.
fn contains(output: &str, shown: &str) -> bool {
    let lines: Vec<String> = output.lines().map(without_numbers).collect();
    shown.lines().all(|line| lines.contains(&without_numbers(line)))
}

fn without_numbers(line: &str) -> String {
    let line = line.split_whitespace().collect::<Vec<_>>().join(" ");
    let parts = line.split_inclusive(|char: char| !char.is_ascii_alphanumeric());
    let replace = |part: &str| match part.trim_end_matches(|char: char| !char.is_ascii_alphanumeric()) {
        word if word.contains(|char: char| char.is_ascii_digit()) => part.replacen(word, "0", 1),
        _ => part.to_owned(),
    };
    parts.map(replace).collect()
}
