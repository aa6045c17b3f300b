use super::*;
use VotingPolicy::{Auto, Learner, Voter};
use spalla_engine::state::roster::Member as Listed;
use spalla_shared::time::Timestamp;

fn roster(members: &[(u64, &str, VotingPolicy)]) -> Roster {
    let listed = |(node, site, voting): &(u64, &str, VotingPolicy)| {
        let address = format!("h{node}:1").into();
        (NodeId(*node), Listed { site: SiteId::new(site), address, voting: *voting, joined_at: Timestamp(0) })
    };
    Roster { newest_id: NodeId(99), members: members.iter().map(listed).collect(), ..Roster::default() }
}

fn member(node: u64, voter: bool, lag: Option<u64>) -> Member {
    Member { node: NodeId(node), voter, address: String::new(), lag, last_contact_ms: lag.map(|_| 10) }
}

fn set(nodes: &[u64]) -> BTreeSet<NodeId> {
    nodes.iter().copied().map(NodeId).collect()
}

#[test]
fn the_mesh_gets_two_voters_only_on_request() {
    type Case<'a> = (&'a str, &'a [(u64, &'a str, VotingPolicy)], &'a [u64], &'a [u64]);
    let table: [Case; 14] = [
        ("three sites", &[(1, "a", Auto), (2, "b", Auto), (3, "c", Auto)], &[1], &[1, 2, 3]),
        ("a second building learns", &[(1, "a", Auto), (2, "b", Auto)], &[1], &[1]),
        ("the current voter keeps its vote", &[(1, "a", Auto), (2, "a", Auto)], &[2], &[2]),
        ("a spare votes with a third place", &[(1, "a", Auto), (2, "a", Auto), (3, "b", Auto)], &[1], &[1, 2, 3]),
        ("three gateways in one building", &[(1, "a", Auto), (2, "a", Auto), (3, "a", Auto)], &[1], &[1, 2, 3]),
        ("sites come before spares", &[(1, "a", Auto), (2, "a", Auto), (3, "b", Auto), (4, "c", Auto)], &[1, 2, 3], &[1, 3, 4]),
        (
            "five sites at most",
            &[(1, "a", Auto), (2, "b", Auto), (3, "c", Auto), (4, "d", Auto), (5, "e", Auto), (6, "f", Auto)],
            &[6],
            &[1, 2, 3, 4, 6],
        ),
        ("one of three was removed", &[(2, "b", Auto), (3, "c", Auto)], &[1, 2, 3], &[2]),
        ("two voters of an earlier release", &[(1, "a", Auto), (2, "b", Auto)], &[1, 2], &[1, 2]),
        ("assigned as a learner", &[(1, "a", Auto), (2, "b", Learner)], &[2], &[1]),
        ("assigned as a second voter", &[(1, "a", Auto), (2, "b", Voter)], &[1], &[1, 2]),
        ("the other one was demoted", &[(1, "a", Auto), (2, "b", Voter)], &[2], &[2]),
        (
            "assigned instead of the site's other gateway",
            &[(1, "a", Auto), (2, "b", Auto), (3, "c", Auto), (4, "a", Voter)],
            &[1, 2, 3],
            &[2, 3, 4],
        ),
        ("two assigned voters remain", &[(1, "a", Voter), (2, "a", Voter)], &[1, 2, 3], &[1, 2]),
    ];
    for (name, gateways, current, expected) in table {
        let learners: Vec<u64> = gateways.iter().map(|(node, ..)| *node).filter(|node| !current.contains(node)).collect();
        assert_eq!(next_voters(&roster(gateways), &members(current, &learners, &[])), set(expected), "{name}");
    }
}

#[test]
fn a_site_group_never_gets_two_voters() {
    let pair = auto_roster(&[(1, "hq"), (2, "hq")]);
    assert_eq!(next_of_hq(1, &pair, &members(&[1], &[2], &[])), None, "the spare learns");
    assert_eq!(next_of_hq(2, &pair, &members(&[2], &[1], &[])), None);
    assert_eq!(next_of_hq(1, &pair, &members(&[1, 2], &[], &[])), None, "the operator chooses between two voters of an earlier release");
    assert_eq!(next_of_hq(2, &pair, &members(&[1, 2, 3], &[], &[])), Some(MembershipChange::SetVoters(set(&[2]))), "3 was removed");
    let three = auto_roster(&[(1, "hq"), (2, "hq"), (3, "hq")]);
    assert_eq!(next_of_hq(1, &three, &members(&[1], &[2, 3], &[3])), None);
    assert_eq!(next_of_hq(1, &three, &members(&[1], &[2, 3], &[])), Some(MembershipChange::SetVoters(set(&[1, 2, 3]))));
}

