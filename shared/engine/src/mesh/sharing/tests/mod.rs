//! One property for each way, through lost proposals, new gateways and restores.

mod saved_work;
mod world;

use super::table::{FIELDS, LANES, Owner, Side, Subject, Way};
use crate::State;
use crate::command::{BlockCommand, Command, VisitCommand};
use crate::core::context::ApplyContext;
use crate::core::relay::enqueue;
use crate::declare::{references, validation};
use crate::doors::modes::mesh_copy;
use crate::record::RecordBody;
use crate::state::block::{Block, BlockTarget, Revoked};
use crate::state::journey::{Terms, VisitKind};
use crate::state::relay::{FlowRequest, FlowSelector, LARGE_DELIVERY_LEN_MAX, RelayPayload};
use crate::state::visit::{Booking, Visitor};
use crate::tests::harness::Harness;
use rand::RngExt;
use spalla_shared::id::{Actor, GroupId};
use spalla_shared::resource::{self, ResourceKey, ResourceKind};
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;
use world::{Commit, SITES, World};

const SEEDS: u64 = 40;
const STEPS: u32 = 80;

#[test]
fn the_lanes_run_the_ways_of_the_fields_and_no_others() {
    let of_fields = || FIELDS.iter().flat_map(|row| row.ways.iter().map(|way| (row.owner, *way)));
    let transfers = || LANES.iter().copied().flatten();
    for (owner, way) in of_fields() {
        let sides: &[Side] = match (way, owner) {
            (Way::Merge | Way::Queue, _) => &[Side::Mesh, Side::Site],
            (Way::Copy(Subject::LostVisits), _) | (Way::Copy(_), Owner::Mesh) => &[Side::Site],
            (Way::Copy(_), Owner::Site | Owner::Each) => &[Side::Mesh],
        };
        for side in sides {
            assert!(transfers().any(|transfer| transfer.way == way && transfer.to == *side), "no lane has {way:?} to {side:?}");
        }
    }
    for transfer in transfers() {
        assert!(of_fields().any(|(_, way)| way == transfer.way), "no field has {:?}", transfer.way);
    }
}

#[test]
fn a_copy_never_goes_back_and_becomes_equal_to_its_owner() {
    for seed in 0..SEEDS {
        let mut world = World::new(seed, check_copy);
        for step in 0..STEPS {
            change_copied_data(&mut world, step);
            world.disturb();
        }
        world.settle();
        let mesh = &world.mesh.harness.state;
        for site in &world.sites {
            let copy = &site.group.harness.state;
            assert!(copy.people.values().eq(mesh.people.values()), "seed {seed}");
            assert!(copy.flows.keys().all(|key| mesh.flows.contains_key(key)) && copy.flows.len() == 4, "seed {seed}");
            assert_eq!(mesh.site_lockdowns.get(&site.id).cloned().unwrap_or_default(), mesh_copy::lockdowns(copy), "seed {seed}");
            let visits = mesh.visits.iter().filter(|(_, visit)| visit.site.as_ref() == Some(&site.id));
            for (id, _) in visits {
                assert!(copy.visits.get(id).is_some(), "seed {seed}: {} lacks the visit {id}", site.id);
            }
            assert!(copy.mesh_mirror.as_ref().is_some_and(|mirror| mirror.has_lease(copy.clock)), "seed {seed}");
            assert!(!mesh.revocations.awaits_report(&site.id), "seed {seed}");
            let empty = State::new(copy.group.clone());
            for row in FIELDS.iter().filter(|row| row.owner == Owner::Mesh && row.ways.is_empty()) {
                assert_eq!((row.print)(copy), (row.print)(&empty), "seed {seed}: {:?} stay in the mesh group", row.fields);
            }
        }
    }
}

