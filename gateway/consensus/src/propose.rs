//! Commits commands: batches them, sends them to the leader wherever it is, and returns the result of `apply` once this gateway has
//! applied them, too.
//!
//! Commands that were certainly not committed are retried until the deadline. Commands that may have been committed are never repeated
//! here.

use crate::group::{PROPOSE_TIMEOUT, ProposeError, Receipt};
use crate::replica::{PendingProposal, Replica, Route};
use crate::span::SpanContext;
use crate::transport::wire;
use crate::types::{Proposal, RawBytes};
use futures::{Stream, StreamExt, TryStreamExt};
use openraft::errors::ClientWriteError;
use openraft::raft::WriteOption;
use serde::{Deserialize, Serialize};
use spalla_broker::rpc::RpcError;
use spalla_shared::id::NodeId;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Semaphore, mpsc};
use tokio::time::Instant;

/// Number and bytes of commands in one batch. A larger command is sent alone.
const BATCH_MAX: usize = 256;
const BATCH_LEN_MAX: usize = 128 * 1024;
/// Batches in flight.
const BATCHES_MAX: usize = 16;
/// Commands gather while the previous batch is in flight, but no longer than this. So a command in an idle group never waits, a busy
/// group on a local network has one large batch in flight, and a longer round trip allows more of them.
const GATHER_TIME_MAX: Duration = Duration::from_millis(10);
/// Part of a forwarded batch's time that is reserved for the response.
const RESPONSE_TIME: Duration = Duration::from_millis(200);
/// Time to wait for a connection to a leader that may be down. After that, the leader is determined again, while the attempt to connect goes
/// on. Short, because it adds to the time of a failover.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(5);
/// Interval for checking which gateway is the leader.
const LEADER_POLL_INTERVAL: Duration = Duration::from_millis(25);

/// An encoded command, and the span that proposed it.
type TracedCommand = (RawBytes, Option<SpanContext>);

/// A batch that is forwarded to the leader. The response has one [`ProposeResult`] for each command, in order.
#[derive(Serialize, Deserialize)]
pub struct ProposeRequest {
    commands: Vec<RawBytes>,
    /// One for each command.
    spans: Vec<Option<SpanContext>>,
    /// Time in which the leader must respond.
    budget_ms: u64,
}

/// The outcome of one command.
#[derive(Serialize, Deserialize)]
pub enum ProposeResult {
    Committed(Receipt),
    /// Not committed; another gateway may be the leader.
    NotLeader,
    Failed(ProposeError),
}

/// Commits the commands in `proposal_rx`. Runs until the mesh's runtime ends.
pub async fn run(replica: Arc<Replica>, mut proposal_rx: mpsc::Receiver<PendingProposal>) {
    let permits = Arc::new(Semaphore::new(BATCHES_MAX));
    let mut deferred = None;
    loop {
        let Ok(permit) = permits.clone().acquire_owned().await else { return };
        let first = match deferred.take() {
            Some(first) => first,
            None => match proposal_rx.recv().await {
                Some(first) => first,
                None => return,
            },
        };
        let mut len = first.command.0.len();
        let mut batch = vec![first];
        while batch.len() < BATCH_MAX {
            let Ok(next) = proposal_rx.try_recv() else { break };
            len += next.command.0.len();
            if len > BATCH_LEN_MAX {
                deferred = Some(next);
                break;
            }
            batch.push(next);
        }
        let replica = replica.clone();
        let submitted = tokio::spawn(async move {
            submit_batch(&replica, batch).await;
            drop(permit);
        });
        if deferred.is_none() && proposal_rx.len() < BATCH_MAX {
            drop(tokio::time::timeout(GATHER_TIME_MAX, submitted).await);
        }
    }
}

async fn submit_batch(replica: &Replica, mut batch: Vec<PendingProposal>) {
    // The oldest command is first and has the earliest deadline.
    let Some(deadline) = batch.first().map(|first| first.deadline) else { return };
    loop {
        // Drops commands whose caller has given up: it may have sent the same command elsewhere, and this copy must not be committed after
        // that one.
        batch.retain(|proposal| !proposal.reply_tx.is_closed());
        if batch.is_empty() || Instant::now() >= deadline {
            break;
        }
        let commands: Vec<TracedCommand> = batch.iter().map(|proposal| (proposal.command.clone(), proposal.span)).collect();
        let results = match replica.route() {
            Route::Local if replica.can_commit() => commit(replica, commands, deadline).await,
            Route::Remote(leader) => forward(replica, leader, commands, deadline).await,
            Route::Local | Route::NoLeader => commands.iter().map(|_| ProposeResult::NotLeader).collect(),
        };
        let mut retries = Vec::new();
        for (proposal, result) in batch.into_iter().zip(results) {
            match result {
                // The send fails if the caller has given up.
                ProposeResult::Committed(receipt) => drop(proposal.reply_tx.send(Ok(receipt))),
                ProposeResult::Failed(error) => drop(proposal.reply_tx.send(Err(error))),
                ProposeResult::NotLeader => retries.push(proposal),
            }
        }
        batch = retries;
        if !batch.is_empty() {
            tokio::time::sleep(LEADER_POLL_INTERVAL).await;
        }
    }
    for proposal in batch {
        drop(proposal.reply_tx.send(Err(ProposeError::NoQuorum(replica.id.to_string()))));
    }
}

/// Commits a batch that another gateway forwarded, or rejects it if this gateway is not the leader.
pub async fn commit_forwarded(replica: &Replica, request: ProposeRequest) -> Vec<ProposeResult> {
    let deadline = Instant::now() + Duration::from_millis(request.budget_ms).min(PROPOSE_TIMEOUT);
    let spans = request.spans.into_iter().chain(std::iter::repeat(None));
    commit(replica, request.commands.into_iter().zip(spans).collect(), deadline).await
}

