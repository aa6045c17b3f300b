//! The Raft logs of all groups of a gateway, in one `raft-engine`. One thread writes them; writes that are queued together share one
//! fsync.
//!
//! After the first failed write, nothing more is written, because the content of the disk is unknown.

use super::fsync_monitor::FsyncMonitor;
use super::log_reserve::LogReserve;
use super::lost_write_check::WriteCounter;
use crate::fatal_error::Failure;
use parking_lot::{Mutex, RwLock};
use protobuf::well_known_types::Any;
use raft_engine::{Command, Config, Engine, LogBatch, MessageExt, ReadableSize, RecoveryMode};
use spalla_shared::id::{GroupId, derived_u64};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread::JoinHandle;
use tokio::sync::mpsc;

/// Writes queued during an fsync.
const JOBS_MAX: usize = 1024;
/// Bytes written with one fsync.
const BATCH_LEN_MAX: usize = 4 * 1024 * 1024;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LogError {
    #[error("raft log {path}: {reason}")]
    Open { path: PathBuf, reason: String },
    #[error("raft log: {0}")]
    Failed(String),
    #[error("the raft log is closed")]
    Closed,
}

/// A change to one group's log. Changes that are submitted together become durable together.
pub enum Change {
    /// Consecutive entries. Existing entries from the first index on are replaced.
    Append(Vec<(u64, Vec<u8>)>),
    Put(&'static [u8], Vec<u8>),
    Delete(&'static [u8]),
    /// Deletes all entries before this index.
    Compact(u64),
}

pub type OnComplete = Box<dyn FnOnce(Result<(), LogError>) + Send>;

/// Storage for one group's log: a [`GroupLog`], or a simulated one.
pub trait LogStorage: Clone + Send + Sync + 'static {
    /// Queues `changes`. `on_complete` is called once they are on disk (with `sync`) or written (without). Changes reach the disk in
    /// the order of these calls.
    fn submit(&self, changes: Vec<Change>, sync: bool, on_complete: OnComplete) -> impl Future<Output = Result<(), LogError>> + Send;

    /// Like [`submit`](Self::submit) with `sync`, and waits until the changes are on disk.
    fn write(&self, changes: Vec<Change>) -> impl Future<Output = Result<(), LogError>> + Send {
        async move {
            let (result_tx, result_rx) = tokio::sync::oneshot::channel();
            self.submit(changes, true, Box::new(move |result| drop(result_tx.send(result)))).await?;
            result_rx.await.unwrap_or(Err(LogError::Closed))
        }
    }

    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, LogError>;

    /// First and last index; `None` if there are no entries.
    fn span(&self) -> Result<Option<(u64, u64)>, LogError>;

    /// Reads entries `from..to`: at least one, and more up to about `len_max` bytes. All of them must exist. Blocks.
    fn read(&self, from: u64, to: u64, len_max: usize) -> Result<Vec<Vec<u8>>, LogError>;

    /// Runs a blocking read on a suitable thread.
    fn off_thread<T: Send + 'static>(
        &self,
        read: impl FnOnce() -> Result<T, LogError> + Send + 'static,
    ) -> impl Future<Output = Result<T, LogError>> + Send;
}

struct Job {
    region: u64,
    changes: Vec<Change>,
    sync: bool,
    on_complete: OnComplete,
}

enum Message {
    Job(Job),
    Rewrite(OnComplete),
    Close,
}

/// `None` after the log is closed, so that the files can be opened again.
type SharedEngine = Arc<RwLock<Option<Engine<FsyncMonitor>>>>;

#[derive(spalla_shared::SendSync)]
pub struct Log {
    engine: SharedEngine,
    job_tx: mpsc::Sender<Message>,
    writer: Mutex<Option<JoinHandle<()>>>,
}

