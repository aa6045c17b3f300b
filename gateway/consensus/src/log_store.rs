//! Implements openraft's log storage for one group on top of a [`LogStorage`]; in a gateway that is a [`GroupLog`].
//!
//! Entries can be read from memory at once, and are reported as flushed when the writer thread has fsynced them. The newest entries stay
//! in memory, so that replication to followers that keep up does not read the disk.

use crate::format::records::{self, encode_entry};
use crate::storage::{Change, GroupLog, LogError, LogStorage};
use crate::types::{LeaderId, LogId, RaftEntry, RaftVote};
use openraft::storage::{IOFlushed, RaftLogStorage};
use openraft::{EntryPayload, LogState, OptionalSend, RaftLogReader, RaftTypeConfig};
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use spalla_shared::envelope;
use std::collections::VecDeque;
use std::fmt::Debug;
use std::io;
use std::ops::{Bound, RangeBounds};
use std::sync::Arc;

/// Encoded size of the newest entries that each group keeps in memory, in bytes: about three appends. Decoded, they take several times as
/// much. Entries that are not flushed yet are kept regardless of their size.
const TAIL_LEN_MAX: usize = 512 * 1024;
/// Size of the entries in one append, in bytes: with one of the largest commands added, still well below
/// [`spalla_broker::rpc::BODY_LEN_MAX`].
const READ_LEN_MAX: usize = 192 * 1024;
/// Attempts of a read that fails because the log is purged at the same time.
const READ_ATTEMPTS: usize = 3;

const VOTE: &[u8] = b"vote";
const COMMITTED: &[u8] = b"committed";
const PURGED: &[u8] = b"purged";
/// Index after the last valid entry: entries from here on were truncated and will be overwritten.
const END: &[u8] = b"end";

#[derive(Clone)]
pub struct LogStore<F = GroupLog> {
    storage: F,
    memory: Arc<Mutex<Memory>>,
}

#[derive(Default)]
struct Memory {
    vote: Option<RaftVote>,
    committed: Option<LogId>,
    purged: Option<LogId>,
    last: Option<LogId>,
    /// Index of the oldest stored entry; a log need not begin at 0.
    first: u64,
    /// Whether [`END`] is set on disk.
    truncated: bool,
    /// The newest entries, without gaps, with their encoded lengths.
    tail: VecDeque<(RaftEntry, usize)>,
    tail_len: usize,
    /// All entries before this index are on disk.
    flushed_to: u64,
}

impl<F: LogStorage> LogStore<F> {
    pub fn open(storage: F) -> Result<Self, LogError> {
        let vote = load::<records::Vote>(&storage, VOTE)?.map(RaftVote::from);
        let committed = load::<records::LogId>(&storage, COMMITTED)?.map(LogId::from);
        let purged = load::<records::LogId>(&storage, PURGED)?.map(LogId::from);
        let end: Option<u64> = load(&storage, END)?;
        let past = |id: &Option<LogId>| id.as_ref().map_or(0, |id| id.index + 1);
        let (first, stored_to) = storage.span()?.map_or((0, 0), |(first, last)| (first, last + 1));
        let to = end.map_or(stored_to, |end| end.min(stored_to));
        let last = if to > past(&purged) {
            let bytes =
                storage.read(to - 1, to, usize::MAX)?.pop().ok_or_else(|| LogError::Failed(format!("entry {} is missing", to - 1)))?;
            Some(decode_entry(&bytes)?.log_id)
        } else {
            purged
        };
        let memory =
            Memory { vote, committed, purged, last, first, truncated: end.is_some(), flushed_to: past(&last), ..Memory::default() };
        Ok(Self { storage, memory: Arc::new(Mutex::new(memory)) })
    }

    /// Whether this group has never stored a vote or an entry in this data folder.
    pub fn is_pristine(&self) -> bool {
        let memory = self.memory.lock();
        memory.vote.is_none() && memory.last.is_none()
    }

