//! Sends openraft's requests to one other gateway.

use crate::format::messages::{self, AppendRequest, AppendResponse, TransferRefusal, TransferRequest};
use crate::storage::EncodedSnapshot;
use crate::transport::learner_pace::LearnerPace;
use crate::transport::peers::{PeerConnections, Peers};
use crate::transport::pipeline::{AppendResults, pipeline_appends};
use crate::transport::snapshot_transfer;
use crate::transport::wire;
use crate::types::{Snapshot, Types};
use futures::Stream;
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Timeout, Unreachable};
use openraft::network::{RPCOption, RPCTypes};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::type_config::alias::VoteOf;
use openraft::{BasicNode, OptionalSend, RaftNetworkFactory, RaftNetworkV2};
use serde::Serialize;
use serde::de::DeserializeOwned;
use spalla_broker::rpc::{Peer, RpcError};
use spalla_shared::id::{GroupId, NodeId};
use std::future::Future;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Semaphore;

/// Size of all appends without a response. With more, full appends on a slow line would wait for earlier ones until they time out.
const APPENDS_LEN_MAX: u32 = 256 * 1024;
/// Appends may wait for the follower's fsync.
const APPEND_TIMEOUT: Duration = Duration::from_secs(2);

pub struct PeerClientFactory {
    pub node: NodeId,
    pub group: GroupId,
    pub peers: Arc<Peers>,
    pub pace: Arc<LearnerPace>,
}

impl RaftNetworkFactory<Types> for PeerClientFactory {
    type Network = PeerClient;

    async fn new_client(&mut self, target: u64, node: &BasicNode) -> PeerClient {
        self.peers.add_if_missing(NodeId(target), &node.addr);
        PeerClient {
            node: self.node,
            target: NodeId(target),
            group: self.group.clone(),
            peers: self.peers.clone(),
            pace: self.pace.clone(),
            append_budget: Semaphore::new(APPENDS_LEN_MAX as usize),
            append_timeout_min: APPEND_TIMEOUT,
        }
    }

    /// Openraft sends no heartbeat while the previous one waits for its response. If that took longer than their interval, a follower with
    /// a slow disk would start an election.
    async fn new_heartbeat_client(&mut self, target: u64, node: &BasicNode) -> PeerClient {
        PeerClient { append_timeout_min: Duration::ZERO, ..self.new_client(target, node).await }
    }
}

/// Client for one group's replica at another gateway.
pub struct PeerClient {
    node: NodeId,
    target: NodeId,
    group: GroupId,
    peers: Arc<Peers>,
    pace: Arc<LearnerPace>,
    /// Limits the bytes of appends in flight; permits are granted in the order of requests.
    append_budget: Semaphore,
    append_timeout_min: Duration,
}

impl PeerClient {
    async fn call<Q: Serialize, A: DeserializeOwned>(
        &self,
        select: fn(&PeerConnections) -> &Peer,
        method: &str,
        body: Q,
        timeout: Duration,
    ) -> Result<A, RpcError> {
        let body = wire::encode_request(&self.group, self.target, body);
        wire::decode_response(&self.peers.call(self.target, select, method, body, timeout).await?)
    }

    /// Sends one of several appends that may be in flight.
    async fn append(&self, rpc: AppendEntriesRequest<Types>, timeout: Duration) -> Result<AppendResult<Types>, RPCError<Types>> {
        let (previous, last) = (rpc.prev_log_id, rpc.last_log_id());
        let body = wire::encode_request(&self.group, self.target, AppendRequest::from(rpc));
        let len = u32::try_from(body.len()).unwrap_or(APPENDS_LEN_MAX).min(APPENDS_LEN_MAX);
        // The semaphore is never closed.
        let _permit = self.append_budget.acquire_many(len).await;
        let response = self.peers.call(self.target, |connections| &connections.raft, wire::APPEND, body, timeout).await;
        let response = response.and_then(|bytes| wire::decode_response::<AppendResponse>(&bytes));
        let result = response.and_then(|response| response.into_result(previous, last).map_err(|reason| RpcError::Failed(reason.into())));
        result.map_err(|error| self.rpc_error(error, RPCTypes::AppendEntries, timeout))
    }

    async fn request_vote(
        &self,
        action: RPCTypes,
        method: &str,
        rpc: VoteRequest<Types>,
        timeout: Duration,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        let response: messages::VoteResponse = self.call_raft(action, method, messages::VoteRequest::from(rpc), timeout).await?;
        Ok(response.into())
    }

    async fn call_raft<Q: Serialize, A: DeserializeOwned>(
        &self,
        action: RPCTypes,
        method: &str,
        body: Q,
        timeout: Duration,
    ) -> Result<A, RPCError<Types>> {
        self.call(|connections| &connections.raft, method, body, timeout).await.map_err(|error| self.rpc_error(error, action, timeout))
    }

    fn rpc_error(&self, error: RpcError, action: RPCTypes, timeout: Duration) -> RPCError<Types> {
        match error {
            RpcError::Timeout => RPCError::Timeout(Timeout { action, id: self.node.0, target: self.target.0, timeout }),
            RpcError::Unreachable | RpcError::Rejected(_) => RPCError::Unreachable(Unreachable::from_string(error)),
            RpcError::Failed(_) => RPCError::Network(NetworkError::from_string(error)),
        }
    }
}

impl RaftNetworkV2<Types> for PeerClient {
    type SnapshotData = EncodedSnapshot;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> Result<AppendResult<Types>, RPCError<Types>> {
        self.append(rpc, option.hard_ttl().max(self.append_timeout_min)).await
    }

    /// An append without entries may have to wait for the fsync of earlier ones.
    fn stream_append<'s, S>(&'s mut self, input: S, option: RPCOption) -> AppendResults<'s, Types>
    where
        S: Stream<Item = AppendEntriesRequest<Types>> + OptionalSend + Unpin + 'static,
    {
        let timeout = option.hard_ttl().max(self.append_timeout_min);
        let client = &*self;
        pipeline_appends(client.pace.paced(client.target.0, input), move |rpc| client.append(rpc, timeout))
    }

    async fn vote(&mut self, rpc: VoteRequest<Types>, option: RPCOption) -> Result<VoteResponse<Types>, RPCError<Types>> {
        self.request_vote(RPCTypes::Vote, wire::VOTE, rpc, option.soft_ttl()).await
    }

    async fn pre_vote(&mut self, rpc: VoteRequest<Types>, option: RPCOption) -> Result<VoteResponse<Types>, RPCError<Types>> {
        self.request_vote(RPCTypes::PreVote, wire::PRE_VOTE, rpc, option.soft_ttl()).await
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<Types>,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        let timeout = option.hard_ttl();
        let send_chunk = |chunk, timeout| self.call(|connections| &connections.snapshot, wire::SNAPSHOT, chunk, timeout);
        tokio::select! {
            sent = snapshot_transfer::send(vote, &snapshot.snapshot, timeout, send_chunk) => {
                let vote = sent.map_err(|error| self.rpc_error(error, RPCTypes::InstallSnapshot, timeout))?;
                Ok(SnapshotResponse::new(vote))
            }
            closed = cancel => Err(StreamingError::Closed(closed)),
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<Types>, RPCError<Types>> {
        let request = TransferRequest::from(request);
        let response: Result<(), TransferRefusal> =
            self.call_raft(RPCTypes::TransferLeader, wire::TRANSFER_LEADER, request, option.soft_ttl()).await?;
        Ok(response.map_err(Into::into))
    }
}
