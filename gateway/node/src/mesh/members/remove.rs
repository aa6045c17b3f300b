//! Removes a gateway from the mesh permanently. Rejected if the remaining gateways would have no quorum, or if history would be lost that
//! only this gateway has: the others fetch it first (`spalla_history`).
//!
//! A running gateway is drained first: if it is the only voter of a site group, it transfers its vote, so that none of its commands is lost
//! with it. The site of a dead gateway continues from a replica (`super::incarnation`).
//!
//! ```text
//! operator -> leader of the mesh -- member.drain --> the gateway: `super::reconcile` transfers its votes
//!             leader of the mesh: Remove (log) -> `super::reconcile` removes the member from each group -> the gateway stops
//! ```

use super::{CHANGE_TIMEOUT, CHECK_INTERVAL, Members, MembershipError, REQUEST_TIMEOUT, is_reachable, reconcile};
use crate::mesh::removal_mark;
use futures::future::join_all;
use serde::{Deserialize, Serialize};
use spalla_api::ErrorCode;
use spalla_api::mesh::members::RemovedMember;
use spalla_broker::rpc::Request;
use spalla_consensus::{Member, Mesh};
use spalla_engine::Command;
use spalla_engine::command::MemberCommand;
use spalla_engine::state::roster::Roster;
use spalla_history::{HistoryCoverage, MissingHistory, describe_missing, history_lost_without};
use spalla_shared::id::{Actor, GroupId, NodeId};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::sync::{MutexGuard, watch};
use tokio::time::Instant;

/// Time for a successor to respond and to get the vote.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(7);
/// Time for a gateway to be drained, including its response.
const DRAIN_RESPONSE_TIMEOUT: Duration = Duration::from_secs(8);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoveRequest {
    pub node: NodeId,
    /// Remove it even if the remaining gateways have no quorum, or if history is lost.
    pub force: bool,
    /// Credentials that it signed remain valid.
    pub keep_credentials: bool,
    pub by: Actor,
}

impl Request for RemoveRequest {
    const METHOD: &'static str = "member.remove";
    type Response = Result<RemovedMember, MembershipError>;
}

/// Drains the callee. The response is that of [`Members::drain`].
#[derive(Serialize, Deserialize)]
pub(super) struct Drain;

impl Request for Drain {
    const METHOD: &'static str = "member.drain";
    type Response = bool;
}

impl Members {
    /// Sends the request to the leader, wherever it is. A leader that is to be removed transfers leadership first.
    pub async fn remove(&self, request: &RemoveRequest) -> Result<RemovedMember, MembershipError> {
        let _in_progress = self.removals_in_progress.read().await;
        let result = self.at_leader(request, || self.remove_here(request)).await;
        // The others already reject this gateway, so it was removed. Whether it has left all groups is not known here.
        if result.is_err() && request.node == self.node() && self.is_evicted() {
            let members = self.group.members();
            let voters = members.iter().filter(|member| member.voter && member.node != request.node).map(|member| member.node);
            return Ok(RemovedMember { node: request.node, voters: voters.collect(), done: false, warning: None, survival: Vec::new() });
        }
        result.map_err(|error| {
            error.without_leader(
                "cannot remove a gateway: the mesh has no leader. Check `spalla mesh status` and bring voters back; \
                 if they are lost for good, use `spalla mesh promote` at the last gateway, or `spalla recover`",
            )
        })
    }