impl Log {
    /// Opens or creates the log in the data folder `data`. An incomplete last write (never confirmed) is cut off; damage before it is an
    /// error. Later errors are reported to `failure`.
    pub fn open(data: &Path, failure: Failure) -> Result<Self, LogError> {
        let folder = data.join("raft");
        let fail = |reason: String| LogError::Open { path: folder.clone(), reason };
        let config = Config {
            dir: folder.to_str().ok_or_else(|| fail("the folder name is not valid UTF-8".into()))?.to_owned(),
            recovery_mode: RecoveryMode::TolerateTailCorruption,
            recovery_threads: 2,
            target_file_size: ReadableSize::mb(32),
            purge_threshold: ReadableSize::mb(256),
            // A file that waits to be reused keeps its entries, also those with people who were erased.
            enable_log_recycle: false,
            ..Config::default()
        };
        std::fs::create_dir_all(&folder).map_err(|error| fail(error.to_string()))?;
        let fsync_monitor = Arc::new(FsyncMonitor::new(LogReserve::open(data)));
        let engine = catch_unwind(AssertUnwindSafe(|| Engine::open_with_file_system(config, fsync_monitor.clone())))
            .map_err(|_| {
                fail(
                    "the log is damaged and cannot be read; restore the data folder, or let this gateway rejoin under a new node id".into(),
                )
            })?
            .map_err(|error| fail(error.to_string()))?;
        check_fsync(&fsync_monitor).map_err(fail)?;
        let logged = engine.get(OWN_REGION, WRITE_COUNT).and_then(|bytes| bytes.try_into().ok()).map_or(0, u64::from_be_bytes);
        let write_counter = WriteCounter::open(&folder, logged).map_err(fail)?;
        let engine: SharedEngine = Arc::new(RwLock::new(Some(engine)));
        let (job_tx, job_rx) = mpsc::channel(JOBS_MAX);
        let writer = Writer { engine: engine.clone(), fsync_monitor, write_counter, failure, failed: None };
        let thread = std::thread::Builder::new().name("raft-log".into()).spawn(move || writer.run(job_rx));
        let thread = thread.map_err(|error| fail(error.to_string()))?;
        Ok(Self { engine, job_tx, writer: Mutex::new(Some(thread)) })
    }

    pub fn group(&self, group: &GroupId) -> GroupLog {
        GroupLog { region: derived_u64(group, 0, 0, "log"), engine: self.engine.clone(), job_tx: self.job_tx.clone() }
    }

    /// Copies the entries that are left into new files, and deletes the old ones with the compacted entries in them. Writes wait meanwhile.
    pub async fn rewrite_files(&self) -> Result<(), LogError> {
        let (result_tx, result_rx) = tokio::sync::oneshot::channel();
        self.job_tx.send(Message::Rewrite(Box::new(move |result| drop(result_tx.send(result))))).await.map_err(|_| LogError::Closed)?;
        result_rx.await.unwrap_or(Err(LogError::Closed))
    }

    /// Writes all queued changes and closes the files. Blocks.
    pub fn close(&self) {
        let Some(writer) = self.writer.lock().take() else { return };
        let mut message = Message::Close;
        // The queue is bounded; the writer frees space.
        while let Err(mpsc::error::TrySendError::Full(rejected)) = self.job_tx.try_send(message) {
            message = rejected;
            std::thread::yield_now();
        }
        drop(writer.join());
    }
}

impl Drop for Log {
    fn drop(&mut self) {
        self.close();
    }
}

/// One group's log.
#[derive(Clone)]
pub struct GroupLog {
    /// Number of the group's region in the log.
    region: u64,
    engine: SharedEngine,
    job_tx: mpsc::Sender<Message>,
}

impl LogStorage for GroupLog {
    async fn submit(&self, changes: Vec<Change>, sync: bool, on_complete: OnComplete) -> Result<(), LogError> {
        let job = Job { region: self.region, changes, sync, on_complete };
        self.job_tx.send(Message::Job(job)).await.map_err(|_| LogError::Closed)
    }

    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, LogError> {
        Ok(self.engine.read().as_ref().ok_or(LogError::Closed)?.get(self.region, key))
    }

    fn span(&self) -> Result<Option<(u64, u64)>, LogError> {
        let engine = self.engine.read();
        let engine = engine.as_ref().ok_or(LogError::Closed)?;
        Ok(engine.first_index(self.region).zip(engine.last_index(self.region)))
    }

    fn read(&self, from: u64, to: u64, len_max: usize) -> Result<Vec<Vec<u8>>, LogError> {
        let engine = self.engine.read();
        let engine = engine.as_ref().ok_or(LogError::Closed)?;
        let mut found = Vec::new();
        engine.fetch_entries_to::<StoredEntry>(self.region, from, to, Some(len_max), &mut found).map_err(|error| {
            let advice = "restore the data folder, or let this gateway rejoin with an empty one under a new node id";
            LogError::Failed(format!("entries {from}..{to} are damaged ({error}); {advice}"))
        })?;
        Ok(found
            .into_iter()
            .map(|mut any| {
                let mut value = any.take_value();
                value.drain(..value.len().min(INDEX_LEN));
                value
            })
            .collect())
    }

    async fn off_thread<T: Send + 'static>(&self, read: impl FnOnce() -> Result<T, LogError> + Send + 'static) -> Result<T, LogError> {
        tokio::task::spawn_blocking(read).await.unwrap_or(Err(LogError::Closed))
    }
}

