use super::*;
use crate::database::schema;
use crate::disk::ReserveFile;
use crate::{History, HistoryError, Retention, Verification, verify_audit};
use spalla_consensus::RecordSink;
use spalla_engine::Record;
use spalla_engine::record::TaskRecord;
use spalla_shared::id::Actor;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::path::Path;
use std::sync::mpsc::{Sender, SyncSender, channel, sync_channel};

const ENTRIES: u64 = 2_000;
const ENTRIES_PER_FLUSH: u64 = 50;

/// A writer whose disk has room for a few hundred kilobytes.
fn writer_on_full_disk(
    folder: &Path,
    pruner: Option<Pruner>,
    failure_tx: Sender<String>,
) -> (SyncSender<Job>, std::thread::JoinHandle<()>) {
    let connection = schema::open_for_writing(&folder.join("history.db")).expect("opens");
    connection.execute_batch("PRAGMA max_page_count = 80").expect("limits");
    let (job_tx, job_rx) = sync_channel(4);
    let reports = Reports {
        failure: Arc::default(),
        on_failure: Box::new(move |message| failure_tx.send(message).expect("the test waits")),
        gaps_recorded: watch::Sender::new(0),
        written: watch::Sender::new(0),
        recent: Arc::default(),
    };
    let writer = Writer::new(connection, BTreeMap::new(), job_rx, reports, pruner, "F".into());
    (job_tx, std::thread::spawn(move || writer.run()))
}

/// Appends entries with an audit record of 250 bytes each, until one is not written. Returns the number of written ones.
fn append_entries(job_tx: &SyncSender<Job>) -> u64 {
    let (group, mut chain, mut written) = (GroupId::mesh(), AuditChain::default(), 0);
    // A text that repeats itself would take no room.
    let mut random = fastrand::Rng::with_seed(1);
    for index in 1..=ENTRIES {
        let at = Timestamp(1);
        let text: String = std::iter::repeat_with(|| random.alphanumeric()).take(250).collect();
        let audit_record = chain.append(at, Actor::system(), "note", "s", Value::from(text));
        let records = vec![Record { index, ordinal: 0, at, body: RecordBody::Audit(audit_record) }];
        let result = job_tx.send(Job::Append(Arc::new(Entry::new(&group, index, records))));
        if !index.is_multiple_of(ENTRIES_PER_FLUSH) {
            continue;
        }
        let (reply_tx, reply_rx) = sync_channel(1);
        let flushed = job_tx.send(Job::Flush { group: group.clone(), index, reply_tx });
        if result.is_err() || flushed.is_err() || !reply_rx.recv().is_ok_and(|outcome| outcome.is_ok()) {
            break;
        }
        written = index;
    }
    written
}

#[test]
fn only_small_trace_lines_are_queued_as_json_and_all_are_written() {
    let (folder, group) = (tempfile::tempdir().expect("folder"), GroupId::mesh());
    let history = History::open(folder.path(), Box::new(|line| panic!("{line}"))).expect("opens");
    for (index, len, encoded) in [(1, 100, 1), (2, 100_000, 0)] {
        let data = Value::from("x".repeat(len));
        let task = TaskRecord { instance: "a".into(), reference: "/do/0".into(), name: "n".into(), event: "faulted".into(), data };
        let records = vec![Record { index, ordinal: 0, at: Timestamp(1), body: RecordBody::Task(task) }];
        assert_eq!(Entry::new(&group, index, records.clone()).trace_rows.len(), encoded);
        history.append(&group, index, records);
    }
    history.flush(&group, 2).expect("flushes");
    let connection = Connection::open(history.path()).expect("opens");
    let lines = traces::page_of_instance(&crate::writing::recent::View::stored(&connection), &"a".into(), (0, 0), 9).expect("reads").rows;
    assert_eq!(lines.iter().map(|line| line.data.to_json().len()).collect::<Vec<_>>(), [102, 100_002]);
}

#[test]
fn tools_stop_on_a_full_disk_with_a_clear_message_and_keep_complete_entries() {
    let folder = tempfile::tempdir().expect("folder");
    let (failure_tx, failure_rx) = channel();
    let (job_tx, thread) = writer_on_full_disk(folder.path(), None, failure_tx);
    let written = append_entries(&job_tx);
    assert!((1..ENTRIES).contains(&written), "{written}");
    let message = failure_rx.recv().expect("a message");
    assert!(message.contains("full"), "{message}");
    thread.join().expect("ends without a panic");

    // With free space again, it continues where it stopped; the log replays the rest.
    let (group, path) = (GroupId::mesh(), folder.path().join("history.db"));
    let history = History::open(folder.path(), Box::new(|line| panic!("{line}"))).expect("opens");
    assert!(matches!(verify_audit(&path, &group), Ok(Verification::Verified { count, .. }) if count == written));
    history.append(&group, written + 1, Vec::new());
    history.flush(&group, written + 1).expect("flushes");
    assert!(matches!(History::open(&path, Box::new(|_| {})), Err(HistoryError::File { .. })), "a file is not a folder");
}

/// A gateway must decide about doors also when its disk is full.
#[test]
fn a_gateway_continues_on_a_full_disk_without_its_oldest_history() {
    let folder = tempfile::tempdir().expect("folder");
    let (failure_tx, failure_rx) = channel();
    let pruner = Pruner::new(Retention::default(), Arc::new(|_| None), ReserveFile::open(folder.path(), 1), || None);
    let (job_tx, thread) = writer_on_full_disk(folder.path(), Some(pruner), failure_tx);
    assert_eq!(append_entries(&job_tx), ENTRIES);
    job_tx.send(Job::Stop).expect("runs");
    thread.join().expect("ends without a panic");
    assert!(failure_rx.try_recv().is_err(), "no failure");
    match verify_audit(&folder.path().join("history.db"), &GroupId::mesh()).expect("reads") {
        Verification::Verified { count, last: ENTRIES, checkpoint: Some(checkpoint), .. } => {
            assert!(count > 50 && checkpoint.seq == ENTRIES - count, "{count} records left, {checkpoint:?}");
            assert_eq!(checkpoint.unexported_to, checkpoint.seq, "it is known that they were not exported");
        }
        other => panic!("{other:?}"),
    }
}

#[test]
fn the_write_ahead_log_shrinks_after_it_has_grown() {
    let folder = tempfile::tempdir().unwrap();
    let connection = schema::open_for_writing(&folder.path().join("history.db")).unwrap();
    let is_large = || std::fs::metadata(folder.path().join("history.db-wal")).unwrap().len() > schema::LOG_SIZE_KEPT.into();
    connection.execute_batch(&format!("CREATE TABLE large AS SELECT zeroblob({})", schema::LOG_SIZE_KEPT)).unwrap();
    assert!(is_large());
    connection.execute_batch("INSERT INTO large VALUES (1)").unwrap();
    assert!(!is_large());
}
