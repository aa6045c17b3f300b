//! The database schema, and functions to open the file.

use crate::HistoryError;
use crate::database::indexes;
use crate::pruning::sizes;
use rusqlite::functions::FunctionFlags;
use rusqlite::{Connection, OpenFlags, OptionalExtension};
use spalla_shared::id::GroupId;
use spalla_shared::names::{RecordText, Search};
use spalla_shared::search_text;
use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

/// `PRAGMA user_version`. Files with format 2 to 5 are upgraded; all others are rejected.
pub const FORMAT: i64 = 6;

/// A reader may block the file for this long while it is checkpointed.
pub const BUSY_TIMEOUT: Duration = Duration::from_secs(5);
/// The write-ahead log grows while a backup or a search reads. Afterwards it shrinks to this many bytes.
pub const LOG_SIZE_KEPT: u32 = 32 * 1024 * 1024;

/// The caches of pages, in KiB. The operating system has the rest, and can give that memory to others.
const WRITER_CACHE_SIZE: i32 = 512;
const READER_CACHE_SIZE: i32 = 128;
/// A commit uses more statements than the default of 16.
const STATEMENTS_CACHED: usize = 40;

// `audit` has only the records of earlier formats that are not converted yet; `trail.rs` describes the others.
// `gaps`: log entries that a snapshot made this gateway skip. Audit records are missing from `seq` downwards, and `hash` is the hash of
// record `seq`; both move down while records are fetched from another gateway. `traces/old_rows.rs` describes the rows of `tasks`. Times are milliseconds since 1970, UTC. `data`, `input`,
// `output` and `problem` are canonical JSON.
const TABLES: &str = "
CREATE TABLE meta (
    grp TEXT PRIMARY KEY,
    applied_index INTEGER NOT NULL
) WITHOUT ROWID;
CREATE TABLE gaps (
    grp TEXT NOT NULL,
    from_index INTEGER NOT NULL,
    to_index INTEGER NOT NULL,
    seq INTEGER NOT NULL,
    hash TEXT NOT NULL,
    rows_done INTEGER NOT NULL,
    PRIMARY KEY (grp, to_index)
) WITHOUT ROWID;
CREATE TABLE audit (
    grp TEXT NOT NULL,
    seq INTEGER NOT NULL,
    log_index INTEGER NOT NULL,
    at INTEGER NOT NULL,
    actor TEXT NOT NULL,
    action TEXT NOT NULL,
    subject TEXT NOT NULL,
    data TEXT NOT NULL,
    previous TEXT NOT NULL,
    hash TEXT NOT NULL,
    PRIMARY KEY (grp, seq)
);
CREATE TABLE instances (
    id TEXT PRIMARY KEY,
    grp TEXT NOT NULL,
    namespace TEXT NOT NULL,
    name TEXT NOT NULL,
    version TEXT NOT NULL,
    business_key TEXT,
    status TEXT NOT NULL,
    started_at INTEGER NOT NULL,
    started_by TEXT NOT NULL,
    input TEXT NOT NULL,
    ended_at INTEGER,
    output TEXT,
    problem TEXT,
    ended_index INTEGER
);
CREATE INDEX instances_by_end ON instances (grp, ended_index) WHERE ended_index IS NOT NULL;
CREATE INDEX instances_by_start ON instances (started_at, id);
CREATE INDEX instances_by_key ON instances (business_key) WHERE business_key IS NOT NULL;
CREATE TABLE tasks (
    grp TEXT NOT NULL,
    log_index INTEGER NOT NULL,
    ordinal INTEGER NOT NULL,
    instance TEXT NOT NULL,
    at INTEGER NOT NULL,
    reference TEXT NOT NULL,
    name TEXT NOT NULL,
    what TEXT NOT NULL,
    data TEXT NOT NULL,
    PRIMARY KEY (grp, log_index, ordinal)
) WITHOUT ROWID;
CREATE INDEX tasks_by_instance ON tasks (instance, log_index, ordinal);
";

