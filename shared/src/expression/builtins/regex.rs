//! Regular expression functions (`test`, `match`, `sub`, …), based on the `regex` crate.
//!
//! The size of a pattern is calculated from its parsed form and limited, which limits the cost of compiling it. A search is
//! charged in advance with that size times the length of the text, the worst case of an automaton. `\d`, `\w`, `\s` and
//! `\b` only match ASCII, so that their meaning does not depend on the Unicode version.

use super::super::fuel::{CompiledPattern, Machine, Stop, as_u64};
use super::Run;
use super::text::describe;
use crate::value::{Object, Value};
use regex_syntax::hir::{Hir, HirKind};
use std::sync::Arc;

pub(super) const NATIVES: &[(&str, usize, Run)] = &[
    ("test", 2, |m, input, args| {
        let (text, pattern, _) = prepare(m, input, args)?;
        Ok(Value::Bool(pattern.regex.is_match(text)))
    }),
    ("_match", 2, matches),
    ("_captured", 0, |m, input, _| named_groups(m, input)),
    ("_split", 2, split),
];

/// Longest pattern, in bytes.
const PATTERN_MAX: usize = 1024;
/// Largest automaton, in states as counted by [`states`]. Compiles in well under a millisecond.
const STATES_MAX: u64 = 2_000;

#[derive(Clone, Copy, Default)]
struct Flags {
    global: bool,
    insensitive: bool,
    extended: bool,
    dot_all: bool,
    skip_empty: bool,
}

fn flags(value: &Value) -> Result<Flags, Stop> {
    let mut flags = Flags::default();
    let text = match value {
        Value::Null => return Ok(flags),
        Value::String(text) => text,
        other => return Stop::raise(format!("{} is not a string", describe(other))),
    };
    for flag in text.chars() {
        match flag {
            'g' => flags.global = true,
            'i' => flags.insensitive = true,
            'x' => flags.extended = true,
            // `^` and `$` always match the start and end of the whole text.
            's' => {}
            'n' => flags.skip_empty = true,
            'p' => flags.dot_all = true,
            // `l` requests the longest match, which this type of automaton does not support.
            _ => return Stop::raise(format!("{} is not a valid modifier string", super::text::shorten(text))),
        }
    }
    Ok(flags)
}

pub(in super::super) fn not_a_string_error<T>(input: &Value) -> Result<T, Stop> {
    Stop::raise(format!("{} cannot be matched, as it is not a string", describe(input)))
}

/// Reads the arguments, compiles the pattern, and charges one search through the whole text.
fn prepare<'t>(m: &mut Machine, input: &'t Value, args: &[Value]) -> Result<(&'t str, Arc<CompiledPattern>, Flags), Stop> {
    let Value::String(text) = input else { return not_a_string_error(input) };
    let (source, modifiers) = match args {
        // `test(["a", "i"])`
        [Value::Array(both), Value::Null] => (both.first().cloned().unwrap_or_default(), both.get(1).cloned().unwrap_or_default()),
        [source, modifiers] => (source.clone(), modifiers.clone()),
        _ => return Stop::raise("a regular expression is missing"),
    };
    let Value::String(source) = &source else { return not_a_string_error(&source) };
    let flags = flags(&modifiers)?;
    let pattern = compile(m, source, flags)?;
    m.charge_steps(as_u64(text.len()).saturating_mul(pattern.states) / 64 + as_u64(text.len()) / 8)?;
    Ok((text, pattern, flags))
}

fn compile(m: &mut Machine, source: &str, flags: Flags) -> Result<Arc<CompiledPattern>, Stop> {
    let complex = || Stop::raise("the regular expression is too complex");
    if source.len() > PATTERN_MAX {
        return complex();
    }
    m.charge_text(as_u64(source.len()).saturating_mul(64))?;
    let key = format!("{}{}{}{source}", u8::from(flags.insensitive), u8::from(flags.extended), u8::from(flags.dot_all));
    if let Some(pattern) = m.patterns.get(&key).cloned() {
        m.charge_bytes(pattern.states.saturating_mul(64))?;
        return Ok(pattern);
    }
    let invalid = || Stop::raise(format!("{} is not a valid regular expression", super::text::shorten(source)));
    let ascii = ascii_classes(source);
    let parsed = regex_syntax::ParserBuilder::new()
        .nest_limit(50)
        .case_insensitive(flags.insensitive)
        .ignore_whitespace(flags.extended)
        .dot_matches_new_line(flags.dot_all)
        .build()
        .parse(&ascii);
    let Ok(hir) = parsed else { return invalid() };
    let states = states(&hir);
    if states > STATES_MAX {
        return complex();
    }
    m.charge_bytes(states.saturating_mul(64))?;
    let built = regex::RegexBuilder::new(&ascii)
        .nest_limit(50)
        .case_insensitive(flags.insensitive)
        .ignore_whitespace(flags.extended)
        .dot_matches_new_line(flags.dot_all)
        .build();
    let Ok(regex) = built else { return invalid() };
    let pattern = Arc::new(CompiledPattern { regex, states });
    m.patterns.insert(key, pattern.clone());
    Ok(pattern)
}