    pub(super) async fn remove_here(&self, request: &RemoveRequest) -> Result<RemovedMember, MembershipError> {
        let node = request.node;
        let _lock = self.removal_lock.lock().await;
        // The caller waits a little longer than this.
        let deadline = Instant::now() + CHANGE_TIMEOUT * 4 / 5;
        let mut is_drained = true;
        let mut voters_lock = None;
        let mut site_warning = None;
        let mut unique_history = UniqueHistory::default();
        if self.check_quorum(node, request.force)? {
            let is_running = self.may_be_running(node).await;
            unique_history = self.check_history(node, is_running, request.force).await?;
            if node == self.node() {
                self.pass_leadership().await?;
                return Err(MembershipError::not_leader());
            }
            if is_running {
                // One limit for both calls, because a gateway that has just died answers neither.
                let asked_at = Instant::now();
                if !request.force {
                    self.check_site_quorums(node, DRAIN_RESPONSE_TIMEOUT).await?;
                }
                is_drained = self.call(node, &Drain, DRAIN_RESPONSE_TIMEOUT.saturating_sub(asked_at.elapsed())).await.unwrap_or(false);
                site_warning = self.stand_in_warning(node).filter(|_| is_drained);
                // Leadership may have changed meanwhile. The new leader serialises removals by itself.
                if !self.leadership().is_self {
                    return Err(MembershipError::not_leader());
                }
                self.check_quorum(node, request.force)?;
                unique_history = self.check_history(node, is_running, request.force).await?;
                voters_lock = self.withdraw_needed_vote(node).await?;
            } else {
                site_warning = self.loss_warning(node).await;
            }
        }
        let consequences = self.consequences(request);
        let command = Command::Member(MemberCommand::Remove { node, keep_credentials: request.keep_credentials, by: request.by.clone() });
        self.group.propose(command).await?.reply?;
        drop(voters_lock);
        loop {
            let members = self.group.members();
            let done = !members.iter().any(|member| member.node == node);
            if done || Instant::now() > deadline || !self.leadership().is_self {
                let roster = self.group.state().read().membership().clone();
                let voters: Vec<NodeId> = reconcile::next_voters(&roster, &members).into_iter().collect();
                let lacks_witness = (roster.members.len() == 2 || voters.len().is_multiple_of(2))
                    .then(|| "with one more gateway at another site (a witness), the mesh can lose one more voter".to_owned());
                let not_drained = (!is_drained).then(|| {
                    "the removed gateway did not confirm in time that the latest changes of its site are replicated: they may be lost, so \
                     repeat the latest blocks and lockdowns there"
                        .to_owned()
                });
                let warnings: Vec<String> = consequences
                    .into_iter()
                    .chain(site_warning)
                    .chain(lacks_witness)
                    .chain(not_drained)
                    .chain(unique_history.warning())
                    .collect();
                let warning = Some(warnings.join("; ")).filter(|text| !text.is_empty());
                return Ok(RemovedMember { node, voters, done, warning, survival: Vec::new() });
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }

    /// Makes another gateway the leader. The only voter has no one to transfer the leadership to, so it passes on its vote.
    async fn pass_leadership(&self) -> Result<(), MembershipError> {
        let members = self.group.members();
        if reconcile::current_voters(&members).len() > 1 {
            return self.transfer_here(None).await.map(drop);
        }
        let mut remaining = self.group.state().read().membership().clone();
        remaining.members.remove(&self.node());
        let _lock = self.voters_lock.lock().await;
        self.mesh()?.set_voters(self.group.id(), &reconcile::next_voters(&remaining, &members)).await?;
        let mut leadership = self.group.leadership();
        drop(tokio::time::timeout(REQUEST_TIMEOUT, leadership.wait_for(|now| !now.is_self)).await);
        Ok(())
    }

    /// What people will notice at the doors after the removal.
    fn consequences(&self, request: &RemoveRequest) -> Vec<String> {
        let mesh = self.group.state().read();
        let Some(site) = mesh.mesh_member(&request.node).map(|member| &member.site) else { return Vec::new() };
        let is_last = mesh.membership().members.values().filter(|member| member.site == *site).count() == 1;
        let doors = (is_last && mesh.devices_at(site).next().is_some())
            .then(|| format!("the site {site} has no gateway left: its doors get no commands, and its alarms reach nobody"));
        let codes =
            (!request.keep_credentials).then(|| "the QR codes that it signed no longer open doors: send those passes again".to_owned());
        doors.into_iter().chain(codes).collect()
    }

    /// A change of voters needs a majority of the old ones too, and a removed gateway stops. So if that majority needs `node`, as with two
    /// voters, it loses its vote before its removal. It gets the vote back if it is still in the roster when the lock is released.
    async fn withdraw_needed_vote(&self, node: NodeId) -> Result<Option<MutexGuard<'_, ()>>, MembershipError> {
        let members = self.group.members();
        let stays = |member: &&Member| member.node != node && (member.node == self.node() || is_reachable(member));
        let has_majority = |voters: &BTreeSet<NodeId>| {
            members.iter().filter(stays).filter(|member| voters.contains(&member.node)).count() * 2 > voters.len()
        };
        let mut remaining = self.group.state().read().membership().clone();
        remaining.members.remove(&node);
        let next = reconcile::next_voters(&remaining, &members);
        // The remaining voters lack a majority only with `force`.
        if has_majority(&reconcile::current_voters(&members)) || !has_majority(&next) {
            return Ok(None);
        }
        let lock = self.voters_lock.lock().await;
        self.mesh()?.set_voters(self.group.id(), &next).await?;
        Ok(Some(lock))
    }

    /// Stops this gateway as soon as another one rejects it as removed.
    pub(super) async fn stop_when_evicted(self) {
        // Not held across the await: the mesh must be able to stop.
        let Some(mut evicted) = self.mesh.upgrade().map(|mesh| mesh.evicted()) else { return };
        let Ok(reason) = evicted.wait_for(Option::is_some).await.map(|reason| reason.clone().unwrap_or_default()) else { return };
        if let Some(mesh) = self.mesh.upgrade() {
            self.stop_after_removal(&mesh, reason).await;
        }
    }

    /// Stops this gateway because it was removed. If the removal was requested here, the caller gets its response first.
    pub(super) async fn stop_after_removal(&self, mesh: &Mesh, reason: String) {
        removal_mark::write(&self.config.data, &reason);
        let _responded = tokio::time::timeout(CHANGE_TIMEOUT, self.removals_in_progress.write()).await;
        mesh.fail(reason);
    }

    /// Whether `node` may be running. If not, nothing waits for it.
    async fn may_be_running(&self, node: NodeId) -> bool {
        match self.group.members().into_iter().find(|member| member.node == node) {
            Some(member) if member.last_contact_ms.is_some() => is_reachable(&member),
            // A new leader has had no contact with any gateway yet.
            Some(_) => self.can_reach(node).await,
            None => false,
        }
    }

    /// Checks that the remaining voters have a quorum. Returns whether `node` is a member at all.
    fn check_quorum(&self, node: NodeId, force: bool) -> Result<bool, MembershipError> {
        let mut remaining = self.group.state().read().membership().clone();
        if remaining.members.remove(&node).is_none() {
            return Ok(false);
        }
        let members = self.group.members();
        let mut voters = reconcile::ready_voters(&remaining, &members);
        voters.remove(&node);
        if voters.is_empty() {
            let message =
                format!("cannot remove {}: it is the only voter; add another gateway first (`spalla mesh invite`)", self.name_of(node));
            return Err(MembershipError::new(ErrorCode::Conflict, message));
        }
        let is_available =
            |voter: &NodeId| *voter == self.node() || members.iter().any(|member| member.node == *voter && is_reachable(member));
        let unreachable: Vec<NodeId> = voters.iter().copied().filter(|voter| !is_available(voter)).collect();
        let available = voters.len() - unreachable.len();
        if force || available * 2 > voters.len() {
            return Ok(true);
        }
        let names: Vec<String> = unreachable.iter().map(|node| self.name_of(*node)).collect();
        let message = format!(
            "removing {} would leave the mesh without a quorum: only {available} of {} remaining voters are reachable ({} {} unreachable). \
             Bring the unreachable ones back, or remove them first. --force removes the gateway anyway",
            self.name_of(node),
            voters.len(),
            names.join(", "),
            if names.len() == 1 { "is" } else { "are" },
        );
        Err(MembershipError::new(ErrorCode::Conflict, message))
    }
}

/// The history that would be lost with one gateway.
#[derive(Default)]
struct UniqueHistory {
    missing: BTreeMap<GroupId, MissingHistory>,
    /// Remaining gateways that did not report their history.
    unresponsive: Vec<NodeId>,
}

impl UniqueHistory {
    fn warning(&self) -> Option<String> {
        (!self.missing.is_empty())
            .then(|| format!("history that only the removed gateway had is lost: {}", describe_missing(&self.missing)))
    }
}

impl Members {
    /// Returns the history that would be lost with `node`; rejects the removal if there is any, unless `force` is set. `is_running`: the
    /// gateway is up, so the others can fetch its history.
    async fn check_history(&self, node: NodeId, is_running: bool, force: bool) -> Result<UniqueHistory, MembershipError> {
        let unique = self.find_unique_history(node).await;
        if force || unique.missing.is_empty() {
            return Ok(unique);
        }
        let name = self.name_of(node);
        let missing = describe_missing(&unique.missing);
        let mut message = format!("removing {name} would lose history that no other reachable gateway has: {missing}. ");
        if !unique.unresponsive.is_empty() {
            let names: Vec<String> = unique.unresponsive.iter().map(|node| self.name_of(*node)).collect();
            let names = names.join(", ");
            message
                .push_str(&format!("It may be at {names}, which did not report its history: bring that gateway back or upgrade it first"));
        } else if is_running {
            message.push_str("The other gateways are fetching it: retry after `spalla mesh status` shows a complete history");
        } else {
            message.push_str(&format!("If {name} can still start, bring it back until the other gateways have fetched its history"));
        }
        let abandoned = self.abandoned_sites(&unique);
        if !abandoned.is_empty() {
            let sites = abandoned.join(", ");
            message.push_str(&format!(". No gateway is left at {sites}, so that history is not fetched: keep it with `spalla backup`"));
        }
        message.push_str(". With --force, the gateway is removed and this history is lost");
        Err(MembershipError::new(ErrorCode::Conflict, message))
    }

