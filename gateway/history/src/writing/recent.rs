//! The log entries that are not committed yet. The writer commits rarely, to spare the flash of small computers, so queries add these to the file.

use crate::audit::trail::{self, Block, Trail};
use crate::database::schema;
use crate::queries::rows::AuditRow;
use crate::tables::traces;
use parking_lot::Mutex;
use rusqlite::Connection;
use spalla_engine::Record;
use spalla_engine::record::RecordBody;
use spalla_shared::id::GroupId;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

/// Bytes of the trace lines of an entry that are encoded at once. Larger ones share their values with the state while they are queued, whereas
/// their JSON could take gigabytes.
const ENCODED_SIZE_MAX: usize = 8 * 1024;
/// What an entry or a record takes in memory without its data.
const OWN_SIZE: usize = 256;

/// The records of one log entry.
pub struct Entry {
    pub group: GroupId,
    pub index: u64,
    /// Without the trace lines that are in `trace_rows`.
    pub records: Vec<Record>,
    pub trace_rows: Vec<traces::Row>,
    /// An estimate, in bytes.
    pub size: usize,
}

impl Entry {
    /// Encodes small trace lines at once: their values are still in the processor's cache, and the next entry can reuse their memory.
    pub fn new(group: &GroupId, index: u64, records: Vec<Record>) -> Self {
        let is_task = |record: &Record| matches!(record.body, RecordBody::Task(_));
        let trace_size: usize = records.iter().filter(|record| is_task(record)).map(size_of_record).sum();
        let size = OWN_SIZE + trace_size + records.iter().filter(|record| !is_task(record)).map(size_of_record).sum::<usize>();
        if trace_size > ENCODED_SIZE_MAX {
            return Self { group: group.clone(), index, records, trace_rows: Vec::new(), size };
        }
        let trace_rows = traces::rows_of(&records);
        let mut others = Vec::with_capacity(records.iter().filter(|record| !is_task(record)).count());
        others.extend(records.into_iter().filter(|record| !is_task(record)));
        Self { group: group.clone(), index, records: others, trace_rows, size }
    }

    pub fn audit_rows(&self) -> impl Iterator<Item = AuditRow> {
        self.records.iter().filter_map(|record| {
            let RecordBody::Audit(audit) = &record.body else { return None };
            Some(AuditRow {
                group: self.group.clone(),
                seq: audit.seq,
                index: record.index,
                at: record.at,
                actor: audit.actor.clone(),
                action: audit.action.to_string(),
                subject: audit.subject.to_string(),
                data: audit.data.clone(),
                previous: audit.previous.to_string(),
                hash: audit.hash.to_string(),
            })
        })
    }
}

fn size_of_record(record: &Record) -> usize {
    match &record.body {
        RecordBody::Task(task) => task.reference.len() + task.name.len() + task.data.size(),
        RecordBody::Audit(audit) => OWN_SIZE + audit.data.size(),
        RecordBody::InstanceStarted { input, .. } => OWN_SIZE + input.size(),
        RecordBody::InstanceEnded { output, .. } => OWN_SIZE + output.size(),
        RecordBody::EntryClosed { entry, .. } => OWN_SIZE * (1 + entry.stays.len()) + entry.values.size() + entry.search.len(),
        RecordBody::VisitsEnded { lines, .. } => OWN_SIZE + lines.iter().map(String::len).sum::<usize>(),
    }
}

/// In the order of their arrival. An entry leaves after its commit.
#[derive(Default)]
pub struct Recent(Mutex<Vec<Arc<Entry>>>);

impl Recent {
    pub fn push(&self, entry: Arc<Entry>) {
        self.0.lock().push(entry);
    }

    /// Call it before the read transaction begins. Otherwise, an entry that is committed in between is in neither.
    pub fn entries(&self) -> Vec<Arc<Entry>> {
        self.0.lock().clone()
    }

    /// `applied`: the newest entry of each group that the writer is done with.
    pub fn forget(&self, applied: &BTreeMap<GroupId, u64>) {
        self.0.lock().retain(|entry| applied.get(&entry.group).is_none_or(|index| entry.index > *index));
    }
}

/// The history at one moment: a read transaction, and the entries that it lacks.
pub struct View<'a> {
    pub connection: &'a Connection,
    /// In the order of their arrival.
    pub recent: Vec<Arc<Entry>>,
    /// Their audit records, packed when a query first needs them.
    blocks: RefCell<BTreeMap<GroupId, Rc<[Block]>>>,
}

