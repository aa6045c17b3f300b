//! Changes of the watch list. Gateways compare visitors with it, outside of `apply`: builds may differ in what they take for a similar name.

use crate::Rejection;
use crate::command::{Accepted, Reply, WatchListCommand};
use crate::core::context::ApplyContext;
use crate::state::changes::Topic;
use crate::state::watch_list::WatchEntry;
use spalla_shared::audit::AuditAction;
use spalla_shared::value::Value;

/// Each visitor is compared with every entry.
pub const ENTRIES_MAX: usize = 10_000;

/// Rejected with `invalid` in a site group, `limit` and `not-found`.
pub(crate) fn handle(context: &mut ApplyContext, command: &WatchListCommand) -> Reply {
    if context.state.group.site().is_some() {
        return Err(Rejection::new("invalid", "the watch list is managed by the mesh group, not by a site group"));
    }
    let added_at = context.time_of_day();
    let list = &mut context.state.watch_list;
    // The audit trail has no names: more people can read it than the list.
    match command {
        WatchListCommand::Add { id, .. } if list.contains_key(id) => return Ok(Accepted::Duplicate),
        WatchListCommand::Add { .. } if list.len() >= ENTRIES_MAX => {
            return Err(Rejection::new("limit", format!("the watch list has {ENTRIES_MAX} entries, the maximum; remove some first")));
        }
        WatchListCommand::Add { id, entry } => {
            list.insert(id.clone(), WatchEntry { added_at, ..entry.clone() });
            context.audit(entry.by.clone(), AuditAction::WatchListAdded, id, Value::empty_object());
        }
        WatchListCommand::Remove { id, by } => {
            list.remove(id).ok_or_else(|| Rejection::new("not-found", format!("the watch list has no entry `{id}`")))?;
            context.audit(by.clone(), AuditAction::WatchListRemoved, id, Value::empty_object());
        }
    }
    context.changed(Topic::Visits);
    Ok(Accepted::Applied)
}
