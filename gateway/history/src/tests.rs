use super::*;
use crate::database::schema;
use crate::gaps::gap;
use crate::pruning::sizes;
use spalla_engine::record::{InstanceStatus, RecordBody, TaskRecord};
use spalla_engine::state::audit::AuditChain;
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{Actor, InstanceId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;

pub(super) fn mesh() -> GroupId {
    GroupId::mesh()
}

pub(super) fn open(folder: &Path) -> History {
    History::open(folder, Box::new(|line| panic!("{line}"))).expect("opens")
}

/// A complete and valid audit trail.
fn valid_trail(count: u64, chain: &AuditChain) -> Verification {
    Verification::Verified { count, last: count, head: chain.head.to_string(), checkpoint: None }
}

/// The records of entry `index`. Instance `i<index / 10>` starts at …1, has a task at …2 to …8 and ends at …9. Each entry has an audit
/// record.
pub(super) fn records(chain: &mut AuditChain, index: u64) -> Vec<Record> {
    let at = Timestamp(1_000 + i64::try_from(index).expect("small"));
    let instance = InstanceId::new(format!("i{}", index / 10));
    let data = Value::object([("index", Value::Int(at.millis())), ("note", Value::from("ü \"quoted\""))]);
    let body = match index % 10 {
        1 => RecordBody::InstanceStarted {
            instance: instance.clone(),
            flow: FlowKey { namespace: "site".into(), name: "visitor".into(), version: "1.0.0".into() },
            business_key: Some(format!("visit-{}", index / 10).into()),
            input: data.clone(),
            by: Actor::system(),
        },
        9 => RecordBody::InstanceEnded {
            instance: instance.clone(),
            status: InstanceStatus::Completed,
            output: data.clone(),
            problem: None,
            site: None,
        },
        _ => RecordBody::Task(TaskRecord {
            // Every tenth entry lies between the end of one instance and the start of the next.
            instance: if index.is_multiple_of(10) { InstanceId::new("other") } else { instance.clone() },
            reference: format!("/do/{index}").into(),
            name: "step".into(),
            event: "completed".into(),
            data: data.clone(),
        }),
    };
    let action = if index.is_multiple_of(2) { "access.granted" } else { "task.done" };
    let audit = RecordBody::Audit(chain.append(at, Actor::system(), action, instance.as_str(), data));
    vec![Record { index, ordinal: 0, at, body }, Record { index, ordinal: 1, at, body: audit }]
}

#[tokio::test]
async fn a_period_that_is_read_again_adds_only_its_new_records() {
    fn add(indexes: &mut Vec<u64>, row: AuditRow) {
        indexes.push(row.index);
    }
    let folder = tempfile::tempdir().expect("folder");
    let (history, mut chain) = (open(folder.path()), AuditChain::default());
    let (reader, times) = (history.reader(), (Timestamp(1_003), Timestamp(1_010)));
    (1..=6).for_each(|index| history.append(&mesh(), index, records(&mut chain, index)));
    let (mark, first) = reader.fold_period(times, &["access.granted"], None, Vec::new(), add).await.expect("reads");
    assert_eq!(first, [4, 6]);
    (7..=12).for_each(|index| history.append(&mesh(), index, records(&mut chain, index)));
    let (_, second) = reader.fold_period(times, &["access.granted"], Some((mark, vec![0])), Vec::new(), add).await.expect("reads");
    assert_eq!(second, [0, 8]);
}

#[tokio::test]
async fn replayed_entries_are_not_stored_twice() {
    let folder = tempfile::tempdir().expect("folder");
    let mut chain = AuditChain::default();
    let all: Vec<_> = (1..=40).map(|index| (index, records(&mut chain, index))).collect();

    let history = open(folder.path());
    for (index, records) in &all[..25] {
        history.append(&mesh(), *index, records.clone());
    }
    history.flush(&mesh(), 25).expect("flushes");
    drop(history);

    // The log is replayed from its snapshot at entry 10.
    let history = open(folder.path());
    for (index, records) in &all[10..] {
        history.append(&mesh(), *index, records.clone());
    }
    history.flush(&mesh(), 40).expect("flushes");
    let reader = history.reader();
    assert_eq!(reader.verify(mesh()).await.expect("verifies"), valid_trail(40, &chain));
    let trace = reader.trace(InstanceId::new("i1"), None, 100).await.expect("reads");
    assert_eq!(trace.rows.iter().map(|row| row.index).collect::<Vec<_>>(), [12, 13, 14, 15, 16, 17, 18]);
    assert_eq!(reader.last_index(mesh()).await.expect("reads"), 40);
}

#[test]
fn flush_fails_for_entries_that_were_never_appended() {
    let folder = tempfile::tempdir().expect("folder");
    let history = open(folder.path());
    history.append(&mesh(), 3, Vec::new());
    assert!(history.flush(&mesh(), 3).is_ok());
    assert!(history.flush(&mesh(), 4).is_err());
    assert!(history.flush(&GroupId::new("site:hq"), 1).is_err());
}

#[tokio::test]
async fn pages_have_no_gaps_and_no_duplicates() {
    let folder = tempfile::tempdir().expect("folder");
    let mut chain = AuditChain::default();
    let history = open(folder.path());
    for index in 1..=95 {
        history.append(&mesh(), index, records(&mut chain, index));
    }
    history.flush(&mesh(), 95).expect("flushes");
    let reader = history.reader();

    let mut seen = Vec::new();
    let mut filter = AuditFilter { action: Some("access".into()), limit: 10, ..AuditFilter::default() };
    loop {
        let page = reader.audit(filter.clone()).await.expect("reads");
        seen.extend(page.rows.iter().map(|row| row.seq));
        match page.next {
            Some(next) => filter.before_seq = Some(next),
            None => break,
        }
    }
    assert_eq!(seen, (1..=95).rev().filter(|seq| seq % 2 == 0).collect::<Vec<u64>>());
    let none = reader.audit(AuditFilter { action: Some("acc".into()), ..AuditFilter::default() }).await.expect("reads");
    assert!(none.rows.is_empty(), "a part of a word does not match");
    let follow = reader.audit(AuditFilter { after_seq: Some(90), ..AuditFilter::default() }).await.expect("reads");
    assert_eq!(follow.rows.iter().map(|row| row.seq).collect::<Vec<_>>(), [91, 92, 93, 94, 95]);

    let mut instances = Vec::new();
    let mut filter = InstanceFilter { status: Some("completed".into()), limit: 4, ..InstanceFilter::default() };
    loop {
        let page = reader.instances(filter.clone()).await.expect("reads");
        instances.extend(page.rows.iter().map(|row| row.id.to_string()));
        match page.next {
            Some(next) => filter.before = Some(next),
            None => break,
        }
    }
    assert_eq!(instances, ["i8", "i7", "i6", "i5", "i4", "i3", "i2", "i1", "i0"]);
    let running = reader.instance(InstanceId::new("i9")).await.expect("reads").expect("is there");
    assert_eq!((running.status.as_str(), running.ended_at, running.business_key.as_deref()), ("running", None, Some("visit-9")));
    assert!(reader.instance(InstanceId::new("missing")).await.expect("reads").is_none());
}

#[test]
fn conflicting_audit_record_stops_the_gateway_and_keeps_the_log() {
    let folder = tempfile::tempdir().expect("folder");
    let (failure_tx, failure_rx) = std::sync::mpsc::channel();
    let history = History::open(folder.path(), Box::new(move |message| failure_tx.send(message).expect("the test waits"))).expect("opens");
    history.append(&mesh(), 1, records(&mut AuditChain::default(), 1));
    history.flush(&mesh(), 1).expect("flushes");
    // The first record of another chain at a later index: the data folder does not belong to this log.
    history.append(&mesh(), 2, records(&mut AuditChain::default(), 2));
    assert!(history.flush(&mesh(), 2).is_err());
    let message = failure_rx.recv().expect("a message");
    assert!(message.contains("history.db") && message.contains("audit record 1"), "{message}");
    assert!(history.flush(&mesh(), 1).is_err(), "the log must not be purged now");
    drop(history);
    // Nothing of the rejected entry was stored.
    assert!(matches!(verify_audit(&folder.path().join(FILE_NAME), &mesh()).expect("reads"), Verification::Verified { count: 1, .. }));
}

#[test]
fn history_file_can_be_read_without_a_gateway() {
    let folder = tempfile::tempdir().expect("folder");
    let history = open(folder.path());
    let mut chain = AuditChain::default();
    for index in 1..=9 {
        history.append(&mesh(), index, records(&mut chain, index));
    }
    history.flush(&mesh(), 9).expect("flushes");
    let snapshot = history.snapshot().recv().expect("answers").expect("a snapshot");
    drop(history);
    let path = folder.path().join(FILE_NAME);
    let seqs = |filter: AuditFilter| read_audit(&path, &filter).expect("reads").rows.iter().map(|row| row.seq).collect::<Vec<_>>();
    assert_eq!(seqs(AuditFilter { limit: 3, ..AuditFilter::default() }), [9, 8, 7]);
    assert_eq!(seqs(AuditFilter { limit: 2, after_seq: Some(4), ..AuditFilter::default() }), [5, 6]);
    assert!(seqs(AuditFilter { action: Some("none.such".into()), ..AuditFilter::default() }).is_empty());
    // An unknown group is an error, not an empty result.
    let other = AuditFilter { group: Some(GroupId::new("site:hq~1")), ..AuditFilter::default() };
    let error = read_audit(&path, &other).expect_err("no such audit trail").to_string();
    assert!(error.contains("site:hq~1") && error.contains("mesh"), "{error}");
    // The copy has exactly the size that was computed before.
    let (expected_len, copy) = (snapshot.size().expect("a size"), folder.path().join("copy.db"));
    snapshot.copy_to(&copy).expect("copies");
    assert_eq!(expected_len, std::fs::metadata(&copy).expect("is there").len());
}

#[test]
fn file_with_another_format_is_rejected() {
    let folder = tempfile::tempdir().expect("folder");
    drop(open(folder.path()));
    let path = folder.path().join(FILE_NAME);
    rusqlite::Connection::open(&path).expect("opens").execute_batch("PRAGMA user_version = 9").expect("writes");
    assert!(matches!(History::open(folder.path(), Box::new(|_| {})), Err(HistoryError::Format { found: 9, .. })));
    assert!(matches!(verify_audit(&path, &mesh()), Err(HistoryError::Format { found: 9, .. })));
}

/// Regression: a site group continued from a replica with fewer audit records than this gateway had. The next record had a number that
/// existed here already, and the gateway stopped.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn audit_records_that_a_group_continued_without_are_archived() {
    let (folder, elsewhere) = (tempfile::tempdir().expect("folder"), tempfile::tempdir().expect("folder"));
    let (history, source) = (open(folder.path()), open(elsewhere.path()));
    let (mut chain, mut other) = (AuditChain::default(), AuditChain::default());
    for index in 1..=5 {
        let records = records(&mut chain, index);
        history.append(&mesh(), index, records.clone());
        if index <= 3 {
            source.append(&mesh(), index, records);
            other = chain.clone();
        }
    }
    // This gateway reconnects late: the group has more records by now than before the switch, so their number does not reveal it.
    let switch_point = SwitchPoint { index: 100, audit_seq: other.seq, copied: 3 };
    (100..=103).for_each(|index| source.append(&mesh(), index, records(&mut other, index)));
    source.flush(&mesh(), 103).expect("flushes");
    let audit_records = source.reader().audit_records_before(mesh(), other.seq + 1).await.expect("reads");
    history.snapshot_installed(&mesh(), 103, &other, Some(switch_point));
    history.flush(&mesh(), 103).expect("flushes");
    tokio::task::block_in_place(|| history.import_audit_records(&mesh(), audit_records)).expect("the hash chain matches");
    history.append(&mesh(), 104, records(&mut other, 104));
    history.flush(&mesh(), 104).expect("flushes");
    let verified = valid_trail(other.seq, &other);
    assert_eq!(history.reader().verify(mesh()).await.expect("reads"), verified);
    let filter = AuditFilter { group: Some(GroupId::new("mesh~100")), limit: 10, ..AuditFilter::default() };
    let archived = history.reader().audit(filter).await.expect("reads").rows;
    assert_eq!(archived.iter().map(|record| record.seq).collect::<Vec<_>>(), [5, 4]);
}

