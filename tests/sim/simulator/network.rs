//! Calls between simulated gateways. Request and response each take some time, or are lost.

use super::gateway::SimGroup;
use super::{InjectedBug, SimRaft, SimTypes};
use futures::Stream;
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Timeout};
use openraft::network::{RPCOption, RPCTypes};
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse, VoteRequest,
    VoteResponse,
};
use openraft::{BasicNode, OptionalSend, RaftNetworkFactory, RaftNetworkV2};
use spalla_consensus::parts::{AppendResults, EncodedSnapshot, RaftVote, Snapshot, pipeline_appends};
use spalla_shared::id::NodeId;
use std::fmt::Display;
use std::future::Future;
use std::time::Duration;
use tokio::sync::oneshot;

/// As in a gateway: an append may wait for the follower's fsync, and a snapshot for its installation.
const APPEND_TIMEOUT: Duration = Duration::from_secs(2);
const SNAPSHOT_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Clone)]
pub struct SimNetwork {
    pub node: NodeId,
    pub group: SimGroup,
}

impl RaftNetworkFactory<SimTypes> for SimNetwork {
    type Network = SimPeerClient;

    async fn new_client(&mut self, target: u64, _node: &BasicNode) -> SimPeerClient {
        SimPeerClient { network: self.clone(), target: NodeId(target), append_timeout_min: APPEND_TIMEOUT }
    }

    async fn new_heartbeat_client(&mut self, target: u64, _node: &BasicNode) -> SimPeerClient {
        SimPeerClient { network: self.clone(), target: NodeId(target), append_timeout_min: Duration::ZERO }
    }
}

/// Client for one other gateway.
pub struct SimPeerClient {
    network: SimNetwork,
    target: NodeId,
    append_timeout_min: Duration,
}

impl SimPeerClient {
    async fn call<A, E, F>(
        &self,
        action: RPCTypes,
        timeout: Duration,
        call: impl FnOnce(SimRaft) -> F + Send + 'static,
    ) -> Result<A, RPCError<SimTypes>>
    where
        A: Send + 'static,
        E: Display + Send + 'static,
        F: Future<Output = Result<A, E>> + Send + 'static,
    {
        let (from, to) = (self.network.node, self.target);
        let round_trip = async {
            wait_for_delivery(self.network.group.environment.message_delay(from, to)).await;
            let Some((process, raft)) = self.network.group.running_gateways.find(to) else { return std::future::pending().await };
            let (reply_tx, reply_rx) = oneshot::channel();
            process.spawn(async move { drop(reply_tx.send(call(raft).await.map_err(|error| error.to_string()))) });
            // The receiver crashed before it responded.
            let Ok(response) = reply_rx.await else { return std::future::pending().await };
            wait_for_delivery(self.network.group.environment.message_delay(to, from)).await;
            response
        };
        match tokio::time::timeout(timeout, round_trip).await {
            Ok(response) => response.map_err(|error| RPCError::Network(NetworkError::from_string(error))),
            Err(_) => Err(RPCError::Timeout(Timeout { action, id: from.0, target: to.0, timeout })),
        }
    }

    async fn append(&self, rpc: AppendEntriesRequest<SimTypes>, timeout: Duration) -> Result<AppendResult<SimTypes>, RPCError<SimTypes>> {
        self.report_leader(&rpc.vote);
        let is_lost = !rpc.entries.is_empty() && self.network.group.environment.lock().are_entries_lost;
        let deliver =
            move |raft: SimRaft| async move { if is_lost { std::future::pending().await } else { raft.append_entries(rpc).await } };
        let mut result = self.call(RPCTypes::AppendEntries, timeout, deliver).await?;
        // Gateways send no hints.
        if let Err(AppendError::Conflict { hint, .. }) = &mut result {
            *hint = None;
        }
        Ok(result)
    }

    fn report_leader(&self, vote: &RaftVote) {
        if vote.committed {
            self.network.group.environment.leader_request_sent(self.network.node, vote.leader_id.term);
        }
    }
}

async fn wait_for_delivery(delay: Option<Duration>) {
    match delay {
        Some(delay) => tokio::time::sleep(delay).await,
        None => std::future::pending().await,
    }
}

impl RaftNetworkV2<SimTypes> for SimPeerClient {
    type SnapshotData = EncodedSnapshot;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<SimTypes>,
        option: RPCOption,
    ) -> Result<AppendResult<SimTypes>, RPCError<SimTypes>> {
        self.append(rpc, option.hard_ttl().max(self.append_timeout_min)).await
    }

    /// Unlike in a gateway, appends may arrive out of order.
    fn stream_append<'s, S>(&'s mut self, input: S, option: RPCOption) -> AppendResults<'s, SimTypes>
    where
        S: Stream<Item = AppendEntriesRequest<SimTypes>> + OptionalSend + Unpin + 'static,
    {
        let timeout = option.hard_ttl().max(self.append_timeout_min);
        let client = &*self;
        pipeline_appends(input, move |rpc| client.append(rpc, timeout))
    }

    async fn vote(&mut self, rpc: VoteRequest<SimTypes>, option: RPCOption) -> Result<VoteResponse<SimTypes>, RPCError<SimTypes>> {
        self.call(RPCTypes::Vote, option.soft_ttl(), |raft| async move { raft.vote(rpc).await }).await
    }

    async fn pre_vote(&mut self, rpc: VoteRequest<SimTypes>, option: RPCOption) -> Result<VoteResponse<SimTypes>, RPCError<SimTypes>> {
        if self.network.group.bug == InjectedBug::PreVoteAlwaysGranted {
            return Ok(VoteResponse::new(rpc.vote, None, true));
        }
        self.call(RPCTypes::PreVote, option.soft_ttl(), |raft| async move { raft.pre_vote(rpc).await }).await
    }

    async fn full_snapshot(
        &mut self,
        vote: RaftVote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<SimTypes>, StreamingError<SimTypes>> {
        self.report_leader(&vote);
        let send = self
            .call(RPCTypes::InstallSnapshot, SNAPSHOT_TIMEOUT, move |raft| async move { raft.install_full_snapshot(vote, snapshot).await });
        // `biased`, because a random choice would make runs irreproducible.
        tokio::select! {
            biased;
            closed = cancel => Err(StreamingError::Closed(closed)),
            sent = send => Ok(sent?),
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<SimTypes>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<SimTypes>, RPCError<SimTypes>> {
        self.call(RPCTypes::TransferLeader, option.soft_ttl(), |raft| async move { raft.handle_transfer_leader(request).await }).await
    }
}