    pub fn vote(&self) -> Option<RaftVote> {
        self.memory.lock().vote
    }

    /// The newest entry, which may be purged.
    pub fn last(&self) -> Option<LogId> {
        self.memory.lock().last
    }

    pub async fn store_vote(&self, vote: RaftVote) -> Result<(), LogError> {
        self.storage.write(vec![Change::Put(VOTE, encode_vote(vote))]).await?;
        self.memory.lock().vote = Some(vote);
        Ok(())
    }

    /// Deletes all entries up to `last`.
    pub async fn purge_to(&self, last: LogId) -> Result<(), LogError> {
        let first = last.index + 1;
        {
            let mut memory = self.memory.lock();
            memory.purged = memory.purged.max(Some(last));
            memory.last = memory.last.max(Some(last));
            memory.flushed_to = memory.flushed_to.max(first);
            memory.drop_before(first);
        }
        self.storage.write(vec![Change::Put(PURGED, encode_log_id(last)), Change::Compact(first)]).await
    }

    /// Index of the oldest stored entry.
    pub fn first(&self) -> u64 {
        self.memory.lock().first_index()
    }

    /// The newest entry that is known to be committed.
    pub fn committed(&self) -> Option<LogId> {
        self.memory.lock().committed
    }

    /// Waits until the disk knows which entries are committed. Without this, it learns it at some time after they are applied. Blocks.
    pub fn sync_committed(&self) -> Result<(), LogError> {
        let Some(committed) = self.committed() else { return Ok(()) };
        futures::executor::block_on(self.storage.write(vec![Change::Put(COMMITTED, encode_log_id(committed))]))
    }

    /// Like [`entries`](Self::entries), but blocks.
    pub fn read_entries(&self, from: u64, to: u64, len_max: usize) -> Result<Vec<RaftEntry>, LogError> {
        let (from, on_disk_to, cached) = self.memory.lock().plan_read(from, to, len_max);
        if from >= on_disk_to {
            return Ok(cached);
        }
        // The cached entries follow with the next read.
        self.storage.read(from, on_disk_to, len_max)?.iter().map(|bytes| decode_entry(bytes)).collect()
    }

    /// Stored entries in `from..to`: all of them, or as many as fit into `len_max` bytes.
    pub async fn entries(&self, from: u64, to: u64, len_max: usize) -> Result<Vec<RaftEntry>, LogError> {
        let mut last_error = LogError::Closed;
        for _ in 0..READ_ATTEMPTS {
            let (from, on_disk_to, mut cached) = self.memory.lock().plan_read(from, to, len_max);
            if from >= on_disk_to {
                return Ok(cached);
            }
            let storage = self.storage.clone();
            let read = move || -> Result<Vec<RaftEntry>, LogError> {
                storage.read(from, on_disk_to, len_max)?.iter().map(|bytes| decode_entry(bytes)).collect()
            };
            match self.storage.off_thread(read).await {
                Ok(mut entries) => {
                    if (entries.len() as u64) == on_disk_to - from {
                        entries.append(&mut cached);
                    }
                    return Ok(entries);
                }
                // Purged between planning the read and reading: plan again.
                Err(error) => last_error = error,
            }
        }
        Err(last_error)
    }
}

impl Memory {
    fn first_index(&self) -> u64 {
        self.purged.as_ref().map_or(0, |id| id.index + 1).max(self.first)
    }
    fn end_index(&self) -> u64 {
        self.last.as_ref().map_or(0, |id| id.index + 1)
    }

    /// Splits the range `from..to` into the part to read from disk, `.0 .. .1`, and the cached entries that follow it.
    fn plan_read(&self, from: u64, to: u64, len_max: usize) -> (u64, u64, Vec<RaftEntry>) {
        let (from, to) = (from.max(self.first_index()), to.min(self.end_index()));
        if from >= to {
            return (from, from, Vec::new());
        }
        let tail_from = self.tail.front().map_or(to, |(entry, _)| entry.log_id.index).min(to);
        if from < tail_from {
            // A bounded read returns the disk part only; the caller reads the rest next.
            let cached = if len_max == usize::MAX { self.cached(tail_from, to, len_max) } else { Vec::new() };
            return (from, tail_from, cached);
        }
        (from, from, self.cached(from, to, len_max))
    }

