//! Applies committed entries to the state of one group, and passes their records on.

use crate::applying::bulk_changes::{BulkChanges, can_take_long};
use crate::applying::halt::{Halt, StoredGroup, panic_message};
use crate::applying::shared_state::SharedState;
use crate::format::records::decode_meta;
use crate::log_store::payload_len;
use crate::span::SpanContext;
use crate::storage::EncodedSnapshot;
use crate::types::{ApplyResponse, LogId, Membership, Proposal, RaftEntry, SnapshotMeta, index_of};
use openraft::EntryPayload;
use parking_lot::{Mutex, RwLock};
use spalla_broker::clock::MonotonicClock;
use spalla_engine::command::SkippedEntry;
use spalla_engine::mesh::skipped_entry::find_suspect;
use spalla_engine::record::RecordBody;
use spalla_engine::state::audit::AuditChain;
use spalla_engine::state::civil_clock::SLOW_CLOCK_RATE_TENTHS;
use spalla_engine::state::incarnation::SwitchPoint;
use spalla_engine::{ApplyOutput, Command, Entry, Record, State};
use spalla_shared::id::{Actor, GroupId};
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};
use tokio::sync::watch;

/// After this time, the results of a batch so far are announced before its next entry is applied.
const WAKE_INTERVAL: Duration = Duration::from_millis(2);
/// Entries whose span is remembered. An effect that starts even later is not traced.
const SPANS_MAX: usize = 4_096;

/// How this build applies entries.
#[derive(Clone, Copy)]
pub struct Engine {
    /// [`spalla_engine::apply`], or a test's replacement.
    pub apply: fn(&mut State, &Entry) -> ApplyOutput,
    /// The newest [semantics version](spalla_shared::semantics) that this build supports. The gateway stops at an entry that requires a
    /// newer one.
    pub supported_semantics: u32,
}

impl Engine {
    pub fn new(supported_semantics: u32) -> Self {
        Self { apply: spalla_engine::apply, supported_semantics }
    }
}

/// Receives the records of applied entries, off the apply path.
pub trait RecordSink: Send + Sync + 'static {
    /// Appends the records of all entries up to `index`, in log order. May block while the sink's bounded queue is full. Entries that were
    /// appended before (replayed after a restart) are skipped.
    fn append(&self, group: &GroupId, index: u64, records: Vec<Record>);
    /// A snapshot moved the state to `index`: records of entries up to there that were not appended will never be. `audit` is the end of
    /// the audit chain at `index`. At `switch_point` the group continued without entries that some replicas may have.
    fn snapshot_installed(&self, group: &GroupId, index: u64, audit: &AuditChain, switch_point: Option<SwitchPoint>);
    /// Blocks until all records up to `index` are on disk. Called before a snapshot allows the log to be purged.
    fn flush(&self, group: &GroupId, index: u64) -> Result<(), String>;
}

/// Discards all records.
pub struct NullSink;

impl RecordSink for NullSink {
    fn append(&self, _group: &GroupId, _index: u64, _records: Vec<Record>) {}
    fn snapshot_installed(&self, _group: &GroupId, _index: u64, _audit: &AuditChain, _switch_point: Option<SwitchPoint>) {}
    fn flush(&self, _group: &GroupId, _index: u64) -> Result<(), String> {
        Ok(())
    }
}

/// The applied state of one group, shared by all threads. Only the [`Applier`] changes it.
pub struct StateView {
    pub state: SharedState,
    /// The log position of `state`. It changes while a version of the state is published.
    position: Mutex<SnapshotMeta>,
    applied: watch::Sender<u64>,
    /// The gateways that any applied membership has named.
    seen_members: RwLock<BTreeSet<u64>>,
    /// The state's clock, advanced between two entries.
    pub clock: MonotonicClock,
    /// Bytes of log entries applied since the newest snapshot.
    log_len: AtomicU64,
    bulk_changes: BulkChanges,
    /// An entry was applied that the next start should not need.
    is_snapshot_requested: AtomicBool,
    /// Set while the group waits for an operator, with the time since when.
    halt: RwLock<Option<(Halt, Instant)>>,
    /// The spans that proposed the newest traced entries, by index.
    spans: Mutex<BTreeMap<u64, SpanContext>>,
}