/// Replaces the Perl classes with ASCII classes, which have the same form inside and outside of brackets.
fn ascii_classes(source: &str) -> String {
    let mut result = String::with_capacity(source.len());
    let mut chars = source.chars();
    while let Some(c) = chars.next() {
        if c != '\\' {
            result.push(c);
            continue;
        }
        match chars.next() {
            Some('d') => result.push_str("[0-9]"),
            Some('D') => result.push_str("[^0-9]"),
            Some('w') => result.push_str("[0-9A-Za-z_]"),
            Some('W') => result.push_str("[^0-9A-Za-z_]"),
            Some('s') => result.push_str("[\\t\\n\\v\\f\\r ]"),
            Some('S') => result.push_str("[^\\t\\n\\v\\f\\r ]"),
            Some('h') => result.push_str("[0-9A-Fa-f]"),
            Some('b') => result.push_str("(?-u:\\b)"),
            Some(other) => result.extend(['\\', other]),
            None => result.push('\\'),
        }
    }
    result
}

/// Estimates the number of states of the automaton. Recursion is bounded by the parser's `nest_limit`.
fn states(hir: &Hir) -> u64 {
    match hir.kind() {
        HirKind::Empty => 1,
        HirKind::Literal(literal) => as_u64(literal.0.len()),
        HirKind::Class(regex_syntax::hir::Class::Unicode(class)) => as_u64(class.ranges().len()).saturating_mul(4),
        HirKind::Class(regex_syntax::hir::Class::Bytes(class)) => as_u64(class.ranges().len()),
        HirKind::Look(_) => 2,
        HirKind::Repetition(repetition) => {
            let times = u64::from(repetition.max.unwrap_or(repetition.min.saturating_add(1)).max(1));
            states(&repetition.sub).saturating_add(1).saturating_mul(times)
        }
        HirKind::Capture(capture) => states(&capture.sub).saturating_add(2),
        HirKind::Concat(parts) | HirKind::Alternation(parts) => {
            parts.iter().fold(1, |sum, part| sum.saturating_add(states(part)).saturating_add(1))
        }
    }
}

/// Calls `out` for each match. After an empty match, the search continues one character later.
fn each_match<'t>(
    m: &mut Machine,
    (text, pattern, flags): (&'t str, &CompiledPattern, Flags),
    out: &mut dyn FnMut(&mut Machine, &regex::Captures<'t>) -> Result<(), Stop>,
) -> Result<(), Stop> {
    let mut from = 0;
    let mut first = true;
    while from <= text.len() {
        if !first {
            // `prepare` charged the first search. Each further one can read up to the end again.
            m.charge_steps(as_u64(text.len() - from).saturating_mul(pattern.states) / 1024 + 2)?;
        }
        first = false;
        let Some(found) = pattern.regex.captures_at(text, from) else { break };
        let Some(whole) = found.get(0) else { break };
        let step = text.get(whole.end()..).and_then(|rest| rest.chars().next()).map_or(1, char::len_utf8);
        from = if whole.is_empty() { whole.end() + step } else { whole.end() };
        if !(flags.skip_empty && whole.is_empty()) {
            out(m, &found)?;
        }
        if !flags.global {
            break;
        }
    }
    Ok(())
}

fn matches(m: &mut Machine, input: &Value, args: &[Value]) -> Result<Value, Stop> {
    let (text, pattern, flags) = prepare(m, input, args)?;
    let names: Vec<Option<&str>> = pattern.regex.capture_names().skip(1).collect();
    let mut found = Vec::new();
    let mut counter = CharCounter::new(text);
    each_match(m, (text, &pattern, flags), &mut |m, captures| {
        m.charge_element()?;
        let mut groups = Vec::with_capacity(names.len());
        for (index, name) in names.iter().enumerate() {
            let mut group = describe_match(m, &mut counter, captures.get(index + 1))?;
            group.insert("name".into(), name.map_or(Value::Null, Value::from));
            m.charge_element()?;
            groups.push(Value::Object(Arc::new(group)));
        }
        let mut whole = describe_match(m, &mut counter, captures.get(0))?;
        whole.insert("captures".into(), Value::array(groups));
        found.push(Value::Object(Arc::new(whole)));
        Ok(())
    })?;
    Ok(Value::array(found))
}

fn describe_match(m: &mut Machine, counter: &mut CharCounter, found: Option<regex::Match>) -> Result<Object, Stop> {
    m.charge_object(4u64)?;
    let mut result = Object::new();
    let (offset, length, text) = match found {
        Some(found) => {
            m.charge_text(found.as_str().len())?;
            let length = i64::try_from(found.as_str().chars().count()).unwrap_or(i64::MAX);
            (counter.characters(m, found.start())?, length, Value::from(found.as_str()))
        }
        None => (-1, 0, Value::Null),
    };
    result.insert("offset".into(), Value::Int(offset));
    result.insert("length".into(), Value::Int(length));
    result.insert("string".into(), text);
    Ok(result)
}

/// Converts byte offsets to character offsets. Remembers the last one, so that the text is only counted once for a series
/// of matches.
struct CharCounter<'t> {
    text: &'t str,
    byte: usize,
    character: i64,
}

