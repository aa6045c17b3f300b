//! This gateway's replica of one group. Implements [`Group`]: takes commands for [`propose`](crate::propose), and reports the applied
//! state, the leader and the members.

use crate::applying::applier::StateView;
use crate::applying::catch_up::CatchUp;
use crate::applying::halt::Halt;
use crate::applying::shared_state::SharedState;
use crate::applying::state_machine::{ApplyPauser, StateMachine};
use crate::clock::agreed_clock::{Doubt, TimeOfDay};
use crate::format::records::decode_meta;
use crate::group::{Group, Leadership, Member, PROPOSE_TIMEOUT, ProposeError, Receipt};
use crate::planning::{self, PlanningGroup};
use crate::span::{Span, SpanContext};
use crate::storage::EncodedSnapshot;
use crate::transport::learner_pace::LearnerPace;
use crate::transport::peers::Peers;
use crate::transport::snapshot_transfer::{ChunkResponse, PartialSnapshot, SnapshotChunk};
use crate::tuning::Tuning;
use crate::types::{LogId, RaftVote, RawBytes, Snapshot, SnapshotMeta, Types};
use async_trait::async_trait;
use openraft::Instant as _;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::{RaftMetrics, ServerState};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use spalla_broker::rpc::RpcError;
use spalla_engine::Command;
use spalla_engine::core::semantics;
use spalla_shared::device::OPENING_EXPIRY_MAX_MS;
use spalla_shared::freshness::Freshness;
use spalla_shared::id::{GroupId, NodeId};
use spalla_shared::semantics::BASELINE;
use spalla_shared::time::Timestamp;
use std::collections::BTreeSet;
use std::sync::{Arc, Once};
use std::time::Duration;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::Instant;

/// Queued commands; more are rejected.
const PROPOSALS_MAX: usize = 1024;
/// Clocks that are synchronised by time servers differ by less than this.
const CLOCK_LAG_MAX_MS: u64 = 1_000;
/// Time for a follower to apply what is committed.
const APPLY_LAG_MAX: Duration = Duration::from_secs(2);

pub type Raft = openraft::Raft<Types, StateMachine>;

#[derive(spalla_shared::SendSync)]
pub struct Replica {
    pub id: GroupId,
    pub node: NodeId,
    pub raft: Raft,
    pub view: Arc<StateView>,
    pub pauser: ApplyPauser,
    pub peers: Arc<Peers>,
    pub pace: Arc<LearnerPace>,
    pub tuning: Tuning,
    proposal_tx: mpsc::Sender<PendingProposal>,
    leadership: watch::Receiver<Leadership>,
    /// Time of the last contact with a leader.
    last_leader_contact: Mutex<Option<Instant>>,
    catch_up: Mutex<CatchUp>,
    first_timestamp: Once,
    /// From then on, commands do not wait for a newer semantics version.
    settled_at: Instant,
    incoming_snapshot: tokio::sync::Mutex<PartialSnapshot>,
    planning_turn: tokio::sync::Mutex<()>,
}

/// Time for the gateways of a new mesh to start.
const SETTLING_TIME: Duration = Duration::from_secs(10);

/// A command that is not committed yet.
pub struct PendingProposal {
    pub command: RawBytes,
    pub span: Option<SpanContext>,
    pub deadline: Instant,
    pub reply_tx: oneshot::Sender<Result<Receipt, ProposeError>>,
}

/// Where a command must be sent now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Route {
    Local,
    Remote(NodeId),
    NoLeader,
}

/// The state of one site group's replica at one gateway.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicaStatus {
    pub group: GroupId,
    pub incarnation: u64,
    /// Term of the newest applied entry.
    pub term: u64,
    pub index: u64,
    /// Voter sets, each of which needs a quorum. Two while a membership change is in progress.
    pub voters: Vec<BTreeSet<NodeId>>,
    /// Index of the entry that has set the members.
    pub membership_index: u64,
    /// This gateway is the group's leader and has a quorum.
    pub is_leader: bool,
}