// `deleted`: what retention has removed from the beginning of each group's history. `traces_to` and `instances_to` are log indexes,
// `audit_to` is the number of an audit record and `audit_hash` its hash, from which the remaining trail is verified; the times are those of
// the newest deleted rows. `unexported_to`: the newest audit record that was deleted although it had not been exported. `exported`: the
// newest audit record that an operator has exported and confirmed.
// `sizes.rs` describes the table `sizes`.
const RETENTION_TABLES: &str = "
CREATE TABLE deleted (
    grp TEXT PRIMARY KEY,
    traces_to INTEGER NOT NULL DEFAULT 0,
    traces_at INTEGER NOT NULL DEFAULT 0,
    instances_to INTEGER NOT NULL DEFAULT 0,
    instances_at INTEGER NOT NULL DEFAULT 0,
    audit_to INTEGER NOT NULL DEFAULT 0,
    audit_at INTEGER NOT NULL DEFAULT 0,
    audit_hash TEXT NOT NULL DEFAULT '',
    audit_signature BLOB,
    unexported_to INTEGER NOT NULL DEFAULT 0
) WITHOUT ROWID;
CREATE TABLE exported (
    grp TEXT PRIMARY KEY,
    seq INTEGER NOT NULL,
    hash TEXT NOT NULL
) WITHOUT ROWID;
CREATE TABLE sizes (
    kind TEXT PRIMARY KEY,
    size INTEGER NOT NULL
) WITHOUT ROWID;
";

/// How far the history was searched for each person: the newest log entry, by group.
const ERASURES_TABLE: &str = "
CREATE TABLE IF NOT EXISTS erasures (
    pseudonym TEXT NOT NULL,
    grp TEXT NOT NULL,
    log_index INTEGER NOT NULL,
    PRIMARY KEY (pseudonym, grp)
) WITHOUT ROWID;
";

/// `at`: when the visits have left the state. `mark`: the stubs and erasures that `lines` was last compared with; see `visits.rs`.
/// It has a fixed size, so that SQLite can change it without writing `lines` again.
const VISITS_TABLE: &str = "
CREATE TABLE IF NOT EXISTS visits (
    batch INTEGER PRIMARY KEY,
    at INTEGER NOT NULL,
    mark TEXT NOT NULL,
    lines BLOB NOT NULL
);
";

/// `body` is the JSON of a `RegisterEntry`, and the other columns repeat parts of it. `entry_erasures`: up to which `number` each erasure
/// has searched. A list and a search read only the index `entries_by_time`.
const ENTRY_TABLES: &str = "
CREATE TABLE IF NOT EXISTS entries (
    number INTEGER PRIMARY KEY AUTOINCREMENT,
    id TEXT NOT NULL UNIQUE,
    register TEXT NOT NULL,
    site TEXT NOT NULL,
    listed_at INTEGER NOT NULL,
    closed_at INTEGER NOT NULL,
    is_late INTEGER NOT NULL,
    is_expired INTEGER NOT NULL,
    search TEXT NOT NULL,
    body TEXT NOT NULL
);
CREATE INDEX IF NOT EXISTS entries_by_time ON entries (register, listed_at, id, site, is_late, search);
CREATE INDEX IF NOT EXISTS entries_by_end ON entries (closed_at, id);
CREATE INDEX IF NOT EXISTS entries_to_expire ON entries (register, closed_at) WHERE is_expired = 0;
CREATE TABLE IF NOT EXISTS entry_erasures (pseudonym TEXT PRIMARY KEY, number INTEGER NOT NULL) WITHOUT ROWID;
";

/// An id is never used twice, because the mentions of a damaged block outlive it. The index has the whole head of a block.
const TRAIL_TABLES: &str = "
CREATE TABLE blocks (
    id INTEGER PRIMARY KEY AUTOINCREMENT,
    grp TEXT NOT NULL,
    first_seq INTEGER NOT NULL,
    last_seq INTEGER NOT NULL,
    first_index INTEGER NOT NULL,
    last_index INTEGER NOT NULL,
    min_at INTEGER NOT NULL,
    max_at INTEGER NOT NULL,
    min_decided INTEGER NOT NULL,
    max_decided INTEGER NOT NULL,
    previous TEXT NOT NULL,
    hash TEXT NOT NULL,
    lines BLOB NOT NULL
);
CREATE INDEX block_heads ON blocks (grp, first_seq, last_seq, first_index, last_index, min_at, max_at, min_decided, max_decided);
CREATE TABLE new_mentions (block INTEGER PRIMARY KEY, keys BLOB NOT NULL);
CREATE TABLE mentions (id INTEGER PRIMARY KEY, blocks BLOB NOT NULL);
";