    fn cached(&self, from: u64, to: u64, len_max: usize) -> Vec<RaftEntry> {
        let mut len: usize = 0;
        // The tail has no gaps.
        let first = self.tail.front().map_or(0, |(entry, _)| entry.log_id.index);
        let skipped = usize::try_from(from.saturating_sub(first)).unwrap_or(usize::MAX).min(self.tail.len());
        self.tail
            .range(skipped..)
            .take_while(|(entry, size)| {
                let fits = len == 0 || len.saturating_add(*size) <= len_max;
                len = len.saturating_add(*size);
                fits && entry.log_id.index < to
            })
            .map(|(entry, _)| entry.clone())
            .collect()
    }

    fn push(&mut self, entry: RaftEntry, len: usize) {
        self.drop_from(entry.log_id.index);
        if self.end_index() <= self.first_index() {
            self.first = entry.log_id.index;
        }
        if self.tail.back().is_some_and(|(last, _)| last.log_id.index + 1 != entry.log_id.index) {
            self.tail.clear();
            self.tail_len = 0;
        }
        self.last = Some(entry.log_id);
        self.tail.push_back((entry, len));
        self.tail_len += len;
    }

    fn drop_from(&mut self, index: u64) {
        while self.tail.back().is_some_and(|(entry, _)| entry.log_id.index >= index) {
            self.tail_len -= self.tail.pop_back().map_or(0, |(_, len)| len);
        }
    }

    fn drop_before(&mut self, index: u64) {
        while self.tail.front().is_some_and(|(entry, _)| entry.log_id.index < index) {
            self.tail_len -= self.tail.pop_front().map_or(0, |(_, len)| len);
        }
    }

    fn mark_flushed(&mut self, to: u64) {
        self.flushed_to = self.flushed_to.max(to);
        while self.tail_len > TAIL_LEN_MAX && self.tail.front().is_some_and(|(entry, _)| entry.log_id.index < self.flushed_to) {
            self.tail_len -= self.tail.pop_front().map_or(0, |(_, len)| len);
        }
    }
}

/// For any async runtime: the simulator has its own.
impl<C, F> RaftLogReader<C> for LogStore<F>
where
    C: RaftTypeConfig<LeaderId = LeaderId, Vote = RaftVote, Entry = RaftEntry>,
    F: LogStorage,
{
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(&mut self, range: RB) -> io::Result<Vec<RaftEntry>> {
        let (from, to) = bounds(&range);
        Ok(self.entries(from, to, usize::MAX).await?)
    }

    async fn limited_get_log_entries(&mut self, from: u64, to: u64) -> io::Result<Vec<RaftEntry>> {
        Ok(self.entries(from, to, READ_LEN_MAX).await?)
    }

    async fn read_vote(&mut self) -> io::Result<Option<RaftVote>> {
        Ok(self.vote())
    }
}

