//! Which work items an operator of the control plane may complete. The control plane chooses that name itself, so such an answer never stands
//! for a person of the mesh.

use crate::api::App;
use crate::api::sight::Sight;
use crate::auth::Principal;
use spalla_api::{ApiError, ErrorCode};
use spalla_consensus::GroupRef;
use spalla_shared::id::WorkItemId;

/// Requires a person, or an operator of the control plane and a work item that one holder of a role can complete.
pub(super) fn require_answerer(app: &App, principal: &Principal, id: &WorkItemId) -> Result<(), ApiError> {
    if !principal.is_remote() {
        return principal.require_person().map(drop);
    }
    let sight = Sight::of(app, principal);
    let refusal = |group: &GroupRef| {
        let state = group.state().read();
        state.open_work_item(id).map(|item| sight.remote_refusal(&state, item))
    };
    match app.local_groups().iter().find_map(refusal) {
        None => Err(ApiError::not_found(format!("there is no open work item {id}"))),
        Some(None) => Ok(()),
        Some(Some(why)) => {
            let message = format!("this work item {why}, so it cannot be completed from the control plane; log in at a gateway");
            Err(ApiError::new(ErrorCode::Forbidden, message))
        }
    }
}
