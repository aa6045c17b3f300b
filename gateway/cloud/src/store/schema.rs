//! The tables, and how a database is opened.

use super::StoreError;
use super::old_meshes::{self, OldMeshes};
use super::postgres::{Postgres, Target};
use super::sql::{Access, Connection};
use super::value::{Result, values};
use rusqlite::OpenFlags;
use std::path::Path;
use std::time::Duration;

const BUSY_TIMEOUT: Duration = Duration::from_secs(10);
/// Processes that start at the same time prepare the tables one after the other. Any number that other programs do not use.
const ADVISORY_LOCK: i64 = 0x5370_436C;

/// Each entry changes the tables of the previous one; released entries never change. `ID` and `BYTES` stand for types that the databases name
/// differently.
///
/// Times are milliseconds since 1970, UTC. `summary` and `state` are JSON. In `streams`, an empty `site` is the mesh group. `open`: an alarm
/// without an acknowledgement. `events` has no unique key of (stream, seq): the state of the stream, written in the same transaction, ensures it,
/// and an index would take as much space as the events; its `building` is 0 if the event does not name one. `usage` counts without names, so it is kept for longer. `process`: the one whose broker the gateway has connected to. `requests` and `responses` are on their
/// way between processes. `labels`: each between blanks. `alarm_notices`:
/// which alarms were sent to which route. `driven_by`: the process that sends the change to the meshes.
/// `differs`: what was changed in the mesh since. `known_until`: the end of the lockdown that the building knows. In `roles`, an empty `organisation` means all of them.
const VERSIONS: [&str; 5] = [FIRST, ASKED_UNTIL, ACCOUNTS_OF_ORGANISATIONS, AWAITED_APPROVALS, ALARMS_OF_BUILDINGS];

