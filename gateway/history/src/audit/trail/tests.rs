use super::*;
use crate::FILE_NAME;
use crate::audit::verify::{Verification, verify};
use crate::database::deflate::{deflate, inflate};
use crate::database::schema;
use crate::writing::recent::View;
use fastrand::Rng;
use serde_json::json;
use spalla_engine::state::audit::AuditChain;
use spalla_shared::id::Actor;
use std::sync::atomic::AtomicU8;

pub fn open_file() -> (tempfile::TempDir, Connection) {
    let folder = tempfile::tempdir().unwrap();
    let connection = schema::open_for_writing(&folder.path().join(FILE_NAME)).unwrap();
    (folder, connection)
}

/// Continues the chain of `rows`, in the trail of the mesh.
pub fn append(rows: &mut Vec<AuditRow>, (index, at): (u64, Timestamp), [actor, action, subject]: [&str; 3], data: &serde_json::Value) {
    let mut chain = rows.last().map_or_else(AuditChain::default, |last| AuditChain { seq: last.seq, head: last.hash.as_str().into() });
    let record = chain.append(at, Actor::new(actor), action, subject, data.into());
    rows.push(AuditRow {
        group: GroupId::mesh(),
        seq: record.seq,
        index,
        at,
        actor: record.actor,
        action: action.into(),
        subject: subject.into(),
        data: record.data,
        previous: record.previous.to_string(),
        hash: record.hash.to_string(),
    });
}

/// As formats 2 to 5 have stored them.
pub fn insert_old_rows(connection: &Connection, rows: &[AuditRow]) {
    let mut insert = connection.prepare("INSERT INTO audit VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)").unwrap();
    for AuditRow { group, seq, index, at, actor, action, subject, data, previous, hash } in rows {
        let data = data.to_json();
        let values =
            params![group.as_str(), signed(*seq), signed(*index), at.millis(), actor.as_str(), action, subject, data, previous, hash];
        insert.execute(values).unwrap();
    }
}

/// Changes the text of the first block, as somebody with access to the file could.
pub fn tamper(connection: &Connection, change: impl FnOnce(String) -> String) {
    let lines: Vec<u8> = connection.query_row("SELECT lines FROM blocks WHERE id = 1", [], |row| row.get(0)).unwrap();
    connection.execute("UPDATE blocks SET lines = ?1 WHERE id = 1", [deflate(&change(inflate(&lines).unwrap()))]).unwrap();
}

fn chain_of(count: u64) -> Vec<AuditRow> {
    let mut rows = Vec::new();
    for seq in 1..=count {
        let data = json!({ "holder": format!("person-{seq}"), "text": "ü\t\"a\"\n\\", "number": 0.5 });
        append(&mut rows, (seq, Timestamp(signed(seq) + 9_000)), [&format!("user:{seq}\t"), "note", &format!("\"door-{seq}\n")], &data);
    }
    rows
}

fn all_rows(connection: &Connection) -> Vec<AuditRow> {
    let mut rows = Vec::new();
    let read = Trail::stored(connection, &GroupId::mesh()).blocks(.., Direction::OldestFirst, |block| {
        rows.extend(block.rows()?);
        Ok(true)
    });
    read.unwrap();
    rows
}

fn count(connection: &Connection, sql: &str) -> i64 {
    connection.query_row(sql, [], |row| row.get(0)).unwrap()
}

fn broken_at(connection: &Connection) -> Option<u64> {
    match verify(&View::stored(connection), &GroupId::mesh(), &AtomicU8::default()).unwrap() {
        Verification::Broken { seq, .. } => Some(seq),
        Verification::Verified { .. } => None,
    }
}

#[test]
fn any_records_come_back_as_they_were_and_fill_their_blocks() {
    let (_folder, mut connection) = open_file();
    let transaction = connection.transaction().unwrap();
    let mut rows = chain_of(600);
    rows.chunks(70).for_each(|part| assert_eq!(insert(&transaction, &GroupId::mesh(), part), Ok(part.len())));
    assert_eq!(insert(&transaction, &GroupId::mesh(), &rows), Ok(0));
    assert_eq!(all_rows(&transaction), rows);
    assert_eq!(count(&transaction, "SELECT count(*) FROM blocks"), 3);
    assert!(count(&transaction, "SELECT sum(length(lines)) FROM blocks") < 600 * 32, "hashes are stored whole");

    assert_eq!(delete(&transaction, &GroupId::mesh(), 0..=u64::MAX), Ok(600));
    rows[3].subject = "changed".into();
    rows[5].hash = "\t".into();
    rows[9].previous = String::new();
    rows.remove(20);
    insert(&transaction, &GroupId::mesh(), &rows).unwrap();
    assert_eq!(all_rows(&transaction), rows);
}

