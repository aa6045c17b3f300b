//! The names by which other systems know a person: the id in any case, the user name at the identity provider, and the e-mail address.

use crate::state::shared_map::{SharedMap, SharedSet};
use spalla_shared::id::PersonId;
use spalla_shared::names::identity;
use spalla_shared::resource::Person;
use spalla_shared::unicode::Letter;
use std::hash::{DefaultHasher, Hash, Hasher};

/// Ids by a hash of their other names. Somebody whose only name is their id in lower case takes no room here.
#[derive(Clone, Debug, Default)]
pub(in crate::state) struct NameIndex(SharedSet<(u64, PersonId)>);

impl NameIndex {
    pub fn add(&mut self, person: &Person) {
        self.0.extend(entries(person));
    }

    pub fn remove(&mut self, person: &Person) {
        entries(person).for_each(|entry| _ = self.0.remove(&entry));
    }

    /// In the order of the ids. Hashes can collide, and differ between builds: check each with [`has_name`].
    pub fn ids(&self, folded: &str) -> impl Iterator<Item = &PersonId> + use<'_> {
        let wanted = hash(folded);
        self.0.range((wanted, PersonId::default())..).take_while(move |(own, _)| *own == wanted).map(|(_, id)| id)
    }
}

/// How many people have each full name, by a hash of its identity. Only for showing names, because hashes differ between builds.
#[derive(Clone, Debug, Default)]
pub(in crate::state) struct Namesakes(SharedMap<u64, u32>);

impl Namesakes {
    pub fn add(&mut self, person: &Person) {
        *self.0.get_or_insert_with(hash(&identity(&person.name)), || 0) += 1;
    }

    pub fn remove(&mut self, person: &Person) {
        let key = hash(&identity(&person.name));
        match self.0.get_mut(&key) {
            Some(count) if *count > 1 => *count -= 1,
            _ => _ = self.0.remove(&key),
        }
    }

    pub fn count(&self, name: &str) -> u32 {
        self.0.get(&hash(&identity(name))).copied().unwrap_or(0)
    }
}

/// The form in which names are compared. Signs such as the Kelvin sign, whose lower case is an ASCII letter, stay: they would let one
/// address pass for another.
pub fn fold(name: &str) -> String {
    let lower = |letter: char| letter.small().next().filter(|lower| lower.is_ascii() == letter.is_ascii()).unwrap_or(letter);
    name.trim().chars().map(lower).collect()
}

pub fn is_same(one: &str, other: &str) -> bool {
    one == other || fold(one) == fold(other)
}

pub(in crate::state) fn has_name(person: &Person, name: &str) -> bool {
    names(person).any(|own| is_same(own, name))
}

fn names(person: &Person) -> impl Iterator<Item = &str> {
    [Some(&*person.id), person.contact.get(Person::USER_NAME).map(|name| &**name), person.email()].into_iter().flatten()
}

fn entries(person: &Person) -> impl Iterator<Item = (u64, PersonId)> {
    names(person).map(fold).filter(|name| **name != *person.id).map(|name| (hash(&name), person.id.clone()))
}

fn hash(folded: &str) -> u64 {
    let mut hasher = DefaultHasher::new();
    folded.hash(&mut hasher);
    hasher.finish()
}
