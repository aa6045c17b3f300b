//! Notes which revocations the buildings have yet to confirm.

use crate::state::State;
use crate::state::block::Revoked;

/// Revocations whose confirmation is followed one by one. Beyond it, all earlier ones count as confirmed only together with the newest.
const UNCONFIRMED_MAX: usize = 100_000;

/// Makes the mesh group wait for each site to confirm that it has what the current entry revokes.
pub(crate) fn await_confirmation(state: &mut State, revoked: Revoked) {
    if !state.rules().sites_confirm_revocations() || state.group.site().is_some() {
        return;
    }
    let revocations = &mut state.revocations;
    if revocations.unconfirmed.len() >= UNCONFIRMED_MAX {
        revocations.unconfirmed.clear();
        revocations.forgotten_upto = revocations.newest;
    }
    revocations.unconfirmed.insert(revoked, state.applied);
    revocations.newest = state.applied;
}
