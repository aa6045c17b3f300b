//! Runs the gateways of one group in virtual time. Openraft with a gateway's settings, the log store and the state machine's applier are the
//! real ones ([`spalla_consensus::parts`]); the network, the disk and the random numbers are simulated.
//!
//! All gateways run in one thread of a paused tokio runtime. Nothing here reads a clock or uses the system's random source, so a seed
//! always produces the same run.
//!
//! ```text
//! SimGateway -> openraft -> LogStore         on a simulated disk (disk.rs)
//!                        -> SimNetwork       (network.rs)
//!                        -> SimStateMachine  the real Applier, called directly (state_machine.rs)
//! SimEnvironment: decides delays and losses, and records what happens
//! ```

mod disk;
mod gateway;
mod network;
mod process;
mod runtime;
mod state_machine;
mod watch;

pub use disk::SimDisk;
pub use gateway::{SimGateway, SimGroup};
pub use runtime::seed_rng;

use openraft::BasicNode;
use spalla_consensus::parts::{ApplyResponse, LeaderId, Proposal, RaftEntry, RaftVote};

openraft::declare_raft_types!(
    /// A gateway's types on the simulated runtime.
    pub SimTypes:
        D = Proposal,
        R = ApplyResponse,
        NodeId = u64,
        Node = BasicNode,
        Term = u64,
        LeaderId = LeaderId,
        Vote = RaftVote,
        Entry = RaftEntry,
        AsyncRuntime = runtime::SimRuntime,
);

type SimRaft = openraft::Raft<SimTypes, state_machine::SimStateMachine>;

/// A bug that is injected to prove that the simulation detects it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum InjectedBug {
    #[default]
    None,
    /// A crash erases the stored vote.
    VoteLostInCrash,
    /// The disk reports a flush as complete before it starts.
    ConfirmedBeforeFlush,
    /// The leader confirms a command to the client as soon as it is in the leader's own log.
    ConfirmedBeforeCommit,
    /// A snapshot records the position before the last entry of its state, so that this entry is applied again.
    SnapshotPositionTooLow,
    /// The log is purged up to a snapshot that is not on disk yet.
    PurgedBeforeSnapshot,
    /// The disk keeps the entries after one that is replaced.
    TruncatedTailKept,
    /// Every pre-vote is granted, as openraft does for networks that do not implement it.
    PreVoteAlwaysGranted,
}