impl StateView {
    /// Index of the newest applied entry, including entries without a command.
    pub fn applied(&self) -> watch::Receiver<u64> {
        self.applied.subscribe()
    }

    pub fn applied_index(&self) -> u64 {
        *self.applied.borrow()
    }

    pub fn span_of(&self, index: u64) -> Option<SpanContext> {
        self.spans.lock().get(&index).copied()
    }

    fn remember_span(&self, entry: &RaftEntry) {
        let EntryPayload::Normal(Proposal { span: Some(span), .. }) = entry.payload else { return };
        let mut spans = self.spans.lock();
        spans.insert(entry.log_id.index, span);
        if spans.len() > SPANS_MAX {
            spans.pop_first();
        }
    }

    /// Whether a restart would have much to apply again. Openraft itself only counts the entries.
    pub fn is_snapshot_due(&self, log_len_max: u64) -> bool {
        let is_requested = self.is_snapshot_requested.load(Ordering::Relaxed) && self.halted_since().is_none();
        is_requested || self.log_len.load(Ordering::Relaxed) > log_len_max || self.bulk_changes.is_snapshot_due(Instant::now())
    }

    /// The state is about to be copied for a snapshot, or comes from one.
    pub fn note_snapshot(&self) {
        self.is_snapshot_requested.store(false, Ordering::Relaxed);
        self.note_snapshot_triggered();
    }

    /// A requested snapshot stays due, because openraft ignores a trigger while it writes an earlier one.
    pub fn note_snapshot_triggered(&self) {
        self.log_len.store(0, Ordering::Relaxed);
        self.bulk_changes.clear();
    }

    fn wake_watchers(&self) {
        self.applied.send_modify(|_| {});
    }

    pub fn has_seen_member(&self, node: u64) -> bool {
        self.seen_members.read().contains(&node)
    }

    fn note_members(&self, membership: &Membership) {
        self.seen_members.write().extend(membership.membership().nodes().map(|(node, _)| *node));
    }

    /// The state's position in the log.
    pub fn position(&self) -> SnapshotMeta {
        self.position.lock().clone()
    }

    /// The newest applied entry.
    pub fn last_applied(&self) -> Option<LogId> {
        self.position.lock().last_log_id
    }

    /// The entry that this gateway cannot apply. The state is that before the entry.
    pub fn halt(&self) -> Option<Halt> {
        self.halt.read().as_ref().map(|(halt, _)| halt.clone())
    }

    /// When the group was halted here.
    pub fn halted_since(&self) -> Option<Instant> {
        self.halt.read().as_ref().map(|(_, since)| *since)
    }

    /// What `read` returns for the state, with the state's position in the log.
    pub fn read_with_position<T>(&self, read: impl FnOnce(&State) -> T) -> (SnapshotMeta, T) {
        let (state, position) = self.state.read_with(|| self.position());
        (position, read(&state))
    }

    /// A copy of the state, with its position in the log. Cheap: copies share all large values.
    pub fn snapshot(&self) -> (SnapshotMeta, State) {
        self.read_with_position(State::snapshot)
    }
}

pub struct Applier {
    pub view: Arc<StateView>,
    pub group: GroupId,
    engine: Engine,
    sink: Arc<dyn RecordSink>,
    /// Without it, an entry that panics is an error.
    stored: Option<StoredGroup>,
    /// Entries that an operator has skipped, by index.
    skipped: Mutex<BTreeMap<u64, SkippedEntry>>,
}

impl Applier {
    pub fn new(group: GroupId, engine: Engine, sink: Arc<dyn RecordSink>) -> Self {
        let view = StateView {
            state: SharedState::new(State::new(group.clone())),
            position: Mutex::new(SnapshotMeta { last_log_id: None, last_membership: Membership::default() }),
            applied: watch::Sender::new(0),
            seen_members: RwLock::default(),
            clock: MonotonicClock::new(SLOW_CLOCK_RATE_TENTHS),
            log_len: AtomicU64::new(0),
            bulk_changes: BulkChanges::default(),
            is_snapshot_requested: AtomicBool::new(false),
            halt: RwLock::new(None),
            spans: Mutex::default(),
        };
        Self { view: Arc::new(view), group, engine, sink, stored: None, skipped: Mutex::default() }
    }

