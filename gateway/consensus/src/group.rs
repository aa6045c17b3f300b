//! One Raft group, as the rest of the gateway uses it.

use crate::applying::halt::Halt;
use crate::applying::shared_state::SharedState;
use crate::clock::agreed_clock::TimeOfDay;
use crate::span::SpanContext;
use async_trait::async_trait;
use spalla_broker::clock::wall_now;
use spalla_engine::{Command, Reply};
use spalla_shared::error_code::{Coded, ErrorCode};
use spalla_shared::freshness::Freshness;
use spalla_shared::id::{GroupId, NodeId};
use spalla_shared::time::Timestamp;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

/// Limit for [`Group::propose`]. Below 3 s, to leave time for the response to reach the caller.
pub const PROPOSE_TIMEOUT: Duration = Duration::from_millis(2_800);
/// Stays below [`spalla_broker::rpc::BODY_LEN_MAX`] with the overhead of an entry and of a plan.
pub const COMMAND_LEN_MAX: usize = 768 * 1024;

pub type GroupRef = Arc<dyn Group>;

#[async_trait]
pub trait Group: Send + Sync + 'static {
    fn id(&self) -> &GroupId;
    fn node(&self) -> NodeId;
    /// Commits `command` and returns the result of `apply`. Forwards the command to the leader if this gateway is not the leader. Returns
    /// within [`PROPOSE_TIMEOUT`]. If the outcome is unknown by then, it returns [`ProposeError::Unknown`], and the caller repeats the
    /// command with the same key. A command that needs a [plan](spalla_engine::planner) can take longer: it waits for other such commands.
    async fn propose(&self, command: Command) -> Result<Receipt, ProposeError>;
    /// The applied state.
    fn state(&self) -> &SharedState;
    /// The group's current time; on the leader, the time it stamps commands with. Never before the newest log time, which also advances when
    /// the wall clock shows an earlier time, so that timers fire and deadlines pass whatever the machines' clocks do.
    fn now(&self) -> Timestamp {
        // Enough for tests, which replace the group.
        wall_now().max(self.state().read().log_time())
    }
    /// The wall clock that the gateways agree on. The same for all groups of a gateway, and never later than [`Self::now`]. It may go back.
    fn time_of_day(&self) -> TimeOfDay {
        TimeOfDay::of_machine()
    }
    /// Returns when the gateway has compared its clock with the others. Until then, [`Self::time_of_day`] is the clock of its machine.
    async fn wait_clock_compared(&self) {}
    /// Index of the newest applied entry.
    fn applied(&self) -> watch::Receiver<u64>;
    /// The same as a number. A borrowed value of [`Self::applied`] would block the next entry until the end of the statement.
    fn applied_index(&self) -> u64 {
        *self.applied().borrow()
    }
    fn leadership(&self) -> watch::Receiver<Leadership>;
    /// The current value of [`Self::leadership`].
    fn current_leadership(&self) -> Leadership {
        self.leadership().borrow().clone()
    }
    fn freshness(&self) -> Freshness;
    /// Whether this replica has applied the log up to the entry that added its gateway. Until then its state can be empty, even while it has
    /// contact with the leader.
    fn is_loaded(&self) -> bool {
        true
    }
    /// Whether this replica lacks what the leader committed some time ago, for example while it catches up after a restart.
    fn is_behind(&self) -> bool {
        false
    }
    /// [`Self::freshness`] for those who show the state: also stale until the replica is loaded, and while it is behind.
    fn state_freshness(&self) -> Freshness {
        let freshness = self.freshness();
        Freshness { stale: freshness.stale || !self.is_loaded() || self.is_behind(), ..freshness }
    }
    /// The group's members and their replication progress, for `mesh status`.
    fn members(&self) -> Vec<Member>;
    /// The entry that this gateway cannot apply. Until an operator skips it, the state does not change.
    fn halt(&self) -> Option<Halt> {
        None
    }
    /// The span that proposed a recent entry, if it is part of a trace.
    fn span_of(&self, _index: u64) -> Option<SpanContext> {
        None
    }
    /// Whether a membership change is in progress. Until it completes, both the old and the new voters need a quorum.
    fn is_membership_changing(&self) -> bool {
        false
    }
}

#[derive(Clone, Debug, PartialEq, serde::Serialize, serde::Deserialize)]
pub struct Receipt {
    pub index: u64,
    /// The time that the leader stamped the command with.
    pub at: Timestamp,
    pub reply: Reply,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error, serde::Serialize, serde::Deserialize)]
pub enum ProposeError {
    #[error("no quorum in group `{0}`: too few of its voters can reach each other; check `spalla mesh status`")]
    NoQuorum(String),
    #[error("outcome unknown: the command may have been committed; repeat it with the same idempotency key")]
    Unknown,
    #[error("too many commands are queued ({0}); retry later")]
    Busy(usize),
    #[error("the command is too large: {size} bytes, the limit is {max}")]
    TooLarge { size: usize, max: usize },
    #[error("this gateway is shutting down; send the command to another gateway")]
    Stopping,
    /// A gateway runs a build that cannot decode the command.
    #[error("{0}")]
    Unsupported(String),
    #[error("group `{0}` is halted at a log entry that it cannot apply; `spalla mesh status` shows what to do")]
    Halted(String),
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Leadership {
    pub leader: Option<NodeId>,
    /// This gateway is the leader, and has applied everything committed before its term.
    pub is_self: bool,
    pub term: u64,
}

impl Coded for ProposeError {
    fn error_code(&self) -> ErrorCode {
        match self {
            Self::NoQuorum(_) => ErrorCode::NoQuorum,
            Self::Unknown => ErrorCode::UnknownOutcome,
            Self::Busy(_) => ErrorCode::Busy,
            Self::TooLarge { .. } => ErrorCode::TooLarge,
            Self::Stopping => ErrorCode::Stopping,
            Self::Halted(_) => ErrorCode::Halted,
            Self::Unsupported(_) => ErrorCode::Unsupported,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Member {
    pub node: NodeId,
    pub voter: bool,
    pub address: String,
    /// Log entries that the member has not replicated yet. Known on the leader only.
    pub lag: Option<u64>,
    /// Milliseconds since the member last responded. Known on the leader only.
    pub last_contact_ms: Option<u64>,
}