impl<'t> CharCounter<'t> {
    fn new(text: &'t str) -> Self {
        Self { text, byte: 0, character: 0 }
    }

    fn characters(&mut self, m: &mut Machine, byte: usize) -> Result<i64, Stop> {
        if byte < self.byte {
            (self.byte, self.character) = (0, 0);
        }
        let between = self.text.get(self.byte..byte).unwrap_or_default();
        m.charge_scan(as_u64(between.len()).saturating_mul(4))?;
        self.character = self.character.saturating_add(i64::try_from(between.chars().count()).unwrap_or(i64::MAX));
        self.byte = byte;
        Ok(self.character)
    }
}

/// The named groups of a match object, as returned by `capture`.
fn named_groups(m: &mut Machine, input: &Value) -> Result<Value, Stop> {
    let groups = input.get("captures").and_then(Value::as_array).unwrap_or_default();
    m.charge_object(groups.len())?;
    let mut result = Object::new();
    for group in groups {
        if let Some(Value::String(name)) = group.get("name") {
            result.insert(name.clone().into(), group.get("string").cloned().unwrap_or_default());
        }
    }
    Ok(Value::Object(Arc::new(result)))
}

/// Returns the byte ranges of all matches with their named groups.
pub(in super::super) fn captures(
    m: &mut Machine,
    text: &Arc<str>,
    source: &Value,
    modifiers: &Value,
) -> Result<Vec<(usize, usize, Value)>, Stop> {
    let input = Value::String(text.clone());
    let (text, pattern, flags) = prepare(m, &input, &[source.clone(), modifiers.clone()])?;
    let names: Vec<&str> = pattern.regex.capture_names().flatten().collect();
    let mut found = Vec::new();
    each_match(m, (text, &pattern, flags), &mut |m, captures| {
        m.charge_object(names.len())?;
        let mut result = Object::new();
        for name in &names {
            let group = captures.name(name).map(|group| group.as_str());
            m.charge_field(name)?;
            m.charge_text(group.map_or(0, str::len))?;
            result.insert((*name).into(), group.map_or(Value::Null, Value::from));
        }
        if let Some(whole) = captures.get(0) {
            m.charge_element()?;
            found.push((whole.start(), whole.end(), Value::Object(Arc::new(result))));
        }
        Ok(())
    })?;
    Ok(found)
}

fn split(m: &mut Machine, input: &Value, args: &[Value]) -> Result<Value, Stop> {
    let (text, pattern, flags) = prepare(m, input, args)?;
    let mut parts = Vec::new();
    let mut previous_end = 0;
    let mut push = |m: &mut Machine, part: &str| -> Result<(), Stop> {
        m.charge_element()?;
        m.charge_text(part.len())?;
        parts.push(Value::from(part));
        Ok(())
    };
    each_match(m, (text, &pattern, Flags { global: true, ..flags }), &mut |m, captures| {
        let Some(whole) = captures.get(0) else { return Ok(()) };
        push(m, text.get(previous_end..whole.start()).unwrap_or_default())?;
        previous_end = whole.end();
        Ok(())
    })?;
    push(m, text.get(previous_end..).unwrap_or_default())?;
    Ok(Value::array(parts))
}
