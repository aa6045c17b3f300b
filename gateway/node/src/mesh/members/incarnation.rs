//! Starts site groups that have no quorum and cannot get one, because most of their voters were removed from the mesh or lost in a recovery
//! of it. The leader of the mesh records in the log which gateway continues the group: the one with the newest replica. That gateway
//! becomes the only voter, and `super::reconcile` then moves the vote to the site's own gateways.
//!
//! ```text
//! leader of the mesh:         replica statuses of all gateways -> no quorum possible -> StartIncarnation (log)
//! gateway that the log names: its replica -> consensus: start_incarnation
//! ```
//! Never happens while a gateway that may still be needed for a quorum is only unreachable: an operator must first remove it with `mesh
//! remove`.

use super::Members;
use super::stand_ins::possible_stand_ins;
use spalla_consensus::{Mesh, ReplicaStatus};
use spalla_engine::command::MemberCommand;
use spalla_engine::state::incarnation::Incarnation;
use spalla_engine::state::roster::Roster;
use spalla_engine::{Command, State};
use spalla_shared::id::{GroupId, NodeId, SiteId};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// Interval between two checks, for as long as a group has no quorum or a gateway does not respond.
const CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// Pause between two comparisons of the roster, which would otherwise follow every log entry.
const COMPARISON_PAUSE: Duration = Duration::from_millis(50);
/// Time for a gateway to report its replicas.
const STATUS_TIMEOUT: Duration = Duration::from_secs(2);
/// Time for a silent gateway to return before an incarnation starts without it. It may only be restarting, and have the newest replica.
const SILENCE_GRACE: Duration = Duration::from_secs(30);

pub struct IncarnationReconciler {
    pub members: Members,
}

/// The site group replicas of each gateway; `None` if it did not respond.
type ReplicaStatuses = BTreeMap<NodeId, Option<Vec<ReplicaStatus>>>;

/// What the leader remembers of a site group without a quorum.
#[derive(Default)]
struct Outage {
    /// Since when it needs an incarnation.
    lost_at: Option<Instant>,
    /// The gateway that the last warning has named.
    awaited: Option<NodeId>,
}

impl IncarnationReconciler {
    /// Runs until it is dropped.
    pub async fn run(self) {
        let group = &self.members.group;
        let (mut applied, mut leadership) = (group.applied(), group.leadership());
        // The roster and the closed sites for which every site group was found to have a quorum.
        let mut settled_roster = None;
        let mut outages = BTreeMap::new();
        loop {
            let roster = group.state().read().membership().clone();
            // Not held across the select below: the mesh must be able to stop.
            let Some(mesh) = self.members.mesh.upgrade() else { return };
            self.start_assigned_incarnations(&mesh, &roster).await;
            if !leadership.borrow_and_update().is_self {
                settled_roster = None;
                outages.clear();
            } else {
                let current = (roster.clone(), closed_sites(&group.state().read()));
                if settled_roster.as_ref() != Some(&current) {
                    settled_roster = self.check_site_groups(&mesh, &roster, &current.1, &mut outages).await.then_some(current);
                }
            }
            drop(mesh);
            let roster_changed = async {
                while *group.state().read().membership() == roster {
                    tokio::time::sleep(COMPARISON_PAUSE).await;
                    applied.changed().await?;
                }
                Ok::<_, tokio::sync::watch::error::RecvError>(())
            };
            tokio::select! {
                () = tokio::time::sleep(CHECK_INTERVAL) => {}
                changed = roster_changed => if changed.is_err() { return },
                changed = leadership.changed() => if changed.is_err() { return },
            }
        }
    }

    /// Starts the incarnations that the log assigns to this gateway, unless it has done so already.
    async fn start_assigned_incarnations(&self, mesh: &Mesh, roster: &Roster) {
        for (site, incarnation) in roster.incarnations.iter().filter(|(_, incarnation)| incarnation.node == self.members.node()) {
            if let Err(error) = mesh.start_incarnation(&GroupId::of_site(site), incarnation.number).await {
                tracing::warn!(%site, number = incarnation.number, %error, "cannot start the new incarnation of the site group yet");
            }
        }
    }