impl ReplicaStatus {
    /// Orders replicas: a later one has everything that an earlier one has, and more.
    pub fn progress(&self) -> (u64, u64, u64) {
        (self.incarnation, self.term, self.index)
    }
}

impl Replica {
    /// Also returns the channel ends for [`propose::run`](crate::propose::run) and [`supervisor::run`](crate::supervisor::run).
    pub fn new(
        id: GroupId,
        raft: Raft,
        view: Arc<StateView>,
        pauser: ApplyPauser,
        peers: Arc<Peers>,
        pace: Arc<LearnerPace>,
        tuning: Tuning,
    ) -> (Arc<Self>, mpsc::Receiver<PendingProposal>, watch::Sender<Leadership>) {
        let (proposal_tx, proposal_rx) = mpsc::channel(PROPOSALS_MAX);
        let (leadership_tx, leadership) = watch::channel(Leadership::default());
        let replica = Self {
            id,
            node: peers.own_node,
            raft,
            view,
            pauser,
            peers,
            pace,
            tuning,
            proposal_tx,
            leadership,
            last_leader_contact: Mutex::new(None),
            catch_up: Mutex::default(),
            first_timestamp: Once::new(),
            settled_at: Instant::now() + SETTLING_TIME,
            incoming_snapshot: Default::default(),
            planning_turn: Default::default(),
        };
        (Arc::new(replica), proposal_rx, leadership_tx)
    }

    pub fn with_metrics<T>(&self, read: impl FnOnce(&RaftMetrics<Types>) -> T) -> T {
        read(&self.raft.metrics().borrow_watched())
    }

    pub fn route(&self) -> Route {
        self.with_metrics(|metrics| match metrics.current_leader {
            Some(leader) if leader == self.node.0 && metrics.state == ServerState::Leader => Route::Local,
            Some(leader) if leader != self.node.0 => Route::Remote(NodeId(leader)),
            _ => Route::NoLeader,
        })
    }

    /// This gateway is the leader: a quorum responded within the time in which no other leader can have been elected, and it has applied
    /// an entry of its own term. The first entry of a term is written by its leader, so everything committed before it is applied too, and
    /// the log's time is known.
    pub fn has_leadership(&self, metrics: &RaftMetrics<Types>) -> bool {
        let caught_up = Self::has_applied_current_term(metrics);
        caught_up && self.view.halted_since().is_none() && self.quorum_age(metrics).is_some_and(|age| age < self.tuning.election_min)
    }

    fn has_applied_current_term(metrics: &RaftMetrics<Types>) -> bool {
        metrics.last_applied.is_some_and(|id| id.committed_leader_id().term == metrics.current_term)
    }

    /// Whether this gateway may stamp and commit commands.
    pub fn can_commit(&self) -> bool {
        self.with_metrics(|metrics| self.has_leadership(metrics))
    }

    /// At most one gateway votes, so no vote of another gateway is needed.
    pub fn has_single_voter(metrics: &RaftMetrics<Types>) -> bool {
        // `voter_ids` would build a set.
        let mut voters = metrics.membership_config.membership().get_joint_config().iter().flatten();
        voters.next().is_none_or(|first| voters.all(|voter| voter == first))
    }

    /// The voters are changing: a quorum needs a majority of the old ones and one of the new ones.
    pub fn is_joint(metrics: &RaftMetrics<Types>) -> bool {
        metrics.membership_config.membership().get_joint_config().len() > 1
    }

    /// The newest membership that this gateway knows is committed.
    pub fn is_membership_committed(metrics: &RaftMetrics<Types>) -> bool {
        metrics.membership_config.log_id() == metrics.committed_membership_config.log_id()
    }

    /// Time since a quorum responded to this leader; zero if this gateway is the only voter.
    fn quorum_age(&self, metrics: &RaftMetrics<Types>) -> Option<Duration> {
        if metrics.state != ServerState::Leader {
            return None;
        }
        if Self::has_single_voter(metrics) && metrics.membership_config.membership().voter_ids().next() == Some(self.node.0) {
            return Some(Duration::ZERO);
        }
        metrics.last_quorum_acked.map(|at| at.elapsed())
    }

