//! Parses payloads the way devices write them: JSON, JSON with mistakes, or plain text.
//!
//! A value that cannot be read never hides the rest of its message: it is left out, and the problem names it. Text stays text: a card number
//! keeps its leading zeros, its letters and all of its digits.

use crate::value::{Object, Value};
use std::borrow::Cow;
use std::sync::Arc;

/// Maximum nesting of a payload that is not valid JSON. Real devices use two or three levels.
const DEPTH_MAX: usize = 32;
/// Problems listed per payload. One message can have thousands of equal ones.
const PROBLEMS_MAX: usize = 8;
/// Integers with fewer digits always fit into an `i64`.
const DIGITS_SAFE: usize = 18;
/// Scientific notation has one digit before the `e`. `12E00003` is a hexadecimal card number, not 12,000.
const SCIENTIFIC_LEN_MAX: usize = 5;

#[derive(Clone, Debug, PartialEq)]
pub struct Payload<'a> {
    /// Without byte order mark, closing NUL bytes and surrounding white space.
    pub text: Cow<'a, str>,
    /// Null if the payload is empty.
    pub value: Value,
    /// The parts that could not be read, and why.
    pub problems: Vec<String>,
}

/// Parses a payload. The error is for people.
pub fn parse(bytes: &[u8]) -> Result<Payload<'_>, String> {
    let mut problems = Vec::new();
    let text = text(bytes, &mut problems)?;
    let value = match text.as_bytes().first() {
        None => Value::Null,
        Some(b'{' | b'[') => parse_json(&text, &mut problems)?,
        Some(b'"') => serde_json::from_str(&text).unwrap_or_else(|_| Value::from(&*text)),
        Some(_) => bare_word(&text),
    };
    Ok(Payload { text, value, problems })
}

/// Removes what firmware adds around the text, and decodes Latin-1.
fn text<'a>(bytes: &'a [u8], problems: &mut Vec<String>) -> Result<Cow<'a, str>, String> {
    let bytes = bytes.strip_prefix(b"\xef\xbb\xbf").unwrap_or(bytes);
    // Firmware in C ends its text with a NUL byte and sometimes sends the rest of the buffer too.
    let end = bytes.iter().position(|byte| *byte == 0).unwrap_or(bytes.len());
    if bytes[end..].iter().any(|byte| *byte != 0) {
        problems.push(format!("the text ends with a NUL byte; {} bytes after it were ignored", bytes.len() - end));
    }
    if end == 0 && !bytes.iter().all(|byte| *byte == 0) {
        return Err("the payload is neither JSON nor text".into());
    }
    let bytes = bytes[..end].trim_ascii();
    let text = match std::str::from_utf8(bytes) {
        Ok(text) => Cow::Borrowed(text),
        Err(_) => Cow::Owned(bytes.iter().map(|byte| char::from(*byte)).collect::<String>()),
    };
    if text.chars().any(|c| c.is_control() && !c.is_ascii_whitespace()) {
        return Err("the payload is neither JSON nor text".into());
    }
    if matches!(text, Cow::Owned(_)) {
        problems.push("the text is not UTF-8; it was read as Latin-1".into());
    }
    Ok(text)
}

/// A payload that is a single word or number.
fn bare_word(text: &str) -> Value {
    match text {
        "true" => Value::Bool(true),
        "false" => Value::Bool(false),
        "null" => Value::Null,
        _ if is_no_value(text) => Value::Null,
        // A card number such as `1E12` can look like scientific notation.
        _ if text.bytes().all(|byte| byte.is_ascii_digit() || matches!(byte, b'e' | b'E')) && text.contains(['e', 'E']) => {
            Value::from(text)
        }
        _ => number(text).unwrap_or_else(|| Value::from(text)),
    }
}

/// `nan` and its relatives: what firmware writes if a sensor has no value.
fn is_no_value(word: &str) -> bool {
    let word = word.trim_start_matches(['-', '+']);
    ["nan", "inf", "infinity"].iter().any(|no_value| word.eq_ignore_ascii_case(no_value))
}

