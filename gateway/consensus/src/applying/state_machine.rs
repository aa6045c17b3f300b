//! Connects one group's [`Applier`] to openraft: it runs on a dedicated thread, whose stack is deep enough for any expression. Also takes
//! snapshots of the state.
//!
//! The state is kept in memory. A restart loads the newest snapshot and applies the log entries after it again.

use crate::applying::applier::{Applier, Engine, RecordSink, StateView};
use crate::applying::halt::StoredGroup;
use crate::fatal_error::Failure;
use crate::format::records::{decode_meta, encode_snapshot};
use crate::log_store::LogStore;
use crate::storage::{EncodedSnapshot, SnapshotError, SnapshotStore};
use crate::types::{LogId, Membership, RaftEntry, Snapshot, SnapshotMeta, Types, index_of};
use futures::{Stream, TryStreamExt};
use openraft::storage::{ApplyResponder, EntryResponder, RaftStateMachine};
use openraft::{OptionalSend, RaftSnapshotBuilder};
use spalla_engine::State;
use spalla_shared::id::{Actor, GroupId};
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot, watch};

/// The recursion depth of expressions is bounded, and states nest as deep as the data of the flows in them. This stack holds the deepest
/// ones with room to spare.
const STACK_LEN: usize = 32 * 1024 * 1024;
/// Entries passed to the apply thread in one job.
const BATCH_MAX: usize = 256;
/// Jobs queued for the apply thread. Openraft waits for each, so one would do.
const QUEUE_MAX: usize = 4;
/// Longest pause of a group for a backup: about as long as an election takes.
const PAUSE_TIME_MAX: Duration = Duration::from_secs(1);
/// Time for the apply thread to finish the entries that it is applying.
const PAUSE_TIMEOUT: Duration = Duration::from_secs(5);
/// Time between two attempts to write a snapshot while too many files are open, or the disk is full.
const SHORTAGE_DELAY: Duration = Duration::from_secs(1);

#[derive(spalla_shared::SendSync)]
pub struct StateMachine {
    pub view: Arc<StateView>,
    group: GroupId,
    job_tx: mpsc::Sender<Job>,
    ended_rx: watch::Receiver<bool>,
    snapshots: SnapshotStore,
    sink: Arc<dyn RecordSink>,
}

enum Job {
    Apply(Vec<(RaftEntry, Option<ApplyResponder<Types>>)>, oneshot::Sender<Result<(), String>>),
    Install(SnapshotMeta, EncodedSnapshot, oneshot::Sender<Result<(), String>>),
    SkipHere { by: Actor, reason: String, end: u64, reply_tx: oneshot::Sender<Result<(), String>> },
    Snapshot(oneshot::Sender<(SnapshotMeta, State)>),
    Pause(oneshot::Sender<(SnapshotMeta, State)>, std::sync::mpsc::Receiver<()>),
}

impl StateMachine {
    /// Loads the newest snapshot from `snapshots`. Blocks.
    pub fn open(
        group: GroupId,
        log: LogStore,
        snapshots: SnapshotStore,
        engine: Engine,
        sink: Arc<dyn RecordSink>,
        failure: Failure,
    ) -> Result<Self, SnapshotError> {
        let (job_tx, job_rx) = mpsc::channel(QUEUE_MAX);
        let stored = StoredGroup { log, snapshots: snapshots.clone() };
        let applier = Applier::new(group.clone(), engine, sink.clone()).halting(stored);
        let view = applier.view.clone();
        let newest = snapshots.newest()?;
        let thread = std::thread::Builder::new().name(format!("apply {group}")).stack_size(STACK_LEN);
        let (loaded_tx, loaded_rx) = std::sync::mpsc::channel();
        let (ended_tx, ended_rx) = watch::channel(false);
        let spawned = thread.spawn(move || {
            let result = newest.map_or(Ok(()), |snapshot| decode_meta(&snapshot).and_then(|meta| applier.install(&meta, &snapshot)));
            let result = result.and_then(|()| applier.find_skipped());
            let is_loaded = result.is_ok();
            drop(loaded_tx.send(result));
            if is_loaded {
                run_jobs(&applier, job_rx, &failure);
                ended_tx.send_replace(true);
            }
        });
        let result = match spawned {
            Ok(_) => loaded_rx.recv().unwrap_or_else(|_| Err("loading the snapshot panicked".into())),
            Err(error) => Err(format!("cannot start the apply thread: {error}")),
        };
        result.map_err(|reason| snapshots.invalid_content(reason))?;
        Ok(Self { view, group, job_tx, ended_rx, snapshots, sink })
    }

    /// See [`Applier::skip_here`].
    pub async fn skip_here(&self, by: Actor, reason: String, end: u64) -> io::Result<()> {
        self.run_job(|reply_tx| Job::SkipHere { by, reason, end, reply_tx }).await
    }