    /// Whether this follower should ask for votes: by now, the others accept a new leader. Openraft asks as well, but up to `election_max`
    /// later. One follower after the other asks, so that the votes are not split.
    pub fn is_succession_due(&self, metrics: &RaftMetrics<Types>) -> bool {
        let Some(leader) = metrics.current_leader else { return false };
        let mut successors = metrics.membership_config.membership().voter_ids().filter(|voter| *voter != leader);
        let Some(rank) = successors.position(|voter| voter == self.node.0) else { return false };
        let Some(silence) = self.last_leader_contact.lock().map(|at| at.elapsed()) else { return false };
        let due = self.tuning.election_max + self.tuning.heartbeat.saturating_mul(u32::try_from(rank).unwrap_or(u32::MAX));
        self.view.halted_since().is_none() && silence > due && silence < due + self.tuning.election_min
    }

    pub fn note_leader_contact(&self) {
        *self.last_leader_contact.lock() = Some(Instant::now());
    }

    pub fn note_leader_commit(&self, committed: u64) {
        self.catch_up.lock().note_commit(committed, self.view.applied_index());
    }

    /// Whether the leader sends heartbeats only every few seconds. That of the mesh group does so only while it is alone, because its
    /// heartbeats also show which gateways and buildings are reachable.
    pub fn has_rare_heartbeats(&self, metrics: &RaftMetrics<Types>) -> bool {
        let is_alone = metrics.membership_config.membership().nodes().count() <= 1;
        Self::has_single_voter(metrics) && (is_alone || self.id.site().is_some())
    }

    fn silence_max(&self, metrics: &RaftMetrics<Types>) -> Duration {
        if self.has_rare_heartbeats(metrics) { self.tuning.single_voter_silence_max() } else { self.tuning.election_max }
    }

    /// The time for a leader to stamp a command with. If this gateway's clock is behind the log, it cannot tell how long the group had no
    /// leader. The first stamp after such a period therefore skips ahead far enough that every door opening requested before it has
    /// expired.
    pub fn next_timestamp(&self) -> Timestamp {
        self.first_timestamp.call_once(|| {
            let (time, log_time) = (self.time_of_day(), self.view.clock.time_at(std::time::Instant::now()));
            let may_be_behind = time.doubt == Some(Doubt::Start) || log_time > time.now.plus(CLOCK_LAG_MAX_MS);
            if self.last_leader_contact.lock().is_none() && may_be_behind {
                tracing::warn!(group = %self.id, wall_time = %time.now, %log_time, "clock is behind the log time; the log time keeps advancing");
                self.view.clock.observe(log_time.plus(OPENING_EXPIRY_MAX_MS), std::time::Instant::now());
            }
        });
        self.now()
    }

    pub fn halted(&self) -> ProposeError {
        ProposeError::Halted(self.id.to_string())
    }

    /// `None` if nothing is applied yet.
    pub fn status(&self) -> Option<ReplicaStatus> {
        let (position, incarnation) = self.view.read_with_position(|state| state.own_incarnation());
        let last = position.last_log_id?;
        let (voters, membership_index, is_leader) = self.with_metrics(|metrics| {
            let node_ids = |config: &BTreeSet<u64>| config.iter().copied().map(NodeId).collect();
            let voters = metrics.membership_config.membership().get_joint_config().iter().map(node_ids).collect();
            (voters, metrics.membership_config.log_id().as_ref().map_or(0, |id| id.index), self.has_leadership(metrics))
        });
        let (group, term) = (self.id.clone(), last.committed_leader_id().term);
        Some(ReplicaStatus { group, incarnation, term, index: last.index, voters, membership_index, is_leader })
    }

    /// Receives a part of a snapshot, and installs the snapshot when it is complete.
    pub async fn receive_chunk(&self, chunk: SnapshotChunk) -> Result<ChunkResponse, RpcError> {
        let mut incoming = self.incoming_snapshot.lock().await;
        let Some(bytes) = incoming.add(&chunk)? else { return Ok(ChunkResponse::Continue { next_offset: incoming.next_offset() }) };
        let snapshot = EncodedSnapshot::check(bytes.into())
            .map_err(|reason| RpcError::Failed(format!("the received snapshot is damaged: {reason}")))?;
        tracing::info!(group = %self.id, bytes = snapshot.bytes().len(), "installing a snapshot from the leader");
        Ok(ChunkResponse::Finished { vote: self.install(chunk.vote.into(), snapshot).await?.into() })
    }

