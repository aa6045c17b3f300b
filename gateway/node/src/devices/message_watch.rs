//! Live view of device messages and how they were decoded, for commissioning devices (`spalla device watch`).
//!
//! Costs nothing while there are no watchers. A slow watcher misses messages and receives their number; it never delays a device.

use crate::recorder::Recorder;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};
use spalla_broker::message::Message;
use spalla_drivers::{Answer, Reception};
use spalla_shared::id::DeviceId;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

/// Messages kept for slow watchers: a few seconds of a busy building.
const BUFFER_LEN_MAX: usize = 512;
/// Most concurrent watchers.
const WATCHERS_MAX: usize = 16;
/// Longest part of a payload that is shown, bytes.
const PAYLOAD_SHOWN_MAX: usize = 4 * 1024;
/// Largest page, bytes: half of what one call between gateways can carry.
const PAGE_SIZE_MAX: usize = 512 * 1024;
/// How long messages are kept for another gateway after its last request.
const LEASE: Duration = Duration::from_secs(5);

pub struct MessageWatch {
    pub recorder: Recorder,
    buffer: Mutex<Buffer>,
    /// Number of the next message, starting at 1.
    next: watch::Sender<u64>,
    watchers: AtomicUsize,
}

#[derive(Default)]
struct Buffer {
    messages: VecDeque<(u64, Arc<WatchedMessage>)>,
    /// Until then another gateway may request the next page.
    leased_until: Option<Instant>,
}

/// A page of messages.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct WatchPage {
    pub messages: Vec<Arc<WatchedMessage>>,
    /// The number at which the next page starts.
    pub next: u64,
    /// Messages that were dropped before they could be read.
    pub lost: u64,
}

/// One message of a device.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct WatchedMessage {
    pub at: String,
    /// The login that sent it.
    pub login: DeviceId,
    pub topic: String,
    /// Text, or hexadecimal digits if it is not text; truncated to 4 KiB. Presented credentials are hidden.
    pub payload: String,
    pub retained: bool,
    pub qos: u8,
    /// The decoded contents, each with its device.
    pub decoded: Vec<Json>,
    pub problems: Vec<String>,
    /// `accepted`, `rejected: …` or `deferred: …`.
    pub verdict: String,
}

/// A watcher at this gateway. Messages are kept until it is dropped.
pub struct Watcher {
    watch: Arc<MessageWatch>,
}

impl Drop for Watcher {
    fn drop(&mut self) {
        self.watch.watchers.fetch_sub(1, Ordering::Relaxed);
    }
}

impl Default for MessageWatch {
    fn default() -> Self {
        Self { recorder: Recorder::default(), buffer: Mutex::default(), next: watch::Sender::new(1), watchers: AtomicUsize::new(0) }
    }
}

impl MessageWatch {
    pub fn is_watched(&self) -> bool {
        self.is_watched_at(Instant::now())
    }

    fn is_watched_at(&self, now: Instant) -> bool {
        self.watchers.load(Ordering::Relaxed) > 0 || self.buffer.lock().leased_until.is_some_and(|until| now < until)
    }

    /// Starts watching. `None` if there are too many watchers.
    pub fn subscribe(self: &Arc<Self>) -> Option<Watcher> {
        let increment = |watchers: usize| (watchers < WATCHERS_MAX).then_some(watchers + 1);
        self.watchers.try_update(Ordering::Relaxed, Ordering::Relaxed, increment).ok()?;
        Some(Watcher { watch: self.clone() })
    }

    /// Keeps messages for another gateway, which must call again within [`LEASE`].
    pub fn extend_lease(&self) {
        self.buffer.lock().leased_until = Some(Instant::now() + LEASE);
    }

    /// Messages of `device` (`None`: all devices) from number `from` on; waits up to `wait` for the first one. Without `from` the
    /// page is empty and contains only the current position.
    pub async fn page(&self, from: Option<u64>, device: Option<&str>, wait: Duration) -> WatchPage {
        let mut next = self.next.subscribe();
        let now = *next.borrow_and_update();
        // A restarted gateway counts from 1 again.
        let Some(from) = from.filter(|from| *from <= now) else { return WatchPage { next: now, ..WatchPage::default() } };
        let _ = tokio::time::timeout(wait, next.wait_for(|next| *next > from)).await;
        self.page_from(from, device)
    }

    fn page_from(&self, from: u64, device: Option<&str>) -> WatchPage {
        let buffer = self.buffer.lock();
        let first = buffer.messages.front().map_or(from, |(number, _)| *number);
        let mut page = WatchPage { messages: Vec::new(), next: from.max(first), lost: first.saturating_sub(from) };
        let mut size = 0;
        for (number, message) in buffer.messages.iter().filter(|(number, _)| *number >= from) {
            if device.is_none_or(|device| message.is_about(device)) {
                let message_size = message.size();
                if message_size > PAGE_SIZE_MAX {
                    page.lost += 1;
                } else if size + message_size > PAGE_SIZE_MAX {
                    return page;
                } else {
                    size += message_size;
                    page.messages.push(message.clone());
                }
            }
            page.next = number + 1;
        }
        page
    }