/// An entry on disk: its index (u64, big-endian), followed by its bytes.
struct StoredEntry;

const INDEX_LEN: usize = 8;

impl MessageExt for StoredEntry {
    type Entry = Any;

    fn index(entry: &Any) -> u64 {
        entry.value.first_chunk::<INDEX_LEN>().map_or(0, |bytes| u64::from_be_bytes(*bytes))
    }
}

/// Region for the log's own data. The region numbers of groups are hashes, which are never this small.
const OWN_REGION: u64 = 1;
const WRITE_COUNT: &[u8] = b"written";

/// The thread that writes the log.
struct Writer {
    engine: SharedEngine,
    fsync_monitor: Arc<FsyncMonitor>,
    write_counter: WriteCounter,
    failure: Failure,
    /// The reason of the first failed write.
    failed: Option<String>,
}

impl Writer {
    fn run(mut self, mut job_rx: mpsc::Receiver<Message>) {
        // A message that has ended the previous batch.
        let mut next = None;
        loop {
            let first = match next.take().or_else(|| job_rx.blocking_recv()) {
                Some(Message::Job(first)) => first,
                Some(Message::Rewrite(on_complete)) => {
                    on_complete(self.attempt(Self::rewrite));
                    continue;
                }
                Some(Message::Close) | None => break,
            };
            let mut len = job_size(&first);
            let mut jobs = vec![first];
            while len < BATCH_LEN_MAX && next.is_none() {
                match job_rx.try_recv() {
                    Ok(Message::Job(job)) => {
                        len += job_size(&job);
                        jobs.push(job);
                    }
                    Ok(other) => next = Some(other),
                    Err(_) => break,
                }
            }
            self.write_batch(jobs);
        }
        job_rx.close();
        self.engine.write().take();
    }

    /// Writes the jobs together, and reports the result to all of them.
    fn write_batch(&mut self, jobs: Vec<Job>) {
        let sync = jobs.iter().any(|job| job.sync);
        let (callbacks, changes): (Vec<OnComplete>, Vec<_>) =
            jobs.into_iter().map(|job| (job.on_complete, (job.region, job.changes))).unzip();
        let result = self.attempt(|writer| writer.write(changes, sync));
        // Openraft needs only the newest result, and waits a millisecond for more if another one follows.
        for on_complete in callbacks.into_iter().rev() {
            on_complete(result.clone());
        }
    }

    /// Does nothing after an earlier failure.
    fn attempt(&mut self, work: impl FnOnce(&mut Self) -> Result<(), String>) -> Result<(), LogError> {
        if self.failed.is_none() {
            let written = catch_unwind(AssertUnwindSafe(|| work(self)));
            let written =
                written.unwrap_or_else(|_| Err("writing failed with a panic; check whether the disk is full or defective".into()));
            if let Err(reason) = written {
                self.failure.set(format!("raft log: {reason}"));
                self.failed = Some(reason);
            }
        }
        self.failed.clone().map_or(Ok(()), |reason| Err(LogError::Failed(reason)))
    }

    /// raft-engine has two queues of files. New entries are in the first one, and copied entries in the second.
    fn rewrite(&mut self) -> Result<(), String> {
        let engine = self.engine.read();
        let files = engine.as_ref().ok_or("closed")?.purge_manager();
        files.must_rewrite_rewrite_queue();
        files.must_rewrite_append_queue(None, None);
        check_fsync(&self.fsync_monitor)
    }

    fn write(&mut self, changes: Vec<(u64, Vec<Change>)>, sync: bool) -> Result<(), String> {
        let mut batch = LogBatch::default();
        let mut compacted = false;
        for (region, change) in changes.into_iter().flat_map(|(region, changes)| changes.into_iter().map(move |change| (region, change))) {
            match change {
                Change::Append(entries) => {
                    let entries: Vec<Any> = entries.into_iter().map(encode_entry).collect();
                    batch.add_entries::<StoredEntry>(region, &entries).map_err(|error| error.to_string())?;
                }
                Change::Put(key, value) => batch.put(region, key.to_vec(), value).map_err(|error| error.to_string())?,
                Change::Delete(key) => batch.delete(region, key.to_vec()),
                Change::Compact(index) => {
                    compacted = true;
                    batch.add_command(region, Command::Compact { index });
                }
            }
        }
        let number = self.write_counter.number + 1;
        batch.put(OWN_REGION, WRITE_COUNT.to_vec(), number.to_be_bytes().to_vec()).map_err(|error| error.to_string())?;
        let engine = self.engine.read();
        let engine = engine.as_ref().ok_or("closed")?;
        engine.write(&mut batch, sync).map_err(describe_write_error)?;
        check_fsync(&self.fsync_monitor)?;
        self.write_counter.number = number;
        if sync {
            self.write_counter.store().map_err(|error| error.to_string())?;
        }
        if compacted {
            engine.purge_expired_files().map_err(|error| error.to_string())?;
            check_fsync(&self.fsync_monitor)?;
        }
        Ok(())
    }
}