    /// Replaces the state with that of a leader whose vote is `vote`. Returns the newest vote: a later one if the snapshot was rejected.
    pub async fn install(&self, vote: RaftVote, snapshot: EncodedSnapshot) -> Result<RaftVote, RpcError> {
        let meta = decode_meta(&snapshot).map_err(RpcError::Failed)?;
        self.check_log_position(&vote, &meta)?;
        self.note_leader_contact();
        let installed = self.raft.install_full_snapshot(vote, Snapshot { meta, snapshot }).await;
        Ok(installed.map_err(|error| RpcError::Failed(error.to_string()))?.vote)
    }

    /// Rejects snapshots whose log position contradicts the local log. Openraft assumes that this cannot happen, and panics.
    fn check_log_position(&self, vote: &RaftVote, meta: &SnapshotMeta) -> Result<(), RpcError> {
        let Some(last) = &meta.last_log_id else { return Err(RpcError::Failed("the snapshot covers no log entry".into())) };
        let contradicts = |applied: &LogId| (*last > *applied) != (last.index > applied.index) && last != applied;
        if let Some(applied) = self.view.last_applied().filter(contradicts) {
            return Err(RpcError::Failed(format!(
                "the snapshot ends at {last}, but {applied} is committed here: the snapshot belongs to another incarnation"
            )));
        }
        if last.committed_leader_id().term > vote.leader_id.term {
            return Err(RpcError::Failed(format!("the snapshot ends at {last}, a later term than its sender's")));
        }
        Ok(())
    }
}

#[async_trait]
impl PlanningGroup for Replica {
    async fn submit(&self, command: &Command, len_max: usize) -> Result<Receipt, ProposeError> {
        let command = command.to_bytes();
        if command.len() > len_max {
            return Err(ProposeError::TooLarge { size: command.len(), max: len_max });
        }
        if self.view.halted_since().is_some() && self.route() == Route::Local {
            return Err(self.halted());
        }
        let (reply_tx, reply_rx) = oneshot::channel();
        let mut span = Span::child(format_args!("commit {}", self.id));
        let proposal = PendingProposal {
            command: RawBytes(command.into()),
            span: span.context(),
            deadline: Instant::now() + PROPOSE_TIMEOUT,
            reply_tx,
        };
        let result = match self.proposal_tx.try_send(proposal) {
            // The reply channel closes without a reply only at shutdown; the command may be in the log.
            Ok(()) => reply_rx.await.unwrap_or(Err(ProposeError::Unknown)),
            Err(mpsc::error::TrySendError::Full(_)) => Err(ProposeError::Busy(PROPOSALS_MAX)),
            Err(mpsc::error::TrySendError::Closed(_)) => Err(ProposeError::Stopping),
        };
        match &result {
            Ok(Receipt { reply: Ok(_), index, .. }) => span.set("spalla.log.index", index),
            Ok(Receipt { reply: Err(rejection), .. }) => span.fail(&rejection.code),
            Err(error) => span.fail(error),
        }
        result
    }

    fn view(&self) -> Arc<StateView> {
        self.view.clone()
    }

    fn planning_turn(&self) -> &tokio::sync::Mutex<()> {
        &self.planning_turn
    }
}

impl Replica {
    /// Fails while a gateway runs a build that cannot decode `command`. A mesh that has just started switches its semantics version on within
    /// moments, and this waits for it.
    async fn wait_known(&self, command: &Command) -> Result<(), ProposeError> {
        let mut applied = self.view.applied();
        loop {
            applied.borrow_and_update();
            let (known, is_switching_on) = {
                let state = self.view.state.read();
                (command.check_known(&state), semantics::is_switching_on(&state, command.since()))
            };
            if !is_switching_on || !matches!(tokio::time::timeout_at(self.settled_at, applied.changed()).await, Ok(Ok(()))) {
                return known.map_err(|rejection| ProposeError::Unsupported(rejection.message.to_string()));
            }
        }
    }
}