    /// Proposes new incarnations for the site groups that need one. Returns whether every group has a quorum.
    async fn check_site_groups(&self, mesh: &Mesh, roster: &Roster, closed: &[SiteId], outages: &mut BTreeMap<SiteId, Outage>) -> bool {
        let requests = roster.members.keys().map(|node| async move { (*node, mesh.replica_statuses_at(*node, STATUS_TIMEOUT).await) });
        let mut statuses: ReplicaStatuses = futures::future::join_all(requests).await.into_iter().collect();
        let started: BTreeSet<SiteId> = self.members.group.state().read().sites_with_started_gateway().into_iter().cloned().collect();
        let (mut sites, mut is_settled) = (BTreeSet::new(), true);
        for (node, member) in &roster.members {
            if started.contains(&member.site) {
                sites.insert(&member.site);
            } else {
                // It has joined and never started, so it has no replica for which other sites would have to wait.
                statuses.entry(*node).or_default().get_or_insert_default();
                is_settled = false;
            }
        }
        let has_replica = |site: &&SiteId| statuses.values().flatten().flatten().any(|replica| replica.group == GroupId::of_site(site));
        let all_responded = statuses.values().all(Option::is_some);
        // A silent gateway may lead the group of a closed site.
        if all_responded {
            sites.extend(closed.iter().filter(has_replica));
        } else {
            is_settled &= closed.is_empty();
        }
        for site in sites {
            let (condition, outage) = (condition_of(site, roster, &statuses), outages.entry(site.clone()).or_default());
            is_settled &= condition == GroupCondition::HasQuorum;
            match condition {
                GroupCondition::HasQuorum => *outage = Outage::default(),
                GroupCondition::Waiting => {}
                GroupCondition::NeedsStandIn(node) => {
                    if outage.awaited.replace(node) != Some(node) {
                        tracing::warn!(%site, %node, "the gateway that stands in for this site is unreachable; start it, or if it is lost for good, remove it with `spalla mesh remove`");
                    }
                }
                GroupCondition::NeedsIncarnation(incarnation) => {
                    if all_responded || outage.lost_at.get_or_insert_with(Instant::now).elapsed() >= SILENCE_GRACE {
                        self.propose(site, incarnation).await;
                    }
                }
            }
        }
        is_settled
    }

    async fn propose(&self, site: &SiteId, incarnation: Incarnation) {
        tracing::warn!(%site, number = incarnation.number, node = %incarnation.node, "site group has lost its quorum for good; starting a new incarnation");
        let command = Command::Member(MemberCommand::StartIncarnation { site: site.clone(), incarnation });
        match self.members.group.propose(command).await.map(|receipt| receipt.reply) {
            Ok(Ok(_)) => {}
            Ok(Err(rejection)) => tracing::warn!(%site, reason = %rejection.message, "new incarnation of the site group rejected"),
            Err(error) => tracing::debug!(%site, %error, "cannot start a new incarnation of the site group yet"),
        }
    }
}

/// Sites that are deleted with all their devices, and so expect no gateway. Without a quorum, no one could end their alarms and lockdowns.
fn closed_sites(mesh: &State) -> Vec<SiteId> {
    let listed = mesh.listed_sites();
    mesh.membership().incarnations.keys().filter(|site| !listed.contains(*site) && !mesh.has_member_at(site)).cloned().collect()
}

#[derive(Debug, PartialEq, Eq)]
enum GroupCondition {
    /// The group has a leader, and enough of its voters belong to the mesh.
    HasQuorum,
    /// The group may get a leader, but none has reported yet. Only a leader certainly knows the current voters: a gateway that does not
    /// respond may know newer ones, of which most were removed.
    Waiting,
    /// This gateway of another site may have the quorum, and has not reported its replica.
    NeedsStandIn(NodeId),
    NeedsIncarnation(Incarnation),
}

fn has_responded(node: &NodeId, statuses: &ReplicaStatuses) -> bool {
    statuses.get(node).is_some_and(Option::is_some)
}

