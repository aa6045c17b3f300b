//! Changes the members of each group until they match the roster, one step at a time. A step that fails is retried, if necessary by the next
//! leader.
//!
//! ```text
//! leader of the mesh group: roster -> `next_mesh_change` --> consensus: add_learner, set_voters, remove_member
//! leader of a site group:   roster -> `next_site_change` -'
//! ```
//! Mesh group: one gateway of each site votes, for up to five sites, unless the operator assigned votes. Further gateways make up three
//! voters. A gateway becomes a voter when it has caught up, and current voters are preferred. Every gateway also applies the roster to its
//! peer addresses and to the list of rejected gateways.
//!
//! Site group: the site's own gateways vote, two gateways of other sites hold replicas. If the only voter is drained before its removal, it
//! transfers its vote.
//!
//! No group gets two voters unless the operator asks for that. One that has two keeps them until the operator chooses (`super::demotion`).

use super::unreachable_sites::UnreachableSites;
use super::{CAUGHT_UP_LAG_MAX, Members, is_caught_up, transfer, was_contacted_within};
use spalla_consensus::{GroupError, GroupRef, Member, Mesh, VOTERS_FOR_FAILOVER, VOTERS_MAX, remote_replicas};
use spalla_engine::Command;
use spalla_engine::command::{InitialMember, MemberCommand, SiteCommand};
use spalla_engine::state::roster::{Roster, VotingPolicy};
use spalla_shared::id::{NodeId, SiteId};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// Interval between two checks, because nothing signals that a learner has caught up. Also the delay after a failed step.
const MESH_CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// Interval between two checks. The members of a site group change only when its gateways do.
const SITE_CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// The leader of a group with one voter has contact with its learners every five seconds only.
const SITE_CONTACT_AGE_MAX_MS: u64 = 15_000;
/// A leader at another site that got its vote from a gateway of the site waits this long before it returns it: that gateway may be about to
/// be removed.
const VOTE_RETURN_DELAY: Duration = Duration::from_secs(10);

/// One step of changing the members of a group.
#[derive(Debug, PartialEq, Eq)]
enum MembershipChange {
    AddLearner(NodeId, String),
    TransferLeadership,
    SetVoters(BTreeSet<NodeId>),
    RemoveMember(NodeId),
}

impl Members {
    /// Carries out a step. Leader only. A failed step is retried at the next check.
    async fn apply_change(&self, group: &GroupRef, change: MembershipChange, members: &[Member]) {
        let (Some(mesh), id) = (self.mesh.upgrade(), group.id()) else { return };
        tracing::info!(group = %id, ?change, "changing members");
        let result = match change {
            MembershipChange::AddLearner(node, address) => mesh.add_learner(id, node, &address).await,
            MembershipChange::SetVoters(voters) => mesh.set_voters(id, &voters).await,
            MembershipChange::RemoveMember(node) => mesh.remove_member(id, node).await,
            MembershipChange::TransferLeadership => match transfer::successor(self.node(), members) {
                Some(node) => mesh.transfer_leadership(id, node).await,
                None => Err(GroupError::Failed("no other voter has caught up".into())),
            },
        };
        match result {
            Ok(()) => {}
            Err(GroupError::InProgress | GroupError::NotLeader) => tracing::debug!(group = %id, "membership change postponed"),
            Err(error) => tracing::warn!(group = %id, %error, "membership change failed; it will be retried"),
        }
    }
}

pub struct MeshGroupReconciler {
    pub members: Members,
    /// A site without contact for longer than this is reported as unreachable.
    pub isolation_timeout: Duration,
}

