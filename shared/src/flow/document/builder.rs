//! Builds documents from parser events. Uses a stack instead of recursion, so that deep nesting cannot overflow the call stack.

use super::super::diagnostic::{DIAGNOSTICS_MAX, Diagnostic};
use super::scalar::parse_plain;
use super::{
    DOCUMENT_COUNT_MAX, EXPANDED_LEN_MAX, FILE_EXPANDED_LEN_MAX, FILE_NODE_COUNT_MAX, Mark, NODE_COUNT_MAX, SourceDocument, TEXT_LEN_MAX,
};
use crate::json_pointer::join;
use crate::value::{DEPTH_MAX, Object, Value};
use granit_parser::{ErrorKind, Event, Options, Parser, ScalarStyle, ScanError, Span};
use std::collections::BTreeMap;
use std::sync::Arc;

enum Frame {
    Array {
        items: Vec<Value>,
        pointer: String,
        anchor: usize,
        nodes: usize,
    },
    /// `duplicate`: the current key already exists, and its value is dropped.
    Object {
        fields: Object,
        key: Option<Arc<str>>,
        duplicate: bool,
        pointer: String,
        anchor: usize,
        nodes: usize,
    },
}

pub(super) struct Builder<'t> {
    text: &'t str,
    shared: Arc<str>,
    stack: Vec<Frame>,
    /// Anchor id -> value, number of its nodes, levels below it.
    anchors: BTreeMap<usize, (Value, usize, usize)>,
    marks: BTreeMap<String, Mark>,
    /// Of the current document.
    nodes: usize,
    /// Of the documents before it.
    earlier_nodes: usize,
    /// Bytes of pointers and of the texts that aliases refer to: in the current document, and in the file.
    expanded_len: usize,
    file_expanded_len: usize,
    /// Offset of the first node of the current document, bytes.
    start: Option<usize>,
    root: Option<Value>,
    key_position: Option<(u32, u32)>,
    /// Errors after which the parser can continue.
    diagnostics: Vec<Diagnostic>,
}

type ParseError = Box<Diagnostic>;

impl<'t> Builder<'t> {
    pub(super) fn new(text: &'t str) -> Self {
        Self {
            text,
            shared: text.into(),
            stack: Vec::new(),
            anchors: BTreeMap::new(),
            marks: BTreeMap::new(),
            nodes: 0,
            earlier_nodes: 0,
            expanded_len: 0,
            file_expanded_len: 0,
            start: None,
            root: None,
            key_position: None,
            diagnostics: Vec::new(),
        }
    }

    pub(super) fn run(mut self, mut receive: impl FnMut(SourceDocument)) -> Result<(), ParseError> {
        let mut options = Options::default();
        options.set_emit_comments(false);
        options.flow_nesting_limit = DEPTH_MAX;
        options.block_nesting_limit = DEPTH_MAX;
        let mut parser = Parser::new_from_str_with_options(self.text, options);
        let mut documents = 0;
        while let Some(event) = parser.next_event() {
            let (event, span) = event.map_err(|error| syntax_error(&error))?;
            match event {
                Event::DocumentEnd { .. } => {
                    self.anchors.clear();
                    self.earlier_nodes += std::mem::take(&mut self.nodes);
                    (self.start, self.expanded_len) = (None, 0);
                    let (value, marks) = (self.root.take().unwrap_or_default(), std::mem::take(&mut self.marks));
                    let diagnostics = std::mem::take(&mut self.diagnostics);
                    if !value.is_null() {
                        documents += 1;
                        receive(SourceDocument { value, marks, text: self.shared.clone(), diagnostics });
                    }
                    if documents > DOCUMENT_COUNT_MAX {
                        return Err(self.error_at("too-large", &span, format!("more than {DOCUMENT_COUNT_MAX} documents in one file")));
                    }
                }
                event => self.handle_event(event, &span)?,
            }
        }
        Ok(())
    }

