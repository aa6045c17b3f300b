//! Screens the visits that a new entry of the watch list or a new block has missed, because the mesh group did not have the visit or could
//! not reach its building, or because only the address is that of a blocked visitor. The leader of each site group compares its open visits
//! with everything that it has not compared yet.

use super::screening::BlockedVisitor;
use super::watch_list::is_match;
use spalla_broker::blocking;
use spalla_consensus::{GroupRef, Mesh};
use spalla_engine::command::VisitCommand;
use spalla_engine::state::journey::{Journey, StepKind, VisitAction};
use spalla_engine::state::visit::Visitor;
use spalla_engine::state::watch_list::WatchEntry;
use spalla_engine::visits::namesakes;
use spalla_engine::{Command, State};
use spalla_shared::id::{Actor, GroupId, InstanceId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Weak};
use std::time::Duration;

/// Between two comparisons. Each waits this long, so that the mesh group's own request usually arrives first.
const INTERVAL: Duration = Duration::from_secs(2);

/// A reason to ask security about a visitor.
struct Cause {
    /// As `visit.screen` names it.
    entry: Arc<str>,
    by: Actor,
    at: Timestamp,
    wanted: Wanted,
}

enum Wanted {
    Listed(WatchEntry),
    Blocked(BlockedVisitor),
}

/// A visit whose flow has started.
struct Candidate {
    id: InstanceId,
    visitor: Visitor,
    journey: Journey,
    /// The entries about which security is being asked.
    asked: Vec<Arc<str>>,
}

/// The ids of entries and blocks.
type Compared = BTreeSet<Arc<str>>;

/// Runs until dropped; spawn it once.
pub async fn screen_missed_visits(mesh: Weak<Mesh>, mesh_group: GroupRef) {
    let mut compared: BTreeMap<GroupId, Compared> = BTreeMap::new();
    while let Some(mut groups) = mesh.upgrade().map(|mesh| mesh.groups()) {
        groups.retain(|group| group.id().site().is_some() && group.is_loaded() && group.current_leadership().is_self);
        compared.retain(|id, _| groups.iter().any(|group| group.id() == id));
        let with_causes = |group: GroupRef| {
            let causes = new_causes(&mesh_group.state().read(), compared.entry(group.id().clone()).or_default());
            (!causes.is_empty()).then_some((group, causes))
        };
        let due: Vec<(GroupRef, Vec<Cause>)> = groups.into_iter().filter_map(with_causes).collect();
        tokio::time::sleep(INTERVAL).await;
        for (group, causes) in due {
            if let Err(error) = screen(&group, causes).await {
                tracing::warn!(group = %group.id(), error, "cannot compare the open visits with the watch list; it will be retried");
                compared.remove(group.id());
            }
        }
    }
}

fn new_causes(mesh: &State, compared: &mut Compared) -> Vec<Cause> {
    let mut causes = Vec::new();
    for (id, entry) in mesh.watch_entries().filter(|(id, _)| compared.insert(Arc::clone(id))) {
        causes.push(Cause { entry: id.clone(), by: entry.by.clone(), at: entry.added_at, wanted: Wanted::Listed(entry.clone()) });
    }
    for block in mesh.all_blocks() {
        // A block can arrive before the visit that tells whom it means.
        if !compared.contains(&block.id)
            && let Some(wanted) = BlockedVisitor::of(mesh, block).map(Wanted::Blocked)
        {
            compared.insert(block.id.clone());
            causes.push(Cause { entry: namesakes::entry(block), by: block.by.clone(), at: mesh.time_of_day_at(block.at), wanted });
        }
    }
    if compared.len() > mesh.watch_entries().len() + mesh.all_blocks().len() {
        compared.retain(|id| mesh.watch_entry(id).is_some() || mesh.block(id).is_some());
    }
    causes
}

async fn screen(group: &GroupRef, causes: Vec<Cause>) -> Result<(), String> {
    let candidates = candidates(&group.state().read());
    // After a start, each visit is compared with the whole list.
    let missed = blocking::spawn(move || -> Vec<(InstanceId, Actor)> {
        let first_missed =
            |visit: Candidate| causes.iter().find(|cause| cause.has_missed(&visit)).map(|cause| (visit.id, cause.by.clone()));
        candidates.into_iter().filter_map(first_missed).collect()
    });
    for (visit, by) in missed.await.map_err(|error| error.to_string())? {
        let command = VisitCommand::Act { visits: vec![visit], action: VisitAction::ScreenAgain, by };
        // Rejected if the visit has ended meanwhile.
        drop(group.propose(Command::Visit(Box::new(command))).await.map_err(|error| error.to_string())?);
    }
    Ok(())
}

fn candidates(site: &State) -> Vec<Candidate> {
    let mut asked: BTreeMap<&InstanceId, Vec<Arc<str>>> = BTreeMap::new();
    for item in site.open_work_items() {
        if let Some((instance, entries)) = item.owner.instance().zip(item.data.get("watchList").and_then(Value::as_array)) {
            asked.entry(instance).or_default().extend(entries.iter().filter_map(Value::as_str).map(Arc::from));
        }
    }
    let started = site.open_journeys().filter_map(|(id, visit, journey)| {
        let asked = asked.remove(journey.instance.as_ref()?).unwrap_or_default();
        Some(Candidate { id: id.clone(), visitor: visit.visitor.clone(), journey: journey.clone(), asked })
    });
    started.collect()
}

impl Cause {
    fn has_missed(&self, Candidate { visitor, journey, asked, .. }: &Candidate) -> bool {
        let is_hit = match &self.wanted {
            Wanted::Listed(entry) => is_match(entry, visitor),
            Wanted::Blocked(blocked) => blocked.resembles(visitor, journey),
        };
        let mut steps = journey.steps.iter();
        is_hit
            && !journey.cleared.contains(&self.entry)
            && !asked.contains(&self.entry)
            && !steps
                .any(|step| step.kind == StepKind::Stopped || step.kind == StepKind::Listed && step.by == self.by && step.at >= self.at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use spalla_engine::state::block::{Block, BlockTarget};
    use spalla_engine::state::visit::Visit;

    #[test]
    fn a_block_that_arrives_before_its_visit_is_compared_once_that_is_there() {
        let (mut mesh, mut compared, at) = (State::new(GroupId::mesh()), Compared::new(), Timestamp(0));
        let target = BlockTarget::person("visitor-1");
        let block = Block { id: "1".into(), target, reason: "theft".into(), by: Actor::system(), at, site: "hq".into() };
        mesh.blocks =
            serde_json::from_value(json!({ "active": { "1": block }, "by_target": [], "lifted": {}, "changed_index": 1 })).unwrap();
        assert!(new_causes(&mesh, &mut compared).is_empty());

        let journey = Some(Box::new(Journey { visitor_id: "visitor-1".into(), ..Journey::default() }));
        mesh.visits.insert("visit".into(), Visit { journey, ..Visit::new(at) });
        mesh.rebuild_plans(spalla_shared::semantics::VERSION).unwrap();
        assert_eq!([(); 2].map(|()| new_causes(&mesh, &mut compared).len()), [1, 0]);
    }
}
