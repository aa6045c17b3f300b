//! Ids for events that a device or a webhook sends without one. The ids of a message stay the same when it could not be committed and the sender
//! sends it again: one of the groups that need it may have committed it already. So does its time: a door must not open late.

use parking_lot::Mutex;
use sha2::{Digest, Sha256};
use spalla_broker::hooks::Principal;
use spalla_broker::message::Message;
use spalla_shared::time::Timestamp;
use std::collections::HashMap;
use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::time::Duration;
use tokio::time::Instant;

/// Time for a device to send a message again. Clients reconnect after a minute at most; a later equal message is a new one.
const RESEND_TIMEOUT: Duration = Duration::from_secs(120);
/// Messages that may be sent again. Others get new ids then.
const RESENDS_MAX: usize = 10_000;

/// A message that is being processed.
pub struct ReceivedMessage<'a> {
    message: &'a Message,
    /// Unique for each message that this gateway has received since its start.
    number: u64,
    /// Number of ids assigned to events of this message.
    id_count: AtomicU32,
    received_at: Timestamp,
    /// When this copy arrived.
    pub arrived: Instant,
    /// Whether this gateway has received it before.
    is_repeated: bool,
}

impl ReceivedMessage<'_> {
    /// When this gateway received a repeated message for the first time. `None`: it is not known to be repeated.
    pub fn first_received_at(&self) -> Option<Timestamp> {
        self.is_repeated.then_some(self.received_at)
    }

    /// The sender has sent it before, to another gateway or before this one restarted.
    pub fn is_of_unknown_age(&self) -> bool {
        self.message.is_resend && !self.is_repeated
    }

    /// The id of the next event in this message. `gateway`: the node and the boot number.
    pub fn next_event_id(&self, gateway: (u64, u64)) -> Arc<str> {
        let numbers = [gateway.0, gateway.1, self.number, self.id_count.fetch_add(1, Ordering::Relaxed).into()];
        let hash = Sha256::digest(numbers.map(u64::to_be_bytes).concat());
        hex::encode(&hash[..16]).into()
    }
}

impl Deref for ReceivedMessage<'_> {
    type Target = Message;
    fn deref(&self) -> &Message {
        self.message
    }
}

/// Numbers the received messages, and recognises those that are sent again.
#[derive(Default)]
pub struct MessageNumbers {
    last: AtomicU64,
    deferred: Mutex<DeferredMessages>,
}

/// Messages that could not be committed.
#[derive(Default)]
struct DeferredMessages {
    by_hash: HashMap<[u8; 32], Deferred>,
    /// When the newest of them failed.
    newest: Option<Instant>,
}

#[derive(Clone, Copy)]
struct Deferred {
    number: u64,
    received_at: Timestamp,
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

impl MessageNumbers {
    /// Numbers a message, or recognises one that is sent again. `received_at`: the time of `now`.
    pub fn identify<'a>(&self, sender: &Principal, message: &'a Message, now: Instant, received_at: Timestamp) -> ReceivedMessage<'a> {
        let known = self.take_deferred(sender, message, now).filter(|known| known.is_expected(now));
        let (number, received_at, is_repeated) = match known {
            Some(known) => (known.number, known.received_at, true),
            None => (self.last.fetch_add(1, Ordering::Relaxed), received_at, false),
        };
        ReceivedMessage { message, number, id_count: AtomicU32::new(0), received_at, arrived: now, is_repeated }
    }

    fn take_deferred(&self, sender: &Principal, message: &Message, now: Instant) -> Option<Deferred> {
        // Usually there are none, and the message needs no hash.
        self.deferred.lock().newest.filter(|newest| is_recent(*newest, now))?;
        let hash = hash(sender, message);
        self.deferred.lock().by_hash.remove(&hash)
    }

    /// The message could not be committed, and its sender will send it again.
    pub fn defer(&self, sender: &Principal, received: &ReceivedMessage, now: Instant) {
        let hash = hash(sender, received);
        let mut deferred = self.deferred.lock();
        if deferred.by_hash.len() >= RESENDS_MAX {
            deferred.by_hash.retain(|_, known| known.is_expected(now));
        }
        if deferred.by_hash.len() < RESENDS_MAX {
            deferred.newest = Some(now);
            deferred.by_hash.insert(hash, Deferred { number: received.number, received_at: received.received_at, failed_at: now });
        }
    }
}

fn hash(sender: &Principal, message: &Message) -> [u8; 32] {
    let mut hash = Sha256::new();
    for part in [sender.name.as_bytes(), message.topic.as_bytes(), &message.payload] {
        hash.update((part.len() as u64).to_be_bytes());
        hash.update(part);
    }
    hash.finalize().into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_deferred_message_keeps_its_ids_and_only_for_a_limited_time() {
        let (numbers, now) = (MessageNumbers::default(), Instant::now());
        let sender = Principal { client_id: "c".into(), name: "device:hq/reader-1".into() };
        let message = Message { topic: "t".into(), payload: "{}".into(), ..Message::default() };
        let receive = |now| numbers.identify(&sender, &message, now, Timestamp(5));
        let ids = |received: &ReceivedMessage| [received.next_event_id((1, 1)), received.next_event_id((1, 1))];
        let first = receive(now);
        let first_ids = ids(&first);
        assert_ne!(first_ids[0], first_ids[1]);
        numbers.defer(&sender, &first, now);
        let other = Message { payload: "[]".into(), ..message.clone() };
        assert_ne!(ids(&numbers.identify(&sender, &other, now, Timestamp(5))), first_ids);
        let second = receive(now);
        assert_eq!(ids(&second), first_ids, "sent again");
        assert_eq!((first.first_received_at(), second.first_received_at()), (None, Some(Timestamp(5))));
        assert_ne!(ids(&receive(now)), first_ids, "a new message with the same content");
        numbers.defer(&sender, &second, now);
        assert_ne!(ids(&receive(now + RESEND_TIMEOUT)), first_ids);
        for number in 0..RESENDS_MAX + 5 {
            let message = Message { topic: number.to_string(), ..Message::default() };
            numbers.defer(&sender, &numbers.identify(&sender, &message, now, Timestamp(5)), now);
        }
        assert_eq!(numbers.deferred.lock().by_hash.len(), RESENDS_MAX);
    }
}