impl MeshGroupReconciler {
    /// Runs until it is dropped, or until this gateway is removed.
    pub async fn run(self) {
        let mut leadership = self.members.group.leadership();
        let mut applied_roster = Roster::default();
        let mut unreachable = UnreachableSites::default();
        let mut rejected = None;
        loop {
            let voters_lock = self.members.voters_lock.lock().await;
            leadership.borrow_and_update();
            // Not held across the select below: the mesh must be able to stop.
            let Some(mesh) = self.members.mesh.upgrade() else { return };
            let roster = self.members.group.state().read().membership().clone();
            if roster != applied_roster {
                if let Err(error) = mesh.update_roster(&roster) {
                    tracing::error!(%error, "cannot use an address in the roster");
                }
                applied_roster = roster.clone();
            }
            if roster.is_removed(self.members.node()) {
                let reason = format!(
                    "gateway {} was removed from this mesh; to add it again, let it join with a new node id (`spalla mesh join`)",
                    self.members.node()
                );
                drop(voters_lock);
                return self.members.stop_after_removal(&mesh, reason).await;
            }
            if leadership.borrow().is_self {
                self.reconcile(&mesh, &roster, &mut rejected).await;
                unreachable.report(&self.members.group, self.isolation_timeout).await;
            } else {
                unreachable.clear();
            }
            drop((mesh, voters_lock));
            tokio::select! {
                () = tokio::time::sleep(MESH_CHECK_INTERVAL) => {}
                changed = leadership.changed() => if changed.is_err() { return },
            }
        }
    }

    async fn reconcile(&self, mesh: &Mesh, roster: &Roster, rejected: &mut Option<RejectedMembers>) {
        self.add_configured_members(roster, rejected).await;
        // Without a roster, the configuration files still define the members.
        if roster.members.is_empty() {
            return;
        }
        let members = self.members.group.members();
        let Some(change) = next_mesh_change(self.members.node(), roster, &members) else {
            // The removed gateways have been notified by now; drop the connections to them.
            drop(mesh.update_roster(roster));
            return;
        };
        self.members.apply_change(&self.members.group, change, &members).await;
    }

    /// Adds the configured gateways to the roster if they have no entry yet. Gateways that were rejected are not proposed again until the
    /// next start, when the configuration may have changed, or until newer semantics of the log are in force, which may allow more gateways.
    async fn add_configured_members(&self, roster: &Roster, rejected: &mut Option<RejectedMembers>) {
        let (group, configured) = (&self.members.group, &self.members.config.peers.gateways);
        // A member that is missing in the roster would count as removed.
        let unlisted = group.members().into_iter().find(|member| !configured.iter().any(|gateway| gateway.node == member.node));
        if let Some(unlisted) = unlisted.filter(|_| roster.is_empty()) {
            tracing::error!(node = %unlisted.node, "peers.gateways does not contain this member; use the same list at every gateway");
            return;
        }
        let new = configured.iter().filter(|gateway| gateway.node > roster.newest_id);
        let gateways: Vec<InitialMember> = new
            .map(|gateway| InitialMember { node: gateway.node, site: gateway.site.clone(), address: gateway.address.as_str().into() })
            .collect();
        let proposed = RejectedMembers { gateways, semantics: group.state().read().semantics };
        if proposed.gateways.is_empty() || rejected.as_ref() == Some(&proposed) {
            return;
        }
        let command = Command::Member(MemberCommand::AddInitialMembers { gateways: proposed.gateways.clone() });
        match group.propose(command).await.map(|receipt| receipt.reply) {
            Ok(Ok(_)) => {}
            Ok(Err(rejection)) => {
                tracing::error!(reason = %rejection.message, "a gateway of peers.gateways was rejected as a member");
                *rejected = Some(proposed);
            }
            Err(error) => tracing::debug!(%error, "cannot write the members to the log yet"),
        }
    }
}

/// Configured gateways that the log did not accept as members.
#[derive(PartialEq)]
struct RejectedMembers {
    gateways: Vec<InitialMember>,
    semantics: u32,
}

