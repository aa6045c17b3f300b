//! The state machine of a simulated gateway: the real [`Applier`], called directly instead of on a thread. Snapshots go to the simulated
//! disk.

use super::disk::SimDisk;
use super::gateway::SimGroup;
use super::process::SimProcess;
use super::{InjectedBug, SimTypes};
use crate::history::{AppliedEntry, digest};
use futures::{Stream, TryStreamExt};
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::{EntryPayload, OptionalSend, RaftSnapshotBuilder};
use spalla_consensus::parts::{
    Applier, EncodedSnapshot, LogId, Membership, Snapshot, SnapshotMeta, decode_meta, encode_snapshot, index_of,
};
use spalla_engine::State;
use spalla_shared::envelope;
use spalla_shared::id::NodeId;
use std::io;
use std::time::Duration;

/// Time until the operating system writes a file to disk without an fsync. Shorter than in reality, because runs are short.
const WRITE_BACK: Duration = Duration::from_secs(1);

pub struct SimStateMachine {
    pub node: NodeId,
    pub group: SimGroup,
    pub applier: Applier,
    pub disk: SimDisk,
    /// The last applied entry before the newest one.
    pub previous: Option<LogId>,
}

impl SimStateMachine {
    /// Loads the newest snapshot from the disk.
    pub fn load(&self) -> Result<(), String> {
        let Some(snapshot) = self.disk.snapshot() else { return Ok(()) };
        self.install(&decode_meta(&snapshot)?, &snapshot)
    }

    fn install(&self, meta: &SnapshotMeta, snapshot: &EncodedSnapshot) -> Result<(), String> {
        self.applier.install(meta, snapshot)?;
        self.group.environment.snapshot_installed(self.node, index_of(meta));
        Ok(())
    }
}

impl RaftStateMachine<SimTypes> for SimStateMachine {
    type SnapshotData = EncodedSnapshot;
    type SnapshotBuilder = SimSnapshotBuilder;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, Membership)> {
        let position = self.applier.view.position();
        Ok((position.last_log_id, position.last_membership))
    }

    async fn apply<Strm>(&mut self, mut entries: Strm) -> io::Result<()>
    where
        Strm: Stream<Item = Result<EntryResponder<SimTypes>, io::Error>> + Unpin + OptionalSend,
    {
        while let Some((entry, responder)) = entries.try_next().await? {
            let command = match &entry.payload {
                EntryPayload::Normal(proposal) => digest(&[&proposal.command.0, &proposal.at.0.to_be_bytes()]),
                EntryPayload::Blank | EntryPayload::Membership(_) => 0,
            };
            let (index, term) = (entry.log_id.index, entry.log_id.committed_leader_id().term);
            self.previous = self.applier.view.last_applied();
            let mut reply = 0;
            let respond = |answer| {
                reply = digest(&[&envelope::encode(&answer)]);
                if let Some(responder) = responder {
                    responder.send(answer);
                }
            };
            self.applier.apply(entry, respond).map_err(io::Error::other)?;
            self.group.environment.entry_applied(self.node, AppliedEntry { index, term, command, reply });
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> SimSnapshotBuilder {
        let (mut meta, state) = self.applier.view.snapshot();
        if self.group.bug == InjectedBug::SnapshotPositionTooLow {
            meta.last_log_id = self.previous;
        }
        SimSnapshotBuilder { meta, state, disk: self.disk.clone(), bug: self.group.bug }
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMeta, snapshot: EncodedSnapshot) -> io::Result<()> {
        self.disk.write_snapshot(snapshot.clone()).await;
        self.install(meta, &snapshot).map_err(io::Error::other)
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        let Some(snapshot) = self.disk.snapshot() else { return Ok(None) };
        let meta = decode_meta(&snapshot).map_err(io::Error::other)?;
        Ok(Some(Snapshot { meta, snapshot }))
    }
}

/// Writes one snapshot.
pub struct SimSnapshotBuilder {
    meta: SnapshotMeta,
    state: State,
    disk: SimDisk,
    bug: InjectedBug,
}

impl RaftSnapshotBuilder<SimTypes> for SimSnapshotBuilder {
    type SnapshotData = EncodedSnapshot;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        let snapshot = encode_snapshot(&self.meta, &self.state.to_bytes());
        if self.bug == InjectedBug::PurgedBeforeSnapshot {
            let (disk, snapshot) = (self.disk.clone(), snapshot.clone());
            SimProcess::current().spawn(async move {
                tokio::time::sleep(WRITE_BACK).await;
                disk.write_snapshot(snapshot).await;
            });
        } else {
            self.disk.write_snapshot(snapshot.clone()).await;
        }
        Ok(Snapshot { meta: self.meta.clone(), snapshot })
    }
}