impl<'a> View<'a> {
    /// Only what the file has.
    pub fn stored(connection: &'a Connection) -> Self {
        Self { connection, recent: Vec::new(), blocks: RefCell::default() }
    }

    pub fn new(connection: &'a Connection, mut recent: Vec<Arc<Entry>>) -> rusqlite::Result<Self> {
        let mut applied = schema::applied(connection)?;
        recent.retain(|entry| {
            let newest = applied.entry(entry.group.clone()).or_default();
            let is_new = entry.index > *newest;
            *newest = entry.index.max(*newest);
            is_new
        });
        Ok(Self { recent, ..Self::stored(connection) })
    }

    pub fn trail(&self, group: &GroupId) -> Trail<'a> {
        let pack = || {
            let rows: Vec<AuditRow> =
                self.recent.iter().filter(|entry| entry.group == *group).flat_map(|entry| entry.audit_rows()).collect();
            let mut blocks = Vec::new();
            Block::pack(&mut blocks, group, &rows);
            Rc::from(blocks)
        };
        Trail::with_uncommitted(self.connection, group, self.blocks.borrow_mut().entry(group.clone()).or_insert_with(pack).clone())
    }

    /// The trails that have a record, by the names of their groups.
    pub fn trails(&self) -> rusqlite::Result<Vec<Trail<'a>>> {
        let has_audit_records = |entry: &&Arc<Entry>| entry.records.iter().any(|record| matches!(record.body, RecordBody::Audit(_)));
        let mut groups: BTreeSet<GroupId> = self.recent.iter().filter(has_audit_records).map(|entry| entry.group.clone()).collect();
        groups.extend(trail::groups(self.connection)?);
        Ok(groups.iter().map(|group| self.trail(group)).collect())
    }

    /// The newest log entry of each group.
    pub fn applied(&self) -> rusqlite::Result<BTreeMap<GroupId, u64>> {
        let mut applied = schema::applied(self.connection)?;
        applied.extend(self.recent.iter().map(|entry| (entry.group.clone(), entry.index)));
        Ok(applied)
    }
}

impl std::ops::Deref for View<'_> {
    type Target = Connection;

    fn deref(&self) -> &Connection {
        self.connection
    }
}

#[cfg(test)]
mod tests {
    use crate::database::schema;
    use crate::tests::{mesh, open, records};
    use crate::{AuditFilter, RecordSink};
    use spalla_engine::state::audit::AuditChain;
    use spalla_shared::id::Actor;
    use std::time::Duration;

    #[tokio::test]
    async fn readers_see_each_record_once_and_cause_no_commit() {
        let folder = tempfile::tempdir().unwrap();
        let history = open(folder.path());
        let reader = history.reader();
        let file = schema::open_for_reading(history.path()).unwrap();
        let mut chain = AuditChain::default();
        for index in 1..=20 {
            let records = records(&mut chain, index);
            // A restart replays entries.
            (0..2).for_each(|_| history.append(&mesh(), index, records.clone()));
            if index == 10 {
                history.flush(&mesh(), index).unwrap();
                assert!(history.snapshot().recv().is_ok() && history.inner.recent.entries().is_empty());
                history.append(&mesh(), index, records);
            }
            assert_eq!(reader.last_index(mesh()).await.unwrap(), index);
            assert_eq!(reader.audit(AuditFilter::default()).await.unwrap().rows.len() as u64, index);
            assert_eq!(reader.coverage().await.unwrap()[0].last_audit_seq, index);
            assert!(reader.instance("i0".into()).await.unwrap().is_some());
            assert!(reader.relations(mesh(), vec![index]).await.is_ok());
        }
        assert_eq!(schema::last_index(&file, &mesh()), Ok(10));
    }

    #[tokio::test]
    async fn a_megabyte_is_committed_without_a_flush() {
        let folder = tempfile::tempdir().unwrap();
        let history = open(folder.path());
        let mut written = history.reader().written();
        let at = spalla_shared::time::Timestamp(1);
        let audit = AuditChain::default().append(at, Actor::system(), "note", "s", "x".repeat(1024 * 1024).into());
        history.append(&mesh(), 1, vec![super::Record { index: 1, ordinal: 0, at, body: super::RecordBody::Audit(audit) }]);
        tokio::time::timeout(Duration::from_secs(30), written.changed()).await.unwrap().unwrap();
        assert_eq!(schema::last_index(&schema::open_for_reading(history.path()).unwrap(), &mesh()), Ok(1));
    }
}
