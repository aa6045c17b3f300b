//! Retention on real files.

use super::*;
use crate::audit::trail;
use crate::database::schema;
use crate::disk::DiskSpace;
use crate::pruning::{prune, sizes};
use crate::tests::{mesh, records};
use spalla_engine::record::RecordBody;
use spalla_shared::id::InstanceId;
use spalla_shared::time::Timestamp;
use spalla_shared::time::signed::DAY_MS;
use std::sync::atomic::{AtomicU64, Ordering};

/// Keeps traces for 10 days, instances for 20 and the audit trail for 30.
fn retention() -> Retention {
    Retention { traces_days: 10, instances_days: 20, audit_days: 30, ..Retention::default() }
}

fn open_with(folder: &Path, retention: Retention, disk_space: impl Fn() -> Option<DiskSpace> + Send + 'static) -> History {
    let sign: Signer = Arc::new(|text| Some(text.as_bytes().to_vec()));
    let pruner = Pruner::new(retention, sign, ReserveFile::open(folder, 1), disk_space);
    History::open_with(folder, Some(pruner), Box::new(|line| panic!("{line}"))).expect("opens")
}

/// Appends entries `from..=to`, ten per day. Returns the chains after each of them.
fn append(histories: &[&History], chain: &mut AuditChain, from: u64, to: u64) {
    for index in from..=to {
        // The record's time is part of its hash.
        let entry = records_at(chain, index, Timestamp(i64::try_from(index).expect("small") * DAY_MS / 10));
        histories.iter().for_each(|history| history.append(&mesh(), index, entry.clone()));
    }
    histories.iter().for_each(|history| history.flush(&mesh(), to).expect("flushes"));
}

fn records_at(chain: &mut AuditChain, index: u64, at: Timestamp) -> Vec<Record> {
    let mut all = records(&mut chain.clone(), index);
    for record in &mut all {
        record.at = at;
        if let RecordBody::Audit(audit) = &mut record.body {
            *audit = chain.append(at, audit.actor.clone(), &audit.action, &audit.subject, audit.data.clone());
        }
    }
    all
}

fn prune(history: &History) {
    assert!(history.prune(None, Duration::from_secs(60)).expect("prunes").1);
}

fn verified(history: &History) -> (u64, u64, u64) {
    match verify_audit(history.path(), &mesh()).expect("reads") {
        Verification::Verified { count, last, checkpoint, .. } => (count, last, checkpoint.map_or(0, |checkpoint| checkpoint.seq)),
        broken => panic!("{broken:?}"),
    }
}

/// An audit record that confirms the export of the trail up to its current end.
fn confirm_export(histories: &[&History], chain: &mut AuditChain, index: u64) {
    let through = export_text("mesh", chain.seq, &chain.head);
    let data = spalla_shared::value::Value::object([("through", through.as_str().into())]);
    let at = Timestamp(i64::try_from(index).expect("small") * DAY_MS / 10);
    let body = RecordBody::Audit(chain.append(at, "user:anna".into(), "audit.archived", "anna", data));
    histories.iter().for_each(|history| history.append(&mesh(), index, vec![Record { index, ordinal: 0, at, body: body.clone() }]));
}

#[tokio::test(flavor = "multi_thread")]
async fn each_kind_expires_at_its_age_and_audit_records_only_after_their_export() {
    let folder = tempfile::tempdir().expect("folder");
    let history = open_with(folder.path(), retention(), || None);
    let mut chain = AuditChain::default();
    append(&[&history], &mut chain, 1, 1_000);
    tokio::task::block_in_place(|| prune(&history));
    let reader = history.reader();
    // Day 100 is the newest one. An instance has ten entries.
    let has_trace = async |id: u64| !reader.trace(InstanceId::new(format!("i{id}")), None, 10).await.expect("reads").rows.is_empty();
    let has_instance = async |id: u64| reader.instance(InstanceId::new(format!("i{id}"))).await.expect("reads").is_some();
    assert!(!has_trace(88).await && has_trace(91).await);
    assert!(!has_instance(78).await && has_instance(81).await);
    assert_eq!(verified(&history), (1_000, 1_000, 0), "no one has exported it");
    let status = reader.status(retention()).await.expect("reads");
    assert!(status.kinds.iter().any(|kind| kind.needs_export), "{status:?}");

    confirm_export(&[&history], &mut chain, 1_001);
    append(&[&history], &mut chain, 1_002, 1_010);
    tokio::task::block_in_place(|| prune(&history));
    assert_eq!(verified(&history), (301, 1_010, 709));
    let status = reader.status(retention()).await.expect("reads");
    assert!(!status.kinds.iter().any(|kind| kind.needs_export), "{status:?}");
    // Removing more than that breaks the chain.
    let connection = rusqlite::Connection::open(history.path()).expect("opens");
    let transaction = connection.unchecked_transaction().expect("begins");
    trail::delete(&transaction, &mesh(), 710..=710).and_then(|_| transaction.commit()).expect("tampers");
    assert!(matches!(verify_audit(history.path(), &mesh()), Ok(Verification::Broken { seq: 711, .. })));
}

