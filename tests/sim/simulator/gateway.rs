//! One simulated gateway, from its start to its crash, and the registry of running gateways.

use super::disk::SimDisk;
use super::network::SimNetwork;
use super::process::SimProcess;
use super::state_machine::SimStateMachine;
use super::{InjectedBug, SimRaft, SimTypes};
use crate::environment::SimEnvironment;
use crate::history::digest;
use openraft::Instant as _;
use openraft::errors::{ClientWriteError, RaftError};
use openraft::rt::{WatchReceiver, watch};
use openraft::type_config::alias::WatchReceiverOf;
use openraft::{BasicNode, RaftMetrics, ServerState};
use parking_lot::Mutex;
use spalla_consensus::parts::{Applier, LogStore, Proposal, RawBytes, StateView, index_of};
use spalla_consensus::{Engine, NullSink, ProposeError, Receipt, SharedState, Tuning};
use spalla_engine::Command;
use spalla_shared::id::{GroupId, NodeId};
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The running gateways by node.
#[derive(Clone, Default)]
pub struct RunningGateways(Arc<Mutex<BTreeMap<NodeId, (SimProcess, SimRaft)>>>);

impl RunningGateways {
    pub fn find(&self, node: NodeId) -> Option<(SimProcess, SimRaft)> {
        self.0.lock().get(&node).cloned()
    }
}

/// The configuration that all gateways of a simulation share.
#[derive(Clone)]
pub struct SimGroup {
    pub voters: Vec<NodeId>,
    pub tuning: Tuning,
    pub engine: Engine,
    pub environment: Arc<SimEnvironment>,
    pub bug: InjectedBug,
    pub running_gateways: RunningGateways,
}

/// A command that was confirmed to its proposer.
#[derive(Clone, Debug)]
pub struct ConfirmedCommand {
    /// As in [`AppliedEntry::command`](crate::history::AppliedEntry::command).
    pub command: u64,
    /// `None` if the proposer got its confirmation before the command was committed, because of an injected bug.
    pub receipt: Option<Receipt>,
}

#[derive(Clone)]
pub struct SimGateway {
    pub node: NodeId,
    group: SimGroup,
    disk: SimDisk,
    process: SimProcess,
    raft: SimRaft,
    view: Arc<StateView>,
}

impl SimGateway {
    /// Starts the group's replica from `disk`, as a real gateway does.
    pub async fn start(group: &SimGroup, disk: &SimDisk, node: NodeId) -> Result<Self, String> {
        let process = SimProcess::default();
        let starting = process.spawn(start_raft(group.clone(), disk.clone(), node, process.clone()));
        let (raft, view) = starting.await.map_err(|error| error.to_string())??;
        group.running_gateways.0.lock().insert(node, (process.clone(), raft.clone()));
        let members: BTreeMap<u64, BasicNode> = group.voters.iter().map(|node| (node.0, BasicNode::new(node.to_string()))).collect();
        let bootstrapping = raft.clone();
        // Fails at every start but the first.
        drop(process.spawn(async move { drop(bootstrapping.initialize(members).await) }).await);
        process.spawn(supervise(raft.metrics(), group.environment.clone(), node));
        Ok(Self { node, group: group.clone(), disk: disk.clone(), process, raft, view })
    }

    /// Simulates a power failure.
    pub fn crash(self) {
        self.group.running_gateways.0.lock().remove(&self.node);
        self.process.kill();
        self.disk.lose_power();
    }

    /// The term in which this gateway is the leader; `None` if it is not, or cannot be sure any more. Unlike a real
    /// gateway, it need not have applied an entry of its own term.
    pub fn leading_term(&self) -> Option<u64> {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let quorum_age = metrics.last_quorum_acked.map(|at| at.elapsed())?;
        (metrics.state == ServerState::Leader && quorum_age < self.group.tuning.election_min).then_some(metrics.current_term)
    }

    pub fn state(&self) -> &SharedState {
        &self.view.state
    }

    /// Index of the newest applied entry, and the digest of the state at that index.
    pub fn applied_digest(&self) -> (u64, String) {
        let (position, state) = self.view.snapshot();
        (index_of(&position), state.digest())
    }

