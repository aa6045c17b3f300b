//! The building continues from each earlier state of a visit.

use super::*;
use crate::command::{BlockCommand, OperatorAction};
use crate::state::block::{Block, BlockTarget};
use crate::visits::lost_visits;

type Stage = fn(&mut GroupPair) -> Reply;

const INVITE: Stage = |groups| invite(&mut groups.mesh, "v", "Vera");
const ARRIVE: Stage = |groups| act(&mut groups.site, "v", CHECK_IN);

fn start_incarnation(groups: &mut GroupPair, mut replica: State) {
    replica.applied = replica.start_incarnation(1, &groups.mesh.state);
    (groups.site.state, groups.site.check_replica) = (replica, false);
    groups.advance(60_000);
    groups.relay();
}

fn recover(groups: &mut GroupPair) {
    let command = lost_visits::command(&groups.mesh.state, &lost_visits::next_batch(&groups.site.state));
    apply(&mut groups.site, command).unwrap();
    groups.relay();
    assert!(groups.site.state.lost_visits.is_empty());
}

/// With the state of the site before each stage, and after the last.
fn run(stages: &[Stage]) -> (GroupPair, Vec<State>) {
    let mut groups = groups();
    let mut replicas = vec![groups.site.state.clone()];
    for stage in stages {
        groups.advance(1_000);
        stage(&mut groups).unwrap();
        groups.relay();
        replicas.push(groups.site.state.clone());
    }
    (groups, replicas)
}

fn valid_passes(site: &Harness) -> Vec<&str> {
    site.state.credentials.values().filter(|pass| pass.revoked_at.is_none()).map(|pass| pass.id.as_str()).collect()
}

#[test]
fn the_building_continues_every_visit_where_the_mesh_last_saw_it() {
    let postpone: Stage = |groups| {
        let from = groups.mesh.at.plus(7 * DAY);
        let reply = act(&mut groups.mesh, "v", VisitAction::Change(Terms { from, until: from.plus(HOUR), ..Terms::default() }));
        groups.relay();
        groups.advance(3 * DAY);
        reply
    };
    let journeys: [&[Stage]; 6] = [
        &[INVITE],
        &[INVITE, postpone],
        &[INVITE, ARRIVE],
        &[INVITE, |groups| act(&mut groups.mesh, "v", CANCEL)],
        &[INVITE, ARRIVE, |groups| act(&mut groups.site, "v", CHECK_OUT)],
        &[|groups| walk_in(&mut groups.site, "v", "Vera")],
    ];
    for (number, stages) in journeys.into_iter().enumerate() {
        for (known, has_request) in (0..=stages.len()).flat_map(|known| [(known, false), (known, true)]) {
            let ((mut groups, replicas), at) = (run(stages), format!("journey {number}, from stage {known}, {has_request}"));
            if has_request {
                groups.advance(1_000);
                act(&mut groups.mesh, "v", VisitAction::Note { kind: StepKind::MessageSent, subject: None, text: None }).unwrap();
            }
            let before = visit(&groups.mesh, "v").0.clone();
            start_incarnation(&mut groups, replicas[known].clone());
            recover(&mut groups);
            let (after, journey) = visit(&groups.mesh, "v");
            assert_eq!((after.state, after.from), (before.state, before.from), "{at}");
            assert_eq!(groups.site.state.instances.len(), usize::from(!after.state.has_ended()), "{at}");
            let pass = (after.state == VisitState::Inside).then(|| after.credential.as_deref().expect(&at));
            assert_eq!(valid_passes(&groups.site), Vec::from_iter(pass), "{at}");
            assert_eq!(journey.has_step(StepKind::PassLost), after.credential != before.credential, "{at}");
        }
    }
}

#[test]
fn a_blocked_pass_is_not_replaced() {
    for known in 0..2 {
        let (mut groups, replicas) = run(&[INVITE, ARRIVE]);
        let target = BlockTarget::Medium(visit(&groups.mesh, "v").0.credential.clone().unwrap());
        start_incarnation(&mut groups, replicas[known].clone());
        let block =
            Block { id: "b".into(), target, reason: "stolen".into(), by: Actor::user("gwen"), at: groups.site.at, site: "hq".into() };
        groups.site.apply(Command::Block(BlockCommand::Add { block })).reply.unwrap();
        recover(&mut groups);
        assert!(valid_passes(&groups.site).is_empty() && visit(&groups.mesh, "v").1.has_step(StepKind::PassDenied), "{known}");
    }
}

#[test]
fn a_revoked_pass_neither_returns_nor_is_replaced() {
    let cancel_flow: Stage = |groups| {
        let instance = visit(&groups.site, "v").1.instance.clone().unwrap();
        groups.site.operate(&instance, OperatorAction::Cancel { reason: "unwanted".into() }).reply
    };
    for known in 0..=3 {
        let (mut groups, replicas) = run(&[INVITE, ARRIVE, cancel_flow]);
        start_incarnation(&mut groups, replicas[known].clone());
        recover(&mut groups);
        assert_eq!((valid_passes(&groups.site), visit(&groups.mesh, "v").0.state), (Vec::new(), VisitState::Inside), "{known}");
    }
}

#[test]
fn a_visitor_who_is_refused_at_the_second_question_stays_inside_without_a_pass() {
    let (mut groups, _) = run(&[INVITE, ARRIVE]);
    start_incarnation(&mut groups, GroupPair::new(&[FLOW.replace("admitted", "refused")]).site.state);
    recover(&mut groups);
    assert_eq!((valid_passes(&groups.site), visit(&groups.mesh, "v").0.state), (Vec::new(), VisitState::Inside));
}