/// `traces/block.rs` describes the columns.
const TRACE_TABLES: &str = "
CREATE TABLE traces (
    grp TEXT NOT NULL,
    first_index INTEGER NOT NULL,
    last_index INTEGER NOT NULL,
    first_at INTEGER NOT NULL,
    is_full INTEGER NOT NULL,
    instances BLOB NOT NULL,
    lines BLOB NOT NULL
);
CREATE INDEX traces_by_entry ON traces (grp, last_index, first_index, instances);
";

pub fn open_for_writing(path: &Path) -> Result<Connection, HistoryError> {
    let file = |error| HistoryError::File { path: path.into(), error };
    let connection = Connection::open(path).map_err(file)?;
    connection.busy_timeout(BUSY_TIMEOUT).map_err(file)?;
    add_functions(&connection).map_err(file)?;
    // NORMAL: a commit does not fsync. Records that a power failure destroys are still in the Raft log, which is purged only after
    // `flush`, and `flush` does an fsync.
    // `auto_vacuum` has an effect on new files only.
    let settings = "PRAGMA auto_vacuum = INCREMENTAL; PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA temp_store = MEMORY;";
    connection.execute_batch(settings).map_err(file)?;
    connection.pragma_update(None, "journal_size_limit", LOG_SIZE_KEPT).map_err(file)?;
    connection.pragma_update(None, "cache_size", -WRITER_CACHE_SIZE).map_err(file)?;
    connection.set_prepared_statement_cache_capacity(STATEMENTS_CACHED);
    // Overwrites deleted rows where that costs no further write.
    connection.execute_batch("PRAGMA secure_delete = FAST").map_err(file)?;
    let earlier = match format(&connection).map_err(file)? {
        0 => Some([TABLES, RETENTION_TABLES].concat()),
        2 => Some(format!("{RETENTION_TABLES} {}", sizes::count_old_rows(true))),
        3..=5 => Some(sizes::count_old_rows(false)),
        FORMAT => None,
        found => return Err(HistoryError::Format { path: path.into(), found }),
    };
    if let Some(earlier) = earlier {
        let blocks = [TRAIL_TABLES, TRACE_TABLES, &sizes::create_triggers()].concat();
        connection.execute_batch(&format!("BEGIN IMMEDIATE; {earlier} {blocks} PRAGMA user_version = {FORMAT}; COMMIT;")).map_err(file)?;
    }
    connection.execute_batch(ERASURES_TABLE).map_err(file)?;
    connection.execute_batch(VISITS_TABLE).map_err(file)?;
    connection.execute_batch(ENTRY_TABLES).map_err(file)?;
    indexes::update(&connection).map_err(file)?;
    for (column, kind) in [("site", "TEXT"), ("started_index", "INTEGER")] {
        if !instances_have(&connection, column).map_err(file)? {
            connection.execute_batch(&format!("ALTER TABLE instances ADD COLUMN {column} {kind}")).map_err(file)?;
        }
    }
    Ok(connection)
}

/// The size of the file without its write-ahead log, and the part of it that new rows can use, in bytes.
pub struct FileSpace {
    pub size: i64,
    pub unused: i64,
}

pub fn file_space(connection: &Connection) -> rusqlite::Result<FileSpace> {
    let read = |pragma: &str| connection.query_row(&format!("PRAGMA {pragma}"), [], |row| row.get::<_, i64>(0));
    let page_size = read("page_size")?;
    Ok(FileSpace { size: read("page_count")? * page_size, unused: read("freelist_count")? * page_size })
}