/// The next step of the leader `own` towards the members in `roster`.
fn next_mesh_change(own: NodeId, roster: &Roster, members: &[Member]) -> Option<MembershipChange> {
    let missing = roster.members.iter().find(|(node, _)| !members.iter().any(|member| member.node == **node));
    if let Some((node, member)) = missing {
        return Some(MembershipChange::AddLearner(*node, member.address.to_string()));
    }
    let next = next_voters(roster, members);
    if next != current_voters(members) {
        // An only voter elects itself, and may have had no vote to which the leadership could be transferred.
        let needs_transfer = !next.contains(&own) && (next.len() > 1 || !roster.members.contains_key(&own));
        return Some(if needs_transfer { MembershipChange::TransferLeadership } else { MembershipChange::SetVoters(next) });
    }
    let removed = members.iter().find(|member| !member.voter && roster.is_removed(member.node));
    removed.map(|member| MembershipChange::RemoveMember(member.node))
}

pub(super) fn current_voters(members: &[Member]) -> BTreeSet<NodeId> {
    members.iter().filter(|member| member.voter).map(|member| member.node).collect()
}

/// The next set of voters of the mesh group, or the current one if no change is due.
pub(super) fn next_voters(roster: &Roster, members: &[Member]) -> BTreeSet<NodeId> {
    let current = current_voters(members);
    let ready = ready_voters(roster, members);
    let is_assigned = |node: &NodeId| roster.members.get(node).is_some_and(|member| member.voting == VotingPolicy::Voter);
    let assigned: Vec<NodeId> = ready.iter().copied().filter(is_assigned).collect();
    let preferred: Vec<NodeId> = assigned.iter().chain(&current).chain(&ready).copied().collect();
    let mut next = avoid_two_voters(ready, &current, &preferred);
    next.extend(assigned);
    next
}

/// Where `next` would make two voters of another number, one votes instead: the present one, or else the first of `preferred`.
fn avoid_two_voters(next: BTreeSet<NodeId>, current: &BTreeSet<NodeId>, preferred: &[NodeId]) -> BTreeSet<NodeId> {
    if next.len() != 2 {
        return next;
    }
    if !current.is_empty() && current.is_subset(&next) {
        return current.clone();
    }
    match preferred.iter().find(|node| next.contains(*node)) {
        Some(node) => BTreeSet::from([*node]),
        None => next,
    }
}

/// The gateways that can vote now, on the way to [`target_voters`]. No gateway loses its vote before all future voters have caught up,
/// except removed ones.
pub(super) fn ready_voters(roster: &Roster, members: &[Member]) -> BTreeSet<NodeId> {
    let current = current_voters(members);
    let target = target_voters(roster, &current);
    let is_ready = |node: &NodeId| current.contains(node) || members.iter().any(|member| member.node == *node && is_caught_up(member));
    let ready: BTreeSet<NodeId> = target.iter().copied().filter(is_ready).collect();
    let all_ready = ready.len() == target.len();
    let kept = current.iter().copied().filter(|node| roster.members.contains_key(node) && !all_ready);
    let next: BTreeSet<NodeId> = ready.iter().copied().chain(kept).collect();
    if next.is_empty() { current } else { next }
}

/// The voters once all candidates have caught up.
fn target_voters(roster: &Roster, current: &BTreeSet<NodeId>) -> BTreeSet<NodeId> {
    let of = |voting: VotingPolicy| roster.members.iter().filter(move |(_, member)| member.voting == voting);
    let mut voters: BTreeSet<NodeId> = of(VotingPolicy::Voter).map(|(node, _)| *node).collect();
    let assigned_sites: BTreeSet<&SiteId> = of(VotingPolicy::Voter).map(|(_, member)| &member.site).collect();
    // For each site the current voter, otherwise the oldest gateway.
    let mut sites: BTreeMap<&SiteId, NodeId> = BTreeMap::new();
    for (node, member) in of(VotingPolicy::Auto).filter(|(_, member)| !assigned_sites.contains(&member.site)) {
        let best = sites.entry(&member.site).or_insert(*node);
        if current.contains(node) && !current.contains(best) {
            *best = *node;
        }
    }
    let mut candidates: Vec<NodeId> = sites.into_values().collect();
    candidates.sort_by_key(|node| (!current.contains(node), *node));
    let remaining = VOTERS_MAX.saturating_sub(voters.len());
    voters.extend(candidates.into_iter().take(remaining));
    let mut further: Vec<NodeId> = of(VotingPolicy::Auto).map(|(node, _)| *node).filter(|node| !voters.contains(node)).collect();
    further.sort_by_key(|node| (!current.contains(node), *node));
    further.truncate(VOTERS_FOR_FAILOVER.saturating_sub(voters.len()));
    voters.extend(further);
    voters
}

