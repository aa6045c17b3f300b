//! Chooses the group for a command about visits: the building if it can be reached, else the mesh group, which passes it on.

use super::kinds;
use crate::api::{App, propose_to};
use spalla_api::access::visits::rows::VisitChanged;
use spalla_api::{ApiError, Data, ErrorCode};
use spalla_consensus::GroupRef;
use spalla_engine::command::VisitCommand;
use spalla_engine::state::journey::VisitAction;
use spalla_engine::state::visit::Visit;
use spalla_engine::{Accepted, Command};
use spalla_shared::id::{Actor, GroupId, InstanceId, SiteId};
use std::time::Duration;

/// How long a request waits for the building to confirm what the mesh group has committed. It then succeeds as unconfirmed.
const CONFIRMATION_WAIT: Duration = Duration::from_secs(2);

impl App {
    /// The mesh group; that of this gateway's site while the mesh cannot be reached.
    pub(in crate::api) fn reachable_group(&self) -> GroupRef {
        let own = self.local_group(&GroupId::of_site(&self.config.site)).ok();
        own.filter(|_| self.group.freshness().stale).unwrap_or_else(|| self.group.clone())
    }
}

/// For what only the building can do.
pub fn building(app: &App, site: Option<&SiteId>) -> Result<GroupRef, ApiError> {
    app.visits().building(site).cloned().ok_or_else(|| {
        let message = "this gateway has no contact with that building; check visitors in on the pages of the building's own gateway";
        ApiError::new(ErrorCode::Conflict, message)
    })
}

pub async fn invite(app: &App, site: &SiteId, command: VisitCommand) -> Result<Data<VisitChanged>, ApiError> {
    let group = if *site == app.config.site { app.reachable_group() } else { app.group.clone() };
    propose(app, &group, Some(site), None, command).await
}

/// Applies the action to visits of one building.
pub async fn act(app: &App, visits: &[(InstanceId, Visit)], action: VisitAction, by: Actor) -> Result<Data<VisitChanged>, ApiError> {
    let Some((id, visit)) = visits.first() else { return Err(ApiError::not_found("there is no such visit")) };
    if visit.journey.is_none() {
        let message = "the flow of this visit keeps it by itself, so this is not possible; `spalla library list` shows a newer flow";
        return Err(ApiError::new(ErrorCode::Conflict, message));
    }
    let site = visit.site.as_ref();
    let group = match action {
        VisitAction::CheckIn { .. } | VisitAction::UndoCheckIn | VisitAction::CheckId { .. } | VisitAction::CheckDocument(_) => {
            building(app, site)?
        }
        _ => app.visits().building(site).cloned().unwrap_or_else(|| app.group.clone()),
    };
    for (id, visit) in visits {
        adopt(&group, id, visit).await?;
    }
    let command = VisitCommand::Act { visits: visits.iter().map(|(id, _)| id.clone()).collect(), action, by };
    propose(app, &group, site, Some(id), command).await
}

/// Gives the building a visit that only this gateway's replica of the mesh group has so far.
pub async fn adopt(group: &GroupRef, id: &InstanceId, visit: &Visit) -> Result<(), ApiError> {
    if !visit.state.has_ended() && !group.state().read().has_visit(id) {
        if group.id().site().is_some() && !group.state().read().has_mirrored() {
            return Err(ApiError::new(ErrorCode::NoQuorum, "the building is still receiving its data; retry in a moment"));
        }
        propose_to(group, Command::Visit(Box::new(VisitCommand::Adopt { id: id.clone(), visit: visit.clone() }))).await?;
    }
    Ok(())
}

/// `id`: of the visit, unless the reply names it.
pub async fn propose(
    app: &App,
    group: &GroupRef,
    site: Option<&SiteId>,
    id: Option<&InstanceId>,
    command: VisitCommand,
) -> Result<Data<VisitChanged>, ApiError> {
    let subject = kinds::subject_of(app, &command);
    let proposed = propose_to(group, Command::Visit(Box::new(command))).await;
    let (receipt, accepted) = proposed.map_err(|error| kinds::explain(app, error, site, subject))?;
    let id = match (&accepted, id) {
        (Accepted::Visit { id }, _) | (_, Some(id)) => id.clone(),
        _ => return Err(ApiError::internal("the register did not name the visit")),
    };
    // The response is followed by a read of this gateway's replica.
    let mut applied = group.applied();
    let is_applied = || group.state().read().applied_index() >= receipt.index;
    let is_confirmed = || {
        let state = group.state().read();
        state.visit(&id).and_then(|visit| visit.journey.as_ref()).is_none_or(|journey| !journey.is_unconfirmed())
    };
    let waits = !app.visits().is_cut_off(site);
    drop(tokio::time::timeout(CONFIRMATION_WAIT, applied.wait_for(|_| is_applied() && (!waits || is_confirmed()))).await);
    let confirmed = is_applied() && is_confirmed();
    Ok(Data { data: VisitChanged { id: id.to_string(), index: receipt.index, duplicate: accepted == Accepted::Duplicate, confirmed } })
}
