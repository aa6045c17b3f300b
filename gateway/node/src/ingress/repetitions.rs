//! Ids for events that a device or a webhook sends without one. The ids of a transmission stay the same when it could not be committed and
//! the sender repeats it: one of the groups that need it may have committed it already. So does its time: a door must not open late.

use parking_lot::Mutex;
use sha2::{Digest, Sha256};
use spalla_drivers::{Reception, Transmission};
use spalla_shared::id::NodeId;
use spalla_shared::time::Timestamp;
use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::time::Duration;
use tokio::time::Instant;

/// Time for a device to send a message again. Clients reconnect after a minute at most; a later equal message is a new one.
const RESEND_TIMEOUT: Duration = Duration::from_secs(120);
/// Transmissions that may be sent again. Others get new ids then.
const RESENDS_MAX: usize = 10_000;

/// Numbers the received transmissions, and recognises those that are sent again.
pub struct Repetitions {
    node: NodeId,
    /// Random, because a restore can repeat both the id of a gateway and its start number.
    process: u64,
    last: AtomicU64,
    deferred: Mutex<DeferredTransmissions>,
}

/// Transmissions that could not be committed.
#[derive(Default)]
struct DeferredTransmissions {
    by_hash: HashMap<[u8; 32], Deferred>,
    /// When the newest of them failed.
    newest: Option<Instant>,
}

#[derive(Clone, Copy)]
struct Deferred {
    number: u64,
    received_at: Timestamp,
    arrived: Instant,
    failed_at: Instant,
}

impl Deferred {
    fn is_expected(&self, now: Instant) -> bool {
        is_recent(self.failed_at, now)
    }
}

fn is_recent(failed_at: Instant, now: Instant) -> bool {
    now.saturating_duration_since(failed_at) < RESEND_TIMEOUT
}

impl Repetitions {
    pub fn new(node: NodeId) -> Self {
        Self { node, process: rand::random(), last: AtomicU64::new(0), deferred: Mutex::default() }
    }

    /// Numbers a transmission, or recognises one that is sent again. `at`: the time of `now`.
    pub fn identify<'a>(&self, transmission: Transmission<'a>, now: Instant, at: Timestamp) -> Reception<'a> {
        let known = self.take_deferred(&transmission, now).filter(|known| known.is_expected(now));
        let number = known.map_or_else(|| self.last.fetch_add(1, Ordering::Relaxed), |known| known.number);
        let (first_at, first_arrived) = known.map_or((None, now), |known| (Some(known.received_at), known.arrived));
        Reception { transmission, at, arrived: now, first_at, first_arrived, number, id_count: AtomicU32::new(0) }
    }

    /// The id of the next event in this transmission.
    pub fn next_event_id(&self, reception: &Reception) -> Arc<str> {
        let numbers = [self.node.0, self.process, reception.number, reception.id_count.fetch_add(1, Ordering::Relaxed).into()];
        let hash = Sha256::digest(numbers.map(u64::to_be_bytes).concat());
        hex::encode(&hash[..16]).into()
    }

    fn take_deferred(&self, transmission: &Transmission, now: Instant) -> Option<Deferred> {
        // Usually there are none, and the transmission needs no hash.
        self.deferred.lock().newest.filter(|newest| is_recent(*newest, now))?;
        let hash = hash(transmission);
        self.deferred.lock().by_hash.remove(&hash)
    }

    /// The transmission could not be committed, and its sender will send it again.
    pub fn defer(&self, reception: &Reception, now: Instant) {
        let hash = hash(&reception.transmission);
        let mut deferred = self.deferred.lock();
        if deferred.by_hash.len() >= RESENDS_MAX {
            deferred.by_hash.retain(|_, known| known.is_expected(now));
        }
        if deferred.by_hash.len() < RESENDS_MAX {
            deferred.newest = Some(now);
            let received_at = reception.first_at.unwrap_or(reception.at);
            deferred
                .by_hash
                .insert(hash, Deferred { number: reception.number, received_at, arrived: reception.first_arrived, failed_at: now });
        }
    }
}

fn hash(transmission: &Transmission) -> [u8; 32] {
    let mut hash = Sha256::new();
    for part in [transmission.sender.as_bytes(), transmission.address.as_bytes(), transmission.content] {
        hash.update((part.len() as u64).to_be_bytes());
        hash.update(part);
    }
    hash.finalize().into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_deferred_transmission_keeps_its_ids_and_only_for_a_limited_time() {
        let (repetitions, now) = (Repetitions::new(NodeId(1)), Instant::now());
        let sent = Transmission { sender: "device:hq/reader-1", address: "t", content: b"{}", ..Transmission::default() };
        let receive = |now, at| repetitions.identify(sent, now, Timestamp(at));
        let ids = |reception: &Reception| [repetitions.next_event_id(reception), repetitions.next_event_id(reception)];
        let first = receive(now, 5);
        let first_ids = ids(&first);
        assert_ne!(first_ids[0], first_ids[1]);
        repetitions.defer(&first, now);
        assert_ne!(ids(&repetitions.identify(Transmission { content: b"[]", ..sent }, now, Timestamp(5))), first_ids);
        let second = receive(now + Duration::from_secs(1), 6);
        assert_eq!(ids(&second), first_ids, "sent again");
        assert_eq!((first.first_at, second.first_at), (None, Some(Timestamp(5))));
        assert_ne!(ids(&receive(now, 7)), first_ids, "a new transmission with the same content");
        repetitions.defer(&second, now);
        let third = receive(now + Duration::from_secs(2), 8);
        assert_eq!((third.first_at, third.first_arrived), (Some(Timestamp(5)), now), "deferred twice");
        repetitions.defer(&third, now);
        assert_ne!(ids(&receive(now + RESEND_TIMEOUT, 9)), first_ids);
        for number in 0..RESENDS_MAX + 5 {
            let address = number.to_string();
            repetitions.defer(&repetitions.identify(Transmission { address: &address, ..sent }, now, Timestamp(5)), now);
        }
        assert_eq!(repetitions.deferred.lock().by_hash.len(), RESENDS_MAX);
    }
}
