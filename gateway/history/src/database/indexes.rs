//! The indexes that are no part of the format: each start creates those that are missing, and replaces those with another definition.

use rusqlite::{Connection, OptionalExtension};

/// The name, and what follows `ON`.
type Index = (&'static str, &'static str);

/// Find what one person has started, the past alarms, and the oldest instance that still runs.
const OF_INSTANCES: [Index; 3] = [
    ("instances_by_person", "instances (started_by, started_at, id) WHERE instr(started_by, 'user:') = 1"),
    ("instances_by_flow", "instances (namespace || '/' || name, grp, started_at, id) WHERE ended_at IS NOT NULL"),
    ("instances_running", "instances (started_at) WHERE ended_at IS NULL"),
];

pub fn update(connection: &Connection) -> rusqlite::Result<()> {
    for (name, definition) in OF_INSTANCES {
        let wanted = format!("CREATE INDEX {name} ON {definition}");
        let stored = connection.query_row("SELECT sql FROM sqlite_schema WHERE name = ?1", [name], |row| row.get(0)).optional()?;
        if stored.as_ref() != Some(&wanted) {
            connection.execute_batch(&format!("BEGIN IMMEDIATE; DROP INDEX IF EXISTS {name}; {wanted}; COMMIT;"))?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_index_with_another_definition_is_built_again() {
        let folder = tempfile::tempdir().unwrap();
        let connection = crate::database::schema::open_for_writing(&folder.path().join("history.db")).unwrap();
        let read = |sql: &str| connection.query_row(sql, [], |row| row.get::<_, rusqlite::types::Value>(0)).unwrap();
        let schema = || (read("PRAGMA schema_version"), read("SELECT sql FROM sqlite_schema WHERE name = 'instances_running'"));
        let before = schema();
        update(&connection).unwrap();
        assert_eq!(schema(), before);
        connection.execute_batch("DROP INDEX instances_running; CREATE INDEX instances_running ON instances (id)").unwrap();
        update(&connection).unwrap();
        assert_eq!(schema().1, before.1);
    }
}
