//! Applies a deploy: declares resources, all or none.
//!
//! Nothing here judges content. The gateway that proposes a deploy compiles and checks everything ([`crate::declare::validation`]), because
//! two builds may check differently and replicas must agree. `apply` rejects a deploy only by numbers and names: the semantics
//! version that it needs, the state that it was checked against, and keys that are taken.

use super::kinds::deployable;
use crate::Rejection;
use crate::command::{Accepted, Checked, Reply};
use crate::core::context::ApplyContext;
use crate::core::{difference, semantics};
use crate::state::State;
use spalla_shared::audit::AuditAction;
use spalla_shared::id::Actor;
use spalla_shared::resource::{Resource, ResourceKey};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Resources in one deploy. One log entry declares them all, and its group applies no other meanwhile.
pub const RESOURCES_MAX: usize = 100_000;
/// Resources that one log entry carries, and that its reply names. A larger deploy is [staged](super::staged).
pub const ENTRY_RESOURCES_MAX: usize = 1_000;

/// Rejected as a whole with `unsupported`, `stale` (check the resources again and propose anew) or `conflict`. Returns the titles of the
/// resources that changed, the first [`ENTRY_RESOURCES_MAX`].
pub fn deploy(context: &mut ApplyContext, resources: &[Resource], checked: Checked, by: &Actor) -> Reply {
    semantics::require(context.state, checked.semantics)?;
    let declared_index = context.state.declared_index;
    if checked.declared_index != declared_index {
        let message = format!("other resources were declared at log entry {declared_index}, after these were checked; try again");
        return Err(Rejection::new(STALE, message));
    }
    declare_all(context, resources, by)
}

/// Code of the rejection of a deploy that was checked against an older state.
pub const STALE: &str = "stale";

/// Declares resources that the mesh group accepted before, or that [`deploy`] admitted. Rejected with `conflict` and `limit`.
pub(crate) fn declare_all(context: &mut ApplyContext, resources: &[Resource], by: &Actor) -> Reply {
    if !context.state.rules().allows_large_deploys() {
        check_len(resources.len(), ENTRY_RESOURCES_MAX)?;
    }
    check_conflicts(context.state, resources)?;
    let mut changed = Vec::new();
    for resource in resources {
        let (kind, name) = resource.kind_and_name();
        let key = resource.kind().filter(|_| difference::is_recorded(context.state)).map(|kind| ResourceKey::new(kind, name.as_str()));
        let before = key.as_ref().and_then(|key| context.state.declared(key));
        if deployable(resource).declare(context, by) {
            let mut data = deployable(resource).audit_detail();
            if let Some(key) = &key {
                data = difference::added_to(&data, before.as_ref(), context.state.declared(key).as_ref());
            }
            context.audit_resource(by.clone(), AuditAction::ResourceDeployed, (kind, &name), data);
            changed.push(Arc::from(format!("{kind} {name}")));
            match resource {
                Resource::Person(_) => context.state.declared_index = context.index,
                Resource::Badge(_) => context.badges_changed(),
                _ => context.configuration_changed(),
            }
        }
    }
    if !changed.is_empty() {
        crate::emergencies::lost_modes::end_at_known_doors(context.state);
        crate::emergencies::orders::resources_changed(context);
    }
    changed.truncate(ENTRY_RESOURCES_MAX);
    Ok(Accepted::Deployed { changed })
}

pub(super) fn check_len(len: usize, len_max: usize) -> Result<(), Rejection> {
    if len > len_max {
        return Err(Rejection::new("limit", format!("a deploy of {len} resources is too large: at most {len_max}; split it")));
    }
    Ok(())
}

/// Names and hashes that exclude a resource while the state is as it is. Reads no content that a build could judge differently.
pub(crate) fn check_conflicts(state: &State, resources: &[Resource]) -> Result<(), Rejection> {
    check_len(resources.len(), RESOURCES_MAX)?;
    let mut titles = BTreeSet::new();
    for resource in resources {
        let (kind, name) = resource.kind_and_name();
        if let Some(reason) = deployable(resource).conflict(state) {
            return Err(Rejection::new("conflict", format!("{kind} {name}: {reason}")).about((kind, name)));
        }
        if !titles.insert((kind, name.clone())) {
            return Err(Rejection::new("conflict", format!("{kind} {name} is declared twice in one deploy; remove one of them")));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests;
