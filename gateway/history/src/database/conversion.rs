//! Converts the rows of formats 2 to 5 to blocks, in the background. Readers, erasure and retention work on both forms.
//!
//! ```text
//! drop the old indexes -> audit records, newest first -> trace lines -> return the space to the disk
//! ```
//! Each step is one transaction, and the file alone says what is left, so a conversion can be interrupted at any time.

mod pieces;

use super::schema::{file_space, unsigned, with_secure_delete};
use crate::HistoryError;
use crate::database::rewrite;
use crate::disk::{disk_space, format_size};
use crate::erasing::erasure::progress;
use crate::writing::background::{Background, has_room};
use pieces::Pieces;
use rusqlite::{Connection, OptionalExtension};
use std::time::{Duration, Instant};

/// Pause while there is no room.
const ROOM_WAIT: Duration = Duration::from_secs(1);
/// Pause after an error.
const RETRY_DELAY: Duration = Duration::from_secs(60);
/// Pages that one step returns to the disk.
const SHRINK_PAGES: u32 = 500;
/// A file of format 2 can shrink only by being written anew. With this much content, that takes a second or two.
const REWRITTEN_SIZE_MAX: i64 = 64 * 1024 * 1024;

/// An estimate of the bytes that are still to be converted. `None` if the conversion has ended.
pub fn remaining_size(connection: &Connection) -> rusqlite::Result<Option<u64>> {
    let size = connection.query_row("SELECT size FROM sizes WHERE kind = 'unconverted'", [], |row| row.get(0)).optional()?;
    Ok(size.map(unsigned))
}

/// Starts a thread if anything is left to do.
pub fn start(background: Background) -> Result<(), HistoryError> {
    let Some(size) = background.run(|connection| remaining_size(connection))? else { return Ok(()) };
    tracing::info!(size = format_size(size), "converting the history of the earlier release in the background");
    let thread = std::thread::Builder::new().name("history-conversion".into()).spawn(move || run(&background));
    thread.map(drop).map_err(|error| HistoryError::Stopped(format!("cannot start the conversion: {error}")))
}

/// Runs until the conversion has ended, or the history is closed. It rests as long as it works, which leaves the writer to new records,
/// and half of a core to the doors.
fn run(background: &Background) {
    let mut pieces = Pieces::default();
    loop {
        let started_at = Instant::now();
        let mut next = pieces.clone();
        let free = disk_space(&background.path).map(|disk| disk.free);
        let work = move |connection: &mut Connection| {
            let has_more = if has_room(connection, free)? { Some(step(&mut next, connection)?) } else { None };
            Ok((has_more, next))
        };
        let pause = match background.run(work) {
            Ok((Some(true), next)) => {
                pieces = next;
                started_at.elapsed()
            }
            Ok((Some(false), _)) => return tracing::info!("the history of the earlier release is converted"),
            Ok((None, _)) => ROOM_WAIT,
            Err(HistoryError::Stopped(_)) => return,
            Err(error) => {
                tracing::warn!(%error, "cannot convert the history now; it stays readable, and the conversion will be retried");
                RETRY_DELAY
            }
        };
        std::thread::sleep(pause);
    }
}

/// Returns false after the last step.
fn step(pieces: &mut Pieces, connection: &mut Connection) -> rusqlite::Result<bool> {
    if drop_index(connection)? || pieces.convert_next(connection)? || shrink(connection)? {
        return Ok(true);
    }
    let transaction = connection.transaction()?;
    transaction.execute(
        "DELETE FROM sizes WHERE kind = 'unconverted' AND NOT EXISTS (SELECT 1 FROM audit) AND NOT EXISTS (SELECT 1 FROM tasks)",
        [],
    )?;
    // The releases left the unused space of a large file as it was.
    progress::require_wipe_for_all(&transaction)?;
    transaction.commit()?;
    Ok(false)
}

/// Nothing reads the indexes of `audit` any more, and their pages are the room for the first blocks. Returns false if none is left.
fn drop_index(connection: &Connection) -> rusqlite::Result<bool> {
    let query = "SELECT name FROM sqlite_schema WHERE type = 'index' AND tbl_name = 'audit' AND sql IS NOT NULL LIMIT 1";
    let Some(name) = connection.query_row(query, [], |row| row.get::<_, String>(0)).optional()? else { return Ok(false) };
    // Overwriting it would put the whole index into the write-ahead log.
    with_secure_delete(connection, "FAST", || connection.execute_batch(&format!("DROP INDEX \"{name}\"")))?;
    Ok(true)
}

/// Returns some unused space to the disk. Returns false if there is no more that it can return.
fn shrink(connection: &Connection) -> rusqlite::Result<bool> {
    let before = file_space(connection)?;
    let can_shrink: bool = connection.pragma_query_value(None, "auto_vacuum", |row| row.get(0))?;
    if !can_shrink {
        if before.size - before.unused <= REWRITTEN_SIZE_MAX {
            rewrite::rewrite(connection)?;
        }
        return Ok(false);
    }
    // Each step of the statement returns one page.
    connection.pragma(None, "incremental_vacuum", SHRINK_PAGES, |_| Ok(()))?;
    let has_more = file_space(connection)?.unused > 0;
    if !has_more {
        // The file shrinks at a checkpoint.
        rewrite::empty_log(connection)?;
    }
    Ok(has_more)
}

#[cfg(test)]
pub(crate) mod tests;