pub struct SiteGroupReconciler {
    pub members: Members,
    pub site: SiteId,
    /// The site group.
    pub group: GroupRef,
}

impl SiteGroupReconciler {
    /// Runs until it is dropped.
    pub async fn run(self) {
        let (mut leadership, mut draining) = (self.group.leadership(), self.members.draining_since.subscribe());
        let mut tenure = None;
        loop {
            draining.borrow_and_update();
            if leadership.borrow_and_update().is_self {
                let roster = self.members.group.state().read().membership().clone();
                let tenure = tenure.get_or_insert_with(|| Tenure::start(self.members.node(), &self.site, &roster, &self.group.members()));
                self.reconcile(&roster, tenure).await;
            } else {
                tenure = None;
            }
            tokio::select! {
                () = tokio::time::sleep(SITE_CHECK_INTERVAL) => {}
                changed = leadership.changed() => if changed.is_err() { return },
                changed = draining.changed() => if changed.is_err() { return },
            }
        }
    }

    async fn reconcile(&self, roster: &Roster, tenure: &Tenure) {
        self.drop_removed_gateways(roster).await;
        let (own, members) = (self.members.node(), self.group.members());
        let draining_since = self.members.draining_since.borrow().filter(|_| is_sole_voter(own, &members));
        let successor = draining_since.and_then(|since| drain_successor(own, &self.site, roster, &members, since.elapsed()));
        let hosts: Vec<NodeId> = self.group.state().read().started_gateways().map(|(id, _)| *id).collect();
        let change = match successor {
            Some(successor) => Some(MembershipChange::SetVoters(BTreeSet::from([successor]))),
            None if draining_since.is_none() && tenure.keeps_vote() => None,
            None => next_site_change(own, &self.site, roster, &members, &hosts, tenure.since.elapsed()),
        };
        if let Some(MembershipChange::SetVoters(voters)) = &change
            && let Err(error) = self.members.record_stand_ins(&self.site, roster, voters).await
        {
            return tracing::warn!(site = %self.site, %error, "cannot pass the site group to another site yet");
        }
        if let Some(change) = change.or_else(|| self.return_to_site(roster, &members)) {
            self.members.apply_change(&self.group, change, &members).await;
        }
    }

    /// Drivers connect from the gateway that leads the site group, so the third voter at another site must not stay its leader.
    fn return_to_site(&self, roster: &Roster, members: &[Member]) -> Option<MembershipChange> {
        let (own, is_at_site) =
            (self.members.node(), |node: &NodeId| roster.members.get(node).is_some_and(|member| member.site == self.site));
        transfer::successor(own, members).filter(|next| is_at_site(next) && !is_at_site(&own))?;
        let state = self.group.state().read();
        let has_drivers = state.all_profiles().any(|profile| profile.driver.is_some());
        (has_drivers || state.all_devices().any(|device| device.connection.is_some())).then_some(MembershipChange::TransferLeadership)
    }

    /// Removed gateways must not delay new semantics of the group's log, nor keep devices.
    async fn drop_removed_gateways(&self, roster: &Roster) {
        let removed: Vec<NodeId> = {
            let state = self.group.state().read();
            let known = state.registered_gateways();
            known.copied().filter(|node| roster.is_removed(*node)).collect::<BTreeSet<_>>().into_iter().collect()
        };
        if removed.is_empty() {
            return;
        }
        if let Err(error) = self.group.propose(Command::Site(SiteCommand::RemoveNodes { nodes: removed })).await {
            tracing::debug!(group = %self.group.id(), %error, "cannot drop removed gateways from the state yet");
        }
    }
}