#[async_trait]
impl Group for Replica {
    fn id(&self) -> &GroupId {
        &self.id
    }

    fn node(&self) -> NodeId {
        self.node
    }

    async fn propose(&self, mut command: Command) -> Result<Receipt, ProposeError> {
        // Here, because every command passes this point once.
        command.mark_outside_text();
        if command.since() > BASELINE {
            self.wait_known(&command).await?;
        }
        planning::propose(self, command).await
    }

    fn span_of(&self, index: u64) -> Option<SpanContext> {
        self.view.span_of(index)
    }

    fn state(&self) -> &SharedState {
        &self.view.state
    }

    fn now(&self) -> Timestamp {
        let log_time = self.view.clock.time_at(std::time::Instant::now());
        self.time_of_day().now.max(log_time)
    }

    fn time_of_day(&self) -> TimeOfDay {
        self.peers.clock.read()
    }

    async fn wait_clock_compared(&self) {
        self.peers.clock.wait_ready().await;
    }

    fn applied(&self) -> watch::Receiver<u64> {
        self.view.applied()
    }

    fn leadership(&self) -> watch::Receiver<Leadership> {
        self.leadership.clone()
    }

    fn freshness(&self) -> Freshness {
        let (leader, quorum_age, silence_max) =
            self.with_metrics(|metrics| (metrics.current_leader.map(NodeId), self.quorum_age(metrics), self.silence_max(metrics)));
        let age = quorum_age.or_else(|| self.last_leader_contact.lock().map(|at| at.elapsed()));
        // Others then take over as if the group were unreachable.
        let halted_for = self.view.halted_since().map(|since| since.elapsed());
        let age = age.max(halted_for);
        Freshness {
            applied: self.view.applied_index(),
            leader,
            stale: leader.is_none() || halted_for.is_some() || age.is_none_or(|age| age > silence_max),
            leader_seen_ms: age.map(|age| u64::try_from(age.as_millis()).unwrap_or(u64::MAX)),
        }
    }

    fn is_loaded(&self) -> bool {
        self.view.has_seen_member(self.node.0)
    }

    fn is_behind(&self) -> bool {
        // An election compares logs, not states: the winner may have applied little of its log.
        let (is_current_leader, silence_max) = self.with_metrics(|metrics| {
            (metrics.state == ServerState::Leader && Self::has_applied_current_term(metrics), self.silence_max(metrics))
        });
        let current_at = self.catch_up.lock().current_at(self.view.applied_index());
        !is_current_leader && current_at.is_none_or(|at| at.elapsed() > silence_max + APPLY_LAG_MAX)
    }

    fn halt(&self) -> Option<Halt> {
        self.view.halt()
    }

    fn is_membership_changing(&self) -> bool {
        self.with_metrics(|metrics| Self::is_joint(metrics) || metrics.membership_config.log_id().as_ref() > metrics.last_applied.as_ref())
    }

    fn members(&self) -> Vec<Member> {
        self.with_metrics(|metrics| {
            let membership = metrics.membership_config.membership();
            let voters: Vec<u64> = membership.voter_ids().collect();
            let newest = metrics.last_log_index.unwrap_or(0);
            let member = |(id, node): (&u64, &openraft::BasicNode)| Member {
                node: NodeId(*id),
                voter: voters.contains(id),
                address: node.addr.clone(),
                lag: metrics.replication.as_ref().and_then(|matched| {
                    let matched = matched.get(id)?.as_ref().map_or(0, |id| id.index);
                    Some(newest.saturating_sub(matched))
                }),
                last_contact_ms: metrics.heartbeat.as_ref().and_then(|responses| {
                    let age = responses.get(id)?.as_ref()?.elapsed();
                    Some(u64::try_from(age.as_millis()).unwrap_or(u64::MAX))
                }),
            };
            membership.nodes().map(member).collect()
        })
    }
}
