use super::*;
use crate::History;
use crate::database::schema::{open_for_writing, signed};
use crate::queries::rows::TaskRow;
use crate::writing::recent::View;
use rusqlite::{Connection, params};
use spalla_consensus::RecordSink;
use spalla_engine::Record;
use spalla_engine::record::{RecordBody, TaskRecord};
use spalla_shared::erasure::Erasure;
use spalla_shared::id::{GroupId, InstanceId};
use spalla_shared::value::Value;

const GROUP: &str = "site:hq";
const INSTANCES: [&str; 3] = ["a", "b", "tab\tand\nline"];

fn random_lines(random: &mut fastrand::Rng) -> Vec<GapRow> {
    let mut lines = Vec::new();
    for index in 1..=120 {
        for ordinal in 0..random.u32(..6) {
            let data = Value::from(format!("ü \"{}\"\t\n{}", random.u32(..), "x".repeat(random.usize(..150))).as_str());
            let at = Timestamp(signed(index) * 10);
            let line = TaskRow { index, ordinal, at, reference: "/do/0".into(), name: "na\"me".into(), what: "started".into(), data };
            lines.push(GapRow { instance: InstanceId::new(INSTANCES[random.usize(..3)]), line });
        }
    }
    lines
}

fn insert_old_row(connection: &Connection, GapRow { instance, line }: &GapRow) {
    let TaskRow { index, ordinal, at, reference, name, what, data } = line;
    let values = params![GROUP, signed(*index), ordinal, instance.as_str(), at.millis(), reference, name, what, data.to_json()];
    connection.execute("INSERT INTO tasks VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)", values).unwrap();
}

fn read_all(connection: &Connection, group: &str, entries: std::ops::RangeInclusive<u64>) -> Vec<GapRow> {
    let mut lines = Vec::new();
    each(connection, group, entries, |row| row.gap_rows().map(|rows| lines.extend(rows)).map(|()| true)).unwrap();
    lines
}

fn assert_has(connection: &Connection, expected: &[GapRow], random: &mut fastrand::Rng) {
    assert_eq!(read_all(connection, GROUP, 0..=u64::MAX), expected);
    let entries = random.u64(..60)..=random.u64(60..130);
    let within: Vec<GapRow> = expected.iter().filter(|row| entries.contains(&row.line.index)).cloned().collect();
    assert_eq!(read_all(connection, GROUP, entries), within);
    assert_eq!(oldest(connection, GROUP).unwrap(), expected.first().map(|row| row.line.at));
    let id = InstanceId::new(INSTANCES[random.usize(..3)]);
    let limit = random.u32(1..40);
    let mut trace = Vec::new();
    let mut after = Some((0, 0));
    while let Some(cursor) = after {
        let page = page_of_instance(&View::stored(connection), &id, cursor, limit).unwrap();
        trace.extend(page.rows);
        after = page.next;
    }
    assert_eq!(trace, expected.iter().filter(|row| row.instance == id).map(|row| row.line.clone()).collect::<Vec<_>>());
}

#[test]
fn no_line_is_lost_or_doubled_by_imports_conversions_erasures_and_deletions() {
    for seed in 0..6 {
        let random = &mut fastrand::Rng::with_seed(seed);
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("history.db");
        let mut connection = open_for_writing(&path).unwrap();
        let transaction = connection.transaction().unwrap();
        let mut expected = random_lines(random);
        let (old, new) = expected.split_at(expected.partition_point(|row| row.line.index <= 40));
        old.iter().for_each(|row| insert_old_row(&transaction, row));
        let mut pages: Vec<&[GapRow]> = new.chunks(random.usize(1..50)).collect();
        random.shuffle(&mut pages);
        for page in pages {
            assert_eq!(import(&transaction, GROUP, page).unwrap(), page.len(), "seed {seed}");
        }
        assert_eq!(import(&transaction, GROUP, new).unwrap(), 0, "seed {seed}");
        for _ in 0..8 {
            match random.u8(..3) {
                0 => convert_entries(&transaction, GROUP, 0..=random.u64(1..30)).unwrap(),
                1 => {
                    let mut changed = Vec::new();
                    for row in expected.iter_mut().filter(|_| random.u8(..20) == 0) {
                        row.line.data = Value::from("erased");
                        changed.push(row.clone());
                    }
                    assert_eq!(replace(&transaction, GROUP, &changed).unwrap(), changed.len(), "seed {seed}");
                }
                _ => {
                    let until = expected.first().map_or(Timestamp(0), |first| first.line.at.plus(random.u64(1..200)));
                    while let Some((_, last)) = delete_oldest(&transaction, GROUP, until, random.usize(1..20)).unwrap() {
                        expected.retain(|row| row.line.index > last.to);
                        assert!(last.at < until);
                        assert_has(&transaction, &expected, random);
                    }
                    assert!(expected.iter().all(|row| row.line.at >= until), "seed {seed}");
                }
            }
            assert_has(&transaction, &expected, random);
        }
        transaction.commit().unwrap();
        crate::pruning::sizes::assert_exact(&path);
    }
}

