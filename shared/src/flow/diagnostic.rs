//! Diagnostics: what is wrong in a file, where, and how to fix it.

use serde::{Deserialize, Serialize};
use std::fmt;
use std::sync::Arc;

/// Maximum number of diagnostics per file. It bounds the output for a malicious or badly broken file.
pub const DIAGNOSTICS_MAX: usize = 200;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    Error,
    Warning,
}

/// One error or warning. Line and column start at 1; both are 0 if there is no source text (a document from the log).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Diagnostic {
    /// One of [`super::codes::CODES`], e.g. `unknown-key`.
    pub code: Arc<str>,
    pub severity: Severity,
    pub line: u32,
    pub column: u32,
    /// JSON pointer into the document.
    pub pointer: String,
    pub message: String,
    pub suggestion: Option<String>,
    #[serde(skip)]
    pub(crate) part: NodePart,
}

/// The part of the node at the pointer that a diagnostic refers to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum NodePart {
    #[default]
    Value,
    /// The key of the node.
    Key,
    /// The character at this offset in a string value.
    Character(usize),
}

/// Splits a text into lines as YAML and [`Diagnostic::line`] count them: a single carriage return also ends a line.
pub fn lines(text: &str) -> impl Iterator<Item = &str> {
    text.split('\n').flat_map(|line| line.strip_suffix('\r').unwrap_or(line).split('\r'))
}

impl Diagnostic {
    pub fn error(code: &str, pointer: impl Into<String>, message: impl Into<String>) -> Self {
        Self {
            code: code.into(),
            severity: Severity::Error,
            line: 0,
            column: 0,
            pointer: pointer.into(),
            message: message.into(),
            suggestion: None,
            part: NodePart::Value,
        }
    }
    pub fn warning(code: &str, pointer: impl Into<String>, message: impl Into<String>) -> Self {
        Self { severity: Severity::Warning, ..Self::error(code, pointer, message) }
    }
    #[must_use]
    pub fn suggest(mut self, suggestion: impl Into<String>) -> Self {
        self.suggestion = Some(suggestion.into());
        self
    }
    #[must_use]
    pub fn maybe_suggest(mut self, suggestion: Option<String>) -> Self {
        self.suggestion = suggestion;
        self
    }
    #[must_use]
    pub fn at_line(mut self, line: u32, column: u32) -> Self {
        (self.line, self.column) = (line, column);
        self
    }
    #[must_use]
    pub fn on_key(mut self) -> Self {
        self.part = NodePart::Key;
        self
    }
    #[must_use]
    pub(crate) fn at_character(mut self, offset: usize) -> Self {
        self.part = NodePart::Character(offset);
        self
    }
    pub fn is_error(&self) -> bool {
        self.severity == Severity::Error
    }
}

impl fmt::Display for Diagnostic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.line > 0 {
            write!(f, "{}:{}: ", self.line, self.column)?;
        } else if !self.pointer.is_empty() {
            write!(f, "{}: ", self.pointer)?;
        }
        let severity = if self.is_error() { "error" } else { "warning" };
        write!(f, "{severity}[{}]: {}", self.code, self.message)?;
        match &self.suggestion {
            Some(suggestion) => write!(f, "; {suggestion}"),
            None => Ok(()),
        }
    }
}

/// A bounded list of diagnostics without duplicates.
#[derive(Debug, Default)]
pub(crate) struct Diagnostics {
    pub list: Vec<Diagnostic>,
}

impl Diagnostics {
    pub fn push(&mut self, diagnostic: Diagnostic) {
        if self.list.len() < DIAGNOSTICS_MAX && !self.list.contains(&diagnostic) {
            self.list.push(diagnostic);
        }
    }
    pub fn has_errors(&self) -> bool {
        self.list.iter().any(Diagnostic::is_error)
    }
}