/// The name of a person is the step that declared it, so a newer declaration has a higher one.
fn change_copied_data(world: &mut World, step: u32) {
    let person = format!("p{}", world.random.random_range(0..4));
    let site = &mut world.sites[world.random.random_range(0..SITES.len())];
    let mesh = &mut world.mesh.harness;
    match world.random.random_range(0..6) {
        0 | 1 => {
            let is_active = world.random.random_bool(0.7);
            let resources =
                resource::read(&format!("{{ kind: person, id: {person}, name: 'Step {step:03}', active: {is_active} }}")).unwrap();
            mesh.apply(validation::deploy(&mesh.state, resources, Actor::system()).unwrap());
        }
        2 => {
            if let Ok(command) = references::deletion(&mesh.state, &ResourceKey::new(ResourceKind::Person, person), Actor::system()) {
                mesh.apply(command);
            }
        }
        3 => {
            let flow = if world.random.random_bool(0.5) { "lock" } else { "unlock" };
            site.group.harness.try_start(flow, &format!(r#"{{"site":"{}"}}"#, site.id));
        }
        4 => {
            let booking = Booking {
                site: Some(site.id.clone()),
                flow: "test/receive".into(),
                kind: VisitKind::Invited,
                visitor: Visitor { name: format!("Visitor {step}").into(), ..Visitor::default() },
                terms: Terms { from: mesh.at, until: mesh.at.plus(8 * 3_600_000), ..Terms::default() },
                ..Booking::default()
            };
            let invite = VisitCommand::Invite { id: format!("v{step}").as_str().into(), booking, repeats: Vec::new(), by: Actor::system() };
            mesh.apply(Command::Visit(Box::new(invite))).reply.unwrap();
        }
        _ => {}
    }
}

fn check_copy(commit: &Commit) {
    let Commit { seed, before, after, mesh, .. } = commit;
    if commit.way == Way::Copy(Subject::Declarations) {
        // An outdated replica may hold a change back. Only a restore of the mesh group may undo one.
        for known in before.people.values().filter(|known| mesh.people.get(&known.id) == Some(known)) {
            assert_eq!(after.people.get(&known.id), Some(known), "seed {seed}: the copy went back");
        }
    }
    if commit.way == Way::Copy(Subject::Lease) {
        assert!(after.people.values().eq(mesh.people.values()), "seed {seed}: the lease of an outdated copy was renewed");
    }
}

#[test]
fn merges_in_any_order_give_every_group_the_blocks_that_no_one_has_lifted() {
    for seed in 0..SEEDS {
        let mut world = World::new(seed, check_merge);
        for step in 0..STEPS {
            let choice = world.random.random_range(0..100);
            let group = world.random_group();
            let known: Vec<Arc<str>> = group.state.blocks.iter().map(|block| block.id.clone()).collect();
            let command = if choice < 60 || known.is_empty() {
                let id = step.to_string().into();
                let target = BlockTarget::person("anna");
                BlockCommand::Add {
                    block: Block { id, target, reason: "test".into(), by: Actor::system(), at: group.at, site: "hq".into() },
                }
            } else {
                BlockCommand::Lift { id: known[choice % known.len()].clone(), by: Actor::system() }
            };
            group.apply(Command::Block(command)).reply.unwrap();
            world.disturb();
        }
        // A restore loses what no other group has received, so the expectation comes from what is left.
        let active = |state: &State| state.blocks.iter().map(|block| block.id.clone()).collect::<BTreeSet<_>>();
        let mut expected: BTreeSet<Arc<str>> = world.states().flat_map(active).collect();
        expected.retain(|id| !world.states().any(|state| state.blocks.lifted.contains_key(id)));
        world.settle();
        for state in world.states() {
            assert_eq!(active(state), expected, "seed {seed}, {}", state.group);
        }
    }
}

fn check_merge(commit: &Commit) {
    let Commit { seed, before, after, replica, site, .. } = commit;
    for id in before.blocks.lifted.keys() {
        assert!(after.blocks.get(id).is_none(), "seed {seed}: the lifted block {id} has returned");
    }
    if commit.way == Way::Copy(Subject::Declarations) {
        assert!(replica.blocks.iter().all(|block| site.blocks.knows(&block.id)), "seed {seed}: people have arrived before their blocks");
    }
    if commit.way == Way::Copy(Subject::Confirmation) {
        let site_id = site.group.site().unwrap();
        for block in after.blocks.iter() {
            let revoked = Revoked::Block(block.id.clone());
            let is_confirmed = |mesh: &State| mesh.revocations.is_confirmed(&revoked, &site_id);
            let is_new = is_confirmed(after) && !is_confirmed(before);
            assert!(!is_new || site.blocks.knows(&block.id), "seed {seed}: {site_id} has confirmed a block that it lacks");
        }
    }
}

#[test]
fn a_queue_delivers_once_and_in_order_and_loses_only_what_a_restore_has_lost() {
    for seed in 0..SEEDS {
        let mut world = World::new(seed, |_| ());
        let mut number = 0;
        // The requests since the last restore, each with its target.
        let mut expected: Vec<(GroupId, i64)> = Vec::new();
        for step in 0..STEPS {
            let site = &mut world.sites[world.random.random_range(0..SITES.len())].group.harness;
            let mesh = &mut world.mesh.harness;
            let (from, to) = if world.random.random_bool(0.5) { (site, &mesh.state) } else { (mesh, &site.state) };
            // Some backlogs need several deliveries.
            let count = if seed % 8 == 0 && step % 30 == 19 { 2 * LARGE_DELIVERY_LEN_MAX + 1 } else { 2 };
            for _ in 0..count {
                number += 1;
                request_start(from, &to.group, number);
                expected.push((to.group.clone(), number));
            }
            let restores = world.restores;
            world.disturb();
            if world.restores > restores {
                expected.clear();
            }
            world.harnesses().for_each(|group| check_order(group, seed));
        }
        world.settle();
        for group in world.harnesses() {
            check_order(group, seed);
            let started: BTreeSet<i64> = started_flows(group).map(|(_, number)| number).collect();
            for (_, number) in expected.iter().filter(|(to, _)| *to == group.state.group) {
                assert!(started.contains(number), "seed {seed}: {} has not received request {number}", group.state.group);
            }
            assert!(group.state.relay.outboxes.values().all(|outbox| outbox.pending_len() == 0), "seed {seed}");
        }
    }
}

/// Unlike an event, a request to start a flow has no id by which a repetition could be recognised.
fn request_start(from: &mut Harness, to: &GroupId, number: i64) {
    let name = if to.site().is_some() { "note-at-site" } else { "note" };
    let request = FlowRequest {
        flow: FlowSelector { namespace: "test".into(), name: name.into(), version: None },
        input: Value::object([("from", Value::from(from.state.group.as_str())), ("number", Value::Int(number))]),
        by: Actor::system(),
        parent: None,
        depth: 0,
        lineage: Default::default(),
        policy_history: None,
    };
    from.state.applied += 1;
    let index = from.state.applied;
    assert!(enqueue(&mut ApplyContext::new(&mut from.state, index, from.at), to, RelayPayload::StartFlow(request)));
}

/// The sender and the number of each request that has started its flow.
fn started_flows(group: &Harness) -> impl Iterator<Item = (&str, i64)> {
    group.records.iter().filter_map(|record| match record {
        RecordBody::InstanceEnded { output, .. } => Some((output.get("from")?.as_str()?, output.get("number")?.as_i64()?)),
        _ => None,
    })
}

fn check_order(group: &Harness, seed: u64) {
    let mut newest = std::collections::BTreeMap::new();
    for (from, number) in started_flows(group) {
        let previous = newest.insert(from, number);
        assert!(previous < Some(number), "seed {seed}: {} has received request {number} after {previous:?}", group.state.group);
    }
}
