//! Counts the decisions at doors in the audit trail of the mesh, which has those of all buildings.

use super::audit_fields::field;
use super::decision_indexes::happened;
use rusqlite::Connection;
use spalla_shared::id::SiteId;
use spalla_shared::time::Timestamp;

/// Every time zone begins its hours at a multiple of this.
pub const QUARTER_MS: i64 = 15 * 60 * 1000;

/// Decisions of one kind in a building, by quarters of an hour since 1970.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PassageCount {
    pub site: SiteId,
    pub is_granted: bool,
    /// When they were recorded. That can be days later.
    pub recorded: i64,
    pub happened: i64,
    pub count: usize,
}

/// Those that were recorded from the quarter `from` on.
pub(super) fn since(connection: &Connection, from: i64) -> rusqlite::Result<Vec<PassageCount>> {
    // `+` keeps the planner from indexes that would read all history.
    const SQL: &str = concat!(
        "SELECT substr(subject, 1, instr(subject, '/') - 1), action IN ('access.granted', 'access.admitted'), at / ?2, ",
        happened!(),
        " / ?2, count(*) FROM audit WHERE at BETWEEN ?1 AND ?3 AND +grp = 'mesh' \
         AND +action IN ('access.granted', 'access.admitted', 'access.denied', 'access.refused') GROUP BY 1, 2, 3, 4"
    );
    let count = |row: &rusqlite::Row| {
        Ok(PassageCount {
            site: SiteId::new(row.get::<_, String>(0)?),
            is_granted: row.get(1)?,
            recorded: row.get(2)?,
            happened: row.get(3)?,
            count: usize::try_from(row.get::<_, i64>(4)?).unwrap_or_default(),
        })
    };
    connection.prepare_cached(SQL)?.query_map([from * QUARTER_MS, QUARTER_MS, i64::MAX], count)?.collect()
}

impl PassageCount {
    /// The start of the quarter in which they happened.
    pub fn happened_at(&self) -> Timestamp {
        Timestamp(self.happened * QUARTER_MS)
    }
}
