//! Decides which events of one incarnation are new. A receiver that reads and writes this state in the same transaction as the events stores
//! each event exactly once, in whatever order the batches arrive.

use rangemap::RangeInclusiveSet;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::ops::RangeInclusive;

/// Most ranges that may arrive ahead of a missing batch. A gateway sends at most 8 batches ahead of an acknowledgement.
const RANGES_AHEAD_MAX: usize = 64;
/// Databases have signed numbers.
pub const SEQ_MAX: u64 = i64::MAX as u64;

/// What is known about the events of one incarnation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct EventSequence {
    /// The newest epoch that has sent events. Lower ones belong to a replaced lease holder.
    epoch: u64,
    /// Sequences that need not arrive any more: they were stored, dropped by the mesh, or lost. The first range starts at 0; others have
    /// arrived before their turn.
    known: Vec<(u64, u64)>,
    pub counts: Counts,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counts {
    /// Events stored, each counted once.
    pub received: u64,
    /// Events that the mesh dropped because its outbox was full.
    pub dropped: u64,
    /// Events removed from the outbox before they arrived here: another receiver acknowledged them, or this one has lost data.
    pub lost: u64,
    /// Events received more than once.
    pub duplicates: u64,
    /// Rejected batches of a replaced lease holder.
    pub stale_epoch: u64,
}

impl Counts {
    pub fn add(&mut self, other: &Self) {
        self.received += other.received;
        self.dropped += other.dropped;
        self.lost += other.lost;
        self.duplicates += other.duplicates;
        self.stale_epoch += other.stale_epoch;
    }
}

/// A batch without its events, as in [`spalla_shared::cloud_messages::EventBatch`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BatchHeader {
    pub epoch: u64,
    pub acknowledged_seq: u64,
    pub after_seq: u64,
}

impl EventSequence {
    /// Returns which events of a batch to store. `None`: the batch comes from a replaced lease holder and gets no acknowledgement.
    pub fn accept(&mut self, batch: BatchHeader, seqs: impl IntoIterator<Item = u64>) -> Option<BTreeSet<u64>> {
        if batch.epoch < self.epoch {
            self.counts.stale_epoch += 1;
            return None;
        }
        self.epoch = batch.epoch;
        let mut known: RangeInclusiveSet<u64> = self.known.iter().map(|(from, to)| *from..=*to).collect();
        let acknowledged_seq = batch.acknowledged_seq.min(SEQ_MAX);
        if known.is_empty() {
            // Earlier events are not missing: a previous receiver has them.
            known.insert(0..=acknowledged_seq);
        }
        self.counts.lost += add(&mut known, 0..=acknowledged_seq);
        let mut new = BTreeSet::new();
        // Without a bound, a gateway could make this state grow for ever. Ignored events are sent again.
        if known.iter().nth(RANGES_AHEAD_MAX).is_none() {
            let mut previous = batch.after_seq.min(SEQ_MAX);
            for seq in seqs.into_iter().filter(|seq| *seq <= SEQ_MAX) {
                let is_new = !known.contains(&seq);
                // The mesh has dropped what is missing in between.
                let added = add(&mut known, seq.min(previous.saturating_add(1))..=seq);
                self.counts.dropped += added - u64::from(is_new);
                self.counts.received += u64::from(is_new);
                self.counts.duplicates += u64::from(!is_new);
                previous = previous.max(seq);
                if is_new {
                    new.insert(seq);
                }
            }
        }
        self.known = known.iter().map(|range| (*range.start(), *range.end())).collect();
        Some(new)
    }

    /// The sequence to acknowledge: nothing up to it is missing.
    pub fn complete_upto(&self) -> u64 {
        self.known.first().map_or(0, |(_, to)| *to)
    }
}

/// Adds a range and returns how many of its numbers were not known.
fn add(known: &mut RangeInclusiveSet<u64>, range: RangeInclusive<u64>) -> u64 {
    let added = known.gaps(&range).map(|gap| gap.end() - gap.start() + 1).sum();
    known.insert(range);
    added
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Accepts a batch. Returns its new events, and the acknowledged sequence.
    fn accept(stream: &mut EventSequence, acknowledged_seq: u64, after_seq: u64, seqs: &[u64]) -> (Vec<u64>, u64) {
        let new = stream.accept(BatchHeader { epoch: 1, acknowledged_seq, after_seq }, seqs.iter().copied()).expect("the current epoch");
        (new.into_iter().collect(), stream.complete_upto())
    }

    #[test]
    fn each_event_is_accepted_once_in_any_order() {
        let mut stream = EventSequence::default();
        assert_eq!(accept(&mut stream, 0, 0, &[1, 2]), (vec![1, 2], 2));
        assert_eq!(accept(&mut stream, 0, 4, &[5, 6]), (vec![5, 6], 2), "events 3 and 4 have not arrived");
        assert_eq!(accept(&mut stream, 0, 0, &[1, 2, 3, 4, 5]), (vec![3, 4], 6), "resent from the last acknowledgement");
        assert_eq!(accept(&mut stream, 2, 6, &[7, 7]), (vec![7], 7));
        assert_eq!(stream.counts, Counts { received: 7, duplicates: 4, ..Counts::default() });
    }

    #[test]
    fn dropped_and_lost_events_are_counted_separately() {
        let mut stream = EventSequence::default();
        assert_eq!(accept(&mut stream, 10, 10, &[11, 20]), (vec![11, 20], 20), "the mesh dropped the events in between");
        // Another receiver has acknowledged up to 23 in the meantime.
        assert_eq!(accept(&mut stream, 23, 23, &[24]), (vec![24], 24));
        assert_eq!(stream.counts, Counts { received: 3, dropped: 8, lost: 3, ..Counts::default() });
    }

    /// Retained messages do not reach every receiver, so a `birth` must not be necessary.
    #[test]
    fn a_receiver_without_data_starts_at_the_last_acknowledgement() {
        let mut stream = EventSequence::default();
        assert_eq!(accept(&mut stream, 100, 600, &[601]), (vec![601], 100), "events 101 to 600 are still in the outbox");
        assert_eq!(accept(&mut stream, 100, 100, &[101, 600]), (vec![101, 600], 601));
        assert_eq!((stream.counts.lost, stream.counts.dropped), (0, 498));
    }

    #[test]
    fn batches_of_a_replaced_lease_holder_are_rejected() {
        let mut stream = EventSequence::default();
        let batch = |epoch| BatchHeader { epoch, acknowledged_seq: 0, after_seq: 0 };
        assert!(stream.accept(batch(2), [1]).is_some());
        assert_eq!(stream.accept(batch(1), [2]), None);
        assert_eq!((stream.complete_upto(), stream.counts.stale_epoch), (1, 1));
    }

    #[test]
    fn the_state_is_bounded_and_extreme_numbers_do_not_panic() {
        let mut stream = EventSequence::default();
        for seq in (10..10_000).step_by(10) {
            accept(&mut stream, 0, seq - 1, &[seq]);
        }
        assert!(stream.known.len() <= RANGES_AHEAD_MAX + 1);
        accept(&mut stream, u64::MAX, u64::MAX, &[u64::MAX, 0, SEQ_MAX]);
        accept(&mut stream, 0, u64::MAX, &[1]);
        assert_eq!(stream.complete_upto(), SEQ_MAX);
    }
}
