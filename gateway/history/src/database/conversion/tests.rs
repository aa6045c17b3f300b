use super::*;
use crate::audit::trail;
use crate::audit::trail::{Direction, Trail};
use crate::database::schema;
use crate::file_search::{Found, files_with, search};
use crate::pruning::prune;
use crate::pruning::retention::{Kind, Order};
use crate::queries::rows::{AuditRow, GapRow, audit_row};
use crate::tables::traces;
use crate::tests::{mesh, open};
use crate::{FILE_NAME, History, Retention, Verification, verify_audit};
use rusqlite::{ErrorCode, params};
use spalla_consensus::RecordSink;
use spalla_engine::Record;
use spalla_engine::record::RecordBody;
use spalla_engine::state::audit::AuditChain;
use spalla_shared::audit::AuditAction;
use spalla_shared::erasure::Erasure;
use spalla_shared::id::{Actor, GroupId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::path::Path;
use std::sync::Arc;
use tempfile::TempDir;

const BASELINES: [&str; 4] = ["0/gateway/data", "1/data", "2/gateway/data", "3/gateway/data"];
const ENTRIES: u64 = 200;

/// The next record of `chain`, in the log entry and at the time `index`.
pub fn note(chain: &mut AuditChain, index: u64, text: &str) -> AuditRow {
    let at = Timestamp(schema::signed(index));
    let action = if text.starts_with("erased-") { AuditAction::PersonErased.as_str() } else { "note" };
    let record = chain.append(at, Actor::system(), action, text, Value::object([("text", Value::from(format!("ü\t\"{text}\"\n")))]));
    AuditRow {
        group: mesh(),
        seq: record.seq,
        index,
        at,
        actor: record.actor,
        action: action.into(),
        subject: text.into(),
        data: record.data,
        previous: record.previous.to_string(),
        hash: record.hash.to_string(),
    }
}

/// The files as a kill would leave them.
fn copy_of(folder: &Path) -> TempDir {
    let copy = tempfile::tempdir().unwrap();
    for name in [FILE_NAME, "history.db-wal"] {
        std::fs::write(copy.path().join(name), std::fs::read(folder.join(name)).unwrap_or_default()).unwrap();
    }
    copy
}

fn baseline(data: &str) -> TempDir {
    copy_of(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/baseline").join(data))
}

/// A file of the newest release, with its indexes and triggers. In each group, every third entry names Vera Vogel, and record 7 is erased.
/// Returns the end of the trails, too.
fn release_file(groups: &[&str]) -> (TempDir, AuditChain) {
    let folder = baseline(BASELINES[3]);
    let file = Connection::open(folder.path().join(FILE_NAME)).unwrap();
    file.execute_batch("BEGIN; DELETE FROM audit; DELETE FROM tasks; DELETE FROM instances; DELETE FROM meta").unwrap();
    let mut chain = AuditChain::default();
    for group in groups {
        chain = AuditChain::default();
        for index in 1..=ENTRIES {
            let name = if index == 8 { "erased-0" } else { ["Vera Vogel", "Otto Adler", "Jörg Ütz"][index as usize % 3] };
            let row = note(&mut chain, index, name);
            let data = if index == 7 { r#"{"data":null,"erased":"erased-0"}"#.into() } else { row.data.to_json() };
            let values = params![group, row.at.millis(), row.actor.as_str(), row.action, row.subject, data, row.previous, row.hash];
            file.execute("INSERT INTO audit VALUES (?1, ?2, ?2, ?2, ?3, ?4, ?5, ?6, ?7, ?8)", values).unwrap();
            let lines = "INSERT INTO tasks VALUES (?1, ?2, 0, ?3, ?2, '/do/0', 'a', 'started', json_quote(?4)),
                (?1, ?2, 1, ?3, ?2, '', '', '', json_array(json_array(1, '/do/0', 'a', 'completed', ?4), json_array(2, '/do/1', 'b', 'started', 5)))";
            if index % 4 == 0 {
                file.execute(lines, params![group, row.at.millis(), format!("{group}-{}", index / 10), name]).unwrap();
            }
        }
        file.execute("INSERT INTO meta VALUES (?1, ?2)", params![group, schema::signed(ENTRIES)]).unwrap();
    }
    file.execute_batch("COMMIT").unwrap();
    (folder, chain)
}

/// All that readers get.
#[derive(Debug, Default, PartialEq)]
struct Contents {
    records: Vec<AuditRow>,
    lines: Vec<GapRow>,
    verifications: Vec<Verification>,
}

fn contents(folder: &Path) -> Contents {
    let path = folder.join(FILE_NAME);
    let connection = schema::open_for_reading(&path).unwrap();
    let mut all = Contents::default();
    for group in trail::groups(&connection).unwrap() {
        let add = |block: trail::Block| block.rows().map(|rows| all.records.extend(rows)).map(|()| true);
        Trail::stored(&connection, &group).blocks(.., Direction::OldestFirst, add).unwrap();
        traces::each(&connection, group.as_str(), 0..=u64::MAX, |row| row.gap_rows().map(|rows| all.lines.extend(rows)).map(|()| true))
            .unwrap();
        all.verifications.push(verify_audit(&path, &group).unwrap());
    }
    all
}

fn count(connection: &Connection, what: &str) -> i64 {
    connection.query_row(&format!("SELECT count(*) FROM {what}"), [], |row| row.get(0)).unwrap()
}

fn open_file(folder: &Path) -> Connection {
    let connection = schema::open_for_writing(&folder.join(FILE_NAME)).unwrap();
    connection.execute_batch("PRAGMA synchronous = OFF").unwrap();
    connection
}

fn convert(connection: &mut Connection) {
    let mut pieces = Pieces::default();
    while step(&mut pieces, connection).unwrap() {}
    assert_eq!(connection.query_row("PRAGMA integrity_check", [], |row| row.get(0)), Ok("ok".to_owned()));
}

#[test]
fn the_history_of_every_release_is_whole_before_during_and_after_its_conversion_and_the_file_shrinks() {
    for data in BASELINES {
        let folder = baseline(data);
        let path = folder.path().join(FILE_NAME);
        let old = Connection::open(&path).unwrap();
        let records: Vec<AuditRow> =
            old.prepare("SELECT * FROM audit ORDER BY grp, seq").unwrap().query_map([], audit_row).unwrap().map(Result::unwrap).collect();
        let lines = count(&old, "tasks, json_each(iif(what = '', data, '[0]'))");
        drop(old);
        let expected = contents(folder.path());
        assert!(expected.records == records && expected.lines.len() as i64 == lines && lines > 20, "{data}");
        assert!(expected.verifications.iter().all(|result| matches!(result, Verification::Verified { .. })), "{data}");

        let mut file = open_file(folder.path());
        let size_before = file_space(&file).unwrap().size;
        let mut pieces = Pieces::default();
        let mut remaining = vec![remaining_size(&file).unwrap().unwrap()];
        while step(&mut pieces, &mut file).unwrap() {
            remaining.push(remaining_size(&file).unwrap().unwrap());
            if remaining.len().is_multiple_of(4) {
                assert!(contents(folder.path()) == expected, "{data}");
            }
        }
        assert!(contents(folder.path()) == expected, "{data}");
        assert!(remaining[0] > 10_000 && remaining.is_sorted_by(|a, b| a >= b) && remaining.ends_with(&[0]), "{data}: {remaining:?}");
        assert_eq!((count(&file, "audit"), count(&file, "tasks"), remaining_size(&file).unwrap()), (0, 0, None), "{data}");
        let space = file_space(&file).unwrap();
        assert!(space.unused == 0 && space.size < size_before, "{data}");
        assert_eq!(std::fs::metadata(&path).unwrap().len(), unsigned(space.size), "{data}");
        crate::pruning::sizes::assert_exact(&path);
    }
}

#[test]
fn a_conversion_that_is_interrupted_in_every_step_loses_nothing_and_a_broken_trail_stays_broken_at_the_same_record() {
    let damages = [
        "UPDATE audit SET subject = 'changed' WHERE grp = 'mesh' AND seq = ?1",
        "UPDATE audit SET previous = 'changed' WHERE grp = 'mesh' AND seq = ?1",
        "UPDATE audit SET hash = upper(hash) WHERE grp = 'mesh' AND seq = ?1",
        "DELETE FROM audit WHERE grp = 'mesh' AND seq BETWEEN ?1 AND ?1 + 20",
    ];
    for (seed, damage) in (1..).zip(damages) {
        let mut random = fastrand::Rng::with_seed(seed);
        let (mut folder, _) = release_file(&["mesh"]);
        Connection::open(folder.path().join(FILE_NAME)).unwrap().execute(damage, [random.i64(10..150)]).unwrap();
        let expected = contents(folder.path());
        assert!(matches!(expected.verifications[0], Verification::Broken { .. }), "{damage}");
        for steps in 0.. {
            assert!(steps < 50, "the conversion does not get on");
            // An error in the middle of the step, a power cut that tears the end of the log, and then the whole step.
            let mut file = open_file(folder.path());
            assert!(rewrite::empty_log(&file).unwrap());
            let mut operations = random.u32(1..3_000);
            let is_interrupted = move || {
                operations = operations.wrapping_sub(1);
                operations == 0
            };
            file.progress_handler(1, Some(is_interrupted)).unwrap();
            let _ = step(&mut Pieces::default(), &mut file);
            let torn = copy_of(folder.path());
            let log = std::fs::File::options().write(true).open(torn.path().join("history.db-wal")).unwrap();
            log.set_len(random.u64(..=log.metadata().unwrap().len())).unwrap();
            let mut file = open_file(torn.path());
            let has_more = step(&mut Pieces::default(), &mut file).unwrap();
            folder = copy_of(torn.path());
            assert!(contents(folder.path()) == expected, "{damage}");
            if !has_more {
                assert_eq!((count(&file, "audit"), count(&file, "tasks")), (0, 0));
                break;
            }
        }
    }
}

#[test]
fn a_piece_with_an_unreadable_row_stays_as_it_is_and_the_rest_is_converted() {
    let (folder, _) = release_file(&["mesh"]);
    let mut file = open_file(folder.path());
    file.execute_batch("UPDATE audit SET data = '{' WHERE seq = 100").unwrap();
    let expected = contents(folder.path());
    convert(&mut file);
    assert!(contents(folder.path()) == expected);
    assert_eq!((count(&file, "audit"), count(&file, "audit WHERE data = '{'"), count(&file, "tasks")), (60, 1, 0));
}

#[test]
fn a_piece_whose_blocks_read_back_differently_is_not_committed() {
    let (folder, _) = release_file(&["mesh"]);
    let expected = contents(folder.path());
    let mut file = open_file(folder.path());
    file.execute_batch(
        "CREATE TEMP TRIGGER wrong_hash AFTER INSERT ON blocks BEGIN UPDATE blocks SET previous = 'wrong' WHERE id = new.id; END;
         CREATE TEMP TRIGGER lost_lines AFTER INSERT ON traces BEGIN DELETE FROM traces; END;",
    )
    .unwrap();
    convert(&mut file);
    assert!(contents(folder.path()) == expected);
    assert_eq!((count(&file, "audit"), count(&file, "tasks")), (200, 100));
}

#[test]
fn a_full_disk_stops_a_step_without_harm_and_a_file_that_cannot_grow_is_converted_in_its_own_space() {
    let (folder, _) = release_file(&["mesh"]);
    let expected = contents(folder.path());
    let mut file = open_file(folder.path());
    file.execute_batch("VACUUM; PRAGMA max_page_count = 1").unwrap();
    convert(&mut file);
    assert!(contents(folder.path()) == expected && count(&file, "audit") == 0);

    // Here, a block needs more pages than its rows return.
    let (folder, _) = release_file(&["mesh"]);
    let mut file = open_file(folder.path());
    file.execute_batch(
        "CREATE TABLE ballast (bytes); PRAGMA max_page_count = 1;
         CREATE TEMP TRIGGER large AFTER INSERT ON blocks BEGIN INSERT INTO ballast VALUES (zeroblob(2000000)); END;",
    )
    .unwrap();
    let error = std::iter::repeat_with(|| step(&mut Pieces::default(), &mut file)).take(99).find_map(Result::err).unwrap();
    assert_eq!(error.sqlite_error_code(), Some(ErrorCode::DiskFull));
    assert!(contents(folder.path()) == expected);
    file.execute_batch("DROP TRIGGER large").unwrap();
    convert(&mut file);
    assert!(contents(folder.path()) == expected && count(&file, "audit") == 0);
}

#[test]
fn work_in_the_background_waits_for_free_space_and_for_a_reader_that_keeps_the_log() {
    let folder = tempfile::tempdir().unwrap();
    let file = open_file(folder.path());
    assert_eq!([Some(20_000_000), Some(40_000_000), None].map(|free| has_room(&file, free).unwrap()), [false, true, true]);
    let reader = schema::open_for_reading(&folder.path().join(FILE_NAME)).unwrap();
    reader.execute_batch("BEGIN; SELECT count(*) FROM meta").unwrap();
    file.execute_batch("CREATE TABLE large AS SELECT zeroblob(9000000)").unwrap();
    assert!(!has_room(&file, None).unwrap());
    drop(reader);
    assert!(has_room(&file, None).unwrap());
}

/// Does some steps, then erases a person, deletes the oldest history and adds a record, and then does the other steps.
fn change_after(steps: usize) -> Contents {
    let (folder, mut chain) = release_file(&["mesh"]);
    let history = open(folder.path());
    let some_steps = move |file: &mut Connection| {
        while drop_index(file)? {}
        (0..steps).try_for_each(|_| step(&mut Pieces::default(), file).map(drop))
    };
    history.background().run(some_steps).unwrap();
    let at = Timestamp(300);
    let erased = chain.append(at, Actor::system(), AuditAction::PersonErased.as_str(), "erased-1", Value::Null);
    history.append(&mesh(), 201, vec![Record { index: 201, ordinal: 0, at, body: RecordBody::Audit(erased) }]);
    assert!(!files_with(folder.path(), &["Vogel"]).is_empty());
    let erasure = Erasure::new("erased-1", "salt", at, "Vera Vogel", []);
    history.erase(&erasure, at).unwrap();
    assert!(history.wipe_unused_space(&[erasure]).unwrap() && history.empty_write_ahead_log().unwrap());
    assert_eq!(search(history.path(), &["Vogel"]), [].into(), "after {steps} steps");
    let prune = |file: &mut Connection| {
        let transaction = file.transaction()?;
        let sign: crate::Signer = Arc::new(|_| None);
        for kind in [Kind::Traces, Kind::Audit] {
            while prune::delete_oldest(&transaction, &Order { kind, until: Timestamp(90), unexported: true }, 50, &sign)? > 0 {}
        }
        transaction.commit()
    };
    history.background().run(prune).unwrap();
    drop(history);
    convert(&mut open_file(folder.path()));
    assert_eq!(search(&folder.path().join(FILE_NAME), &["Vogel"]), [].into(), "after {steps} steps");
    assert!(search(&folder.path().join(FILE_NAME), &["Adler"]).contains(&Found::InBlock));
    contents(folder.path())
}

#[test]
fn erasure_and_retention_have_the_same_result_at_every_step_of_a_conversion() {
    let expected = change_after(0);
    assert!(matches!(expected.verifications[..], [Verification::Verified { count: 112, last: 201, .. }]), "{:?}", expected.verifications);
    assert_eq!(expected.lines.len(), 3 * 28);
    for steps in 1..=7 {
        assert!(change_after(steps) == expected, "after {steps} steps");
    }
}

#[test]
fn a_backup_has_what_is_only_in_memory_and_its_groups_are_copied_and_archived_in_both_forms() {
    let (folder, mut chain) = release_file(&["mesh", "site:hq"]);
    let history = open(folder.path());
    let site = GroupId::new("site:hq");
    let at = Timestamp(300);
    let body = RecordBody::Audit(chain.append(at, Actor::system(), "note", "new", Value::Null));
    history.append(&site, 201, vec![Record { index: 201, ordinal: 0, at, body }]);
    let backup = tempfile::tempdir().unwrap();
    let path = backup.path().join(FILE_NAME);
    history.snapshot().recv().unwrap().unwrap().copy_to(&path).unwrap();
    let expected = contents(backup.path());
    assert!(matches!(&expected.verifications[1], Verification::Verified { last: 201, head, .. } if **head == *chain.head));

    let target = tempfile::tempdir().unwrap();
    crate::copy_groups(&path, &target.path().join(FILE_NAME), &[mesh(), site]).unwrap();
    assert!(contents(target.path()) == expected);
    assert_eq!(crate::archive_groups(&path, &[mesh()], "~1").unwrap(), ["site:hq~1"]);
    let archived = contents(backup.path());
    assert_eq!((&archived.verifications, archived.lines.len()), (&expected.verifications, expected.lines.len()));
    convert(&mut open_file(backup.path()));
    assert!(contents(backup.path()) == archived);
}

#[test]
fn a_gateway_converts_by_itself_and_old_rows_do_not_count_against_the_limits() {
    let folder = baseline(BASELINES[3]);
    let expected = contents(folder.path());
    let file = open_file(folder.path());
    assert_eq!(prune::stored(&file).unwrap().map(|stored| stored.size > 0), [false, true, false]);
    let retention = Retention { delete_unexported_audit: true, ..Retention::default() };
    let _history =
        History::open_with_retention(folder.path(), retention, Arc::new(|_| None), Box::new(|reason| panic!("{reason}"))).unwrap();
    let started_at = Instant::now();
    while remaining_size(&file).unwrap().is_some() {
        assert!(started_at.elapsed() < Duration::from_secs(60));
        std::thread::sleep(Duration::from_millis(10));
    }
    assert!(contents(folder.path()) == expected);
}
