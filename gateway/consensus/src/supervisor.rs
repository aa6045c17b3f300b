//! Supervises one group: publishes its leader, reports fatal errors, takes snapshots when they are due, and starts an election as soon
//! as a silent leader can be replaced. In a group with one voter it also replaces openraft's election clock, which such a group does not
//! need, by rare heartbeats that show learners that the leader is up.

use crate::fatal_error::Failure;
use crate::group::Leadership;
use crate::operations::interrupted_change::InterruptedChange;
use crate::replica::Replica;
use crate::tuning::SINGLE_VOTER_HEARTBEAT;
use crate::types::Types;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::Fatal;
use openraft::{RaftMetrics, ServerState};
use spalla_shared::id::NodeId;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

/// Interval between two elections that the only voter starts. Storing its vote may take as long on a busy disk, and a new election cancels
/// the previous one.
const ELECTION_INTERVAL: Duration = Duration::from_secs(3);

/// Pause after a change of the metrics, which change several times for each command.
const PASS_INTERVAL: Duration = Duration::from_millis(5);

/// Interval at which a halted leader looks for a gateway that is not halted.
const HAND_OVER_INTERVAL: Duration = Duration::from_secs(5);

/// Runs until the group stops.
pub async fn run(replica: Arc<Replica>, leadership_tx: watch::Sender<Leadership>, failure: Failure) {
    let mut metrics = replica.raft.metrics();
    let mut clock = ElectionClock::default();
    let mut hand_over_at = None;
    let mut interrupted = InterruptedChange::default();
    loop {
        let (current, running, role) = replica
            .with_metrics(|metrics| (leadership(&replica, metrics), metrics.running_state.clone(), VotingRole::of(&replica, metrics)));
        match running {
            Ok(()) => {}
            Err(Fatal::Stopped) => return,
            Err(error) => {
                leadership_tx.send_replace(Leadership::default());
                failure.set(format!("group `{}`: {error}", replica.id));
                return;
            }
        }
        leadership_tx.send_if_modified(|published| {
            let changed = *published != current;
            if changed {
                tracing::info!(group = %replica.id, leader = ?current.leader.map(|node| node.0), is_self = current.is_self, term = current.term, "leadership changed");
                *published = current;
            }
            changed
        });
        // The learners of the mesh group decide about doors with their replicas.
        if replica.id.site().is_some() {
            replica.with_metrics(|metrics| replica.pace.set_learners(metrics.membership_config.membership().non_write_voter_ids()));
        }
        if replica.view.is_snapshot_due(replica.tuning.snapshot_len) {
            replica.view.note_snapshot_triggered();
            drop(replica.raft.trigger().snapshot().await);
        }
        if replica.view.halted_since().is_some() && is_due(hand_over_at, HAND_OVER_INTERVAL) {
            hand_over_at = Some(Instant::now());
            let replica = replica.clone();
            tokio::spawn(async move { replica.hand_over_if_halted().await });
        }
        interrupted.complete_if_due(&replica);
        let pause = clock.tick(&replica, role).await;
        tokio::select! {
            changed = metrics.changed() => match changed {
                Ok(()) => tokio::time::sleep(PASS_INTERVAL).await,
                Err(_) => return,
            },
            // A lost quorum does not change the metrics.
            () = tokio::time::sleep(pause) => {}
        }
    }
}

fn leadership(replica: &Replica, metrics: &RaftMetrics<Types>) -> Leadership {
    Leadership { leader: metrics.current_leader.map(NodeId), is_self: replica.has_leadership(metrics), term: metrics.current_term }
}

/// This gateway's role in the votes of the group.
#[derive(Clone, Copy, PartialEq, Eq)]
enum VotingRole {
    /// There are several voters, a change to one voter is not committed yet, or learners need frequent heartbeats: openraft's clock is used.
    MultiVoter,
    /// The only voter, and the leader.
    SoleVoterLeading,
    /// The only voter, which must become the leader.
    SoleVoter,
    /// Only other gateways vote, or there is no voter yet.
    NonVoter,
}

impl VotingRole {
    fn of(replica: &Replica, metrics: &RaftMetrics<Types>) -> Self {
        let has_vote = metrics.membership_config.membership().get_joint_config().iter().any(|voters| voters.contains(&replica.node.0));
        if !has_vote && metrics.state == ServerState::Learner && Replica::is_membership_committed(metrics) {
            return Self::NonVoter;
        }
        let is_voter = metrics.membership_config.membership().voter_ids().next() == Some(replica.node.0);
        // The leader may have transferred its vote in an entry that is not replicated yet: until that entry is committed, it must be able
        // to be elected again.
        match (Replica::has_single_voter(metrics) && Replica::is_membership_committed(metrics), is_voter, metrics.state) {
            (false, ..) => Self::MultiVoter,
            (true, true, ServerState::Leader) if replica.has_rare_heartbeats(metrics) => Self::SoleVoterLeading,
            (true, true, ServerState::Leader) => Self::MultiVoter,
            (true, true, _) => Self::SoleVoter,
            (true, false, _) => Self::NonVoter,
        }
    }
}

#[derive(Default)]
struct ElectionClock {
    /// Whether openraft's clock is stopped. It runs at first.
    raft_clock_stopped: bool,
    heartbeat_at: Option<Instant>,
    election_at: Option<Instant>,
}

impl ElectionClock {
    /// Does what is due, and returns the time until the next call.
    async fn tick(&mut self, replica: &Replica, role: VotingRole) -> Duration {
        let raft_clock_stopped = role != VotingRole::MultiVoter;
        if raft_clock_stopped != self.raft_clock_stopped {
            replica.raft.runtime_config().tick(!raft_clock_stopped);
            replica.raft.runtime_config().elect(!raft_clock_stopped);
            self.raft_clock_stopped = raft_clock_stopped;
        }
        match role {
            VotingRole::MultiVoter => {
                // Less often than the metrics change: a second election would cancel the first one.
                let may_elect = is_due(self.election_at, replica.tuning.heartbeat / 2);
                if may_elect && replica.with_metrics(|metrics| replica.is_succession_due(metrics)) {
                    self.election_at = Some(Instant::now());
                    drop(replica.raft.trigger().elect(true).await);
                }
                // Several times within the shortest election timeout.
                replica.tuning.election_min / 8
            }
            VotingRole::NonVoter => SINGLE_VOTER_HEARTBEAT,
            VotingRole::SoleVoterLeading => {
                if is_due(self.heartbeat_at, SINGLE_VOTER_HEARTBEAT) {
                    self.heartbeat_at = Some(Instant::now());
                    drop(replica.raft.trigger().heartbeat().await);
                }
                SINGLE_VOTER_HEARTBEAT
            }
            VotingRole::SoleVoter => {
                if is_due(self.election_at, ELECTION_INTERVAL) {
                    self.election_at = Some(Instant::now());
                    drop(replica.raft.trigger().elect(false).await);
                }
                ELECTION_INTERVAL
            }
        }
    }
}

fn is_due(last: Option<Instant>, every: Duration) -> bool {
    last.is_none_or(|last| last.elapsed() >= every)
}