    /// Halts the group at an entry that panics, see [`crate::applying::halt`].
    pub fn halting(mut self, stored: StoredGroup) -> Self {
        self.stored = Some(stored);
        self
    }

    /// Applies the next committed entry. Calls `respond` after the change is visible to all readers; not at all while the group is halted.
    /// After an error, the state cannot be used any more.
    pub fn apply(&self, entry: RaftEntry, respond: impl FnOnce(ApplyResponse)) -> Result<(), String> {
        self.apply_all([(entry, respond)])
    }

    /// As [`Self::apply`] for each entry. Wakes proposers and watchers once for several entries, because waking a thread takes a
    /// system call. The sink has the records by then, so a proposer finds them in the history.
    pub fn apply_all<R: FnOnce(ApplyResponse)>(&self, entries: impl IntoIterator<Item = (RaftEntry, R)>) -> Result<(), String> {
        let wake = |responses: &mut Vec<(R, ApplyResponse)>| {
            self.view.wake_watchers();
            responses.drain(..).for_each(|(respond, response)| respond(response));
        };
        let mut responses = Vec::new();
        let mut woken_at = Instant::now();
        for (entry, respond) in entries {
            if woken_at.elapsed() > WAKE_INTERVAL {
                wake(&mut responses);
                woken_at = Instant::now();
            }
            self.apply_next(entry, |response| responses.push((respond, response)))?;
        }
        wake(&mut responses);
        Ok(())
    }

    fn apply_next(&self, entry: RaftEntry, respond: impl FnOnce(ApplyResponse)) -> Result<(), String> {
        self.view.remember_span(&entry);
        let entry = DecodedEntry::decode(entry)?;
        let skipped = self.note_skipped(&entry);
        match self.view.halt() {
            None => self.apply_decoded(entry, respond),
            Some(halt) if skipped == Some(halt.index) => {
                let stored = self.stored.as_ref().ok_or("the group has no stored log")?;
                // After a crash, a corrected build would otherwise apply the skipped entry before it reaches this one.
                stored.log.sync_committed().map_err(|error| error.to_string())?;
                self.resume(entry.log_id.index, respond)
            }
            // Stays in the log.
            Some(_) => Ok(()),
        }
    }

    /// Remembers which entry an entry skips, and returns its index.
    fn note_skipped(&self, entry: &DecodedEntry) -> Option<u64> {
        let Payload::Command(_, Command::SkipEntry(skipped)) = &entry.payload else { return None };
        self.skipped.lock().insert(skipped.index, skipped.clone());
        Some(skipped.index)
    }

    /// Finds the skipped entries in the log, after the newest snapshot was loaded: this build may be able to apply them.
    pub fn find_skipped(&self) -> Result<(), String> {
        let Some(stored) = &self.stored else { return Ok(()) };
        let to = stored.log.committed().min(stored.log.last()).map_or(0, |id| id.index + 1);
        // The log may still lack entries that a snapshot of the leader covers.
        let from = self.next_index().max(stored.log.first());
        stored.for_each_entry(from, to, |entry| {
            // `apply` reports an entry that this build cannot decode.
            if let Ok(entry) = DecodedEntry::decode(entry) {
                self.note_skipped(&entry);
            }
            Ok(true)
        })
    }

    fn next_index(&self) -> u64 {
        self.view.last_applied().map_or(0, |id| id.index + 1)
    }