/// The log indexes of an incarnation start far after the end of the replica. Indexes that were never used are not missing history.
#[tokio::test]
async fn unused_indexes_between_two_incarnations_are_not_a_gap() {
    let folders = [tempfile::tempdir().expect("folder"), tempfile::tempdir().expect("folder")];
    let [replica, joined] = [0, 1].map(|place: usize| open(folders[place].path()));
    let mut chain = AuditChain::default();
    (1..=50).for_each(|index| replica.append(&mesh(), index, records(&mut chain, index)));
    let first_index = 1 << 40;
    let switch_point = SwitchPoint { index: first_index, audit_seq: chain.seq, copied: 50 };
    replica.snapshot_installed(&mesh(), first_index, &chain, Some(switch_point));
    joined.snapshot_installed(&mesh(), first_index, &chain, Some(switch_point));
    for history in [&replica, &joined] {
        history.flush(&mesh(), first_index).expect("flushes");
    }
    assert_eq!(replica.reader().gaps(mesh()).await.expect("reads"), []);
    let old = Gap { from_index: 1, to_index: 50, audit: None, rows_done: false };
    let audit_records = Gap { from_index: 51, to_index: first_index, audit: Some((1, 50)), rows_done: true };
    assert_eq!(joined.reader().gaps(mesh()).await.expect("reads"), [old, audit_records]);
}

