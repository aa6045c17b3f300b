use super::*;
use crate::file_search::{Found, search};
use rusqlite::params;
use rusqlite::types::Value;
use std::path::Path;

/// All kinds of pages: tables with and without row ids, an index with random keys, and rows that continue on further pages.
const TABLES: &str = "CREATE TABLE plain (id INTEGER PRIMARY KEY, key TEXT, body TEXT); CREATE INDEX plain_by_key ON plain (key);
    CREATE TABLE keyed (id INTEGER, key TEXT, body TEXT, PRIMARY KEY (key, id)) WITHOUT ROWID;";

fn change_rows(connection: &Connection, random: &mut fastrand::Rng, name: &str, count: usize) {
    connection.execute_batch("BEGIN").unwrap();
    for _ in 0..count {
        let table = ["plain", "keyed"][random.usize(..2)];
        let id = random.i64(-200..200) << random.choice([0, 50]).unwrap();
        let key = format!("{} {name}", random.u32(..));
        let repeats = random.choice([3, 30, 120, 450, 1_500]).unwrap();
        let body = name.repeat(random.usize(repeats / 2..repeats));
        connection.execute(&format!("DELETE FROM {table} WHERE id = ?1"), [id]).unwrap();
        connection.execute(&format!("INSERT INTO {table} VALUES (?1, ?2, ?3)"), params![id, key, body]).unwrap();
    }
    connection.execute_batch("COMMIT").unwrap();
}

fn all_rows(connection: &Connection) -> Vec<[Value; 3]> {
    let mut statement = connection.prepare("SELECT * FROM plain UNION ALL SELECT * FROM keyed").unwrap();
    statement.query_map([], |row| Ok([row.get(0)?, row.get(1)?, row.get(2)?])).unwrap().map(Result::unwrap).collect()
}

/// On a copy whose write-ahead log ends anywhere.
fn assert_whole_after_power_cut(path: &Path, seed: u64) {
    let folder = tempfile::tempdir().unwrap();
    std::fs::copy(path, folder.path().join("copy")).unwrap();
    let log = std::fs::read(path.with_extension("db-wal")).unwrap();
    std::fs::write(folder.path().join("copy-wal"), &log[..fastrand::Rng::with_seed(seed).usize(..log.len())]).unwrap();
    let copy = Connection::open(folder.path().join("copy")).unwrap();
    copy.execute_batch("PRAGMA synchronous = OFF").unwrap();
    assert_eq!(copy.query_row("PRAGMA integrity_check", [], |row| row.get(0)), Ok("ok".to_owned()), "seed {seed}");
}

#[test]
fn a_wipe_removes_what_deleted_rows_have_left_and_changes_no_row_while_others_are_written() {
    for (seed, auto_vacuum) in [(1, "INCREMENTAL"), (2, "NONE"), (3, "INCREMENTAL"), (4, "NONE")] {
        let mut random = fastrand::Rng::with_seed(seed);
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("test.db");
        let mut file = Connection::open(&path).unwrap();
        // Small pages give deep trees, several pointer maps and several lists of free pages.
        let page_size = if seed > 2 { 1_024 } else { 4_096 };
        let settings = format!("PRAGMA page_size = {page_size}; PRAGMA auto_vacuum = {auto_vacuum}; PRAGMA journal_mode = WAL;");
        file.execute_batch(&format!("{settings} PRAGMA synchronous = OFF; PRAGMA secure_delete = OFF; {TABLES}")).unwrap();
        let model = Connection::open_in_memory().unwrap();
        model.execute_batch(TABLES).unwrap();
        let mut change_both = |file: &Connection, name: &str, count: usize| {
            change_rows(&model, &mut random.clone(), name, count);
            change_rows(file, &mut random, name, count);
        };
        for name in ["Vera Vogel", "Otto Adler", "Vera Vogel", "Otto Adler"] {
            change_both(&file, name, 250);
        }
        for connection in [&file, &model] {
            connection.execute_batch("DELETE FROM plain WHERE key LIKE '%Vogel'; DELETE FROM keyed WHERE key LIKE '%Vogel'").unwrap();
        }
        change_both(&file, "Otto Adler", 30);
        assert!(crate::database::rewrite::empty_log(&file).unwrap());
        assert_eq!(search(&path, &["Vogel"]), [Found::Plain].into(), "deleting alone leaves the name");

        file.execute_batch("PRAGMA secure_delete = ON").unwrap();
        file.execute_batch("PRAGMA wal_autocheckpoint = 20").unwrap();
        let reader = Connection::open(&path).unwrap();
        reader.execute_batch("BEGIN").unwrap();
        let rows_before = all_rows(&reader);
        let mut wipe = Wipe::new(&file).unwrap();
        let mut steps: u64 = 0;
        // Some steps have no room, and checkpoints between them would let the log begin again.
        while wipe.step(&mut file, steps.is_multiple_of(7).then_some(0)).unwrap() != Step::Finished {
            change_both(&file, "Otto Adler", 1);
            if steps.is_multiple_of(3) {
                file.query_row("PRAGMA wal_checkpoint(PASSIVE)", [], |_| Ok(())).unwrap();
                change_both(&file, "Otto Adler", 1);
            }
            steps += 1;
            if steps == 12 {
                assert_whole_after_power_cut(&path, seed);
                assert!(all_rows(&reader) == rows_before, "a reader keeps its view");
                reader.execute_batch("COMMIT").unwrap();
            }
        }
        assert!(steps > 20, "seed {seed}");
        assert!(crate::database::rewrite::empty_log(&file).unwrap());
        assert_eq!(search(&path, &["Vogel"]), [].into(), "seed {seed}");
        let reopened = Connection::open(&path).unwrap();
        assert_eq!(reopened.query_row("PRAGMA integrity_check", [], |row| row.get(0)), Ok("ok".to_owned()), "seed {seed}");
        assert!(all_rows(&reopened) == all_rows(&model), "seed {seed}");
    }
}

#[test]
fn a_damaged_page_ends_a_wipe_with_an_error_at_worst() {
    let mut random = fastrand::Rng::with_seed(5);
    let mut file = Connection::open_in_memory().unwrap();
    file.execute_batch(&format!("PRAGMA page_size = 1024; {TABLES}")).unwrap();
    change_rows(&file, &mut random, "Vera", 60);
    file.execute_batch("DELETE FROM plain WHERE id % 3 = 0").unwrap();
    let mut errors = 0;
    for _ in 0..2_000 {
        let transaction = file.transaction().unwrap();
        let number = random.u32(FIRST_PAGE..=File::read(&transaction).unwrap().page_count);
        let mut page: Vec<u8> =
            transaction.query_row("SELECT data FROM sqlite_dbpage WHERE pgno = ?1", [number], |row| row.get(0)).unwrap();
        for _ in 0..random.usize(1..20) {
            let reach = random.choice([16, page.len()]).unwrap();
            let any = random.u8(..);
            page[random.usize(..reach)] = random.choice([0, 2, 10, 13, 255, any]).unwrap();
        }
        transaction.execute("UPDATE sqlite_dbpage SET data = ?2 WHERE pgno = ?1", params![number, page]).unwrap();
        errors += usize::from(File::read(&transaction).and_then(|file| file.wipe_page(number)).is_err());
    }
    assert!((20..2_000).contains(&errors), "{errors}");
}

#[test]
fn a_build_in_the_checkout_wipes_in_steps() {
    assert_eq!(super::has_page_table(&rusqlite::Connection::open_in_memory().unwrap()), Ok(true));
}