/// The time for which this gateway has been the leader.
struct Tenure {
    since: Instant,
    /// This gateway belongs to another site, and is the only voter instead of a gateway of the site.
    is_stand_in: bool,
}

impl Tenure {
    fn start(own: NodeId, site: &SiteId, roster: &Roster, members: &[Member]) -> Self {
        let is_at_site = |node: &NodeId| roster.members.get(node).is_some_and(|member| member.site == *site);
        let is_stand_in = is_sole_voter(own, members) && !is_at_site(&own) && members.iter().any(|member| is_at_site(&member.node));
        Self { since: Instant::now(), is_stand_in }
    }

    fn keeps_vote(&self) -> bool {
        self.is_stand_in && self.since.elapsed() < VOTE_RETURN_DELAY
    }
}

fn is_sole_voter(own: NodeId, members: &[Member]) -> bool {
    members.iter().filter(|member| member.voter).map(|member| member.node).eq([own])
}

/// As [`is_caught_up`], with the longer limit for site groups.
fn is_replica_caught_up(member: &Member) -> bool {
    was_contacted_within(member, SITE_CONTACT_AGE_MAX_MS) && member.lag.is_some_and(|lag| lag <= CAUGHT_UP_LAG_MAX)
}

/// The gateway that takes over the vote of `own`, the only voter, which has been draining for `draining`: preferably one of the same site,
/// otherwise one that holds a replica. It must have responded since the drain started, because the site depends on it at once.
fn drain_successor(own: NodeId, site: &SiteId, roster: &Roster, members: &[Member], draining: Duration) -> Option<NodeId> {
    let is_remote = |member: &&Member| roster.members.get(&member.node).map(|listed| listed.site != *site);
    let responded = |member: &&Member| member.last_contact_ms.is_some_and(|age| u128::from(age) <= draining.as_millis());
    let candidates = members
        .iter()
        .filter(|member| member.node != own && is_replica_caught_up(member) && responded(member) && is_remote(member).is_some());
    candidates.min_by_key(|member| (is_remote(member), member.lag, member.last_contact_ms)).map(|member| member.node)
}

/// The members that a group is to have.
#[derive(Debug, PartialEq, Eq)]
struct TargetMembers {
    voters: BTreeSet<NodeId>,
    learners: BTreeSet<NodeId>,
}

impl TargetMembers {
    /// Existing replicas are kept: a gateway never deletes one, and would go on showing its old state. `hosts`: the gateways that have
    /// started one. A new incarnation does not have them as members.
    fn of(site: &SiteId, roster: &Roster, members: &[Member], hosts: &[NodeId], leading: Duration) -> Self {
        let own = gateways_at(site, roster);
        let is_elsewhere = |node: &NodeId| roster.members.get(node).is_some_and(|member| member.site != *site);
        let current = |voter: bool| members.iter().filter(move |member| member.voter == voter).map(|member| member.node);
        let former = hosts.iter().copied().filter(|node| members.iter().all(|member| member.node != *node));
        let mut elsewhere: Vec<NodeId> = current(true).chain(current(false)).chain(former).filter(is_elsewhere).collect();
        let gateways = roster.members.iter().map(|(node, member)| (*node, &member.site));
        let chosen = remote_replicas(site, gateways);
        let lacking = chosen.len().saturating_sub(elsewhere.len());
        elsewhere.extend(chosen.iter().copied().filter(|node| !elsewhere.contains(node)).take(lacking).collect::<Vec<_>>());

        let (voters, surplus) = own.split_at(own.len().min(VOTERS_MAX));
        let mut voters: BTreeSet<NodeId> = voters.iter().copied().collect();
        // Two voters could not lose one, so a third votes: a reachable gateway if there is one, because an unreachable one would block the
        // group. A new leader has had no contact with any member yet, and keeps the current voter.
        let is_new_leader = leading.as_millis() < u128::from(SITE_CONTACT_AGE_MAX_MS);
        let is_available = |node: &&NodeId| {
            members.iter().any(|member| member.node == **node && (is_replica_caught_up(member) || is_new_leader && member.voter))
        };
        let third = elsewhere.iter().find(is_available).or(elsewhere.first()).copied();
        voters.extend(third.filter(|_| !own.is_empty() && own.len().min(VOTERS_MAX).is_multiple_of(2)));
        // If the site has no gateway, the current voters elsewhere keep their votes until it has one.
        voters.extend(current(true).filter(|node| own.is_empty() && is_elsewhere(node)));
        let learners = surplus.iter().copied().chain(elsewhere).filter(|node| !voters.contains(node)).collect();
        Self { voters, learners }
    }
}