#[tokio::test]
async fn gaps_are_filled_from_another_gateway_and_forged_audit_records_are_rejected() {
    let (complete_folder, gap_folder) = (tempfile::tempdir().expect("folder"), tempfile::tempdir().expect("folder"));
    let (complete, caught_up) = (open(complete_folder.path()), open(gap_folder.path()));
    let gaps_recorded = caught_up.gaps_recorded();
    let mut chain = AuditChain::default();
    for index in 1..=50 {
        let records = records(&mut chain, index);
        complete.append(&mesh(), index, records.clone());
        if index <= 17 {
            caught_up.append(&mesh(), index, records);
        }
    }
    let end = chain.clone();
    caught_up.snapshot_installed(&mesh(), 50, &end, None);
    caught_up.flush(&mesh(), 50).expect("flushes");
    complete.flush(&mesh(), 50).expect("flushes");
    let reader = caught_up.reader();
    // No later record shows that these are missing; only the gap does.
    let gap = Gap { from_index: 18, to_index: 50, audit: Some((18, 50)), rows_done: false };
    assert_eq!(reader.gaps(mesh()).await.expect("reads"), [gap]);
    assert!(gaps_recorded.has_changed().expect("the channel is open"));
    assert_eq!(complete.reader().gaps(mesh()).await.expect("reads"), []);
    for index in 51..=60 {
        let records = records(&mut chain, index);
        complete.append(&mesh(), index, records.clone());
        caught_up.append(&mesh(), index, records);
    }
    complete.flush(&mesh(), 60).expect("flushes");
    caught_up.flush(&mesh(), 60).expect("flushes");
    assert!(matches!(reader.verify(mesh()).await.expect("reads"), Verification::Broken { seq: 51, .. }));

    // In pages from the end of the gap, as the backfill fetches them.
    let page = async |before| {
        let mut audit_records = complete.reader().audit_records_before(mesh(), before).await.expect("reads");
        audit_records.drain(..audit_records.len() - 12);
        audit_records
    };
    let mut forged = page(51).await;
    forged[3].subject = "forged".into();
    assert!(caught_up.import_audit_records(&mesh(), forged).is_err());
    assert!(caught_up.import_audit_records(&mesh(), page(40).await).is_err(), "it does not end at the gap yet");
    for (before, new) in [(51, 12), (39, 12), (27, 9)] {
        assert_eq!(caught_up.import_audit_records(&mesh(), page(before).await).expect("the hash chain matches"), new, "before {before}");
    }
    assert!(caught_up.import_audit_records(&mesh(), page(27).await).is_err(), "no audit record is missing any more");
    crate::pruning::sizes::assert_exact(caught_up.path());
    let verified = valid_trail(60, &chain);
    assert_eq!(reader.verify(mesh()).await.expect("reads"), verified);

    // A gateway returns nothing for its own gap.
    assert_eq!(reader.missing_history_page(mesh(), 40, 50, (0, 0)).await.expect("reads"), None);
    let mut after = Some((0, 0));
    while let Some(from) = after {
        assert!(!reader.gaps(mesh()).await.expect("reads").is_empty(), "the gap is not filled yet");
        let page = complete.reader().missing_history_page(mesh(), 18, 50, from).await.expect("reads").expect("is complete");
        assert_eq!((page.from, page.to), (18, 50));
        after = page.next;
        caught_up.import_rows(&mesh(), page.clone()).expect("taken");
        assert_eq!(caught_up.import_rows(&mesh(), page).expect("taken again"), 0);
    }
    assert_eq!(reader.gaps(mesh()).await.expect("reads"), [], "the gap is filled");
    for id in 0..=5 {
        let id = InstanceId::new(format!("i{id}"));
        let (own, other) =
            (reader.instance(id.clone()).await.expect("reads"), complete.reader().instance(id.clone()).await.expect("reads"));
        assert_eq!(own, other);
        let lines = async |reader: &Reader| reader.trace(id.clone(), None, 100).await.expect("reads").rows;
        assert_eq!(lines(&reader).await, lines(&complete.reader()).await);
    }
}