const FIRST: &str = "
CREATE TABLE meshes (
    id ID,
    organisation TEXT NOT NULL,
    name TEXT NOT NULL,
    password BYTES,
    claimed_at BIGINT,
    revoked_at BIGINT,
    summary TEXT,
    UNIQUE (organisation, name)
);
CREATE TABLE buildings (
    id ID,
    mesh BIGINT NOT NULL,
    site TEXT NOT NULL,
    summary TEXT,
    summary_received_at BIGINT,
    own_summary TEXT,
    labels TEXT NOT NULL DEFAULT ' ',
    UNIQUE (mesh, site)
);
CREATE TABLE gateways (
    building BIGINT NOT NULL,
    node BIGINT NOT NULL,
    online BIGINT NOT NULL,
    changed_at BIGINT NOT NULL,
    process BIGINT NOT NULL,
    version TEXT NOT NULL,
    certificate_expires_at BIGINT NOT NULL,
    PRIMARY KEY (building, node)
);
CREATE TABLE processes (id BIGINT PRIMARY KEY, alive_at BIGINT NOT NULL);
CREATE TABLE streams (
    id ID,
    mesh BIGINT NOT NULL,
    site TEXT NOT NULL,
    incarnation TEXT NOT NULL,
    state TEXT NOT NULL,
    UNIQUE (mesh, site, incarnation)
);
CREATE TABLE events (
    id ID,
    stream BIGINT NOT NULL,
    seq BIGINT NOT NULL,
    mesh BIGINT NOT NULL,
    building BIGINT NOT NULL,
    received_at BIGINT NOT NULL,
    at BIGINT NOT NULL,
    class BIGINT NOT NULL,
    kind TEXT NOT NULL,
    subject TEXT NOT NULL,
    body TEXT NOT NULL,
    open BIGINT NOT NULL,
    acknowledged_at BIGINT,
    acknowledged_by TEXT
);
CREATE INDEX events_by_building ON events (building);
CREATE INDEX events_by_time ON events (at);
CREATE INDEX open_alarms ON events (building, subject) WHERE open = 1;
CREATE TABLE requests (
    id ID,
    process BIGINT NOT NULL,
    organisation TEXT NOT NULL,
    mesh TEXT NOT NULL,
    body TEXT NOT NULL,
    sent_at BIGINT NOT NULL
);
CREATE TABLE responses (
    process BIGINT NOT NULL,
    request TEXT NOT NULL,
    organisation TEXT NOT NULL,
    mesh TEXT NOT NULL,
    body TEXT NOT NULL,
    sent_at BIGINT NOT NULL
);
CREATE TABLE alarm_routes (
    id ID,
    organisation TEXT NOT NULL,
    label TEXT NOT NULL,
    after_minutes BIGINT NOT NULL,
    url TEXT NOT NULL,
    created_at BIGINT NOT NULL
);
CREATE TABLE alarm_notices (event BIGINT NOT NULL, route BIGINT NOT NULL, PRIMARY KEY (event, route));
CREATE TABLE rollouts (
    id ID,
    organisation TEXT NOT NULL,
    label TEXT NOT NULL,
    reason TEXT NOT NULL,
    documents TEXT NOT NULL,
    signature TEXT NOT NULL,
    created_at BIGINT NOT NULL,
    created_by TEXT NOT NULL,
    state TEXT NOT NULL,
    detail TEXT NOT NULL,
    wave BIGINT NOT NULL,
    since BIGINT NOT NULL,
    soak_ms BIGINT NOT NULL,
    driven_by BIGINT NOT NULL,
    driven_at BIGINT NOT NULL
);
CREATE TABLE rollout_targets (
    rollout BIGINT NOT NULL,
    mesh BIGINT NOT NULL,
    wave BIGINT NOT NULL,
    state TEXT NOT NULL,
    detail TEXT NOT NULL,
    away_at BIGINT,
    changed_at BIGINT NOT NULL,
    problems BIGINT NOT NULL,
    compared_at BIGINT NOT NULL DEFAULT 0,
    differs TEXT NOT NULL DEFAULT '',
    PRIMARY KEY (rollout, mesh)
);
CREATE TABLE lockdowns (
    id ID,
    organisation TEXT NOT NULL,
    reason TEXT NOT NULL,
    created_at BIGINT NOT NULL,
    created_by TEXT NOT NULL,
    changed_by TEXT NOT NULL,
    until BIGINT NOT NULL,
    ended_at BIGINT
);
CREATE TABLE lockdown_buildings (
    lockdown BIGINT NOT NULL,
    building BIGINT NOT NULL,
    state TEXT NOT NULL,
    known_until BIGINT NOT NULL,
    detail TEXT NOT NULL,
    tried_at BIGINT NOT NULL,
    PRIMARY KEY (lockdown, building)
);
CREATE TABLE usage (
    mesh BIGINT NOT NULL,
    building BIGINT NOT NULL,
    hour BIGINT NOT NULL,
    visits BIGINT NOT NULL,
    entries BIGINT NOT NULL,
    refusals BIGINT NOT NULL,
    alarms BIGINT NOT NULL,
    answers BIGINT NOT NULL,
    answer_ms BIGINT NOT NULL,
    people BIGINT NOT NULL,
    PRIMARY KEY (mesh, building, hour)
);
CREATE INDEX usage_by_hour ON usage (hour);
CREATE TABLE codes (code BYTES PRIMARY KEY, organisation TEXT NOT NULL, expires_at BIGINT NOT NULL);
CREATE TABLE operators (name TEXT PRIMARY KEY, password TEXT NOT NULL);
CREATE TABLE roles (operator TEXT NOT NULL, organisation TEXT NOT NULL, role BIGINT NOT NULL, PRIMARY KEY (operator, organisation));
CREATE TABLE sessions (token BYTES PRIMARY KEY, operator TEXT NOT NULL, expires_at BIGINT NOT NULL);
";

