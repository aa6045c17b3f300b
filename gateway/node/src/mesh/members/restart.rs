//! Upgrades restart one gateway after the other: the leader allows the next restart only while the others can decide without that gateway.
//! The gateway itself checks what only it knows: the quorum of its site groups, and emergencies in its building.

use super::{Members, MembershipError, is_caught_up};
use serde::{Deserialize, Serialize};
use spalla_api::ErrorCode;
use spalla_broker::rpc::Request;
use spalla_consensus::Member;
use spalla_engine::emergencies::evacuation::evacuations;
use spalla_shared::id::{GroupId, NodeId};
use std::time::Duration;
use tokio::time::Instant;

/// Time for a gateway to stop, so that its absence is noticed before another one is allowed to restart.
const TURN: Duration = Duration::from_secs(60);

/// Requests permission to restart this gateway.
#[derive(Serialize, Deserialize)]
pub(super) struct RestartRequest(pub NodeId);

impl Request for RestartRequest {
    const METHOD: &'static str = "member.restart";
    type Response = Result<(), MembershipError>;
}

/// The gateway that may restart now. Kept by the leader only, in memory.
#[derive(Debug, Default)]
pub(super) struct RestartTurn {
    term: u64,
    holder: Option<NodeId>,
    /// When the turn began. Without a holder: when this leader was first asked.
    since: Option<Instant>,
}

impl RestartTurn {
    /// A new leader waits for one turn, because it does not know whom the previous one has allowed to restart.
    fn take(&mut self, node: NodeId, term: u64, now: Instant) -> Result<(), String> {
        if self.term != term {
            *self = Self { term, holder: None, since: Some(now) };
        }
        let is_over = self.since.is_none_or(|since| now.duration_since(since) >= TURN);
        match self.holder {
            _ if is_over => *self = Self { term, holder: Some(node), since: Some(now) },
            Some(holder) if holder == node => {}
            Some(holder) => return Err(format!("gateway {holder} is restarting")),
            None => return Err("the mesh has elected a new leader".into()),
        }
        Ok(())
    }
}

/// Why the mesh needs this gateway now.
fn find_obstacle(node: NodeId, leader: NodeId, members: &[Member]) -> Option<String> {
    let voters = members.iter().filter(|member| member.voter);
    let others: Vec<&Member> = voters.clone().filter(|member| member.node != node).collect();
    let (ready, missing): (Vec<&Member>, Vec<&Member>) = others.iter().partition(|member| member.node == leader || is_caught_up(member));
    // One or two voters cannot decide without the other one, whatever happens.
    let is_enough = ready.len() > voters.count() / 2 || missing.is_empty();
    let missing: Vec<String> = missing.iter().map(|member| member.node.to_string()).collect();
    (!is_enough).then(|| {
        format!("without it, the mesh would have no quorum, because these gateways are unreachable or behind: {}", missing.join(", "))
    })
}

fn refusal(node: NodeId, reason: &str) -> MembershipError {
    MembershipError::new(ErrorCode::Conflict, format!("gateway {node} must not restart now: {reason}"))
}

impl Members {
    /// Allows this gateway to restart within the next minute. Fails with `conflict` while the mesh or a building needs it.
    pub async fn allow_restart(&self) -> Result<(), MembershipError> {
        let node = self.node();
        if self.has_emergency() {
            return Err(refusal(node, &format!("{} has a lockdown, a fire release or an evacuation", self.config.site)));
        }
        if let Some(dependent) = self.dependent_site().await {
            let missing: Vec<String> = dependent.unreachable.iter().map(NodeId::to_string).collect();
            let site = dependent.site;
            let missing = missing.join(", ");
            return Err(refusal(
                node,
                &format!("without it, {site} would have no quorum, because these gateways are unreachable: {missing}"),
            ));
        }
        let result = self.at_leader(&RestartRequest(node), || self.allow_restart_here(node)).await;
        result.map_err(|error| error.without_leader("the mesh has no leader; check `spalla mesh status`"))
    }

    fn has_emergency(&self) -> bool {
        let site_group = self.mesh.upgrade().and_then(|mesh| mesh.group(&GroupId::of_site(&self.config.site)));
        let has_mode = site_group.and_then(|group| crate::mode_report::of(&group)).is_some_and(|modes| modes.is_in_force());
        has_mode || evacuations(&self.group.state().read()).contains_key(&self.config.site)
    }

    pub(super) async fn allow_restart_here(&self, node: NodeId) -> Result<(), MembershipError> {
        let members = self.group.members();
        let conflict = |reason: String| refusal(node, &reason);
        if let Some(obstacle) = find_obstacle(node, self.node(), &members) {
            return Err(conflict(obstacle));
        }
        if members.len() > 1 {
            self.restart_turn.lock().take(node, self.leadership().term, Instant::now()).map_err(conflict)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn member(node: u64, voter: bool, last_contact_ms: u64) -> Member {
        Member { node: NodeId(node), voter, address: String::new(), lag: Some(0), last_contact_ms: Some(last_contact_ms) }
    }

    #[test]
    fn a_gateway_restarts_only_while_the_others_have_a_quorum() {
        let is_allowed = |node: u64, members: &[Member]| find_obstacle(NodeId(node), NodeId(1), members).is_none();
        let three = |ages: [u64; 3]| [member(1, true, ages[0]), member(2, true, ages[1]), member(3, true, ages[2])];
        assert!(is_allowed(2, &three([0, 0, 100])) && is_allowed(1, &three([0, 0, 100])));
        assert!(!is_allowed(2, &three([0, 0, 60_000])), "gateway 1 would be alone");
        assert!(is_allowed(3, &three([0, 0, 60_000])), "the others decide already without it");
        assert!(is_allowed(1, &[member(1, true, 0)]) && is_allowed(1, &[member(1, true, 0), member(2, true, 100)]));
        assert!(!is_allowed(1, &[member(1, true, 0), member(2, true, 60_000)]));
        assert!(is_allowed(4, &[member(1, true, 0), member(4, false, 0)]));
    }

    #[test]
    fn gateways_restart_one_after_the_other() {
        let (mut turn, start) = (RestartTurn::default(), Instant::now());
        let mut take = |node: u64, term: u64, seconds: u64| turn.take(NodeId(node), term, start + Duration::from_secs(seconds));
        assert!(take(1, 4, 0).is_err(), "the previous leader may have allowed another one");
        assert_eq!((take(1, 4, 60), take(1, 4, 70)), (Ok(()), Ok(())));
        assert_eq!(take(2, 4, 80), Err("gateway 1 is restarting".into()));
        assert_eq!(take(2, 4, 120), Ok(()));
        assert!(take(3, 5, 121).is_err());
    }
}