    /// Asks all gateways. Remaining gateways that do not respond count as having no history; the one to be removed counts as having
    /// everything, unless it never started.
    async fn find_unique_history(&self, node: NodeId) -> UniqueHistory {
        let (members, has_started) = {
            let state = self.group.state().read();
            let members: Vec<NodeId> = state.membership().members.keys().copied().collect();
            (members, state.started_gateway(&node).is_some())
        };
        let requests = members.into_iter().map(async |member| (member, self.history_of(member).await));
        let (removed, others): (Vec<_>, Vec<_>) = join_all(requests).await.into_iter().partition(|(member, _)| *member == node);
        let removed = removed.into_iter().find_map(|(_, history)| history).or_else(|| (!has_started).then(Vec::new));
        let unresponsive = others.iter().filter(|(_, history)| history.is_none()).map(|(other, _)| *other).collect();
        let mut remaining: Vec<Vec<HistoryCoverage>> = others.into_iter().filter_map(|(_, history)| history).collect();
        // If no remaining gateway responds, the result is the same as with one that has no history.
        if remaining.is_empty() {
            remaining.push(Vec::new());
        }
        UniqueHistory { missing: history_lost_without(removed.as_deref(), &remaining), unresponsive }
    }

    /// Sites without a gateway: their groups get no new replicas.
    fn abandoned_sites(&self, unique: &UniqueHistory) -> Vec<String> {
        let state = self.group.state().read();
        let has_gateway = |site| state.has_member_at(&site);
        unique.missing.keys().filter_map(GroupId::site).filter(|site| !has_gateway(site.clone())).map(|site| site.to_string()).collect()
    }
}

/// While this guard exists, the site groups of which this gateway is the only voter transfer their votes.
struct DrainGuard<'a>(&'a watch::Sender<Option<Instant>>);