#[test]
fn small_commits_share_a_block_and_an_archived_group_renames_its_instances() {
    let folder = tempfile::tempdir().unwrap();
    let mut connection = open_for_writing(&folder.path().join("history.db")).unwrap();
    let transaction = connection.transaction().unwrap();
    let lines = random_lines(&mut fastrand::Rng::with_seed(1));
    for entry in lines[..10].chunk_by(|one, other| one.line.index == other.line.index) {
        import(&transaction, GROUP, entry).unwrap();
    }
    assert_eq!(transaction.execute("UPDATE traces SET grp = grp || '~1'", []), Ok(1));
    let archived = InstanceId::new(format!("{}~1", lines[0].instance));
    assert_eq!(read_all(&transaction, "site:hq~1", 0..=u64::MAX)[0].instance, archived);
    let trace = |id: &InstanceId| page_of_instance(&View::stored(&transaction), id, (0, 0), 1).unwrap().rows;
    assert_eq!(trace(&archived), [lines[0].line.clone()]);
    assert_eq!(trace(&lines[0].instance), []);
}

#[test]
fn a_damaged_block_is_an_error_for_readers_and_stops_neither_new_lines_nor_retention() {
    let folder = tempfile::tempdir().unwrap();
    let mut connection = open_for_writing(&folder.path().join("history.db")).unwrap();
    let transaction = connection.transaction().unwrap();
    let lines = random_lines(&mut fastrand::Rng::with_seed(1));
    import(&transaction, GROUP, &lines[..1]).unwrap();
    let valid = "1\t0\t10\t\"a\"\t[[0,\"/do\",\"\",\"started\",null]]";
    let read = |lines: Vec<u8>| {
        transaction.execute("UPDATE traces SET lines = ?1", [lines]).unwrap();
        each(&transaction, GROUP, 0..=u64::MAX, |row| row.lines().map(|_| true))
    };
    assert!(read(crate::database::deflate::deflate(valid)).is_ok());
    assert!(read(valid.into()).is_err());
    for len in 1..valid.len() {
        assert!(read(crate::database::deflate::deflate(&valid[..len])).is_err(), "{len}");
    }
    let newest = &lines[lines.len() - 1..];
    assert_eq!(import(&transaction, GROUP, newest), Ok(1));
    assert!(delete_oldest(&transaction, GROUP, newest[0].line.at, 9).unwrap().is_some());
    assert_eq!(read_all(&transaction, GROUP, 0..=u64::MAX), newest);
}

/// The lines of two instances in turns, in one log entry.
#[tokio::test(flavor = "multi_thread")]
async fn lines_that_share_a_row_are_read_sent_and_erased_one_by_one() {
    let folders = [tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap()];
    let [history, other] = folders.each_ref().map(|folder| History::open(folder.path(), Box::new(|reason| panic!("{reason}"))).unwrap());
    let (group, at) = (GroupId::mesh(), Timestamp(10));
    let instances = ["a", "a", "a", "b", "b", "a"];
    let record = |(ordinal, instance): (u32, &str)| {
        let (reference, name) = ("/do/0".into(), format!("task-{ordinal}").into());
        let task = TaskRecord { instance: instance.into(), reference, name, event: "started".into(), data: Value::from("Vera Vogel") };
        Record { index: 7, ordinal, at, body: RecordBody::Task(task) }
    };
    history.append(&group, 7, (0..).zip(instances).map(record).collect());
    history.flush(&group, 7).unwrap();

    let pages = async |history: &History, limit| {
        let (mut after, mut names) = (None, Vec::new());
        loop {
            let page = history.reader().trace("a".into(), after, limit).await.unwrap();
            names.extend(page.rows.into_iter().map(|line| line.name));
            after = page.next;
            if after.is_none() {
                return names;
            }
        }
    };
    for limit in 1..=5 {
        assert_eq!(pages(&history, limit).await, ["task-0", "task-1", "task-2", "task-5"], "{limit} on a page");
    }
    let page = history.reader().missing_history_page(group.clone(), 1, 7, (7, 1)).await.unwrap().unwrap();
    assert_eq!(page.rows.iter().map(|row| row.line.ordinal).collect::<Vec<_>>(), [2, 3, 4, 5]);
    let page = history.reader().missing_history_page(group.clone(), 1, 7, (0, 0)).await.unwrap().unwrap();
    tokio::task::block_in_place(|| other.import_rows(&group, page)).unwrap();
    assert_eq!(pages(&other, 3).await.len(), 4);

    let erasure = Erasure::new("erased-1", "salt", at, "vera@example.com", ["Vera Vogel"]);
    assert_eq!(tokio::task::block_in_place(|| history.erase(&erasure, at)).unwrap(), 6);
    let trace = history.reader().trace("b".into(), None, 9).await.unwrap();
    assert!(trace.rows.len() == 2 && !format!("{trace:?}").contains("Vera"), "{trace:?}");
    [history, other].iter().for_each(|history| crate::pruning::sizes::assert_exact(history.path()));
}
