//! The declared people of a group. A gateway has up to four groups with the same people, and keeps each person in memory once.
//!
//! Only equal people are shared, and a change replaces the person, so no group can observe another one.

use super::person_names::{NameIndex, Namesakes, fold, has_name, is_same};
use crate::state::shared_map::SharedMap;
use serde::{Deserialize, Deserializer, Serialize};
use spalla_shared::id::{PersonId, RoleName};
use spalla_shared::resource::Person;
use std::borrow::Borrow;
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::{Index, RangeBounds};
use std::sync::{Arc, Mutex, PoisonError, Weak};

/// Fewer entries of [`SHARED`] are not worth a sweep.
const SWEEP_LEN_MIN: usize = 1024;

static SHARED: Mutex<Shared> = Mutex::new(Shared { people: BTreeMap::new(), sweep_at_len: SWEEP_LEN_MIN });

#[derive(Clone, Debug, Default, Serialize)]
#[serde(transparent)]
pub struct DeclaredPeople {
    by_id: SharedMap<PersonId, Arc<Person>>,
    #[serde(skip)]
    names: NameIndex,
    #[serde(skip)]
    namesakes: Namesakes,
    /// How often each entry occurs in the roles of active people.
    #[serde(skip)]
    roles: BTreeMap<RoleName, usize>,
}

impl PartialEq for DeclaredPeople {
    fn eq(&self, other: &Self) -> bool {
        self.by_id == other.by_id
    }
}

impl DeclaredPeople {
    /// Everybody with this id, user name or e-mail address, in any case.
    pub fn named(&self, name: &str) -> impl Iterator<Item = &Person> + use<'_> {
        let name = fold(name);
        let others = self.names.ids(&name).filter_map(|id| self.get(id));
        self.get(name.as_str()).into_iter().chain(others).filter(move |person| has_name(person, &name))
    }

    /// The person with this id in any case. Of two ids that differ only in case, each must be exact.
    pub fn find_id(&self, id: &str) -> Option<&Person> {
        self.get(id).or_else(|| only(self.named(id).filter(|person| is_same(&person.id, id))))
    }

    /// The person with this id, or else as [`Self::find_current`].
    pub fn find(&self, name: &str) -> Option<&Person> {
        self.find_id(name).or_else(|| self.find_current(name))
    }

    /// Who has this user name or address today. An id can be a former address that somebody else has now.
    pub fn find_current(&self, name: &str) -> Option<&Person> {
        let has_address = |person: &&Person| person.is_active() && person.email().is_some_and(|own| is_same(own, name));
        only(self.named(name).filter(|person| is_same(person.user_name(), name)))
            .or_else(|| only(self.named(name).filter(has_address)))
            .or_else(|| self.find_id(name))
            .or_else(|| only(self.named(name)))
    }

    pub fn get<Q: Ord + ?Sized>(&self, id: &Q) -> Option<&Person>
    where
        PersonId: Borrow<Q>,
    {
        self.by_id.get(id).map(Arc::as_ref)
    }

    /// The number of people with this full name. Not for `apply`.
    pub fn count_named(&self, name: &str) -> u32 {
        self.namesakes.count(name)
    }

    /// The entries in the roles of active people, each once.
    pub(crate) fn held_roles(&self) -> impl Iterator<Item = &RoleName> {
        self.roles.keys()
    }

    pub fn contains_key<Q: Ord + ?Sized>(&self, id: &Q) -> bool
    where
        PersonId: Borrow<Q>,
    {
        self.by_id.contains_key(id)
    }

    pub fn len(&self) -> usize {
        self.by_id.len()
    }

    pub fn is_empty(&self) -> bool {
        self.by_id.is_empty()
    }

    pub fn keys(&self) -> impl DoubleEndedIterator<Item = &PersonId> + ExactSizeIterator + Clone {
        self.by_id.keys()
    }

    pub fn values(&self) -> impl DoubleEndedIterator<Item = &Person> + ExactSizeIterator + Clone {
        self.by_id.values().map(Arc::as_ref)
    }

    pub fn iter(&self) -> impl Iterator<Item = (&PersonId, &Person)> {
        self.by_id.iter().map(|(id, person)| (id, &**person))
    }

    pub fn range<Q: Ord + ?Sized, R: RangeBounds<Q>>(&self, ids: R) -> impl Iterator<Item = (&PersonId, &Person)>
    where
        PersonId: Borrow<Q>,
    {
        self.by_id.range(ids).map(|(id, person)| (id, &**person))
    }

    /// The people whom `other` lacks or may have differently. Groups share equal people, so this compares only addresses for most.
    pub(crate) fn unshared_with<'a>(&'a self, other: &Self) -> impl Iterator<Item = &'a Person> {
        self.by_id.unmatched(&other.by_id, Arc::ptr_eq).into_iter().map(Arc::as_ref)
    }

    pub fn insert(&mut self, id: PersonId, person: Person) {
        let person = SHARED.lock().unwrap_or_else(PoisonError::into_inner).share(person);
        self.remove(&id);
        self.names.add(&person);
        self.namesakes.add(&person);
        for role in person.roles.iter().filter(|_| person.is_active()) {
            *self.roles.entry(role.clone()).or_default() += 1;
        }
        self.by_id.insert(if id == person.id { person.id.clone() } else { id }, person);
    }

    pub fn remove(&mut self, id: &str) -> Option<Arc<Person>> {
        let person = self.by_id.remove(id)?;
        self.names.remove(&person);
        self.namesakes.remove(&person);
        for role in person.roles.iter().filter(|_| person.is_active()) {
            match self.roles.get_mut(role) {
                Some(count) if *count > 1 => *count -= 1,
                _ => _ = self.roles.remove(role),
            }
        }
        Some(person)
    }

    /// Changes the people that `is_affected` selects.
    pub fn change_all(&mut self, is_affected: impl Fn(&Person) -> bool, change: impl Fn(&mut Person)) {
        let affected: Vec<Person> = self.values().filter(|person| is_affected(person)).cloned().collect();
        for mut person in affected {
            change(&mut person);
            self.insert(person.id.clone(), person);
        }
    }
}

