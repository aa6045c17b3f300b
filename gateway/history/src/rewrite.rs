//! Removes from the files of the history what changed and deleted rows have left in them. A failure changes nothing, and is not fatal.

use super::disk::{disk_space, format_size};
use super::schema::{BUSY_TIMEOUT, file_space, unsigned};
use rusqlite::Connection;
use std::path::Path;
use std::time::Duration;

/// The copy of a larger file is made in the folder for temporary files.
const IN_MEMORY_SIZE_MAX: u64 = 32 * 1024 * 1024;
/// The copy, the write-ahead log, and as much again for everything else.
const FREE_FACTOR: u64 = 3;
/// Enough for the query of a page. A backup or a search takes minutes, and new records and all queries wait meanwhile.
const READER_WAIT_MAX: Duration = Duration::from_millis(250);

/// Returns false if the file is larger than `size_max` bytes.
pub fn rewrite(connection: &Connection, path: &Path, size_max: u64) -> Result<bool, String> {
    let size = unsigned(file_space(connection).map_err(|error| error.to_string())?.size);
    if size > size_max {
        return Ok(false);
    }
    let needed = size.saturating_mul(FREE_FACTOR);
    if disk_space(path).is_some_and(|disk| disk.free < needed) {
        return Err(format!("writing the history anew needs {} of free disk space; free some", format_size(needed)));
    }
    let place = if size > IN_MEMORY_SIZE_MAX { "FILE" } else { "MEMORY" };
    let rewritten = connection.execute_batch(&format!("PRAGMA temp_store = {place}; VACUUM"));
    rewritten.and(connection.execute_batch("PRAGMA temp_store = MEMORY")).map(|()| true).map_err(|error| error.to_string())
}

/// Returns false if a reader still needs the write-ahead log.
pub fn empty_log(connection: &Connection) -> Result<bool, String> {
    let checkpoint = |()| connection.query_row("PRAGMA wal_checkpoint(TRUNCATE)", [], |row| row.get::<_, bool>(0));
    let is_busy = connection.busy_timeout(READER_WAIT_MAX).and_then(checkpoint);
    connection.busy_timeout(BUSY_TIMEOUT).and(is_busy).map(|is_busy| !is_busy).map_err(|error| error.to_string())
}