/// The condition of the group of `site`, which has a gateway or is closed.
fn condition_of(site: &SiteId, roster: &Roster, statuses: &ReplicaStatuses) -> GroupCondition {
    let Some(current) = roster.incarnations.get(site) else { return GroupCondition::Waiting };
    let group = GroupId::of_site(site);
    let is_own = |node: &NodeId| roster.members.get(node).is_some_and(|member| member.site == *site);
    let reported = statuses.iter().flat_map(|(node, replicas)| replicas.iter().flatten().map(|replica| (*node, replica)));
    let replicas: Vec<(NodeId, &ReplicaStatus)> = reported.filter(|(_, replica)| replica.group == group).collect();
    // Of equal replicas, one at the site is preferred.
    let newest = replicas.iter().max_by_key(|(node, replica)| (replica.progress(), is_own(node), Reverse(*node)));
    let may_have_quorum = |replica: &ReplicaStatus| {
        replica.incarnation >= current.number && replica.voters.iter().all(|voters| roster.has_majority_of(voters))
    };
    if replicas.iter().any(|(_, replica)| replica.is_leader && may_have_quorum(replica)) {
        return GroupCondition::HasQuorum;
    }
    if let Some((_, newest)) = newest {
        for stand_in in possible_stand_ins(site, roster, newest) {
            let Some((_, own)) = replicas.iter().find(|(node, _)| *node == stand_in) else { return GroupCondition::NeedsStandIn(stand_in) };
            // After a restart, it may have applied less than other replicas.
            if own.membership_index > newest.membership_index && may_have_quorum(own) {
                return GroupCondition::Waiting;
            }
        }
    }
    match newest {
        Some((_, replica)) if may_have_quorum(replica) => return GroupCondition::Waiting,
        Some((_, replica)) if replica.incarnation >= current.number => {}
        _ if roster.members.contains_key(&current.node) => return GroupCondition::Waiting,
        _ => {}
    }
    // The group still has a quorum that includes removed gateways: it removes their votes itself.
    if replicas.iter().any(|(_, replica)| replica.is_leader) {
        return GroupCondition::Waiting;
    }
    // An unreachable gateway of the site may have become a voter without any other gateway knowing it. If no replica was found, any
    // unreachable gateway may have one.
    let mut required = roster.members.keys().filter(|node| newest.is_none() || is_own(node));
    if !required.all(|node| has_responded(node, statuses)) {
        return GroupCondition::Waiting;
    }
    let node = newest.map(|(node, _)| *node).or_else(|| roster.members.keys().copied().find(is_own));
    let number = newest.map_or(0, |(_, replica)| replica.incarnation).max(current.number) + 1;
    node.map_or(GroupCondition::Waiting, |node| GroupCondition::NeedsIncarnation(Incarnation { number, node }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_engine::state::roster::{Member, VotingPolicy};
    use spalla_shared::time::Timestamp;

    /// Gateways at `hq`, `plant` and `depot`, and the recorded incarnation of the group of `depot`.
    fn roster(gateways: &[(u64, &str)], (number, node): (u64, u64)) -> Roster {
        let listed = |(node, site): &(u64, &str)| {
            let address = format!("h{node}:1").into();
            (NodeId(*node), Member { site: SiteId::new(site), address, voting: VotingPolicy::Auto, joined_at: Timestamp(0) })
        };
        let incarnations = [("depot".into(), Incarnation { number, node: NodeId(node) })].into();
        Roster { newest_id: NodeId(99), members: gateways.iter().map(listed).collect(), incarnations, ..Roster::default() }
    }

    /// Replicas of the group of `depot`: (gateway, incarnation, index, voters). Gateways without voters respond that they have no replica.
    fn statuses(of: &[(u64, u64, u64, &[u64])]) -> ReplicaStatuses {
        let one = |(node, incarnation, index, voters): &(u64, u64, u64, &[u64])| {
            let voters: BTreeSet<NodeId> = voters.iter().copied().map(NodeId).collect();
            let is_empty = voters.is_empty();
            let status = ReplicaStatus {
                group: GroupId::new("site:depot"),
                incarnation: *incarnation,
                term: 1,
                index: *index,
                voters: vec![voters],
                membership_index: *index,
                is_leader: false,
            };
            (NodeId(*node), Some(if is_empty { Vec::new() } else { vec![status] }))
        };
        of.iter().map(one).collect()
    }

    fn condition_of_depot(roster: &Roster, statuses: &ReplicaStatuses) -> GroupCondition {
        condition_of(&"depot".into(), roster, statuses)
    }

    fn needs(number: u64, node: u64) -> GroupCondition {
        GroupCondition::NeedsIncarnation(Incarnation { number, node: NodeId(node) })
    }

    const REPLACED: [(u64, &str); 3] = [(1, "hq"), (2, "plant"), (4, "depot")];

    /// Reports that `node` leads the group.
    fn set_leader(reported: &mut ReplicaStatuses, node: u64) {
        reported.get_mut(&NodeId(node)).unwrap().as_mut().unwrap()[0].is_leader = true;
    }

    #[test]
    fn group_keeps_its_incarnation_while_most_of_its_voters_are_members_even_if_unreachable() {
        let all = roster(&[(1, "hq"), (2, "plant"), (3, "depot")], (0, 3));
        assert_eq!(condition_of_depot(&all, &statuses(&[(1, 0, 9, &[3]), (2, 0, 9, &[3])])), GroupCondition::Waiting, "3 is unreachable");
        let mut two_left = statuses(&[(1, 0, 9, &[3, 4, 1]), (2, 0, 9, &[3, 4, 1]), (4, 0, 9, &[3, 4, 1])]);
        assert_eq!(condition_of_depot(&roster(&REPLACED, (0, 3)), &two_left), GroupCondition::Waiting);
        set_leader(&mut two_left, 4);
        assert_eq!(condition_of_depot(&roster(&REPLACED, (0, 3)), &two_left), GroupCondition::HasQuorum);
    }

    /// Gateway 5 was removed. Gateway 1 does not respond, and may know newer voters without a majority.
    #[test]
    fn group_without_a_leader_is_checked_again() {
        let mut reported = statuses(&[(2, 0, 9, &[4, 5, 1]), (4, 0, 9, &[4, 5, 1])]);
        reported.insert(NodeId(1), None);
        assert_eq!(condition_of_depot(&roster(&REPLACED, (0, 3)), &reported), GroupCondition::Waiting);
        reported.extend(statuses(&[(1, 0, 10, &[3, 5, 1])]));
        assert_eq!(condition_of_depot(&roster(&REPLACED, (0, 3)), &reported), needs(1, 1));
    }

    #[test]
    fn group_of_a_replaced_gateway_continues_from_the_newest_replica() {
        let replaced = roster(&REPLACED, (0, 3));
        let mut reported = statuses(&[(1, 0, 9, &[3]), (2, 0, 12, &[3]), (4, 0, 0, &[])]);
        assert_eq!(condition_of_depot(&replaced, &reported), needs(1, 2));
        reported.insert(NodeId(4), None);
        assert_eq!(condition_of_depot(&replaced, &reported), GroupCondition::Waiting, "the new gateway may have got a vote meanwhile");
        reported.insert(NodeId(4), Some(Vec::new()));
        reported.insert(NodeId(2), None);
        assert_eq!(condition_of_depot(&replaced, &reported), needs(1, 1), "a replica is available");
        reported.insert(NodeId(1), None);
        assert_eq!(condition_of_depot(&replaced, &reported), GroupCondition::Waiting, "an unreachable gateway may have a replica");
    }

    #[test]
    fn decided_incarnation_is_awaited_and_replaced_only_if_its_gateway_was_removed() {
        let planned = (1, 2);
        let reported = statuses(&[(1, 0, 9, &[3]), (2, 0, 12, &[3]), (4, 0, 0, &[])]);
        assert_eq!(condition_of_depot(&roster(&REPLACED, planned), &reported), GroupCondition::Waiting);
        let mut done = statuses(&[(1, 0, 9, &[3]), (2, 1, 1 << 33, &[2]), (4, 0, 0, &[])]);
        set_leader(&mut done, 2);
        assert_eq!(condition_of_depot(&roster(&REPLACED, planned), &done), GroupCondition::HasQuorum);
        let without = roster(&[(1, "hq"), (4, "depot")], planned);
        assert_eq!(condition_of_depot(&without, &statuses(&[(1, 0, 9, &[3]), (4, 0, 0, &[])])), needs(2, 1));
    }

    #[test]
    fn group_without_a_replica_starts_empty_once_all_gateways_have_responded() {
        let nothing = statuses(&[(1, 0, 0, &[]), (2, 0, 0, &[]), (4, 0, 0, &[])]);
        assert_eq!(
            condition_of_depot(&roster(&REPLACED, (0, 4)), &nothing),
            GroupCondition::Waiting,
            "a new site: its first gateway starts the group"
        );
        let lost = roster(&REPLACED, (0, 3));
        assert_eq!(condition_of_depot(&lost, &nothing), needs(1, 4), "all replicas are lost");
        assert_eq!(condition_of_depot(&lost, &statuses(&[(1, 0, 0, &[]), (4, 0, 0, &[])])), GroupCondition::Waiting);
    }

    #[test]
    fn during_a_membership_change_both_voter_sets_need_a_quorum() {
        let left = roster(&REPLACED, (0, 3));
        let mut reported = statuses(&[(1, 0, 9, &[3]), (2, 0, 8, &[3]), (4, 0, 9, &[3, 4, 1])]);
        assert_eq!(condition_of_depot(&left, &reported), GroupCondition::Waiting);
        // Gateway 3, the only old voter, was lost before the change was committed.
        let status = reported.get_mut(&NodeId(4)).unwrap().as_mut().unwrap().first_mut().unwrap();
        status.voters.insert(0, BTreeSet::from([NodeId(3)]));
        assert_eq!(condition_of_depot(&left, &reported), needs(1, 4));
        set_leader(&mut reported, 4);
        assert_eq!(condition_of_depot(&left, &reported), GroupCondition::Waiting, "it still has a quorum and confirms commands");
    }

    #[test]
    fn last_remaining_voter_continues_from_its_own_replica() {
        // Gateway 3 and the third voter 5 were removed.
        let reported = statuses(&[(1, 0, 9, &[3, 4, 5]), (2, 0, 8, &[3, 4, 5]), (4, 0, 9, &[3, 4, 5])]);
        assert_eq!(condition_of_depot(&roster(&REPLACED, (0, 3)), &reported), needs(1, 4));
    }

    /// Gateway 3 has passed its vote to gateway 1, after the membership entry 9.
    fn with_stand_in() -> Roster {
        Roster { stand_ins: [(NodeId(1), [("depot".into(), 9)].into())].into(), ..roster(&REPLACED, (0, 3)) }
    }

    #[test]
    fn silent_stand_in_is_awaited_whatever_part_of_the_transfer_a_replica_knows() {
        let steps: [(u64, &[&[u64]]); 5] = [(5, &[&[3]]), (9, &[&[3]]), (10, &[&[3], &[1]]), (11, &[&[1]]), (14, &[&[1, 5]])];
        for (node, other) in [(2, 4), (4, 2)] {
            for (index, voters) in steps {
                let mut reported = statuses(&[(node, 0, index, &[3]), (other, 0, 0, &[])]);
                reported.get_mut(&NodeId(node)).unwrap().as_mut().unwrap()[0].voters =
                    voters.iter().map(|set| set.iter().copied().map(NodeId).collect()).collect();
                assert_eq!(condition_of_depot(&with_stand_in(), &reported), GroupCondition::NeedsStandIn(NodeId(1)), "{index} at {node}");
            }
        }
    }

    #[test]
    fn stand_in_that_replays_its_log_is_awaited() {
        let mut reported = statuses(&[(1, 0, 4, &[1]), (2, 0, 9, &[3]), (4, 0, 0, &[])]);
        reported.get_mut(&NodeId(1)).unwrap().as_mut().unwrap()[0].membership_index = 11;
        assert_eq!(condition_of_depot(&with_stand_in(), &reported), GroupCondition::Waiting);
    }

    #[test]
    fn stand_in_without_a_vote_delays_no_incarnation() {
        let never_got_it = statuses(&[(1, 0, 8, &[3]), (2, 0, 9, &[3]), (4, 0, 0, &[])]);
        assert_eq!(condition_of_depot(&with_stand_in(), &never_got_it), needs(1, 2));
        let returned_it = statuses(&[(2, 0, 16, &[5]), (4, 0, 0, &[])]);
        assert_eq!(condition_of_depot(&with_stand_in(), &returned_it), needs(1, 2));
    }
}
