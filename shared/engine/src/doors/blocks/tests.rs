//! Blocks of several groups converge, whatever the order of changes and merges.

use super::*;
use crate::command::Command;
use crate::tests::harness::Harness;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use spalla_shared::id::{GroupId, NodeId};
use spalla_shared::semantics::DOORS;
use spalla_shared::time::Timestamp;

fn block(id: &str, person: &str) -> Block {
    Block {
        id: id.into(),
        target: BlockTarget::person(person),
        reason: "test".into(),
        by: Actor::user("gus"),
        at: Timestamp(0),
        site: "hq".into(),
    }
}

fn apply(group: &mut Harness, command: BlockCommand) -> Result<Accepted, Arc<str>> {
    group.apply(Command::Block(command)).reply.map_err(|rejection| rejection.code)
}

fn merge(groups: &mut [Harness], from: usize, to: usize) {
    while let Some(command) = missing(&groups[from].state.blocks, &groups[to].state.blocks) {
        apply(&mut groups[to], command).unwrap();
    }
}

#[test]
fn a_block_ends_everywhere_if_and_only_if_somebody_has_lifted_it() {
    for seed in 0..20 {
        let mut random = StdRng::seed_from_u64(seed);
        let ids = [GroupId::mesh(), GroupId::of_site(&"hq".into()), GroupId::of_site(&"plant".into())];
        let mut groups = ids.map(|id| Harness { check_replica: seed == 0, ..Harness::of(State::new(id), &[]) });
        let mut expected = BTreeSet::new();
        for step in 0..60 {
            let (at, site) = (random.random_range(0..3), random.random_range(1..3));
            let known: Vec<Arc<str>> = groups[at].state.blocks.iter().map(|block| block.id.clone()).collect();
            match random.random_range(0..4) {
                0 => {
                    let block = block(&step.to_string(), ["anna", "ben"][random.random_range(0..2)]);
                    expected.insert(block.id.clone());
                    apply(&mut groups[at], BlockCommand::Add { block }).unwrap();
                }
                1 if !known.is_empty() => {
                    let id = known[random.random_range(0..known.len())].clone();
                    expected.remove(&id);
                    apply(&mut groups[at], BlockCommand::Lift { id, by: Actor::system() }).unwrap();
                }
                2 => merge(&mut groups, 0, site),
                _ => merge(&mut groups, site, 0),
            }
        }
        for (from, to) in [(1, 0), (2, 0), (0, 1), (0, 2)].repeat(2) {
            merge(&mut groups, from, to);
        }
        for group in &groups {
            assert_eq!(group.state.blocks.iter().map(|block| block.id.clone()).collect::<BTreeSet<_>>(), expected, "seed {seed}");
        }
    }
}

#[test]
fn bad_blocks_are_rejected_and_a_repeated_one_does_not_undo_its_lift() {
    let mut mesh = Harness::new(&[]);
    let add = |block| BlockCommand::Add { block };
    assert_eq!(apply(&mut mesh, add(Block { reason: "".into(), ..block("1", "anna") })), Err("invalid".into()));
    let lift = BlockCommand::Lift { id: "1".into(), by: Actor::system() };
    assert_eq!(apply(&mut mesh, lift.clone()), Err("not-found".into()));
    apply(&mut mesh, add(block("1", "anna"))).unwrap();
    assert!(find(&mesh.state, Some("user:anna"), None).is_some() && find(&mesh.state, Some("ann"), Some("anna")).is_none());
    apply(&mut mesh, lift).unwrap();
    assert_eq!(apply(&mut mesh, add(block("1", "anna"))), Ok(Accepted::Duplicate));
    assert!(find(&mesh.state, Some("anna"), None).is_none());
    mesh.state.semantics = DOORS - 1;
    assert_eq!(apply(&mut mesh, add(block("2", "anna"))), Err("unsupported".into()));
}

#[test]
fn a_revocation_is_confirmed_only_by_sites_that_have_reported_since() {
    let mut mesh = Harness::new(&[]);
    let start = |mesh: &mut Harness, node, site: &str| {
        mesh.apply(Command::NodeUp { node: NodeId(node), site: site.into(), boot: 1, version: "1".into(), api: None }).reply.unwrap();
    };
    start(&mut mesh, 1, "hq");
    start(&mut mesh, 2, "plant");
    let before = mesh.state.applied;
    apply(&mut mesh, BlockCommand::Add { block: block("1", "anna") }).unwrap();
    let after = mesh.state.applied;
    let report = |mesh: &mut Harness, site: &str, upto| {
        apply(mesh, BlockCommand::Confirm { site: site.into(), upto }).unwrap();
        ["hq", "plant", "depot"].map(|site| mesh.state.revocations.is_confirmed(&Revoked::Block("1".into()), &site.into()))
    };
    assert_eq!(report(&mut mesh, "hq", after), [true, false, false]);
    assert_eq!(report(&mut mesh, "plant", before), [true, false, false]);
    assert_eq!(report(&mut mesh, "plant", after), [true, true, false]);
    assert!(mesh.state.revocations.unconfirmed.is_empty());
    start(&mut mesh, 3, "depot");
    assert_eq!(report(&mut mesh, "depot", before), [true, true, false], "a new site with an old replica");
}

#[test]
fn an_erased_person_stays_out_of_blocks_also_of_those_that_arrive_later() {
    let mut mesh = Harness::new(&[]);
    let named = |id: &str| Block { reason: "anna@example.com has threatened".into(), ..block(id, "anna@example.com") };
    apply(&mut mesh, BlockCommand::Add { block: named("1") }).unwrap();
    let erasure = Erasure::new("erased-1", "salt", mesh.at, "anna@example.com", []);
    mesh.apply(Command::Erase { erasure, by: Actor::system() }).reply.unwrap();
    apply(&mut mesh, BlockCommand::Merge { blocks: vec![named("2")], lifts: Vec::new() }).unwrap();
    assert!(!format!("{:?}", mesh.state.blocks).contains("anna"));
    assert_eq!(mesh.state.blocks.of(BlockTarget::person("erased-1")).count(), 2);

    // A site that is cut off blocks the person, and lets them lift a block, after the erasure.
    let at = mesh.at.plus(1_000);
    mesh.advance(60_000);
    let lifts = vec![("1".into(), Lift { by: Actor::user("anna@example.com"), at })];
    apply(&mut mesh, BlockCommand::Merge { blocks: vec![Block { at, ..named("3") }], lifts }).unwrap();
    assert!(!format!("{:?}", mesh.state.blocks).contains("anna"));
    // A site that is connected knows the erasure, and means whoever has the id next.
    let new = Block { at: mesh.at, ..named("4") };
    apply(&mut mesh, BlockCommand::Merge { blocks: vec![new], lifts: Vec::new() }).unwrap();
    assert!(find(&mesh.state, Some("anna@example.com"), None).is_some());
}
