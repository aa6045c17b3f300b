//! Finds the few records that can name one of many people. Each erasure has its own salt, so a text costs a hash for each of them. Most
//! texts repeat, and are checked once.
#![expect(clippy::disallowed_types, reason = "for searches of files, not for `apply`")]

use super::{Erasure, HASH_LEN, ID_PREFIXES, WORDS_MAX, words};
use crate::event::Event;
use crate::value::Value;
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::hash::BuildHasher;

/// Bounds the memory for remembered texts to about 10 MB.
const TEXTS_MAX: usize = 900_000;

/// Its methods return false only if none of the erasures would change their argument.
pub struct NameFilter {
    erasures: Vec<Erasure>,
    /// In the order of `erasures`.
    hashes: Vec<Hashes>,
    /// By number of words and length: the positions of the erasures that have such a mark.
    by_shape: BTreeMap<(usize, usize), BTreeSet<usize>>,
    /// Hashes, with a random key, of the texts that name none of the people.
    unrelated: HashSet<u64>,
}

/// The ids and marks of an erasure, in a form that is quick to compare.
struct Hashes {
    salted: Sha256,
    known: BTreeSet<[u8; HASH_LEN / 2]>,
}

impl Hashes {
    fn of(erasure: &Erasure) -> Self {
        let all = erasure.ids.iter().chain(erasure.marks.iter().map(|mark| &mark.hash));
        let known = all.filter_map(|hash| hex::decode(&**hash).ok()?.try_into().ok()).collect();
        Self { salted: Sha256::new_with_prefix(erasure.salt.as_bytes()), known }
    }

    fn has(&self, text: &str) -> bool {
        self.known.contains(&self.salted.clone().chain_update(text).finalize()[..HASH_LEN / 2])
    }
}

impl NameFilter {
    pub fn new<'a>(erasures: impl IntoIterator<Item = &'a Erasure>) -> Self {
        let erasures: Vec<Erasure> = erasures.into_iter().cloned().collect();
        let mut by_shape: BTreeMap<(usize, usize), BTreeSet<usize>> = BTreeMap::new();
        for (at, erasure) in erasures.iter().enumerate() {
            for mark in &erasure.marks {
                by_shape.entry((mark.words.into(), mark.len.into())).or_default().insert(at);
            }
        }
        Self { hashes: erasures.iter().map(Hashes::of).collect(), erasures, by_shape, unrelated: HashSet::new() }
    }

    pub fn erasures(&self) -> &[Erasure] {
        &self.erasures
    }

    pub fn matches_event(&mut self, event: &Event) -> bool {
        self.matches_value(&super::records::content(event))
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
        let key = self.unrelated.hasher().hash_one(text);
        if self.unrelated.contains(&key) {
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
        self.unrelated.insert(key);
        false
    }

    fn has_id(&self, id: &str) -> bool {
        let lower_case = id.to_ascii_lowercase();
        self.erasures.iter().zip(&self.hashes).any(|(erasure, hashes)| hashes.has(if erasure.is_id_in_any_case { &lower_case } else { id }))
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
        let with_id = |id: &str| {
            let mut erasure = Erasure::empty("erased", id, Timestamp(0));
            erasure.add_id(id);
            erasure
        };
        let erasures = [
            Erasure::new("erased", "salt", Timestamp(0), "anna", ["Vera İlk", "a@b.de"]),
            with_id("Will"),
            Erasure { is_id_in_any_case: true, ..with_id("otto") },
            Erasure { is_id_shared: true, ..with_id("4711") },
        ];
        let names = ["anna", "VERA", "İlk", "A@b.de", "Will", "OTTO", "4711"];
        let others = ["", " ", ", ", ".", "`", "x", "user:", "cloud:", "person ", "person="];
        let parts = || names.iter().chain(&others);
        let texts: Vec<String> = parts().flat_map(|a| parts().flat_map(move |b| parts().map(move |c| format!("{a}{b}{c}")))).collect();
        let mut of_all = NameFilter::new(&erasures);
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