#[test]
fn the_file_stops_growing_and_its_estimated_size_is_right() {
    let folder = tempfile::tempdir().expect("folder");
    let retention = Retention { delete_unexported_audit: true, ..retention() };
    let history = open_with(folder.path(), retention, || None);
    let mut chain = AuditChain::default();
    let mut sizes = Vec::new();
    for part in 0..8 {
        append(&[&history], &mut chain, part * 2_000 + 1, (part + 1) * 2_000);
        prune(&history);
        // How much more there was before the rows were deleted depends on the load of the machine. New rows use that space.
        let space = schema::file_space(&schema::open_for_reading(history.path()).expect("opens")).expect("reads");
        sizes.push(space.size - space.unused);
    }
    let (first, last) = (sizes[2], sizes[7]);
    assert!(last <= first + first / 10, "{sizes:?}");
    sizes::assert_exact(history.path());
    let connection = schema::open_for_reading(history.path()).expect("opens");
    for (stored, tables) in prune::stored(&connection).expect("reads").iter().zip(["traces", "instances", "blocks new_mentions"]) {
        let pages = "SELECT sum(payload) + sum(ncell) * 6 FROM dbstat JOIN sqlite_schema USING (name) WHERE instr(?1, tbl_name) > 0";
        let real: i64 = connection.query_row(pages, [tables], |row| row.get(0)).expect("reads");
        let real = schema::unsigned(real);
        assert!((real * 8 / 10..=real * 16 / 10).contains(&stored.size), "{tables}: {} instead of {real}", stored.size);
    }
}

#[test]
fn an_almost_full_disk_gets_space_back() {
    const MB: u64 = 1_000_000;
    let folder = tempfile::tempdir().expect("folder");
    let free = Arc::new(AtomicU64::new(500));
    let measured = free.clone();
    let history = open_with(folder.path(), Retention::default(), move || {
        Some(DiskSpace { free: measured.load(Ordering::Relaxed) * MB, size: 1_000 * MB })
    });
    let mut chain = AuditChain::default();
    // Few days, because each takes a step of its own.
    for index in 1..=5_000 {
        history.append(&mesh(), index, records_at(&mut chain, index, Timestamp(index.cast_signed() * DAY_MS / 250)));
    }
    prune(&history);
    // Without the write-ahead log, whose content is not in the file yet.
    let size = || schema::file_space(&schema::open_for_reading(history.path()).expect("opens")).expect("reads").size;
    let before = size();
    free.store(30, Ordering::Relaxed);
    prune(&history);
    assert!(size() < before * 8 / 10, "{before} -> {}", size());
    assert_eq!(verified(&history), (5_000, 5_000, 0), "the audit trail is kept until hardly anything is free");
    free.store(5, Ordering::Relaxed);
    prune(&history);
    let (count, last, _) = verified(&history);
    assert!((250..=251).contains(&count) && last == 5_000, "the last day is kept: {count}");
}

/// A new gateway must not request for ever what the others have deleted, nor report it as missing.
#[tokio::test(flavor = "multi_thread")]
async fn expired_history_is_not_missing_at_a_new_gateway() {
    let folders = [tempfile::tempdir().expect("folder"), tempfile::tempdir().expect("folder")];
    let old = open_with(folders[0].path(), Retention { delete_unexported_audit: true, ..retention() }, || None);
    let new = open_with(folders[1].path(), retention(), || None);
    let mut chain = AuditChain::default();
    append(&[&old], &mut chain, 1, 1_000);
    tokio::task::block_in_place(|| prune(&old));
    new.snapshot_installed(&mesh(), 1_000, &chain, None);
    new.flush(&mesh(), 1_000).expect("flushes");
    let expired = old.reader().deleted(mesh()).await.expect("reads");
    assert_eq!((expired.instances.to, expired.audit.to), (799, 699));
    assert_eq!(old.reader().missing_history_page(mesh(), 1, 799, (0, 0)).await.expect("reads"), None, "it is not complete there");

    // What remains is fetched as usual.
    tokio::task::block_in_place(|| {
        new.accept_deleted(&mesh(), expired).expect("accepted");
        let runtime = tokio::runtime::Handle::current();
        let page = runtime.block_on(old.reader().missing_history_page(mesh(), 1, 1_000, (0, 0))).expect("reads").expect("is there");
        assert_eq!((page.from, page.to, page.next), (800, 1_000, None));
        new.import_rows(&mesh(), page).expect("taken");
        let records = runtime.block_on(old.reader().audit_records_before(mesh(), 1_001)).expect("reads");
        assert_eq!(records.len(), 301);
        new.import_audit_records(&mesh(), records).expect("the hash chain matches");
        new.accept_deleted(&mesh(), expired).expect("accepted");
    });
    assert_eq!(new.reader().gaps(mesh()).await.expect("reads"), []);
    assert_eq!(verified(&new), (301, 1_000, 699));
    let coverage = [old.reader().coverage().await.expect("reads"), new.reader().coverage().await.expect("reads")];
    assert!(coverage[1][0].missing.is_empty(), "{coverage:?}");
    assert_eq!(history_lost_without(Some(&coverage[0]), &coverage[1..]), Default::default());
    assert_eq!(history_lost_without(Some(&coverage[1]), &coverage[..1]), Default::default());
}
