//! Hosts this gateway's replicas: starts them from the data on disk, and handles the requests of other gateways. A leader may ask this
//! gateway to host a further replica. Requests for other modules are passed to the service that is registered for
//! the prefix of their method.

use crate::applying::applier::{Engine, RecordSink};
use crate::applying::state_machine::StateMachine;
use crate::error::StartError;
use crate::fatal_error::Failure;
use crate::format::messages::{AppendRequest, AppendResponse, TransferRefusal, TransferRequest, VoteRequest, VoteResponse};
use crate::log_store::LogStore;
use crate::planning;
use crate::propose;
use crate::replica::{Raft, Replica, ReplicaStatus};
use crate::storage::{Log, SnapshotStore};
use crate::supervisor;
use crate::transport::learner_pace::LearnerPace;
use crate::transport::network::PeerClientFactory;
use crate::transport::peers::Peers;
use crate::transport::snapshot_transfer::SnapshotChunk;
use crate::transport::wire::{self, StartReport, StateDigest};
use crate::tuning::Tuning;
use crate::types::{NO_NODE, RaftVote, Types};
use async_trait::async_trait;
use bytes::Bytes;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::raft::{AppendEntriesRequest, AppendError, TransferLeaderRequest};
use parking_lot::RwLock;
use serde::Serialize;
use serde::de::DeserializeOwned;
use spalla_broker::clock::wall_now;
use spalla_broker::essential;
use spalla_broker::rpc::{RpcError, Service};
use spalla_shared::id::{GroupId, NodeId};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::sync::{mpsc, watch};

#[derive(spalla_shared::SendSync)]
pub struct ReplicaHost {
    pub node: NodeId,
    /// host:port at which other gateways reach this one.
    pub address: String,
    pub data: PathBuf,
    pub tuning: Tuning,
    pub engine: Engine,
    pub log: Log,
    pub peers: Arc<Peers>,
    pub sink: Arc<dyn RecordSink>,
    pub failure: Failure,
    pub replicas: RwLock<BTreeMap<GroupId, Arc<Replica>>>,
    /// Number of replicas started.
    pub started: watch::Sender<u64>,
    /// All stored replicas have been started. Before that, this gateway cannot report which ones it has.
    pub ready: AtomicBool,
    /// Groups whose leader asks this gateway to host a replica.
    pub placement_tx: mpsc::Sender<GroupId>,
    pub services: RwLock<Vec<(String, Arc<dyn Service>)>>,
}

impl ReplicaHost {
    pub fn replica(&self, group: &GroupId) -> Option<Arc<Replica>> {
        self.replicas.read().get(group).cloned()
    }

    /// Starts a replica of `group` from the data on disk. A new replica becomes a member when a leader adds it.
    pub async fn start_replica(&self, group: &GroupId) -> Result<Arc<Replica>, StartError> {
        let fail = |reason: String| StartError::Group { group: group.clone(), reason };
        let settings = self.tuning.raft_config(group.as_str()).map_err(|error| fail(error.to_string()))?;
        let store = LogStore::open(self.log.group(group))?;
        let snapshots = SnapshotStore::open(&self.data, group)?;
        let state_machine =
            StateMachine::open(group.clone(), store.clone(), snapshots, self.engine, self.sink.clone(), self.failure.clone())?;
        let (view, pauser) = (state_machine.view.clone(), state_machine.pauser());
        // Peer addresses and removed gateways must be known before the first request is accepted. Only the mesh group has a roster; the
        // empty one of a site group would re-admit removed gateways.
        if *group == GroupId::mesh() {
            let roster = view.state.read().membership().clone();
            self.peers.update_roster(&roster, &BTreeSet::new())?;
        }
        let snapshot_index = view.applied_index();
        let pace = Arc::<LearnerPace>::default();
        let network = PeerClientFactory { node: self.node, group: group.clone(), peers: self.peers.clone(), pace: pace.clone() };
        let raft = Raft::new(self.node.0, settings, network, store, state_machine).await.map_err(|error| fail(error.to_string()))?;
        // Openraft purges the log only after snapshots that it has asked for, and so not after that of the last stop.
        if let Some(upto) = snapshot_index.checked_sub(self.tuning.snapshot_keep) {
            raft.trigger().purge_log(upto).await.map_err(|error| fail(error.to_string()))?;
        }

        // Members from before the restart may be missing in the configuration file.
        for (id, node) in raft.metrics().borrow_watched().membership_config.nodes().filter(|(id, _)| **id != NO_NODE) {
            self.peers.add_if_missing(NodeId(*id), &node.addr);
        }
        let (replica, proposal_rx, leadership_tx) = Replica::new(group.clone(), raft, view, pauser, self.peers.clone(), pace, self.tuning);
        tokio::spawn(essential::task(format!("proposals of {group}"), propose::run(replica.clone(), proposal_rx)));
        tokio::spawn(essential::task(
            format!("supervisor of {group}"),
            supervisor::run(replica.clone(), leadership_tx, self.failure.clone()),
        ));
        if *group == GroupId::mesh() {
            tokio::spawn(essential::task("reviews of leavers".to_owned(), planning::run_reviews(replica.clone())));
        }
        self.replicas.write().insert(group.clone(), replica.clone());
        self.started.send_modify(|count| *count += 1);
        Ok(replica)
    }

