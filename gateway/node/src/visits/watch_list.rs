//! Compares a visitor with the watch list. A match only asks a person, so a false one costs less than a missed one.

use spalla_engine::State;
use spalla_engine::state::visit::Visitor;
use spalla_engine::state::watch_list::WatchEntry;
use spalla_shared::names::Screened;
use spalla_shared::search_text::compact;
use std::sync::Arc;

/// The ids of the entries that may be about the visitor.
pub fn matching_entries(mesh: &State, visitor: &Visitor) -> Vec<Arc<str>> {
    let visitor = Description::of_visitor(visitor);
    mesh.watch_entries().filter(|(_, entry)| Description::of_entry(entry).fits(&visitor)).map(|(id, _)| id.clone()).collect()
}

pub fn is_match(entry: &WatchEntry, visitor: &Visitor) -> bool {
    Description::of_entry(entry).fits(&Description::of_visitor(visitor))
}

/// What is compared, in the form in which it is.
pub struct Description {
    names: Vec<Screened>,
    email: Option<String>,
    plate: Option<String>,
}

impl Description {
    pub fn of_entry(entry: &WatchEntry) -> Self {
        let names = entry.names.iter().map(|name| Screened::new(name)).collect();
        Self { names, email: entry.email.as_deref().map(compact), plate: entry.plate.as_deref().map(compact) }
    }

    pub fn of_visitor(visitor: &Visitor) -> Self {
        let names = vec![Screened::new(&visitor.name)];
        Self { names, email: visitor.email.as_deref().map(compact), plate: visitor.plate.as_deref().map(compact) }
    }

    pub fn fits(&self, other: &Self) -> bool {
        (self.email.is_some() && self.email == other.email)
            || (self.plate.is_some() && self.plate == other.plate)
            || self.names.iter().any(|name| other.names.iter().any(|other| name.resembles(other)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::id::Actor;
    use spalla_shared::time::Timestamp;

    #[test]
    fn other_spellings_of_a_name_match_and_other_people_do_not() {
        let entry = |name: &str| WatchEntry {
            names: vec![name.into()],
            email: Some("x@example.org".into()),
            plate: Some("B-AB 123".into()),
            reason: "".into(),
            by: Actor::system(),
            added_at: Timestamp(0),
        };
        let matches = |listed: &str, visitor: Visitor| is_match(&entry(listed), &visitor);
        let named = |name: &str| Visitor { name: name.into(), ..Visitor::default() };
        for (listed, visitor) in [
            ("Jürgen Müller", "MUELLER, Juergen"),
            ("Jürgen Müller", "Dr. Jurgen Karl Muller"),
            ("Jürgen Müller", "J. Müller"),
            ("Mohammed Al-Rashid", "Muhammad Rashid"),
            ("Сергей Иванов", "Sergei Ivanov"),
            ("Sean O'Connor", "Sean OConner"),
        ] {
            assert!(matches(listed, named(visitor)), "{listed} is {visitor}");
        }
        for visitor in ["Jürgen Schmidt", "Anna Müller", "Jürgen", "J. M.", "Priya Nair"] {
            assert!(!matches("Jürgen Müller", named(visitor)), "{visitor}");
        }
        assert!(matches("Jürgen Müller", Visitor { email: Some("X@Example.org".into()), ..named("Somebody Else") }));
        assert!(matches("Jürgen Müller", Visitor { plate: Some("b ab123".into()), ..named("Somebody Else") }));
    }
}
