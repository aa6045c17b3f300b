//! What only the gateway must know about earlier releases. The engine has its own questions, in `State::rules`.
//!
//! A gateway shares a mesh with the previous release only. From an older one, all gateways stop for the upgrade, and the groups keep their old
//! semantics until every member has started again or is removed. Meanwhile doors must open, access must end, emergencies must be handled, and
//! `spalla mesh remove` must work. A question is here only if one of these needs it: any other command that a group does not know yet is
//! refused when it is proposed.

use crate::declare::supported_semantics;
use spalla_engine::State;
use spalla_engine::core::semantics::require;
use spalla_shared::semantics::{DOORS, GOVERNANCE, MESH_SECRETS, SETTINGS, STAND_INS};

/// Whether `semantics` are older than those of the release before a build that supports `supported`. A release adds at most one version.
pub fn is_too_old(semantics: u32, supported: u32) -> bool {
    semantics.saturating_add(1) < supported
}

/// Whether a gateway that is too old could still apply the log of the mesh group.
pub(crate) fn may_have_old_gateway(mesh: &State) -> bool {
    require(mesh, supported_semantics::supported().saturating_sub(1)).is_err()
}

/// The mesh group records who stands in for a site. Before, a site group passed on its quorum without that.
pub(crate) fn records_stand_ins(mesh: &State) -> bool {
    require(mesh, STAND_INS).is_ok()
}

/// Gateways keep their keys and encrypted secrets in the log. Before, secrets were only files.
pub(crate) fn has_mesh_secrets(mesh: &State) -> bool {
    require(mesh, MESH_SECRETS).is_ok()
}

/// The group keeps work items about problems. Before, gateways mail them without one.
pub(crate) fn can_record_problems(group: &State) -> bool {
    require(group, spalla_shared::semantics::PROBLEMS).is_ok()
}

/// The group can run the flows of the library, which have settings.
pub(crate) fn can_run_ready_flows(mesh: &State) -> bool {
    require(mesh, SETTINGS).is_ok()
}

/// An API token has an owner, and can wait for an approval. Before, it was only added. A new mesh needs that until all its gateways have started.
pub(crate) fn tokens_have_owners(mesh: &State) -> bool {
    require(mesh, GOVERNANCE).is_ok()
}

/// The log records who gets a link to answer a question. Before, a message with a link was only sent.
pub(crate) fn records_links(group: &State) -> bool {
    require(group, GOVERNANCE).is_ok()
}

/// A roll call records its messages, their links, and who was not seen. Before, it had only marks.
pub(crate) fn roll_calls_have_reports(group: &State) -> bool {
    require(group, DOORS).is_ok()
}