    /// Applies entries for which no proposer waits.
    pub async fn replay(&self, entries: Vec<RaftEntry>) -> io::Result<()> {
        let entries = entries.into_iter().map(|entry| (entry, None)).collect();
        self.run_job(|reply_tx| Job::Apply(entries, reply_tx)).await
    }

    pub fn pauser(&self) -> ApplyPauser {
        ApplyPauser { job_tx: self.job_tx.downgrade(), ended_rx: self.ended_rx.clone() }
    }

    async fn run_job(&self, job: impl FnOnce(oneshot::Sender<Result<(), String>>) -> Job) -> io::Result<()> {
        let (reply_tx, reply_rx) = oneshot::channel();
        let ended = || io::Error::other("the apply thread has ended");
        self.job_tx.send(job(reply_tx)).await.map_err(|_| ended())?;
        reply_rx.await.map_err(|_| ended())?.map_err(io::Error::other)
    }
}

/// Runs on the apply thread until the state machine is dropped, or a job fails.
fn run_jobs(applier: &Applier, mut job_rx: mpsc::Receiver<Job>, failure: &Failure) {
    while let Some(job) = job_rx.blocking_recv() {
        let (result, reply_tx) = match job {
            Job::Apply(entries, reply_tx) => {
                let entries = entries.into_iter().map(|(entry, responder)| {
                    let respond = |response| {
                        if let Some(responder) = responder {
                            responder.send(response);
                        }
                    };
                    (entry, respond)
                });
                (applier.apply_all(entries), reply_tx)
            }
            Job::SkipHere { by, reason, end, reply_tx } => (applier.skip_here(by, &reason, end), reply_tx),
            Job::Install(meta, snapshot, reply_tx) => (applier.install(&meta, &snapshot), reply_tx),
            Job::Snapshot(reply_tx) => {
                drop(reply_tx.send(applier.view.snapshot()));
                continue;
            }
            Job::Pause(reply_tx, resume_rx) => {
                if reply_tx.send(applier.view.snapshot()).is_ok() {
                    // Also returns when the other end is dropped.
                    let _ = resume_rx.recv_timeout(PAUSE_TIME_MAX);
                }
                continue;
            }
        };
        let is_failed = result.is_err();
        if let Err(reason) = &result {
            failure.set(format!("group `{}`: {reason}", applier.group));
        }
        drop(reply_tx.send(result));
        if is_failed {
            return;
        }
    }
}

/// Pauses the apply thread of one group. Does not keep the thread running.
pub struct ApplyPauser {
    job_tx: mpsc::WeakSender<Job>,
    ended_rx: watch::Receiver<bool>,
}

impl ApplyPauser {
    /// Waits for the end of the thread, which follows that of the state machine. False if it has panicked.
    pub async fn wait_ended(&self) -> bool {
        self.ended_rx.clone().wait_for(|has_ended| *has_ended).await.is_ok()
    }

    /// Pauses between two entries, so that the records of all earlier ones have been passed to the sink. `None` if the thread has ended or
    /// is too busy.
    pub async fn pause(&self) -> Option<ApplyPause> {
        let (reply_tx, reply_rx) = oneshot::channel();
        let (resume_tx, resume_rx) = std::sync::mpsc::channel();
        let job_tx = self.job_tx.upgrade()?;
        let paused = async {
            job_tx.send(Job::Pause(reply_tx, resume_rx)).await.ok()?;
            reply_rx.await.ok()
        };
        let state = tokio::time::timeout(PAUSE_TIMEOUT, paused).await.ok()??;
        Some(ApplyPause { state, resume_tx })
    }
}

/// A group whose apply thread is paused, with a copy of its state. Dropping it resumes the group.
pub struct ApplyPause {
    state: (SnapshotMeta, State),
    resume_tx: std::sync::mpsc::Sender<()>,
}

impl ApplyPause {
    /// Resumes the group. `None` if it has resumed by itself, because the pause was too long.
    pub fn resume(self) -> Option<(SnapshotMeta, State)> {
        self.resume_tx.send(()).ok()?;
        Some(self.state)
    }
}

/// Runs `work` on a thread of its own, whose stack is deep enough to traverse a whole state.
pub async fn on_deep_stack<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> io::Result<T> {
    let (result_tx, result_rx) = oneshot::channel();
    let thread = std::thread::Builder::new().name("snapshot".into()).stack_size(STACK_LEN);
    thread.spawn(move || drop(result_tx.send(work())))?;
    result_rx.await.map_err(|_| io::Error::other("encoding the state panicked"))
}