impl<'a> DrainGuard<'a> {
    fn start(draining_since: &'a watch::Sender<Option<Instant>>, now: Instant) -> Self {
        draining_since.send_replace(Some(now));
        Self(draining_since)
    }
}

impl Drop for DrainGuard<'_> {
    fn drop(&mut self) {
        self.0.send_replace(None);
    }
}

impl Members {
    /// Drains this gateway. Returns whether every site group with a replica here has a quorum without it.
    pub(super) async fn drain(&self) -> bool {
        let started = Instant::now();
        self.yield_site_groups().await;
        let _guard = DrainGuard::start(&self.draining_since, started);
        while !self.is_dispensable() {
            if started.elapsed() > DRAIN_TIMEOUT {
                return false;
            }
            self.send_heartbeats().await;
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
        true
    }

    /// A successor must respond during the drain. A group with one voter has a heartbeat only every five seconds, and a late response to
    /// it does not count.
    async fn send_heartbeats(&self) {
        let Some(mesh) = self.mesh.upgrade() else { return };
        for group in mesh.groups().iter().filter(|group| group.id().site().is_some()) {
            if let Err(error) = mesh.send_heartbeat(group.id()).await {
                tracing::debug!(group = %group.id(), %error, "cannot send a heartbeat");
            }
        }
    }

    /// A group whose membership is changing does not count.
    fn is_dispensable(&self) -> bool {
        let Some(mesh) = self.mesh.upgrade() else { return false };
        let mut remaining = self.group.state().read().membership().clone();
        remaining.members.remove(&self.node());
        let groups = mesh.groups();
        let mut site_groups = groups.iter().map(|group| group.id()).filter(|id| id.site().is_some());
        site_groups.all(|id| mesh.committed_voters(id).is_some_and(|voters| has_quorum_without(self.node(), &voters, &remaining)))
    }
}

/// Gateways that were removed earlier may not have lost their votes yet, and do not count.
fn has_quorum_without(own: NodeId, voters: &BTreeSet<NodeId>, remaining: &Roster) -> bool {
    !voters.contains(&own) || remaining.has_majority_of(voters)
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_engine::state::roster::{Member, VotingPolicy};
    use spalla_shared::time::Timestamp;

    #[test]
    fn gateway_is_dispensable_if_the_remaining_voters_have_a_quorum() {
        let listed = |node: u64| {
            let member = Member { site: "hq".into(), address: "h:1".into(), voting: VotingPolicy::Auto, joined_at: Timestamp(0) };
            (NodeId(node), member)
        };
        let roster = Roster { newest_id: NodeId(9), members: [1, 2, 4].map(listed).into(), ..Roster::default() };
        let is_dispensable = |own: u64, voters: &[u64]| {
            let mut remaining = roster.clone();
            remaining.members.remove(&NodeId(own));
            has_quorum_without(NodeId(own), &voters.iter().copied().map(NodeId).collect(), &remaining)
        };
        assert!(is_dispensable(1, &[2]), "another gateway has its vote");
        assert!(!is_dispensable(1, &[1]));
        assert!(!is_dispensable(1, &[1, 2]), "two voters cannot lose one");
        assert!(is_dispensable(1, &[1, 2, 4]));
        assert!(!is_dispensable(1, &[1, 2, 3]), "3 was removed a moment ago");
    }
}
