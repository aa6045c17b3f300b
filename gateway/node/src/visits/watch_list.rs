//! Compares a visitor with the watch list. A match only asks a person, so a false one costs less than a missed one.

use spalla_engine::State;
use spalla_engine::state::visit::Visitor;
use spalla_engine::state::watch_list::WatchEntry;
use spalla_shared::names::name_key;
use std::sync::Arc;

/// Jaro-Winkler similarity from which two words count as the same.
const SIMILARITY_MIN: f64 = 0.85;

/// The ids of the entries that may be about the visitor.
pub fn matching_entries(mesh: &State, visitor: &Visitor) -> Vec<Arc<str>> {
    let key = name_key(&visitor.name);
    mesh.watch_entries().filter(|(_, entry)| is_match(entry, visitor, &key)).map(|(id, _)| id.clone()).collect()
}

/// `key`: the name of the visitor as names are compared.
pub fn is_match(entry: &WatchEntry, visitor: &Visitor, key: &str) -> bool {
    let plain = |text: &Option<Arc<str>>| Some(text.as_ref()?.to_lowercase().replace([' ', '-'], ""));
    let are_equal = |one: &Option<Arc<str>>, other: &Option<Arc<str>>| one.is_some() && plain(one) == plain(other);
    are_equal(&entry.email, &visitor.email)
        || are_equal(&entry.plate, &visitor.plate)
        || entry.names.iter().any(|name| are_similar(&name_key(name), key))
}

/// Each word of the shorter name has a similar one in the other, in any order. Of long names, two words are enough: titles and further first
/// names come and go. A single word matches only a single word, or everybody with that first name would.
fn are_similar(one: &str, other: &str) -> bool {
    let [one, other] = [one, other].map(|name| name.split(' ').collect::<Vec<_>>());
    let (short, mut long) = if one.len() <= other.len() { (one, other) } else { (other, one) };
    let needed = if long.len() == 1 { 1 } else { short.len().saturating_sub(1).max(2) };
    let mut found = 0;
    let mut is_any_whole = false;
    // Initials last, so that they take no word that has a better partner.
    let (words, initials): (Vec<&str>, Vec<&str>) = short.into_iter().partition(|word| word.len() > 1);
    for word in words.into_iter().chain(initials) {
        let is_initial = |one: &str, other: &str| one.len() == 1 && other.starts_with(one);
        let whole = long.iter().position(|other| word.len() > 1 && strsim::jaro_winkler(word, other) >= SIMILARITY_MIN);
        is_any_whole |= whole.is_some();
        if let Some(place) = whole.or_else(|| long.iter().position(|other| is_initial(word, other) || is_initial(other, word))) {
            long.swap_remove(place);
            found += 1;
        }
    }
    found >= needed && is_any_whole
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
        let matches = |listed: &str, visitor: Visitor| is_match(&entry(listed), &visitor, &name_key(&visitor.name));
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