    /// Raft status for failure messages.
    pub fn describe(&self) -> String {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        format!(
            "{} {:?} in term {}, log to {:?}, applied {:?}, follows {:?}, running {:?}",
            self.node,
            metrics.state,
            metrics.current_term,
            metrics.last_log_index,
            metrics.last_applied.as_ref().map(|id| id.index),
            metrics.current_leader,
            metrics.running_state
        )
    }

    /// The newest sets of voters in the log, committed or not.
    pub fn voters(&self) -> Vec<BTreeSet<u64>> {
        self.raft.metrics().borrow_watched().membership_config.membership().get_joint_config().clone()
    }

    /// Leader only.
    pub async fn set_voters(&self, voters: BTreeSet<u64>) -> Result<(), String> {
        let raft = self.raft.clone();
        let changed = self.process.spawn(async move { raft.change_membership(voters, true).await.map(drop) });
        changed.await.map_err(|error| error.to_string())?.map_err(|error| error.to_string())
    }

    /// Commits `command`, stamped with `at`. Leader only.
    pub async fn propose(&self, command: &Command, at: Timestamp) -> Result<ConfirmedCommand, ProposeError> {
        if self.leading_term().is_none() {
            return Err(ProposeError::NoQuorum("mesh".into()));
        }
        let bytes = command.to_bytes();
        let command = digest(&[&bytes, &at.0.to_be_bytes()]);
        let proposal = Proposal { at, command: RawBytes(bytes.into()), span: None };
        let (raft, mut metrics) = (self.raft.clone(), self.raft.metrics());
        let before = metrics.borrow_watched().last_log_index;
        let written = self.process.spawn(async move { raft.client_write(proposal).await });
        if self.group.bug == InjectedBug::ConfirmedBeforeCommit {
            let appended = metrics.wait_until(|metrics| metrics.last_log_index > before).await;
            return appended.map(|_| ConfirmedCommand { command, receipt: None }).map_err(|_| ProposeError::Unknown);
        }
        match written.await {
            Ok(Ok(response)) => {
                let (at, reply) = response.data.0.ok_or(ProposeError::Unknown)?;
                Ok(ConfirmedCommand { command, receipt: Some(Receipt { index: response.log_id.index, at, reply }) })
            }
            Ok(Err(RaftError::APIError(ClientWriteError::ForwardToLeader(_)))) => Err(ProposeError::NoQuorum("mesh".into())),
            Ok(Err(_)) | Err(_) => Err(ProposeError::Unknown),
        }
    }
}

async fn start_raft(group: SimGroup, disk: SimDisk, node: NodeId, process: SimProcess) -> Result<(SimRaft, Arc<StateView>), String> {
    let settings = group.tuning.raft_config("mesh").map_err(|error| error.to_string())?;
    let store = LogStore::open(disk.log_file(&process)).map_err(|error| error.to_string())?;
    let applier = Applier::new(GroupId::mesh(), group.engine, Arc::new(NullSink));
    let view = applier.view.clone();
    let machine = SimStateMachine { node, group: group.clone(), applier, disk, previous: None };
    machine.load()?;
    let network = SimNetwork { node, group };
    let raft = SimRaft::new(node.0, settings, network, store, machine).await.map_err(|error| error.to_string())?;
    Ok((raft, view))
}

/// Reports when Raft stops by itself. A real gateway would stop.
async fn supervise(mut metrics: WatchReceiverOf<SimTypes, RaftMetrics<SimTypes>>, environment: Arc<SimEnvironment>, node: NodeId) {
    loop {
        let changed: Result<(), watch::RecvError> = metrics.changed().await;
        let ended = match &metrics.borrow_watched().running_state {
            Err(reason) => Some(reason.to_string()),
            Ok(()) if changed.is_err() => Some("openraft's core task has ended".to_owned()),
            Ok(()) => None,
        };
        if let Some(reason) = ended {
            environment.raft_stopped(node, reason);
            return;
        }
    }
}