/// Does `work` with this value of `PRAGMA secure_delete`, and restores the earlier one.
pub fn with_secure_delete<T>(connection: &Connection, mode: &str, work: impl FnOnce() -> rusqlite::Result<T>) -> rusqlite::Result<T> {
    let was_on = connection.pragma_query_value(None, "secure_delete", |row| row.get::<_, i64>(0))? == 1;
    connection.pragma_update(None, "secure_delete", mode)?;
    let result = work();
    connection.pragma_update(None, "secure_delete", if was_on { "ON" } else { "FAST" })?;
    result
}

pub fn open_for_reading(path: &Path) -> Result<Connection, HistoryError> {
    let file = |error| HistoryError::File { path: path.into(), error };
    let flags = OpenFlags::SQLITE_OPEN_READ_ONLY | OpenFlags::SQLITE_OPEN_NO_MUTEX;
    let connection = Connection::open_with_flags(path, flags).map_err(file)?;
    connection.busy_timeout(BUSY_TIMEOUT).map_err(file)?;
    add_functions(&connection).map_err(file)?;
    connection.pragma_update(None, "cache_size", -READER_CACHE_SIZE).map_err(file)?;
    // An older file, for example of a backup, is read as if it had the later tables, and nothing in them.
    let missing_tables = match format(&connection).map_err(file)? {
        2 => [RETENTION_TABLES, TRAIL_TABLES, TRACE_TABLES].concat(),
        3..=5 => [TRAIL_TABLES, TRACE_TABLES].concat(),
        FORMAT => String::new(),
        found => return Err(HistoryError::Format { path: path.into(), found }),
    };
    let tables = missing_tables.replace("CREATE TABLE", "CREATE TEMP TABLE");
    connection.execute_batch(&format!("PRAGMA temp_store = MEMORY; {tables}")).map_err(file)?;
    if !instances_have(&connection, "site").map_err(file)? {
        let view = "PRAGMA temp_store = MEMORY; CREATE TEMP VIEW instances AS SELECT *, NULL AS site FROM main.instances;";
        connection.execute_batch(view).map_err(file)?;
    }
    Ok(connection)
}

/// For queries only: a file whose schema names them could not be opened by other programs.
fn add_functions(connection: &Connection) -> rusqlite::Result<()> {
    let flags = FunctionFlags::SQLITE_UTF8 | FunctionFlags::SQLITE_DETERMINISTIC;
    connection.create_scalar_function("has_name", 2, flags, |call| {
        let search = call.get_or_create_aux(1, |typed| typed.as_str().map(Search::new))?;
        Ok(call.get_raw(0).as_str().is_ok_and(|text| search.finds_in_record(&RecordText::new(&[text]))))
    })?;
    connection.create_scalar_function("compact", 1, flags, |call| Ok(call.get::<Option<String>>(0)?.as_deref().map(search_text::compact)))
}

fn instances_have(connection: &Connection, column: &str) -> rusqlite::Result<bool> {
    connection.query_row("SELECT count(*) > 0 FROM pragma_table_info('instances') WHERE name = ?1", [column], |row| row.get(0))
}

/// The newest log index whose records are in the file, by group.
pub fn applied(connection: &Connection) -> rusqlite::Result<BTreeMap<GroupId, u64>> {
    connection
        .prepare("SELECT grp, applied_index FROM meta")?
        .query_map([], |row| Ok((GroupId::new(row.get::<_, String>(0)?), unsigned(row.get(1)?))))?
        .collect()
}

/// The newest log index of `group` whose records are in the file; 0 if there is none.
pub fn last_index(connection: &Connection, group: &GroupId) -> rusqlite::Result<u64> {
    let index = connection
        .prepare_cached("SELECT applied_index FROM meta WHERE grp = ?1")?
        .query_row([group.as_str()], |row| row.get(0))
        .optional()?;
    Ok(unsigned(index.unwrap_or(0)))
}

fn format(connection: &Connection) -> rusqlite::Result<i64> {
    connection.query_row("PRAGMA user_version", [], |row| row.get(0))
}

/// SQLite's integers are signed; indexes and sequences never reach 2^63.
pub fn signed(number: u64) -> i64 {
    i64::try_from(number).unwrap_or(i64::MAX)
}

pub fn unsigned(number: i64) -> u64 {
    u64::try_from(number).unwrap_or_default()
}
