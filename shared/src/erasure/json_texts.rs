//! Finds the keys, strings and whole numbers of a stored JSON text. Most rows name no erased person, and building their values would cost
//! more than the rest of a search.

use std::borrow::Cow;

/// Also the parts of other numbers.
pub fn json_texts(json: &str) -> impl Iterator<Item = Cow<'_, str>> {
    let is_of_number = |byte: u8| byte.is_ascii_digit() || byte == b'-';
    let mut rest = json;
    std::iter::from_fn(move || {
        rest = &rest[rest.bytes().position(|byte| byte == b'"' || is_of_number(byte))?..];
        let (len, text) = if rest.starts_with('"') {
            leading_string(rest)?
        } else {
            let len = rest.bytes().position(|byte| !is_of_number(byte)).unwrap_or(rest.len());
            (len, Cow::Borrowed(&rest[..len]))
        };
        rest = &rest[len..];
        Some(text)
    })
}

/// Its length in `json`, and its content.
fn leading_string(json: &str) -> Option<(usize, Cow<'_, str>)> {
    let end = 1 + json[1..].bytes().position(|byte| byte == b'"' || byte == b'\\')?;
    if json[end..].starts_with('"') {
        return Some((end + 1, Cow::Borrowed(&json[1..end])));
    }
    let mut strings = serde_json::Deserializer::from_str(json).into_iter::<String>();
    let text = strings.next()?.ok()?;
    Some((strings.byte_offset(), Cow::Owned(text)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::value::Value;

    #[test]
    fn each_key_string_and_whole_number_is_found_as_it_was_before_it_was_stored() {
        let parts = ["", "Jörg", "\"", "\\", "\n", "\u{1}", "😀", "-7", ":", "u0041"];
        for text in parts.iter().flat_map(|a| parts.iter().flat_map(move |b| parts.map(|c| format!("{a}{b}{c}")))) {
            let items = vec![Value::Null, text.as_str().into(), Value::Int(-4711), true.into(), "last".into()];
            let json = Value::object([(text.as_str(), Value::array(items))]).to_json();
            assert_eq!(Vec::from_iter(json_texts(&json)), [&text, &text, "-4711", "last"], "{json}");
        }
        assert_eq!(Vec::from_iter(json_texts("4711")), ["4711"]);
    }
}
