//! Asks security about the other visitors with the name of one who was just blocked. They can be the same person: a visit keeps the
//! visitor id that it was entered with, also if a misspelt name is corrected.

use crate::api::{App, propose_and_apply};
use spalla_consensus::GroupRef;
use spalla_engine::command::{BlockCommand, VisitCommand};
use spalla_engine::state::block::{Block, BlockTarget};
use spalla_engine::state::journey::VisitAction;
use spalla_engine::{Command, State};
use spalla_shared::id::InstanceId;
use std::collections::BTreeSet;
use std::sync::Arc;

/// `group` has the block, which stays in force if this fails.
pub(super) async fn screen(app: &App, group: &GroupRef, block: &Block) {
    let BlockTarget::Person(visitor) = &block.target else { return };
    let visits = app.visits().of_visitor(visitor).into_iter();
    let names: BTreeSet<Arc<str>> = visits.filter_map(|(_, visit)| Some(visit.journey?.name_key)).collect();
    let [mut in_mesh, here] = [&app.group, group].map(|group| open_visits(&group.state().read(), &names, visitor));
    if in_mesh.is_empty() && here.is_empty() {
        return;
    }
    // A building must find the block when it compares, and only the mesh group has the older visits.
    if app.group.freshness().stale
        || propose_and_apply(&app.group, Command::Block(BlockCommand::Add { block: block.clone() })).await.is_err()
    {
        in_mesh.clear();
    }
    for (visit, group) in here.iter().map(|id| (id, group)).chain(in_mesh.difference(&here).map(|id| (id, &app.group))) {
        let command = VisitCommand::Act { visits: vec![visit.clone()], action: VisitAction::ScreenAgain, by: block.by.clone() };
        if let Err(error) = group.propose(Command::Visit(Box::new(command))).await {
            tracing::warn!(%error, %visit, "security was not asked about a visitor with the name of a blocked one; check this visit");
        }
    }
}

/// Those whose flow has started, and has compared the visitor without the block.
fn open_visits(state: &State, names: &BTreeSet<Arc<str>>, blocked: &str) -> BTreeSet<InstanceId> {
    let others = names.iter().flat_map(|name| state.journeys_named(name)).filter(|(.., journey)| *journey.visitor_id != *blocked);
    others.filter(|(_, visit, journey)| !visit.state.has_ended() && journey.instance.is_some()).map(|(id, ..)| id.clone()).collect()
}
