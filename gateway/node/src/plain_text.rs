//! Texts that flows have composed from ids, as people read them.

use spalla_engine::State;
use spalla_shared::id::DeviceId;

/// `text` with names in place of the ids of people, devices and rooms. Only ids with `@`, `:` or `/` count: others could be ordinary words.
pub fn with_names(mesh: &State, text: &str) -> String {
    let named = |word: &str| {
        let id = word.trim_end_matches(['.', ',', '?', '!', ':', ';']);
        let name = id.contains(['@', ':', '/']).then(|| name_of(mesh, id)).flatten();
        name.map_or_else(|| word.to_owned(), |name| format!("{name}{}", &word[id.len()..]))
    };
    text.split(' ').map(named).collect::<Vec<_>>().join(" ")
}

/// The name of a person, device or area, by its id, its actor or its event source.
pub fn name_of(mesh: &State, id: &str) -> Option<String> {
    let person = id.strip_prefix("user:").unwrap_or(id);
    if mesh.has_person(person) {
        return Some(mesh.person_name(person));
    }
    let place = match id.strip_prefix("/sites/") {
        Some(source) => source.replacen("/devices/", "/", 1),
        None => id.strip_prefix("device:").unwrap_or(id).to_owned(),
    };
    (mesh.has_device(&DeviceId::new(&place)) || mesh.area(&place).is_some()).then(|| mesh.place_title(&place))
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::id::GroupId;
    use spalla_shared::resource::Person;

    #[test]
    fn ids_become_names_and_ordinary_words_stay() {
        let mut mesh = State::new(GroupId::mesh());
        for (id, name) in [("anna@example.com", "Anna Host"), ("will", "Will Smith")] {
            mesh.people.insert(id.into(), Person { id: id.into(), name: name.into(), ..Person::default() });
        }
        let text = "Ask anna@example.com, who will find user:will or x@example.com.";
        assert_eq!(with_names(&mesh, text), "Ask Anna Host, who will find Will Smith or x@example.com.");
    }
}
