//! What security has to decide before a visitor gets a pass: hits on the watch list, blocks, and visits whose kind keeps the visitor out.

use super::watch_list::matching_entries;
use spalla_consensus::GroupRef;
use spalla_engine::State;
use spalla_engine::state::block::{Block, BlockTarget};
use spalla_engine::state::journey::Journey;
use spalla_engine::state::visit::{Visit, Visitor};
use spalla_engine::visits::hours::Hours;
use spalla_engine::visits::{conditions, namesakes};
use spalla_shared::id::PersonId;
use spalla_shared::names::Screened;
use spalla_shared::time::Timestamp;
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
    entries.extend(kept_out_namesakes(&group.state().read(), visit, journey, group.time_of_day().now));
    entries.retain(|entry| !journey.cleared.contains(entry));
    entries.extend(is_blocked.then(|| BLOCKED.into()));
    entries
}

/// Whoever is kept out by the kind of their visit can register once more, as an ordinary visitor or for another bed.
fn kept_out_namesakes(building: &State, visit: &Visit, journey: &Journey, now: Timestamp) -> Vec<Arc<str>> {
    let name = Screened::new(&visit.visitor.name);
    let has_address =
        |other: &Visitor| other.email.as_deref().zip(visit.visitor.email.as_deref()).is_some_and(|(a, b)| a.eq_ignore_ascii_case(b));
    let is_kept_out = |other: &Visit, of_other: &Journey| {
        visit.state.is_present()
            && of_other.visit_kind.is_some()
            && of_other.instance != journey.instance
            && (Screened::new(&other.visitor.name).has_words_of(&name) || has_address(&other.visitor))
            && Hours::of(building, other).is_on_day_of(now)
            && conditions::current_obstacle(building, other, now).is_some()
    };
    building
        .open_journeys()
        .filter(|(_, other, of_other)| is_kept_out(other, of_other))
        .map(|(id, ..)| format!("kept-out:{id}").into())
        .collect()
}

fn resembling_blocks(state: &State, visitor: &Visitor, journey: &Journey) -> Vec<Arc<str>> {
    let resembles = |block: &&Block| BlockedVisitor::of(state, block).is_some_and(|blocked| blocked.resembles(visitor, journey));
    state.all_blocks().filter(resembles).map(namesakes::entry).collect()
}

/// What is known of somebody who is blocked: from their visits, or as a declared person.
pub(super) struct BlockedVisitor {
    id: PersonId,
    names: BTreeSet<Arc<str>>,
    /// In lower case.
    emails: BTreeSet<String>,
}

impl BlockedVisitor {
    pub fn of(state: &State, block: &Block) -> Option<Self> {
        let BlockTarget::Person(id) = &block.target else { return None };
        let mut blocked = Self { id: id.clone(), names: BTreeSet::new(), emails: BTreeSet::new() };
        blocked.names.extend(state.person(id).map(|person| person.name.clone()).filter(|name| !name.is_empty()));
        for visit in state.kept_journeys(id, |_, journey| journey.visitor_id == *id) {
            blocked.names.insert(visit.visitor.name.clone());
            blocked.emails.extend(visit.visitor.email.as_deref().map(str::to_lowercase));
        }
        (!blocked.names.is_empty()).then_some(blocked)
    }

    /// Whether another visitor may be the same person. Anybody can leave out their address, misspell their name or name another host, and
    /// a visit keeps the visitor id that it was entered with.
    pub fn resembles(&self, visitor: &Visitor, journey: &Journey) -> bool {
        let has_address = || visitor.email.as_ref().is_some_and(|email| self.emails.contains(&email.to_lowercase()));
        let has_name = || self.names.iter().any(|name| Screened::new(name).has_words_of(&Screened::new(&visitor.name)));
        journey.visitor_id != self.id && (has_name() || has_address())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_engine::declare::validation;
    use spalla_engine::flow_test::World;
    use spalla_shared::id::Actor;

    #[test]
    fn a_visitor_with_the_name_of_a_blocked_employee_resembles_them() {
        let mut world = World::new(Timestamp(0));
        let people = spalla_shared::resource::read("{ kind: person, id: e17, name: Sam Okafor }").unwrap();
        world.apply(validation::deploy(&world.state, people, Actor::system()).unwrap()).reply.unwrap();
        let target = BlockTarget::person("e17");
        let block = Block { id: "1".into(), target, reason: "theft".into(), by: Actor::system(), at: Timestamp(0), site: "hq".into() };
        let blocked = BlockedVisitor::of(&world.state, &block).unwrap();
        let resembles = |name: &str| blocked.resembles(&Visitor { name: name.into(), ..Visitor::default() }, &Journey::default());
        assert_eq!(["OKAFOR, Sam", "Kim Lee"].map(resembles), [true, false]);
    }
}
