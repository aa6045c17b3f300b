//! Tells a visitor apart from other visitors and from employees of the same name, in rows that show only a name.

use super::rights::Rights;
use crate::api::App;
use spalla_shared::id::PersonId;
use spalla_shared::names::{identity, with_id};
use std::collections::{BTreeMap, BTreeSet};

/// Adds the id of the visitor to each name that somebody else has too. The other one need not be among `rows`, so a name reads the same
/// on every page. Only visits that the caller may see count.
pub fn tell_visitors_apart(app: &App, rights: &Rights, rows: Vec<(&mut String, &PersonId)>) {
    if rows.is_empty() {
        return;
    }
    let wanted: BTreeSet<String> = rows.iter().map(|(name, _)| identity(name)).collect();
    let visitors = app.visits().select_with(&Vec::from_iter(wanted.iter().map(String::as_str)), |id, visit| {
        let name = identity(&visit.visitor.name);
        (wanted.contains(&name) && rights.sees(visit)).then(|| (name, visit.visitor_id(id)))
    });
    let mesh = app.group.state().read();
    add_ids(rows, visitors, |name| mesh.has_person_named(name));
}

/// `visitors`: of each visit, the identity of the name and the id of the visitor.
fn add_ids(rows: Vec<(&mut String, &PersonId)>, visitors: Vec<(String, PersonId)>, is_of_employee: impl Fn(&str) -> bool) {
    let mut by_name: BTreeMap<String, BTreeSet<PersonId>> = BTreeMap::new();
    for (name, id) in visitors {
        by_name.entry(name).or_default().insert(id);
    }
    for (name, id) in rows {
        let has_namesake = by_name.get(&identity(name)).is_some_and(|ids| ids.iter().any(|other| other != id));
        if has_namesake || is_of_employee(name) {
            *name = with_id(name, id.as_str());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_visitor_whose_name_somebody_else_has_gets_an_id() {
        let visits = [("Vera Lind", "a"), ("LIND, Vera", "b"), ("Kai Berg", "c"), ("Kai Berg", "c"), ("Maria Garcia", "d")];
        let visitors = visits.map(|(name, id)| (identity(name), PersonId::from(id)));
        let mut names = visits.map(|(name, _)| name.to_owned());
        let rows = names.iter_mut().zip(visitors.iter().map(|(_, id)| id)).skip(1).collect();
        add_ids(rows, visitors.to_vec(), |name| name == "Maria Garcia");
        assert_eq!(names[1..], ["LIND, Vera (b)", "Kai Berg", "Kai Berg", "Maria Garcia (d)"]);
    }
}
