//! Blocks in one group. `mesh::sharing` tests how the blocks of several groups converge.

use super::*;
use crate::command::Command;
use crate::tests::harness::Harness;
use spalla_shared::id::NodeId;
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