/// The latest end of a lockdown that the building may have from the control plane. A later one is from its guards.
const ASKED_UNTIL: &str = "
ALTER TABLE lockdown_buildings ADD COLUMN asked_until BIGINT NOT NULL DEFAULT 0;
UPDATE lockdown_buildings SET asked_until = known_until;
";

/// An account with a password whose only role is in one organisation now belongs to it. The others belong to the control plane. See
/// [`crate::account`] for the names. The rows are written anew, because one account can get the former name of another.
const ACCOUNTS_OF_ORGANISATIONS: &str = "
CREATE TABLE renamed AS SELECT name AS former, password, CASE
    WHEN password <> '' AND (SELECT count(*) FROM roles WHERE operator = name) = 1
        AND (SELECT max(organisation) FROM roles WHERE operator = name) <> ''
        THEN (SELECT max(organisation) FROM roles WHERE operator = name) || '/' || name
    WHEN name LIKE '%/%' THEN '/' || name
    ELSE name END AS login FROM operators;
CREATE TABLE renamed_roles AS SELECT login, organisation, role FROM roles JOIN renamed ON former = operator;
DELETE FROM operators;
INSERT INTO operators (name, password) SELECT login, password FROM renamed;
DELETE FROM roles;
INSERT INTO roles (operator, organisation, role) SELECT login, organisation, role FROM renamed_roles;
DELETE FROM sessions WHERE operator NOT IN (SELECT former FROM renamed);
UPDATE sessions SET operator = (SELECT login FROM renamed WHERE former = sessions.operator);
DROP TABLE renamed_roles;
DROP TABLE renamed;
";

/// `awaited`: the work items in the mesh that the change waits for, between blanks. Release 0.1.0 has counted such a mesh as `applied`.
/// `restored_by`: who has last sent the finished change again.
const AWAITED_APPROVALS: &str = "
ALTER TABLE rollouts ADD COLUMN restored_by TEXT NOT NULL DEFAULT '';
ALTER TABLE rollout_targets ADD COLUMN awaited TEXT NOT NULL DEFAULT '';
UPDATE rollout_targets SET state = 'waiting', compared_at = 0 WHERE state = 'applied' AND detail = 'waits for an approval in the mesh'
    AND rollout IN (SELECT id FROM rollouts WHERE state IN ('running', 'halted'));
";

/// `is_copy`: another event tells of the same thing. `happenings`: digests of what several trails record, to recognise the copies.
///
/// `alarms` adds to the event that has opened an alarm. `work_item`: its id in the building, empty until that has reported it. `is_open`: the
/// building still reports it, as in `reported`. `known_at`: when its last repetition arrived here. `silences`: buildings, or with 0 whole
/// meshes, whose silence has raised an alarm.
const ALARMS_OF_BUILDINGS: &str = "
ALTER TABLE events ADD COLUMN is_copy BIGINT NOT NULL DEFAULT 0;
CREATE TABLE happenings (digest BIGINT PRIMARY KEY, received_at BIGINT NOT NULL);
CREATE INDEX happenings_by_time ON happenings (received_at);
CREATE TABLE alarms (
    event BIGINT PRIMARY KEY,
    building BIGINT NOT NULL,
    work_item TEXT NOT NULL DEFAULT '',
    is_open BIGINT NOT NULL DEFAULT 0,
    reported TEXT NOT NULL DEFAULT '',
    repeats BIGINT NOT NULL DEFAULT 0,
    repeated_at BIGINT,
    known_at BIGINT NOT NULL
);
CREATE INDEX alarms_by_building ON alarms (building);
CREATE INDEX alarms_by_work_item ON alarms (work_item);
CREATE INDEX reported_alarms ON alarms (event) WHERE is_open = 1;
CREATE TABLE silences (mesh BIGINT NOT NULL, building BIGINT NOT NULL, PRIMARY KEY (mesh, building));
";

