//! Sends the entries of a busy site group to its learners in batches.
//!
//! A card takes four entries, and each costs a learner two appends and an fsync, although no commit waits for it. So a learner gets a burst
//! of small appends at once, and further ones at an interval. Voters, learners that catch up, and learners that propose are never delayed.

use crate::log_store::payload_len;
use crate::types::Types;
use futures::{Stream, StreamExt};
use openraft::raft::AppendEntriesRequest;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

/// The longest delay. The death of a site's only gateway can lose this much more of its log.
const INTERVAL: Duration = Duration::from_millis(20);
/// Appends without a delay after a quiet time: those of several cards, or of a small lockdown.
const BURST: u32 = 32;
/// Bytes of commands from which an append is a batch already.
const BATCH_LEN_MIN: usize = 32 * 1024;
/// A gateway waits for its own commands to come back, so it gets all entries at once for this long after it has proposed one.
const PROPOSER_TIME: Duration = Duration::from_secs(5);

/// The learners of one group, each with the end of its time as a proposer.
#[derive(Default)]
pub struct LearnerPace(Mutex<BTreeMap<u64, Option<Instant>>>);

impl LearnerPace {
    pub fn set_learners(&self, learners: impl Iterator<Item = u64>) {
        let mut known = self.0.lock();
        *known = learners.map(|learner| (learner, known.get(&learner).copied().flatten())).collect();
    }

    pub fn note_proposal(&self, from: u64) {
        if let Some(until) = self.0.lock().get_mut(&from) {
            *until = Some(Instant::now() + PROPOSER_TIME);
        }
    }

    /// Openraft builds an append when it is polled, from all entries so far. A pause before that therefore makes the append larger.
    pub fn paced<'s>(
        &'s self,
        target: u64,
        requests: impl Stream<Item = AppendEntriesRequest<Types>> + Send + Unpin + 's,
    ) -> impl Stream<Item = AppendEntriesRequest<Types>> + Send + 's {
        // A token bucket, which is full again at `full_at`.
        futures::stream::unfold((requests, Instant::now()), move |(mut requests, mut full_at)| async move {
            let pause = full_at.saturating_duration_since(Instant::now()).saturating_sub(INTERVAL * (BURST - 1));
            if !pause.is_zero() && self.can_wait(target) {
                tokio::time::sleep(pause).await;
            }
            let request = requests.next().await?;
            if request.entries.iter().map(payload_len).sum::<usize>() < BATCH_LEN_MIN && self.can_wait(target) {
                full_at = full_at.max(Instant::now()) + INTERVAL;
            }
            Some((request, (requests, full_at)))
        })
    }

    fn can_wait(&self, target: u64) -> bool {
        self.0.lock().get(&target).is_some_and(|until| until.is_none_or(|until| until <= Instant::now()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::{LogId, Proposal, RaftEntry, RaftVote, RawBytes};
    use openraft::EntryPayload;
    use openraft::entry::RaftEntry as _;
    use spalla_shared::time::Timestamp;

    const LEARNER: u64 = 2;

    /// The time for ten appends more than a burst, each with a command of `len` bytes.
    async fn time_to_send(pace: &LearnerPace, target: u64, len: usize) -> Duration {
        let request = move |index| {
            let proposal = Proposal { at: Timestamp(0), command: RawBytes(vec![0; len].into()), span: None };
            let entries = vec![RaftEntry::new(LogId::new_term_index(1, index), EntryPayload::Normal(proposal))];
            AppendEntriesRequest { vote: RaftVote::new(1, 1), prev_log_id: None, entries, leader_commit: None }
        };
        let (start, count) = (Instant::now(), BURST as usize + 10);
        assert_eq!(pace.paced(target, futures::stream::iter((0..).map(request))).take(count).count().await, count);
        start.elapsed()
    }

    #[tokio::test(start_paused = true)]
    async fn only_small_appends_to_a_learner_that_proposes_nothing_wait() {
        let pace = LearnerPace::default();
        pace.set_learners([LEARNER].into_iter());
        assert_eq!(time_to_send(&pace, LEARNER, 100).await, INTERVAL * 10);
        assert_eq!(time_to_send(&pace, LEARNER + 1, 100).await, Duration::ZERO, "a voter");
        assert_eq!(time_to_send(&pace, LEARNER, BATCH_LEN_MIN).await, Duration::ZERO, "it catches up");

        pace.note_proposal(LEARNER);
        pace.set_learners([LEARNER].into_iter());
        assert_eq!(time_to_send(&pace, LEARNER, 100).await, Duration::ZERO, "it has proposed");
        tokio::time::advance(PROPOSER_TIME).await;
        assert_eq!(time_to_send(&pace, LEARNER, 100).await, INTERVAL * 10);

        pace.set_learners(std::iter::empty());
        assert_eq!(time_to_send(&pace, LEARNER, 100).await, Duration::ZERO, "it has become a voter");
    }
}