    fn handle_event(&mut self, event: Event, span: &Span) -> Result<(), ParseError> {
        match event {
            Event::Scalar { value: text, style, anchor_id: anchor, tag, .. } => {
                let core = tag.as_deref().map(|tag| tag.core_suffix().map(str::to_owned).ok_or_else(|| tag.to_string()));
                let value = match core {
                    Some(Err(tag)) => return Err(self.error_at("bad-tag", span, format!("unknown tag `{tag}`; remove it"))),
                    Some(Ok(suffix)) if suffix == "str" => Value::string(&*text),
                    Some(Ok(suffix)) if suffix != "bool" && suffix != "int" && suffix != "float" && suffix != "null" => {
                        return Err(self.error_at("bad-tag", span, format!("the tag `!!{suffix}` cannot be used for a scalar")));
                    }
                    _ if matches!(style, ScalarStyle::Plain { .. }) => {
                        parse_plain(&text).map_err(|message| self.error_at("bad-number", span, message))?
                    }
                    _ => Value::string(&*text),
                };
                if self.expects_key() {
                    return self.add_key(&text, &value, span);
                }
                let pointer = self.next_pointer();
                self.count_nodes(1, span)?;
                self.record_mark(pointer, span, span.byte_range())?;
                self.record_anchor(anchor, &value, 1, 0);
                self.add_value(value, 1);
            }
            Event::SequenceStart { anchor_id: anchor, tag, .. } => {
                self.begin_container(span, tag.is_some_and(|tag| !tag.is_yaml_core_schema_tag("seq")))?;
                let pointer = self.next_pointer();
                self.record_mark(pointer.clone(), span, None)?;
                self.stack.push(Frame::Array { items: Vec::new(), pointer, anchor, nodes: 1 });
            }
            Event::MappingStart { anchor_id: anchor, tag, .. } => {
                self.begin_container(span, tag.is_some_and(|tag| !tag.is_yaml_core_schema_tag("map")))?;
                let pointer = self.next_pointer();
                self.record_mark(pointer.clone(), span, None)?;
                self.stack.push(Frame::Object { fields: Object::new(), key: None, duplicate: false, pointer, anchor, nodes: 1 });
            }
            Event::SequenceEnd { .. } | Event::MappingEnd { .. } => self.end_container(),
            Event::Alias { anchor_id: anchor, .. } => {
                if self.expects_key() {
                    return Err(self.error_at("bad-key", span, "an alias cannot be a key".into()));
                }
                let Some((value, nodes, depth)) = self.anchors.get(&anchor).cloned() else {
                    return Err(self.error_at("bad-alias", span, "an alias cannot refer to an anchor that contains it".into()));
                };
                self.count_nodes(nodes, span)?;
                self.count_expansion(text_len(&value), span)?;
                if self.stack.len() + depth > DEPTH_MAX {
                    return Err(self.error_at("too-deep", span, format!("nested deeper than {DEPTH_MAX} levels")));
                }
                let pointer = self.next_pointer();
                self.record_mark(pointer, span, None)?;
                self.add_value(value, nodes);
            }
            _ => {}
        }
        Ok(())
    }

    fn expects_key(&self) -> bool {
        matches!(self.stack.last(), Some(Frame::Object { key: None, .. }))
    }

    fn add_key(&mut self, text: &str, value: &Value, span: &Span) -> Result<(), ParseError> {
        self.count_nodes(1, span)?;
        self.key_position = Some(position(span));
        // A plain `1` or `true` is a valid key and becomes text, as in JSON.
        if value.is_null() {
            return Err(self.error_at("bad-key", span, "the key is missing".into()));
        }
        let name: Arc<str> = text.into();
        let Some(Frame::Object { fields, key, duplicate, pointer, .. }) = self.stack.last_mut() else { return Ok(()) };
        if fields.contains_key(&name) {
            let hint = if pointer.is_empty() { "remove one of them, or separate two documents with `---`" } else { "remove one of them" };
            let pointer = join(pointer, text);
            let first = self.marks.get(&pointer).and_then(|mark| mark.key).map_or(0, |(line, _)| line);
            let message = format!("duplicate key `{text}`; the first one is on line {first}");
            (*key, *duplicate) = (Some(name), true);
            let (line, column) = position(span);
            let error = Diagnostic::error("duplicate-key", pointer, message).suggest(hint).at_line(line, column);
            if self.diagnostics.len() < DIAGNOSTICS_MAX {
                self.diagnostics.push(error);
            }
            return Ok(());
        }
        *key = Some(name);
        Ok(())
    }

    fn next_pointer(&self) -> String {
        match self.stack.last() {
            None => String::new(),
            Some(Frame::Array { items, pointer, .. }) => join(pointer, items.len()),
            Some(Frame::Object { key, pointer, .. }) => join(pointer, key.as_deref().unwrap_or_default()),
        }
    }

    fn begin_container(&mut self, span: &Span, unknown_tag: bool) -> Result<(), ParseError> {
        if unknown_tag {
            return Err(self.error_at("bad-tag", span, "unknown tag; remove it".into()));
        }
        if self.expects_key() {
            return Err(self.error_at(
                "bad-key",
                span,
                "a key must be text; put an expression that starts with `{` or `[` in quotes".into(),
            ));
        }
        if self.stack.len() >= DEPTH_MAX {
            return Err(self.error_at("too-deep", span, format!("nested deeper than {DEPTH_MAX} levels")));
        }
        self.count_nodes(1, span)
    }

