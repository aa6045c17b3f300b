//! Which person each record of a feed belongs to, by the key that the other system has for it.

use serde::{Deserialize, Serialize};
use spalla_shared::connector::RECORDS_MAX;
use spalla_shared::id::PersonId;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Begins the keys of [`RecordKeys::only_renames`].
pub(crate) const RENAMED: &str = "#renamed/";

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RecordKeys {
    by_key: BTreeMap<Arc<str>, KeyedRecord>,
    /// The keys of each person, the oldest first.
    by_person: BTreeMap<PersonId, Vec<Arc<str>>>,
    /// By key: the records with which people have left or gone missing. A key outlasts an outage, and finds a rehire under any address.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    former: BTreeMap<Arc<str>, KeyedRecord>,
    /// By key, or else by id: the records that were left out for having the address of a person with another name, which can be a nickname.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    doubted: BTreeMap<Arc<str>, KeyedRecord>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct KeyedRecord {
    pub person: PersonId,
    /// The id that the record has now, which differs from `person` after a change of the name.
    pub id: PersonId,
    /// The last run that found it.
    pub run: u64,
    /// The last full run did not find it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_missing: bool,
}

impl RecordKeys {
    pub fn len(&self) -> usize {
        self.by_key.len()
    }

    pub fn is_empty(&self) -> bool {
        self.by_key.is_empty() && self.former.is_empty() && self.doubted.is_empty()
    }

    pub fn get(&self, key: &str) -> Option<&KeyedRecord> {
        self.by_key.get(key)
    }

    pub fn of(&self, person: &str) -> &[Arc<str>] {
        self.by_person.get(person).map(Vec::as_slice).unwrap_or_default()
    }

    /// What the key was when it ended, unless its person has another record now.
    pub(crate) fn former(&self, key: &str) -> Option<&KeyedRecord> {
        self.former.get(key).filter(|record| self.of(&record.person).is_empty())
    }

    /// Whose the record may be that was left out, unless they have another one.
    pub(crate) fn doubted(&self, key: &str) -> Option<&KeyedRecord> {
        self.doubted.get(key).filter(|record| self.of(&record.person).is_empty())
    }

    pub(crate) fn doubt(&mut self, key: &Arc<str>, person: &PersonId, run: u64) {
        if self.doubted.len() < RECORDS_MAX || self.doubted.contains_key(key) {
            self.doubted.insert(key.clone(), KeyedRecord { person: person.clone(), id: person.clone(), run, is_missing: false });
        }
    }

    /// After a full run: forgets the doubts that two of them have not repeated, and returns their people.
    pub(crate) fn end_doubts(&mut self, run: u64) -> Vec<PersonId> {
        let mut people = Vec::new();
        self.doubted.retain(|_, record| {
            let is_gone = record.run != run && std::mem::replace(&mut record.is_missing, true);
            people.extend(is_gone.then(|| record.person.clone()));
            !is_gone
        });
        people
    }

    pub(crate) fn insert(&mut self, key: &Arc<str>, record: KeyedRecord) {
        if self.get(key).is_none_or(|known| known.person != record.person) {
            self.remove(key);
            self.by_person.entry(record.person.clone()).or_default().push(key.clone());
        }
        self.former.remove(key);
        self.by_key.insert(key.clone(), record);
    }

    /// Returns whose it was.
    pub(crate) fn remove(&mut self, key: &str) -> Option<PersonId> {
        let record = self.by_key.remove(key)?;
        let person = record.person.clone();
        let keys = self.by_person.get_mut(&person)?;
        keys.retain(|own| **own != *key);
        if keys.is_empty() {
            self.by_person.remove(&person);
            if self.former.len() < RECORDS_MAX && !key.starts_with(RENAMED) {
                self.former.insert(key.into(), record);
            }
        }
        Some(person)
    }

    pub(crate) fn remove_person(&mut self, person: &str) {
        self.doubted.retain(|_, record| *record.person != *person);
        self.former.retain(|_, record| *record.person != *person);
        for key in self.by_person.remove(person).unwrap_or_default() {
            self.by_key.remove(&key);
        }
    }

    /// The new ids of renamed people, by which their records find them again, under keys that the next full run removes.
    pub(crate) fn only_renames(&self) -> Self {
        let mut renames = Self::default();
        for record in self.by_key.values().filter(|record| record.id != record.person) {
            renames.insert(&format!("{RENAMED}{}", record.id).into(), KeyedRecord { is_missing: true, ..record.clone() });
        }
        renames
    }

    /// Removes what two full runs have not found. Returns whether another one must follow: to look again, or to read the record that now
    /// describes its person.
    pub(crate) fn end_full_run(&mut self, run: u64) -> bool {
        let (mut gone, mut needs_run) = (Vec::new(), self.doubted.values().any(|record| record.run != run && !record.is_missing));
        for (key, record) in self.by_key.iter_mut().filter(|(_, record)| record.run != run) {
            if std::mem::replace(&mut record.is_missing, true) { gone.push(key.clone()) } else { needs_run = true }
        }
        for key in gone {
            needs_run |= self.remove(&key).is_some_and(|person| !self.of(&person).is_empty());
        }
        needs_run
    }
}