#[test]
fn votes_go_to_gateways_that_caught_up_and_are_removed_afterwards() {
    let next = |roster: &Roster, voters: &[u64], learners: &[u64], lag: Option<u64>| {
        let members = voters.iter().map(|node| member(*node, true, Some(0))).chain(learners.iter().map(|node| member(*node, false, lag)));
        next_voters(roster, &members.collect::<Vec<_>>())
    };
    let grown = roster(&[(1, "a", Auto), (2, "b", Auto), (3, "c", Auto)]);
    assert_eq!(next(&grown, &[1, 2], &[3], None), set(&[1, 2]), "not caught up yet");
    assert_eq!(next(&grown, &[1, 2], &[3], Some(0)), set(&[1, 2, 3]));
    assert_eq!(next(&grown, &[1], &[2], Some(0)), set(&[1]), "3 has joined and not started");
    // Removed gateways lose their votes at once.
    let shrunk = roster(&[(1, "a", Auto), (3, "c", Auto), (4, "b", Auto)]);
    assert_eq!(next(&shrunk, &[1, 2, 3], &[4], None), set(&[1]));
    assert_eq!(next(&shrunk, &[1, 2, 3], &[4], Some(0)), set(&[1, 3, 4]));
    assert_eq!(next(&roster(&[(9, "z", Auto)]), &[1], &[9], None), set(&[1]), "never without a voter");
}

#[test]
fn new_gateway_is_added_as_learner_and_votes_when_it_has_caught_up() {
    let roster = roster(&[(1, "a", Auto), (2, "b", Voter)]);
    let voter = member(1, true, Some(0));
    assert_eq!(
        next_mesh_change(NodeId(1), &roster, std::slice::from_ref(&voter)),
        Some(MembershipChange::AddLearner(NodeId(2), "h2:1".into()))
    );
    assert_eq!(next_mesh_change(NodeId(1), &roster, &[voter.clone(), member(2, false, None)]), None);
    assert_eq!(next_mesh_change(NodeId(1), &roster, &[voter.clone(), member(2, false, Some(CAUGHT_UP_LAG_MAX + 1))]), None);
    assert_eq!(next_mesh_change(NodeId(1), &roster, &[voter, member(2, false, Some(3))]), Some(MembershipChange::SetVoters(set(&[1, 2]))));
}

#[test]
fn removed_gateway_loses_its_vote_first_and_a_removed_leader_transfers_leadership() {
    let roster = roster(&[(1, "a", Auto), (3, "c", Auto)]);
    let all = |voter| [member(1, true, Some(0)), member(2, voter, None), member(3, true, Some(0))];
    for leader in [1, 3] {
        assert_eq!(next_mesh_change(NodeId(leader), &roster, &all(true)), Some(MembershipChange::SetVoters(set(&[1]))));
    }
    assert_eq!(next_mesh_change(NodeId(1), &roster, &all(false)), Some(MembershipChange::RemoveMember(NodeId(2))));
    assert_eq!(next_mesh_change(NodeId(2), &roster, &all(true)), Some(MembershipChange::TransferLeadership), "the leader itself");
    assert_eq!(next_mesh_change(NodeId(1), &roster, &[member(1, true, Some(0)), member(3, true, Some(0))]), None);
}

fn auto_roster(gateways: &[(u64, &str)]) -> Roster {
    roster(&gateways.iter().map(|(node, site)| (*node, *site, Auto)).collect::<Vec<_>>())
}

fn members(voters: &[u64], learners: &[u64], unreachable: &[u64]) -> Vec<Member> {
    let of = |node: &u64, voter| {
        let is_reachable = !unreachable.contains(node);
        Member {
            node: NodeId(*node),
            voter,
            address: String::new(),
            lag: is_reachable.then_some(0),
            last_contact_ms: is_reachable.then_some(9),
        }
    };
    voters.iter().map(|node| of(node, true)).chain(learners.iter().map(|node| of(node, false))).collect()
}

fn next_of_hq(own: u64, roster: &Roster, members: &[Member]) -> Option<MembershipChange> {
    next_site_change(NodeId(own), &"hq".into(), roster, members, &[], Duration::MAX)
}

