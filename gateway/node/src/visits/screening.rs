//! What security has to decide before a visitor gets a pass: hits on the watch list, and blocks.

use super::watch_list::matching_entries;
use spalla_consensus::GroupRef;
use spalla_engine::State;
use spalla_engine::state::block::{Block, BlockTarget};
use spalla_engine::state::journey::Journey;
use spalla_engine::state::visit::{Visit, Visitor};
use spalla_engine::visits::{conditions, namesakes};
use spalla_shared::id::PersonId;
use std::collections::BTreeSet;
use std::sync::Arc;

/// The visitor of this visit is blocked. Only a lift ends that, so it is returned also after security has cleared it.
const BLOCKED: &str = "blocked";

/// The entries of `visit.screen`. `group`: that of the visit, which has visits and blocks that the mesh group may not have yet.
pub fn open_entries(mesh: &GroupRef, group: &GroupRef, visit: &Visit) -> Vec<Arc<str>> {
    let mut entries = matching_entries(&mesh.state().read(), &visit.visitor);
    let Some(journey) = visit.journey.as_deref() else { return entries };
    let groups = [mesh, group];
    let is_blocked = groups.iter().any(|group| conditions::block(&group.state().read(), visit).is_some());
    if !is_blocked {
        let blocks = groups.iter().flat_map(|group| resembling_blocks(&group.state().read(), &visit.visitor, journey));
        entries.extend(blocks.collect::<BTreeSet<_>>());
    }
    entries.retain(|entry| !journey.cleared.contains(entry));
    entries.extend(is_blocked.then(|| BLOCKED.into()));
    entries
}

fn resembling_blocks(state: &State, visitor: &Visitor, journey: &Journey) -> Vec<Arc<str>> {
    let resembles = |block: &&Block| BlockedVisitor::of(state, block).is_some_and(|blocked| blocked.resembles(visitor, journey));
    state.all_blocks().filter(resembles).map(namesakes::entry).collect()
}

/// What the visits of a blocked visitor say about them.
pub(super) struct BlockedVisitor {
    id: PersonId,
    name_keys: BTreeSet<Arc<str>>,
    /// In lower case.
    emails: BTreeSet<String>,
}

impl BlockedVisitor {
    pub fn of(state: &State, block: &Block) -> Option<Self> {
        let BlockTarget::Person(id) = &block.target else { return None };
        let mut blocked = Self { id: id.clone(), name_keys: BTreeSet::new(), emails: BTreeSet::new() };
        for visit in state.kept_journeys(id, |_, journey| journey.visitor_id == *id) {
            blocked.name_keys.extend(visit.journey.as_ref().map(|journey| journey.name_key.clone()));
            blocked.emails.extend(visit.visitor.email.as_deref().map(str::to_lowercase));
        }
        (!blocked.name_keys.is_empty()).then_some(blocked)
    }

    /// Whether another visitor may be the same person. Anybody can leave out their address, misspell their name or name another host, and
    /// a visit keeps the visitor id that it was entered with.
    pub fn resembles(&self, visitor: &Visitor, journey: &Journey) -> bool {
        let has_address = || visitor.email.as_ref().is_some_and(|email| self.emails.contains(&email.to_lowercase()));
        journey.visitor_id != self.id && (self.name_keys.contains(&journey.name_key) || has_address())
    }
}