/// Stamps the commands and waits until they are applied here. Leader only.
async fn commit(replica: &Replica, commands: Vec<TracedCommand>, deadline: Instant) -> Vec<ProposeResult> {
    let count = commands.len();
    let all = |result: fn(&Replica) -> ProposeResult| (0..count).map(|_| result(replica)).collect();
    // An isolated leader must not fill its log with entries that no quorum will commit.
    while !replica.can_commit() {
        if replica.view.halted_since().is_some() {
            return all(|replica| ProposeResult::Failed(replica.halted()));
        }
        if replica.route() != Route::Local {
            return all(|_| ProposeResult::NotLeader);
        }
        if Instant::now() >= deadline {
            return all(|replica| ProposeResult::Failed(ProposeError::NoQuorum(replica.id.to_string())));
        }
        tokio::time::sleep(LEADER_POLL_INTERVAL).await;
    }
    // At the start of a gateway. Its own clock may be wrong, and the time of the log never goes back.
    if tokio::time::timeout_at(deadline, replica.peers.clock.wait_ready()).await.is_err() {
        return all(|replica| ProposeResult::Failed(ProposeError::NoQuorum(replica.id.to_string())));
    }
    let at = replica.next_timestamp();
    let proposals: Vec<Proposal> = commands.into_iter().map(|(command, span)| Proposal { at, command, span }).collect();
    let written = match tokio::time::timeout_at(deadline, replica.raft.client_write_many(proposals, WriteOption::default())).await {
        Ok(Ok(written)) => written,
        Ok(Err(_)) => return all(|_| ProposeResult::Failed(ProposeError::Stopping)),
        Err(_) => return all(|_| ProposeResult::Failed(ProposeError::Unknown)),
    };
    let responses = collect_responses(written, count, deadline).await.into_iter();
    let results = responses.map(|response| match response {
        Some(Ok(written)) => match written.response.0 {
            Some((at, reply)) => ProposeResult::Committed(Receipt { index: written.log_id.index, at, reply }),
            None => ProposeResult::Failed(ProposeError::Unknown),
        },
        Some(Err(ClientWriteError::ForwardToLeader(_))) => ProposeResult::NotLeader,
        // Discarded, stopped or timed out: the command may still be committed.
        _ => ProposeResult::Failed(ProposeError::Unknown),
    });
    results.collect()
}

/// The responses to `count` commands; `None` for those without one when the stream ended or the deadline passed.
async fn collect_responses<T, E>(responses: impl Stream<Item = Result<T, E>>, count: usize, deadline: Instant) -> Vec<Option<T>> {
    // A leader that steps down ends the stream early, and an ended stream must not be polled again.
    let mut responses = std::pin::pin!(responses.fuse());
    let mut collected = Vec::with_capacity(count);
    while collected.len() < count {
        let response = tokio::time::timeout_at(deadline, responses.try_next()).await;
        collected.push(response.ok().and_then(Result::ok).flatten());
    }
    collected
}

async fn forward(replica: &Replica, leader: NodeId, commands: Vec<TracedCommand>, deadline: Instant) -> Vec<ProposeResult> {
    let count = commands.len();
    let all = |result: fn() -> ProposeResult| (0..count).map(|_| result()).collect();
    let Ok(connections) = replica.peers.connections_to(leader) else { return all(|| ProposeResult::NotLeader) };
    let remaining = deadline.saturating_duration_since(Instant::now());
    if !connections.calls.wait_connected(CONNECT_TIMEOUT.min(remaining)).await {
        return all(|| ProposeResult::NotLeader);
    }
    let remaining = deadline.saturating_duration_since(Instant::now());
    let budget_ms = u64::try_from(remaining.saturating_sub(RESPONSE_TIME).as_millis()).unwrap_or(0);
    let (commands, spans) = commands.into_iter().unzip();
    let body = wire::encode_request(&replica.id, leader, ProposeRequest { commands, spans, budget_ms });
    let response = replica.peers.call(leader, |connections| &connections.calls, wire::PROPOSE, body, remaining).await;
    let results: Vec<ProposeResult> = match response.and_then(|bytes| wire::decode_response(&bytes)) {
        Ok(results) => results,
        Err(RpcError::Unreachable | RpcError::Rejected(_)) => return all(|| ProposeResult::NotLeader),
        Err(RpcError::Timeout | RpcError::Failed(_)) => return all(|| ProposeResult::Failed(ProposeError::Unknown)),
    };
    if results.len() != count {
        return all(|| ProposeResult::Failed(ProposeError::Unknown));
    }
    // The caller reads this gateway's state next, so wait until the command is applied here.
    let committed = |result: &ProposeResult| if let ProposeResult::Committed(receipt) = result { Some(receipt.index) } else { None };
    let newest = results.iter().filter_map(committed).max();
    if let Some(newest) = newest.filter(|_| replica.view.halted_since().is_none()) {
        let mut applied = replica.view.applied();
        if tokio::time::timeout_at(deadline, applied.wait_for(|index| *index >= newest)).await.is_err() {
            tracing::warn!(group = %replica.id, index = newest, "command committed, but not applied at this gateway yet");
        }
    }
    results
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn stream_that_ends_early_is_not_polled_again() {
        let one = futures::stream::unfold(0, async |n| (n < 1).then_some((Ok::<u32, ()>(n), n + 1)));
        assert_eq!(collect_responses(one, 3, Instant::now() + PROPOSE_TIMEOUT).await, [Some(0), None, None]);
    }
}