/// Imports all traces and instances of a range from `source` into `target`, as `run::backfill` does. Returns the imported parts.
async fn take_rows(target: &History, source: &History, from: u64, to: u64) -> Vec<(u64, u64)> {
    let (mut parts, mut at) = (Vec::new(), from);
    let mut after = (0, 0);
    while let Some(page) = source.reader().missing_history_page(mesh(), at, to, after).await.expect("reads") {
        let (part, next) = ((page.from, page.to), page.next);
        tokio::task::block_in_place(|| target.import_rows(&mesh(), page)).expect("taken");
        match next {
            Some(next) => (at, after) = (part.0, next),
            None => {
                parts.push(part);
                (at, after) = (part.1 + 1, (0, 0));
                if at > to {
                    break;
                }
            }
        }
    }
    parts
}

/// Regression: two replacement gateways had each fetched a different part when the last gateway with everything was removed, and they did
/// not exchange their parts.
#[tokio::test(flavor = "multi_thread")]
async fn gateways_with_different_parts_complete_each_other() {
    let folders: Vec<_> = (0..4).map(|_| tempfile::tempdir().expect("folder")).collect();
    let [complete, old, new, none] = [0, 1, 2, 3].map(|place: usize| open(folders[place].path()));
    let mut chain = AuditChain::default();
    let mut ends = Vec::new();
    // More lines than fit into one page, and one entry that alone has more than that.
    for index in 1..=2_000 {
        let mut records = records(&mut chain, index);
        if index == 700 {
            let RecordBody::Task(task) = &records[0].body else { panic!("a task") };
            let line = |ordinal| Record { index, ordinal, at: records[0].at, body: RecordBody::Task(task.clone()) };
            let lines: Vec<Record> = (2..1_300).map(line).collect();
            records.extend(lines);
        }
        ends.push(chain.clone());
        complete.append(&mesh(), index, records.clone());
        if index <= 900 {
            old.append(&mesh(), index, records.clone());
        }
        if index > 600 {
            if index == 601 {
                new.snapshot_installed(&mesh(), 600, &ends[599], None);
            }
            new.append(&mesh(), index, records);
        }
    }
    old.snapshot_installed(&mesh(), 2_000, &chain, None);
    none.snapshot_installed(&mesh(), 2_000, &chain, None);
    for history in [&complete, &old, &new, &none] {
        history.flush(&mesh(), 2_000).expect("flushes");
    }
    let coverage = async |history: &History| history.reader().coverage().await.expect("reads");
    let lost = async |removed: &History, remaining: [&History; 2]| {
        history_lost_without(Some(&coverage(removed).await), &[coverage(remaining[0]).await, coverage(remaining[1]).await])
    };
    assert_eq!(describe_missing(&lost(&complete, [&none, &new]).await), "mesh: log entries 1 to 600, audit records 1 to 600");
    assert_eq!(lost(&complete, [&old, &new]).await, Default::default());

    // Each part is marked as complete when it is imported.
    let parts = take_rows(&none, &new, 1, 2_000).await;
    assert_eq!((parts[0].0, parts[parts.len() - 1].1), (601, 2_000), "{parts:?}");
    assert!(parts.len() > 2 && parts.contains(&(700, 700)), "{parts:?}");
    let lacks = Gap { from_index: 1, to_index: 600, audit: None, rows_done: false };
    let audit_records = Gap { from_index: parts[parts.len() - 1].0, to_index: 2_000, audit: Some((1, 2_000)), rows_done: true };
    assert_eq!(none.reader().gaps(mesh()).await.expect("reads"), [lacks, audit_records]);
    take_rows(&none, &old, 1, 600).await;
    take_rows(&old, &none, 901, 2_000).await;

    // Audit records, from a gateway that has the newest missing one: `none` cannot return records from before a gap of its own.
    for (target, source, to) in [(&none, &new, 2_000), (&old, &new, 2_000), (&none, &old, 600)] {
        let mut to = to;
        loop {
            let audit_records = source.reader().audit_records_before(mesh(), to + 1).await.expect("reads");
            let Some(first) = audit_records.first() else { break };
            to = first.seq - 1;
            tokio::task::block_in_place(|| target.import_audit_records(&mesh(), audit_records)).expect("the hash chain matches");
            if target.reader().gaps(mesh()).await.expect("reads").is_empty() {
                break;
            }
        }
    }
    for history in [&none, &old] {
        assert_eq!(history.reader().gaps(mesh()).await.expect("reads"), []);
        let verified = valid_trail(2_000, &chain);
        assert_eq!(history.reader().verify(mesh()).await.expect("reads"), verified);
        for id in 0..=200 {
            let id = InstanceId::new(format!("i{id}"));
            let content = async |history: &History| {
                let trace = history.reader().trace(id.clone(), None, 1_000).await.expect("reads");
                (history.reader().instance(id.clone()).await.expect("reads"), trace)
            };
            assert_eq!(content(history).await, content(&complete).await, "{id}");
        }
    }
}

