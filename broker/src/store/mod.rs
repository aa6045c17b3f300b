//! Persistence: retained messages, sessions with their subscriptions, queued and unacknowledged messages, and the wills of
//! connected clients.
//!
//! Writing a change never blocks. The store makes changes durable in groups, in order. Whoever must wait for that, for
//! example before an acknowledgement, gets the commit id from `current_commit` and waits until it is durable. Device
//! commands are never stored.

mod batch;
pub(crate) mod message_encoding;
mod row;
pub(crate) mod sqlite;

use crate::hooks::Principal;
use crate::message::{Message, Qos};
use crate::packet::{SubscriptionOptions, Will};
use spalla_shared::time::Timestamp;
use std::path::PathBuf;
use std::sync::Arc;
use tokio::sync::watch;

/// Number of a group commit. Durable once all changes of that group and of earlier ones are on disk.
pub(crate) type CommitId = u64;
/// Runs once all changes that were put before it are durable.
pub(crate) type OnDurable = Box<dyn FnOnce() + Send>;

/// Why the store cannot be opened. The broker then does not start, because it would lose messages that it has acknowledged.
#[derive(Debug, thiserror::Error)]
#[error("cannot open the broker store {path}: {reason}. {remedy}")]
pub struct StoreError {
    pub path: PathBuf,
    pub reason: String,
    pub remedy: &'static str,
}

pub(crate) trait Store: Send + Sync + 'static {
    /// Records a change. It replaces an earlier one of the same entry, so that pending changes never exceed the size of the
    /// state.
    fn put(&self, change: Change);
    /// Runs `callback` on the store's thread once all changes so far are durable.
    fn when_durable(&self, callback: OnDurable);
    /// The commit that makes all changes so far durable.
    fn current_commit(&self) -> CommitId;
    /// The latest durable commit.
    fn durable_commit(&self) -> watch::Receiver<CommitId>;
    /// Why the store cannot write at the moment; `None` if it can. It retries automatically.
    fn fault(&self) -> Option<String>;
    /// Writes all pending changes and closes the store. Blocks.
    fn close(&self);
}

/// A change of the stored state.
pub(crate) enum Change {
    SetRetained(Arc<Message>),
    DeleteRetained(String),
    SetSession(Box<SessionRow>),
    /// Deletes an ended session with its queue and received packet ids, but not its will.
    DeleteSession(u64),
    Enqueue(Box<QueueRow>),
    SetQueueState {
        session: u64,
        order: u64,
        state: QueueState,
    },
    Dequeue {
        session: u64,
        order: u64,
    },
    /// A QoS 2 message of the client was accepted; its packet id is in use until PUBREL.
    AddReceived {
        session: u64,
        packet_id: u16,
    },
    DeleteReceived {
        session: u64,
        packet_id: u16,
    },
    SetWill(Box<WillRow>),
    DeleteWill(u64),
    /// Writes the file anew, so that nothing of deleted rows remains in it.
    Compact,
}

#[derive(Clone, Debug)]
pub(crate) struct SessionRow {
    pub session: u64,
    pub principal: Principal,
    pub expiry_s: u32,
    /// `None` while the client is connected.
    pub disconnected_at: Option<Timestamp>,
    pub subscriptions: Vec<(String, SubscriptionOptions)>,
}

/// A QoS 1 or 2 message that is queued for a session or in flight.
#[derive(Clone, Debug)]
pub(crate) struct QueueRow {
    pub session: u64,
    pub order: u64,
    pub packet_id: Option<u16>,
    pub state: QueueState,
    pub qos: Qos,
    pub retain: bool,
    pub subscription_ids: Arc<[u32]>,
    /// The shared subscription that it matched.
    pub share: Option<Arc<str>>,
    pub message: Arc<Message>,
}

#[cfg(test)]
impl QueueRow {
    /// An empty QoS 1 message that is queued for session 1.
    fn waiting(order: u64) -> Self {
        Self {
            session: 1,
            order,
            packet_id: None,
            state: QueueState::Waiting,
            qos: Qos::AtLeastOnce,
            retain: false,
            subscription_ids: Arc::new([]),
            share: None,
            message: Arc::new(Message::default()),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum QueueState {
    Waiting = 0,
    /// It may have reached the client.
    Sent = 1,
    /// QoS 2: the client has confirmed it with PUBREC.
    Released = 2,
}

/// The will of a client that is connected or whose will delay has not passed.
#[derive(Clone, Debug)]
pub(crate) struct WillRow {
    pub session: u64,
    pub principal: Principal,
    pub will: Will,
}

/// The state that a store had when it was opened.
#[derive(Default)]
pub(crate) struct StoredState {
    pub retained: Vec<Message>,
    pub sessions: Vec<SessionRow>,
    /// Sorted by session, then by order.
    pub queued: Vec<QueueRow>,
    pub received: Vec<(u64, u16)>,
    pub wills: Vec<WillRow>,
}

/// Waits until a commit is durable. Returns false if the store was closed before.
pub(crate) async fn wait_durable(durable_commit: &mut watch::Receiver<CommitId>, commit: CommitId) -> bool {
    durable_commit.wait_for(|latest| *latest >= commit).await.is_ok()
}