    /// Starts a replica of every group whose leader asks this gateway to host one. Runs until the mesh's runtime ends.
    pub async fn serve_placement_requests(self: Arc<Self>, mut placement_rx: mpsc::Receiver<GroupId>) {
        while let Some(group) = placement_rx.recv().await {
            if self.replica(&group).is_some() || !self.is_site_of_mesh(&group) {
                continue;
            }
            tracing::info!(%group, "starting a replica on request of the group's leader");
            if let Err(error) = self.start_replica(&group).await {
                tracing::error!(%group, %error, "cannot start the replica");
            }
        }
    }

    /// Whether `group` belongs to a site that has a gateway in this mesh.
    fn is_site_of_mesh(&self, group: &GroupId) -> bool {
        let Some(site) = group.site() else { return false };
        let mesh = self.replica(&GroupId::mesh());
        mesh.is_some_and(|mesh| mesh.view.state.read().has_member_at(&site))
    }

    /// The replicas of all site groups that have data at this gateway. `None` while the gateway starts.
    pub fn replica_statuses(&self) -> Option<Vec<ReplicaStatus>> {
        if !self.ready.load(Ordering::Acquire) {
            return None;
        }
        let replicas: Vec<Arc<Replica>> = self.replicas.read().values().cloned().collect();
        Some(replicas.iter().filter(|replica| replica.id.site().is_some()).filter_map(|replica| replica.status()).collect())
    }

    /// The highest start number of `node` in the replicas; 0 if they have none.
    pub fn recorded_boot(&self, node: NodeId) -> u64 {
        self.replicas.read().values().filter_map(|replica| Some(replica.view.state.read().started_gateway(&node)?.boot)).max().unwrap_or(0)
    }

    /// Reports what this gateway knows about earlier starts of `peer`.
    pub fn start_report(&self, peer: NodeId) -> Result<StartReport, RpcError> {
        let mesh = self.replica(&GroupId::mesh());
        // Checked before the records are read: a leader has applied everything that was committed until then.
        let is_leader = mesh.as_ref().is_some_and(|mesh| mesh.can_commit());
        let boot = self.recorded_boot(peer);
        if boot > 0 {
            return Ok(StartReport::Started(boot));
        }
        if is_leader {
            return Ok(StartReport::NeverStarted);
        }
        let last_index = match mesh {
            Some(mesh) => mesh.with_metrics(|metrics| metrics.last_log_index),
            None => {
                let store = LogStore::open(self.log.group(&GroupId::mesh())).map_err(|error| RpcError::Failed(error.to_string()))?;
                store.last().map(|last| last.index)
            }
        };
        // The entry that each founding member writes itself has index 0.
        Ok(if last_index.unwrap_or(0) == 0 { StartReport::EmptyLog } else { StartReport::HasData })
    }

    /// A new registration replaces an earlier one of the same prefix. If several prefixes match a method, the longest one applies.
    pub fn register(&self, prefix: &str, service: Arc<dyn Service>) {
        let mut services = self.services.write();
        services.retain(|(registered, _)| registered != prefix);
        services.push((prefix.to_owned(), service));
        services.sort_by_key(|(prefix, _)| std::cmp::Reverse(prefix.len()));
    }

    fn check_destination(&self, node: NodeId) -> Result<(), RpcError> {
        if node == self.node {
            return Ok(());
        }
        Err(RpcError::Rejected(format!("the request is for node {node}, but this is node {}", self.node)))
    }

    /// The replica that a request is addressed to, and the request's body.
    fn decode<T: DeserializeOwned>(&self, bytes: &[u8]) -> Result<(Arc<Replica>, T), RpcError> {
        let request = wire::decode_request::<T>(bytes)?;
        self.check_destination(request.node)?;
        let replica = self.replica(&request.group);
        let replica = replica.ok_or_else(|| RpcError::Rejected(format!("group `{}` has no replica at this gateway", request.group)))?;
        Ok((replica, request.body))
    }

    /// Like [`decode`](Self::decode), for requests that only a leader sends. If the group has no replica here, asks for one to be started;
    /// the leader repeats its request.
    fn decode_or_request_replica<T: DeserializeOwned>(&self, bytes: &[u8]) -> Result<(Arc<Replica>, T), RpcError> {
        let decoded = self.decode(bytes);
        if decoded.is_err()
            && let Ok(request) = wire::decode_request::<T>(bytes)
            && request.node == self.node
            && self.replica(&request.group).is_none()
        {
            // If the queue is full, the leader's next request tries again.
            drop(self.placement_tx.try_send(request.group));
        }
        decoded
    }
}

