//! What security has to decide before a visitor gets a pass: hits on the watch list, and blocks.

use super::watch_list::matching_entries;
use spalla_consensus::GroupRef;
use spalla_engine::State;
use spalla_engine::access::blocks;
use spalla_engine::access::visit::namesakes;
use spalla_engine::state::journey::Journey;
use spalla_engine::state::visit::Visit;
use std::collections::BTreeSet;
use std::sync::Arc;

/// The visitor of this visit is blocked. Only a lift ends that, so it is returned also after security has cleared it.
const BLOCKED: &str = "blocked";

/// The entries of `visit.screen`. `group`: that of the visit, which has visits and blocks that the mesh group may not have yet.
pub fn open_entries(mesh: &GroupRef, group: &GroupRef, visit: &Visit) -> Vec<Arc<str>> {
    let mut entries = matching_entries(&mesh.state().read(), &visit.visitor);
    let Some(journey) = visit.journey.as_deref() else { return entries };
    let groups = [mesh, group];
    let is_blocked = groups.iter().any(|group| blocks::find(&group.state().read(), Some(&journey.visitor_id), None).is_some());
    if !is_blocked {
        entries.extend(groups.iter().flat_map(|group| blocks_of_namesakes(&group.state().read(), journey)).collect::<BTreeSet<_>>());
    }
    entries.retain(|entry| !journey.cleared.contains(entry));
    entries.extend(is_blocked.then(|| BLOCKED.into()));
    entries
}

/// Anybody can leave out their address or name another host, and a visit keeps the visitor id that it was entered with.
fn blocks_of_namesakes(state: &State, journey: &Journey) -> Vec<Arc<str>> {
    let blocks = state.journeys_named(&journey.name_key).filter_map(|(.., other)| blocks::find(state, Some(&other.visitor_id), None));
    blocks.map(namesakes::entry).collect()
}
