//! Logins with an identity provider, before people had a source for each field.

use crate::core::context::ApplyContext;
use spalla_shared::id::{PersonId, RoleName};
use spalla_shared::resource::Person;
use std::sync::Arc;

/// Replaces the `earlier` roles from the person's groups. Returns whether the person has changed.
pub(crate) fn store_roles(context: &mut ApplyContext, id: &PersonId, name: &Arc<str>, earlier: &[RoleName], roles: &[RoleName]) -> bool {
    let new = || Person { id: id.clone(), name: name.clone(), ..Person::default() };
    let mut person = context.state.people.get(id).cloned().unwrap_or_else(new);
    person.roles.retain(|role| !earlier.contains(role) || roles.contains(role));
    let missing: Vec<RoleName> = roles.iter().filter(|role| !person.roles.contains(role)).cloned().collect();
    person.roles.extend(missing);
    let is_changed = context.state.people.get(id) != Some(&person);
    context.state.people.insert(id.clone(), person);
    is_changed
}
