//! Parses YAML 1.2 into JSON data and records the position of every node. Does not interpret the data.
//!
//! Only `true` and `false` are booleans (`on`, `yes`, `no` are strings). Duplicate keys, keys that are not text, unknown tags and aliases
//! that expand beyond the size limit are errors. The parser builds the tree with a stack, so deep nesting cannot overflow the call stack.

mod builder;
mod scalar;

use super::diagnostic::{Diagnostic, NodePart};
use crate::json_pointer::find;
use crate::value::Value;
use builder::Builder;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Maximum size of a document in bytes. A flow with 1,000 tasks has about 200 KiB.
pub const TEXT_LEN_MAX: usize = 1024 * 1024;
/// Maximum number of nodes in one document. An alias counts as many nodes as the value that it refers to.
pub const NODE_COUNT_MAX: usize = 100_000;
/// Maximum number of documents in one file. All files of a deploy travel as one.
pub const DOCUMENT_COUNT_MAX: usize = 100_000;
/// Maximum size of a file in bytes: about 330 for each of that many documents.
pub const FILE_LEN_MAX: usize = 32 * 1024 * 1024;
/// Maximum number of nodes in one file: 50 for each of that many documents.
pub const FILE_NODE_COUNT_MAX: usize = 5_000_000;
/// Maximum bytes that reading adds to one document: the pointer of each node, which repeats all keys above it, and the texts of aliases.
const EXPANDED_LEN_MAX: usize = 16 * TEXT_LEN_MAX;
/// The same for one file.
const FILE_EXPANDED_LEN_MAX: usize = 8 * FILE_LEN_MAX;

/// A parsed YAML document with the positions of its nodes.
#[derive(Clone, Debug)]
pub struct SourceDocument {
    pub value: Value,
    marks: BTreeMap<String, Mark>,
    text: Arc<str>,
    diagnostics: Vec<Diagnostic>,
}

#[derive(Clone, Debug)]
struct Mark {
    /// Line and column, starting at 1.
    value: (u32, u32),
    key: Option<(u32, u32)>,
    /// Byte range of a scalar in the text.
    raw: Option<std::ops::Range<usize>>,
}

/// Parses a file that must contain exactly one document. Every error is returned, also duplicate keys.
pub fn read(text: &str) -> Result<SourceDocument, Vec<Diagnostic>> {
    let source = read_one(text)?;
    if source.diagnostics.is_empty() { Ok(source) } else { Err(source.diagnostics) }
}

/// Like [`read`], but a document with duplicate keys is returned with its errors ([`SourceDocument::diagnostics`]), so that the caller can
/// report them together with its own.
pub(crate) fn read_one(text: &str) -> Result<SourceDocument, Vec<Diagnostic>> {
    let mut documents = read_all(text)?;
    match documents.len() {
        1 => Ok(documents.remove(0)),
        0 => Err(vec![Diagnostic::error("empty-file", "", "the file contains no document").at_line(1, 1)]),
        _ => {
            let (line, column) = documents[1].position("");
            let error = Diagnostic::error("multiple-documents", "", "a second document starts here, but the file must contain only one");
            Err(vec![error.suggest("move each flow into a file of its own, or use `spalla apply`").at_line(line, column)])
        }
    }
}

/// Parses a file with any number of documents, separated by `---`. Empty documents are skipped.
pub fn read_all(text: &str) -> Result<Vec<SourceDocument>, Vec<Diagnostic>> {
    let mut documents = Vec::new();
    read_each(text, |document| documents.push(document))?;
    Ok(documents)
}

/// Like [`read_all`], without holding all documents at once: their positions take many times the memory of the text.
pub fn read_each(text: &str, receive: impl FnMut(SourceDocument)) -> Result<(), Vec<Diagnostic>> {
    check_size(text).map_err(|message| vec![Diagnostic::error("too-large", "", format!("the file has {message}")).at_line(1, 1)])?;
    Builder::new(text).run(receive).map_err(|diagnostic| vec![*diagnostic])
}

/// Checks the limits of a file that need no parser. The error says what there is too much of: `7 bytes, more than the limit of 5`.
pub fn check_size(text: &str) -> Result<(), String> {
    if text.len() > FILE_LEN_MAX {
        return Err(format!("{} bytes, more than the limit of {FILE_LEN_MAX}", text.len()));
    }
    let has_content = |document: &&str| document.lines().map(str::trim_start).any(|line| !line.is_empty() && !line.starts_with('#'));
    match text.split("\n---").filter(has_content).count() {
        count if count > DOCUMENT_COUNT_MAX => Err(format!("{count} documents, more than the limit of {DOCUMENT_COUNT_MAX}")),
        _ => Ok(()),
    }
}

impl SourceDocument {
    /// Line and column of the node at `pointer`. If it does not exist, those of its nearest ancestor.
    pub fn position(&self, pointer: &str) -> (u32, u32) {
        self.nearest_mark(pointer).map_or((1, 1), |(mark, exact)| if exact { mark.value } else { mark.key.unwrap_or(mark.value) })
    }

    /// Errors after which the parser could continue: duplicate keys.
    pub fn diagnostics(&self) -> &[Diagnostic] {
        &self.diagnostics
    }

    /// Sets the line and column of a diagnostic from its pointer.
    pub fn locate(&self, mut diagnostic: Diagnostic) -> Diagnostic {
        let Some((mark, exact)) = self.nearest_mark(&diagnostic.pointer) else { return diagnostic.at_line(1, 1) };
        (diagnostic.line, diagnostic.column) = match diagnostic.part {
            NodePart::Character(offset) if exact => self.character_position(&diagnostic.pointer, mark, offset).unwrap_or(mark.value),
            NodePart::Key => mark.key.unwrap_or(mark.value),
            _ if !exact => mark.key.unwrap_or(mark.value),
            _ => mark.value,
        };
        diagnostic
    }

    fn nearest_mark(&self, pointer: &str) -> Option<(&Mark, bool)> {
        let mut at = pointer;
        loop {
            if let Some(mark) = self.marks.get(at) {
                return Some((mark, at.len() == pointer.len()));
            }
            at = &at[..at.rfind('/')?];
        }
    }

    /// Line and column of the character at `offset` in the value of a string. Walks the source text and the value in parallel: both have
    /// the same non-blank characters in the same order, regardless of quoting and folding.
    fn character_position(&self, pointer: &str, mark: &Mark, offset: usize) -> Option<(u32, u32)> {
        let range = mark.raw.clone()?;
        let value = find(&self.value, pointer)?.as_str()?;
        let raw = self.text.get(range)?;
        let (mut line, mut column) = mark.value;
        let block = raw.starts_with(['|', '>']);
        let mut source = raw.chars();
        let advance = |character: char, line: &mut u32, column: &mut u32| {
            if character == '\n' {
                (*line, *column) = (*line + 1, 1);
            } else {
                *column += 1;
            }
        };
        if block {
            for character in source.by_ref() {
                advance(character, &mut line, &mut column);
                if character == '\n' {
                    break;
                }
            }
        }
        let mut remaining = value.chars().enumerate().filter(|(_, character)| !character.is_whitespace());
        let (mut index, mut next) = remaining.next()?;
        let mut end = None;
        for character in source {
            if character == next {
                if index >= offset {
                    return Some((line, column));
                }
                end = Some((line, column + 1));
                match remaining.next() {
                    Some(following) => (index, next) = following,
                    // The position after the last character: something is missing there.
                    None => return end,
                }
            }
            advance(character, &mut line, &mut column);
        }
        end
    }
}

#[cfg(test)]
#[path = "document_tests.rs"]
mod tests;