#[test]
fn gap_survives_a_restart_and_is_recorded_once() {
    let folder = tempfile::tempdir().expect("folder");
    let mut chain = AuditChain::default();
    let first = records(&mut chain, 1);
    let history = open(folder.path());
    history.append(&mesh(), 1, first);
    records(&mut chain, 2);
    history.snapshot_installed(&mesh(), 2, &chain, None);
    drop(history);
    // The snapshot is loaded again at each start.
    let history = open(folder.path());
    history.snapshot_installed(&mesh(), 2, &chain, None);
    history.append(&mesh(), 3, records(&mut chain, 3));
    history.flush(&mesh(), 3).expect("flushes");
    let connection = schema::open_for_reading(history.path()).expect("opens");
    let gap = Gap { from_index: 2, to_index: 2, audit: Some((2, 2)), rows_done: false };
    assert_eq!(gap::all(&connection, &mesh()).expect("reads"), [gap]);
}

#[tokio::test]
async fn the_audit_trail_is_searched_by_person_device_site_and_text() {
    let folder = tempfile::tempdir().expect("folder");
    let (history, mut chain) = (open(folder.path()), AuditChain::default());
    let granted = |holder: &str, door: &str| Value::object([("holder", Value::from(holder)), ("door", Value::from(door))]);
    let entries = [
        (Actor::from("device:hq/reader"), "access.granted", "hq/door", granted("anna", "hq/door")),
        (Actor::from("user:anna"), "work-item.voted", "4711", Value::Null),
        (Actor::from("user:annabel"), "resource.deployed", "site:plant", Value::from("100% new for MÜLLER and Renee")),
        (Actor::from("device:plant/reader"), "access.denied", "plant/door", granted("ben \"b\"", "plant/door")),
    ];
    for (index, (actor, action, subject, data)) in (1..).zip(entries) {
        let body = RecordBody::Audit(chain.append(Timestamp(1), actor, action, subject, data));
        history.append(&mesh(), index, vec![Record { index, ordinal: 0, at: Timestamp(1), body }]);
    }
    history.flush(&mesh(), 4).expect("flushes");
    let reader = history.reader();
    let text = |text: &str| Some(text.to_owned());
    for (filter, expected) in [
        (AuditFilter { person: text("anna"), ..AuditFilter::default() }, vec![2, 1]),
        (AuditFilter { person: text("ben \"b\""), ..AuditFilter::default() }, vec![4]),
        (AuditFilter { device: text("hq/reader"), ..AuditFilter::default() }, vec![1]),
        (AuditFilter { device: text("plant/door"), ..AuditFilter::default() }, vec![4]),
        (AuditFilter { site: text("plant"), ..AuditFilter::default() }, vec![4]),
        (AuditFilter { search: text("100% N"), ..AuditFilter::default() }, vec![3]),
        (AuditFilter { terms: vec![vec!["anna".into(), "100% n".into()]], ..AuditFilter::default() }, vec![3, 2, 1]),
        (AuditFilter { terms: vec![vec!["anna".into()], vec!["nowhere".into()]], ..AuditFilter::default() }, vec![]),
        (AuditFilter { search: text("Renée, Mueller"), ..AuditFilter::default() }, vec![3]),
        (AuditFilter { terms: vec![vec!["renee müller".into()]], ..AuditFilter::default() }, vec![3]),
        (AuditFilter { search: text("Muller and Renée"), ..AuditFilter::default() }, vec![3]),
        (AuditFilter { terms: ["Muller", "müller", "Renée"].map(|word| vec![word.to_owned()]).into(), ..AuditFilter::default() }, vec![3]),
        (AuditFilter { search: text("%"), site: text("hq"), ..AuditFilter::default() }, vec![]),
    ] {
        let found = reader.audit(filter.clone()).await.expect("reads");
        assert_eq!(found.rows.iter().map(|row| row.seq).collect::<Vec<_>>(), expected, "{filter:?}");
        assert_eq!(reader.audit_count(AuditFilter { limit: 1, ..filter }).await.expect("reads"), expected.len());
    }
}