impl<C, F> RaftLogStorage<C> for LogStore<F>
where
    C: RaftTypeConfig<LeaderId = LeaderId, Vote = RaftVote, Entry = RaftEntry>,
    F: LogStorage,
{
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<C>> {
        let memory = self.memory.lock();
        Ok(LogState { last_purged_log_id: memory.purged, last_log_id: memory.last })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &RaftVote) -> io::Result<()> {
        Ok(self.store_vote(*vote).await?)
    }

    /// Not awaited: it only lets a restarted gateway apply entries without waiting for the leader, and it is never ahead of the entries. It is
    /// still written immediately, because a restarted gateway must know which other gateways had started before.
    async fn save_committed(&mut self, committed: Option<LogId>) -> io::Result<()> {
        self.memory.lock().committed = committed;
        let change = match committed {
            Some(committed) => Change::Put(COMMITTED, encode_log_id(committed)),
            None => Change::Delete(COMMITTED),
        };
        Ok(self.storage.submit(vec![change], false, Box::new(|_| {})).await?)
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogId>> {
        Ok(self.memory.lock().committed)
    }

    /// The entries are readable when this returns, and on disk when `callback` is called.
    async fn append<I>(&mut self, entries: I, callback: IOFlushed<C>) -> io::Result<()>
    where
        I: IntoIterator<Item = RaftEntry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries: Vec<RaftEntry> = entries.into_iter().collect();
        let encoded: Vec<(u64, Vec<u8>)> = entries.iter().map(|entry| (entry.log_id.index, encode_entry(entry))).collect();
        let to = encoded.last().map_or(0, |(index, _)| index + 1);
        let mut changes = Vec::with_capacity(2);
        {
            let mut memory = self.memory.lock();
            for (entry, (_, bytes)) in entries.into_iter().zip(&encoded) {
                memory.push(entry, bytes.len());
            }
            if std::mem::take(&mut memory.truncated) {
                changes.push(Change::Delete(END));
            }
        }
        changes.push(Change::Append(encoded));
        let memory = self.memory.clone();
        let flushed = move |result: Result<(), LogError>| {
            if result.is_ok() {
                memory.lock().mark_flushed(to);
            }
            callback.io_completed(result.map_err(io::Error::from));
        };
        Ok(self.storage.submit(changes, true, Box::new(flushed)).await?)
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> io::Result<()> {
        let end = last.as_ref().map_or(0, |id| id.index + 1);
        {
            let mut memory = self.memory.lock();
            if end >= memory.end_index() {
                return Ok(());
            }
            memory.drop_from(end);
            memory.last = last.max(memory.purged);
            memory.flushed_to = memory.flushed_to.min(end);
            memory.truncated = true;
        }
        Ok(self.storage.write(vec![Change::Put(END, envelope::encode(&end))]).await?)
    }

    async fn purge(&mut self, upto: LogId) -> io::Result<()> {
        Ok(self.purge_to(upto).await?)
    }
}

impl From<LogError> for io::Error {
    fn from(error: LogError) -> Self {
        io::Error::other(error.to_string())
    }
}

/// Approximate size of an entry that is not encoded yet.
pub fn payload_len(entry: &RaftEntry) -> usize {
    match &entry.payload {
        EntryPayload::Normal(proposal) => proposal.command.0.len(),
        EntryPayload::Blank | EntryPayload::Membership(_) => 0,
    }
}

fn bounds(range: &impl RangeBounds<u64>) -> (u64, u64) {
    let from = match range.start_bound() {
        Bound::Included(from) => *from,
        Bound::Excluded(before) => before.saturating_add(1),
        Bound::Unbounded => 0,
    };
    let to = match range.end_bound() {
        Bound::Included(last) => last.saturating_add(1),
        Bound::Excluded(to) => *to,
        Bound::Unbounded => u64::MAX,
    };
    (from, to)
}

fn load<T: DeserializeOwned>(storage: &impl LogStorage, key: &'static [u8]) -> Result<Option<T>, LogError> {
    let Some(bytes) = storage.get(key)? else { return Ok(None) };
    envelope::decode(&bytes).map(Some).map_err(|error| LogError::Failed(format!("{}: {error}", String::from_utf8_lossy(key))))
}

fn encode_vote(vote: RaftVote) -> Vec<u8> {
    envelope::encode(&records::Vote::from(vote))
}

fn encode_log_id(id: LogId) -> Vec<u8> {
    envelope::encode(&records::LogId::from(id))
}

fn decode_entry(bytes: &[u8]) -> Result<RaftEntry, LogError> {
    records::decode_entry(bytes).map_err(|error| LogError::Failed(format!("cannot decode a log entry: {error}")))
}
