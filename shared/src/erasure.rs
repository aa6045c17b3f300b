//! Erases a person from texts: finds what identifies them without storing it, and puts a pseudonym in its place.
//!
//! An [`Erasure`] stays in the mesh, so that gateways that were away, and a mesh that is restored from an old backup, erase the person too. It
//! therefore holds salted hashes of the name, the addresses and the numbers, and never these texts themselves.

mod filter;
mod json_texts;
mod records;

pub use filter::NameFilter;
pub use records::texts_of;

use crate::time::Timestamp;
use crate::unicode::{Case, Letter};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Names, addresses and numbers that can be entered for one person.
pub const IDENTIFIERS_MAX: usize = 50;
/// Words of one identifier; longer ones are ignored.
const WORDS_MAX: usize = 6;
/// Shorter texts would match too much.
const LEN_MIN: usize = 4;
/// Bytes of the hash that are kept, as hex.
const HASH_LEN: usize = 32;
/// The scripts of China, Japan and Korea follow all others that names are written in.
const FIRST_EAST_ASIAN: char = '\u{2E80}';
const PERSON_PREFIX: &str = "user:";
/// What records put before the id of a person.
const ID_PREFIXES: [&str; 4] = [PERSON_PREFIX, "cloud:", "person ", "person="];

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Erasure {
    /// Takes the place of the person: `erased-5f1c09ab`. Random.
    pub pseudonym: Arc<str>,
    /// What was recorded later is not erased: the person can be a visitor again.
    pub at: Timestamp,
    /// In a site group, `at` is when the erasure has arrived there, and this is the `at` of the mesh group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mesh_at: Option<Timestamp>,
    pub salt: Arc<str>,
    /// Texts that belong to no one else. They are replaced wherever they occur, in any case of letters.
    pub marks: BTreeSet<Mark>,
    /// Hashes of the exact ids, which alone select what is deleted. Empty in the erasures of semantics version 2, where every mark does.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub ids: BTreeSet<Arc<str>>,
    /// Something else is written like the id, such as a role. The id is then replaced only where it stands for a person.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_id_shared: bool,
    /// The person was deleted before, and the mesh no longer knows the capital letters of the id. `ids` has it in lower case.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_id_in_any_case: bool,
    /// Names that others can have too. They are replaced only in records that name the person in another way as well.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub shared: BTreeSet<Mark>,
    /// Hashes of the ids of the person's visits and of their flows. They stay, but a record with one of them is about the person.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub cases: BTreeSet<Arc<str>>,
    /// Earlier records of the history are not searched.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub since: Option<Timestamp>,
}

/// The hash of a text that identifies the person. Number of words and length save most comparisons.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Mark {
    words: u8,
    len: u16,
    /// The text identifies the person only on its own, not as a part of a sentence: a first name.
    is_whole: bool,
    hash: Arc<str>,
}

/// A word in lower case, and where it is.
struct Word<'a> {
    start: usize,
    end: usize,
    text: Cow<'a, str>,
}

/// Whether a text is specific enough to be replaced wherever it occurs. A single word without a digit or an `@` is not.
pub fn is_specific(text: &str) -> bool {
    let words = lower_case(text);
    (1..=WORDS_MAX).contains(&words.len()) && !is_common(&words) && !is_short(&words)
}

/// How records write the id of a person, besides on its own.
pub fn forms_of_id(id: &str) -> impl Iterator<Item = String> {
    ID_PREFIXES.into_iter().map(move |prefix| format!("{prefix}{id}"))
}

impl Erasure {
    /// The same in all groups.
    pub fn decided_at(&self) -> Timestamp {
        self.mesh_at.unwrap_or(self.at)
    }

    /// One that names no one yet.
    pub fn empty(pseudonym: impl Into<Arc<str>>, salt: impl Into<Arc<str>>, at: Timestamp) -> Self {
        Self { pseudonym: pseudonym.into(), at, salt: salt.into(), ..Self::default() }
    }

