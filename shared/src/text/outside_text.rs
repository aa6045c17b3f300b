//! Keeps text that people and other systems have entered from being taken for a placeholder of a flow.
//!
//! A gateway replaces `spalla-link[PERSON]`, `spalla-token-ID` and `spalla-pass-ID` by secrets in what a flow sends, and flows build these
//! texts with ordinary expressions. So the gateway puts an invisible character into everything that looks like one where it enters the log,
//! and removes it where the text leaves, after the placeholders were replaced. `apply` knows nothing of this.
//!
//! ```text
//! typed  spalla-link[anna]  --mark-->  spalla-link␣[anna]  --flow-->  not replaced  --unmark-->  spalla-link[anna]  sent
//! ```

use crate::event::Event;
use crate::value::Value;
use std::sync::Arc;

/// Followed by `[PERSON]`: the link with which the person answers a work item.
pub const LINK: &str = "spalla-link";
/// Followed by `-ID`: the token of a credential. Like the next one, it needs no encoding in a URI.
pub const TOKEN: &str = "spalla-token";
/// Followed by `-ID`: the address of the page that shows this token.
pub const PASS: &str = "spalla-pass";
/// Length of the id of a credential: hexadecimal digits.
pub const ID_LEN: usize = 16;

const NAMES: [&str; 3] = [LINK, TOKEN, PASS];
/// INVISIBLE SEPARATOR. No script needs it, and it is not white space, which flows remove.
const MARK: &str = "\u{2063}";
/// The mark after a flow has encoded it for a URI.
const ENCODED_MARK: &str = "%E2%81%A3";

/// The text with a mark after each name of a placeholder; `None` if it needs none. Capital letters count too, and so does a part of a
/// placeholder at the beginning or the end: flows change the case of texts, and join them.
pub fn mark(text: &str) -> Option<String> {
    let candidates = text.match_indices(['[', '-']).map(|(at, _)| at).chain([text.len()]);
    let mut positions = candidates.filter(|at| needs_mark(&text[..*at], &text[*at..])).peekable();
    positions.peek()?;
    let (mut marked, mut start) = (String::new(), 0);
    for at in positions {
        marked.extend([&text[start..at], MARK]);
        start = at;
    }
    Some(marked + &text[start..])
}

/// The text as it was entered.
pub fn as_entered(text: &str) -> String {
    unmark(text).unwrap_or_else(|| text.to_owned())
}

/// The text as it was entered; `None` if it has no mark.
pub fn unmark(text: &str) -> Option<String> {
    let without = |text: &str, mark: &str| {
        let mut parts = text.contains(mark).then(|| text.split(mark))?;
        let mut joined = parts.next()?.to_owned();
        for part in parts {
            if !part.starts_with('[') && !part.starts_with("%5B") && !NAMES.iter().any(|name| ends_with(&joined, name)) {
                joined.push_str(mark);
            }
            joined.push_str(part);
        }
        (joined.len() < text.len()).then_some(joined)
    };
    let plain = without(text, MARK);
    without(plain.as_deref().unwrap_or(text), ENCODED_MARK).or(plain)
}

/// Whether the text contains a whole placeholder. For ids, which cannot be marked.
pub fn has_placeholder(text: &str) -> bool {
    let is_whole = |name: &str, rest: &str| if name == LINK { rest.starts_with('[') } else { rest.len() > ID_LEN && starts_like_id(rest) };
    NAMES.iter().any(|name| text.split(name).skip(1).any(|rest| is_whole(name, rest)))
}

fn needs_mark(before: &str, after: &str) -> bool {
    if after.starts_with('[') {
        return ends_with(before, LINK) || (!before.is_empty() && ends_with(LINK, before));
    }
    let has_id = || (ends_with(before, TOKEN) || ends_with(before, PASS)) && starts_like_id(after);
    if after.is_empty() { NAMES.iter().any(|name| ends_with(before, name)) } else { has_id() }
}

/// `-` and an id, or as much of it as the text has left.
fn starts_like_id(text: &str) -> bool {
    text.strip_prefix('-').is_some_and(|id| id.bytes().take(ID_LEN).all(|digit| digit.is_ascii_hexdigit()))
}

/// In any case. The Kelvin sign counts as `k`, which it becomes in lower case.
fn ends_with(text: &str, end: &str) -> bool {
    let fold = |letter: char| if letter == '\u{212a}' { 'k' } else { letter.to_ascii_lowercase() };
    let mut letters = text.chars().rev().map(fold);
    end.chars().rev().all(|letter| letters.next() == Some(fold(letter)))
}

