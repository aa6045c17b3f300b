//! How far each place was searched for each person: the table `erasures`. A place is a group, or something else such as the workbooks.
//!
//! When rows of a group are fetched from another gateway, its place is renamed to `GROUP reopened`, with the last entry before those rows.
//! A search that has not ended stores its progress there too.

use crate::database::schema::{signed, unsigned};
use rusqlite::{Connection, OptionalExtension, Transaction, params};
use std::sync::Arc;

/// Among the places: the unused parts of the file.
pub const UNUSED_SPACE: &str = "unused space";
/// The same while they are wiped. A row that is erased meanwhile can leave a copy in the part that is done.
const BEING_WIPED: &str = "unused space, being wiped";

/// Searches that run together.
pub struct Progress {
    pub names: Vec<String>,
    pub place: String,
    /// The newest log entry that they have covered.
    pub index: u64,
    pub is_complete: bool,
    /// The first log entry of which rows were fetched meanwhile.
    pub fetched_from: Option<u64>,
}

impl Progress {
    pub fn store(&self, transaction: &Transaction<'_>) -> rusqlite::Result<()> {
        let mut insert = transaction.prepare_cached("INSERT OR REPLACE INTO erasures VALUES (?1, ?2, ?3)")?;
        let mut delete = transaction.prepare_cached("DELETE FROM erasures WHERE pseudonym = ?1 AND grp = ?2")?;
        let reopened = reopened(&self.place);
        let (place, outdated) = if self.is_complete { (&self.place, &reopened) } else { (&reopened, &self.place) };
        for name in &self.names {
            insert.execute(params![name, place, signed(self.index)])?;
            delete.execute([name, outdated])?;
        }
        self.fetched_from.map_or(Ok(()), |from| reopen(transaction, &self.place, from))
    }
}

pub fn searched(connection: &Connection, name: &str, place: &str) -> rusqlite::Result<Option<u64>> {
    Ok(read(connection, name, place)?.map(unsigned))
}

/// The log entry after which a reopened search continues.
pub fn reopened_after(connection: &Connection, name: &str, group: &str) -> rusqlite::Result<Option<i64>> {
    read(connection, name, &reopened(group))
}

/// Makes all searches of the group read the log entries from `from` on again.
pub fn reopen(transaction: &Transaction<'_>, group: &str, from: u64) -> rusqlite::Result<()> {
    let update = "UPDATE OR REPLACE erasures SET grp = ?2, log_index = min(log_index, ?3) WHERE grp IN (?1, ?2)";
    transaction.prepare_cached(update)?.execute(params![group, reopened(group), signed(from) - 1]).map(drop)
}

/// Deletes the progress of all other erasures. The name of a search is a pseudonym, or that and a site. Returns the number of rows.
pub fn keep_only(transaction: &Transaction<'_>, pseudonyms: &[Arc<str>]) -> rusqlite::Result<usize> {
    let delete =
        "DELETE FROM erasures WHERE substr(pseudonym, 1, instr(pseudonym || ' ', ' ') - 1) NOT IN (SELECT value FROM json_each(?))";
    transaction.execute(delete, [serde_json::json!(pseudonyms).to_string()])
}

pub fn begin_wipe(transaction: &Transaction<'_>, pseudonyms: &[Arc<str>]) -> rusqlite::Result<()> {
    transaction.execute("DELETE FROM erasures WHERE grp = ?1", [BEING_WIPED])?;
    let mut insert = transaction.prepare("INSERT OR REPLACE INTO erasures VALUES (?1, ?2, 0)")?;
    pseudonyms.iter().try_for_each(|pseudonym| insert.execute([&**pseudonym, BEING_WIPED]).map(drop))
}

pub fn end_wipe(connection: &Connection) -> rusqlite::Result<()> {
    connection.execute("UPDATE OR REPLACE erasures SET grp = ?2 WHERE grp = ?1", [BEING_WIPED, UNUSED_SPACE]).map(drop)
}

pub fn require_wipe(transaction: &Transaction<'_>, pseudonym: &str) -> rusqlite::Result<()> {
    transaction.execute("DELETE FROM erasures WHERE pseudonym = ?1 AND grp IN (?2, ?3)", [pseudonym, UNUSED_SPACE, BEING_WIPED]).map(drop)
}

pub fn require_wipe_for_all(connection: &Connection) -> rusqlite::Result<()> {
    connection.execute("DELETE FROM erasures WHERE grp IN (?1, ?2)", [UNUSED_SPACE, BEING_WIPED]).map(drop)
}

fn reopened(group: &str) -> String {
    format!("{group} reopened")
}

fn read(connection: &Connection, name: &str, place: &str) -> rusqlite::Result<Option<i64>> {
    let mut statement = connection.prepare_cached("SELECT log_index FROM erasures WHERE pseudonym = ?1 AND grp = ?2")?;
    statement.query_row([name, place], |row| row.get(0)).optional()
}
