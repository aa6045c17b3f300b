//! The names that an identity provider has for roles. No permission depends on them.

use crate::Rejection;
use crate::command::{Accepted, Reply};
use crate::core::context::ApplyContext;
use crate::state::changes::Topic;
use crate::state::provenance::ProvidedGroup;
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, RoleName};
use spalla_shared::value::Value;

const GROUPS_MAX: usize = 10_000;

/// Rejected with `limit`.
pub(super) fn name(context: &mut ApplyContext, role: &RoleName, group: Option<&ProvidedGroup>, by: &Actor) -> Reply {
    let groups = &mut context.state.provenance.groups;
    let before = match group {
        Some(_) if groups.len() >= GROUPS_MAX && !groups.contains_key(role) => {
            return Err(Rejection::new("limit", format!("at most {GROUPS_MAX} groups are possible; assign fewer to the application")));
        }
        Some(group) => groups.insert(role.clone(), group.clone()),
        None => groups.remove(role),
    };
    // A title that an operator has chosen stays.
    let old_name = before.map_or_else(|| role.to_text(), |before| before.name);
    if let Some((declared, group)) = context.state.roles.get_mut(role).zip(group)
        && declared.title == old_name
        && group.name != old_name
    {
        declared.title = group.name.clone();
        context.configuration_changed();
        context.changed(Topic::Resources);
    }
    let name = group.map_or(Value::Null, |group| Value::String(group.name.clone()));
    context.audit(by.clone(), AuditAction::RoleGroupNamed, format!("role:{role}"), Value::object([("group", name)]));
    Ok(Accepted::Applied)
}
