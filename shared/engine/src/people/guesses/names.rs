//! Compares the full names of people.

use crate::state::person_names::is_same;
use spalla_shared::names::{full_names_agree, latin_words, name_key};
use spalla_shared::resource::Person;
use std::collections::BTreeSet;

/// As [`full_names_agree`], for names that only sound alike. Enough to end access, but not to give it.
pub(super) fn full_names_resemble(one: &str, other: &str) -> bool {
    let [one, other] = [one, other].map(|name| BTreeSet::from_iter(latin_words(name)));
    one.is_subset(&other) || other.is_subset(&one)
}

/// Whether `name` contradicts the full name of the person.
pub fn has_other_name(person: &Person, name: &str) -> bool {
    *person.name != *name && !is_nameless(person) && !full_names_agree(&person.name, name)
}

pub(super) fn is_nameless(person: &Person) -> bool {
    person.name.trim().is_empty() || (person.name.contains('@') && is_same(&person.name, &person.id))
}

pub(super) fn are_namesakes(one: &Person, other: &Person) -> bool {
    let name = name_key(&one.name);
    !name.is_empty() && name == name_key(&other.name)
}

/// As `Bob Braun` and `Braun, Robert`. What follows in brackets is a remark.
pub(super) fn last_names_agree(one: &str, other: &str) -> bool {
    let [one, other] = [one, other].map(|name| name.split([',', '(']).next().and_then(|name| latin_words(name).pop()));
    one.is_some() && one == other
}

/// Each two words of a full name, or its only one. Names with a common pair are alike, whatever their order, titles and middle names.
pub(super) fn word_pairs(name: &str) -> Vec<String> {
    /// The pairs grow with its square.
    const WORDS_MAX: usize = 6;
    let mut words: Vec<String> = latin_words(name).into_iter().take(WORDS_MAX).collect();
    words.sort();
    if words.len() == 1 {
        return words;
    }
    words.iter().enumerate().flat_map(|(at, one)| words.iter().skip(at + 1).map(move |other| format!("{one} {other}"))).collect()
}
