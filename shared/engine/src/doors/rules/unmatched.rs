//! Compares the departments and attributes that rules name with those that people have. They come from another system, which can spell
//! them differently or rename them.

use crate::state::State;
use spalla_shared::resource::{AccessRule, Person, Resource, Variant};
use std::collections::BTreeSet;

/// A value in a rule that no one has.
pub struct Unmatched<'a> {
    pub rule: &'a AccessRule,
    /// `None`: a department.
    pub attribute: Option<&'a str>,
    pub value: &'a str,
}

/// One line for each value that fits no one, in the rules among `resources`.
pub fn findings(state: &State, resources: &[Resource]) -> Vec<String> {
    let people = state.people.values().chain(resources.iter().filter_map(Person::of));
    let line = |Unmatched { rule, attribute, value }: Unmatched| match attribute {
        None => format!("access-rule {}: no one is in the department `{value}`; check its spelling", rule.name),
        Some(name) => format!("access-rule {}: no one has `{value}` as `{name}`; check its spelling", rule.name),
    };
    find(resources.iter().filter_map(AccessRule::of), people).into_iter().map(line).collect()
}

pub fn find<'a, 'p>(rules: impl Iterator<Item = &'a AccessRule>, people: impl Iterator<Item = &'p Person>) -> Vec<Unmatched<'a>> {
    let mut named = Vec::new();
    for rule in rules {
        named.extend(rule.departments.iter().map(|value| Unmatched { rule, attribute: None, value }));
        for (name, values) in &rule.attributes.0 {
            named.extend(values.iter().map(|value| Unmatched { rule, attribute: Some(&**name), value }));
        }
    }
    if named.is_empty() {
        return named;
    }
    let mut held: BTreeSet<(Option<&str>, &str)> = BTreeSet::new();
    for person in people {
        held.extend(person.department().map(|name| (None, name)));
        held.extend(person.all_attributes().map(|(name, value)| (Some(&**name), &**value)));
    }
    let key = |name: Option<&str>, value: &str| (name.map(str::to_ascii_lowercase), value.to_ascii_lowercase());
    let held: BTreeSet<_> = held.into_iter().map(|(name, value)| key(name, value)).collect();
    named.retain(|one| !held.contains(&key(one.attribute, one.value)));
    named
}