    fn apply_decoded(&self, entry: DecodedEntry, respond: impl FnOnce(ApplyResponse)) -> Result<(), String> {
        let DecodedEntry { log_id, len, payload } = entry;
        let index = log_id.index;
        let (response, records) = match payload {
            Payload::Blank => {
                self.view.position.lock().last_log_id = Some(log_id);
                Default::default()
            }
            Payload::Membership(membership) => {
                self.view.note_members(&membership);
                let mut position = self.view.position.lock();
                position.last_membership = membership;
                position.last_log_id = Some(log_id);
                Default::default()
            }
            Payload::Command(at, command) => {
                let entry = Entry { index, at, command: self.replace_skipped(index, command) };
                let advance = |result: &Result<Option<ApplyOutput>, String>| {
                    if matches!(result, Ok(Some(_))) {
                        self.view.position.lock().last_log_id = Some(log_id);
                    }
                };
                let is_brief = !can_take_long(&entry.command);
                let Some(applied) = self.view.state.change(is_brief, |state| self.apply_command(state, &entry), advance)? else {
                    return Ok(());
                };
                (ApplyResponse(Some((at, applied.reply))), applied.records)
            }
        };
        self.view.log_len.fetch_add(len, Ordering::Relaxed);
        self.view.bulk_changes.note_entry(records.iter().filter(|record| matches!(record.body, RecordBody::Audit(_))).count());
        // Also without records: the history keeps track of the newest index. Whoever sees that index can read the records.
        self.sink.append(&self.group, index, records);
        self.view.applied.send_if_modified(|applied| {
            *applied = index;
            // The caller wakes the watchers.
            false
        });
        respond(response);
        Ok(())
    }

    /// `None`: the entry has panicked, and the group is halted before it.
    fn apply_command(&self, state: &mut State, entry: &Entry) -> Result<Option<ApplyOutput>, String> {
        let index = entry.index;
        self.check_not_applied(state, entry)?;
        let semantics_before = state.semantics;
        let applied = match catch_unwind(AssertUnwindSafe(|| (self.engine.apply)(&mut *state, entry))) {
            Ok(applied) => applied,
            // `apply` must not panic. The state is partly changed; no reader sees it before it is replaced.
            Err(panic) => {
                let halt = Halt { index, reason: panic_message(&*panic), suspect: find_suspect(state, &entry.command) };
                self.reload(state, index).map_err(|reason| {
                    format!("applying log entry {index} panicked ({}), and the state cannot be loaded again: {reason}", halt.reason)
                })?;
                self.halt_at(halt);
                return Ok(None);
            }
        };
        self.view.clock.observe(state.log_time(), Instant::now());
        state.check_supported(self.engine.supported_semantics).map_err(|reason| format!("log entry {index}: {reason}"))?;
        if state.semantics != semantics_before {
            // No start then replays the entries of the previous version.
            self.view.is_snapshot_requested.store(true, Ordering::Relaxed);
        }
        Ok(Some(applied))
    }

    fn replace_skipped(&self, index: u64, command: Command) -> Command {
        self.skipped.lock().get(&index).map_or(command, |skipped| Command::SkipEntry(skipped.clone()))
    }

    /// Fails if this replica has applied an entry that the others have skipped: its state differs from theirs.
    fn check_not_applied(&self, state: &State, entry: &Entry) -> Result<(), String> {
        match &entry.command {
            Command::SkipEntry(skipped) if skipped.index < entry.index && !state.was_skipped(skipped.index) => Err(format!(
                "this gateway has applied log entry {}, which an operator has skipped at the other gateways; \
                 remove this gateway from the mesh, and let it join again with an empty data folder",
                skipped.index
            )),
            _ => Ok(()),
        }
    }

    /// Replaces `state` by that before entry `end`: the newest snapshot and the log entries after it.
    fn reload(&self, state: &mut State, end: u64) -> Result<(), String> {
        let stored = self.stored.as_ref().ok_or("this gateway stops at an entry that panics")?;
        let load = || -> Result<State, String> {
            let mut next = 0;
            let mut state = State::new(self.group.clone());
            if let Some(snapshot) = stored.newest_snapshot()? {
                next = index_of(&decode_meta(&snapshot)?) + 1;
                state = self.decode_state(&snapshot)?;
            }
            if next > end {
                return Err(format!("the newest snapshot covers log entry {end}"));
            }
            stored.for_each_entry(next.max(stored.log.first()), end, |entry| {
                let DecodedEntry { log_id, payload, .. } = DecodedEntry::decode(entry)?;
                if let Payload::Command(at, command) = payload {
                    let index = log_id.index;
                    (self.engine.apply)(&mut state, &Entry { index, at, command: self.replace_skipped(index, command) });
                }
                Ok(true)
            })?;
            Ok(state)
        };
        // The memory for two large states may not be available.
        *state = State::new(self.group.clone());
        *state = catch_unwind(AssertUnwindSafe(load)).map_err(|panic| panic_message(&*panic))??;
        Ok(())
    }