    pub(super) fn record(&self, message: WatchedMessage) {
        let mut buffer = self.buffer.lock();
        if buffer.messages.len() >= BUFFER_LEN_MAX {
            buffer.messages.pop_front();
        }
        self.next.send_modify(|next| {
            buffer.messages.push_back((*next, Arc::new(message)));
            *next += 1;
        });
    }
}

impl WatchedMessage {
    pub(super) fn new(login: &DeviceId, message: &Message, hidden: bool, now: Timestamp) -> Self {
        Self {
            at: now.to_rfc3339(),
            login: login.clone(),
            topic: message.topic.clone(),
            payload: if hidden { "(credential hidden)".into() } else { payload_text(&message.payload) },
            retained: message.retain,
            qos: message.qos as u8,
            decoded: Vec::new(),
            problems: Vec::new(),
            verdict: String::new(),
        }
    }

    /// What a driver besides MQTT has reported. `content`: `None` if it has a credential.
    pub(super) fn of_driver(device: &DeviceId, reception: &Reception, content: Option<&Value>, answer: Answer) -> Self {
        Self {
            at: reception.at.to_rfc3339(),
            login: device.clone(),
            topic: reception.transmission.address.into(),
            payload: content.map_or_else(|| "(credential hidden)".into(), |content| payload_text(content.to_json().as_bytes())),
            retained: false,
            qos: 0,
            decoded: Vec::new(),
            problems: Vec::new(),
            verdict: match answer {
                Answer::Accepted => "accepted".into(),
                Answer::Refused(reason) => format!("rejected: {reason}"),
                Answer::TryAgain(reason) => format!("deferred: {reason}"),
            },
        }
    }

    pub(super) fn add_decoded(&mut self, device: &DeviceId, kind: &str, mut fields: Json) {
        fields["device"] = json!(device);
        fields["kind"] = json!(kind);
        self.decoded.push(fields);
    }

    /// Whether the message was sent by the login of `device` or contains data of it.
    pub fn is_about(&self, device: &str) -> bool {
        self.login.as_str() == device || self.decoded.iter().any(|item| item["device"] == device)
    }

    /// Approximate size when serialised, bytes.
    fn size(&self) -> usize {
        let texts = self.topic.len() + self.payload.len() + self.problems.iter().map(String::len).sum::<usize>();
        texts + self.decoded.iter().map(|item| item.to_string().len()).sum::<usize>() + 256
    }
}

fn payload_text(payload: &[u8]) -> String {
    let (part, suffix) = if payload.len() > PAYLOAD_SHOWN_MAX { (&payload[..PAYLOAD_SHOWN_MAX], "…") } else { (payload, "") };
    match std::str::from_utf8(part) {
        Ok(text) => format!("{text}{suffix}"),
        // Truncated inside a character.
        Err(error) if error.error_len().is_none() => format!("{}{suffix}", String::from_utf8_lossy(&part[..error.valid_up_to()])),
        Err(_) => format!("{}{suffix}", hex::encode(part)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(watch: &MessageWatch, device: &str) {
        watch.record(WatchedMessage::new(
            &DeviceId::new(device),
            &Message { topic: "t".into(), ..Message::default() },
            false,
            Timestamp(0),
        ));
    }

    #[tokio::test]
    async fn a_watcher_receives_all_messages_from_its_start_and_the_number_of_missed_ones() {
        let watch = Arc::new(MessageWatch::default());
        record(&watch, "hq/a");
        let start = watch.page(None, None, Duration::ZERO).await;
        assert_eq!(start, WatchPage { messages: Vec::new(), next: 2, lost: 0 });
        let (waiting, recorder) = (watch.clone(), watch.clone());
        let page = tokio::spawn(async move { waiting.page(Some(2), Some("hq/b"), Duration::from_secs(60)).await });
        tokio::task::yield_now().await;
        record(&recorder, "hq/b");
        assert_eq!(page.await.expect("a page").messages.len(), 1);
        for _ in 0..BUFFER_LEN_MAX + 7 {
            record(&watch, "hq/a");
        }
        let page = watch.page(Some(3), None, Duration::ZERO).await;
        assert_eq!((page.messages.len(), page.lost), (BUFFER_LEN_MAX, 7));
        assert_eq!(watch.page(Some(page.next), None, Duration::ZERO).await.messages.len(), 0);
        assert_eq!(watch.page(Some(99_999), None, Duration::ZERO).await.next, page.next, "a position of an earlier boot");
    }

    #[test]
    fn messages_are_kept_only_while_there_are_watchers() {
        let watch = Arc::new(MessageWatch::default());
        let watchers: Vec<Watcher> = (0..WATCHERS_MAX).filter_map(|_| watch.subscribe()).collect();
        assert!(watchers.len() == WATCHERS_MAX && watch.subscribe().is_none() && watch.is_watched());
        drop(watchers);
        assert!(!watch.is_watched() && watch.subscribe().is_some());
        watch.extend_lease();
        assert!(watch.is_watched());
        assert!(!watch.is_watched_at(Instant::now() + LEASE));
    }
}