    /// An erasure as release 0.1.0 makes it. `id`: of the person. `others`: names, addresses, numbers of cards.
    pub fn new<'a>(
        pseudonym: impl Into<Arc<str>>,
        salt: impl Into<Arc<str>>,
        at: Timestamp,
        id: &str,
        others: impl IntoIterator<Item = &'a str>,
    ) -> Self {
        let mut erasure = Self::empty(pseudonym, salt, at);
        erasure.add_text(id);
        others.into_iter().filter(|text| is_specific(text)).for_each(|text| erasure.add_text(text));
        erasure
    }

    /// The part that a build of semantics version 2 stores.
    #[must_use]
    pub fn only_marks(&self) -> Self {
        Self { marks: self.marks.clone(), ..Self::empty(self.pseudonym.clone(), self.salt.clone(), self.at) }
    }

    pub fn add_id(&mut self, id: &str) {
        self.ids.insert(self.hash(id));
    }

    /// A text that is not [specific](is_specific) is replaced only where it stands alone.
    pub fn add_text(&mut self, text: &str) {
        self.marks.extend(self.marks_of(text));
    }

    pub fn add_shared(&mut self, text: &str) {
        self.shared.extend(self.marks_of(text));
    }

    /// As [`Self::add_shared`]. Chinese, Japanese and Korean write a full name as one word, so such a word is also found in a sentence.
    pub fn add_shared_name(&mut self, name: &str) {
        if name.chars().all(|letter| letter >= FIRST_EAST_ASIAN) { self.add_shared_in_sentences(name) } else { self.add_shared(name) }
    }

    /// As [`Self::add_shared`], for a name that is no part of a longer one.
    pub fn add_shared_in_sentences(&mut self, name: &str) {
        let is_whole = is_short(&lower_case(name));
        let marks = self.marks_of(name).into_iter().map(|mark| Mark { is_whole, ..mark });
        self.shared.extend(marks);
    }

    /// The record of an export has what was searched for, and no id.
    pub fn add_searches_for(&mut self, name: &str) {
        self.add_text(&format!("search={name}"));
    }

    pub fn add_case(&mut self, id: &str) {
        self.cases.insert(self.hash(id));
    }

    /// Whether `id` is that of a visit of the person, or of its flow.
    pub fn is_case(&self, id: &str) -> bool {
        !self.cases.is_empty() && str::from_utf8(&self.hex_digits(id)).is_ok_and(|hash| self.cases.contains(hash))
    }

    /// Leaves a text of somebody else as it is. Returns whether it would have been changed.
    pub fn spare(&mut self, text: &str) -> bool {
        let words = lower_case(text);
        let mut is_found = false;
        for count in 1..=words.len().min(WORDS_MAX) {
            for candidate in words.windows(count).map(|words| words.join(" ")) {
                let found = |marks| self.find(marks, &candidate, count, count == words.len());
                let (own, shared) = (found(&self.marks), found(&self.shared));
                is_found |= own.is_some_and(|mark| self.marks.remove(&mark)) | shared.is_some_and(|mark| self.shared.remove(&mark));
            }
        }
        is_found
    }

    /// Whether `holder` is the exact id of the person, also as `user:ID`.
    pub fn is_id(&self, holder: &str) -> bool {
        if self.ids.is_empty() { self.is_person(holder) } else { self.has_id(holder.strip_prefix(PERSON_PREFIX).unwrap_or(holder)) }
    }

    /// Whether `text` is the id, the name or an address of the person, also as `user:ID`.
    pub fn is_person(&self, text: &str) -> bool {
        let (_, id) = self.split_prefix(text);
        self.has_id(id) || self.is_whole(&self.marks, id)
    }

    /// The text with the pseudonym in place of the person; `None` if it does not name them.
    pub fn erase_text(&self, text: &str) -> Option<String> {
        let (prefix, id) = self.split_prefix(text);
        if (!prefix.is_empty() || !self.is_id_shared) && self.has_id(id) {
            return Some(format!("{prefix}{}", self.pseudonym));
        }
        let quoted = self.replace_quoted_id(text);
        self.replace(&self.marks, quoted.as_deref().unwrap_or(text)).or(quoted)
    }

    /// Messages write an id between backticks. It stands for the person there, also if it is a common word.
    fn replace_quoted_id(&self, text: &str) -> Option<String> {
        if self.is_id_shared || !text.contains('`') {
            return None;
        }
        let parts =
            text.split('`').enumerate().map(|(index, part)| if index % 2 == 1 && self.has_id(part) { &*self.pseudonym } else { part });
        Some(parts.collect::<Vec<_>>().join("`")).filter(|replaced| replaced != text)
    }

    fn replace(&self, marks: &BTreeSet<Mark>, text: &str) -> Option<String> {
        let (prefix, id) = self.split_prefix(text);
        let longest = usize::from(marks.last()?.words);
        let of_id = words(id);
        if self.are_whole(marks, &of_id) {
            return Some(format!("{prefix}{}", self.pseudonym));
        }
        let words = if prefix.is_empty() { of_id } else { words(text) };
        let (mut out, mut copied, mut at) = (String::new(), 0, 0);
        while at < words.len() {
            let named = (1..=longest.min(words.len() - at)).rev().find(|count| self.has_words(marks, &words[at..at + count], false));
            if let Some(count) = named {
                out.push_str(&text[copied..words[at].start]);
                out.push_str(&self.pseudonym);
                copied = words[at + count - 1].end;
            }
            at += named.unwrap_or(1);
        }
        (copied > 0).then(|| out + &text[copied..])
    }

    fn split_prefix<'t>(&self, text: &'t str) -> (&'t str, &'t str) {
        let prefixes = if self.ids.is_empty() { &ID_PREFIXES[..1] } else { &ID_PREFIXES[..] };
        text.split_at(prefixes.iter().find(|prefix| text.starts_with(**prefix)).map_or(0, |prefix| prefix.len()))
    }

    fn has_id(&self, id: &str) -> bool {
        if self.ids.is_empty() {
            return false;
        }
        let hash = if self.is_id_in_any_case { self.hex_digits(&id.to_ascii_lowercase()) } else { self.hex_digits(id) };
        str::from_utf8(&hash).is_ok_and(|hash| self.ids.contains(hash))
    }

    fn is_whole(&self, marks: &BTreeSet<Mark>, text: &str) -> bool {
        self.are_whole(marks, &words(text))
    }

    fn are_whole(&self, marks: &BTreeSet<Mark>, words: &[Word]) -> bool {
        (1..=WORDS_MAX).contains(&words.len()) && self.has_words(marks, words, true)
    }

    fn has_words(&self, marks: &BTreeSet<Mark>, words: &[Word], is_whole: bool) -> bool {
        let len = words.iter().map(|word| word.text.len() + 1).sum::<usize>().saturating_sub(1);
        let joined = || words.iter().map(|word| &*word.text).collect::<Vec<_>>().join(" ");
        has_shape(marks, words.len(), len) && self.find(marks, &joined(), words.len(), is_whole).is_some()
    }

    /// `is_whole`: nothing stands before or after the text.
    fn find(&self, marks: &BTreeSet<Mark>, text: &str, words: usize, is_whole: bool) -> Option<Mark> {
        if !has_shape(marks, words, text.len()) {
            return None;
        }
        let anywhere = self.mark(text, words, false)?;
        let alone = is_whole.then(|| Mark { is_whole, ..anywhere.clone() });
        std::iter::once(anywhere).chain(alone).find(|mark| marks.contains(mark))
    }

    fn marks_of(&self, text: &str) -> Vec<Mark> {
        let mut words = lower_case(text);
        if !(1..=WORDS_MAX).contains(&words.len()) {
            return Vec::new();
        }
        let is_whole = is_common(&words) || is_short(&words);
        let mut marks = Vec::from_iter(self.mark(&words.join(" "), words.len(), is_whole));
        if words.len() == 2 {
            // `Vogel, Vera`.
            words.reverse();
            marks.extend(self.mark(&words.join(" "), 2, is_whole));
        }
        marks
    }

    fn mark(&self, text: &str, words: usize, is_whole: bool) -> Option<Mark> {
        Some(Mark { words: u8::try_from(words).ok()?, len: u16::try_from(text.len()).ok()?, is_whole, hash: self.hash(text) })
    }

    fn hash(&self, text: &str) -> Arc<str> {
        String::from_utf8_lossy(&self.hex_digits(text)).into()
    }

    /// Without an allocation, because doors wait while each text of a state is hashed.
    fn hex_digits(&self, text: &str) -> [u8; HASH_LEN] {
        let digest = Sha256::new().chain_update(self.salt.as_bytes()).chain_update(text.as_bytes()).finalize();
        let mut digits = [0; HASH_LEN];
        hex::encode_to_slice(&digest[..HASH_LEN / 2], &mut digits).expect("two digits for each byte");
        digits
    }
}