impl<Q: Ord + ?Sized> Index<&Q> for DeclaredPeople
where
    PersonId: Borrow<Q>,
{
    type Output = Person;

    fn index(&self, id: &Q) -> &Person {
        &self.by_id[id]
    }
}

impl<'de> Deserialize<'de> for DeclaredPeople {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let mut people = Self::default();
        BTreeMap::<PersonId, Person>::deserialize(deserializer)?.into_iter().for_each(|(id, person)| people.insert(id, person));
        Ok(people)
    }
}

/// `None` if there are several.
pub(crate) fn only<'a>(mut people: impl Iterator<Item = &'a Person>) -> Option<&'a Person> {
    people.next().filter(|_| people.next().is_none())
}

/// The newest version of each person in this process.
struct Shared {
    /// By the hash of the id, so that nothing of an erased person remains here.
    people: BTreeMap<u64, Weak<Person>>,
    sweep_at_len: usize,
}

impl Shared {
    fn share(&mut self, person: Person) -> Arc<Person> {
        let mut hasher = DefaultHasher::new();
        person.id.hash(&mut hasher);
        let known = self.people.entry(hasher.finish()).or_default();
        if let Some(equal) = known.upgrade().filter(|known| **known == person) {
            return equal;
        }
        let person = Arc::new(person);
        *known = Arc::downgrade(&person);
        if self.people.len() >= self.sweep_at_len {
            self.people.retain(|_, known| known.strong_count() > 0);
            self.sweep_at_len = SWEEP_LEN_MIN.max(2 * self.people.len());
        }
        person
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::people::guesses::people::find_same;
    use spalla_shared::envelope;

    #[test]
    fn a_person_is_found_by_each_of_their_names_and_never_by_a_shared_or_a_removed_one() {
        let mut people = DeclaredPeople::default();
        for (id, name, contact) in [
            ("Jörg@a", "", &[][..]),
            ("u1@a", "Kai Berg", &[("email", "old@a")]),
            ("u1@a", "Kai Berg", &[("email", "Kai@a")]),
            ("jm@a", "Jürgen Müller", &[]),
            ("c1", "Cem", &[("email", "agency@b")]),
            ("c2", "Cleo", &[("email", "agency@b")]),
            ("tom@a", "Tom Old", &[("user-name", "0123tom@a")]),
            ("tom@a~2", "Tom New", &[("user-name", "tom@a"), ("email", "tom@a")]),
            ("gone", "", &[("email", "kai@a")]),
        ] {
            let contact = contact.iter().map(|(key, value)| (Arc::from(*key), Arc::from(*value))).collect();
            people.insert(id.into(), Person { id: id.into(), name: name.into(), contact, ..Person::default() });
        }
        people.remove("gone");
        let restored: DeclaredPeople = envelope::decode(&envelope::encode(&people)).unwrap();
        let id = |found: Option<&Person>| found.map(|person| person.id.to_string()).unwrap_or_default();
        for people in [people, restored] {
            assert_eq!(
                ["JÖRG@A", " kai@A", "old@a", "agency@b", "Tom@a"].map(|name| id(people.find(name))),
                ["Jörg@a", "u1@a", "", "", "tom@a"]
            );
            assert_eq!(id(people.find_current("tom@a")), "tom@a~2");
            for (other_id, email, name, expected) in [
                ("kai@a", None, "", "u1@a"),
                ("4711", Some("kai@a"), "BERG, Dr. Kai", "u1@a"),
                ("4710", Some("jm@a"), "Juergen Mueller", "jm@a"),
                ("4712", Some("kai@a"), "Ida Berg", ""),
                ("4713", Some("kai@a"), "", ""),
                ("4714", Some("jörg@a"), "Ida Berg", ""),
                ("c3", Some("agency@b"), "Cem", ""),
            ] {
                assert_eq!(id(find_same(&people, other_id, email, name)), expected, "{other_id}");
            }
        }
    }

    #[test]
    fn groups_share_equal_people_also_after_a_snapshot_and_never_see_changes_of_others() {
        const ID: &str = "in-several-groups";
        let person = |name: &str| Person { id: ID.into(), name: name.into(), ..Person::default() };
        let [mut mesh, mut site] = [DeclaredPeople::default(), DeclaredPeople::default()];
        mesh.insert(ID.into(), person("Anna"));
        site.insert(ID.into(), person("Anna"));
        let encoded = envelope::encode(&site);
        assert_eq!(encoded, envelope::encode(&BTreeMap::from([(ID, person("Anna"))])));
        let mut restored: DeclaredPeople = envelope::decode(&encoded).unwrap();
        assert!(std::ptr::eq(&mesh[ID], &site[ID]) && std::ptr::eq(&mesh[ID], &restored[ID]));

        restored.change_all(|_| true, |person| person.name = "Carla".into());
        mesh.insert(ID.into(), person("Berta"));
        assert_eq!([&mesh, &site, &restored].map(|people| &*people[ID].name), ["Berta", "Anna", "Carla"]);
        site.change_all(|_| true, |person| person.name = "Berta".into());
        assert!(std::ptr::eq(&mesh[ID], &site[ID]));
    }
}
