//! Newer versions of the library that an operator has decided not to use.

use crate::Rejection;
use crate::command::{Accepted, Reply};
use crate::core::context::ApplyContext;
use spalla_shared::audit::AuditAction;
use spalla_shared::id::Actor;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Several times as many as the library has items.
const DECLINED_MAX: usize = 1_000;

/// Handles `Command::DeclineVersion`. Rejected with `limit`.
pub(crate) fn handle(context: &mut ApplyContext, name: &Arc<str>, version: &Arc<str>, by: &Actor) -> Reply {
    let declined = &mut context.state.declined_versions;
    if declined.len() >= DECLINED_MAX && !declined.contains_key(name) {
        return Err(Rejection::new("limit", format!("versions of {DECLINED_MAX} items of the library are declined, the maximum")));
    }
    if declined.insert(name.clone(), version.clone()).as_ref() == Some(version) {
        return Ok(Accepted::Duplicate);
    }
    let data = Value::object([("version", Value::String(version.clone()))]);
    context.audit(by.clone(), AuditAction::ResourceVersionDeclined, &**name, data);
    Ok(Accepted::Applied)
}