/// A number in JSON notation. It stays text if a number would lose digits.
fn number(word: &str) -> Option<Value> {
    let digits = word.strip_prefix('-').unwrap_or(word);
    if !digits.starts_with(|c: char| c.is_ascii_digit()) || serde_json::from_str::<serde_json::Number>(word).is_err() {
        return None;
    }
    if digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return Some(word.parse().map_or_else(|_| Value::from(word), Value::Int));
    }
    let is_hexadecimal =
        digits.len() > SCIENTIFIC_LEN_MAX && digits.bytes().all(|byte| byte.is_ascii_digit() || matches!(byte, b'e' | b'E'));
    if is_hexadecimal {
        return Some(Value::from(word));
    }
    Some(word.parse().ok().and_then(Value::number).unwrap_or_else(|| Value::from(word)))
}

fn parse_json(text: &str, problems: &mut Vec<String>) -> Result<Value, String> {
    let strict: Result<Value, _> = serde_json::from_str(text);
    match strict {
        Ok(value) => match may_lose_digits(text) {
            true => Ok(TolerantParser::new(text).parse(problems).unwrap_or(value)),
            false => Ok(value),
        },
        Err(error) => TolerantParser::new(text).parse(problems).map_err(|()| format!("the payload is not valid JSON: {error}")),
    }
}

/// Whether the text may contain a number that would lose digits. May be true for a text without one.
fn may_lose_digits(text: &str) -> bool {
    let (mut run, mut after_digit_and_e) = (0, false);
    for byte in text.bytes() {
        match byte {
            b'0'..=b'9' if after_digit_and_e => return true,
            b'0'..=b'9' => run += 1,
            _ => {
                after_digit_and_e = run > 0 && matches!(byte, b'e' | b'E');
                run = 0;
            }
        }
        if run > DIGITS_SAFE {
            return true;
        }
    }
    false
}

/// Parses JSON and leaves out the values that are not valid.
struct TolerantParser<'a> {
    text: &'a str,
    at: usize,
    /// The name of the field that is being read, for problems.
    field: String,
    problems: Vec<String>,
    values: usize,
}

impl<'a> TolerantParser<'a> {
    fn new(text: &'a str) -> Self {
        Self { text, at: 0, field: String::new(), problems: Vec::new(), values: 0 }
    }

    /// An error if nothing can be read.
    fn parse(mut self, problems: &mut Vec<String>) -> Result<Value, ()> {
        let value = self.value(0, &[])?;
        self.skip_space();
        if self.at < self.text.len() {
            self.report(format!("{} bytes after the end of the JSON value were ignored", self.text.len() - self.at));
        }
        if self.values == 0 && !self.problems.is_empty() {
            return Err(());
        }
        problems.append(&mut self.problems);
        value.ok_or(())
    }

    fn report(&mut self, problem: String) {
        if self.problems.len() < PROBLEMS_MAX {
            self.problems.push(problem);
        }
    }

    fn peek(&self) -> Option<u8> {
        self.text.as_bytes().get(self.at).copied()
    }

    fn skip_space(&mut self) {
        while self.peek().is_some_and(|byte| byte.is_ascii_whitespace()) {
            self.at += 1;
        }
    }

    /// `Ok(None)`: the value is left out. `ends`: the bytes that can follow the value.
    fn value(&mut self, depth: usize, ends: &[u8]) -> Result<Option<Value>, ()> {
        if depth > DEPTH_MAX {
            return Err(());
        }
        self.skip_space();
        match self.peek() {
            Some(b'{') => self.object(depth).map(Some),
            Some(b'[') => self.array(depth).map(Some),
            Some(quote @ (b'"' | b'\'')) => {
                let start = self.at;
                let Ok(text) = self.string(quote) else {
                    // The end of the payload is missing.
                    self.at = self.text.len();
                    return Ok(None);
                };
                self.skip_space();
                if self.peek().is_none_or(|next| ends.contains(&next)) {
                    self.values += 1;
                    return Ok(Some(Value::String(text)));
                }
                self.at = start;
                self.word(ends)
            }
            _ => self.word(ends),
        }
    }