/// Tables that earlier releases can ignore, so they need no new version. `packed`: the documents of a large rollout, whose column `documents`
/// is empty. In the row of the rollout, SQLite would read past them for each of the columns after them.
/// `erasures`: those that are not carried out yet. `alarm_answers`: acknowledgements that their building has not received yet.
const ADDITIONS: &str = "
CREATE TABLE IF NOT EXISTS alarm_answers (event BIGINT PRIMARY KEY, known_at BIGINT NOT NULL, due_at BIGINT NOT NULL);
CREATE TABLE IF NOT EXISTS packed_documents (rollout BIGINT PRIMARY KEY, packed TEXT NOT NULL);
CREATE TABLE IF NOT EXISTS erasures (
    mesh BIGINT NOT NULL,
    building BIGINT NOT NULL,
    pseudonym TEXT NOT NULL,
    body TEXT NOT NULL,
    PRIMARY KEY (mesh, building, pseudonym)
);
";

pub fn open_file(path: &Path, old_meshes: OldMeshes) -> Result<Connection> {
    // Serialised by the mutex around the connection.
    let flags = OpenFlags::SQLITE_OPEN_READ_WRITE | OpenFlags::SQLITE_OPEN_CREATE | OpenFlags::SQLITE_OPEN_NO_MUTEX;
    let connection = rusqlite::Connection::open_with_flags(path, flags)?;
    connection.busy_timeout(BUSY_TIMEOUT)?;
    connection.pragma_update(None, "journal_mode", "WAL")?;
    open_sqlite(connection, old_meshes)
}

pub fn in_memory() -> Result<Connection> {
    open_sqlite(rusqlite::Connection::open_in_memory()?, OldMeshes::Refuse)
}

fn open_sqlite(connection: rusqlite::Connection, old_meshes: OldMeshes) -> Result<Connection> {
    // An event that was acknowledged is deleted in the building, so it must survive a power failure here.
    connection.pragma_update(None, "synchronous", "FULL")?;
    // Overwrites deleted rows where that costs no further write.
    connection.execute_batch("PRAGMA secure_delete = FAST")?;
    connection.set_prepared_statement_cache_capacity(256);
    let mut connection = Connection::Sqlite(connection);
    connection.transaction(Access::Write, |connection| {
        upgrade(connection, "INTEGER PRIMARY KEY", "BLOB")?;
        old_meshes::check(connection, old_meshes)
    })?;
    Ok(connection)
}

/// Replaces the tables with those of release 0.1.0, adds `rows`, and upgrades them.
#[cfg(test)]
pub(super) fn upgrade_from_release(connection: &mut Connection, rows: &str) -> Result<()> {
    let (id, bytes) = match connection {
        Connection::Sqlite(_) => ("INTEGER PRIMARY KEY", "BLOB"),
        Connection::Postgres(_) => ("BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY", "BYTEA"),
    };
    let tables = VERSIONS.iter().flat_map(|version| version.split("CREATE TABLE ").skip(1)).filter_map(|rest| rest.split(' ').next());
    for table in tables {
        connection.batch(&format!("DROP TABLE IF EXISTS {table}"))?;
    }
    connection.batch(&FIRST.replace(" ID,", &format!(" {id},")).replace(" BYTES", &format!(" {bytes}")))?;
    connection.batch(&format!("UPDATE spalla_cloud SET version = 1; {rows}"))?;
    connection.transaction(Access::Write, |connection| upgrade(connection, id, bytes))
}

/// Must be called in a blocking task.
pub fn open_postgres(target: Target, old_meshes: OldMeshes) -> Result<Connection> {
    let mut connection = Connection::Postgres(Box::new(Postgres::new(target)));
    connection.transaction(Access::Write, |connection| {
        connection.query("SELECT CAST(pg_advisory_xact_lock($1) AS TEXT)", &values![ADVISORY_LOCK])?;
        connection.batch("CREATE SCHEMA IF NOT EXISTS spalla")?;
        upgrade(connection, "BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY", "BYTEA")?;
        old_meshes::check(connection, old_meshes)
    })?;
    Ok(connection)
}