#[async_trait]
impl Service for ReplicaHost {
    async fn call(&self, peer: NodeId, method: &str, body: Bytes) -> Result<Bytes, RpcError> {
        if self.peers.is_removed(peer) {
            let reason = format!("{} gateway {} reports that gateway {peer} was removed from this mesh", wire::REMOVED, self.node);
            return Err(RpcError::Rejected(reason));
        }
        if let Some(reason) = self.peers.refusal(peer) {
            return Err(RpcError::Rejected(reason));
        }
        // This gateway may have been off when the peer joined, and learns of it through the log. The mesh authority has signed its certificate.
        let is_raft = matches!(method, wire::APPEND | wire::SNAPSHOT | wire::VOTE | wire::PRE_VOTE | wire::TRANSFER_LEADER);
        if peer != self.node && !is_raft && !self.peers.contains(peer) {
            return Err(RpcError::Rejected(format!("node {peer} is not a member of this mesh")));
        }
        match method {
            // Openraft receives appends in the order in which they arrived: nothing before this call waits.
            wire::APPEND => {
                let (replica, request) = self.decode_or_request_replica::<AppendRequest>(&body)?;
                let request = AppendEntriesRequest::<Types>::try_from(request).map_err(RpcError::Rejected)?;
                check_sender(peer, &request.vote)?;
                let committed = request.leader_commit.as_ref().map_or(0, |id| id.index);
                let response = replica.raft.append_entries(request).await;
                if !matches!(response, Err(_) | Ok(Err(AppendError::HigherVote(_)))) {
                    replica.note_leader_commit(committed);
                    replica.note_leader_contact();
                }
                respond(response.map(AppendResponse::from))
            }
            wire::VOTE | wire::PRE_VOTE => {
                let (replica, request) = self.decode::<VoteRequest>(&body)?;
                let request = request.into_raft(replica.with_metrics(|metrics| metrics.vote));
                check_sender(peer, &request.vote)?;
                let response = if method == wire::VOTE { replica.raft.vote(request).await } else { replica.raft.pre_vote(request).await };
                respond(response.map(VoteResponse::from))
            }
            wire::TRANSFER_LEADER => {
                let (replica, request) = self.decode::<TransferRequest>(&body)?;
                let request = TransferLeaderRequest::<Types>::from(request);
                check_sender(peer, request.from_leader())?;
                let response = replica.raft.handle_transfer_leader(request).await;
                respond(response.map(|response| response.map_err(TransferRefusal::from)))
            }
            wire::SNAPSHOT => {
                let (replica, chunk) = self.decode_or_request_replica::<SnapshotChunk>(&body)?;
                check_sender(peer, &chunk.vote.into())?;
                Ok(wire::encode_response(&replica.receive_chunk(chunk).await?))
            }
            wire::PROPOSE => {
                let (replica, request) = self.decode(&body)?;
                replica.pace.note_proposal(peer.0);
                Ok(wire::encode_response(&propose::commit_forwarded(&replica, request).await))
            }
            wire::CLOCK => {
                self.check_destination(wire::decode_request::<()>(&body)?.node)?;
                Ok(wire::encode_response(&wall_now()))
            }
            wire::APPLY_PROGRESS => {
                let (replica, ()) = self.decode(&body)?;
                Ok(wire::encode_response(&replica.apply_progress()))
            }
            wire::START_REPORT => {
                self.check_destination(wire::decode_request::<()>(&body)?.node)?;
                Ok(wire::encode_response(&self.start_report(peer)?))
            }
            wire::REPLICA_STATUSES => match self.replica_statuses() {
                Some(statuses) => Ok(wire::encode_response(&statuses)),
                None => Err(RpcError::Rejected("this gateway is still starting".into())),
            },
            wire::DIGEST => {
                let (replica, ()) = self.decode(&body)?;
                let digest = tokio::task::spawn_blocking(move || {
                    let (position, state) = replica.view.snapshot();
                    StateDigest { applied: crate::types::index_of(&position), digest: state.digest() }
                });
                respond(digest.await)
            }
            other => {
                let service =
                    self.services.read().iter().find(|(prefix, _)| other.starts_with(prefix.as_str())).map(|(_, service)| service.clone());
                match service {
                    Some(service) => service.call(peer, other, body).await,
                    None => Err(RpcError::Rejected(format!("no method `{other}`"))),
                }
            }
        }
    }
}

/// A gateway votes, leads and transfers leadership only in its own name: the one in its certificate.
fn check_sender(peer: NodeId, vote: &RaftVote) -> Result<(), RpcError> {
    let claimed = NodeId(vote.leader_id.voted_for);
    if claimed == peer {
        return Ok(());
    }
    tracing::warn!(%peer, %claimed, "rejected a Raft request that a gateway sent in the name of another one; its key may have been stolen");
    Err(RpcError::Rejected(format!("gateway {peer} sent a request in the name of gateway {claimed}")))
}

fn respond<T: Serialize>(result: Result<T, impl std::fmt::Display>) -> Result<Bytes, RpcError> {
    result.map(|response| wire::encode_response(&response)).map_err(|error| RpcError::Failed(error.to_string()))
}