    fn end_container(&mut self) {
        let Some(frame) = self.stack.pop() else { return };
        let (value, anchor, nodes) = match frame {
            Frame::Array { items, anchor, nodes, .. } => (Value::array(items), anchor, nodes),
            Frame::Object { fields, anchor, nodes, .. } => (Value::Object(Arc::new(fields)), anchor, nodes),
        };
        if anchor != 0 {
            let depth = depth(&value);
            self.record_anchor(anchor, &value, nodes, depth);
        }
        self.add_value(value, nodes);
    }

    fn add_value(&mut self, value: Value, count: usize) {
        self.key_position = None;
        match self.stack.last_mut() {
            None => self.root = Some(value),
            Some(Frame::Array { items, nodes, .. }) => {
                items.push(value);
                *nodes += count;
            }
            Some(Frame::Object { fields, key, duplicate, nodes, .. }) => {
                if let Some(key) = key.take().filter(|_| !std::mem::take(duplicate)) {
                    fields.insert(key.into(), value);
                }
                *nodes += count + 1;
            }
        }
    }

    fn record_anchor(&mut self, anchor: usize, value: &Value, nodes: usize, depth: usize) {
        if anchor != 0 {
            self.anchors.insert(anchor, (value.clone(), nodes, depth));
        }
    }

    fn count_nodes(&mut self, nodes: usize, span: &Span) -> Result<(), ParseError> {
        self.nodes = self.nodes.saturating_add(nodes);
        let len = span.byte_range().map_or(0, |range| range.end.saturating_sub(*self.start.get_or_insert(range.start)));
        let message = if self.nodes > NODE_COUNT_MAX {
            format!("more than {NODE_COUNT_MAX} nodes, including those that aliases refer to")
        } else if self.earlier_nodes + self.nodes > FILE_NODE_COUNT_MAX {
            format!("more than {FILE_NODE_COUNT_MAX} nodes in all documents, including those that aliases refer to")
        } else if len > TEXT_LEN_MAX {
            format!("the document has more than {TEXT_LEN_MAX} bytes")
        } else {
            return Ok(());
        };
        Err(self.error_at("too-large", span, message))
    }

    fn count_expansion(&mut self, len: usize, span: &Span) -> Result<(), ParseError> {
        self.expanded_len += len;
        self.file_expanded_len += len;
        let limits = [("document", self.expanded_len, EXPANDED_LEN_MAX), ("file", self.file_expanded_len, FILE_EXPANDED_LEN_MAX)];
        let Some((part, _, limit)) = limits.into_iter().find(|(_, len, limit)| len > limit) else { return Ok(()) };
        let message = format!("aliases and keys expand the {part} to more than {limit} bytes; use fewer aliases or shorter keys");
        Err(self.error_at("too-large", span, message))
    }

    fn record_mark(&mut self, pointer: String, span: &Span, raw: Option<std::ops::Range<usize>>) -> Result<(), ParseError> {
        self.count_expansion(pointer.len(), span)?;
        let key = self.key_position.take();
        // For a duplicate key, the position of the first one is kept.
        self.marks.entry(pointer).or_insert(Mark { value: position(span), key, raw });
        Ok(())
    }

    fn error_at(&self, code: &str, span: &Span, message: String) -> ParseError {
        let (line, column) = position(span);
        Box::new(Diagnostic::error(code, "", message).at_line(line, column))
    }
}

fn syntax_error(error: &ScanError) -> ParseError {
    let bad_yaml = Diagnostic::error("bad-yaml", "", error.info());
    let diagnostic = match error.kind() {
        ErrorKind::RecursionLimitExceeded => Diagnostic::error("too-deep", "", format!("nested deeper than {DEPTH_MAX} levels")),
        ErrorKind::MappingValueNotAllowed => bad_yaml.suggest("put text that contains `: ` in quotes, or correct the indentation"),
        _ => bad_yaml,
    };
    Box::new(diagnostic.at_line(to_u32(error.marker().line()), to_u32(error.marker().col() + 1)))
}

fn position(span: &Span) -> (u32, u32) {
    (to_u32(span.start.line()), to_u32(span.start.col() + 1))
}

fn to_u32(count: usize) -> u32 {
    u32::try_from(count).unwrap_or(u32::MAX)
}

/// Number of levels below a value. The recursion is bounded, because the stack limits the depth of every value.
fn depth(value: &Value) -> usize {
    match value {
        Value::Array(items) => 1 + items.iter().map(depth).max().unwrap_or(0),
        Value::Object(fields) => 1 + fields.values().map(depth).max().unwrap_or(0),
        _ => 0,
    }
}

/// Bytes of all texts and keys in a value.
fn text_len(value: &Value) -> usize {
    match value {
        Value::String(text) => text.len(),
        Value::Array(items) => items.iter().map(text_len).sum(),
        Value::Object(fields) => fields.iter().map(|(key, value)| key.len() + text_len(value)).sum(),
        _ => 0,
    }
}
