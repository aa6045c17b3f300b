//! Whom a text means that somebody has typed into a field for a person. A caller accepts the result only if it is one person.

use spalla_api::people::list::suggested_id;
use spalla_shared::names::{identity, includes, name_key};
use spalla_shared::resource::Person;

/// By the id or the address, also as `Name (id)`; else by the name as it is written; else by that name in another order or spelling.
pub fn by_full_name<'p>(people: &[&'p Person], text: &str) -> Vec<&'p Person> {
    let (id, own, key) = (suggested_id(text), identity(text), name_key(text));
    let lower_id = id.to_lowercase();
    first_found(
        people,
        &[
            &|person| *person.id == *id,
            &|person| person.id.to_lowercase() == lower_id || person.email().is_some_and(|email| email.eq_ignore_ascii_case(id)),
            &|person| !own.is_empty() && identity(&person.name) == own,
            &|person| !key.is_empty() && name_key(&person.name) == key && includes(&person.name, text),
        ],
    )
}

/// As [`by_full_name`], or else by a first or a last name.
pub fn by_any_name<'p>(people: &[&'p Person], text: &str) -> Vec<&'p Person> {
    let (found, key) = (by_full_name(people, text), name_key(text));
    let has_word =
        |person: &Person| !key.is_empty() && name_key(&person.name).split(' ').any(|word| word == key) && includes(&person.name, text);
    if found.is_empty() { first_found(people, &[&has_word]) } else { found }
}

fn first_found<'p>(people: &[&'p Person], tests: &[&dyn Fn(&Person) -> bool]) -> Vec<&'p Person> {
    let mut found = tests.iter().map(|test| people.iter().copied().filter(|person| test(person)).collect::<Vec<_>>());
    found.find(|found| !found.is_empty()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_engine::State;
    use spalla_shared::id::GroupId;

    #[test]
    fn what_a_row_shows_means_one_person() {
        let mut mesh = State::new(GroupId::mesh());
        for (id, name) in [("e1", "Maria Garcia"), ("e2", "GARCIA, Maria"), ("e3", "李丽"), ("e4", "李力"), ("e5", "Kai Müller")] {
            mesh.people.insert(id.into(), Person { id: id.into(), name: name.into(), ..Person::default() });
        }
        let people: Vec<&Person> = mesh.all_people().collect();
        let called = |text: &str| by_any_name(&people, text).iter().map(|person| person.id.as_str()).collect::<Vec<_>>().join(" ");
        for person in &people {
            assert_eq!(called(&mesh.person_name(&person.id)), person.id.as_str());
        }
        assert_eq!(["Maria Garcia", "Mueller, Kai", "kai", "E5", "Mül", ""].map(called), ["e1 e2", "e5", "e5", "e5", "", ""]);
        assert_eq!(
            [mesh.person_name("e1"), mesh.name_for_guests("e1"), mesh.person_name("e3")],
            ["Maria Garcia (e1)", "Maria Garcia", "李丽"]
        );
        mesh.people.remove("e2");
        assert_eq!(mesh.person_name("e1"), "Maria Garcia");
    }
}