fn has_shape(marks: &BTreeSet<Mark>, words: usize, len: usize) -> bool {
    let (Ok(words), Ok(len)) = (u8::try_from(words), u16::try_from(len)) else { return false };
    let first = Mark { words, len, is_whole: false, hash: Arc::default() };
    marks.range(first..).next().is_some_and(|mark| (mark.words, mark.len) == (words, len))
}

fn is_common(words: &[String]) -> bool {
    matches!(words, [word] if word.chars().all(|letter| letter.is_letter() || letter == '-'))
}

fn is_short(words: &[String]) -> bool {
    words.iter().map(String::len).sum::<usize>() < LEN_MIN
}

fn lower_case(text: &str) -> Vec<String> {
    words(text).into_iter().map(|word| word.text.into_owned()).collect()
}

/// Addresses, numbers and hyphenated names stay whole.
fn is_separator(letter: char) -> bool {
    let is_bracket = matches!(letter, '(' | ')' | '[' | ']' | '{' | '}' | '<' | '>');
    let is_punctuation = matches!(letter, ',' | ';' | ':' | '"' | '\'' | '|' | '/' | '\\' | '=' | '!' | '?' | '&' | '*' | '`');
    is_bracket || is_punctuation || !letter.is_ascii_graphic() && (letter.is_whitespace() || letter.is_control())
}