fn job_size(job: &Job) -> usize {
    let entries = job.changes.iter().map(|change| match change {
        Change::Append(entries) => entries.iter().map(|(_, bytes)| bytes.len()).sum(),
        _ => 64,
    });
    entries.sum()
}

fn check_fsync(fsync_monitor: &FsyncMonitor) -> Result<(), String> {
    fsync_monitor.failure().map_or(Ok(()), |reason| Err(format!("writing failed: {reason}")))
}

/// Describes a failed write for an operator.
fn describe_write_error(error: raft_engine::Error) -> String {
    match error {
        raft_engine::Error::Io(error) => format!("writing failed: {}; check whether the disk is full or defective", error.kind()),
        error => error.to_string(),
    }
}

fn encode_entry((index, bytes): (u64, Vec<u8>)) -> Any {
    let mut value = Vec::with_capacity(INDEX_LEN + bytes.len());
    value.extend_from_slice(&index.to_be_bytes());
    value.extend_from_slice(&bytes);
    let mut any = Any::new();
    any.set_value(value);
    any
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entries(range: std::ops::Range<u64>) -> Change {
        Change::Append(range.map(|index| (index, format!("entry {index}").into_bytes())).collect())
    }

    #[tokio::test]
    async fn confirmed_writes_survive_reopening_and_incomplete_writes_are_cut_off() {
        let folder = tempfile::tempdir().unwrap();
        let open = || Log::open(folder.path(), Failure::new());
        let (mesh, site) = (GroupId::mesh(), GroupId::new("site:hq"));
        let log = open().unwrap();
        let file = log.group(&mesh);
        file.write(vec![entries(0..10), Change::Put(b"vote", b"v1".to_vec())]).await.unwrap();
        // Replaces 5..10.
        file.write(vec![entries(5..7)]).await.unwrap();
        log.group(&site).write(vec![entries(3..4)]).await.unwrap();
        log.close();
        assert_eq!(file.write(vec![entries(7..8)]).await, Err(LogError::Closed));

        // A crash during a write leaves a part of it.
        let log_path = std::fs::read_dir(folder.path().join("raft"))
            .unwrap()
            .map(|entry| entry.unwrap().path())
            .find(|path| path.extension().is_some_and(|extension| extension == "raftlog"))
            .unwrap();
        let mut bytes = std::fs::read(&log_path).unwrap();
        bytes.extend_from_slice(&[0x5a; 37]);
        std::fs::write(&log_path, &bytes).unwrap();

        let log = open().unwrap();
        let file = log.group(&mesh);
        assert_eq!(file.span().unwrap(), Some((0, 6)));
        assert_eq!(file.get(b"vote").unwrap(), Some(b"v1".to_vec()));
        assert_eq!(file.read(4, 7, usize::MAX).unwrap(), vec![b"entry 4".to_vec(), b"entry 5".to_vec(), b"entry 6".to_vec()]);
        assert_eq!(log.group(&site).span().unwrap(), Some((3, 3)));
        file.write(vec![entries(7..8), Change::Compact(6)]).await.unwrap();
        assert_eq!(file.span().unwrap(), Some((6, 7)));
        log.close();

        // Damage in an entry is detected when it is read.
        let intact = std::fs::read(&log_path).unwrap();
        let damaged = |text: &[u8]| {
            let mut bytes = intact.clone();
            let at = bytes.windows(text.len()).rposition(|window| window == text).unwrap();
            bytes[at] ^= 0xff;
            std::fs::write(&log_path, &bytes).unwrap();
            open()
        };
        let log = damaged(b"entry 6").unwrap();
        let file = log.group(&mesh);
        // raft-engine caches the last read per thread; this thread has not read anything.
        let read = std::thread::spawn(move || file.read(6, 8, usize::MAX)).join().unwrap();
        assert!(matches!(read, Err(LogError::Failed(_))), "{read:?}");
        log.close();
        // Damage in the metadata truncates confirmed writes: that is not an incomplete last write.
        let error = damaged(b"vote").err().unwrap();
        assert!(error.to_string().contains("confirmed"), "{error}");
    }
}