    fn object(&mut self, depth: usize) -> Result<Value, ()> {
        let mut fields = Object::new();
        self.at += 1;
        loop {
            self.skip_space();
            match self.peek() {
                Some(b'}') => {
                    self.at += 1;
                    return Ok(Value::Object(Arc::new(fields)));
                }
                Some(b',') => self.at += 1,
                Some(quote @ (b'"' | b'\'')) => {
                    let Ok(key) = self.string(quote) else {
                        self.report("the JSON object is incomplete".into());
                        return Ok(Value::Object(Arc::new(fields)));
                    };
                    self.skip_space();
                    if self.peek() != Some(b':') {
                        return Err(());
                    }
                    self.at += 1;
                    self.field = key.to_string();
                    if let Some(value) = self.value(depth + 1, b",}")? {
                        fields.insert(key.into(), value);
                    }
                }
                None => {
                    self.report("the JSON object is incomplete".into());
                    return Ok(Value::Object(Arc::new(fields)));
                }
                Some(_) => return Err(()),
            }
        }
    }

    fn array(&mut self, depth: usize) -> Result<Value, ()> {
        let mut items = Vec::new();
        self.at += 1;
        loop {
            self.skip_space();
            match self.peek() {
                Some(b']') => {
                    self.at += 1;
                    return Ok(Value::array(items));
                }
                Some(b',') => self.at += 1,
                None => {
                    self.report("the JSON array is incomplete".into());
                    return Ok(Value::array(items));
                }
                // Null keeps the positions of the other items.
                Some(_) => items.push(self.value(depth + 1, b",]")?.unwrap_or(Value::Null)),
            }
        }
    }

    /// A string in quotes. Control characters are accepted as they are.
    fn string(&mut self, quote: u8) -> Result<Arc<str>, ()> {
        let start = self.at + 1;
        let mut end = start;
        let bytes = self.text.as_bytes();
        while bytes.get(end).is_some_and(|byte| *byte != quote) {
            end += if bytes[end] == b'\\' { 2 } else { 1 };
        }
        let raw = self.text.get(start..end).filter(|_| end < bytes.len()).ok_or(())?;
        self.at = end + 1;
        let unescaped = raw.contains('\\').then(|| serde_json::from_str::<Arc<str>>(&format!("\"{raw}\"")).ok()).flatten();
        Ok(unescaped.unwrap_or_else(|| raw.into()))
    }

    /// A value without quotes. A comma belongs to it unless another field follows, so that `21,5` is reported as a whole.
    fn word(&mut self, ends: &[u8]) -> Result<Option<Value>, ()> {
        let rest = &self.text[self.at..];
        let is_object = ends.contains(&b'}');
        let ends_at = |at: usize, byte: u8| match byte {
            b',' if is_object => rest[at + 1..].trim_start().starts_with(['"', '\'', '}']),
            byte => ends.contains(&byte),
        };
        let len = rest.bytes().enumerate().find(|(at, byte)| ends_at(*at, *byte)).map_or(rest.len(), |(at, _)| at);
        let word = rest[..len].trim();
        self.at += len;
        let value = match word {
            "true" | "True" => Some(Value::Bool(true)),
            "false" | "False" => Some(Value::Bool(false)),
            "null" | "None" => Some(Value::Null),
            _ => number(word),
        };
        match value {
            Some(_) => self.values += 1,
            // Not a mistake, but the way in which firmware says that there is no value.
            None if is_no_value(word) => self.values += 1,
            None => {
                let shown: String = word.chars().take(40).collect();
                let hint = if is_decimal_comma(word) { "; numbers need a decimal point" } else { "" };
                self.report(format!("`{}`: `{shown}` is not a JSON value and was ignored{hint}", self.field));
            }
        }
        Ok(value)
    }
}

