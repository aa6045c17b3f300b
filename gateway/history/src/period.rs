//! Reads the audit records of a period, and later only those that were added to it.

use super::audit_fields::field;
use super::rows::{AuditRow, audit_row};
use rusqlite::{Connection, params};
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;

/// The records from `?1` until `?2` with the actions in `?3`. `+` keeps the planner from an index that `$source` does not ask for.
macro_rules! records {
    ($source:literal) => {
        concat!(
            "SELECT grp, seq, log_index, at, actor, action, subject, data, '', '' FROM audit ",
            $source,
            " AND action IN (SELECT value FROM json_each(?3)) AND (instr(action, 'event.') != 1 OR ",
            field!("type"),
            " IN (SELECT value FROM json_each(?3)))"
        )
    };
}

/// How far a period was read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeriodMark {
    /// The number of the newest record of each group.
    newest: BTreeMap<String, i64>,
    /// Differs after retention, an erasure or a backfill has changed earlier records.
    revision: String,
}

impl PeriodMark {
    pub(super) fn now(connection: &Connection, from: Timestamp) -> rusqlite::Result<Self> {
        const NEWEST: &str = "WITH RECURSIVE trails(name) AS (SELECT min(grp) FROM audit UNION ALL \
             SELECT (SELECT min(grp) FROM audit WHERE grp > name) FROM trails WHERE name IS NOT NULL) \
             SELECT name, (SELECT max(seq) FROM audit WHERE grp = name) FROM trails WHERE name IS NOT NULL";
        const REVISION: &str = "SELECT (SELECT total(audit_to) FROM deleted WHERE audit_at >= ?1) || ' ' || \
             (SELECT count(*) || ' ' || total(grp LIKE '% reopened') FROM erasures) || ' ' ||
             (SELECT count(*) || ' ' || total(seq) FROM gaps)";
        let mut statement = connection.prepare_cached(NEWEST)?;
        let rows = statement.query_map([], |row| Ok((row.get::<_, String>(0)?, row.get::<_, i64>(1)?)))?;
        let newest = rows.collect::<rusqlite::Result<BTreeMap<String, i64>>>()?;
        let revision = connection.prepare_cached(REVISION)?.query_row([from.millis()], |row| row.get::<_, String>(0))?;
        Ok(Self { newest, revision })
    }

    /// Whether records were only appended since `earlier`.
    pub(super) fn continues(&self, earlier: &Self) -> bool {
        self.revision == earlier.revision
            && self.newest.keys().eq(earlier.newest.keys())
            && self.newest.values().zip(earlier.newest.values()).all(|(now, before)| now >= before)
    }
}

/// Passes each record of all groups in the period that has one of `actions` to `visit`: oldest first, or only those after a mark, group by
/// group. For events, `actions` also lists their types.
pub(super) fn each(
    connection: &Connection,
    (from, until): (Timestamp, Timestamp),
    actions: &[&str],
    after: Option<&PeriodMark>,
    mut visit: impl FnMut(AuditRow),
) -> rusqlite::Result<()> {
    const ALL: &str = concat!(records!("INDEXED BY audit_by_at WHERE at >= ?1 AND at < ?2"), " ORDER BY at");
    const ADDED: &str = concat!(records!("WHERE grp = ?4 AND seq > ?5 AND +at >= ?1 AND +at < ?2"), " ORDER BY seq");
    let (from, until, actions) = (from.millis(), until.millis(), serde_json::json!(actions).to_string());
    let Some(after) = after else {
        let mut statement = connection.prepare_cached(ALL)?;
        let mut rows = statement.query(params![from, until, actions])?;
        while let Some(row) = rows.next()? {
            visit(audit_row(row)?);
        }
        return Ok(());
    };
    let mut statement = connection.prepare_cached(ADDED)?;
    for (group, seq) in &after.newest {
        let mut rows = statement.query(params![from, until, actions, group, seq])?;
        while let Some(row) = rows.next()? {
            visit(audit_row(row)?);
        }
    }
    Ok(())
}