impl RaftStateMachine<Types> for StateMachine {
    type SnapshotData = EncodedSnapshot;
    type SnapshotBuilder = SnapshotBuilder;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, Membership)> {
        let position = self.view.position();
        Ok((position.last_log_id, position.last_membership))
    }

    async fn apply<Strm>(&mut self, entries: Strm) -> io::Result<()>
    where
        Strm: Stream<Item = Result<EntryResponder<Types>, io::Error>> + Unpin + OptionalSend,
    {
        let mut batches = entries.try_chunks(BATCH_MAX);
        while let Some(batch) = batches.try_next().await.map_err(|error| error.1)? {
            self.run_job(|reply_tx| Job::Apply(batch, reply_tx)).await?;
        }
        Ok(())
    }

    /// None while the group is halted: the log would grow past the limit, and each entry would request the same snapshot again.
    async fn try_create_snapshot_builder(&mut self, force: bool) -> Option<SnapshotBuilder> {
        if !force && self.view.halt().is_some() {
            return None;
        }
        Some(self.get_snapshot_builder().await)
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotBuilder {
        self.view.note_snapshot();
        // Copying a large state takes a while, and this thread also sends heartbeats.
        let (reply_tx, reply_rx) = oneshot::channel();
        drop(self.job_tx.send(Job::Snapshot(reply_tx)).await);
        let (meta, state) = reply_rx.await.unwrap_or_else(|_| self.view.snapshot());
        SnapshotBuilder { meta, state: Some(state), group: self.group.clone(), snapshots: self.snapshots.clone(), sink: self.sink.clone() }
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMeta, snapshot: EncodedSnapshot) -> io::Result<()> {
        write_snapshot(&self.snapshots, index_of(meta), &snapshot).await?;
        self.run_job(|reply_tx| Job::Install(meta.clone(), snapshot, reply_tx)).await
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        let snapshots = self.snapshots.clone();
        let Some(snapshot) = retry_during_shortage(move || snapshots.newest()).await? else { return Ok(None) };
        let meta = decode_meta(&snapshot).map_err(io::Error::other)?;
        Ok(Some(Snapshot { meta, snapshot }))
    }
}

/// Writes one snapshot, on a thread that does not delay the group.
pub struct SnapshotBuilder {
    meta: SnapshotMeta,
    state: Option<State>,
    group: GroupId,
    snapshots: SnapshotStore,
    sink: Arc<dyn RecordSink>,
}

impl RaftSnapshotBuilder<Types> for SnapshotBuilder {
    type SnapshotData = EncodedSnapshot;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        let state = self.state.take().ok_or_else(|| io::Error::other("a snapshot builder can be used only once"))?;
        let (meta, group, sink, index) = (self.meta.clone(), self.group.clone(), self.sink.clone(), index_of(&self.meta));
        let build = move || flush_and_encode(&group, &*sink, &meta, &state).map(|snapshot| Snapshot { meta, snapshot });
        let built = on_deep_stack(build).await?.map_err(io::Error::other)?;
        write_snapshot(&self.snapshots, index, &built.snapshot).await?;
        Ok(built)
    }
}

/// Blocks, and needs [a deep stack](on_deep_stack).
pub fn flush_and_encode(group: &GroupId, sink: &dyn RecordSink, meta: &SnapshotMeta, state: &State) -> Result<EncodedSnapshot, String> {
    // The log may be purged up to a snapshot, so the history derived from it must be durable first.
    sink.flush(group, index_of(meta)).map_err(|reason| format!("cannot flush the history: {reason}"))?;
    Ok(encode_snapshot(meta, &state.to_bytes()))
}

async fn write_snapshot(snapshots: &SnapshotStore, index: u64, snapshot: &EncodedSnapshot) -> io::Result<()> {
    let (snapshots, snapshot) = (snapshots.clone(), snapshot.clone());
    retry_during_shortage(move || snapshots.write(index, &snapshot)).await
}

/// Runs `access` outside the async threads, again and again while this process or the machine has too many open files, or a full disk.
/// Any other error stops the gateway; these end when connections are closed or space is freed, and the log is complete without the snapshot.
async fn retry_during_shortage<T: Send + 'static>(access: impl Fn() -> Result<T, SnapshotError> + Clone + Send + 'static) -> io::Result<T> {
    loop {
        let result = tokio::task::spawn_blocking(access.clone()).await.map_err(io::Error::other)?;
        match result {
            Err(error) if error.is_shortage() => {
                tracing::warn!(%error, "the snapshot will be retried; free some disk space, or raise the limit of open files of this service");
                tokio::time::sleep(SHORTAGE_DELAY).await;
            }
            result => return result.map_err(io::Error::other),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::atomic::{AtomicU32, Ordering};

    fn fail(code: i32) -> Result<u32, SnapshotError> {
        Err(SnapshotError::Io { path: "x".into(), source: io::Error::from_raw_os_error(code) })
    }

    #[tokio::test]
    async fn a_snapshot_is_tried_again_when_files_or_space_run_out() {
        let attempts = Arc::new(AtomicU32::new(0));
        let counted = attempts.clone();
        let written = retry_during_shortage(move || match counted.fetch_add(1, Ordering::Relaxed) {
            0 => fail(24),
            1 => fail(23),
            2 => fail(28),
            _ => Ok(7),
        });
        assert_eq!(written.await.unwrap(), 7);
        assert_eq!(attempts.load(Ordering::Relaxed), 4);
        assert!(retry_during_shortage(|| fail(5)).await.is_err(), "a defective disk is reported");
    }
}