#[test]
fn replicas_are_kept_and_lost_ones_are_replaced() {
    let all = auto_roster(&[(1, "hq"), (2, "plant"), (3, "depot"), (4, "lab"), (5, "store")]);
    let fresh = TargetMembers::of(&"hq".into(), &all, &members(&[1], &[], &[]), &[], Duration::MAX);
    assert_eq!((fresh.voters, fresh.learners.len()), (set(&[1]), 2));
    for there in [[2, 3], [4, 5], [3, 5]] {
        let kept = TargetMembers::of(&"hq".into(), &all, &members(&[1], &there, &[]), &[], Duration::MAX);
        assert_eq!(kept.learners, set(&there));
        assert_eq!(next_of_hq(1, &all, &members(&[1], &there, &[])), None);
    }
    // Gateway 3 was removed.
    let fewer = auto_roster(&[(1, "hq"), (2, "plant"), (4, "lab"), (5, "store")]);
    let now = members(&[1], &[2, 3], &[3]);
    let target = TargetMembers::of(&"hq".into(), &fewer, &now, &[], Duration::MAX);
    assert!(target.learners.contains(&NodeId(2)) && target.learners.len() == 2, "{target:?}");
    assert!(matches!(next_of_hq(1, &fewer, &now), Some(MembershipChange::AddLearner(NodeId(4 | 5), _))));
    let new = target.learners.iter().find(|node| **node != NodeId(2)).unwrap().0;
    assert_eq!(next_of_hq(1, &fewer, &members(&[1], &[2, 3, new], &[3])), Some(MembershipChange::RemoveMember(NodeId(3))));
}

#[test]
fn second_gateway_of_a_site_votes_with_a_third_voter_once_all_have_caught_up() {
    let two = auto_roster(&[(1, "hq"), (2, "plant"), (3, "depot"), (4, "hq")]);
    assert_eq!(next_of_hq(1, &two, &members(&[1], &[2, 3], &[])), Some(MembershipChange::AddLearner(NodeId(4), "h4:1".into())));
    assert_eq!(next_of_hq(1, &two, &members(&[1], &[2, 3, 4], &[4])), None, "it has not caught up");
    assert_eq!(next_of_hq(1, &two, &members(&[1], &[2, 3, 4], &[2, 3])), None, "an unreachable gateway cannot be the third voter");
    assert_eq!(
        next_of_hq(1, &two, &members(&[1], &[2, 3, 4], &[2])),
        Some(MembershipChange::SetVoters(set(&[1, 3, 4]))),
        "another one is reachable"
    );
    assert_eq!(
        next_of_hq(1, &two, &members(&[1, 2, 4], &[3], &[2])),
        Some(MembershipChange::SetVoters(set(&[1, 3, 4]))),
        "it became unreachable"
    );
    assert_eq!(next_of_hq(1, &two, &members(&[1, 2, 4], &[3], &[2, 3])), None);
    let new = next_site_change(NodeId(1), &"hq".into(), &two, &members(&[1, 2, 4], &[3], &[2]), &[], Duration::ZERO);
    assert_eq!(new, None, "a new leader may not have had contact with it yet");
    assert_eq!(next_of_hq(1, &two, &members(&[1], &[2, 3, 4], &[])), Some(MembershipChange::SetVoters(set(&[1, 2, 4]))));
    assert_eq!(next_of_hq(1, &two, &members(&[1, 2, 4], &[3], &[])), None);
    // The third voter was removed: another one replaces it. If none is reachable, it loses its vote anyway.
    let without = auto_roster(&[(1, "hq"), (3, "depot"), (4, "hq")]);
    assert_eq!(next_of_hq(1, &without, &members(&[1, 2, 4], &[3], &[2])), Some(MembershipChange::SetVoters(set(&[1, 3, 4]))));
    assert_eq!(next_of_hq(1, &without, &members(&[1, 2, 4], &[3], &[2, 3])), Some(MembershipChange::SetVoters(set(&[1]))));
}

#[test]
fn replaced_leader_transfers_leadership_before_it_is_removed() {
    // Gateway 4 replaces 1, which was removed while it was the leader.
    let replaced = auto_roster(&[(2, "plant"), (3, "depot"), (4, "hq")]);
    assert_eq!(next_of_hq(1, &replaced, &members(&[1, 2, 4], &[3], &[])), Some(MembershipChange::TransferLeadership));
    assert_eq!(next_of_hq(4, &replaced, &members(&[1, 2, 4], &[3], &[1])), Some(MembershipChange::SetVoters(set(&[4]))));
    assert_eq!(next_of_hq(4, &replaced, &members(&[4], &[1, 2, 3], &[1])), Some(MembershipChange::RemoveMember(NodeId(1))));
    // It was the only voter: its successor gets a vote in addition first.
    assert_eq!(next_of_hq(1, &replaced, &members(&[1], &[2, 3, 4], &[])), Some(MembershipChange::SetVoters(set(&[1, 4]))));
    assert_eq!(next_of_hq(1, &replaced, &members(&[1, 4], &[2, 3], &[])), Some(MembershipChange::TransferLeadership));
    // No gateway of the site is left: the third voter becomes the only one.
    assert_eq!(
        next_of_hq(2, &auto_roster(&[(2, "plant"), (3, "depot")]), &members(&[1, 2, 4], &[3], &[1, 4])),
        Some(MembershipChange::SetVoters(set(&[2])))
    );
}