/// A browser that leaves a page must not leave a thread behind that reads the whole history.
#[tokio::test]
async fn a_query_ends_when_its_caller_has_gone() {
    let folder = tempfile::tempdir().expect("folder");
    let history = open(folder.path());
    let reader = history.reader();
    let all = reader.free_connections();
    let query = tokio::spawn({
        let reader = reader.clone();
        async move { reader.run_slow_query().await }
    });
    let wait_for = async |free: usize| {
        while reader.free_connections() != free {
            tokio::time::sleep(std::time::Duration::from_millis(5)).await;
        }
    };
    let limit = std::time::Duration::from_secs(20);
    tokio::time::timeout(limit, wait_for(all - 1)).await.expect("the query starts");
    query.abort();
    assert!(query.await.is_err());
    tokio::time::timeout(limit, wait_for(all)).await.expect("the query ends");
    assert!(reader.gaps(mesh()).await.is_ok(), "the next query is not interrupted");
}

#[test]
fn a_copied_group_has_its_trail_and_counts_for_the_limits() {
    let (from, to) = (tempfile::tempdir().expect("folder"), tempfile::tempdir().expect("folder"));
    let (source, mut chain) = (open(from.path()), AuditChain::default());
    (1..=5).for_each(|index| source.append(&mesh(), index, records(&mut chain, index)));
    source.flush(&mesh(), 5).expect("flushes");
    drop(source);
    let target = to.path().join(FILE_NAME);
    copy_groups(&from.path().join(FILE_NAME), &target, &[mesh()]).expect("copies");
    assert_eq!(verify_audit(&target, &mesh()).expect("reads"), valid_trail(chain.seq, &chain));
    sizes::assert_exact(&target);
}