/// Creates or changes the tables until they have the newest version.
fn upgrade(connection: &mut Connection, id: &str, bytes: &str) -> Result<()> {
    connection.batch("CREATE TABLE IF NOT EXISTS spalla_cloud (version BIGINT NOT NULL)")?;
    let stored = connection.query_one("SELECT version FROM spalla_cloud", &[])?;
    let version = stored.as_ref().map_or(0, |row| usize::try_from(row.number(0)).unwrap_or(usize::MAX));
    if version > VERSIONS.len() {
        let message = format!("the database was written by a newer version of Spalla (format {version}); install that version");
        return Err(StoreError::Failed(message));
    }
    connection.batch(ADDITIONS)?;
    if version == VERSIONS.len() {
        return Ok(());
    }
    for change in &VERSIONS[version..] {
        connection.batch(&change.replace(" ID,", &format!(" {id},")).replace(" BYTES", &format!(" {bytes}")))?;
    }
    let set = if stored.is_some() { "UPDATE spalla_cloud SET version = $1" } else { "INSERT INTO spalla_cloud (version) VALUES ($1)" };
    connection.execute(set, &values![VERSIONS.len()]).map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lockdown_in_a_database_of_the_first_version_keeps_its_end() {
        let old = rusqlite::Connection::open_in_memory().unwrap();
        old.execute_batch(&FIRST.replace(" ID,", " INTEGER PRIMARY KEY,").replace(" BYTES", " BLOB")).unwrap();
        let rows = "CREATE TABLE spalla_cloud (version BIGINT NOT NULL); INSERT INTO spalla_cloud VALUES (1); \
            INSERT INTO lockdown_buildings VALUES (1, 2, 'locked', 5000, '', 0)";
        old.execute_batch(rows).unwrap();
        let row = open_sqlite(old, OldMeshes::Refuse)
            .unwrap()
            .query_one("SELECT asked_until, version FROM lockdown_buildings, spalla_cloud", &[])
            .unwrap()
            .unwrap();
        assert_eq!((row.number(0), row.number(1)), (5_000, VERSIONS.len() as i64));
    }

    #[test]
    fn an_old_mesh_refuses_the_first_start_only_and_nothing_changes() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("cloud.db");
        let old = rusqlite::Connection::open(&path).unwrap();
        old.execute_batch(&FIRST.replace(" ID,", " INTEGER PRIMARY KEY,").replace(" BYTES", " BLOB")).unwrap();
        let rows = "CREATE TABLE spalla_cloud (version BIGINT NOT NULL); INSERT INTO spalla_cloud VALUES (1); \
            INSERT INTO meshes (organisation, name, revoked_at) VALUES ('acme', 'campus', NULL), ('acme', 'sold', 7), ('acme', 'new', NULL); \
            INSERT INTO buildings (mesh, site) VALUES (1, 'hq'), (2, 'hq'), (3, 'hq'); \
            INSERT INTO gateways VALUES (1, 1, 1, 0, 0, '0.2.0', 0), (2, 1, 0, 0, 0, '0.1.0', 0), (3, 1, 1, 0, 0, '0.3.0', 0)";
        old.execute_batch(rows).unwrap();
        let tables = || old.query_row("SELECT group_concat(sql) FROM sqlite_schema", [], |row| row.get::<_, String>(0)).unwrap();
        let before = tables();

        for _start in 0..2 {
            let Err(StoreError::OldMeshes(named)) = open_file(&path, OldMeshes::Refuse) else { panic!("the upgrade is not refused") };
            assert_eq!(named, "acme/campus (0.2.0)");
            assert_eq!(tables(), before);
        }
        open_file(&path, OldMeshes::Accept).unwrap();
        assert_ne!(tables(), before);
        open_file(&path, OldMeshes::Refuse).expect("the old mesh no longer keeps it from starting");
    }
}
