//! Finds the few records that can name one of many people. A text costs a hash for each salt. Most texts repeat, and are checked once.
#![expect(clippy::disallowed_types, reason = "the set is never iterated")]

use super::json_texts::json_texts;
use super::{Erasure, HASH_LEN, ID_PREFIXES, WORDS_MAX, words};
use crate::event::Event;
use crate::value::Value;
use sha2::{Digest, Sha256};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, HashSet};

/// These bound the memory for remembered texts to about 10 MB.
const TEXTS_MAX: usize = 100_000;
const TEXT_LEN_MAX: usize = 80;

/// Its methods return false only if none of the erasures would change their argument.
pub struct NameFilter {
    erasures: Vec<Erasure>,
    hashes: Vec<Hashes>,
    /// By number of words and length: the positions in `hashes` that have such a mark.
    by_shape: BTreeMap<(usize, usize), BTreeSet<usize>>,
    /// Texts that name none of the people.
    unrelated: HashSet<Box<str>>,
}

/// The ids, cases and marks of all erasures with one salt, in a form that is quick to compare.
struct Hashes {
    salted: Sha256,
    known: BTreeSet<[u8; HASH_LEN / 2]>,
    has_id_in_any_case: bool,
}

impl Hashes {
    fn of(salt: &str, erasures: &[&Erasure]) -> Self {
        let ids = erasures.iter().flat_map(|erasure| erasure.ids.iter().chain(&erasure.cases));
        let all = ids.chain(erasures.iter().flat_map(|erasure| &erasure.marks).map(|mark| &mark.hash));
        Self {
            salted: Sha256::new_with_prefix(salt),
            known: all.filter_map(|hash| hex::decode(&**hash).ok()?.try_into().ok()).collect(),
            has_id_in_any_case: erasures.iter().any(|erasure| erasure.is_id_in_any_case),
        }
    }

    fn has(&self, text: &str) -> bool {
        self.known.contains(&self.salted.clone().chain_update(text).finalize()[..HASH_LEN / 2])
    }
}

impl NameFilter {
    pub fn new<'a>(erasures: impl IntoIterator<Item = &'a Erasure>) -> Self {
        let erasures: Vec<Erasure> = erasures.into_iter().cloned().collect();
        let mut by_shape: BTreeMap<(usize, usize), BTreeSet<usize>> = BTreeMap::new();
        let mut by_salt: BTreeMap<&str, Vec<&Erasure>> = BTreeMap::new();
        for erasure in &erasures {
            by_salt.entry(&erasure.salt).or_default().push(erasure);
        }
        for (at, alike) in by_salt.values().enumerate() {
            for mark in alike.iter().flat_map(|erasure| &erasure.marks) {
                by_shape.entry((mark.words.into(), mark.len.into())).or_default().insert(at);
            }
        }
        let hashes = by_salt.into_iter().map(|(salt, alike)| Hashes::of(salt, &alike)).collect();
        Self { erasures, hashes, by_shape, unrelated: HashSet::new() }
    }

    pub fn erasures(&self) -> &[Erasure] {
        &self.erasures
    }

    pub fn matches_event(&mut self, event: &Event) -> bool {
        self.matches_value(&super::records::content(event))
    }

    /// The keys, strings and numbers that match.
    pub fn matches_in_json<'j>(&mut self, json: &'j str) -> impl Iterator<Item = Cow<'j, str>> {
        json_texts(json).filter(|text| self.matches_text(text))
    }

    pub fn matches_value(&mut self, value: &Value) -> bool {
        match value {
            Value::String(text) => self.matches_text(text),
            Value::Int(number) => self.matches_text(&number.to_string()),
            Value::Array(items) => items.iter().any(|item| self.matches_value(item)),
            Value::Object(fields) => fields.iter().any(|(key, value)| self.matches_text(key) || self.matches_value(value)),
            _ => false,
        }
    }

    pub fn matches_text(&mut self, text: &str) -> bool {
        if self.unrelated.contains(text) {
            return false;
        }
        let id = ID_PREFIXES.iter().find_map(|prefix| text.strip_prefix(prefix)).unwrap_or(text);
        let quoted = text.split('`').skip(1).step_by(2);
        if std::iter::once(id).chain(quoted).any(|id| self.has_id(id)) || self.has_mark(text) {
            return true;
        }
        if self.unrelated.len() >= TEXTS_MAX {
            self.unrelated.clear();
        }
        if text.len() <= TEXT_LEN_MAX {
            self.unrelated.insert(text.into());
        }
        false
    }

    fn has_id(&self, id: &str) -> bool {
        self.hashes.iter().any(|hashes| hashes.has(id) || hashes.has_id_in_any_case && hashes.has(&id.to_ascii_lowercase()))
    }

    fn has_mark(&self, text: &str) -> bool {
        let words = words(text);
        (1..=WORDS_MAX).flat_map(|count| words.windows(count)).any(|phrase| {
            let len = phrase.iter().map(|word| word.text.len() + 1).sum::<usize>() - 1;
            self.by_shape.get(&(phrase.len(), len)).is_some_and(|positions| {
                let joined = phrase.iter().map(|word| &*word.text).collect::<Vec<&str>>().join(" ");
                positions.iter().any(|at| self.hashes[*at].has(&joined))
            })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::time::Timestamp;

    #[test]
    fn it_finds_every_text_that_an_erasure_changes_and_passes_others_by() {
        let with_id = |id: &str, salt: &str| {
            let mut erasure = Erasure::empty("erased", salt, Timestamp(0));
            erasure.add_id(id);
            erasure
        };
        let erasures = [
            Erasure::new("erased", "salt", Timestamp(0), "anna", ["Vera İlk", "a@b.de"]),
            with_id("Will", "salt"),
            Erasure { is_id_in_any_case: true, ..with_id("otto", "salt") },
            Erasure { is_id_shared: true, ..with_id("4711", "other") },
        ];
        let names = ["anna", "VERA", "İlk", "A@b.de", "Will", "OTTO", "4711"];
        let others = ["", " ", ", ", ".", "`", "x", "user:", "cloud:", "person ", "person="];
        let parts = || names.iter().chain(&others);
        let texts: Vec<String> = parts().flat_map(|a| parts().flat_map(move |b| parts().map(move |c| format!("{a}{b}{c}")))).collect();
        let mut of_all = NameFilter::new(&erasures);
        assert_eq!(of_all.hashes.len(), 2);
        for erasure in &erasures {
            let (mut of_one, mut changed) = (NameFilter::new([erasure]), 0);
            for text in &texts {
                let value = text.parse().map_or_else(|_| Value::from(text.as_str()), Value::Int);
                let found = [of_one.matches_value(&value), of_all.matches_value(&value)];
                if erasure.erase_value(&value).is_some() {
                    changed += 1;
                    assert_eq!(found, [true; 2], "{text}");
                } else if !names.iter().any(|name| text.contains(name)) {
                    assert_eq!(found, [false; 2], "{text}");
                }
            }
            assert!(changed > 0);
        }
    }
}