/// The next step of `own`, which has been the leader for `leading`. Votes change only when all future voters have caught up, so that a
/// group does not depend on a gateway that is not ready; removed gateways lose their votes regardless.
fn next_site_change(
    own: NodeId,
    site: &SiteId,
    roster: &Roster,
    members: &[Member],
    hosts: &[NodeId],
    leading: Duration,
) -> Option<MembershipChange> {
    let target = TargetMembers::of(site, roster, members, hosts, leading);
    // A new gateway can lead the site group before it has caught up with the mesh group.
    if roster.predates(own) || target.voters.is_empty() {
        return None;
    }
    let voters = current_voters(members);
    // A drained gateway leads until its successor is elected. If it took its vote back, its removal would leave the group without a quorum.
    if !voters.contains(&own) {
        return None;
    }
    let is_member = |node: &NodeId| members.iter().any(|member| member.node == *node);
    if let Some(missing) = target.voters.iter().chain(&target.learners).find(|node| !is_member(node)) {
        return Some(MembershipChange::AddLearner(*missing, roster.members.get(missing)?.address.to_string()));
    }
    let is_ready = |node: &NodeId| *node == own || members.iter().any(|member| member.node == *node && is_replica_caught_up(member));
    let not_removed: BTreeSet<NodeId> = voters.iter().copied().filter(|node| roster.members.contains_key(node)).collect();
    let kept: BTreeSet<NodeId> = voters.iter().chain(&target.voters).chain(&target.learners).copied().collect();
    let next = if target.voters.iter().all(|node| voters.contains(node) || is_ready(node)) { target.voters } else { not_removed };
    // The leader comes first, so that the doors do not wait for an election.
    let mut preferred: Vec<NodeId> = gateways_at(site, roster).into_iter().filter(is_ready).collect();
    preferred.sort_by_key(|node| *node != own);
    let next = avoid_two_voters(next, &voters, &preferred);
    if next.is_empty() || next == voters {
        return members.iter().find(|member| !kept.contains(&member.node)).map(|member| MembershipChange::RemoveMember(member.node));
    }
    // There must be another voter to transfer the leadership to.
    if voters.is_disjoint(&next) {
        return Some(MembershipChange::SetVoters(voters.union(&next).copied().collect()));
    }
    Some(if next.contains(&own) { MembershipChange::SetVoters(next) } else { MembershipChange::TransferLeadership })
}

/// The voters that the group of `site` ends up with, if `current` vote now and all gateways run except those that are `down`.
pub(super) fn planned_site_voters(site: &SiteId, roster: &Roster, current: &BTreeSet<NodeId>, down: &BTreeSet<NodeId>) -> BTreeSet<NodeId> {
    let to_member = |node: &NodeId| {
        let progress = if down.contains(node) { None } else { Some(0) };
        Member { node: *node, voter: current.contains(node), address: String::new(), lag: progress, last_contact_ms: progress }
    };
    let members: Vec<Member> = roster.members.keys().map(to_member).collect();
    let target = TargetMembers::of(site, roster, &members, &[], Duration::MAX);
    avoid_two_voters(target.voters, current, &gateways_at(site, roster))
}

/// The oldest one first.
pub(super) fn gateways_at(site: &SiteId, roster: &Roster) -> Vec<NodeId> {
    roster.members.iter().filter(|(_, member)| member.site == *site).map(|(node, _)| *node).collect()
}

#[cfg(test)]
mod tests;