    fn halt_at(&self, halt: Halt) {
        tracing::error!(
            group = %self.group, index = halt.index, reason = %halt.reason, suspect = %halt.suspect,
            "cannot apply a log entry; the group is halted at this gateway. See `spalla mesh status`"
        );
        *self.view.halt.write() = Some((halt, Instant::now()));
    }

    /// Continues a halted group, up to the entry `to`, which is the next one to respond to.
    fn resume(&self, to: u64, respond: impl FnOnce(ApplyResponse)) -> Result<(), String> {
        let stored = self.stored.as_ref().ok_or("the group has no stored log")?;
        *self.view.halt.write() = None;
        let mut respond = Some(respond);
        stored.for_each_entry(self.next_index(), to + 1, |entry| {
            let is_last = entry.log_id.index == to;
            self.apply_decoded(DecodedEntry::decode(entry)?, |response| {
                if let Some(respond) = respond.take_if(|_| is_last) {
                    respond(response);
                }
            })?;
            Ok(self.view.halt.read().is_none())
        })?;
        if self.view.halt.read().is_none() {
            tracing::warn!(group = %self.group, "a log entry was skipped; the group continues");
            // The next start then does not need the skipped entry.
            self.view.is_snapshot_requested.store(true, Ordering::Relaxed);
        }
        Ok(())
    }

    /// Skips the entry at which the group is halted, without a command in the log, and applies the stored entries before `end`. Only for a
    /// group that continues from this replica alone.
    pub fn skip_here(&self, by: Actor, reason: &str, end: u64) -> Result<(), String> {
        let Some(Halt { index, suspect, .. }) = self.view.halt() else { return Ok(()) };
        self.skipped.lock().insert(index, SkippedEntry { index, suspect, reason: reason.into(), by });
        self.resume(end.max(index + 1) - 1, |_| {})?;
        self.view.wake_watchers();
        Ok(())
    }

    fn decode_state(&self, snapshot: &EncodedSnapshot) -> Result<State, String> {
        let mut state =
            State::from_bytes(&snapshot.state()).map_err(|error| format!("cannot decode the state in the snapshot: {error}"))?;
        if *state.group_id() != self.group {
            return Err(format!("the snapshot belongs to group `{}`, not to `{}`", state.group_id(), self.group));
        }
        state.rebuild_plans(self.engine.supported_semantics)?;
        Ok(state)
    }

    /// Replaces the state by the one in a snapshot.
    pub fn install(&self, meta: &SnapshotMeta, snapshot: &EncodedSnapshot) -> Result<(), String> {
        let state = self.decode_state(snapshot)?;
        // Before the state becomes visible, and so before any record of a later entry.
        self.sink.snapshot_installed(&self.group, index_of(meta), state.audit_chain(), state.start_of_incarnation());
        self.view.clock.observe(state.log_time(), Instant::now());
        self.view.state.replace(state, || *self.view.position.lock() = meta.clone());
        self.view.note_members(&meta.last_membership);
        *self.view.halt.write() = None;
        self.view.note_snapshot();
        self.view.applied.send_replace(index_of(meta));
        Ok(())
    }
}

/// A log entry with its command.
struct DecodedEntry {
    log_id: LogId,
    /// Bytes of the command.
    len: u64,
    payload: Payload,
}

#[allow(clippy::large_enum_variant)] // Short-lived, on the stack only.
enum Payload {
    Blank,
    Membership(Membership),
    Command(Timestamp, Command),
}

impl DecodedEntry {
    fn decode(entry: RaftEntry) -> Result<Self, String> {
        let (log_id, len) = (entry.log_id, payload_len(&entry) as u64);
        let payload = match entry.payload {
            EntryPayload::Blank => Payload::Blank,
            EntryPayload::Membership(membership) => Payload::Membership(Membership::new(Some(log_id), membership)),
            EntryPayload::Normal(proposal) => {
                let command = Command::from_bytes(&proposal.command.0);
                Payload::Command(proposal.at, command.map_err(|error| format!("cannot decode log entry {}: {error}", log_id.index))?)
            }
        };
        Ok(Self { log_id, len, payload })
    }
}
