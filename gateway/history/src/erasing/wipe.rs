//! Overwrites with zeros what no row uses in the file: SQLite leaves deleted and moved rows there, and with them the names of erased people.
//!
//! It works on the writer's connection, from the last page to the first, through the table `sqlite_dbpage`. Each step is an ordinary
//! transaction, and writes only the pages that it changes. Between two steps, SQLite can move old content into the part that is done, so
//! each step also wipes the pages there that were written since the last one. The write-ahead log lists them.

mod pages;

use crate::database::schema::BUSY_TIMEOUT;
use crate::writing::background::has_room;
use pages::{FIRST_PAGE, File};
use rusqlite::{Connection, OpenFlags, ffi};
use std::collections::BTreeSet;
use std::os::unix::fs::FileExt;

/// Pages by which one step advances: a megabyte.
const STEP_PAGES: u32 = if cfg!(test) { 16 } else { 256 };
const LOG_HEADER_LEN: u64 = 32;
const LOG_SALT_OFFSET: u64 = 16;
const FRAME_HEADER_LEN: u64 = 24;

/// `.cargo/config.toml` gives SQLite that table, but `cargo install --git` does not read this file.
pub fn has_page_table(connection: &Connection) -> rusqlite::Result<bool> {
    connection.query_row("SELECT sqlite_compileoption_used('ENABLE_DBPAGE_VTAB')", [], |row| row.get(0))
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    Advanced,
    NoRoom,
    Finished,
}

pub struct Wipe {
    /// The pages from this one on are done, except those in `written`.
    done_from: u32,
    written: BTreeSet<u32>,
    /// Has a transaction between two steps, which keeps SQLite from overwriting the frames after `seen`.
    reader: Connection,
    log: std::fs::File,
    seen: LogEnd,
}

/// The salt changes when SQLite begins the log again.
#[derive(Default)]
struct LogEnd {
    salt: [u8; 8],
    frames: u32,
}

impl Wipe {
    pub fn new(connection: &Connection) -> rusqlite::Result<Self> {
        let path = connection.path().unwrap_or_default();
        let reader = Connection::open_with_flags(path, OpenFlags::SQLITE_OPEN_READ_ONLY)?;
        reader.busy_timeout(BUSY_TIMEOUT)?;
        // SQLite has no locks on this file, which closing it would release.
        let log = std::fs::File::open(format!("{path}-wal")).map_err(log_error)?;
        Ok(Self { done_from: u32::MAX, written: BTreeSet::new(), reader, log, seen: LogEnd::default() })
    }

    /// `secure_delete` must be on from the first step to the last. `free`: bytes of the disk. After an error, a wipe must begin again.
    pub fn step(&mut self, connection: &mut Connection, free: Option<u64>) -> rusqlite::Result<Step> {
        if !self.reader.is_autocommit() {
            self.note_written_pages(connection)?;
            self.reader.execute_batch("COMMIT")?;
        }
        let step = if has_room(connection, free)? { self.advance(connection)? } else { Step::NoRoom };
        if step != Step::Finished {
            self.reader.execute_batch("BEGIN")?;
            self.reader.query_row("SELECT count(*) FROM sqlite_schema", [], |_| Ok(()))?;
            self.seen = self.log_end(connection)?;
        }
        Ok(step)
    }

    fn advance(&mut self, connection: &mut Connection) -> rusqlite::Result<Step> {
        let transaction = connection.transaction()?;
        let file = File::read(&transaction)?;
        let end = self.done_from.min(file.page_count + 1);
        let start = end.saturating_sub(STEP_PAGES).max(FIRST_PAGE);
        self.written.range(end..).copied().chain(start..end).try_for_each(|number| file.wipe_page(number))?;
        transaction.commit()?;
        self.written.clear();
        self.done_from = start;
        Ok(if start == FIRST_PAGE { Step::Finished } else { Step::Advanced })
    }

    fn note_written_pages(&mut self, connection: &Connection) -> rusqlite::Result<()> {
        let end = self.log_end(connection)?;
        let first = if end.salt == self.seen.salt { self.seen.frames } else { 0 };
        let page_size: u32 = connection.pragma_query_value(None, "page_size", |row| row.get(0))?;
        for frame in first..end.frames {
            let mut number = [0; 4];
            let offset = LOG_HEADER_LEN + u64::from(frame) * (FRAME_HEADER_LEN + u64::from(page_size));
            self.log.read_exact_at(&mut number, offset).map_err(log_error)?;
            self.written.insert(u32::from_be_bytes(number));
        }
        Ok(())
    }

    fn log_end(&self, connection: &Connection) -> rusqlite::Result<LogEnd> {
        let frames = connection.query_row("PRAGMA wal_checkpoint(NOOP)", [], |row| row.get(1))?;
        let mut salt = [0; 8];
        if frames > 0 {
            self.log.read_exact_at(&mut salt, LOG_SALT_OFFSET).map_err(log_error)?;
        }
        Ok(LogEnd { salt, frames })
    }
}

fn log_error(error: std::io::Error) -> rusqlite::Error {
    rusqlite::Error::SqliteFailure(ffi::Error::new(ffi::SQLITE_IOERR), Some(format!("cannot read the write-ahead log: {error}")))
}

#[cfg(test)]
mod tests;