#[test]
fn the_verification_names_the_record_that_was_changed() {
    let (_folder, mut connection) = open_file();
    let transaction = connection.transaction().unwrap();
    insert(&transaction, &GroupId::mesh(), &chain_of(20)).unwrap();
    transaction.commit().unwrap();
    assert_eq!(broken_at(&connection), None);
    let broken_after = |change: &dyn Fn(&Connection)| {
        let transaction = connection.unchecked_transaction().unwrap();
        change(&transaction);
        broken_at(&transaction)
    };
    for (old, new, seq) in [
        ("person-7\"", "person-8\"", 7),
        ("person-7\"", "person-7", 7),
        ("user:7\\", "user:8\\", 7),
        ("door-7\\", "door-8\\", 7),
        ("\t9007\t", "\t9008\t", 7),
        ("note", "other", 1),
        ("person-20\"", "person-21\"", 20),
    ] {
        assert_eq!(broken_after(&|file| tamper(file, |text| text.replacen(old, new, 1))), Some(seq), "{old} to {new}");
    }
    assert_eq!(broken_after(&|file| tamper(file, |text| text.split_inclusive('\n').skip(1).collect())), Some(1));
    for (change, seq) in [("previous = hash", 1), ("hash = previous", 20), ("lines = x'00'", 1), ("first_seq = 2, last_seq = 21", 2)] {
        assert_eq!(broken_after(&|file| file.execute_batch(&format!("UPDATE blocks SET {change}")).unwrap()), Some(seq), "{change}");
    }
}

#[test]
fn a_damaged_block_stops_neither_new_records_nor_retention() {
    let (_folder, mut connection) = open_file();
    let transaction = connection.transaction().unwrap();
    let rows = chain_of(20);
    insert(&transaction, &GroupId::mesh(), &rows[..10]).unwrap();
    transaction.execute("UPDATE blocks SET lines = x'00'", []).unwrap();
    assert_eq!(insert(&transaction, &GroupId::mesh(), &rows[10..]), Ok(10));
    let sign: crate::Signer = std::sync::Arc::new(|_| None);
    for (kept_from, deleted) in [(5, 0), (10, 10), (12, 2)] {
        let order = crate::Order { kind: crate::Kind::Audit, until: rows[kept_from].at, unexported: true };
        assert_eq!(crate::pruning::prune::delete_oldest(&transaction, &order, 500, &sign), Ok(deleted));
    }
    assert_eq!(all_rows(&transaction), rows[12..]);
    assert_eq!(broken_at(&transaction), None);
}

#[test]
fn a_block_with_any_text_is_read_without_a_panic_and_never_verified_as_other_records() {
    let (_folder, mut connection) = open_file();
    let transaction = connection.transaction().unwrap();
    let rows = chain_of(4);
    insert(&transaction, &GroupId::mesh(), &rows).unwrap();
    transaction.commit().unwrap();
    let mut random = Rng::with_seed(1);
    for _ in 0..500 {
        let transaction = connection.transaction().unwrap();
        tamper(&transaction, |text| {
            let mut letters: Vec<char> = text.chars().collect();
            let start = random.usize(..letters.len() - 8);
            letters.splice(start..start + random.usize(..8), random.choice(['\t', '\n', '"', '\\', 'ü', '-', '9', '{']));
            letters.into_iter().collect()
        });
        if broken_at(&transaction).is_none() {
            // The chain has never covered the log index.
            let read: Vec<AuditRow> = all_rows(&transaction).into_iter().map(|row| AuditRow { index: row.seq, ..row }).collect();
            assert_eq!(read, rows);
        }
    }
}

#[test]
fn no_key_outlives_the_text_that_it_was_made_from() {
    let (_folder, mut connection) = open_file();
    let transaction = connection.transaction().unwrap();
    let group = GroupId::mesh();
    let rows = chain_of(100);
    rows.rchunks(10).for_each(|part| assert_eq!(insert(&transaction, &group, part), Ok(10)));
    assert!(count(&transaction, "SELECT count(*) FROM mentions") > 0 && count(&transaction, "SELECT count(*) FROM new_mentions") > 0);
    let trail = Trail::stored(&transaction, &group);
    for row in &rows {
        let mentions = || {
            let head = trail.next(row.seq.., Direction::OldestFirst).unwrap().unwrap();
            Lookup::new(&transaction, Key::named("user:", &format!("person-{}", row.seq))).count(&head).unwrap()
        };
        assert_eq!(mentions(), Some(1));
        update(&transaction, &group, &[AuditRow { data: (&json!({ "holder": "erased-1" })).into(), ..row.clone() }]).unwrap();
        assert_eq!(mentions(), Some(0));
    }
    assert_eq!(delete(&transaction, &group, 0..=55), Ok(55));
    assert_eq!(delete(&transaction, &group, 56..=100), Ok(45));
    assert_eq!(count(&transaction, "SELECT (SELECT count(*) FROM mentions) + (SELECT count(*) FROM new_mentions)"), 0);
}