fn words(text: &str) -> Vec<Word<'_>> {
    let mut words = Vec::new();
    let mut start = 0;
    let ends = text.char_indices().filter(|(_, letter)| is_separator(*letter)).map(|(at, letter)| (at, at + letter.len_utf8()));
    for (end, next) in ends.chain([(text.len(), text.len())]) {
        // A dot or a dash can end a sentence.
        let word = text[start..end].trim_end_matches(['.', '-']);
        if !word.is_empty() {
            let is_lower_case = word.bytes().all(|byte| byte.is_ascii() && !byte.is_ascii_uppercase());
            let text = if is_lower_case { Cow::Borrowed(word) } else { Cow::Owned(word.lower_case()) };
            words.push(Word { start, end: start + word.len(), text });
        }
        start = next;
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_that_is_a_common_word_is_replaced_between_backticks_only() {
        let mut erasure = Erasure::empty("erased-1", "salt", Timestamp::default());
        erasure.add_id("will");
        assert_eq!(erasure.erase_text("`will` has left, and will stay out").as_deref(), Some("`erased-1` has left, and will stay out"));
        assert_eq!(erasure.erase_text("`anna` will stay"), None);
    }
    use crate::value::Value;

    fn erasure() -> Erasure {
        Erasure::new("erased-1", "salt", Timestamp(0), "vera@example.com", ["Vera Vogel", "+49 170 1234567", "Vera", "8165538"])
    }

    #[test]
    fn a_person_is_found_in_any_form_and_nobody_else() {
        let erasure = erasure();
        for (text, erased) in [
            ("vera@example.com", Some("erased-1")),
            ("user:Vera@Example.com", Some("user:erased-1")),
            ("Vera Vogel is here.", Some("erased-1 is here.")),
            ("Vogel, Vera: call +49 170 1234567", Some("erased-1: call erased-1")),
            ("write to vera@example.com.", Some("write to erased-1.")),
            ("card 8165538", Some("card erased-1")),
            ("Vera Vogelsang", None),
            ("Vera", None),
            ("Über Vera", None),
            ("anna@example.com", None),
            ("", None),
        ] {
            assert_eq!(erasure.erase_text(text).as_deref(), erased, "{text}");
        }
        let value = Value::from_json(r#"{"visitor":{"name":"Vera Vogel","card":8165538},"vera@example.com":[1,"x"]}"#).unwrap();
        let erased = erasure.erase_value(&value).unwrap().to_json();
        assert_eq!(erased, r#"{"erased-1":[1,"x"],"visitor":{"card":"erased-1","name":"erased-1"}}"#);
        assert_eq!(erasure.erase_value(&Value::from_json(r#"{"a":[1]}"#).unwrap()), None);
    }

    #[test]
    fn an_id_that_is_a_common_word_is_erased_only_on_its_own() {
        let erasure = Erasure::new("erased-2", "salt", Timestamp(0), "anna", []);
        assert_eq!(erasure.erase_text("user:anna").as_deref(), Some("user:erased-2"));
        assert_eq!(erasure.erase_text("anna").as_deref(), Some("erased-2"));
        assert_eq!(erasure.erase_text("Anna Schmidt"), None);
    }

    #[test]
    fn an_id_is_exact_and_one_that_a_role_has_too_is_replaced_only_for_the_person() {
        let mut erasure = Erasure::empty("erased-3", "salt", Timestamp(0));
        erasure.add_id("guard");
        assert!(erasure.is_id("guard") && erasure.is_id("user:guard") && !erasure.is_id("Guard"));
        assert_eq!(erasure.erase_text("guard").as_deref(), Some("erased-3"));
        erasure.is_id_shared = true;
        let erased = ["guard", "role:guard", "user:guard", "person guard"].map(|text| erasure.erase_text(text));
        assert_eq!(erased, [None, None, Some("user:erased-3".into()), Some("person erased-3".into())]);
    }

    #[test]
    fn the_name_of_a_namesake_is_replaced_only_next_to_the_id() {
        let mut erasure = Erasure::empty("erased-4", "salt", Timestamp(0));
        erasure.add_id("visitor-1");
        erasure.add_shared("Vera Vogel");
        let erase = |holder: &str| {
            let record = Value::object([("holder", Value::from(holder)), ("visitor", Value::from("Vera Vogel"))]);
            erasure.erase_value(&record).map(|erased| erased.to_json())
        };
        assert_eq!(erase("visitor-1").as_deref(), Some(r#"{"holder":"erased-4","visitor":"erased-4"}"#));
        assert_eq!(erase("visitor-2"), None);
    }

    #[test]
    fn a_spared_text_stays_also_if_only_a_part_of_it_was_marked() {
        let mut erasure = Erasure::new("erased-5", "salt", Timestamp(0), "door-1", ["Vera Vogel"]);
        assert!(erasure.spare("hq/door-1") && !erasure.spare("hq/door-2"));
        assert_eq!(erasure.erase_text("Vera Vogel at hq/door-1").as_deref(), Some("erased-5 at hq/door-1"));
    }

    #[test]
    fn the_list_of_erasures_does_not_contain_the_person() {
        let text = serde_json::to_string(&erasure()).unwrap().lower_case();
        assert!(["vera", "vogel", "1234567", "8165538"].iter().all(|part| !text.contains(part)), "{text}");
    }
}
