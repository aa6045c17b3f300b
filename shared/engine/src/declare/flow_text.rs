//! Finds the names of resources in the texts of a flow document.

use spalla_shared::unicode::Letter;
use spalla_shared::value::Value;
use std::collections::BTreeSet;

/// Whether any text in `document` matches. The first argument of `matches` is the key of the closest object that contains the text.
pub(super) fn any_text(document: &Value, matches: &dyn Fn(&str, &str) -> bool) -> bool {
    fn any_below(value: &Value, key: &str, matches: &dyn Fn(&str, &str) -> bool) -> bool {
        match value {
            Value::String(text) => matches(key, text),
            Value::Array(items) => items.iter().any(|item| any_below(item, key, matches)),
            Value::Object(fields) => fields.iter().any(|(key, value)| any_below(value, key, matches)),
            _ => false,
        }
    }
    any_below(document, "", matches)
}

/// Adds the texts of `value`, split at the quotation marks of expressions.
pub(super) fn add_literals<'a>(value: &'a Value, found: &mut BTreeSet<&'a str>) {
    match value {
        Value::String(text) => found.extend(text.split('"')),
        Value::Array(items) => items.iter().for_each(|item| add_literals(item, found)),
        Value::Object(fields) => fields.values().for_each(|value| add_literals(value, found)),
        _ => {}
    }
}

/// `actor`: `user:<id>` or `role:<name>`.
pub(super) fn names_actor(document: &Value, actor: &str) -> bool {
    any_text(document, &|_, text| contains_word(text, actor))
}

/// Whether `text` contains `word`, and not only as a part of a longer name.
pub(super) fn contains_word(text: &str, word: &str) -> bool {
    let is_part = |next: Option<char>| next.is_some_and(|next| next.is_letter_or_digit() || matches!(next, '-' | '_' | '/' | '@'));
    text.match_indices(word).any(|(start, found)| {
        let (before, after) = (text[..start].chars().next_back(), &text[start + found.len()..]);
        // A dot can end a sentence, or continue an address.
        let continues = after.strip_prefix('.').is_some_and(|rest| is_part(rest.chars().next()));
        !is_part(before) && !is_part(after.chars().next()) && !continues
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_found_as_a_whole_word_only() {
        for (text, found) in [
            ("hq/door-1", true),
            ("${ read(\"hq/door-1\") }", true),
            ("open hq/door-1.", true),
            ("hq/door-10", false),
            ("hq/door-1/state", false),
            ("xhq/door-1", false),
            ("hq/door-1.2", false),
        ] {
            assert_eq!(contains_word(text, "hq/door-1"), found, "{text}");
        }
    }
}
