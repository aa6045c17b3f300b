//! A visitor is blocked while another visit has the same name.

use super::*;
use crate::command::BlockCommand;
use crate::doors::blocks;
use crate::state::block::{Block, BlockTarget};

fn invite_at(group: &mut Harness, site: &str, id: &str, name: &str) {
    let mut booking = Booking { site: Some(site.into()), ..booking(name, VisitKind::Invited, group.at, 2 * HOUR) };
    booking.visitor.email = Some(format!("{id}@example.com").into());
    apply(group, VisitCommand::Invite { id: id.into(), booking, repeats: Vec::new(), by: Actor::user("anna") }).unwrap();
}

fn add_block(group: &mut Harness, target: BlockTarget) {
    let block = Block { id: "b".into(), target, reason: "theft".into(), by: Actor::user("gus"), at: group.at, site: "hq".into() };
    group.apply(Command::Block(BlockCommand::Add { block })).reply.unwrap();
}

fn merge_blocks(groups: &mut GroupPair) {
    let merge = |from: &Harness, to: &mut Harness| {
        if let Some(command) = blocks::missing(&from.state.blocks, &to.state.blocks) {
            to.apply(Command::Block(command)).reply.unwrap();
        }
    };
    merge(&groups.site, &mut groups.mesh);
    merge(&groups.mesh, &mut groups.site);
}

fn screenings(group: &Harness, id: &str) -> usize {
    trail(group, id).iter().filter(|action| *action == "listed").count()
}

#[test]
fn a_namesake_is_compared_again_once_whichever_group_learns_what_first() {
    for case in 0..32 {
        let [same_site, blocks_at_site, mesh_knows_visit, merges_first, is_long] = [1, 2, 4, 8, 16].map(|bit| case & bit != 0);
        let mut groups = groups();
        invite_at(&mut groups.mesh, if same_site { "hq" } else { "plant" }, "thief", "Mia Lund");
        groups.relay();
        invite_at(&mut groups.site, "hq", "namesake", "Lund, Mia");
        invite_at(&mut groups.site, "hq", "other", "Ben Okafor");
        if mesh_knows_visit {
            groups.relay();
        }
        groups.advance(1_000);
        let (target, revision) =
            (BlockTarget::person(&visit(&groups.mesh, "thief").1.visitor_id), visit(&groups.site, "namesake").1.revision);
        add_block(if blocks_at_site { &mut groups.site } else { &mut groups.mesh }, target);
        assert_eq!(screenings(&groups.site, "namesake"), usize::from(same_site && blocks_at_site), "{case:05b}");
        groups.advance(if is_long { 60_000 } else { 100 });
        if !merges_first {
            groups.relay();
        }
        merge_blocks(&mut groups);
        groups.relay();
        for group in [&groups.site, &groups.mesh] {
            assert_eq!(["thief", "namesake", "other"].map(|id| screenings(group, id)), [0, 1, 0], "{case:05b}");
            assert_eq!(visit(group, "namesake").1.revision, revision + 1, "{case:05b}");
        }
    }
}

#[test]
fn a_namesake_after_the_block_is_compared_again_only_if_the_building_was_cut_off() {
    for (delay, expected) in [(100, 0), (60_000, 1)] {
        let mut groups = groups();
        invite_at(&mut groups.mesh, "plant", "thief", "Mia Lund");
        let target = BlockTarget::person(&visit(&groups.mesh, "thief").1.visitor_id);
        add_block(&mut groups.mesh, target);
        groups.advance(1_000);
        invite_at(&mut groups.site, "hq", "namesake", "Mia Lund");
        groups.advance(delay);
        groups.relay();
        assert_eq!(screenings(&groups.site, "namesake"), expected, "after {delay} ms");
    }
}
