//! Sends appends without waiting for the responses to earlier ones: over a long distance, each would otherwise cost another round trip.
//!
//! ```text
//! openraft's stream of appends -> at most IN_FLIGHT_MAX are sent, in order
//! responses, in order -> the stream ends after the first one that is not a full success
//! ```
//!
//! Entries that arrive meanwhile are sent together in the next append. The receiver handles appends in the order in which they arrive
//! (`spalla_broker::rpc::Service`).

use futures::{Stream, StreamExt};
use openraft::RaftTypeConfig;
use openraft::base::{BoxFuture, BoxStream};
use openraft::errors::{NetworkError, RPCError};
use openraft::raft::{AppendEntriesRequest, AppendError};
use std::future::Future;

/// Appends without a response. More of them would be smaller ones, and each has a cost at both ends. Spacing them out (16 appends, 2 ms
/// apart) was measured to be slower, on a local network and over a long distance.
const IN_FLIGHT_MAX: usize = 4;

type AppendResult<C> = Result<openraft::raft::AppendResult<C>, RPCError<C>>;
pub type AppendResults<'s, C> = BoxFuture<'s, Result<BoxStream<'s, AppendResult<C>>, RPCError<C>>>;

/// Implements [`openraft::RaftNetworkV2::stream_append`]. `send` must start sending when its future is first polled.
pub fn pipeline_appends<'s, C, S, F>(requests: S, send: impl Fn(AppendEntriesRequest<C>) -> F + Send + 's) -> AppendResults<'s, C>
where
    C: RaftTypeConfig,
    S: Stream<Item = AppendEntriesRequest<C>> + Send + 's,
    F: Future<Output = AppendResult<C>> + Send + 's,
{
    let mut is_started = false;
    let responses = requests.map(move |request| {
        let is_first = !std::mem::replace(&mut is_started, true);
        let to = request.last_log_id();
        let sent = send(request);
        async move {
            let response = sent.await?;
            let is_complete = matches!(&response, Ok(matching) if *matching == to);
            // After a success, a conflict can only mean that appends arrived out of order. Openraft would conclude that the follower has
            // lost entries.
            if !is_first && matches!(response, Err(AppendError::Conflict { .. })) {
                return Err(RPCError::Network(NetworkError::from_string("appends arrived out of order")));
            }
            Ok((response, is_complete))
        }
    });
    let responses = futures::stream::unfold(Some(Box::pin(responses.buffered(IN_FLIGHT_MAX))), |responses| async {
        let mut responses = responses?;
        let (response, has_more) = match responses.next().await? {
            Ok((response, is_complete)) => (Ok(response), is_complete),
            Err(error) => (Err(error), false),
        };
        Some((response, has_more.then_some(responses)))
    });
    let responses: BoxStream<'s, AppendResult<C>> = Box::pin(responses);
    Box::pin(std::future::ready(Ok(responses)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::{LogId, RaftVote, Types};
    use futures::FutureExt;
    use openraft::EntryPayload;
    use openraft::entry::RaftEntry;
    use parking_lot::Mutex;
    use std::collections::VecDeque;
    use std::sync::Arc;
    use tokio::sync::oneshot;

    type Response = AppendResult<Types>;

    /// The index before its first entry, and the sender for the response.
    type SentRequest = (Option<u64>, oneshot::Sender<Response>);

    /// Sent requests that have no response yet, in order.
    #[derive(Clone, Default)]
    struct SentRequests(Arc<Mutex<VecDeque<SentRequest>>>);

    impl SentRequests {
        fn in_flight(&self) -> Vec<Option<u64>> {
            self.0.lock().iter().map(|(from, _)| *from).collect()
        }

        fn respond(&self, place: usize, response: Response) {
            let (_, reply_tx) = self.0.lock().remove(place).expect("it is in flight");
            reply_tx.send(response).expect("the sender waits");
        }

        fn send(&self, request: AppendEntriesRequest<Types>) -> impl Future<Output = Response> + Send + use<> {
            let sent_requests = self.clone();
            async move {
                let (reply_tx, reply_rx) = oneshot::channel();
                sent_requests.0.lock().push_back((request.prev_log_id.map(|id| id.index), reply_tx));
                reply_rx.await.expect("each gets a response")
            }
        }
    }

    fn id(index: u64) -> LogId {
        LogId::new_term_index(1, index)
    }

    fn conflict(index: u64) -> AppendError<Types> {
        AppendError::Conflict { log_id: id(index), hint: None }
    }

    /// Requests with one entry each, after index 0, 1, 2 and so on.
    fn requests(count: u64) -> impl Stream<Item = AppendEntriesRequest<Types>> + Send + Unpin {
        futures::stream::iter((0..count).map(|n| AppendEntriesRequest {
            vote: RaftVote::new(1, 1),
            prev_log_id: Some(id(n)),
            entries: vec![openraft::type_config::alias::EntryOf::<Types>::new(id(n + 1), EntryPayload::Blank)],
            leader_commit: None,
        }))
    }

    async fn responses_of(sent_requests: &SentRequests, count: u64) -> BoxStream<'static, AppendResult<Types>> {
        let sent_requests = sent_requests.clone();
        pipeline_appends(requests(count), move |request| sent_requests.send(request)).await.expect("a stream")
    }

    fn matching(response: Option<Option<AppendResult<Types>>>) -> u64 {
        response.expect("answered").expect("the stream continues").expect("was sent").expect("a success").expect("an entry").index
    }

    #[tokio::test]
    async fn appends_are_sent_before_earlier_ones_are_acknowledged() {
        let sent_requests = SentRequests::default();
        let mut responses = responses_of(&sent_requests, 6).await;
        assert!(responses.next().now_or_never().is_none());
        assert_eq!(sent_requests.in_flight(), [Some(0), Some(1), Some(2), Some(3)], "up to the limit, in order");
        sent_requests.respond(1, Ok(Ok(Some(id(2)))));
        assert!(responses.next().now_or_never().is_none(), "responses are returned in order too");
        sent_requests.respond(0, Ok(Ok(Some(id(1)))));
        assert_eq!(matching(responses.next().now_or_never()), 1);
        assert_eq!(matching(responses.next().now_or_never()), 2);
        assert!(responses.next().now_or_never().is_none());
        assert_eq!(sent_requests.in_flight(), [Some(2), Some(3), Some(4), Some(5)]);
    }

    #[tokio::test]
    async fn stream_ends_after_the_first_failure() {
        let sent_requests = SentRequests::default();
        let mut responses = responses_of(&sent_requests, 3).await;
        assert!(responses.next().now_or_never().is_none());
        sent_requests.respond(1, Ok(Ok(Some(id(2)))));
        sent_requests.respond(0, Ok(Err(conflict(0))));
        let first = responses.next().await.expect("an response").expect("was sent");
        assert_eq!(first, Err(conflict(0)), "the first response shows what the follower lacks");
        assert!(responses.next().await.is_none());
    }

    /// Openraft panics if a follower has lost entries, and this would look like it.
    #[tokio::test]
    async fn conflict_after_success_is_reported_as_network_error() {
        let sent_requests = SentRequests::default();
        let mut responses = responses_of(&sent_requests, 3).await;
        assert!(responses.next().now_or_never().is_none());
        sent_requests.respond(1, Ok(Err(conflict(1))));
        sent_requests.respond(0, Ok(Ok(Some(id(1)))));
        assert_eq!(matching(responses.next().now_or_never()), 1);
        assert!(matches!(responses.next().await, Some(Err(RPCError::Network(_)))));
        assert!(responses.next().await.is_none());
    }
}