/// [`mark`] or [`unmark`].
pub type Edit<'a> = &'a dyn Fn(&str) -> Option<String>;

/// Something with texts in it.
pub trait Texts {
    /// Replaces each text for which `edit` returns another one.
    fn edit_texts(&mut self, edit: Edit);
}

impl Texts for Arc<str> {
    fn edit_texts(&mut self, edit: Edit) {
        if let Some(edited) = edit(self) {
            *self = edited.into();
        }
    }
}

impl<T: Texts> Texts for Option<T> {
    fn edit_texts(&mut self, edit: Edit) {
        self.iter_mut().for_each(|inner| inner.edit_texts(edit));
    }
}

/// Also the keys of objects, which expressions can read.
impl Texts for Value {
    fn edit_texts(&mut self, edit: Edit) {
        if let Some(edited) = edited(self, edit) {
            *self = edited;
        }
    }
}

/// `source` and `type` are made of declared names.
impl Texts for Event {
    fn edit_texts(&mut self, edit: Edit) {
        self.id.edit_texts(edit);
        self.subject.edit_texts(edit);
        self.data.edit_texts(edit);
        self.extensions.values_mut().for_each(|value| value.edit_texts(edit));
    }
}

/// `None` if nothing changes, so that ordinary values are not copied.
fn edited(value: &Value, edit: Edit) -> Option<Value> {
    match value {
        Value::String(text) => edit(text).map(Value::from),
        Value::Array(items) => {
            let mut copy = None;
            for (at, item) in items.iter().enumerate().filter_map(|(at, item)| Some((at, edited(item, edit)?))) {
                copy.get_or_insert_with(|| items.to_vec())[at] = item;
            }
            copy.map(Value::array)
        }
        Value::Object(fields) => {
            let mut copy = None;
            for (key, field) in fields.iter() {
                let (new_key, new_field) = (edit(key), edited(field, edit));
                if new_key.is_some() || new_field.is_some() {
                    let copy = copy.get_or_insert_with(|| (**fields).clone());
                    copy.remove(key);
                    copy.insert(new_key.map_or_else(|| key.clone(), Into::into), new_field.unwrap_or_else(|| field.clone()));
                }
            }
            copy.map(|fields| Value::Object(Arc::new(fields)))
        }
        Value::Null | Value::Bool(_) | Value::Int(_) | Value::Float(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::unicode::Case;
    use proptest::prelude::*;

    fn marked(text: &str) -> String {
        mark(text).unwrap_or_else(|| text.into())
    }

    #[test]
    fn ordinary_text_stays_as_it_is() {
        for text in
            ["", "Vera Vogel", "[1, 2]", "uplink[0]", "hq/spalla-pass-reader", "spalla-links", "pass-0123456789abcdef", "a\u{2063}b"]
        {
            assert_eq!((mark(text), unmark(text)), (None, None), "{text}");
        }
    }

    #[test]
    fn two_fields_that_a_flow_joins_make_no_link() {
        for link in ["spalla-link[anna]", "SPALLA-Lin\u{212a}[anna]"] {
            for (first, second) in link.char_indices().map(|(at, _)| link.split_at(at)) {
                assert!(!has_placeholder(&(marked(first) + &marked(second)).lower_case()), "{first} + {second}");
            }
        }
        assert!(!has_placeholder(&format!("{}-{}", marked("spalla"), marked("link[anna]"))));
        assert!(!has_placeholder(&format!("{}-{}", marked("spalla-token"), marked("0123456789abcdef"))));
    }

    #[test]
    fn keys_and_nested_texts_are_marked() {
        let typed = Value::from_json(r#"{"spalla-link[a]": [1, {"b": "spalla-pass-0123456789abcdef"}], "c": null}"#).unwrap();
        let mut value = typed.clone();
        value.edit_texts(&mark);
        assert!(has_placeholder(&typed.to_json()) && !has_placeholder(&value.to_json()));
        value.edit_texts(&unmark);
        assert_eq!(value, typed);
    }

    proptest! {
        #[test]
        fn marked_text_has_no_placeholder_and_is_sent_as_it_was_typed(
            text in "(spalla-|SPALLA-|link|token|pass|\\[|\\]|-|0123456789abcdef|0|k| |é){0,12}"
        ) {
            let stored = marked(&text);
            prop_assert!(!has_placeholder(&stored.lower_case()));
            prop_assert_eq!(mark(&stored), None, "a second mark changes nothing");
            prop_assert_eq!(unmark(&stored).unwrap_or(stored), text);
        }
    }
}
