//! Makes the files of the history as small as their content. A failure changes nothing, and is not fatal.

use super::schema::{BUSY_TIMEOUT, file_space, unsigned};
use crate::disk::{disk_space, format_size};
use rusqlite::{Connection, ffi};
use std::path::Path;
use std::time::Duration;

/// A larger copy is made in the folder for temporary files.
const IN_MEMORY_SIZE_MAX: u64 = 8 * 1024 * 1024;
/// The copy, the write-ahead log, and as much again for everything else.
const FREE_FACTOR: u64 = 3;
/// Enough for the query of a page. A backup or a search takes minutes, and new records wait meanwhile.
const READER_WAIT_MAX: Duration = Duration::from_millis(250);

/// Writes the file anew, in one transaction.
pub fn rewrite(connection: &Connection) -> rusqlite::Result<()> {
    let space = file_space(connection)?;
    let size = unsigned(space.size - space.unused);
    let needed = size.saturating_mul(FREE_FACTOR);
    if connection.path().and_then(|path| disk_space(Path::new(path))).is_some_and(|disk| disk.free < needed) {
        let message = format!("writing the history anew needs {} of free disk space; free some", format_size(needed));
        return Err(rusqlite::Error::SqliteFailure(ffi::Error::new(ffi::SQLITE_FULL), Some(message)));
    }
    let place = if size > IN_MEMORY_SIZE_MAX { "FILE" } else { "MEMORY" };
    let rewritten = connection.execute_batch(&format!("PRAGMA temp_store = {place}; VACUUM"));
    rewritten.and(connection.execute_batch("PRAGMA temp_store = MEMORY"))?;
    empty_log(connection).map(drop)
}

/// Returns false if a reader still needs the write-ahead log.
pub fn empty_log(connection: &Connection) -> rusqlite::Result<bool> {
    let checkpoint = |()| connection.query_row("PRAGMA wal_checkpoint(TRUNCATE)", [], |row| row.get::<_, bool>(0));
    let is_busy = connection.busy_timeout(READER_WAIT_MAX).and_then(checkpoint);
    connection.busy_timeout(BUSY_TIMEOUT).and(is_busy).map(|is_busy| !is_busy)
}