/// Regression: it added the gateway that it replaced to the group again, and gave the leadership away until it had caught up.
#[test]
fn new_gateway_that_has_not_applied_its_own_join_changes_nothing() {
    let outdated = Roster { newest_id: NodeId(3), ..auto_roster(&[(1, "hq"), (2, "plant"), (3, "depot")]) };
    assert_eq!(next_of_hq(4, &outdated, &members(&[2, 4], &[3], &[])), None);
    assert_eq!(next_of_hq(4, &outdated, &members(&[2, 4], &[1, 3], &[1])), None);
}

#[test]
fn draining_sole_voter_has_a_successor_that_votes_until_the_site_has_a_gateway() {
    let all = auto_roster(&[(1, "hq"), (2, "plant"), (3, "depot")]);
    let successor =
        |roster: &Roster, members: &[Member]| drain_successor(NodeId(1), &"hq".into(), roster, members, Duration::from_millis(9));
    assert!(is_sole_voter(NodeId(1), &members(&[1], &[2, 3], &[])) && !is_sole_voter(NodeId(1), &members(&[1, 2], &[], &[])));
    assert_eq!(successor(&all, &members(&[1], &[2, 3], &[2])), Some(NodeId(3)), "2 is unreachable");
    assert_eq!(successor(&all, &members(&[1], &[2, 3], &[2, 3])), None);
    let early = drain_successor(NodeId(1), &"hq".into(), &all, &members(&[1], &[2, 3], &[]), Duration::from_millis(8));
    assert_eq!(early, None, "it may have failed since the last contact");
    let two = auto_roster(&[(1, "hq"), (2, "plant"), (3, "depot"), (4, "hq")]);
    assert_eq!(successor(&two, &members(&[1], &[2, 3, 4], &[])), Some(NodeId(4)), "a gateway of the same site first");
    assert_eq!(successor(&two, &members(&[1], &[2, 9], &[])), Some(NodeId(2)), "9 was removed");

    let is_stand_in = |members: &[Member]| Tenure::start(NodeId(3), &"hq".into(), &all, members).is_stand_in;
    assert!(is_stand_in(&members(&[3], &[1, 2], &[])), "1 had the vote and may be about to be removed");
    assert!(!is_stand_in(&members(&[3], &[], &[])), "a new incarnation: the vote goes to the site as soon as possible");

    assert_eq!(next_of_hq(1, &all, &members(&[3], &[1, 2], &[])), None, "1 leads until 3 is elected, and does not take its vote back");

    // 1 was removed and 3 votes: 1 is dropped from the group, and nothing else changes until 4 joins.
    let without = auto_roster(&[(2, "plant"), (3, "depot")]);
    assert_eq!(next_of_hq(3, &without, &members(&[3], &[1, 2], &[1])), Some(MembershipChange::RemoveMember(NodeId(1))));
    assert_eq!(next_of_hq(3, &without, &members(&[3], &[2], &[])), None);
    let come = auto_roster(&[(2, "plant"), (3, "depot"), (4, "hq")]);
    assert_eq!(next_of_hq(3, &come, &members(&[3], &[2], &[])), Some(MembershipChange::AddLearner(NodeId(4), "h4:1".into())));
    assert_eq!(next_of_hq(3, &come, &members(&[3], &[2, 4], &[])), Some(MembershipChange::SetVoters(set(&[3, 4]))));
    assert_eq!(next_of_hq(3, &come, &members(&[3, 4], &[2], &[])), Some(MembershipChange::TransferLeadership));
    assert_eq!(next_of_hq(4, &come, &members(&[3, 4], &[2], &[])), Some(MembershipChange::SetVoters(set(&[4]))));
}

#[test]
fn a_new_incarnation_takes_back_every_replica_of_the_old_one() {
    // Gateway 9 has replaced 1, and 2 has started the incarnation.
    let all = auto_roster(&[(2, "plant"), (3, "depot"), (4, "lab"), (5, "store"), (9, "hq")]);
    for hosts in [&[2, 3][..], &[2, 4], &[2, 5], &[2, 3, 4, 5]] {
        let with_removed: Vec<NodeId> = [1].iter().chain(hosts).copied().map(NodeId).collect();
        let target = TargetMembers::of(&"hq".into(), &all, &members(&[2], &[], &[]), &with_removed, Duration::MAX);
        assert_eq!(target, TargetMembers { voters: set(&[9]), learners: set(hosts) });
    }
}