fn is_decimal_comma(word: &str) -> bool {
    word.split_once(',')
        .is_some_and(|(whole, part)| [whole.trim_start_matches('-'), part].iter().all(|digits| digits.parse::<u64>().is_ok()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(bytes: &[u8]) -> String {
        match parse(bytes) {
            Ok(payload) => format!("{} {}", payload.value, payload.problems.join("; ")).trim_end().to_owned(),
            Err(problem) => format!("! {problem}"),
        }
    }

    #[test]
    fn one_bad_value_does_not_hide_the_others() {
        for (payload, expected) in [
            (&br#"{"temperature": nan, "humidity": 44, "occupancy": true}"#[..], r#"{"humidity":44,"occupancy":true}"#),
            (br#"{"a": -inf, "b": [1, NaN, 3]}"#, r#"{"b":[1,null,3]}"#),
            (b"\xef\xbb\xbf{\"a\": 21.5}", r#"{"a":21.5}"#),
            (b"{\"a\": 21.5}\0", r#"{"a":21.5}"#),
            (b"{\"a\": 1}\0old", r#"{"a":1} the text ends with a NUL byte; 4 bytes after it were ignored"#),
            (
                br#"{"t": 21,5, "open": true}"#,
                r#"{"open":true} `t`: `21,5` is not a JSON value and was ignored; numbers need a decimal point"#,
            ),
            (br#"{"state": open, "b": 1}"#, r#"{"b":1} `state`: `open` is not a JSON value and was ignored"#),
            (br#"{"card": 0042, "b": 1}"#, r#"{"b":1} `card`: `0042` is not a JSON value and was ignored"#),
            (b"{\"name\": \"J\xf6rg\", \"b\": 1}", "{\"b\":1,\"name\":\"Jörg\"} the text is not UTF-8; it was read as Latin-1"),
            (br#"{'a': 'x', 'b': True,}"#, r#"{"a":"x","b":true}"#),
            (b"{\"a\": \"x\ty\", \"b\": 1, \"c\": \"cut of", r#"{"a":"x\ty","b":1} the JSON object is incomplete"#),
        ] {
            assert_eq!(read(payload), expected, "{}", String::from_utf8_lossy(payload));
        }
    }

    #[test]
    fn card_numbers_keep_every_character() {
        for card in ["1a2b3c4d", "0042", "12E00003", "120E0002", "1E12", "12345678901234567890"] {
            assert_eq!(parse(card.as_bytes()).unwrap().value, Value::from(card));
        }
        assert_eq!(parse(b"9007199254740993").unwrap().value, Value::Int(9_007_199_254_740_993));
        assert_eq!(
            read(br#"{"a": 12345678901234567890, "b": 12E00003, "c": 1e7, "d": "12E00003", "e": [1.5e-3]}"#),
            r#"{"a":"12345678901234567890","b":"12E00003","c":10000000,"d":"12E00003","e":[0.0015]}"#
        );
    }

    #[test]
    fn plain_text_is_a_word_or_a_number() {
        for (payload, expected) in [
            ("closed", "\"closed\""),
            ("21,5", "\"21,5\""),
            ("10:30", "\"10:30\""),
            ("Door open\r\n", "\"Door open\""),
            ("21.50", "21.5"),
            ("-3", "-3"),
            ("true", "true"),
            ("nan", "null"),
            ("", "null"),
            ("1.5e-05", "0.000015"),
        ] {
            assert_eq!(read(payload.as_bytes()), expected, "{payload}");
        }
    }

    #[test]
    fn unreadable_payloads_are_rejected_with_the_position() {
        assert_eq!(read(b"\x01{"), "! the payload is neither JSON nor text");
        assert_eq!(read(b"\x08\x96\x01"), "! the payload is neither JSON nor text");
        for payload in ["{", "{open}", "{\"a\" 1}", "[closed]"] {
            assert!(read(payload.as_bytes()).starts_with("! the payload is not valid JSON: "), "{payload}");
        }
        assert!(parse("[".repeat(10_000).as_bytes()).is_err());
    }
}
