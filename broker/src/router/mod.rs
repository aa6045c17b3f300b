//! The router carries messages from publishers to the dispatcher in one order. It loses none: if it fails, its replacement
//! delivers the messages that it still held.
//!
//! It does not know subscriptions; matching is the dispatcher's task.

pub(crate) mod rumqttd;

use crate::message::Message;
use crate::store::CommitId;
use tokio::sync::oneshot;

/// The router was stopped and accepts no more messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the message router has been stopped")]
pub(crate) struct RouterStopped;

/// Health of the router.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RouterHealth {
    Working,
    /// Running, but a message has been in it for longer than the watchdog allows. It is being replaced.
    Stalled,
    /// Its thread has ended and is being replaced, or the router was stopped.
    Stopped,
}

/// Resolves when the message is in the queues of all subscribers. The value is the commit that makes it durable, if it is
/// stored.
pub(crate) type Receipt = oneshot::Receiver<Option<CommitId>>;

#[async_trait::async_trait]
pub(crate) trait Router: Send + Sync + 'static {
    /// Enqueues a message; waits while the router is at its capacity. `origin` is the publishing session, 0 for the
    /// gateway.
    async fn publish(&self, origin: u64, message: Message) -> Result<Receipt, RouterStopped>;
    fn health(&self) -> RouterHealth;
    /// How often the router was replaced.
    fn restarts(&self) -> u64;
    fn stop(&self);
    /// Terminates the router's thread as a panic in it would.
    #[cfg(test)]
    fn kill(&self);
}

/// Receives the routed messages with their origin, in order, from a single task. Must not block. Returns the value of the
/// receipt.
pub(crate) type Sink = Box<dyn Fn(u64, Message) -> Option<CommitId> + Send + Sync>;
